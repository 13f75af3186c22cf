/* SPDX-License-Identifier: BSD-2-Clause */
#include "rig.h"

#include <fcntl.h>
#include <sched.h>
#include <stdatomic.h>
#include <sys/mman.h>

#include "folder/hasher.h"

#define MANY   1000
#define NOBODY 65534

static int make_files(void **state)
{
	if (scratch_make(state) != 0)
		return -1;
	mkdir(scratch_path("d"), 0700);
	mkdir(scratch_path("d/sub"), 0700);
	mkdir(scratch_path("away"), 0700);
	scratch_write("d/a", "first", 0600);
	scratch_write("d/sub/b", "second", 0600);
	scratch_write("away/secret", "secret", 0600);
	return 0;
}

static void begin(struct rig *r)
{
	rig_begin(r, scratch_path("d"), NULL);
	rig_complete(r);
}

static void wait_hashed(struct rig *r, size_t count)
{
	struct rig_limit limit = rig_limit();

	while (r->status.hashed < count && rig_within(limit))
		rig_process(r);
	assert_int_equal(r->status.hashed, count);
}

static void changes_are_followed(void **)
{
	struct rig r;

	begin(&r);
	scratch_write("d/sub/new", "new", 0600);
	rig_wait(&r, "new", true);
	scratch_write("d/sub/new", "newer", 0600);
	rig_wait(&r, "newer", true);
	rig_wait(&r, "new", false);
	assert_int_equal(link(scratch_path("d/sub/new"), scratch_path("d/linked")), 0);
	wait_hashed(&r, 4);
	assert_int_equal(r.status.files, 4);
	assert_int_equal(unlink(scratch_path("d/sub/new")), 0);
	rig_run(&r, 100);
	assert_true(directory_has(&r.dht, "newer"));
	assert_int_equal(unlink(scratch_path("d/linked")), 0);
	rig_wait(&r, "newer", false);
	assert_int_equal(r.status.files, 2);
	rig_end(&r);
}

static void another_name_changes_too(void **)
{
	struct rig r;

	begin(&r);
	assert_int_equal(link(scratch_path("d/a"), scratch_path("d/sub/other")), 0);
	wait_hashed(&r, 3);
	scratch_write("d/sub/other", "through the other", 0600);
	rig_wait(&r, "through the other", true);
	rig_wait(&r, "first", false);
	scratch_write("d/a", "first", 0600);
	rig_wait(&r, "through the other", false);
	assert_int_equal(unlink(scratch_path("d/sub/other")), 0);
	rig_wait(&r, "first", true);
	rig_end(&r);
}

/* As "mv --exchange" does. */
static void swap(const char *one, const char *other)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s", scratch_path(one));
	assert_int_equal(
		renameat2(AT_FDCWD, path, AT_FDCWD, scratch_path(other), RENAME_EXCHANGE), 0);
}

/* Returns when the directory has all texts below d, but not `gone`. */
static void exchange(struct rig *r, const char *one, const char *other, const char *gone)
{
	static const char *const texts[] = {"first", "second", "secret"};

	swap(one, other);
	rig_run(r, 100);
	for (size_t i = 0; i < countof(texts); i++)
		rig_wait(r, texts[i], strcmp(texts[i], gone) != 0);
	wait_hashed(r, 2);
}

static void exchanged_names_stay_shared(void **)
{
	static const char *const pairs[][3] = {
		{"d/a", "d/sub/b", "secret"},
		{"d/a", "d/sub", "secret"},
		{"d/a", "away/secret", "first"},
		{"away/secret", "d/a", "first"},
		{"d/sub", "away", "second"},
		{"away", "d/sub", "second"},
		{"away", "d/a", "first"},
	};
	struct rig r;

	begin(&r);
	for (size_t i = 0; i < countof(pairs); i++) {
		exchange(&r, pairs[i][0], pairs[i][1], pairs[i][2]);
		exchange(&r, pairs[i][0], pairs[i][1], "secret");
	}
	rig_end(&r);
}

