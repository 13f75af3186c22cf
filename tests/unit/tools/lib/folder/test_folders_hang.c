/* SPDX-License-Identifier: BSD-2-Clause */
/* Calls of the file system that do not return. Here "nas" seems to be a mount of its own. */
#include "rig.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <mntent.h>
#include <stdatomic.h>
#include <sys/eventfd.h>
#include <sys/vfs.h>

static atomic_bool hangs, reads_hang; /* opening its folders, and reading its files */
static atomic_uint stuck;             /* threads */
static atomic_uint hang_ms;           /* of the clock, which a call that hangs lets pass */
static atomic_uint stall_ms;          /* the same for one call that returns */
static char nas[PATH_MAX], other_mount[PATH_MAX];

int __real_fstatfs(int fd, struct statfs *fs);
int __wrap_fstatfs(int fd, struct statfs *fs);
int __real_fstat(int fd, struct stat *st);
int __wrap_fstat(int fd, struct stat *st);
ssize_t __real_read(int fd, void *buffer, size_t len);
ssize_t __wrap_read(int fd, void *buffer, size_t len);
FILE *__wrap_setmntent(const char *path, const char *mode);

static bool is_on(int fd, const char *mount)
{
	char path[32], target[PATH_MAX] = "";

	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	return readlink(path, target, sizeof(target) - 1) > 0 &&
	       strncmp(target, mount, strlen(mount)) == 0;
}

static void wait_while(atomic_bool *flag)
{
	atomic_fetch_add(&stuck, 1);
	while (atomic_load(flag))
		usleep(1000);
	atomic_fetch_sub(&stuck, 1);
}

/* The f_fsid of every NFS mount is 0, so only the device tells two mounts apart. */
int __wrap_fstatfs(int fd, struct statfs *fs)
{
	int err = __real_fstatfs(fd, fs);

	if (is_on(fd, other_mount))
		*fs = (struct statfs){.f_type = NFS_SUPER_MAGIC};
	if (!is_on(fd, nas))
		return err;
	rig_skip(atomic_exchange(&stall_ms, 0));
	if (atomic_load(&hangs)) {
		rig_skip(atomic_exchange(&hang_ms, 0));
		wait_while(&hangs);
	}
	*fs = (struct statfs){.f_type = NFS_SUPER_MAGIC};
	return err;
}

int __wrap_fstat(int fd, struct stat *st)
{
	int err = __real_fstat(fd, st);

	if (err == 0 && S_ISDIR(st->st_mode) && is_on(fd, other_mount))
		st->st_dev++;
	return err;
}

ssize_t __wrap_read(int fd, void *buffer, size_t len)
{
	if (atomic_load(&reads_hang) && is_on(fd, nas))
		wait_while(&reads_hang);
	return __real_read(fd, buffer, len);
}

FILE *__wrap_setmntent(const char *, const char *)
{
	static char list[PATH_MAX + 64];

	snprintf(list, sizeof(list), "disk / ext4 rw 0 0\nfar:/ %s nfs rw 0 0\n", nas);
	return fmemopen(list, strlen(list), "r");
}

static int make_files(void **state)
{
	if (scratch_make(state) != 0)
		return -1;
	mkdir(scratch_path("d"), 0700);
	mkdir(scratch_path("d/nas"), 0700);
	mkdir(scratch_path("d/nas/sub"), 0700);
	scratch_write("d/a", "here", 0600);
	scratch_write("d/nas/sub/b", "there", 0600);
	scratch_write("d/nas/same", "here", 0600);
	mkdir(scratch_path("d/other"), 0700);
	if (!realpath(scratch_path("d/other"), other_mount))
		return -1;
	return realpath(scratch_path("d/nas"), nas) ? 0 : -1;
}

static void hang(void)
{
	atomic_store(&hang_ms, 9000);
	atomic_store(&hangs, true);
}

static void answer_again(void)
{
	atomic_store(&hangs, false);
	atomic_store(&reads_hang, false);
	while (atomic_load(&stuck) > 0)
		usleep(1000);
}

static void a_network_folder_is_polled(void **)
{
	struct rig r;

	rig_begin(&r, scratch_path("d"), NULL);
	rig_complete(&r);
	assert_int_equal(link(scratch_path("d/nas/sub/b"), scratch_path("outside")), 0);
	scratch_write("outside", "from afar", 0600); /* of which inotify says nothing */
	assert_true(rig_wait(&r, "from afar", true) < 5000);
	scratch_write("outside", "there", 0600);
	assert_int_equal(unlink(scratch_path("outside")), 0);
	rig_end(&r);
}

static void stalls_do_not_put_off_the_next_scan_for_long(void **)
{
	struct rig r;

	rig_begin(&r, scratch_path("d"), NULL);
	rig_complete(&r);
	for (int i = 0; i < 4; i++) {
		atomic_store(&stall_ms, 5000);
		rig_skip(15000);
		rig_process(&r);
		rig_complete(&r);
		assert_int_equal(atomic_exchange(&stall_ms, 0), 0);
	}
	rig_end(&r);
}

