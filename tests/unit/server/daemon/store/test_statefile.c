/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/rng.h"
#include "daemon/store/statefile.h"
#include "sys/clock.h"
#include "sys/guard.h"

#include "unit/test_seed.h"

#include "statefile_rig.h"

#define KEYS 3000

static void what_is_written_is_there(void **state)
{
	struct place *p = *state;
	struct statefile *f = open_it(p);

	assert_false(p->found.aside);
	assert_int_equal(count_in(f, "", ""), 0);
	for (uint32_t i = 0; i < KEYS; i += 1000)
		assert_int_equal(write_some(f, i, 1000, false), 0);
	assert_int_equal(write_some(f, 10, 20, true), 0);
	assert_int_equal(
		write_some(f, 15, 5, true), 0); /* deleting a key that does not exist succeeds */
	assert_int_equal(count_in(f, "", ""), KEYS - 20);
	assert_int_equal(count_in(f, "j", ""), 0);
	assert_int_equal(count_in(f, "i", "j"), KEYS - 20);
	assert_int_equal(count_in(f, "a", "i"), 0);
	statefile_close(f);
	f = open_it(p);
	assert_false(p->found.aside);
	assert_int_equal(count_in(f, "", ""), KEYS - 20);
	assert_true(statefile_size(f) > 1000000);
	statefile_close(f);
}

/* LMDB never writes a page that a transaction takes and gives back. If it is the last page, the
 * file is shorter than its head says. */
static void a_page_that_was_not_needed(void **state)
{
	static uint8_t room[30][CHECKPOINT_VALUE_MAX];
	static struct checkpoint_batch b;
	struct place *p = *state;
	struct statefile *f = open_it(p);

	assert_int_equal(write_some(f, 1000, 7, false), 0);
	assert_int_equal(write_some(f, 3000000, 1, false), 0);
	for (uint32_t i = 0; i < 20; i++)
		put(&b, room[i], 1500 * i + 50, false);
	for (uint32_t i = 0; i < 7; i++)
		put(&b, room[20 + i], 1000 + i, true);
	assert_int_equal(statefile_write(f, &b, 0), 0);
	statefile_close(f);
	f = open_it(p);
	assert_false(p->found.aside);
	assert_int_equal(count_in(f, "", ""), 21);
	statefile_close(f);
}

/* A long write pauses, so that other threads get the processor. */
static void it_pauses(void **state)
{
	static uint8_t room[5 * STATEFILE_BREATH][CHECKPOINT_VALUE_MAX];
	static struct checkpoint_batch b;
	struct place *p = *state;
	struct statefile *f = open_it(p);

	for (uint32_t i = 0; i < countof(room); i++)
		put(&b, room[i], i, false);
	uint64_t since_us = clock_monotonic_us();
	assert_int_equal(statefile_write(f, &b, 10000), 0);
	assert_true(clock_monotonic_us() - since_us >= 50000);
	assert_int_equal(count_in(f, "", ""), countof(room));
	statefile_close(f);
}

/* More data than the first map has room for. */
static void it_grows(void **state)
{
	struct place *p = *state;
	struct statefile *f = open_it(p);

	for (uint32_t i = 0; i < 200; i++)
		assert_int_equal(write_some(f, i * 2000, 2000, false), 0);
	assert_true(statefile_size(f) > UINT64_C(200) << 20);
	statefile_close(f);
	f = open_it(p);
	assert_int_equal(count_in(f, "", ""), 400000);
	statefile_close(f);
}

/* LMDB gives up the old map before it asks for a larger one, so it then has none. */
static void it_cannot_grow(void **state)
{
	struct place *p = *state;
	struct statefile *f = open_it(p);
	struct rlimit all, few;
	unsigned long pages = 0;
	int err = 0;

	SKIP_IF_EMULATED("RLIMIT_AS limits nothing");
	FILE *statm = fopen("/proc/self/statm", "re");
	assert_non_null(statm);
	assert_int_equal(fscanf(statm, "%lu", &pages), 1);
	fclose(statm);
	assert_int_equal(getrlimit(RLIMIT_AS, &all), 0);
	few = (struct rlimit){pages * (rlim_t)sysconf(_SC_PAGESIZE) + (32 << 20), all.rlim_max};
	assert_int_equal(setrlimit(RLIMIT_AS, &few), 0);
	for (uint32_t i = 0; i < 200 && !err; i++)
		err = write_some(f, i * 2000, 2000, false);
	int next = write_some(f, 0, 100, false);
	assert_int_equal(setrlimit(RLIMIT_AS, &all), 0);
	assert_int_equal(err, ENOMEM);
	assert_int_equal(next, EIO);
	assert_true(statefile_is_spent(f));
	assert_int_equal(statefile_renew(f), 0);
	assert_int_equal(write_some(f, 0, 200, false), 0);
	assert_int_equal(statefile_settle(f, &p->found), 0);
	assert_false(p->found.aside);
	assert_int_equal(count_in(f, "", ""), 200);
	statefile_close(f);
}

