/* SPDX-License-Identifier: BSD-2-Clause */
#include "../unit.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>

#include "../scratch.h"
#include "folder/hash_cache.h"

#define MANY 1000

struct known {
	struct stamp stamp;
	uint8_t sha256[32];
};

/* The files of a process; `first` tells those of two processes apart. */
static void make(
	struct known known[static MANY], struct hash_cache_item items[static MANY], uint32_t first)
{
	for (uint32_t i = 0; i < MANY; i++) {
		/* In no order. */
		known[i].stamp = (struct stamp){
			.file = {(first + i) * 2654435769U, i}, .changed = 7};
		memset(known[i].sha256, (int)(first + i), sizeof(known[i].sha256));
		items[i] = (struct hash_cache_item){known[i].stamp, known[i].sha256};
	}
}

static size_t count_known(const struct hash_cache *m, const struct known known[static MANY])
{
	uint8_t sha256[32];
	size_t n = 0;

	for (size_t i = 0; i < MANY; i++)
		if (hash_cache_find(m, &known[i].stamp, sha256)) {
			assert_memory_equal(sha256, known[i].sha256, sizeof(sha256));
			n++;
		}
	return n;
}

static void two_processes_keep_each_others_records(void **state)
{
	static struct known known[2][MANY];
	struct hash_cache_item items[MANY];
	struct hash_cache one, other;
	const char *path = scratch_path("memory");

	(void)state;
	assert_true(hash_cache_init(&one, path));
	assert_true(hash_cache_init(&other, path));
	make(known[0], items, 0);
	assert_int_equal(count_known(&one, known[0]), 0);
	assert_int_equal(hash_cache_save(&one, items, MANY), 0);
	make(known[1], items, MANY);
	assert_int_equal(hash_cache_save(&other, items, MANY), 0);
	make(known[0], items, 0);
	assert_int_equal(hash_cache_save(&one, items, MANY), 0);
	assert_int_equal(one.count, 2 * MANY);
	hash_cache_fini(&one);
	hash_cache_fini(&other);
	assert_true(hash_cache_init(&one, path));
	assert_int_equal(count_known(&one, known[0]), MANY);
	assert_int_equal(count_known(&one, known[1]), MANY);
	hash_cache_fini(&one);
}

static void a_file_has_one_record_however_often_its_ctime_changes(void **state)
{
	static struct known known[MANY];
	struct hash_cache_item items[MANY];
	struct hash_cache cache;

	(void)state;
	assert_true(hash_cache_init(&cache, scratch_path("relinked")));
	for (uint32_t round = 0; round < 4; round++) {
		make(known, items, 0);
		for (size_t i = 0; i < MANY; i++)
			items[i].stamp.changed = known[i].stamp.changed = round ^
			                                                  1; /* up and down */
		assert_int_equal(hash_cache_save(&cache, items, MANY), 0);
		assert_int_equal(cache.count, MANY);
		assert_int_equal(count_known(&cache, known), MANY);
	}
	hash_cache_fini(&cache);
}

static void one_of_them_waits(void **state)
{
	struct hash_cache m;
	int lock = open(scratch, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	(void)state;
	assert_int_equal(flock(lock, LOCK_EX), 0);
	assert_true(hash_cache_init(&m, scratch_path("memory")));
	assert_int_equal(hash_cache_save(&m, NULL, 0), EWOULDBLOCK);
	close(lock);
	hash_cache_fini(&m);
}

/* Whatever byte is changed, and wherever the file is cut, it counts as empty and is replaced. */
static void a_damaged_file_counts_as_empty(void **state)
{
	static struct known known[MANY];
	struct hash_cache_item items[MANY];
	const char *path = scratch_path("damaged");
	struct hash_cache m;
	struct stat st;
	uint8_t byte;

	(void)state;
	make(known, items, 0);
	for (unsigned i = 0; i < 30; i++) {
		assert_true(hash_cache_init(&m, path));
		assert_int_equal(m.count, 0);
		assert_int_equal(hash_cache_save(&m, items, MANY), 0);
		assert_int_equal(count_known(&m, known), MANY);
		hash_cache_fini(&m);
		assert_int_equal(stat(path, &st), 0);
		off_t at = (off_t)(i * 7919) % st.st_size;
		int fd = open(path, O_RDWR | O_CLOEXEC);
		assert_int_equal(pread(fd, &byte, 1, at), 1);
		byte ^= 1;
		if (i % 3 == 0)
			assert_int_equal(ftruncate(fd, at | 1), 0);
		else
			assert_int_equal(pwrite(fd, &byte, 1, at), 1);
		close(fd);
	}
}

static void something_else_counts_as_empty(void **state)
{
	struct hash_cache m;
	struct stamp stamp = {0};
	uint8_t sha256[32];

	(void)state;
	scratch_write("text", "this is a text of a user, and not a cache", 0600);
	assert_int_equal(mkfifo(scratch_path("fifo"), 0600), 0);
	assert_int_equal(symlink(scratch_path("text"), scratch_path("link")), 0);
	const char *const names[] = {"text", "fifo", "link", ".", "none"};
	for (size_t i = 0; i < COUNT(names); i++) {
		assert_true(hash_cache_init(&m, scratch_path(names[i])));
		assert_false(hash_cache_find(&m, &stamp, sha256));
		hash_cache_fini(&m);
	}
	assert_true(hash_cache_init(&m, NULL));
	assert_false(hash_cache_find(&m, &stamp, sha256));
	assert_int_equal(hash_cache_save(&m, NULL, 0), 0);
	hash_cache_fini(&m);
}

static void a_missing_folder_is_an_error(void **state)
{
	struct hash_cache m;

	(void)state;
	assert_true(hash_cache_init(&m, scratch_path("none/memory")));
	assert_int_equal(hash_cache_save(&m, NULL, 0), ENOENT);
	hash_cache_fini(&m);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(two_processes_keep_each_others_records),
		cmocka_unit_test(one_of_them_waits),
		cmocka_unit_test(a_damaged_file_counts_as_empty),
		cmocka_unit_test(something_else_counts_as_empty),
		cmocka_unit_test(a_missing_folder_is_an_error),
		cmocka_unit_test(a_file_has_one_record_however_often_its_ctime_changes),
	};

	return cmocka_run_group_tests(tests, scratch_make, scratch_remove);
}
