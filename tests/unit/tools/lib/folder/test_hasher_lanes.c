/* SPDX-License-Identifier: BSD-2-Clause */
/* How the hasher fills its lanes and its threads from several files. */
#include "unit/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/vfs.h>

#include "unit/scratch.h"
#include "unit/test_seed.h"
#include "base/rng.h"
#include "folder/hasher.h"
#include "folder/piece_store.h"
#include "folder/sha256_lanes.h"

#define KIB       (UINT64_C(1) << 10)
#define MIB       (UINT64_C(1) << 20)
#define ENDLESS   (MIB << 18) /* no test lasts until such a file is read */
#define FILES_MAX 40

enum mishap { NO_MISHAP, IS_WRITTEN, SHRINKS, FAILS, IS_DELETED, IS_LINKED };

struct file {
	char name[16];
	uint64_t size;
	const uint8_t *data; /* NULL: the file is sparse */
	unsigned age;
	bool is_remote;
	uint32_t disk;
	unsigned mount;
	uint64_t held_for;  /* it is not given before the hasher has read so many bytes */
	enum mishap mishap; /* happens when half of it is read */
	int fd;
	atomic_bool is_given;
	atomic_bool is_blocked;         /* opening it does not return meanwhile */
	uint64_t at, advised;           /* how far it was read, and asked for in advance */
	uint64_t first_read, last_read; /* bed.read at those times */
	uint64_t ended;                 /* bed.read when its result came */
	const struct file *replaces;    /* is deleted when 1 MiB of this file is read */
	struct hash_result result;
};

static struct bed {
	struct file files[FILES_MAX];
	size_t count;
	_Atomic(uint64_t) read; /* from all files */
	atomic_size_t done;
	const struct sha256_lanes *lanes; /* of the test's thread, once a block has ended */
	unsigned threads;                 /* 0: the hasher runs in the test's thread */
	size_t most_lanes;                /* that were busy at once in the test's thread */
	atomic_size_t seen;               /* the threads that have ended a block */
	atomic_size_t busy[2];      /* the lanes of each of those, when it last ended a block */
	unsigned cpus, quota;       /* of the machine, and by cpu.max */
	atomic_uint lowered;        /* threads that have lowered their priority */
	uint64_t memory;            /* 0: plenty */
	int fs_type;                /* what all files seem to be on; 0: a local disk */
	_Atomic(void *) last_owner; /* of the block that has ended last */
	atomic_uint switches;       /* how often that has changed */
} bed;

static struct file *files_by_fd[256]; /* empty if the hasher has threads */
static uint8_t bytes[4 * MIB];
static struct rng rng;

ssize_t __real_read(int fd, void *buffer, size_t len);
ssize_t __wrap_read(int fd, void *buffer, size_t len);
int __wrap_sched_getaffinity(pid_t pid, size_t size, cpu_set_t *set);
unsigned __wrap_own_cpus_in(const char *root, unsigned machine);
uint64_t __wrap_own_memory(void);
void __wrap_thread_lower_priority(void);
int __wrap_posix_fadvise(int fd, off_t at, off_t len, int advice);
int __wrap_fstatfs(int fd, struct statfs *fs);
bool __wrap_beneath_is_cached(int fd, uint64_t offset);
void *__real_sha256_lanes_end(struct sha256_lanes *l, struct sha256_ctx *state);
void *__wrap_sha256_lanes_end(struct sha256_lanes *l, struct sha256_ctx *state);

/* The clock that stamps files moves in ticks. */
static void link_until_ctime_changes(const struct file *f)
{
	struct stat before, st;

	assert_int_equal(fstat(f->fd, &before), 0);
	do {
		assert_int_equal(link(scratch_path(f->name), scratch_path("link")), 0);
		assert_int_equal(unlink(scratch_path("link")), 0);
		assert_int_equal(fstat(f->fd, &st), 0);
	} while (st.st_ctim.tv_nsec == before.st_ctim.tv_nsec);
}

