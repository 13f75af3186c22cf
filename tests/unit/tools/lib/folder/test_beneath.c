/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/uio.h>
#include <sys/vfs.h>

#include "unit/scratch.h"
#include "folder/beneath.h"

/* The headers of Linux have these since 5.17. */
#ifndef FUSE_SUPER_MAGIC
#define FUSE_SUPER_MAGIC 0x65735546
#endif
#ifndef CIFS_SUPER_MAGIC
#define CIFS_SUPER_MAGIC 0xff534d42
#define SMB2_SUPER_MAGIC 0xfe534d42
#endif

static unsigned long pretended; /* the type of all file systems; 0: what it is */

int __real_fstatfs(int fd, struct statfs *fs);
int __wrap_fstatfs(int fd, struct statfs *fs);

int __wrap_fstatfs(int fd, struct statfs *fs)
{
	int err = __real_fstatfs(fd, fs);

	if (pretended)
		fs->f_type = (long)pretended;
	return err;
}

static int filtered; /* the error of openat2; 0: it works */

long __real_syscall(long number, int folder, const char *path, void *how, size_t size);
long __wrap_syscall(long number, int folder, const char *path, void *how, size_t size);

long __wrap_syscall(long number, int folder, const char *path, void *how, size_t size)
{
	if (!filtered)
		return __real_syscall(number, folder, path, how, size);
	errno = filtered;
	return -1;
}

static int make_files(void **state)
{
	if (scratch_make(state) != 0)
		return -1;
	mkdir(scratch_path("d"), 0700);
	mkdir(scratch_path("d/sub"), 0700);
	scratch_write("d/sub/a", "a", 0600);
	scratch_write("outside", "secret", 0600);
	if (symlink(scratch_path("outside"), scratch_path("d/link")) != 0 ||
		symlink("sub", scratch_path("d/near")) != 0 ||
		symlink("..", scratch_path("d/up")) != 0)
		return -1;
	return mkfifo(scratch_path("d/fifo"), 0600);
}

static int open_folder(void)
{
	int fd = open(scratch_path("d"), O_DIRECTORY | O_RDONLY | O_CLOEXEC);

	assert_true(fd >= 0);
	return fd;
}

static void nothing_else_is_opened(void **)
{
	static const char *const refused[] = {"link", "near/a", "up/outside", "../outside", "fifo",
		"sub", "none", "/etc/passwd", "/dev/null", "sub/../../outside"};
	int folder = open_folder();
	struct stat st;

	for (size_t i = 0; i < countof(refused); i++)
		assert_int_equal(beneath_open_file(folder, refused[i], &st), -1);
	assert_int_equal(beneath_open_folder(folder, "near"), -1);
	assert_int_equal(beneath_open_folder(folder, "up"), -1);
	assert_int_equal(beneath_open_folder(folder, "sub/a"), -1);
	int fd = beneath_open_file(folder, "sub/a", &st);
	assert_true(fd >= 0);
	assert_int_equal(st.st_size, 1);
	close(fd);
	assert_int_equal(beneath_stat(folder, "./link", &st), 0);
	assert_true(S_ISLNK(st.st_mode));
	assert_int_equal(beneath_stat(folder, "near/a", &st), -1);
	assert_int_equal(beneath_stat(folder, "", &st), -1);
	assert_int_equal(close(beneath_open_folder(folder, ".")), 0);
	assert_int_equal(close(beneath_open_top("/")), 0);
	assert_int_equal(close(beneath_open_top("/proc/sys")), 0);
	assert_int_equal(beneath_open_top("/proc/self/fd"), -1);
	close(folder);
}

static void nor_without_openat2(void **state)
{
	filtered = ENOSYS;
	nothing_else_is_opened(state);
	filtered = EPERM;
	nothing_else_is_opened(state);
	filtered = 0;
}

static void a_stamp_tells_a_change(void **)
{
	int folder = open_folder();
	struct stamp before, after;
	struct stat st;

	int fd = beneath_open_file(folder, "sub/a", &st);
	before = stamp_of(&st, 0);
	after = stamp_of(&st, 0);
	assert_true(stamp_equal(&before, &after));
	usleep(20000); /* times have steps of up to 10 ms */
	assert_int_equal(chmod(scratch_path("d/sub/a"), 0640), 0);
	assert_int_equal(fstat(fd, &st), 0);
	after = stamp_of(&st, 0);
	assert_false(stamp_equal(&before, &after));
	assert_memory_equal(before.file, after.file, sizeof(before.file));
	scratch_write("d/sub/a", "b", 0600);
	assert_int_equal(fstat(fd, &st), 0);
	after = stamp_of(&st, 0);
	assert_memory_not_equal(before.file, after.file, sizeof(before.file));
	close(fd);
	close(folder);
}

