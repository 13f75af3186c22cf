/* SPDX-License-Identifier: BSD-2-Clause */
#include "sys/fd.h"

#include "unit/unit.h"

static void a_text_is_cut_to_fit(void **)
{
	char text[] = "12345";

	assert_true(fd_read_text(AT_FDCWD, "/proc/self/status", text, sizeof(text)));
	assert_string_equal(text, "Name:");
}

static void a_link_gives_no_text(void **)
{
	char text[] = "12345";

	assert_false(fd_read_text(AT_FDCWD, "/proc/mounts", text, sizeof(text)));
	assert_string_equal(text, "");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_text_is_cut_to_fit),
		cmocka_unit_test(a_link_gives_no_text),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
