/* SPDX-License-Identifier: BSD-2-Clause */
#include "rig.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>

#include "base/keyed.h"
#include "folder/hash_cache.h"

#define BIG (INT64_C(16) << 20)

static int make_files(void **state)
{
	if (scratch_make(state) != 0)
		return -1;
	mkdir(scratch_path("d"), 0700);
	mkdir(scratch_path("d/sub"), 0700);
	scratch_write("d/a", "first", 0600);
	scratch_write("d/sub/b", "second", 0600);
	scratch_write("d/sub/same", "first", 0600);
	scratch_write("outside", "outside", 0600);
	if (symlink(scratch_path("outside"), scratch_path("d/link")) != 0 ||
		symlink("..", scratch_path("d/up")) != 0)
		return -1;
	return mkfifo(scratch_path("d/fifo"), 0600);
}

static int open_text(struct rig *r, const char *text)
{
	uint8_t sha256[32];
	uint64_t size = 0;
	int fd;

	sha256_of(text, sha256);
	fd = folders_open(r->folders, sha256, &size, FOLDERS_ANY);
	if (fd >= 0)
		assert_int_equal(size, strlen(text));
	return fd;
}

static void what_is_there_is_announced(void **)
{
	struct rig r;

	rig_begin(&r, scratch_path("d"), NULL);
	rig_complete(&r);
	assert_int_equal(r.status.files, 3);
	assert_int_equal(r.status.hashes, 2);
	assert_int_equal(r.troubles, 0);
	assert_int_equal(r.status.left_out[FOLDERS_LINK], 2);
	assert_int_equal(r.status.left_out[FOLDERS_SPECIAL], 1);
	assert_int_equal(r.notes, 3);
	assert_true(directory_has(&r.dht, "first"));
	assert_true(directory_has(&r.dht, "second"));
	assert_false(directory_has(&r.dht, "outside"));
	folders_withdraw(r.folders, 1000);
	assert_int_equal(r.dht.count, 0);
	rig_end(&r);
}

static void only_what_was_hashed_is_opened(void **)
{
	struct rig r;
	int fd;

	rig_begin(&r, scratch_path("d"), NULL);
	rig_complete(&r);
	fd = open_text(&r, "second");
	assert_true(fd >= 0);
	close(fd);
	scratch_write("d/sub/b", "other!", 0600);
	assert_int_equal(open_text(&r, "second"), -1);
	assert_int_equal(errno, ENOENT);
	assert_int_equal(open_text(&r, "outside"), -1);
	scratch_write("d/sub/b", "second", 0600);
	rig_end(&r);
}

static void a_single_file_is_shared(void **)
{
	struct rig r;

	rig_begin(&r, scratch_path("d/sub/b"), NULL);
	rig_complete(&r);
	assert_int_equal(r.status.files, 1);
	assert_true(directory_has(&r.dht, "second"));
	scratch_write("d/sub/new", "new", 0600);
	scratch_write("d/sub/b", "third", 0600);
	rig_wait(&r, "third", true);
	rig_wait(&r, "second", false);
	assert_false(directory_has(&r.dht, "new"));
	scratch_write("d/sub/b", "second", 0600);
	assert_int_equal(unlink(scratch_path("d/sub/new")), 0);
	rig_end(&r);
}

static void what_is_named_twice_counts_once(void **)
{
	static const char *const named[][2] = {{"d", "d"}, {"d", "same d"}, {"d", "d/sub"},
		{"d/sub", "d"}, {"d", "d/a"}, {"d/a", "d"}};
	struct rig r;

	assert_int_equal(symlink("d", scratch_path("same d")), 0);
	for (size_t i = 0; i < countof(named); i++) {
		const char *const paths[] = {scratch_path(named[i][0]), scratch_path(named[i][1])};
		rig_begin_all(&r, paths, 2, NULL);
		rig_complete(&r);
		assert_int_equal(r.status.files, 3);
		assert_int_equal(r.troubles, 0);
		scratch_write("d/a", "changed", 0600);
		scratch_write("d/sub/new", "new", 0600);
		rig_wait(&r, "changed", true);
		rig_wait(&r, "new", true);
		assert_int_equal(r.status.files, 4);
		assert_int_equal(unlink(scratch_path("d/sub/new")), 0);
		scratch_write("d/a", "first", 0600);
		rig_wait(&r, "changed", false);
		rig_wait(&r, "new", false);
		rig_end(&r);
	}
	assert_int_equal(unlink(scratch_path("same d")), 0);
}