ssize_t __wrap_read(int fd, void *buffer, size_t len)
{
	struct file *f = fd < (int)countof(files_by_fd) ? files_by_fd[fd] : NULL;

	if (!f)
		return __real_read(fd, buffer, len);
	if (f->mishap != NO_MISHAP && f->at >= f->size / 2) {
		const struct timespec times[] = {{1, 0}, {1, 0}};
		if (f->mishap == FAILS)
			return errno = EIO, -1;
		if (f->mishap == SHRINKS)
			assert_int_equal(truncate(scratch_path(f->name), (off_t)(f->size / 3)), 0);
		else if (f->mishap == IS_DELETED)
			(void)unlink(scratch_path(f->name));
		else if (f->mishap == IS_LINKED)
			link_until_ctime_changes(f);
		else
			assert_int_equal(futimens(fd, times), 0);
	}
	if (f->replaces && f->at == MIB)
		assert_int_equal(unlink(scratch_path(f->replaces->name)), 0);
	/* Some reads are interrupted, and some are short. */
	if (f->data && rng_below(&rng, 16) == 0)
		return errno = EINTR, -1;
	if (f->data && rng_below(&rng, 8) == 0)
		len = 1 + rng_below(&rng, (uint32_t)len);
	ssize_t n = __real_read(fd, buffer, len);
	if (f->at == 0)
		f->first_read = bed.read;
	f->at += (uint64_t)n;
	bed.read += (uint64_t)n;
	f->last_read = bed.read;
	return n;
}

int __wrap_posix_fadvise(int fd, off_t at, off_t len, int advice)
{
	struct file *f = files_by_fd[fd];

	if (f && advice == POSIX_FADV_WILLNEED && (uint64_t)at <= MAX(f->advised, f->at))
		f->advised = (uint64_t)(at + len);
	return 0;
}

bool __wrap_beneath_is_cached(int fd, uint64_t offset)
{
	return files_by_fd[fd] && offset < files_by_fd[fd]->advised;
}

int __wrap_fstatfs(int, struct statfs *fs)
{
	*fs = (struct statfs){.f_type = bed.fs_type};
	return 0;
}

void *__wrap_sha256_lanes_end(struct sha256_lanes *l, struct sha256_ctx *state)
{
	static thread_local size_t number; /* of this thread, from 1 on */

	bed.switches += atomic_exchange(&bed.last_owner, l->owners[0]) != l->owners[0];
	if (bed.threads == 0) {
		bed.lanes = l;
		bed.most_lanes = MAX(bed.most_lanes, l->busy);
	} else {
		number = number ? number : ++bed.seen;
		bed.busy[number - 1] = l->busy;
	}
	return __real_sha256_lanes_end(l, state);
}

int __wrap_sched_getaffinity(pid_t, size_t size, cpu_set_t *set)
{
	memset(set, 0, size);
	for (unsigned i = 0; i < bed.cpus; i++)
		CPU_SET(i, set);
	return 0;
}

unsigned __wrap_own_cpus_in(const char *, unsigned machine)
{
	return MIN(machine, bed.quota);
}

uint64_t __wrap_own_memory(void)
{
	return bed.memory ? bed.memory : UINT64_MAX;
}

void __wrap_thread_lower_priority(void)
{
	bed.lowered++;
}

/* ---- The owner ---- */

static bool next(void *, const struct hash_query *query, struct hash_job *job)
{
	for (struct file *f = bed.files; f < bed.files + bed.count; f++)
		if (!f->is_given && bed.read >= f->held_for && f->size < query->below[f->age] &&
			!query->is_taken[f->mount]) {
			f->is_given = true;
			*job = (struct hash_job){
				.file = f, .age = f->age, .remote = f->is_remote, .disk = f->disk};
			job->mount = f->mount;
			return true;
		}
	return false;
}

static int open_file(const struct hash_job *job, struct stat *st)
{
	struct file *f = job->file;
	int folder = open(scratch, O_DIRECTORY | O_RDONLY | O_CLOEXEC);
	int fd = beneath_open_file(folder, f->name, st);

	close(folder);
	while (f->is_blocked)
		usleep(1000);
	if (f->is_remote || f->disk != 0) /* even this call may hang */
		assert_true(!bed.lanes || bed.lanes->busy == 0);
	if (fd >= 0 && bed.threads == 0)
		files_by_fd[fd] = f;
	f->fd = fd;
	return fd;
}