static void one_at_a_time(void **state)
{
	struct place *p = *state;
	struct statefile *f = open_it(p);

	assert_null(statefile_open(p->folder, "cluster", "", &p->found));
	assert_non_null(strstr(p->found.fault, "another dhtd uses it"));
	statefile_close(f);
	statefile_close(open_it(p));
}

/* A second server that was given the same folder is told whose it is. */
static void of_another_server(void **state)
{
	struct place *p = *state;
	struct statefile_found found;
	struct statefile *f = statefile_open(p->folder, "cluster", "192.0.2.111:8470", &found);

	statefile_close(f);
	f = statefile_open(p->folder, "cluster", "192.0.2.1:8470", &found);
	assert_non_null(f);
	assert_null(statefile_open(p->folder, "cluster", "192.0.2.2:8470", &found));
	assert_string_equal(found.owner, "192.0.2.1:8470");
	/* Its own earlier process has not ended yet. */
	assert_null(statefile_open(p->folder, "cluster", "192.0.2.1:8470", &found));
	assert_string_equal(found.owner, "");
	statefile_close(f);
	f = statefile_open(p->folder, "cluster", "192.0.2.2:8470", &found);
	assert_non_null(f);
	assert_string_equal(found.owner, "");
	statefile_close(f);
}

static void of_another_cluster(void **state)
{
	struct place *p = *state;
	struct statefile *f = open_it(p);

	assert_int_equal(write_some(f, 0, 100, false), 0);
	statefile_close(f);
	f = statefile_open(p->folder, "clusters", "", &p->found);
	assert_non_null(f);
	assert_true(p->found.aside);
	assert_string_equal(p->found.why, "it belongs to another cluster");
	assert_string_equal(p->found.name, "state.aside-1");
	assert_int_equal(count_in(f, "", ""), 0);
	statefile_close(f);
	f = open_it(p);
	assert_string_equal(p->found.name, "state.aside-2");
	statefile_close(f);
}

static void no_folder(void **state)
{
	struct place *p = *state;

	assert_null(statefile_open("/nowhere/at/all", "cluster", "", &p->found));
	assert_non_null(strstr(p->found.fault, "/nowhere/at/all: No such file"));
	assert_null(statefile_open("/etc/passwd", "cluster", "", &p->found));
	assert_non_null(strstr(p->found.fault, "Not a directory"));
}

static void removed_while_it_is_written(void **state)
{
	struct place *p = *state;
	struct statefile *f = open_it(p);

	assert_int_equal(write_some(f, 0, 100, false), 0);
	assert_int_equal(unlink(p->file), 0);
	assert_int_not_equal(write_some(f, 100, 100, false), 0);
	assert_true(statefile_is_spent(f));
	assert_int_equal(statefile_renew(f), 0);
	assert_false(statefile_is_spent(f));
	assert_int_equal(write_some(f, 0, 200, false), 0);
	assert_int_equal(access(p->file, F_OK), -1);
	assert_int_equal(statefile_settle(f, &p->found), 0);
	assert_int_equal(access(p->file, F_OK), 0);
	assert_int_equal(write_some(f, 200, 100, false), 0);
	statefile_close(f);
	f = open_it(p);
	assert_int_equal(count_in(f, "", ""), 300);
	statefile_close(f);
}