static void each_hard_link_that_the_user_named_is_shared(void **)
{
	static const struct {
		const char *named[2];
		size_t files;
	} cases[] = {
		{{"d/a", "other/a"}, 2},
		{{"d/a", "other"}, 2},
		{{"other", "d/a"}, 2},
		{{"d", "other"}, 4},
		{{"other", "other/a"}, 1},
		{{"other/a", "other/a"}, 1},
		{{"other/a", "to a"}, 1},
		{{"to a", "d/a"}, 2},
	};
	struct rig r;

	assert_int_equal(mkdir(scratch_path("other"), 0700), 0);
	assert_int_equal(link(scratch_path("d/a"), scratch_path("other/a")), 0);
	assert_int_equal(symlink("other/a", scratch_path("to a")), 0);
	for (size_t i = 0; i < countof(cases); i++) {
		const char *const paths[] = {
			scratch_path(cases[i].named[0]), scratch_path(cases[i].named[1])};
		rig_begin_all(&r, paths, 2, NULL);
		rig_complete(&r);
		assert_int_equal(r.status.files, cases[i].files);
		assert_true(directory_has(&r.dht, "first"));
		rig_end(&r);
	}
	assert_int_equal(unlink(scratch_path("to a")), 0);
	assert_int_equal(unlink(scratch_path("other/a")), 0);
	assert_int_equal(rmdir(scratch_path("other")), 0);
}

/* Bytes that this process has read from files. */
static long long bytes_read(void)
{
	FILE *file = fopen("/proc/self/io", "r");
	long long bytes = -1;

	assert_non_null(file);
	assert_int_equal(fscanf(file, "rchar: %lld", &bytes), 1);
	fclose(file);
	return bytes;
}

static void a_restart_reads_only_what_has_changed(void **)
{
	char memory[PATH_MAX];
	struct rig r;

	strcpy(memory, scratch_path("memory"));
	scratch_write("d/big", "", 0600);
	assert_int_equal(truncate(scratch_path("d/big"), BIG), 0);
	rig_begin(&r, scratch_path("d"), memory);
	rig_complete(&r);
	size_t hashes = r.dht.count;
	rig_end(&r);
	scratch_write("d/a", "changed", 0600);
	long long before = bytes_read();
	rig_begin(&r, scratch_path("d"), memory);
	rig_complete(&r);
	assert_true(bytes_read() - before < BIG / 2);
	assert_int_equal(r.dht.count, hashes + 1);
	assert_true(directory_has(&r.dht, "changed"));
	rig_end(&r);
	scratch_write("d/a", "first", 0600);
	assert_int_equal(unlink(scratch_path("d/big")), 0);
}

/* Saves a wrong hash for d/a under this stamp. Returns whether that hash is announced. */
static bool is_believed(struct stamp saved)
{
	uint8_t sha256[32];
	struct hash_cache m;
	struct rig r;

	sha256_of("remembered", sha256);
	(void)unlink(scratch_path("hashes"));
	assert_true(hash_cache_init(&m, scratch_path("hashes")));
	assert_int_equal(hash_cache_save(&m, &(struct hash_cache_item){saved, sha256, 0}, 1), 0);
	hash_cache_fini(&m);
	rig_begin(&r, scratch_path("d/a"), scratch_path("hashes"));
	rig_complete(&r);
	bool is = directory_has(&r.dht, "remembered");
	assert_int_not_equal(is, directory_has(&r.dht, "first"));
	rig_end(&r);
	return is;
}

