/* SPDX-License-Identifier: BSD-2-Clause */
#include "sys/path.h"

#include "unit/unit.h"

static void a_folder_has_itself_and_what_is_below(void **)
{
	static const struct {
		const char *path, *folder;
		bool is_within;
	} cases[] = {
		{"/srv/a", "/srv", true},
		{"/srv", "/srv", true},
		{"/srv/", "/srv", true},
		{"/srv/a", "/srv/", true},
		{"/srv/a", "/srv//", true},
		{"/srv", "/srv/", true},
		{"/srv/a/key", "//srv/./a/.", true},
		{"/srv//./a", "/srv/a", true},
		{"/srv/a", "/srv/.a", false},
		{"/srv/.a", "/srv/a", false},
		{"/srv2/a", "/srv", false},
		{"/srv2", "/srv/", false},
		{"/sr", "/srv", false},
		{"/", "/srv", false},
		{"/srv/a", "/", true},
		{"/", "/", true},
		{"srv", "/", false},
		{"", "/", false},
		{"/srv", "", false},
		{"", "", false},
		{"a/b", "a", true},
	};

	for (size_t i = 0; i < countof(cases); i++)
		if (path_is_within(cases[i].path, cases[i].folder) != cases[i].is_within)
			fail_msg("'%s' in '%s'", cases[i].path, cases[i].folder);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_folder_has_itself_and_what_is_below),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