static void other_things_in_its_place(void **state)
{
	struct place *p = *state;
	int fd = open(p->file, O_WRONLY | O_CREAT, 0600);

	/* dhtd never leaves an empty file, so somebody has lost its records. */
	assert_true(fd >= 0);
	close(fd);
	statefile_close(open_it(p));
	assert_true(p->found.aside);
	assert_string_equal(p->found.why, "it is empty");
	unlink(p->file);
	/* A symbolic link, whatever it points to. */
	assert_int_equal(symlink("/etc/hostname", p->file), 0);
	statefile_close(open_it(p));
	assert_true(p->found.aside);
	assert_string_equal(p->found.why, "it is damaged");
	/* A huge file without content. */
	assert_int_equal(truncate(p->file, INT64_C(1) << 32), 0);
	fd = open(p->file, O_WRONLY);
	assert_int_equal(pwrite(fd, "garbage", 7, 16), 7);
	assert_int_equal(pwrite(fd, "garbage", 7, 4096 + 16), 7);
	close(fd);
	statefile_close(open_it(p));
	assert_true(p->found.aside);
}

/* A lack of descriptors does not mean that the file is damaged. */
static void no_descriptors_left(void **state)
{
	struct place *p = *state;
	struct statefile *f = open_it(p);
	struct rlimit all, few;

	assert_int_equal(write_some(f, 0, 100, false), 0);
	statefile_close(f);
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &all), 0);
	int lowest = dup(0);
	close(lowest);
	for (int n = 0; n < 4; n++) {
		few = (struct rlimit){(rlim_t)(lowest + n), all.rlim_max};
		assert_int_equal(setrlimit(RLIMIT_NOFILE, &few), 0);
		f = statefile_open(p->folder, "cluster", "", &p->found);
		assert_int_equal(setrlimit(RLIMIT_NOFILE, &all), 0);
		assert_false(p->found.aside);
		statefile_close(f);
	}
	f = open_it(p);
	assert_int_equal(count_in(f, "", ""), 100);
	statefile_close(f);
}

static bool no_room_for_heads;
static bool is_full; /* writes take only a part of their data */

/* In place of the C library's function. LMDB uses it too, and writes the head of a transaction
 * through O_DSYNC. */
ssize_t pwrite(int fd, const void *buf, size_t n, off_t offset)
{
	if (no_room_for_heads && fcntl(fd, F_GETFL) & O_DSYNC) {
		errno = ENOSPC;
		return -1;
	}
	return syscall(SYS_pwrite64, fd, buf, is_full ? n / 2 : n, offset);
}

ssize_t writev(int fd, const struct iovec *iovec, int count)
{
	return syscall(SYS_writev, fd, iovec, is_full ? 1 : count);
}

/* After this error LMDB refuses all writes to the file, so a new file is needed. */
static void no_room_for_the_head(void **state)
{
	struct place *p = *state;
	struct statefile *f = open_it(p);

	assert_int_equal(write_some(f, 0, 100, false), 0);
	no_room_for_heads = true;
	assert_int_equal(write_some(f, 0, 200, false), ENOSPC);
	no_room_for_heads = false;
	assert_int_not_equal(write_some(f, 0, 200, false), 0);
	assert_true(statefile_is_spent(f));
	assert_int_equal(statefile_renew(f), 0);
	assert_int_equal(write_some(f, 0, 200, false), 0);
	assert_int_equal(statefile_settle(f, &p->found), 0);
	assert_int_equal(count_in(f, "", ""), 200);
	statefile_close(f);
}

int fstatvfs(int, struct statvfs *buf)
{
	*buf = (struct statvfs){.f_frsize = 4096, .f_bavail = is_full ? 0 : 1000};
	return 0;
}

static void a_write_that_is_cut_short(void **state)
{
	struct place *p = *state;
	struct statefile *f = open_it(p);

	is_full = true;
	assert_int_equal(write_some(f, 0, 200, false), ENOSPC);
	is_full = false;
	assert_true(statefile_is_spent(f));
	assert_int_equal(statefile_renew(f), 0);
	assert_int_equal(write_some(f, 0, 200, false), 0);
	statefile_close(f);
}

/* The file that was moved aside is reported, even if the new file cannot be made. */
static void aside_and_no_other(void **state)
{
	struct place *p = *state;
	char in_the_way[128];
	int fd = open(p->file, O_WRONLY | O_CREAT, 0600);

	assert_int_equal(write(fd, "x", 1), 1);
	close(fd);
	snprintf(in_the_way, sizeof(in_the_way), "%s.new", p->file);
	assert_int_equal(mkdir(in_the_way, 0700), 0);
	assert_null(statefile_open(p->folder, "cluster", "", &p->found));
	assert_true(p->found.aside);
	assert_string_equal(p->found.why, "it is damaged");
	assert_string_equal(p->found.name, "state.aside-1");
	assert_non_null(strstr(p->found.fault, "Is a directory"));
	assert_int_equal(rmdir(in_the_way), 0);
	statefile_close(open_it(p));
	assert_false(p->found.aside);
}

