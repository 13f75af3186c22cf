/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <errno.h>
#include <string.h>
#include <sys/xattr.h>

#include "daemon/control/control_socket.h"

#include "../own_folder.h"

/* The list as the file system stores it (acl(5)): a version, and 8 bytes for each entry. */
static void expect_list(const char *path, const uint8_t *want, size_t len)
{
	uint8_t got[100];

	assert_int_equal(getxattr(path, "system.posix_acl_access", got, sizeof(got)), len);
	assert_memory_equal(got, want, len);
}

#define ENTRY(tag, rights, ...) tag, 0, rights, 0, __VA_ARGS__
#define NO_ID                   255, 255, 255, 255

static void groups_are_let_in(void **)
{
	static const uint8_t want[] = {2, 0, 0, 0, ENTRY(1, 6, NO_ID), ENTRY(4, 0, NO_ID),
		ENTRY(8, 6, 0x92, 0x10, 0, 0), ENTRY(8, 6, 0xf7, 0x10, 0, 0), ENTRY(0x10, 6, NO_ID),
		ENTRY(0x20, 0, NO_ID)};
	const char *path = folder_write(&folder, "it", "", 0600);
	static const gid_t groups[] = {0x1092, 0x10f7};
	struct stat st;

	if (control_socket_set_acl(path, groups, 2) != 0 && errno == ENOTSUP)
		SKIP("this file system has no ACLs");
	expect_list(path, want, sizeof(want));
	assert_int_equal(stat(path, &st), 0);
	assert_int_equal(st.st_mode & 0777, 0660);
}

static void the_files_own_group_needs_no_entry(void **)
{
	const char *path = folder_write(&folder, "it", "", 0600);
	gid_t own = getegid();
	struct stat st;

	if (control_socket_set_acl(path, &own, 1) != 0 && errno == ENOTSUP)
		SKIP("this file system has no ACLs");
	assert_int_equal(stat(path, &st), 0);
	assert_int_equal(st.st_mode & 0777, 0660);
	assert_int_equal(control_socket_set_acl(folder_path(&folder, "none"), &own, 1), -1);
	assert_int_equal(errno, ENOENT);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, make_folder, remove_folder)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(groups_are_let_in),
		TEST(the_files_own_group_needs_no_entry),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
