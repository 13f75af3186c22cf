/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <string.h>

#include "folder/contents.h"
#include "folder/tree.h"

#define MANY 3000

static const uint8_t *hash(uint32_t i)
{
	static uint8_t sha256[CONTENTS_HASH_LEN];

	memcpy(sha256, &i, sizeof(i));
	return sha256;
}

static void a_hash_keeps_its_index(void **)
{
	struct contents c;
	uint32_t at[MANY];

	assert_true(contents_init(&c));
	for (uint32_t i = 0; i < MANY; i++)
		at[i] = contents_add(&c, hash(i));
	for (uint32_t i = 0; i < MANY; i++) {
		assert_int_equal(contents_find(&c, hash(i)), at[i]);
		assert_int_equal(contents_add(&c, hash(i)), at[i]);
	}
	assert_int_equal(contents_find(&c, hash(MANY)), 0);
	for (uint32_t i = 0; i < MANY; i += 2)
		contents_remove(&c, at[i]);
	assert_int_equal(c.count, MANY / 2);
	for (uint32_t i = 0; i < MANY; i++)
		assert_int_equal(contents_find(&c, hash(i)), i % 2 ? at[i] : 0);
	for (uint32_t i = 0; i < MANY; i += 2)
		assert_int_not_equal(contents_add(&c, hash(i)), 0);
	assert_int_equal(c.end, MANY + 1);
	contents_fini(&c);
}

static void a_hash_has_several_files(void **)
{
	struct contents c;
	struct entry a = {}, b = {};

	assert_true(contents_init(&c));
	uint32_t i = contents_add(&c, hash(1));
	contents_link(&c, i, &a);
	contents_link(&c, i, &b);
	assert_int_equal(a.content, i);
	contents_unlink(&c, &a);
	assert_int_equal(a.content, 0);
	assert_ptr_equal(c.items[i].files, &b);
	contents_unlink(&c, &b);
	assert_null(c.items[i].files);
	contents_fini(&c);
}

/* Unlinking a file looks only at those beside it. */
static void one_of_many_equal_files_is_unlinked_at_once(void **)
{
	struct contents c;
	struct entry files[5] = {}, *last = &files[4];

	assert_true(contents_init(&c));
	uint32_t i = contents_add(&c, hash(1));
	for (size_t k = 0; k < 5; k++)
		contents_link(&c, i, &files[k]);
	/* The list begins with the last one. Its link is cut, so a walk from there ends at once. */
	last->next = NULL;
	contents_unlink(&c, &files[1]);
	contents_unlink(&c, &files[0]);
	last->next = &files[3];
	assert_ptr_equal(c.items[i].files, last);
	assert_ptr_equal(files[3].next, &files[2]);
	assert_null(files[2].next);
	contents_unlink(&c, last);
	contents_unlink(&c, &files[2]);
	assert_ptr_equal(c.items[i].files, &files[3]);
	assert_null(files[3].next);
	contents_unlink(&c, &files[3]);
	assert_null(c.items[i].files);
	contents_fini(&c);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_hash_keeps_its_index),
		cmocka_unit_test(a_hash_has_several_files),
		cmocka_unit_test(one_of_many_equal_files_is_unlinked_at_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