/* Until the new file has everything, a start still finds the old one. */
static void what_was_open_goes_aside(void **state)
{
	struct place *p = *state;
	struct statefile *f = open_it(p);

	assert_int_equal(write_some(f, 0, 100, false), 0);
	for (int starts = 0; starts < 2; starts++) {
		statefile_condemn(f, "of a reason");
		assert_int_not_equal(write_some(f, 0, 10, false), 0);
		assert_int_equal(statefile_renew(f), 0);
		assert_int_equal(write_some(f, 0, 5, false), 0);
		if (starts)
			break;
		statefile_close(f);
		f = open_it(p);
		assert_int_equal(count_in(f, "", ""), 100);
	}
	assert_int_equal(statefile_settle(f, &p->found), 0);
	assert_true(p->found.aside);
	assert_string_equal(p->found.why, "of a reason");
	assert_string_equal(p->found.name, "state.aside-1");
	assert_int_equal(write_some(f, 0, 10, false), 0);
	statefile_close(f);
	f = open_it(p);
	assert_int_equal(count_in(f, "", ""), 10);
	statefile_close(f);
}

/* The damaged file cannot be moved aside. The new one does not take its place, so no data is
 * lost. */
static void no_place_aside(void **state)
{
	struct place *p = *state;
	struct statefile *f = open_it(p);
	char name[128];

	assert_int_equal(write_some(f, 0, 100, false), 0);
	for (int i = 1; i <= 9; i++) {
		snprintf(name, sizeof(name), "%s.aside-%d", p->file, i);
		close(open(name, O_WRONLY | O_CREAT, 0600));
	}
	statefile_condemn(f, "of a reason");
	assert_int_equal(statefile_renew(f), 0);
	assert_int_equal(statefile_settle(f, &p->found), EEXIST);
	assert_false(p->found.aside);
	assert_non_null(strstr(statefile_error(EEXIST), "move some away"));
	statefile_close(f);
	f = open_it(p);
	assert_int_equal(count_in(f, "", ""), 100);
	statefile_close(f);
}

static void put_file(const char *path, const char *text)
{
	char other[128];

	snprintf(other, sizeof(other), "%s.other", path);
	FILE *file = fopen(other, "w");
	assert_non_null(file);
	assert_true(fputs(text, file) >= 0);
	assert_int_equal(fclose(file), 0);
	assert_int_equal(rename(other, path), 0);
}

static void has_text(const struct place *p, const char *name, const char *text)
{
	char path[128], found[64] = "";

	snprintf(path, sizeof(path), "%s/%s", p->folder, name);
	FILE *file = fopen(path, "r");
	assert_non_null(file);
	assert_non_null(fgets(found, sizeof(found), file));
	fclose(file);
	assert_string_equal(found, text);
}

/* Another program puts its own file in the place of the state. dhtd must not write to it, and moves
 * it aside. */
static void another_file_in_its_place(void **state)
{
	struct place *p = *state;
	char theirs[128];
	void *of_other;

	for (int forgets = 0; forgets < 2; forgets++) {
		struct statefile *f = open_it(p);
		assert_int_equal(write_some(f, 0, 100, false), 0);
		assert_int_equal(setup(&of_other), 0);
		struct place *o = of_other;
		struct statefile *g = statefile_open(o->folder, "other", "", &o->found);
		assert_non_null(g);
		statefile_close(g);
		snprintf(theirs, sizeof(theirs), "%s/state", o->folder);
		assert_int_equal(rename(theirs, p->file), 0);
		assert_int_equal(teardown(&of_other), 0);
		if (forgets)
			assert_int_not_equal(statefile_forget(f), 0);
		else
			assert_int_equal(write_some(f, 100, 100, false), ENOENT);
		assert_true(statefile_is_spent(f));
		assert_int_equal(statefile_renew(f), 0);
		assert_int_equal(write_some(f, 0, 200, false), 0);
		assert_int_equal(statefile_settle(f, &p->found), 0);
		assert_true(p->found.aside);
		assert_int_equal(write_some(f, 200, 100, false), 0);
		statefile_close(f);
		f = open_it(p);
		assert_false(p->found.aside);
		assert_int_equal(count_in(f, "", ""), 300);
		statefile_close(f);
	}
	struct statefile *f = open_it(p);
	put_file(p->file, "not a state");
	assert_int_equal(write_some(f, 0, 100, false), ENOENT);
	assert_int_equal(statefile_renew(f), 0);
	has_text(p, "state", "not a state");
	assert_int_equal(statefile_settle(f, &p->found), 0);
	assert_string_equal(p->found.name, "state.aside-3");
	has_text(p, "state.aside-3", "not a state");
	statefile_close(f);
}

