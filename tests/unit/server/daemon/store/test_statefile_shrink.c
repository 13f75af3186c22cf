/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "daemon/store/statefile.h"

#include "unit/unit.h"

#include "../folder.h"

#define KEYS  60000 /* of 1500 bytes: more than 64 MB */
#define BATCH 2000

static _Atomic(bool) stop;

static struct statefile *open_in(const struct folder *folder)
{
	struct statefile_found found;
	struct statefile *f = statefile_open(folder->path, "cluster", "", &found);

	assert_non_null(f);
	assert_false(found.aside);
	statefile_shrink(f, &stop);
	assert_false(statefile_is_spent(f));
	return f;
}

/* Writes all keys. With but_one_of it deletes them instead, except for one in so many. */
static void write_keys(struct statefile *f, uint32_t but_one_of)
{
	static uint8_t room[1500];
	static struct checkpoint_batch b;

	for (uint32_t n = 0; n < KEYS; n += BATCH) {
		b.count = 0;
		for (uint32_t i = n; i < n + BATCH; i++) {
			struct checkpoint_op *op = &b.ops[b.count];
			if (but_one_of && i % but_one_of == 0)
				continue;
			op->key_len = 5;
			op->key[0] = CHECKPOINT_SNAPSHOT;
			store_be32(op->key + 1, i);
			op->value = (struct span){room, but_one_of ? 0 : sizeof(room)};
			b.count++;
		}
		assert_int_equal(statefile_write(f, &b, 0), 0);
	}
}

/* Makes a file that was large, and now has one in one_of pairs left. */
static uint64_t make_file(const struct folder *folder, uint32_t one_of)
{
	struct statefile *f = open_in(folder);

	write_keys(f, 0);
	write_keys(f, one_of);
	uint64_t size = statefile_size(f);
	assert_true(size > UINT64_C(64) << 20);
	statefile_close(f);
	return size;
}

static void see(void *arg, struct span key, struct span value)
{
	uint32_t *count = arg;

	assert_int_equal(key.len, 5);
	assert_int_equal(value.len, 1500);
	++*count;
}

static void has_pairs(struct statefile *f, uint32_t count)
{
	static const struct span all;
	uint32_t seen = 0;

	assert_int_equal(statefile_each(f, all, all, see, &seen), 0);
	assert_int_equal(seen, count);
	assert_int_equal(statefile_count(f), count);
	assert_true(statefile_is_whole(f));
}

static void most_of_it_is_free(void **)
{
	struct folder folder;
	struct stat st;

	folder_make(&folder);
	make_file(&folder, 10);
	struct statefile *f = open_in(&folder);
	assert_in_range(statefile_size(f), 8 << 20, 16 << 20);
	assert_int_equal(stat(folder_path(&folder, "state"), &st), 0);
	assert_int_equal(st.st_mode & 0777, 0600);
	assert_int_not_equal(access(folder_path(&folder, "state.new"), F_OK), 0);
	has_pairs(f, KEYS / 10);
	write_keys(f, 0);
	statefile_close(f);
	f = open_in(&folder);
	has_pairs(f, KEYS);
	statefile_close(f);
	folder_remove(&folder);
}

static void a_part_is_free(void **)
{
	struct folder folder;

	folder_make(&folder);
	uint64_t size = make_file(&folder, 2);
	struct statefile *f = open_in(&folder);
	assert_int_equal(statefile_size(f), size);
	has_pairs(f, KEYS / 2);
	statefile_close(f);
	folder_remove(&folder);
}

/* A server that has to stop gives the copy up, so that neither the stop nor its last write waits
 * for it. */
static void a_stop_meanwhile(void **)
{
	struct folder folder;

	folder_make(&folder);
	uint64_t size = make_file(&folder, 10);
	stop = true;
	struct statefile *f = open_in(&folder);
	stop = false;
	assert_int_equal(statefile_size(f), size);
	assert_int_not_equal(access(folder_path(&folder, "state.new"), F_OK), 0);
	has_pairs(f, KEYS / 10);
	statefile_close(f);
	folder_remove(&folder);
}

static void no_room_for_both(void **)
{
	struct folder folder;
	struct rlimit all, some;
	void (*before)(int) = signal(SIGXFSZ, SIG_IGN);

	folder_make(&folder);
	uint64_t size = make_file(&folder, 10);
	assert_int_equal(getrlimit(RLIMIT_FSIZE, &all), 0);
	some = (struct rlimit){5 << 20, all.rlim_max};
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &some), 0);
	struct statefile *f = open_in(&folder);
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &all), 0);
	assert_int_equal(statefile_size(f), size);
	assert_int_not_equal(access(folder_path(&folder, "state.new"), F_OK), 0);
	has_pairs(f, KEYS / 10);
	statefile_close(f);
	signal(SIGXFSZ, before);
	folder_remove(&folder);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(most_of_it_is_free),
		cmocka_unit_test(a_part_is_free),
		cmocka_unit_test(a_stop_meanwhile),
		cmocka_unit_test(no_room_for_both),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