/* dht 0.6.0 had a zero in place of the device. So its record may be that of another file. */
static struct stamp stamp_of_0_6(const struct stat *st)
{
	static const uint8_t key[KEYED_KEY_LEN];
	const uint64_t file[] = {0, st->st_ino, (uint64_t)st->st_size, (uint64_t)st->st_mtim.tv_sec,
		(uint64_t)st->st_mtim.tv_nsec};
	uint64_t hash = keyed_hash64(key, file, sizeof(file));

	return (struct stamp){{(uint32_t)(hash >> 32), (uint32_t)hash}, stamp_of(st, 0).changed};
}

static void only_a_record_of_the_same_file_system_is_believed(void **)
{
	struct stat st;
	int fd = open(scratch_path("d/a"), O_RDONLY);

	assert_int_equal(fstat(fd, &st), 0);
	const struct stamp stamp = stamp_of(&st, 0);
	struct volume volume = beneath_volume(fd);
	assert_true(is_believed(stamp_to_save(&stamp, volume)));
	volume.id[1]++;
	assert_false(is_believed(stamp_to_save(&stamp, volume)));
	assert_false(is_believed(stamp_of_0_6(&st)));
	close(fd);
}

static void it_tells_how_far_a_big_file_is(void **)
{
	struct rig_limit limit = rig_limit();
	struct rig r;

	scratch_write("d/big", "", 0600);
	assert_int_equal(truncate(scratch_path("d/big"), BIG << 12), 0);
	rig_begin(&r, scratch_path("d"), NULL);
	while ((r.status.hashed_bytes < (uint64_t)BIG || r.status.hashed < 3) && rig_within(limit))
		rig_process(&r);
	assert_in_range(r.status.hashed_bytes, BIG, r.status.bytes - 1);
	assert_int_equal(r.status.hashed, 3);
	assert_false(r.status.complete);
	rig_end(&r);
	assert_int_equal(unlink(scratch_path("d/big")), 0);
}

static void a_file_is_shared_whatever_its_name_says(void **)
{
	/* The SHA-256 of "abc" (FIPS 180-2). */
#define ABC "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
	struct rig r;

	mkdir(scratch_path("named"), 0700);
	scratch_write("named/sha256-" ABC, "abc", 0600);
	scratch_write("named/" ABC, "by a key", 0600);
	scratch_write("named/sha256:" ABC, "damaged", 0600);
	rig_begin(&r, scratch_path("named"), NULL);
	rig_complete(&r);
	assert_true(directory_has(&r.dht, "abc"));
	assert_true(directory_has(&r.dht, "by a key"));
	assert_true(directory_has(&r.dht, "damaged"));
	assert_int_equal(r.troubles, 0);
	assert_int_equal(r.notes, 1);
	assert_non_null(strstr(r.note, "named/sha256:" ABC ": its SHA-256 is not"));
	rig_end(&r);
}

/* Through the name outside, and with the old time. Only the time of the last change is new. */
static void write_secretly(const char *text)
{
	static const struct timespec times[] = {{1000000000, 0}, {1000000000, 0}};
	struct stat before, after;

	assert_int_equal(stat(scratch_path("secretly"), &before), 0);
	scratch_write("secretly", text, 0600);
	do {
		assert_int_equal(utimensat(AT_FDCWD, scratch_path("secretly"), times, 0), 0);
		assert_int_equal(stat(scratch_path("secretly"), &after), 0);
	} while (memcmp(&before.st_ctim, &after.st_ctim, sizeof(after.st_ctim)) == 0);
}

