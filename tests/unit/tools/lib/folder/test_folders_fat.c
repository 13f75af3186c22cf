/* SPDX-License-Identifier: BSD-2-Clause */
/* Folders on a FAT file system, as far as struct folders sees it: inode numbers change, and files
 * have no times but that of the last write, in whole seconds. */
#include "rig.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <stdatomic.h>
#include <sys/vfs.h>

static _Atomic(ino_t) shift; /* between the numbers of files and those that they seem to have */
static atomic_uint reads;    /* of files */

int __real_fstat(int fd, struct stat *st);
int __wrap_fstat(int fd, struct stat *st);
int __real_fstatat(int folder, const char *name, struct stat *st, int flags);
int __wrap_fstatat(int folder, const char *name, struct stat *st, int flags);
int __real_fstatfs(int fd, struct statfs *fs);
int __wrap_fstatfs(int fd, struct statfs *fs);
ssize_t __real_read(int fd, void *buffer, size_t len);
ssize_t __wrap_read(int fd, void *buffer, size_t len);

static void change(struct stat *st)
{
	if (!S_ISREG(st->st_mode))
		return;
	st->st_ino ^= atomic_load(&shift);
	st->st_mtim.tv_nsec = 0;
	st->st_ctim = st->st_mtim;
}

int __wrap_fstat(int fd, struct stat *st)
{
	int err = __real_fstat(fd, st);

	change(st);
	return err;
}

int __wrap_fstatat(int folder, const char *name, struct stat *st, int flags)
{
	int err = __real_fstatat(folder, name, st, flags);

	change(st);
	return err;
}

int __wrap_fstatfs(int fd, struct statfs *fs)
{
	int err = __real_fstatfs(fd, fs);

	fs->f_type = MSDOS_SUPER_MAGIC;
	return err;
}

ssize_t __wrap_read(int fd, void *buffer, size_t len)
{
	struct stat st;

	if (__real_fstat(fd, &st) == 0 && S_ISREG(st.st_mode))
		atomic_fetch_add(&reads, 1);
	return __real_read(fd, buffer, len);
}

/* All files here have the same size and time. */
static void put(const char *name, const char *text)
{
	static const struct timespec times[] = {{1700000000, 0}, {1700000000, 0}};

	assert_int_equal(strlen(text), 5);
	scratch_write(name, text, 0600);
	assert_int_equal(utimensat(AT_FDCWD, scratch_path(name), times, 0), 0);
}

static int make_files(void **state)
{
	if (scratch_make(state) != 0)
		return -1;
	mkdir(scratch_path("d"), 0700);
	put("d/one", "first");
	put("d/other", "other");
	mkdir(scratch_path("d/sub"), 0700);
	put("d/sub/below", "below");
	return 0;
}

/* The two files get each other's number. */
static void swap_numbers(void)
{
	struct stat one, other;

	assert_int_equal(stat(scratch_path("d/one"), &one), 0);
	assert_int_equal(stat(scratch_path("d/other"), &other), 0);
	atomic_fetch_xor(&shift, one.st_ino ^ other.st_ino);
}

/* Whether what is served as this text is this text. */
static bool is_right(struct rig *r, const char *text)
{
	char found[8] = "";
	int fd = rig_open(r, text);

	assert_int_equal(__real_read(fd, found, sizeof(found) - 1), 5);
	close(fd);
	return strcmp(found, text) == 0;
}

static void numbers_mean_nothing(void **)
{
	char memory[PATH_MAX];
	struct rig r;

	strcpy(memory, scratch_path("memory"));
	rig_begin(&r, scratch_path("d"), memory);
	rig_complete(&r);
	rig_end(&r);
	swap_numbers();
	/* As in the next version of an image, nothing tells of this. */
	put("d/sub/below", "BELOW");
	rig_begin(&r, scratch_path("d"), memory);
	rig_complete(&r);
	assert_true(is_right(&r, "first"));
	assert_true(is_right(&r, "other"));
	assert_false(directory_has(&r.dht, "below"));
	unsigned before = atomic_load(&reads);
	swap_numbers();
	/* Another name does not change the contents. */
	assert_int_equal(rename(scratch_path("d/one"), scratch_path("d/third")), 0);
	rig_run(&r, 300);
	assert_true(is_right(&r, "first"));
	assert_int_equal(rename(scratch_path("d/sub"), scratch_path("d/moved")), 0);
	rig_run(&r, 300);
	assert_true(is_right(&r, "BELOW"));
	/* Nor does a program that could write to it, and did not. */
	close(open(scratch_path("d/other"), O_WRONLY | O_CLOEXEC));
	rig_run(&r, 300);
	assert_int_equal(atomic_load(&reads), before);
	/* Nothing but the event tells that this is another file. */
	put("new", "moved");
	assert_int_equal(rename(scratch_path("new"), scratch_path("d/third")), 0);
	rig_wait(&r, "moved", true);
	rig_wait(&r, "first", false);
	rig_end(&r);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(numbers_mean_nothing),
	};

	return cmocka_run_group_tests(tests, make_files, scratch_remove);
}