/* While a new file is written, an administrator restores a backup. It is moved aside too, even if
 * it has got the inode number of the old file. */
static void restored_while_another_is_written(void **state)
{
	struct place *p = *state;

	for (int deleted = 0; deleted < 2; deleted++) {
		struct statefile *f = open_it(p);
		assert_int_equal(write_some(f, 0, 100, false), 0);
		if (deleted)
			assert_int_equal(unlink(p->file), 0);
		no_room_for_heads = true;
		assert_int_not_equal(write_some(f, 0, 200, false), 0);
		no_room_for_heads = false;
		assert_int_equal(statefile_renew(f), 0);
		assert_int_equal(write_some(f, 0, 200, false), 0);
		unlink(p->file);
		usleep(20000); /* file times change only with the system's tick */
		FILE *file = fopen(p->file, "w");
		assert_true(file && fputs("a backup", file) >= 0);
		assert_int_equal(fclose(file), 0);
		assert_int_equal(statefile_settle(f, &p->found), 0);
		assert_true(p->found.aside);
		has_text(p, p->found.name, "a backup");
		assert_int_equal(count_in(f, "", ""), 200);
		statefile_close(f);
	}
}

/* statefile_forget() must not make a new file here, which could be taken for the state. */
static void removed_before_it_is_forgotten(void **state)
{
	struct place *p = *state;
	struct statefile *f = open_it(p);

	assert_int_equal(write_some(f, 0, 100, false), 0);
	assert_int_equal(unlink(p->file), 0);
	assert_int_equal(statefile_forget(f), ENOENT);
	assert_int_equal(access(p->file, F_OK), -1);
	assert_true(statefile_is_spent(f));
	statefile_close(f);
}

/* The path no longer leads to a folder. An administrator has to mend that. */
static void its_name_cannot_be_looked_up(void **state)
{
	struct place *p = *state;
	struct statefile *f = open_it(p);
	char moved[80];

	snprintf(moved, sizeof(moved), "%s-moved", p->folder);
	assert_int_equal(rename(p->folder, moved), 0);
	put_file(p->folder, "no folder");
	assert_int_equal(write_some(f, 0, 100, false), ENOTDIR);
	assert_int_equal(unlink(p->folder), 0);
	assert_int_equal(rename(moved, p->folder), 0);
	assert_int_equal(statefile_renew(f), 0);
	assert_int_equal(write_some(f, 0, 100, false), 0);
	assert_int_equal(statefile_settle(f, &p->found), 0);
	assert_false(p->found.aside);
	statefile_close(f);
}

/* Deleting the lock file does not let a second server in. */
static void without_its_lock(void **state)
{
	struct place *p = *state;
	struct statefile *f = open_it(p);
	char lock[128];

	assert_int_equal(write_some(f, 0, 100, false), 0);
	snprintf(lock, sizeof(lock), "%s/lock", p->folder);
	assert_int_equal(unlink(lock), 0);
	assert_null(statefile_open(p->folder, "cluster", "", &p->found));
	assert_non_null(strstr(p->found.fault, "another dhtd uses it"));
	assert_int_equal(statefile_forget(f), 0);
	assert_int_equal(write_some(f, 100, 100, false), 0);
	assert_null(statefile_open(p->folder, "cluster", "", &p->found));
	statefile_close(f);
	f = open_it(p);
	assert_int_equal(count_in(f, "", ""), 200);
	statefile_close(f);
}

/* A start may end while it makes the file. It must not leave anything that the next start takes for
 * a damaged file. */
static void made_or_not(void **state)
{
	struct place *p = *state;
	struct rlimit all, some;
	void (*before)(int) = signal(SIGXFSZ, SIG_IGN);

	assert_int_equal(getrlimit(RLIMIT_FSIZE, &all), 0);
	for (rlim_t bytes = 0; bytes < 20000; bytes += 1500) {
		some = (struct rlimit){bytes, all.rlim_max};
		assert_int_equal(setrlimit(RLIMIT_FSIZE, &some), 0);
		struct statefile *f = statefile_open(p->folder, "cluster", "", &p->found);
		assert_int_equal(setrlimit(RLIMIT_FSIZE, &all), 0);
		assert_false(p->found.aside);
		statefile_close(f);
		f = open_it(p);
		assert_false(p->found.aside);
		assert_int_equal(write_some(f, 0, 10, false), 0);
		statefile_close(f);
		assert_int_equal(unlink(p->file), 0);
	}
	signal(SIGXFSZ, before);
}