static void done(void *, const struct hash_result *result)
{
	struct file *f = result->file;

	f->result = *result;
	f->ended = bed.read;
	if (bed.threads == 0 && f->fd >= 0)
		files_by_fd[f->fd] = NULL;
	bed.done++;
}

static const struct hasher_conf plain = {.next = next, .done = done, .open_file = open_file};

static struct file *add_file(uint64_t size, const uint8_t *data)
{
	struct file *f = &bed.files[bed.count];

	*f = (struct file){.size = size, .data = data};
	snprintf(f->name, sizeof(f->name), "%u", (unsigned)bed.count++);
	int fd = open(scratch_path(f->name), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (data)
		assert_int_equal(write(fd, data, size), size);
	assert_int_equal(ftruncate(fd, (off_t)size), 0);
	close(fd);
	return f;
}

static void add_files(size_t count, uint64_t size)
{
	while (count-- > 0)
		add_file(size, NULL);
}

/* Takes the path with the most lanes. */
static int begin(void **)
{
	bed = (struct bed){};
	(void)(sha256_use(SHA256_BY_AVX2) || sha256_use(SHA256_BY_SHA));
	return 0;
}

/* ---- Results ---- */

static uint64_t some_size(void)
{
	switch (rng_below(&rng, 8)) {
	case 0: return rng_below(&rng, 130);
	case 1: return 64 * KIB * rng_below(&rng, 4);
	case 2: return 2 * MIB + MIB / 2 * rng_below(&rng, 3) + rng_below(&rng, 2);
	default: return rng_below(&rng, 300 * KIB);
	}
}

static void check_result(const struct file *f, const char *tables)
{
	static struct piece_table table;
	static uint8_t right[PIECE_TABLE_MAX];
	struct sha256_ctx state;
	size_t len = 0;

	assert_int_equal(f->result.error, f->mishap == FAILS ? EIO : f->mishap ? EAGAIN : 0);
	if (f->mishap)
		return;
	sha256_init(&state);
	sha256_update(&state, f->size, f->data);
	sha256_result(&state, right);
	assert_memory_equal(f->result.sha256, right, 32);
	if (f->size < PIECES_FILE_MIN)
		return;
	uint8_t *saved = piece_store_load(tables, f->result.sha256, &len);
	piece_table_init(&table);
	piece_table_add(&table, f->data, f->size);
	assert_int_equal(len, piece_table_encode(&table, right));
	assert_memory_equal(saved, right, len);
	free(saved);
}

static void each_path_agrees_with_nettle_whatever_happens_in_other_lanes(void **)
{
	struct hasher_conf conf = plain;
	char tables[PATH_MAX];

	rng_init(&rng, test_seed());
	for (size_t i = 0; i < sizeof(bytes); i++)
		bytes[i] = (uint8_t)rng_below(&rng, 256);
	snprintf(tables, sizeof(tables), "%s", scratch_path("tables"));
	conf.tables = tables;
	for (enum sha256_path path = 0; path < SHA256_PATHS; path++) {
		if (!sha256_use(path))
			continue;
		bed = (struct bed){};
		while (bed.count < FILES_MAX) {
			uint64_t size = some_size();
			struct file *f = add_file(size, bytes + rng_below(&rng, MIB / 2));
			f->age = rng_below(&rng, 2);
			f->is_remote = rng_below(&rng, 16) == 0;
			if (size > 2 && rng_below(&rng, 3) == 0)
				f->mishap = rng_below(&rng, FAILS + 1);
		}
		hasher_run_here(&conf);
		assert_int_equal(bed.done, bed.count);
		for (size_t i = 0; i < bed.count; i++)
			check_result(&bed.files[i], tables);
	}
}

/* ---- Who shares the lanes ---- */

static void equal_files_fill_all_lanes(void **)
{
	add_files(SHA256_LANES_MAX + 1, MIB);
	hasher_run_here(&plain);
	assert_int_equal(bed.done, bed.count);
	assert_int_equal(bed.most_lanes, sha256_lanes_count());
}

static void a_low_limit_on_open_files_leaves_lanes_free(void **)
{
	struct rlimit before;
	int first_free = dup(STDERR_FILENO);

	close(first_free);
	add_files(SHA256_LANES_MAX, MIB);
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
	const struct rlimit low = {(rlim_t)first_free + 6, before.rlim_max};
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &low), 0);
	hasher_run_here(&plain);
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
	for (size_t i = 0; i < bed.count; i++)
		assert_int_equal(bed.files[i].result.bytes_read, MIB);
}