static void a_write_that_keeps_size_and_time_is_noticed(void **)
{
	char memory[PATH_MAX];
	struct rig r;

	strcpy(memory, scratch_path("memory of secrets"));
	mkdir(scratch_path("s"), 0700);
	scratch_write("s/f", "", 0600);
	assert_int_equal(link(scratch_path("s/f"), scratch_path("secretly")), 0);
	write_secretly("1111");
	rig_begin(&r, scratch_path("s"), memory);
	rig_complete(&r);
	/* When somebody asks for it. */
	write_secretly("2222");
	assert_int_equal(open_text(&r, "1111"), -1);
	rig_wait(&r, "2222", true);
	rig_run(&r, 1000);
	/* When the folders are looked through. */
	write_secretly("3333");
	rig_skip(601000);
	rig_wait(&r, "3333", true);
	rig_run(&r, 1000);
	/* When it gets another name. */
	write_secretly("4444");
	assert_int_equal(rename(scratch_path("s/f"), scratch_path("s/g")), 0);
	rig_wait(&r, "4444", true);
	rig_end(&r);
	rig_begin(&r, scratch_path("s"), memory);
	rig_complete(&r);
	assert_true(directory_has(&r.dht, "4444"));
	assert_int_equal(r.dht.count, 1);
	rig_end(&r);
}

static void a_new_hard_link_leaves_a_file_served(void **)
{
	struct rig r;

	rig_begin(&r, scratch_path("d"), NULL);
	rig_complete(&r);
	assert_int_equal(link(scratch_path("d/sub/b"), scratch_path("backup")), 0);
	int fd = open_text(&r, "second");
	assert_true(fd >= 0);
	close(fd);
	assert_int_equal(unlink(scratch_path("backup")), 0);
	rig_end(&r);
}

static int disk_error;          /* that reading a file gives; 0: none */
static atomic_uint disk_errors; /* how often it was given */

ssize_t __real_read(int fd, void *buffer, size_t len);
ssize_t __wrap_read(int fd, void *buffer, size_t len);

ssize_t __wrap_read(int fd, void *buffer, size_t len)
{
	struct stat st;

	if (disk_error == 0 || fstat(fd, &st) != 0 || !S_ISREG(st.st_mode))
		return __real_read(fd, buffer, len);
	atomic_fetch_add(&disk_errors, 1);
	errno = disk_error;
	return -1;
}

static void an_error_of_the_disk_may_pass(void **)
{
	struct rig r;

	disk_error = EIO;
	rig_begin(&r, scratch_path("d/a"), NULL);
	rig_complete(&r);
	assert_int_equal(r.status.unreadable, 1);
	assert_int_equal(r.troubles, 1);
	disk_error = 0;
	rig_skip(601000); /* it looks through all folders every ten minutes */
	rig_wait(&r, "first", true);
	assert_int_equal(r.status.unreadable, 0);
	assert_int_equal(r.troubles, 1);
	rig_end(&r);
}

/* Where folders cannot be watched, it looks through them every two seconds. */
static void a_broken_disk_is_read_ever_more_seldom(void **)
{
	struct rig r;

	disk_error = EIO;
	atomic_store(&disk_errors, 0);
	rig_begin(&r, scratch_path("d/a"), NULL);
	rig_complete(&r);
	assert_int_equal(atomic_load(&disk_errors), 1);
	for (int i = 0; i < 250; i++) {
		rig_skip(2000 - STEP_MS);
		assert_int_equal(chmod(scratch_path("d"), 0700), 0); /* lets it look */
		rig_run(&r, STEP_MS);
	}
	/* After 8 seconds, and then 16, 32, 64, 128 and 256. */
	assert_in_range(atomic_load(&disk_errors), 5, 7);
	assert_int_equal(r.status.unreadable, 1);
	assert_int_equal(r.troubles, 1);
	disk_error = 0;
	rig_end(&r);
}