static void the_rest_goes_on_while_a_mount_hangs(void **)
{
	uint8_t sha256[32];
	struct rig r;

	rig_begin(&r, scratch_path("d"), NULL);
	rig_complete(&r);
	hang();
	rig_wait(&r, "there", false);
	assert_non_null(strstr(r.note, "/d/nas: the mount does not answer"));
	sha256_of("there", sha256);
	assert_int_equal(folders_open(r.folders, sha256, NULL, FOLDERS_ANY), -1);
	close(rig_open(&r, "here"));
	scratch_write("d/new", "new", 0600);
	rig_wait(&r, "new", true);
	assert_int_equal(unlink(scratch_path("d/new")), 0);
	rig_wait(&r, "new", false);
	size_t puts = r.dht.puts, hashed = r.hashed;
	rig_skip(1800000);
	rig_run(&r, 5000);
	assert_int_equal(r.dht.puts, puts);
	assert_true(directory_has(&r.dht, "here"));
	assert_true(r.status.complete);
	assert_int_equal(r.status.hashed, 1);
	assert_int_equal(r.status.left_out[FOLDERS_HUNG], 2);
	assert_int_equal(r.status.hung_mounts, 1);
	assert_int_equal(atomic_load(&stuck), 1);
	answer_again();
	rig_wait(&r, "there", true);
	assert_int_equal(r.status.hashed, 3);
	assert_int_equal(r.status.left_out[FOLDERS_HUNG] + r.status.hung_mounts, 0);
	assert_int_equal(r.hashed, hashed); /* nothing was read again */
	rig_end(&r);
}

static void it_may_hang_from_the_start(void **)
{
	struct rig r;

	hang();
	rig_begin(&r, scratch_path("d"), NULL);
	rig_complete(&r);
	assert_true(directory_has(&r.dht, "here"));
	assert_int_equal(r.status.hung_mounts, 1);
	/* The first status that is complete without a hung mount has the mount's files. */
	r.folders->rest_ms = rig_skip(0) + 5000;
	answer_again();
	struct rig_limit limit = rig_limit();
	while ((r.status.hung_mounts > 0 || !r.status.complete) && rig_within(limit))
		rig_process(&r);
	assert_int_equal(r.status.hashed, 3);
	rig_wait(&r, "there", true);
	rig_end(&r);
}

static void hash_a_local_file_during_a_hang(struct rig *r)
{
	static const char *const names[] = {"d/nas/c", "d/nas/d", "d/new"};

	atomic_store(&reads_hang, true);
	scratch_write(names[0], "stuck", 0600);
	scratch_write(names[1], "waits", 0600);
	while (atomic_load(&stuck) == 0)
		rig_process(r);
	hang();
	r->folders->slow_until_ms = 0; /* or the timeout would be two minutes after a hang */
	scratch_write(names[2], "new", 0600);
	rig_skip(2000);
	rig_wait(r, "new", true);
	answer_again();
	rig_skip(2000);
	rig_wait(r, "stuck", true);
	rig_wait(r, "waits", true);
	for (size_t i = 0; i < countof(names); i++)
		assert_int_equal(unlink(scratch_path(names[i])), 0);
	rig_wait(r, "new", false);
}

static void a_stuck_hasher_is_replaced_at_each_hang(void **)
{
	struct rig r;

	rig_begin(&r, scratch_path("d"), NULL);
	rig_complete(&r);
	for (int i = 0; i < 3; i++)
		hash_a_local_file_during_a_hang(&r);
	rig_end(&r);
}

static bool is_fstat_wrapped(void)
{
	struct stat real, seen;
	int fd = open(other_mount, O_RDONLY | O_CLOEXEC);

	assert_int_equal(stat(other_mount, &real), 0);
	assert_int_equal(fstat(fd, &seen), 0);
	close(fd);
	return seen.st_dev != real.st_dev;
}

/* Only the reads block, so the mount never counts as hung. Its files are the smallest, so
 * the second thread would take one of them first. */
static void a_mount_occupies_only_one_thread(void **)
{
	static const char *const names[] = {"d/nas/c", "d/nas/d", "d/new", "d/other/new"};
	struct rig r;

	if (!is_fstat_wrapped())
		SKIP("before glibc 2.33, fstat() is an inline function");
	rig_begin(&r, scratch_path("d"), NULL);
	rig_complete(&r);
	hasher_set_hung_mounts(r.folders->hasher, 1); /* for a second thread */
	atomic_store(&reads_hang, true);
	scratch_write(names[0], "c", 0600);
	scratch_write(names[1], "d", 0600);
	while (atomic_load(&stuck) == 0)
		rig_process(&r);
	scratch_write(names[2], "on the local disk", 0600);
	scratch_write(names[3], "on another mount", 0600);
	rig_skip(2000);
	rig_wait(&r, "on the local disk", true);
	rig_wait(&r, "on another mount", true);
	assert_int_equal(atomic_load(&stuck), 1);
	answer_again();
	rig_wait(&r, "c", true);
	rig_wait(&r, "d", true);
	rig_end(&r);
	for (size_t i = 0; i < countof(names); i++)
		assert_int_equal(unlink(scratch_path(names[i])), 0);
}

/* The clock stands still, so only the signal can end the wait. */
static void a_signal_ends_the_wait(void **)
{
	int signal = eventfd(1, EFD_CLOEXEC);
	struct rig r;

	rig_begin(&r, scratch_path("d"), NULL);
	rig_complete(&r);
	atomic_store(&hangs, true);
	folders_interrupt_by(r.folders, signal);
	rig_skip(2000);
	assert_int_equal(folders_process(r.folders), 0);
	folders_withdraw(r.folders, 1000);
	assert_int_equal(r.dht.count, 0);
	rig_end(&r);
	answer_again();
	close(signal);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_network_folder_is_polled),
		cmocka_unit_test(stalls_do_not_put_off_the_next_scan_for_long),
		cmocka_unit_test(the_rest_goes_on_while_a_mount_hangs),
		cmocka_unit_test(it_may_hang_from_the_start),
		cmocka_unit_test(a_stuck_hasher_is_replaced_at_each_hang),
		cmocka_unit_test(a_mount_occupies_only_one_thread),
		cmocka_unit_test(a_signal_ends_the_wait),
	};

	return cmocka_run_group_tests(tests, make_files, scratch_remove);
}