/* Gives the file while large ones fill the lanes. None of those may be read until it is done. */
static void goes_before_large_files(struct file *f, unsigned their_age)
{
	f->held_for = MIB;
	while (bed.count <= SHA256_LANES_MAX)
		add_file(8 * MIB, NULL)->age = their_age;
	hasher_run_here(&plain);
	assert_int_equal(bed.done, bed.count);
	assert_true(f->first_read <= f->held_for + 128 * KIB);
	assert_int_equal(f->last_read - f->first_read, f->size);
}

static void a_small_file_does_not_share_the_lanes_with_large_ones(void **)
{
	goes_before_large_files(add_file(300 * KIB, NULL), 0);
}

static void a_new_file_does_not_share_the_lanes_with_old_ones(void **)
{
	goes_before_large_files(add_file(4 * MIB, NULL), 1);
}

/* The file is large enough to last for the turns in which older files go first. */
static void a_table_gets_no_turn_while_another_file_waits(void **)
{
	struct file *f = add_file(160 * MIB, NULL);

	f->age = HASHER_AGES - 1;
	goes_before_large_files(f, HASHER_FOR_TABLE);
}

static void a_table_is_given_up_only_if_its_file_is_written_or_deleted(void **)
{
	static const enum mishap mishaps[] = {IS_LINKED, IS_WRITTEN, IS_DELETED};

	for (size_t i = 0; i < countof(mishaps); i++) {
		struct file *f = add_file(2 * MIB, NULL);
		f->age = HASHER_FOR_TABLE;
		f->mishap = mishaps[i];
		hasher_run_here(&plain);
		assert_int_equal(f->result.error, f->mishap == IS_LINKED ? 0 : EAGAIN);
	}
}

static void no_file_waits_in_a_lane_while_a_remote_file_is_read(void **)
{
	add_file(MIB, NULL);
	add_file(MIB, NULL)->is_remote = true;
	bed.files[1].held_for = MIB / 4;
	hasher_run_here(&plain);
	assert_int_equal(bed.done, bed.count);
	assert_int_equal(bed.most_lanes, 1);
}

static void a_remote_file_does_not_slow_a_smaller_file(void **)
{
	struct file *local = add_file(MIB, NULL);

	local->held_for = MIB;
	add_file(8 * MIB, NULL)->is_remote = true;
	hasher_run_here(&plain);
	assert_int_equal(local->last_read - local->first_read, local->size);
}

static void files_that_are_read_in_turn_are_read_ahead(void **)
{
	if (sha256_lanes_count() == 1)
		SKIP("this CPU has no lanes");
	add_files(2, 16 * MIB);
	bed.files[0].mishap = bed.files[1].mishap = FAILS;
	hasher_run_here(&plain);
	for (size_t i = 0; i < bed.count; i++)
		assert_in_range(bed.files[i].advised - bed.files[i].at, 4 * MIB, 8 * MIB);
}

static void all_files_together_are_read_ahead_by_a_sixteenth_of_the_memory(void **)
{
	bed.memory = 64 * MIB;
	add_files(2, 16 * MIB);
	bed.files[0].mishap = bed.files[1].mishap = FAILS;
	hasher_run_here(&plain);
	for (size_t i = 0; i < bed.count; i++)
		assert_true(bed.files[i].advised <= bed.files[i].at + 2 * MIB);
}

static void a_paused_table_does_not_keep_a_deleted_file_open(void **)
{
	struct file *old = add_file(64 * MIB, NULL), *new = add_file(32 * MIB, NULL);

	old->age = HASHER_FOR_TABLE;
	new->held_for = MIB;
	new->replaces = old;
	hasher_run_here(&plain);
	assert_int_equal(old->result.error, EAGAIN);
	assert_true(old->ended < new->size / 2);
}

static void no_file_waits_in_a_lane_while_another_disk_is_read(void **)
{
	add_files(2, MIB);
	bed.files[1].disk = 1;
	bed.files[1].held_for = MIB / 4;
	hasher_run_here(&plain);
	assert_int_equal(bed.done, bed.count);
	assert_int_equal(bed.most_lanes, 1);
}

