/* SPDX-License-Identifier: BSD-2-Clause */
#include "base/bom.h"

#include "unit/unit.h"

#include "base/err.h"

static void marks_are_known(void **)
{
	assert_int_equal(bom_len("\xef\xbb\xbfx", 4), 3);
	assert_int_equal(bom_len("\xef\xbb\xbf", 3), 3);
	assert_int_equal(bom_len("\xef\xbb", 2), 0);
	assert_int_equal(bom_len("abcd", 4), 0);
	assert_int_equal(bom_len("", 0), 0);
	assert_int_equal(bom_len("a", 1), 0);
}

static void utf16_is_told(void **)
{
	assert_int_equal(bom_len("\xff\xfe", 2), DHT_EMALFORMED);
	assert_int_equal(bom_len("\xfe\xff\0a", 4), DHT_EMALFORMED);
	assert_int_equal(bom_len("a\0b\0", 4), DHT_EMALFORMED);
	assert_int_equal(bom_len("\0a\0b", 4), DHT_EMALFORMED);
	assert_int_equal(bom_len("a\0bc", 4), 0);
	assert_int_equal(bom_len("\0\0\0\0", 4), 0);
}

static void lines_that_end_in_cr_alone(void **)
{
	assert_true(bom_has_cr("# a\rb = 1\r", 10));
	assert_true(bom_has_cr("\rb", 2));
	assert_false(bom_has_cr("a = 1\r\n", 7));
	assert_false(bom_has_cr("a = 1\r\r\n", 8));
	assert_false(bom_has_cr("a = 1\r", 6));
	assert_false(bom_has_cr("a = 1", 5));
	assert_false(bom_has_cr("", 0));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(marks_are_known),
		cmocka_unit_test(utf16_is_told),
		cmocka_unit_test(lines_that_end_in_cr_alone),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
