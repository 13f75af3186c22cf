/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch/trash.h"
#include "../files.h"

#include <errno.h>

#include "folder/hidden.h"
#include "share/fetch/dest.h"

#define DELETED ".nfs00000000000a1b2c00000001"

static void a_folder_of_deleted_files_goes(void **)
{
	files_make("a/ a/" DELETED);
	assert_int_equal(trash_remove_folder(AT_FDCWD, AT_FDCWD, "a"), 0);
	files_assert_there("a", false);
	assert_int_equal(files_mode(HIDDEN_TRASH), 0700);
	trash_empty(AT_FDCWD);
	files_assert_there(HIDDEN_TRASH, false);
}

static void other_files_stay(void **)
{
	const char *names = "a/ a/" DELETED " a/own .dht-trash/ .dht-trash/1/ .dht-trash/1/own "
			    ".dht-trash/2>../a";

	files_make(names);
	assert_int_equal(trash_remove_folder(AT_FDCWD, AT_FDCWD, "a"), ENOTEMPTY);
	trash_empty(AT_FDCWD);
	files_assert_there(names, true);
}

static void the_trash_of_a_third_user_is_not_used(void **)
{
	files_make("a/ a/" DELETED " .dht-trash/");
	if (chown(HIDDEN_TRASH, geteuid() + 1, (gid_t)-1) != 0)
		SKIP("it needs root");
	assert_int_equal(trash_remove_folder(AT_FDCWD, AT_FDCWD, "a"), ENOTEMPTY);
	assert_int_equal(chown("a", geteuid() + 1, (gid_t)-1), 0); /* as with root_squash */
	assert_int_equal(trash_remove_folder(AT_FDCWD, AT_FDCWD, "a"), 0);
}

static void a_fetch_uses_the_trash_except_for_its_stage(void **)
{
	char holder[DEST_HOLDER_MAX];
	struct dest_folder d;

	files_make("a/ a/" DELETED " .dht-stage/ .dht-stage/" DELETED);
	assert_int_equal(dest_folder_open(&d, ".", false), 0);
	assert_int_equal(dest_folder_lock(&d, true, holder), 0);
	assert_int_equal(dest_folder_remove(&d, "a"), 0);
	assert_int_equal(dest_folder_remove(&d, HIDDEN_STAGE), ENOTEMPTY);
	dest_folder_close(&d);
	files_assert_there("a " HIDDEN_TRASH, false);
}

static void only_the_exact_names_are_those_of_deleted_files(void **)
{
	assert_true(hidden_is_own("in/" DELETED));
	assert_true(hidden_is_own(".fuse_hidden0000001a00000001"));
	assert_false(hidden_is_own(".nfs"));
	assert_false(hidden_is_own(".nfs-mounts-of-this-machines"));
	assert_false(hidden_is_own(DELETED ".txt"));
	assert_false(hidden_is_own("a" DELETED));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		FILES_TEST(a_folder_of_deleted_files_goes),
		FILES_TEST(other_files_stay),
		FILES_TEST(the_trash_of_a_third_user_is_not_used),
		FILES_TEST(a_fetch_uses_the_trash_except_for_its_stage),
		cmocka_unit_test(only_the_exact_names_are_those_of_deleted_files),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
