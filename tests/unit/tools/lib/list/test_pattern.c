/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <string.h>

#include "list/pattern.h"

static void each_pattern_names_only_its_paths(void **)
{
	static const struct {
		const char *pattern, *named, *other;
	} cases[] = {
		{"**/test_*.py", "app/test_main.py", "app/test_utils/core.py"},
		{"**/test_*.py", "test_main.py", "test_utils/core.py"},
		{"**/test_*.py", "test_a/test_b.py", "test_a/b.py"},
		{"*/**/x", "a/b/c/x", "a/x"},
		{"/*.d/**", "a.d/b/c", "a/b.d/c"},
		{"**/a?b", "x/a-b", "x/a/b"},
		{"**/a[!x]b", "x/a-b", "x/a/b"},
		{"**/a/**/b", "a/x/y/b", "xa/x/b"},
		{"/a***b", "a/x/b", "a/x/c"},
		{"./a/*", "a/b", "c/a/b"},
		{"/a\\**", "a*b", "a*/b"},
		{"/a[**]b", "a*b", "a/x/b"},
		{"/[]x]*", "]a", "a]"},
		{"/[!]]a", "xa", "]a"},
		{"/[\\]x]a", "xa", "\\x]a"},
		{"/[[:digit:]x]a", "7a", "dx]a"},
		{"/[a", "[a", "a"},
		{"a**b", "x/a-b", "a/b"},
	};

	for (size_t i = 0; i < countof(cases); i++)
		if (!pattern_matches(cases[i].pattern, cases[i].named, false) ||
			pattern_matches(cases[i].pattern, cases[i].other, false))
			fail_msg("the pattern %s", cases[i].pattern);
}

static void a_slash_at_the_end_asks_for_a_folder(void **)
{
	assert_true(pattern_matches("**/tmp/", "a/tmp", true));
	assert_false(pattern_matches("**/tmp/", "a/tmp", false));
	assert_true(pattern_matches("tmp/", "a/tmp", true));
}

/* This would not end if each star tried each length. */
static void many_stars_are_fast(void **)
{
	char pattern[400] = "/", path[1000] = "";

	for (int i = 0; i < 60; i++)
		strcat(pattern, "**a*a");
	for (int i = 0; i < 100; i++)
		strcat(path, "aaaaaaaa/");
	strcat(pattern, "**b");
	assert_false(pattern_matches(pattern, strcat(path, "a"), false));
	assert_true(pattern_matches(pattern, strcat(path, "b"), false));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_pattern_names_only_its_paths),
		cmocka_unit_test(a_slash_at_the_end_asks_for_a_folder),
		cmocka_unit_test(many_stars_are_fast),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