/* Pages normally have a checksum (saved.h). Here the numbers in the values show whether a pair has
 * changed. */
static void check(void *arg, struct span key, struct span value)
{
	bool *bad = arg;

	if (key.len != 5 || value.len < 4) {
		*bad = true;
		return;
	}
	uint32_t n = load_be32(key.p + 1);
	*bad |= value.len != 4 + n % 1500 || load_be32(value.p) != n;
	for (size_t i = 4; !*bad && i < value.len; i++)
		*bad |= value.p[i] != (uint8_t)n;
}

/* Bytes are changed, or the end is cut off. The file must still open, with or without data, and
 * take new data. */
static void damage(void **state)
{
	struct place *p = *state;
	struct rng rng;
	int aside = 0, spent = 0;

	guard_init(); /* cmocka has installed its own handlers */
	rng_init(&rng, test_seed());
	for (int round = 0; round < 150; round++) {
		char name[128];
		unlink(p->file);
		struct statefile *f = open_it(p);
		assert_int_equal(write_some(f, 0, 300, false), 0);
		assert_int_equal(write_some(f, 100, 150, true), 0);
		uint64_t size = statefile_size(f);
		statefile_close(f);
		int fd = open(p->file, O_RDWR);
		for (uint32_t n = rng_below(&rng, 20); n; n--) {
			uint64_t word = rng_u64(&rng);
			uint64_t at = rng_below(&rng, 3) ? rng_below(&rng, (uint32_t)size - 8)
			                                 : rng_below(&rng, 2 * 4096);
			assert_int_equal(
				pwrite(fd, &word, 1 + rng_below(&rng, 8), (off_t)at) > 0, 1);
		}
		if (rng_below(&rng, 4) == 0)
			assert_int_equal(ftruncate(fd, (off_t)rng_below(&rng, (uint32_t)size)), 0);
		close(fd);
		f = open_it(p);
		aside += p->found.aside;
		bool bad = false;
		bad |= statefile_each(f, (struct span){}, (struct span){}, check, &bad) != 0;
		if (!bad && write_some(f, rng_below(&rng, 300), 1000, false) != 0) {
			assert_true(statefile_is_spent(f));
			bad = true;
		}
		spent += bad;
		if (bad) {
			assert_int_equal(statefile_renew(f), 0);
			assert_int_equal(write_some(f, 0, 100, false), 0);
			assert_int_equal(statefile_settle(f, &p->found), 0);
			assert_int_equal(count_in(f, "", ""), 100);
		}
		statefile_close(f);
		for (int i = 1; i <= 9; i++) {
			snprintf(name, sizeof(name), "%s/state.aside-%d", p->folder, i);
			unlink(name);
		}
	}
	assert_in_range(aside, 10, 150);
	print_message("%d set aside, %d given up\n", aside, spent);
}

/* For the leak sanitizer: LMDB loses its memory when guard.h ends a call in the middle. */
const char *__lsan_default_suppressions(void);
const char *__lsan_default_suppressions(void)
{
	return "leak:liblmdb.so";
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(what_is_written_is_there),
		TEST(a_page_that_was_not_needed),
		TEST(it_pauses),
		TEST(it_grows),
		TEST(it_cannot_grow),
		TEST(one_at_a_time),
		TEST(of_another_server),
		TEST(of_another_cluster),
		TEST(no_folder),
		TEST(removed_while_it_is_written),
		TEST(other_things_in_its_place),
		TEST(no_descriptors_left),
		TEST(no_room_for_the_head),
		TEST(a_write_that_is_cut_short),
		TEST(aside_and_no_other),
		TEST(what_was_open_goes_aside),
		TEST(no_place_aside),
		TEST(made_or_not),
		TEST(another_file_in_its_place),
		TEST(restored_while_another_is_written),
		TEST(removed_before_it_is_forgotten),
		TEST(its_name_cannot_be_looked_up),
		TEST(without_its_lock),
		TEST(damage),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
