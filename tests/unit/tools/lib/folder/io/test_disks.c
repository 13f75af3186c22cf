/* SPDX-License-Identifier: BSD-2-Clause */
/* What is on order at disks that deliver nothing until somebody waits for it. */
#include "unit/unit.h"

#include <fcntl.h>
#include <stdatomic.h>
#include <sys/param.h>
#include <unistd.h>

#include "folder/beneath.h"
#include "folder/io/disks.h"

#define BLOCK   (UINT64_C(64) << 10)
#define MIB     (UINT64_C(1) << 20)
#define STRETCH (4 * MIB)
#define FILES   8
#define THREADS 2
#define FD_MAX  256

struct file {
	struct disk_file in;
	uint64_t at, ordered, cached; /* each is an offset */
};

static struct file files[FILES], *files_by_fd[FD_MAX];
static atomic_bool stalls, is_stuck; /* device 0, and a thread that waits for it */
static uint64_t most_on_order;       /* at device 0 */
static unsigned waits;

int __wrap_posix_fadvise(int fd, off_t at, off_t len, int advice);
ssize_t __wrap_pread(int fd, void *buffer, size_t len, off_t at);
ssize_t __wrap___pread_chk(int fd, void *buffer, size_t len, off_t at, size_t room);
bool __wrap_beneath_is_cached(int fd, uint64_t offset);

int __wrap_posix_fadvise(int fd, off_t at, off_t len, int advice)
{
	struct file *f = files_by_fd[fd];
	uint64_t on_order = 0;

	assert_int_equal(advice, POSIX_FADV_WILLNEED);
	f->ordered = (uint64_t)(at + len);
	for (size_t i = 0; i < FILES; i++)
		if (files[i].in.device == 0 && files[i].ordered > files[i].cached)
			on_order += files[i].ordered - files[i].cached;
	most_on_order = MAX(most_on_order, on_order);
	return 0;
}

ssize_t __wrap_pread(int fd, void *, size_t len, off_t at)
{
	struct file *f = files_by_fd[fd];

	waits++;
	while (f->in.device == 0 && stalls) {
		is_stuck = true;
		usleep(1000);
	}
	f->cached = MAX(f->cached, (uint64_t)at + len);
	return (ssize_t)len;
}

/* With clang and _FORTIFY_SOURCE, a recent glibc turns pread() into this. */
ssize_t __wrap___pread_chk(int fd, void *buffer, size_t len, off_t at, size_t room)
{
	assert_true(len <= room);
	return __wrap_pread(fd, buffer, len, at);
}

bool __wrap_beneath_is_cached(int fd, uint64_t offset)
{
	return offset < files_by_fd[fd]->cached;
}

static void *read_block(void *file)
{
	struct file *f = file;

	disks_read_ahead(&f->in, f->at, UINT64_MAX, THREADS);
	f->at += BLOCK;
	f->cached = MAX(f->cached, f->at);
	return NULL;
}

static int open_files(void **)
{
	for (size_t i = 0; i < FILES; i++) {
		int fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
		assert_in_range(fd, 0, FD_MAX - 1);
		files[i] = (struct file){.in = {.fd = fd, .size = 4 * STRETCH}};
		files_by_fd[fd] = &files[i];
	}
	most_on_order = waits = 0;
	return 0;
}

static int close_files(void **)
{
	for (size_t i = 0; i < FILES; i++)
		disks_close(&files[i].in);
	return 0;
}

static void all_files_together_have_one_stretch_on_order(void **)
{
	while (files[0].at < files[0].in.size)
		for (struct file *f = files; f < files + FILES; f++) {
			read_block(f);
			assert_true(f->ordered >= f->at);
		}
	assert_int_equal(most_on_order, STRETCH);
}

static void the_next_stretch_is_ordered_as_soon_as_the_disk_is_idle(void **)
{
	read_block(&files[0]);
	read_block(&files[0]);
	assert_int_equal(files[0].ordered, STRETCH);
	files[0].cached = STRETCH;
	read_block(&files[0]);
	assert_int_equal(files[0].ordered, 2 * STRETCH);
	assert_int_equal(waits, 0);
}

static void a_file_of_which_only_the_start_is_cached_is_ordered(void **)
{
	files[0].cached = BLOCK;
	read_block(&files[0]);
	assert_int_equal(files[0].ordered, STRETCH);
}

static void nobody_waits_for_a_closed_file(void **)
{
	read_block(&files[0]);
	disks_close(&files[0].in);
	files[0].in = (struct disk_file){.fd = -1};
	read_block(&files[1]);
	assert_int_equal(files[1].ordered, STRETCH);
	assert_int_equal(waits, 0);
}

static void a_stall_holds_up_no_other_disk_and_no_cached_or_small_file(void **)
{
	struct file *elsewhere = &files[2], *cached = &files[3], *small = &files[4];
	pthread_t thread;

	elsewhere->in.device = 1;
	cached->cached = cached->in.size;
	small->in.size = MIB;
	read_block(&files[0]);
	stalls = true;
	assert_int_equal(pthread_create(&thread, NULL, read_block, &files[1]), 0);
	WAIT_UNTIL(is_stuck);
	for (struct file *f = elsewhere; f <= small; f++)
		while (f->at < f->in.size)
			read_block(f);
	stalls = false;
	pthread_join(thread, NULL);
	assert_int_equal(elsewhere->ordered, elsewhere->in.size);
	assert_int_equal(cached->ordered, 0);
	assert_int_equal(small->ordered, small->in.size);
}

/* Run it last, because it fills the table of the whole process. */
static void devices_beyond_the_limit_share_a_lock(void **)
{
	assert_ptr_not_equal(disks_lock_of(0), disks_lock_of(1));
	for (dev_t device = 2; device < 100; device++)
		(void)disks_lock_of(device);
	assert_ptr_equal(disks_lock_of(100), disks_lock_of(101));
	assert_ptr_not_equal(disks_lock_of(0), disks_lock_of(100));
}

#define WITH_FILES(test) cmocka_unit_test_setup_teardown(test, open_files, close_files)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		WITH_FILES(all_files_together_have_one_stretch_on_order),
		WITH_FILES(the_next_stretch_is_ordered_as_soon_as_the_disk_is_idle),
		WITH_FILES(a_file_of_which_only_the_start_is_cached_is_ordered),
		WITH_FILES(nobody_waits_for_a_closed_file),
		WITH_FILES(a_stall_holds_up_no_other_disk_and_no_cached_or_small_file),
		cmocka_unit_test(devices_beyond_the_limit_share_a_lock),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
