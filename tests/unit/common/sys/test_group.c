/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "sys/group.h"

#include "unit/unit.h"

static void names_and_numbers_are_found(void **)
{
	assert_int_equal(group_find("root"), 0);
	assert_int_equal(group_find("0"), 0);
	assert_int_equal(group_find("12345"), 12345);
	assert_int_equal(group_find("4294967294"), 4294967294);
}

static void what_nobody_can_be_in_is_none(void **)
{
	static const char *const bad[] = {"", "no such group", "65534", "4294967295", "4294967296",
		"99999999999999999999", "-1", "1x"};

	assert_true(group_find(NULL) == GROUP_NONE);
	for (size_t i = 0; i < countof(bad); i++)
		assert_true(group_find(bad[i]) == GROUP_NONE);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(names_and_numbers_are_found),
		cmocka_unit_test(what_nobody_can_be_in_is_none),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