static void names_may_have_any_bytes(void **)
{
	struct rig r;

	mkdir(scratch_path("d/\n\xff"), 0700);
	scratch_write("d/\n\xff/\x01\\\"%s", "strange", 0600);
	scratch_write("d/..a", "dots", 0600);
	rig_begin(&r, scratch_path("d"), NULL);
	rig_complete(&r);
	assert_true(directory_has(&r.dht, "strange"));
	assert_true(directory_has(&r.dht, "dots"));
	int fd = open_text(&r, "strange");
	assert_true(fd >= 0);
	close(fd);
	rig_end(&r);
	assert_int_equal(unlink(scratch_path("d/\n\xff/\x01\\\"%s")), 0);
	assert_int_equal(rmdir(scratch_path("d/\n\xff")), 0);
	assert_int_equal(unlink(scratch_path("d/..a")), 0);
}

static void a_folder_may_come_later(void **)
{
	struct rig r;

	rig_begin(&r, scratch_path("late"), NULL);
	rig_run(&r, 100);
	assert_int_equal(r.status.files, 0);
	assert_int_equal(r.status.left_out[FOLDERS_UNREADABLE], 1);
	assert_int_equal(r.troubles, 1);
	mkdir(scratch_path("late"), 0700);
	scratch_write("late/a", "late", 0600);
	rig_wait(&r, "late", true);
	assert_int_equal(r.status.left_out[FOLDERS_UNREADABLE], 0);
	rig_end(&r);
}

static void write_copies(const char *text, int count)
{
	char name[NAME_MAX];

	for (int i = 0; i < count; i++) {
		snprintf(name, sizeof(name), "copies/%s-%d", text, i);
		scratch_write(name, text, 0600);
	}
}

/* The least CPU time in which a guest is refused the file. */
static int64_t refusal_ns(struct rig *r, const char *text)
{
	int64_t least = INT64_MAX;
	uint8_t sha256[32];

	sha256_of(text, sha256);
	for (int round = 0; round < 5; round++) {
		struct timespec from, to;
		clock_gettime(CLOCK_THREAD_CPUTIME_ID, &from);
		assert_int_equal(folders_open(r->folders, sha256, NULL, FOLDERS_PUBLIC), -1);
		assert_int_equal(errno, EACCES);
		clock_gettime(CLOCK_THREAD_CPUTIME_ID, &to);
		int64_t ns = (to.tv_sec - from.tv_sec) * INT64_C(1000000000) + to.tv_nsec -
		             from.tv_nsec;
		least = ns < least ? ns : least;
	}
	return least;
}

/* A hundred times as many copies may cost four hundred times as much. */
static void a_request_takes_linear_time_in_the_copies(void **)
{
	struct rig r;

	assert_int_equal(mkdir(scratch_path("copies"), 0755), 0);
	write_copies("few", 200);
	write_copies("many", 20000);
	rig_begin(&r, scratch_path("copies"), NULL);
	rig_complete(&r);
	assert_int_equal(r.status.files, 20200);
	assert_in_range(refusal_ns(&r, "many"), 0, 400 * refusal_ns(&r, "few"));
	rig_end(&r);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_there_is_announced),
		cmocka_unit_test(only_what_was_hashed_is_opened),
		cmocka_unit_test(a_single_file_is_shared),
		cmocka_unit_test(what_is_named_twice_counts_once),
		cmocka_unit_test(each_hard_link_that_the_user_named_is_shared),
		cmocka_unit_test(a_restart_reads_only_what_has_changed),
		cmocka_unit_test(only_a_record_of_the_same_file_system_is_believed),
		cmocka_unit_test(it_tells_how_far_a_big_file_is),
		cmocka_unit_test(a_file_is_shared_whatever_its_name_says),
		cmocka_unit_test(a_write_that_keeps_size_and_time_is_noticed),
		cmocka_unit_test(a_new_hard_link_leaves_a_file_served),
		cmocka_unit_test(an_error_of_the_disk_may_pass),
		cmocka_unit_test(a_broken_disk_is_read_ever_more_seldom),
		cmocka_unit_test(names_may_have_any_bytes),
		cmocka_unit_test(a_folder_may_come_later),
		cmocka_unit_test(a_request_takes_linear_time_in_the_copies),
	};

	return cmocka_run_group_tests(tests, make_files, scratch_remove);
}
