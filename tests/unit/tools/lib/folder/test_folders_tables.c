/* SPDX-License-Identifier: BSD-2-Clause */
/* The tables of pieces of files whose hashes come from the cache. */
#include "rig.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/resource.h>

#include "folder/piece_store.h"

#define MIB     (INT64_C(1) << 20)
#define ENDLESS (MIB << 18) /* no test lasts until such a file is read */

static struct stat make_file(const char *name, off_t size)
{
	struct stat st;

	assert_int_equal(truncate(scratch_write(name, "", 0600), size), 0);
	assert_int_equal(stat(scratch_path(name), &st), 0);
	return st;
}

/* Makes a file of zeros, and saves this hash for it, as dht index does. */
static void make_cached(const char *name, off_t size, const uint8_t sha256[static 32])
{
	struct stat st = make_file(name, size);
	int fd = open(scratch_path(name), O_RDONLY | O_CLOEXEC);
	struct stamp stamp = stamp_of(&st, 0);
	struct hash_cache_item item = {stamp_to_save(&stamp, beneath_volume(fd)), sha256, 0};
	struct hash_cache cache;

	close(fd);
	if (!stamp_lasts(&st))
		SKIP("this file system has only whole seconds");
	assert_true(hash_cache_init(&cache, scratch_path("hashes")));
	assert_int_equal(hash_cache_save(&cache, &item, 1), 0);
	hash_cache_fini(&cache);
}

static void hash_of_zeros(off_t size, uint8_t sha256[static 32])
{
	static const uint8_t zeros[1024];
	struct sha256_ctx state;

	sha256_init(&state);
	for (off_t at = 0; at < size; at += (off_t)sizeof(zeros))
		sha256_update(&state, sizeof(zeros), zeros);
	sha256_result(&state, sha256);
}

static int make_folder(void **state)
{
	strcpy(strrchr(scratch, '-'), "-XXXXXX"); /* the last test has used the template up */
	return scratch_make(state) == 0 ? mkdir(scratch_path("d"), 0700) : -1;
}

static void begin(struct rig *r)
{
	rig_begin(r, scratch_path("d"), scratch_path("hashes"));
	rig_complete(r);
}

static void await_table(struct rig *r, const uint8_t sha256[static 32])
{
	for (uint64_t end_ms = test_real_ms() + HANG_MS;
		!folders_has_table(r->folders, sha256) && test_real_ms() < end_ms;)
		usleep(1000);
	assert_true(folders_has_table(r->folders, sha256));
}

static void a_cached_file_gets_its_table(void **)
{
	uint8_t sha256[32];
	struct rig r;

	hash_of_zeros(3 * MIB, sha256);
	make_cached("d/shard", 3 * MIB, sha256);
	begin(&r);
	await_table(&r, sha256);
	rig_process(&r);
	assert_int_equal(r.hashed, 1);
	assert_int_equal(r.folders->missing_tables, 0);
	rig_end(&r);
}

static void nothing_waits_for_a_table(void **)
{
	uint8_t sha256[32];
	struct rig r;

	sha256_of("endless", sha256);
	make_cached("d/shard", ENDLESS, sha256);
	begin(&r);
	assert_true(directory_has(&r.dht, "endless"));
	close(rig_open(&r, "endless"));
	scratch_write("d/new", "new", 0600);
	rig_wait(&r, "new", true);
	rig_complete(&r);
	assert_int_equal(r.status.hashed_bytes, r.status.bytes);
	assert_int_equal(unlink(scratch_path("d/shard")), 0);
	rig_wait(&r, "endless", false);
	rig_end(&r);
}

/* Shares equal files whose hash is in the cache. An endless file keeps the hasher's thread from
 * making their table. `earlier` tables count as queued before. */
static void begin_busy(
	struct rig *r, size_t earlier, off_t size, size_t copies, const uint8_t sha256[static 32])
{
	char name[32];

	make_file("d/endless", ENDLESS);
	(void)mkdir(scratch_path("release"), 0700);
	for (size_t i = 0; i < copies; i++) {
		snprintf(name, sizeof(name), "release/%zu", i);
		make_cached(name, size, sha256);
	}
	rig_begin(r, scratch_path("d"), scratch_path("hashes"));
	struct rig_limit limit = rig_limit();
	while (r->status.hashed_bytes == 0 && rig_within(limit))
		rig_process(r);
	r->folders->missing_tables = earlier;
	const char *const paths[] = {scratch_path("d"), scratch_path("release")};
	folders_set_paths(r->folders, paths, countof(paths));
	while (r->hashed < copies && rig_within(limit))
		rig_process(r);
	assert_int_equal(r->hashed, copies);
}

