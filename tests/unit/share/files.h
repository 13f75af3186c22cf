/* SPDX-License-Identifier: BSD-2-Clause */
/* files: an empty working folder for each test, and the files, modes and ACLs in it. */
#ifndef DHT_TESTS_SHARE_FILES_H
#define DHT_TESTS_SHARE_FILES_H

#include <fcntl.h>

#include "unit/unit.h"

#include "unit/scratch.h"
#include "sys/file_acl.h"

#define FILES_TEST(name) cmocka_unit_test_setup_teardown(name, files_enter, scratch_remove)

static inline int files_enter(void **state)
{
	umask(0022);
	strcpy(strrchr(scratch, '-'), "-XXXXXX");
	if (scratch_make(state) != 0)
		return -1;
	setenv("XDG_CACHE_HOME", scratch, 1);
	return chdir(scratch);
}

/* Makes what the words say: "file", "folder/" or "link>target". */
static inline void files_make(const char *words)
{
	char *copy = strdup(words), *rest = copy;

	for (char *target; (target = strsep(&rest, " "));) {
		const char *name = strsep(&target, ">");
		if (target)
			assert_int_equal(symlink(target, name), 0);
		else if (name[strlen(name) - 1] == '/')
			assert_int_equal(mkdir(name, 0777), 0);
		else
			scratch_write(name, "text", 0644);
	}
	free(copy);
}

static inline void files_assert_there(const char *words, bool is_there)
{
	char *copy = strdup(words), *rest = copy;

	for (char *word; (word = strsep(&rest, " "));) {
		const char *name = strsep(&word, ">");
		if ((lstat(name, &(struct stat){}) == 0) != is_there)
			fail_msg("%s is %s", name, is_there ? "gone" : "still there");
	}
	free(copy);
}

static inline struct stat files_stat(const char *name)
{
	struct stat st;

	assert_int_equal(lstat(name, &st), 0);
	return st;
}

static inline mode_t files_mode(const char *name)
{
	return files_stat(name).st_mode & 07777;
}

/* Sets an ACL of this kind in which `user` has the group's bits. Skips the test without ACLs. */
static inline void files_grant(const char *path, const char *kind, mode_t mode, uid_t user)
{
	struct file_acl acl = {};
	size_t count = 0;

	file_acl_add(&acl, &count, ACL_USER_OBJ, mode >> 6, FILE_ACL_NO_ID);
	file_acl_add(&acl, &count, ACL_USER, mode >> 3, user);
	file_acl_add(&acl, &count, ACL_GROUP_OBJ, 0, FILE_ACL_NO_ID);
	file_acl_add(&acl, &count, ACL_MASK, mode >> 3, FILE_ACL_NO_ID);
	file_acl_add(&acl, &count, ACL_OTHER, mode, FILE_ACL_NO_ID);
	if (setxattr(path, kind, &acl, file_acl_len(count), 0) != 0)
		SKIP("this file system has no ACLs");
}

#endif