static void files_on_two_devices_have_two_stamps(void **)
{
	struct stat st = {.st_dev = 7, .st_ino = 1, .st_size = 65, .st_ctim = {1700000000, 1}};
	const struct stamp one = stamp_of(&st, 0);

	st.st_dev = 8;
	const struct stamp other = stamp_of(&st, 0);
	assert_false(stamp_same_contents(&one, &other));
}

static void a_parked_file_is_not_open_and_can_be_read_again(void **)
{
	char byte;

	scratch_write("parked", "p", 0600);
	int fd = open(scratch_path("parked"), O_RDWR);
	int other = open(scratch_path("parked"), O_RDONLY);
	assert_int_equal(beneath_writers(other), BENEATH_WRITTEN);
	beneath_park(fd);
	assert_int_equal(beneath_writers(other), BENEATH_COMPLETE);
	assert_int_equal(unlink(scratch_path("parked")), 0);
	int again = beneath_unpark(fd);
	assert_int_equal(pread(again, &byte, 1, 0), 1);
	close(again);
	close(other);
	close(fd);
}

static void the_kernels_folders_are_known(void **)
{
	int proc = open("/proc", O_RDONLY | O_DIRECTORY),
	    tmp = open("/tmp", O_RDONLY | O_DIRECTORY);

	assert_int_equal(beneath_kind(proc), BENEATH_KERNEL);
	assert_int_not_equal(beneath_kind(tmp), BENEATH_KERNEL);
	close(proc);
	close(tmp);
}

/* Without a delegation or an oplock, the clients of NFS and SMB refuse a lease with the same error
 * as when somebody writes. */
static void only_a_local_lease_tells_of_a_writer(void **)
{
	static const unsigned long remote[] = {NFS_SUPER_MAGIC, CIFS_SUPER_MAGIC, SMB2_SUPER_MAGIC};
	static const unsigned long local[] = {0, FUSE_SUPER_MAGIC, OVERLAYFS_SUPER_MAGIC};
	const char *path = scratch_write("written", "a", 0600);
	int fd = open(path, O_RDONLY), writer;

	assert_int_equal(beneath_writers(fd), BENEATH_COMPLETE);
	writer = open(path, O_WRONLY);
	for (size_t i = 0; i < countof(local); i++) {
		pretended = local[i];
		assert_int_equal(beneath_writers(fd), BENEATH_WRITTEN);
	}
	for (size_t i = 0; i < countof(remote); i++) {
		pretended = remote[i];
		assert_int_equal(beneath_writers(fd), BENEATH_UNKNOWN);
	}
	pretended = 0;
	close(writer);
	close(fd);
}

static void a_byte_that_was_just_written_is_cached(void **)
{
	int fd = open(scratch_write("cached", "ab", 0600), O_RDONLY | O_CLOEXEC);
	char byte;

	bool can_tell = preadv2(fd, &(struct iovec){&byte, 1}, 1, 0, RWF_NOWAIT) == 1;
	assert_int_equal(beneath_is_cached(fd, 1), can_tell);
	assert_false(beneath_is_cached(fd, 2));
	close(fd);
}

static void the_mode_of_a_folder_is_not_changed_through_a_link(void **)
{
	struct stat st;

	beneath_chmod_folder(AT_FDCWD, scratch_path("d/sub"), 0750);
	beneath_chmod_folder(AT_FDCWD, scratch_path("d/near"), 0777);
	assert_int_equal(stat(scratch_path("d/sub"), &st), 0);
	assert_int_equal(st.st_mode & ALLPERMS, 0750);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_parked_file_is_not_open_and_can_be_read_again),
		cmocka_unit_test(the_kernels_folders_are_known),
		cmocka_unit_test(nothing_else_is_opened),
		cmocka_unit_test(nor_without_openat2),
		cmocka_unit_test(a_stamp_tells_a_change),
		cmocka_unit_test(files_on_two_devices_have_two_stamps),
		cmocka_unit_test(only_a_local_lease_tells_of_a_writer),
		cmocka_unit_test(a_byte_that_was_just_written_is_cached),
		cmocka_unit_test(the_mode_of_a_folder_is_not_changed_through_a_link),
	};

	return cmocka_run_group_tests(tests, make_files, scratch_remove);
}