static void a_file_is_not_read_if_its_table_cannot_be_saved(void **)
{
	struct file *known = add_file(2 * MIB, NULL), *new = add_file(2 * MIB, NULL);
	struct hasher_conf conf = plain;

	known->age = HASHER_FOR_TABLE;
	conf.tables = "/dev/null/tables";
	hasher_run_here(&conf);
	assert_int_equal(known->result.error, ENOSPC);
	assert_int_equal(new->result.error, 0);
	assert_int_equal(bed.read, new->size);
}

/* ---- Threads ---- */

static void *run_here(void *arg)
{
	hasher_run_here(&plain);
	return arg;
}

/* With glibc, ulimit -s also limits the stack of each thread. */
static void a_small_stack_is_enough(void **)
{
	pthread_attr_t small;
	pthread_t thread;

	add_files(SHA256_LANES_MAX, MIB);
	pthread_attr_init(&small);
	assert_int_equal(pthread_attr_setstacksize(&small, 256 * KIB), 0);
	assert_int_equal(pthread_attr_setguardsize(&small, MIB), 0);
	assert_int_equal(pthread_create(&thread, &small, run_here, NULL), 0);
	pthread_join(thread, NULL);
	pthread_attr_destroy(&small);
	assert_int_equal(bed.read, SHA256_LANES_MAX * MIB);
	assert_int_equal(bed.most_lanes, sha256_lanes_count());
}

static struct hasher *start_two_threads(void)
{
	struct hasher_conf conf = plain;

	conf.threads = bed.threads = 2;
	conf.as_is = true;
	struct hasher *h = hasher_new(&conf);
	assert_non_null(h);
	return h;
}

/* Waits until so many files are done, and both threads then go on with so many files each. */
static void wait_for_shares(size_t done_count, size_t each)
{
	uint64_t end_ms = test_real_ms() + HANG_MS;
	bool is_even = false;

	while (bed.done < done_count && test_real_ms() < end_ms)
		usleep(1000);
	bed.busy[0] = bed.busy[1] = 0;
	while (!is_even && test_real_ms() < end_ms) {
		usleep(1000);
		is_even = bed.busy[0] == each && bed.busy[1] == each;
	}
	assert_true(is_even);
}

static void two_threads_share_the_files_evenly(void **)
{
	add_files(MAX(sha256_lanes_count(), 2), ENDLESS);
	struct hasher *h = start_two_threads();
	wait_for_shares(0, bed.count / 2);
	hasher_join(h);
	assert_int_equal(bed.done, bed.count);
}

/* The first thread to start gets the first file. The other thread may take two files then. */
static void a_thread_that_has_finished_takes_over_a_file(void **)
{
	add_file(32 * MIB, NULL);
	add_files(2, ENDLESS);
	struct hasher *h = start_two_threads();
	wait_for_shares(1, 1);
	hasher_join(h);
}

static void threads_read_one_file_of_a_fuse_mount_at_a_time(void **)
{
	bed.fs_type = 0x65735546; /* FUSE */
	add_files(4, 16 * MIB);
	struct hasher *h = start_two_threads();
	WAIT_UNTIL(bed.done == bed.count);
	hasher_join(h);
	assert_in_range(bed.switches, 1, bed.count);
	for (size_t i = 0; i < bed.count; i++)
		assert_int_equal(bed.files[i].result.bytes_read, 16 * MIB);
}

static void no_thread_resumes_a_file_on_a_mount_that_another_thread_reads(void **)
{
	struct file *large = add_file(ENDLESS, NULL), *small = add_file(64 * MIB, NULL);

	large->is_remote = small->is_remote = true;
	large->mount = small->mount = 1;
	struct hasher *h = start_two_threads();
	WAIT_UNTIL(bed.done == 1);
	hasher_join(h);
	assert_in_range(bed.switches, 2, 3); /* to the large file, to the small one, and back */
}

static void each_thread_reads_one_file_of_another_network_mount(void **)
{
	bed.fs_type = NFS_SUPER_MAGIC;
	add_files(4, ENDLESS);
	struct hasher *h = start_two_threads();
	wait_for_shares(0, 1);
	assert_false(bed.files[2].is_given);
	hasher_join(h);
}

