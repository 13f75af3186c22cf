/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>

#include "unit/scratch.h"
#include "base/checksum.h"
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
		items[i] = (struct hash_cache_item){
			.stamp = known[i].stamp, .sha256 = known[i].sha256};
	}
}

static size_t count_known(const struct hash_cache *m, const struct known known[static MANY])
{
	uint8_t sha256[32];
	size_t n = 0;

	for (size_t i = 0; i < MANY; i++)
		if (hash_cache_find(m, &(struct hash_cache_key){{known[i].stamp}, 1, 0}, sha256)) {
			assert_memory_equal(sha256, known[i].sha256, sizeof(sha256));
			n++;
		}
	return n;
}

static void two_processes_keep_each_others_records(void **)
{
	static struct known known[2][MANY];
	struct hash_cache_item items[MANY];
	struct hash_cache one, other;
	const char *path = scratch_path("memory");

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

static void a_file_has_one_record_however_often_its_ctime_changes(void **)
{
	static struct known known[MANY];
	struct hash_cache_item items[MANY];
	struct hash_cache cache;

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

static void one_of_them_waits(void **)
{
	struct hash_cache m;
	int lock = open(scratch, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	assert_int_equal(flock(lock, LOCK_EX), 0);
	assert_true(hash_cache_init(&m, scratch_path("memory")));
	assert_int_equal(hash_cache_save(&m, NULL, 0), EWOULDBLOCK);
	close(lock);
	hash_cache_fini(&m);
}

/* Whatever byte is changed, and wherever the file is cut, it counts as empty and is replaced. */
static void a_damaged_file_counts_as_empty(void **)
{
	static struct known known[MANY];
	struct hash_cache_item items[MANY];
	const char *path = scratch_path("damaged");
	struct hash_cache m;
	struct stat st;
	uint8_t byte;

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

static void something_else_counts_as_empty(void **)
{
	struct hash_cache m;
	const struct hash_cache_key key = {.count = 1};
	uint8_t sha256[32];

	scratch_write("text", "this is a text of a user, and not a cache", 0600);
	assert_int_equal(mkfifo(scratch_path("fifo"), 0600), 0);
	assert_int_equal(symlink(scratch_path("text"), scratch_path("link")), 0);
	const char *const names[] = {"text", "fifo", "link", ".", "none"};
	for (size_t i = 0; i < countof(names); i++) {
		assert_true(hash_cache_init(&m, scratch_path(names[i])));
		assert_false(hash_cache_find(&m, &key, sha256));
		hash_cache_fini(&m);
	}
	assert_true(hash_cache_init(&m, NULL));
	assert_false(hash_cache_find(&m, &key, sha256));
	assert_int_equal(hash_cache_save(&m, NULL, 0), 0);
	hash_cache_fini(&m);
}

static void a_missing_folder_is_an_error(void **)
{
	struct hash_cache m;

	assert_true(hash_cache_init(&m, scratch_path("none/memory")));
	assert_int_equal(hash_cache_save(&m, NULL, 0), ENOENT);
	hash_cache_fini(&m);
}

/* The key of a large file that has the same metadata on each clone of a disk. */
static struct hash_cache_key key_on(uint32_t device)
{
	const struct stat st = {.st_dev = device, .st_ino = 12, .st_size = 1 << 20};
	const struct stamp stamp = stamp_of(&st, 0);

	return hash_cache_key(&stamp, (uint64_t)st.st_size, (struct volume){{5, 6}, device}, 0);
}

static void known_files_on_cloned_disks_are_told_apart(void **)
{
	const struct hash_cache_key one = key_on(1), two = key_on(2), renumbered = key_on(3);
	uint8_t hashes[2][32] = {{1}, {2}}, found[32];
	struct hash_cache_item items[] = {{one.stamps[0], hashes[0], 0},
		{one.stamps[1], hashes[0], 0}, {two.stamps[0], hashes[1], 0},
		{two.stamps[1], hashes[1], 0}};
	struct hash_cache cache;

	assert_true(hash_cache_init(&cache, scratch_path("clones")));
	assert_int_equal(hash_cache_save(&cache, items, 2), 0);
	assert_int_equal(hash_cache_find(&cache, &renumbered, found), HASH_CACHE_AGING);
	assert_int_equal(hash_cache_save(&cache, items + 2, 2), 0);
	assert_int_not_equal(hash_cache_find(&cache, &one, found), HASH_CACHE_MISSING);
	assert_memory_equal(found, hashes[0], sizeof(found));
	assert_int_equal(hash_cache_save(&cache, items, countof(items)), 0);
	assert_int_equal(hash_cache_find(&cache, &renumbered, found), HASH_CACHE_MISSING);
	hash_cache_fini(&cache);
}

static void an_expired_record_stays_while_the_owner_may_need_it(void **)
{
	uint64_t record[7] = {}; /* of the year 1970; the checksum is last */
	FILE *file = fopen(scratch_path("expired"), "w");
	struct hash_cache cache;

	record[6] = checksum64(record, 6 * sizeof(*record)) ^ UINT64_C(0x6468742073686101);
	assert_int_equal(fwrite(record, sizeof(record), 1, file), 1);
	fclose(file);
	assert_true(hash_cache_init(&cache, scratch_path("expired")));
	cache.keeps_expired = true;
	assert_int_equal(hash_cache_save(&cache, NULL, 0), 0);
	assert_int_equal(cache.count, 1);
	cache.keeps_expired = false;
	assert_int_equal(hash_cache_save(&cache, NULL, 0), 0);
	assert_int_equal(cache.count, 0);
	hash_cache_fini(&cache);
}

/* ---- Deleted files ---- */

#define ROUNDS 20

static const struct volume other_disk = {{5, 6}, 0};

/* Saves new files as all that the folder has. */
static void save_folder(
	struct hash_cache *c, const char *name, struct volume disk, struct known known[static MANY])
{
	static uint32_t saves;
	struct hash_cache_item items[MANY];
	uint32_t folder = hash_cache_folder(c, scratch_path(name), 0, BENEATH_LOCAL, disk);

	make(known, items, MANY * saves++);
	for (size_t i = 0; i < MANY; i++)
		items[i].group = hash_cache_key(&items[i].stamp, 1, disk, folder).group;
	assert_int_equal(hash_cache_save(c, items, MANY), 0);
}

static struct volume scratch_disk(void)
{
	int fd = open(scratch, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	const struct volume volume = beneath_volume(fd);

	close(fd);
	return volume;
}

static void deleted_files_go_and_those_of_absent_disks_stay(void **)
{
	static struct known lasting[4][MANY], latest[MANY];
	const struct volume disk = scratch_disk();
	struct hash_cache_item items[MANY];
	struct hash_cache c;
	char name[32];

	assert_true(hash_cache_init(&c, scratch_path("bounded")));
	assert_int_equal(mkdir(scratch_path("idle"), 0700), 0);
	assert_int_equal(mkdir(scratch_path("busy"), 0700), 0);
	save_folder(&c, "idle", disk, lasting[0]);
	save_folder(&c, "busy", other_disk, lasting[1]);
	save_folder(&c, "unmounted/folder", other_disk, lasting[2]);
	make(lasting[3], items, UINT32_MAX - MANY);
	assert_int_equal(hash_cache_save(&c, items, MANY), 0);
	for (unsigned round = 0; round < 2 * ROUNDS; round++) {
		snprintf(name, sizeof(name), round < ROUNDS ? "busy" : "job%u", round);
		(void)mkdir(scratch_path(name), 0700);
		save_folder(&c, name, disk, latest);
		if (round >= ROUNDS)
			assert_int_equal(rmdir(scratch_path(name)), 0);
		assert_int_equal(count_known(&c, latest), MANY);
		assert_in_range(c.count, 0, 14 * MANY);
	}
	for (size_t i = 0; i < countof(lasting); i++)
		assert_int_equal(count_known(&c, lasting[i]), MANY);
	hash_cache_fini(&c);
}

static void two_folders_get_different_groups(void **)
{
	static bool is_taken[UINT16_MAX + 1];
	struct hash_cache c;
	char path[32];

	assert_true(hash_cache_init(&c, scratch_path("groups")));
	for (unsigned i = 0; i < MANY; i++) {
		snprintf(path, sizeof(path), "/builds/%u", i);
		uint32_t folder = hash_cache_folder(&c, path, 0, BENEATH_LOCAL, other_disk);
		assert_int_equal(hash_cache_folder(&c, path, 0, BENEATH_LOCAL, other_disk), folder);
		uint16_t group = hash_cache_key(&(struct stamp){}, 1, other_disk, folder).group;
		assert_false(is_taken[group]);
		is_taken[group] = true;
	}
	hash_cache_fini(&c);
}

static void a_folder_on_a_disk_that_never_returns_is_forgotten(void **)
{
	struct hash_cache c;
	char name[32];

	assert_true(hash_cache_init(&c, scratch_path("old")));
	uint32_t folder = hash_cache_folder(&c, scratch_path("none"), 0, BENEATH_LOCAL, other_disk);
	snprintf(name, sizeof(name), "old.folders/%u",
		hash_cache_key(&(struct stamp){}, 1, other_disk, folder).group);
	assert_int_equal(hash_cache_save(&c, NULL, 0), 0);
	assert_int_equal(utimensat(AT_FDCWD, scratch_path(name), (struct timespec[2]){}, 0), 0);
	assert_int_equal(hash_cache_save(&c, NULL, 0), 0);
	assert_int_equal(rmdir(scratch_path("old.folders")), 0);
	hash_cache_fini(&c);
}

static void a_file_that_seemed_gone_is_found_and_saved_again(void **)
{
	static struct known moved[MANY], others[MANY];
	const struct volume disk = scratch_disk();
	struct hash_cache c;
	uint8_t sha256[32];

	assert_true(hash_cache_init(&c, scratch_path("moved")));
	save_folder(&c, ".", disk, moved);
	c.keeps_expired = true; /* as during the first scan */
	save_folder(&c, ".", disk, others);
	assert_int_equal(c.gone, 0);
	c.keeps_expired = false;
	for (int i = 0; i < 3; i++)
		save_folder(&c, ".", disk, others);
	for (uint16_t group = 0; group <= 2; group += 2) { /* without a group, and with one */
		const struct hash_cache_key key = {{moved[0].stamp}, 1, group};
		assert_int_equal(hash_cache_find(&c, &key, sha256), HASH_CACHE_AGING);
	}
	hash_cache_fini(&c);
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
		cmocka_unit_test(known_files_on_cloned_disks_are_told_apart),
		cmocka_unit_test(an_expired_record_stays_while_the_owner_may_need_it),
		cmocka_unit_test(deleted_files_go_and_those_of_absent_disks_stay),
		cmocka_unit_test(two_folders_get_different_groups),
		cmocka_unit_test(a_folder_on_a_disk_that_never_returns_is_forgotten),
		cmocka_unit_test(a_file_that_seemed_gone_is_found_and_saved_again),
	};

	return cmocka_run_group_tests(tests, scratch_make, scratch_remove);
}
