/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include "unit/scratch.h"
#include "setup/undo.h"

static ino_t inode_of(const char *name)
{
	struct stat st;

	return lstat(scratch_path(name), &st) == 0 ? st.st_ino : 0;
}

static void change(struct undo *u, const char *name, bool stays)
{
	struct fault f = {};

	assert_int_equal(undo_remember(u, scratch_path(name), stays, &f), 0);
	assert_int_equal(rename(scratch_write("new", "new", 0600), scratch_path(name)), 0);
}

static void the_same_files_come_back(void **)
{
	struct fault f = {};
	struct undo u = {};

	scratch_write("a", "a", 0640);
	scratch_write("same", "same", 0640);
	assert_int_equal(symlink("a", scratch_path("link")), 0);
	ino_t a = inode_of("a"), link = inode_of("link");
	change(&u, "a", true);
	change(&u, "link", false);
	assert_int_equal(undo_remember(&u, scratch_path("same"), false, &f), 0);
	assert_int_equal(mkdir(scratch_path("folder"), 0755), 0);
	assert_int_equal(undo_made(&u, scratch_path("folder"), &f), 0);
	change(&u, "folder/b", false);
	assert_true(undo_all(&u));
	assert_int_equal(inode_of("a"), a);
	assert_int_equal(inode_of("link"), link);
	assert_int_not_equal(inode_of("same"), 0);
	assert_int_equal(inode_of("folder") + inode_of("a.old") + inode_of("same.old"), 0);
}

static void an_old_file_stays_if_wanted_and_replaces_none(void **)
{
	struct undo u = {};

	scratch_write("c", "c", 0640);
	scratch_write("c.old", "older", 0640);
	scratch_write("d", "d", 0640);
	ino_t c = inode_of("c"), older = inode_of("c.old");
	change(&u, "c", true);
	change(&u, "d", false);
	json_t *kept = undo_forget(&u);
	assert_int_equal(json_array_size(kept), 1);
	assert_string_equal(json_string_value(json_array_get(kept, 0)), scratch_path("c.old-2"));
	assert_int_equal(inode_of("c.old-2"), c);
	assert_int_equal(inode_of("c.old"), older);
	assert_int_equal(inode_of("d.old"), 0);
	json_decref(kept);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_same_files_come_back),
		cmocka_unit_test(an_old_file_stays_if_wanted_and_replaces_none),
	};

	return cmocka_run_group_tests(tests, scratch_make, scratch_remove);
}
