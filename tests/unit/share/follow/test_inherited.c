/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/follow/inherited.h"
#include "../files.h"

#define OTHER 61001

static int revoke_here(void)
{
	const struct store s = {.top = open(".", O_RDONLY)};
	int status = inherited_revoke(&s, &(struct fault){});

	close(s.top);
	return status;
}

static void only_inherited_writing_is_revoked(void **)
{
	files_make("releases/ releases/a/ releases/a/link>file releases/a/logs/ releases/b/ "
		   "releases/b/data/");
	scratch_write("releases/a/file", "", 0664);
	scratch_write("releases/notes", "", 0666);
	scratch_write("releases/b/data/file", "", 0666);
	assert_int_equal(chmod("releases/a/logs", 0777), 0);
	files_grant("releases/a", FILE_ACL_DEFAULT, 0775, OTHER);
	files_grant("releases/b/data", FILE_ACL_DEFAULT, 0775, OTHER);
	files_make("releases/alias>a");
	assert_int_equal(revoke_here(), 0);
	assert_int_equal(files_mode("releases/a/file"), 0644);
	assert_true(getxattr("releases/a", FILE_ACL_DEFAULT, NULL, 0) < 0);
	assert_int_equal(files_mode("releases/a/logs"), 0777);
	assert_int_equal(files_mode("releases/notes"), 0666);
	assert_int_equal(files_mode("releases/b/data/file"), 0666);
}

static void a_file_of_another_user_is_reported_and_not_changed(void **)
{
	files_make("releases/");
	if (chown(scratch_write("releases/file", "", 0666), OTHER, OTHER) != 0)
		SKIP("it needs root");
	files_grant("releases", FILE_ACL_DEFAULT, 0775, OTHER);
	assert_int_not_equal(revoke_here(), 0);
	assert_int_equal(files_mode("releases/file"), 0666);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		FILES_TEST(only_inherited_writing_is_revoked),
		FILES_TEST(a_file_of_another_user_is_reported_and_not_changed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