/* Returns how many tables are queued after begin_busy(), without the earlier ones. */
static size_t tables_queued_after(size_t earlier, off_t size, size_t copies)
{
	uint8_t sha256[32];
	struct rig r;
	size_t count = 0;

	sha256_of("shard", sha256);
	begin_busy(&r, earlier, size, copies, sha256);
	pthread_mutex_lock(&r.folders->lock);
	for (size_t i = 0; i < SIZE_CLASSES; i++) {
		const struct link *queue = &r.folders->waiting[0][HASHER_FOR_TABLE][i];
		for (const struct link *l = queue->next; l != queue; l = l->next)
			count++;
	}
	pthread_mutex_unlock(&r.folders->lock);
	assert_int_equal(r.folders->missing_tables, earlier + count);
	rig_end(&r);
	return count;
}

static size_t tables_queued(off_t size, size_t copies)
{
	return tables_queued_after(0, size, copies);
}

static void equal_files_are_read_once(void **)
{
	assert_int_equal(tables_queued(2 * MIB, 3), 1);
}

/* The hasher finds the first copy gone before the folders have heard of that. */
static void another_copy_is_read_if_the_first_has_gone(void **)
{
	uint8_t sha256[32];
	char name[NAME_MAX + 16];
	struct rig r;

	hash_of_zeros(2 * MIB, sha256);
	begin_busy(&r, 0, 2 * MIB, 2, sha256);
	const struct contents *all = &r.folders->contents;
	snprintf(name, sizeof(name), "release/%s",
		all->items[contents_find(all, sha256)].files->name);
	assert_int_equal(unlink(scratch_path(name)), 0);
	assert_int_equal(unlink(scratch_path("d/endless")), 0);
	await_table(&r, sha256);
	rig_end(&r);
}

static void a_small_file_is_not_read(void **)
{
	assert_int_equal(tables_queued(2 * MIB - 1, 1), 0);
}

static void a_file_that_has_its_table_is_not_read(void **)
{
	static const struct piece_table table = {.size = PIECES_FILE_MIN, .piece = PIECE_MIN};
	uint8_t sha256[32];

	sha256_of("shard", sha256);
	piece_store_save(scratch_path("hashes.pieces"), sha256, &table);
	assert_int_equal(tables_queued(2 * MIB, 1), 0);
}

/* A test for room takes milliseconds, so it is left to the hasher. It would make the folder. */
static void the_announcement_does_not_wait_for_a_test_for_room(void **)
{
	assert_int_equal(tables_queued(2 * MIB, 1), 1);
	assert_int_equal(access(scratch_path("hashes.pieces"), F_OK), -1);
}

/* The limit on the size of files stands in for a quota: statvfs() shows neither. */
static void a_store_has_no_room_beyond_a_quota(void **)
{
	struct rlimit before;

	assert_true(piece_store_has_room(scratch_path("store")));
	assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
	void (*handler)(int) = signal(SIGXFSZ, SIG_IGN);
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){0, before.rlim_max}), 0);
	bool has_room = piece_store_has_room(scratch_path("store"));
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
	signal(SIGXFSZ, handler);
	assert_false(has_room);
	assert_int_equal(rmdir(scratch_path("store")), 0); /* nothing is left in it */
}

static void a_wrong_hash_in_the_cache_is_replaced(void **)
{
	uint8_t wrong[32], right[32];
	struct rig r;

	sha256_of("wrong", wrong);
	hash_of_zeros(3 * MIB, right);
	make_cached("d/shard", 3 * MIB, wrong);
	begin(&r);
	for (uint64_t end_ms = test_real_ms() + HANG_MS;
		!folders_has(r.folders, right) && test_real_ms() < end_ms; usleep(1000))
		rig_process(&r);
	assert_true(folders_has(r.folders, right));
	rig_wait(&r, "wrong", false);
	rig_end(&r);
	begin(&r);
	assert_true(folders_has(r.folders, right));
	assert_int_equal(r.hashed, 1);
	rig_end(&r);
}

static void a_full_queue_takes_no_table(void **)
{
	assert_int_equal(tables_queued_after(MISSING_TABLES_MAX, 2 * MIB, 1), 0);
}

#define IN_OWN_FOLDER(test) cmocka_unit_test_setup_teardown(test, make_folder, scratch_remove)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		IN_OWN_FOLDER(a_cached_file_gets_its_table),
		IN_OWN_FOLDER(nothing_waits_for_a_table),
		IN_OWN_FOLDER(equal_files_are_read_once),
		IN_OWN_FOLDER(another_copy_is_read_if_the_first_has_gone),
		IN_OWN_FOLDER(a_small_file_is_not_read),
		IN_OWN_FOLDER(a_file_that_has_its_table_is_not_read),
		IN_OWN_FOLDER(the_announcement_does_not_wait_for_a_test_for_room),
		IN_OWN_FOLDER(a_store_has_no_room_beyond_a_quota),
		IN_OWN_FOLDER(a_wrong_hash_in_the_cache_is_replaced),
		IN_OWN_FOLDER(a_full_queue_takes_no_table),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
