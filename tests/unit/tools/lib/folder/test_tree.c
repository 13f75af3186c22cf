/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <stdio.h>
#include <string.h>

#include "folder/tree.h"

#define MANY 5000

static size_t children(const struct entry *folder)
{
	size_t count = 0;

	for (const struct entry *e = folder->child; e; e = e->sibling)
		count++;
	return count;
}

static void entries_are_found_by_their_folder_and_name(void **)
{
	struct tree t;
	struct entry *root, *a, *b;
	char name[16];

	assert_true(tree_init(&t));
	root = tree_add(&t, NULL, "/srv", ENTRY_FOLDER);
	a = tree_add(&t, root, "a", ENTRY_FOLDER);
	b = tree_add(&t, root, "b", ENTRY_FOLDER);
	for (int i = 0; i < MANY; i++) {
		snprintf(name, sizeof(name), "%d", i);
		tree_add(&t, i % 2 ? a : b, name, ENTRY_IDLE);
	}
	for (int i = 0; i < MANY; i++) {
		snprintf(name, sizeof(name), "%d", i);
		assert_non_null(tree_find(&t, i % 2 ? a : b, name));
		assert_null(tree_find(&t, i % 2 ? b : a, name));
	}
	assert_int_equal(children(a), MANY / 2);
	struct entry *one = tree_find(&t, a, "1");
	tree_take(&t, one);
	free(one);
	assert_null(tree_find(&t, a, "1"));
	assert_int_equal(children(a), MANY / 2 - 1);
	tree_fini(&t);
}

static void paths_are_made_of_names(void **)
{
	struct tree t;
	char path[PATH_MAX];

	assert_true(tree_init(&t));
	struct entry *root = tree_add(&t, NULL, "models/", ENTRY_FOLDER);
	struct entry *sub = tree_add(&t, root, "su\nb", ENTRY_FOLDER);
	struct entry *file = tree_add(&t, sub, "\xff", ENTRY_IDLE);
	assert_true(tree_path(root, path));
	assert_string_equal(path, ".");
	assert_true(tree_path(file, path));
	assert_string_equal(path, "su\nb/\xff");
	tree_name(file, path);
	assert_string_equal(path, "models/su\nb/\xff");
	assert_ptr_equal(tree_root(file), root);
	tree_fini(&t);
}

static void a_path_that_is_too_long_is_refused(void **)
{
	struct tree t;
	struct entry *e = NULL;
	char path[PATH_MAX], name[256];

	memset(name, 'n', 255);
	name[255] = '\0';
	assert_true(tree_init(&t));
	for (int i = 0; i < 17; i++)
		e = tree_add(&t, e, name, ENTRY_FOLDER);
	/* 16 names below the shared folder, with 15 slashes and the NUL: 4096 bytes. */
	assert_true(tree_path(e, path));
	assert_int_equal(strlen(path), PATH_MAX - 1);
	e = tree_add(&t, e, "n", ENTRY_IDLE);
	assert_false(tree_path(e, path));
	assert_string_equal(path, "");
	tree_name(e, path);
	assert_string_equal(path, "n");
	tree_fini(&t);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(entries_are_found_by_their_folder_and_name),
		cmocka_unit_test(paths_are_made_of_names),
		cmocka_unit_test(a_path_that_is_too_long_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
