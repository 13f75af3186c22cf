/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>

#include "unit/scratch.h"
#include "base/sha256.h"
#include "directory.h"
#include "folder/hasher.h"

#define BIG (UINT64_C(32) << 20)

/* Gives the big file first, and the small ones only once that is being read. */
struct owner {
	pthread_mutex_t lock;
	int folder;
	unsigned given;
	const char *done[4];
	struct hash_result results[4];
	unsigned count;
	_Atomic(bool) is_back; /* the mount of the big file */
};

static const char *const names[] = {"big", "none", "fifo", "small"};

static int make_files(void **state)
{
	if (scratch_make(state) != 0)
		return -1;
	scratch_write("big", "", 0600);
	scratch_write("small", "small", 0600);
	if (truncate(scratch_path("big"), (off_t)BIG) != 0)
		return -1;
	return mkfifo(scratch_path("fifo"), 0600);
}

static bool next(void *arg, const struct hash_query *query, struct hash_job *job)
{
	struct owner *o = arg;
	bool found;

	pthread_mutex_lock(&o->lock);
	found = o->given < countof(names) && (o->given == 0 || query->below[0] != UINT64_MAX);
	if (found) {
		*job = (struct hash_job){
			.file = (void *)(uintptr_t)names[o->given], .folder = o->folder};
		strcpy(job->path, names[o->given++]);
	}
	pthread_mutex_unlock(&o->lock);
	return found;
}

static void done(void *arg, const struct hash_result *result)
{
	struct owner *o = arg;

	pthread_mutex_lock(&o->lock);
	o->results[o->count++] = *result;
	pthread_mutex_unlock(&o->lock);
}

static unsigned wait_for(struct owner *o, unsigned wanted)
{
	unsigned count = 0;

	for (int i = 0; i < 60000 && count < wanted; i++) {
		usleep(1000);
		pthread_mutex_lock(&o->lock);
		count = o->count;
		pthread_mutex_unlock(&o->lock);
	}
	return count;
}

static void small_files_go_before_the_rest_of_a_big_one(void **)
{
	struct owner o = {.lock = PTHREAD_MUTEX_INITIALIZER};
	const struct hasher_conf conf = {.next = next, .done = done, .arg = &o, .threads = 1};
	uint8_t sha256[32];

	o.folder = open(scratch, O_DIRECTORY | O_RDONLY | O_CLOEXEC);
	struct hasher *h = hasher_new(&conf);
	assert_non_null(h);
	assert_int_equal(wait_for(&o, countof(names)), countof(names));
	hasher_free(h);
	assert_string_equal(o.results[2].file, "small");
	sha256_of("small", sha256);
	assert_memory_equal(o.results[2].sha256, sha256, sizeof(sha256));
	assert_int_equal(o.results[0].error, ENOENT);
	assert_int_equal(o.results[1].error, ENOENT);
	assert_string_equal(o.results[3].file, "big");
	assert_int_equal(o.results[3].error, 0);
	assert_int_equal(o.results[3].size, BIG);
	close(o.folder);
}

static bool is_hung(void *arg, const void *file, unsigned)
{
	const struct owner *o = arg;

	return file == names[0] && !o->is_back;
}

/* Gives a file only to a thread that has nothing to resume. */
static bool next_if_idle(void *arg, const struct hash_query *query, struct hash_job *job)
{
	return query->below[0] == UINT64_MAX && next(arg, &(struct hash_query){}, job);
}

static void a_file_on_a_hung_mount_stays_paused(void **)
{
	struct owner o = {.lock = PTHREAD_MUTEX_INITIALIZER};
	const struct hasher_conf conf = {
		.next = next_if_idle, .is_hung = is_hung, .done = done, .arg = &o, .threads = 1};

	o.folder = open(scratch, O_DIRECTORY | O_RDONLY | O_CLOEXEC);
	struct hasher *h = hasher_new(&conf);
	assert_non_null(h);
	assert_int_equal(wait_for(&o, countof(names) - 1), countof(names) - 1);
	o.is_back = true;
	hasher_wake(h);
	assert_int_equal(wait_for(&o, countof(names)), countof(names));
	hasher_free(h);
	assert_string_equal(o.results[3].file, "big");
	assert_int_equal(o.results[3].error, 0);
	close(o.folder);
}

/* It would take an hour to read. */
static void a_file_that_changes_is_not_read_to_the_end(void **)
{
	struct owner o = {.lock = PTHREAD_MUTEX_INITIALIZER};
	const struct hasher_conf conf = {.next = next, .done = done, .arg = &o, .threads = 1};

	assert_int_equal(truncate(scratch_path("big"), (off_t)(BIG << 15)), 0);
	o.folder = open(scratch, O_DIRECTORY | O_RDONLY | O_CLOEXEC);
	struct hasher *h = hasher_new(&conf);
	assert_non_null(h);
	assert_int_equal(wait_for(&o, countof(names) - 1), countof(names) - 1);
	assert_int_equal(truncate(scratch_path("big"), (off_t)(BIG << 14)), 0);
	assert_int_equal(wait_for(&o, countof(names)), countof(names));
	assert_string_equal(o.results[3].file, "big");
	assert_int_equal(o.results[3].error, EAGAIN);
	hasher_free(h);
	close(o.folder);
}

static void a_big_file_does_not_hold_up_the_end(void **)
{
	struct owner o = {.lock = PTHREAD_MUTEX_INITIALIZER};
	const struct hasher_conf conf = {.next = next, .done = done, .arg = &o, .threads = 1};

	assert_int_equal(truncate(scratch_path("big"), (off_t)(BIG << 15)), 0);
	o.folder = open(scratch, O_DIRECTORY | O_RDONLY | O_CLOEXEC);
	struct hasher *h = hasher_new(&conf);
	assert_non_null(h);
	hasher_free(h);
	close(o.folder);
}

static void only_the_whole_file_is_confirmed(void **)
{
	uint8_t sha256[32];
	struct sha256_ctx hash;

	sha256_init(&hash);
	sha256_update(&hash, 5, (const uint8_t *)"small");
	sha256_result(&hash, sha256);
	int fd = open(scratch_path("small"), O_RDONLY | O_CLOEXEC);
	assert_true(hasher_confirms(fd, 5, sha256));
	assert_false(hasher_confirms(fd, 4, sha256));
	assert_false(hasher_confirms(fd, 6, sha256));
	sha256[31] ^= 1;
	assert_false(hasher_confirms(fd, 5, sha256));
	close(fd);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(small_files_go_before_the_rest_of_a_big_one),
		cmocka_unit_test(a_file_on_a_hung_mount_stays_paused),
		cmocka_unit_test(a_file_that_changes_is_not_read_to_the_end),
		cmocka_unit_test(only_the_whole_file_is_confirmed),
		cmocka_unit_test(a_big_file_does_not_hold_up_the_end),
	};

	return cmocka_run_group_tests(tests, make_files, scratch_remove);
}