/* A job builds beside the published folder, swaps the two, and may delete the old one at once. */
static void exchanged_folders_keep_their_hashes(void **)
{
	struct rig r;

	begin(&r);
	assert_int_equal(mkdir(scratch_path("d/built"), 0700), 0);
	scratch_write("d/built/b", "built", 0600);
	rig_wait(&r, "built", true);
	size_t hashed = r.hashed;
	for (int i = 0; i < 2; i++) {
		swap("d/built", "d/sub");
		rig_run(&r, 200);
		close(rig_open(&r, "built"));
		close(rig_open(&r, "second"));
	}
	swap("d/built", "d/sub");
	assert_int_equal(unlink(scratch_path("d/built/b")) | rmdir(scratch_path("d/built")), 0);
	rig_wait(&r, "second", false);
	close(rig_open(&r, "built"));
	assert_int_equal(r.hashed, hashed);
	assert_int_equal(r.dht.drops, 1);
	scratch_write("d/sub/b", "second", 0600);
	rig_wait(&r, "second", true);
	rig_end(&r);
}

/* The events of these two renames are those of an exchange. */
static void a_folder_replaces_an_empty_one_and_goes_back(void **)
{
	struct rig r;

	assert_int_equal(mkdir(scratch_path("d/empty"), 0700), 0);
	begin(&r);
	assert_int_equal(rename(scratch_path("d/sub"), scratch_path("d/empty")), 0);
	assert_int_equal(rename(scratch_path("d/empty"), scratch_path("d/sub")), 0);
	rig_run(&r, 200);
	close(rig_open(&r, "second"));
	assert_int_equal(r.status.files, 2);
	rig_end(&r);
}

/* No file is read again, and the directory is told nothing. */
static void new_names_change_nothing(void **)
{
	struct rig r;
	char name[32];

	begin(&r);
	size_t puts = r.dht.puts;
	assert_int_equal(rename(scratch_path("d/a"), scratch_path("d/sub/c")), 0);
	rig_run(&r, 200);
	assert_int_equal(rename(scratch_path("d/sub"), scratch_path("d/a longer name")), 0);
	rig_run(&r, 200);
	assert_int_equal(r.dht.puts, puts);
	assert_int_equal(r.dht.drops, 0);
	assert_int_equal(r.status.files, 2);
	/* The folder is still followed. */
	for (int i = 0; i < 3; i++) {
		snprintf(name, sizeof(name), "d/a longer name/%d", i);
		scratch_write(name, name, 0600);
		rig_wait(&r, name, true);
		assert_int_equal(unlink(scratch_path(name)), 0);
		rig_wait(&r, name, false);
	}
	assert_int_equal(rename(scratch_path("d/a longer name"), scratch_path("away/sub")), 0);
	rig_wait(&r, "first", false);
	rig_wait(&r, "second", false);
	assert_int_equal(r.status.files, 0);
	assert_int_equal(rename(scratch_path("away/sub"), scratch_path("d/sub")), 0);
	rig_wait(&r, "first", true);
	assert_int_equal(rename(scratch_path("d/sub/c"), scratch_path("d/a")), 0);
	rig_run(&r, 100);
	rig_end(&r);
}