/* The one thread is blocked while it opens the first file. */
static void a_spare_thread_works_only_while_a_mount_hangs(void **)
{
	struct file *blocked = add_file(0, NULL), *other = add_file(ENDLESS, NULL);
	struct hasher_conf conf = plain;

	conf.threads = bed.threads = 1;
	blocked->is_blocked = true;
	blocked->mount = other->mount = 1;
	assert_int_equal(unlink(scratch_path(blocked->name)), 0);
	struct hasher *h = hasher_new(&conf);
	WAIT_UNTIL(blocked->is_given);
	hasher_set_hung_mounts(h, 1);
	WAIT_UNTIL(other->is_given && bed.seen == 1);
	hasher_set_hung_mounts(h, 0);
	blocked->is_blocked = false;
	WAIT_UNTIL(bed.seen == 2);
	hasher_join(h);
}

static void a_service_has_up_to_four_threads_at_low_priority(void **)
{
	static const struct {
		unsigned cpus, quota, threads;
	} cases[] = {{1, 64, 1}, {3, 64, 3}, {64, 64, 4}, {64, 2, 2}};

	for (size_t i = 0; i < countof(cases); i++) {
		bed = (struct bed){.cpus = cases[i].cpus, .quota = cases[i].quota};
		hasher_join(hasher_new(&plain));
		assert_int_equal(bed.lowered, cases[i].threads);
	}
}

static void a_cpu_quota_limits_the_cpus_of_all_callers(void **)
{
	bed = (struct bed){.cpus = 64, .quota = 6};
	assert_int_equal(hasher_cpus(), 6);
	bed = (struct bed){.cpus = 3, .quota = 6};
	assert_int_equal(hasher_cpus(), 3);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(
			each_path_agrees_with_nettle_whatever_happens_in_other_lanes, begin),
		cmocka_unit_test_setup(equal_files_fill_all_lanes, begin),
		cmocka_unit_test_setup(a_low_limit_on_open_files_leaves_lanes_free, begin),
		cmocka_unit_test_setup(
			a_small_file_does_not_share_the_lanes_with_large_ones, begin),
		cmocka_unit_test_setup(a_new_file_does_not_share_the_lanes_with_old_ones, begin),
		cmocka_unit_test_setup(a_table_gets_no_turn_while_another_file_waits, begin),
		cmocka_unit_test_setup(
			a_table_is_given_up_only_if_its_file_is_written_or_deleted, begin),
		cmocka_unit_test_setup(no_file_waits_in_a_lane_while_a_remote_file_is_read, begin),
		cmocka_unit_test_setup(a_remote_file_does_not_slow_a_smaller_file, begin),
		cmocka_unit_test_setup(files_that_are_read_in_turn_are_read_ahead, begin),
		cmocka_unit_test_setup(
			all_files_together_are_read_ahead_by_a_sixteenth_of_the_memory, begin),
		cmocka_unit_test_setup(a_paused_table_does_not_keep_a_deleted_file_open, begin),
		cmocka_unit_test_setup(no_file_waits_in_a_lane_while_another_disk_is_read, begin),
		cmocka_unit_test_setup(a_file_is_not_read_if_its_table_cannot_be_saved, begin),
		cmocka_unit_test_setup(a_small_stack_is_enough, begin),
		cmocka_unit_test_setup(two_threads_share_the_files_evenly, begin),
		cmocka_unit_test_setup(a_thread_that_has_finished_takes_over_a_file, begin),
		cmocka_unit_test_setup(threads_read_one_file_of_a_fuse_mount_at_a_time, begin),
		cmocka_unit_test_setup(
			no_thread_resumes_a_file_on_a_mount_that_another_thread_reads, begin),
		cmocka_unit_test_setup(each_thread_reads_one_file_of_another_network_mount, begin),
		cmocka_unit_test_setup(a_spare_thread_works_only_while_a_mount_hangs, begin),
		cmocka_unit_test(a_service_has_up_to_four_threads_at_low_priority),
		cmocka_unit_test(a_cpu_quota_limits_the_cpus_of_all_callers),
	};

	return cmocka_run_group_tests(tests, scratch_make, scratch_remove);
}
