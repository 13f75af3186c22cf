/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <string.h>

#include "daemon/log/log.h"

#include "unit/unit.h"

static void expect_clean(const char *from, const char *want)
{
	char text[100];

	log_text_copy(text, sizeof(text), from);
	assert_string_equal(text, want);
}

static void a_line_is_text(void **)
{
	expect_clean("", "");
	expect_clean("one two", "one two");
	expect_clean("a\nb\tc\x1b[2Jd\x7f", "a b c [2Jd ");
	expect_clean("Grüße\n", "Grüße ");
	expect_clean("a\xff\xc3\xbc", "a???");
}

static void a_copy_has_whole_characters(void **)
{
	static const struct {
		size_t size;
		const char *want;
	} cases[] = {{1, ""}, {2, "a"}, {3, "a"}, {4, "aü"}, {5, "aüb"}, {6, "aüb"}};
	char to[6];

	for (size_t i = 0; i < countof(cases); i++) {
		log_text_copy(to, cases[i].size, "aüb");
		assert_string_equal(to, cases[i].want);
	}
}

static void what_is_left_out_is_counted(void **)
{
	char text[32] = "one";

	log_text_more(text, sizeof(text), 0);
	assert_string_equal(text, "one");
	log_text_more(text, sizeof(text), 12);
	assert_string_equal(text, "one (and 12 more)");
	log_text_more(text, 20, 3);
	assert_string_equal(text, "one (and 12 more) (");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_line_is_text),
		cmocka_unit_test(a_copy_has_whole_characters),
		cmocka_unit_test(what_is_left_out_is_counted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