static void a_file_is_left_alone_until_it_is_closed(void **)
{
	struct rig r;

	int before = open(scratch_path("d/before"), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	assert_int_equal(write(before, "part", 4), 4);
	begin(&r);
	int fd = open(scratch_path("d/a"), O_WRONLY | O_APPEND | O_CLOEXEC);
	assert_int_equal(write(fd, " more", 5), 5);
	rig_wait(&r, "first", false);
	rig_run(&r, 10000);
	assert_int_equal(r.status.left_out[FOLDERS_WRITTEN], 2);
	assert_int_equal(r.notes, 2);
	assert_non_null(strstr(r.note, "being written"));
	assert_false(directory_has(&r.dht, "part"));
	assert_false(directory_has(&r.dht, "first more"));
	close(before);
	close(fd);
	rig_wait(&r, "part", true);
	rig_wait(&r, "first more", true);
	assert_int_equal(r.status.left_out[FOLDERS_WRITTEN], 0);
	/* No descriptor was open for this, so nothing is closed. */
	assert_int_equal(truncate(scratch_path("d/a"), 5), 0);
	rig_wait(&r, "first", true);
	assert_int_equal(unlink(scratch_path("d/before")), 0);
	rig_end(&r);
}

static atomic_int passed_s; /* how far the wall clock is ahead */
static atomic_bool hold;    /* keeps the results of hashing back */
static atomic_uint results;

time_t __real_time(time_t *t);
time_t __wrap_time(time_t *t);
void __real_hash_done(void *folders, const struct hash_result *result);
void __wrap_hash_done(void *folders, const struct hash_result *result);

time_t __wrap_time(time_t *t)
{
	return __real_time(t) + atomic_load(&passed_s);
}

void __wrap_hash_done(void *folders, const struct hash_result *result)
{
	atomic_fetch_add(&results, 1);
	while (atomic_load(&hold))
		usleep(1000);
	__real_hash_done(folders, result);
}

/* Root has the files open, and we are somebody else, as dht-share.service is. */
static void so_are_files_of_another_user(void **)
{
	const char *const folders[] = {"", "d", "d/sub"};
	struct rig r;

	if (geteuid() != 0)
		SKIP("it needs root");
	for (size_t i = 0; i < countof(folders); i++)
		assert_int_equal(chmod(scratch_path(folders[i]), 0755), 0);
	scratch_write("d/a", "first", 0644);
	scratch_write("d/sub/b", "second", 0644);
	int fd = open(scratch_path("d/a"), O_WRONLY | O_APPEND | O_CLOEXEC);
	int mapped = open(scratch_path("d/sub/b"), O_RDWR | O_CLOEXEC);
	char *text = mmap(NULL, 6, PROT_READ | PROT_WRITE, MAP_SHARED, mapped, 0);
	assert_ptr_not_equal(text, MAP_FAILED);
	text[0] = 'S';
	assert_int_equal(seteuid(NOBODY), 0);
	begin(&r);
	atomic_store(&passed_s, -1); /* a file's time can be ahead of time() */
	assert_int_equal(write(fd, " more", 5), 5);
	rig_wait(&r, "first", false);
	rig_run(&r, 2500);
	assert_false(directory_has(&r.dht, "first more"));
	atomic_store(&passed_s, 0);
	close(fd);
	rig_wait(&r, "first more", true);
	assert_int_equal(seteuid(0), 0);
	assert_int_equal(rename(scratch_path("d/sub/b"), scratch_path("d/sub/c")), 0);
	assert_int_equal(seteuid(NOBODY), 0);
	rig_run(&r, 100);
	/* The second change of a page leaves no new time. */
	text[0] = 's';
	munmap(text, 6);
	close(mapped);
	rig_wait(&r, "second", true);
	assert_false(directory_has(&r.dht, "Second"));
	rig_end(&r);
	assert_int_equal(seteuid(0), 0);
	assert_int_equal(rename(scratch_path("d/sub/c"), scratch_path("d/sub/b")), 0);
	scratch_write("d/a", "first", 0600);
}

/* The same, but nothing was written for a minute, and nothing is. */
static void another_users_old_file_is_not_read_again(void **)
{
	struct rig r;

	if (geteuid() != 0)
		SKIP("it needs root");
	assert_int_equal(chmod(scratch_path("d/a"), 0644), 0);
	int fd = open(scratch_path("d/a"), O_RDWR | O_CLOEXEC);
	atomic_store(&passed_s, 61);
	assert_int_equal(seteuid(NOBODY), 0);
	begin(&r);
	size_t hashed = r.hashed;
	close(fd);
	rig_run(&r, 500);
	assert_int_equal(r.hashed, hashed);
	assert_int_equal(r.dht.drops, 0);
	rig_end(&r);
	assert_int_equal(seteuid(0), 0);
	atomic_store(&passed_s, 0);
}

static void what_another_user_changes_while_it_is_read_is_read_again(void **)
{
	struct rig r;

	if (geteuid() != 0)
		SKIP("it needs root");
	int fd = open(scratch_path("d/sub/b"), O_RDWR | O_CLOEXEC);
	char *text = mmap(NULL, 6, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	assert_ptr_not_equal(text, MAP_FAILED);
	text[0] = 'S';
	assert_int_equal(seteuid(NOBODY), 0);
	atomic_store(&results, 0);
	atomic_store(&hold, true);
	rig_begin(&r, scratch_path("d/sub/b"), NULL);
	while (atomic_load(&results) == 0)
		rig_process(&r);
	text[0] = 's'; /* leaves no new time */
	munmap(text, 6);
	close(fd);
	rig_process(&r);
	atomic_store(&hold, false);
	rig_wait(&r, "second", true);
	assert_false(directory_has(&r.dht, "Second"));
	rig_end(&r);
	assert_int_equal(seteuid(0), 0);
}

/* As rsync brings files: private until they are whole. */
static void only_what_stays_unreadable_is_named(void **)
{
	struct rig r;

	if (geteuid() != 0)
		SKIP("it needs root");
	assert_int_equal(seteuid(NOBODY), 0);
	begin(&r);
	for (int i = 0; i < 30; i++) {
		assert_int_equal(seteuid(0), 0);
		if (i > 0)
			assert_int_equal(unlink(scratch_path("d/private")), 0);
		scratch_write("d/private", "private", 0600);
		assert_int_equal(seteuid(NOBODY), 0);
		rig_run(&r, 2000);
		assert_int_equal(r.status.left_out[FOLDERS_UNREADABLE], 1);
	}
	assert_int_equal(r.troubles, 0);
	rig_run(&r, 20000);
	assert_int_equal(r.troubles, 1);
	assert_non_null(strstr(r.trouble, "d/private: Permission denied"));
	rig_end(&r);
	assert_int_equal(seteuid(0), 0);
	assert_int_equal(unlink(scratch_path("d/private")), 0);
}

static void set_mode_as_root(const char *name, mode_t mode)
{
	assert_int_equal(seteuid(0), 0);
	assert_int_equal(chmod(scratch_path(name), mode), 0);
	assert_int_equal(seteuid(NOBODY), 0);
}

static void a_folder_that_cannot_be_searched_is_named(void **)
{
	struct rig r;

	if (geteuid() != 0)
		SKIP("it needs root");
	set_mode_as_root("d/sub", 0744);
	begin(&r);
	assert_int_equal(r.troubles, 1);
	assert_non_null(strstr(r.trouble, "d/sub/b: Permission denied"));
	set_mode_as_root("d/sub", 0755);
	rig_wait(&r, "second", true);
	assert_int_equal(r.status.left_out[FOLDERS_UNREADABLE], 0);
	set_mode_as_root("d/sub", 0744);
	rig_wait(&r, "second", false);
	assert_int_equal(r.status.left_out[FOLDERS_UNREADABLE], 1);
	set_mode_as_root("d/sub", 0755);
	rig_end(&r);
	assert_int_equal(seteuid(0), 0);
}

static void a_link_in_the_place_of_a_folder_is_not_followed(void **)
{
	struct rig r;

	begin(&r);
	assert_int_equal(rename(scratch_path("d/sub"), scratch_path("away/sub")), 0);
	assert_int_equal(symlink("../away", scratch_path("d/sub")), 0);
	rig_wait(&r, "second", false);
	rig_run(&r, 200);
	assert_false(directory_has(&r.dht, "secret"));
	/* The shared folder itself. */
	assert_int_equal(rename(scratch_path("d"), scratch_path("moved")), 0);
	assert_int_equal(symlink("away", scratch_path("d")), 0);
	rig_wait(&r, "first", false);
	rig_run(&r, 200);
	assert_false(directory_has(&r.dht, "secret"));
	assert_int_equal(r.status.files, 0);
	assert_int_equal(r.status.left_out[FOLDERS_UNREADABLE], 1);
	assert_int_equal(unlink(scratch_path("d")), 0);
	assert_int_equal(rename(scratch_path("moved"), scratch_path("d")), 0);
	rig_wait(&r, "first", true);
	/* Another folder of the same name. */
	assert_int_equal(rename(scratch_path("d"), scratch_path("moved")), 0);
	assert_int_equal(mkdir(scratch_path("d"), 0700), 0);
	scratch_write("d/other", "other", 0600);
	rig_wait(&r, "other", true);
	assert_false(directory_has(&r.dht, "first"));
	assert_int_equal(unlink(scratch_path("d/other")), 0);
	assert_int_equal(rmdir(scratch_path("d")), 0);
	assert_int_equal(rename(scratch_path("moved"), scratch_path("d")), 0);
	rig_wait(&r, "first", true);
	assert_int_equal(unlink(scratch_path("d/sub")), 0);
	assert_int_equal(rename(scratch_path("away/sub"), scratch_path("d/sub")), 0);
	rig_wait(&r, "second", true);
	rig_end(&r);
}

static void point(const char *link, const char *target)
{
	char new_link[PATH_MAX];

	strcpy(new_link, scratch_path("new link"));
	assert_int_equal(symlink(target, new_link), 0);
	assert_int_equal(rename(new_link, scratch_path(link)), 0);
}

/* As an update does: ln -sfn r2 current. */
static void a_link_that_the_user_named_is_followed(void **)
{
	static const char *const named[] = {"current", "current/sub", "current/sub/b"};
	static const char *const folders[] = {"r1", "r1/sub", "r2", "r2/sub", "r3"};
	struct rig r;

	for (size_t i = 0; i < countof(folders); i++)
		assert_int_equal(mkdir(scratch_path(folders[i]), 0700), 0);
	scratch_write("r1/sub/b", "one", 0600);
	scratch_write("r2/sub/b", "two", 0600);
	assert_int_equal(symlink("../r1/sub", scratch_path("r3/sub")), 0);
	for (size_t i = 0; i < countof(named); i++) {
		point("current", "r1");
		rig_begin(&r, scratch_path(named[i]), NULL);
		rig_wait(&r, "one", true);
		point("current", "r2");
		rig_wait(&r, "two", true);
		rig_wait(&r, "one", false);
		point("current", "r3"); /* sub is a link there, and was a folder */
		rig_run(&r, 2500);
		assert_false(directory_has(&r.dht, "one"));
		rig_end(&r);
	}
}

static void what_a_link_leaves_stays_shared_with_its_folder(void **)
{
	struct rig r;

	assert_int_equal(mkdir(scratch_path("all"), 0700), 0);
	assert_int_equal(mkdir(scratch_path("all/r1"), 0700), 0);
	assert_int_equal(mkdir(scratch_path("all/r2"), 0700), 0);
	scratch_write("all/r1/a", "one", 0600);
	scratch_write("all/r2/a", "two", 0600);
	point("all/current", "r1");
	const char *const paths[] = {scratch_path("all"), scratch_path("all/current")};
	rig_begin_all(&r, paths, 2, NULL);
	rig_complete(&r);
	assert_int_equal(r.status.files, 2);
	point("all/current", "r2");
	rig_run(&r, 2500); /* it looks at the link every two seconds */
	rig_wait(&r, "one", true);
	rig_complete(&r);
	assert_true(directory_has(&r.dht, "two"));
	assert_int_equal(r.status.files, 2);
	rig_end(&r);
}

/* Nobody reads the events meanwhile, and there are more than the system keeps. */
static void an_overflow_loses_nothing(void **)
{
	struct rig r;
	char name[32];

	begin(&r);
	mkdir(scratch_path("d/many"), 0700);
	rig_run(&r, 100);
	for (int i = 0; i < MANY; i++) {
		snprintf(name, sizeof(name), "d/many/%d", i);
		scratch_write(name, "1", 0600);
		scratch_write(name, i % 100 ? "same" : name, 0600);
	}
	for (int i = 0; i < 16384; i++)
		assert_int_equal(chmod(scratch_path(i % 2 ? "d/a" : "d/sub/b"), 0600), 0);
	assert_int_equal(unlink(scratch_path("d/a")), 0);
	rig_wait(&r, "first", false);
	rig_complete(&r);
	assert_int_equal(r.status.files, MANY + 1);
	assert_int_equal(r.status.hashes, MANY / 100 + 2);
	scratch_write("d/a", "first", 0600);
	rig_wait(&r, "first", true);
	rig_end(&r);
}

/* Vouches that the file has `text`. Where it has not, the directory shows what was believed. */
static struct stat vouch(struct rig *r, const char *name, const char *text)
{
	uint8_t sha256[32];
	struct stat st;

	assert_int_equal(stat(scratch_path(name), &st), 0);
	const struct stamp stamp = stamp_of(&st, 0);
	sha256_of(text, sha256);
	folders_vouch(r->folders, &stamp, sha256, NULL);
	return st;
}

static void files_with_a_vouch_are_not_read(void **)
{
	struct rig r;
	char name[32];

	begin(&r);
	mkdir(scratch_path("d/fetched"), 0700);
	for (int i = 0; i < 500; i++) {
		snprintf(name, sizeof(name), "d/fetched/%d", i);
		scratch_write(name, "unread", 0600);
		vouch(&r, name, name);
	}
	rig_wait(&r, name, true);
	rig_complete(&r);
	assert_int_equal(r.status.hashes, 502);
	assert_false(directory_has(&r.dht, "unread"));
	rig_end(&r);
	for (int i = 0; i < 500; i++) {
		snprintf(name, sizeof(name), "d/fetched/%d", i);
		assert_int_equal(unlink(scratch_path(name)), 0);
	}
}

static void a_write_ends_a_vouch_that_came_late(void **)
{
	struct rig r;

	begin(&r);
	scratch_write("d/late", "old", 0600);
	rig_wait(&r, "old", true);
	const struct stat st = vouch(&r, "d/late", "old");
	int fd = open(scratch_path("d/late"), O_WRONLY | O_CLOEXEC);
	assert_int_equal(write(fd, "new", 3), 3);
	assert_int_equal(futimens(fd, (struct timespec[]){st.st_atim, st.st_mtim}), 0);
	close(fd);
	rig_wait(&r, "new", true);
	rig_wait(&r, "old", false);
	rig_end(&r);
	assert_int_equal(unlink(scratch_path("d/late")), 0);
}

static bool set(const char *path, const char *text)
{
	int fd = open(path, O_WRONLY | O_CLOEXEC);
	bool done = fd >= 0 && write(fd, text, strlen(text)) == (ssize_t)strlen(text);

	if (fd >= 0)
		close(fd);
	return done;
}

/* In a namespace for users, where there may be only one watch. This test must be the last one. */
static void beyond_the_limit_of_watches_it_looks_again(void **)
{
	char map[32];
	struct rig r;

	snprintf(map, sizeof(map), "0 %u 1", geteuid());
	if (unshare(CLONE_NEWUSER) != 0 || !set("/proc/self/uid_map", map) ||
		!set("/proc/sys/user/max_inotify_watches", "1"))
		SKIP("no user namespace can be made here");
	begin(&r);
	assert_int_equal(r.troubles, 1);
	assert_non_null(strstr(r.trouble, "limit"));
	scratch_write("d/sub/new", "new", 0600);
	rig_wait(&r, "new", true);
	assert_int_equal(unlink(scratch_path("d/sub/new")), 0);
	rig_wait(&r, "new", false);
	assert_int_equal(r.troubles, 1);
	rig_end(&r);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(changes_are_followed),
		cmocka_unit_test(another_name_changes_too),
		cmocka_unit_test(exchanged_names_stay_shared),
		cmocka_unit_test(exchanged_folders_keep_their_hashes),
		cmocka_unit_test(a_folder_replaces_an_empty_one_and_goes_back),
		cmocka_unit_test(new_names_change_nothing),
		cmocka_unit_test(a_file_is_left_alone_until_it_is_closed),
		cmocka_unit_test(so_are_files_of_another_user),
		cmocka_unit_test(another_users_old_file_is_not_read_again),
		cmocka_unit_test(what_another_user_changes_while_it_is_read_is_read_again),
		cmocka_unit_test(only_what_stays_unreadable_is_named),
		cmocka_unit_test(a_folder_that_cannot_be_searched_is_named),
		cmocka_unit_test(a_link_in_the_place_of_a_folder_is_not_followed),
		cmocka_unit_test(a_link_that_the_user_named_is_followed),
		cmocka_unit_test(what_a_link_leaves_stays_shared_with_its_folder),
		cmocka_unit_test(files_with_a_vouch_are_not_read),
		cmocka_unit_test(a_write_ends_a_vouch_that_came_late),
		cmocka_unit_test(an_overflow_loses_nothing),
		cmocka_unit_test(beyond_the_limit_of_watches_it_looks_again),
	};

	return cmocka_run_group_tests(tests, make_files, scratch_remove);
}
