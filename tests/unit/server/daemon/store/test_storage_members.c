/* SPDX-License-Identifier: BSD-2-Clause */
/* The storage thread also keeps the list of members, in a file beside the records. */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "daemon/store/membersfile.h"
#include "daemon/store/now.h"
#include "daemon/store/storage.h"

#include "../own_folder.h"

#define WAIT_US (HANG_MS * UINT64_C(1000))

static const struct policy policy = {
	.name = "",
	.ttl_s = 1800,
	.want_ttl_s = 600,
	.max_ttl_s = 86400,
	.limits = {.grave_ms = UINT64_C(86400000)},
	.max_datagram = MSG_DATAGRAM_DEFAULT,
};

static struct server *server;

/* The interval is an hour, so the thread only writes when it is asked to. */
static struct storage *start(bool sync_mode)
{
	static const struct server_seed seed = {.random = 7};
	const struct storage_conf conf = {.folder = folder.path,
		.cluster = "blue",
		.interval_ms = 3600000,
		.threads = 1,
		.sync_mode = sync_mode};
	struct now now = clock_now();
	struct storage *st;

	server = server_new(&policy, &seed, 1, &now);
	assert_non_null(server);
	assert_int_equal(storage_new(&st, server, &conf), 0);
	assert_non_null(st);
	return st;
}

static void stop(struct storage *st)
{
	assert_true(storage_stop(st, HANG_MS));
	storage_free(st);
	server_free(server);
}

static void keep(struct storage *st, const char *text)
{
	storage_keep_members(st, (const uint8_t *)text, strlen(text));
}

static void has(struct storage *st, const char *text)
{
	uint8_t got[64];

	assert_int_equal(storage_members(st, got, sizeof(got)), strlen(text));
	assert_memory_equal(got, text, strlen(text));
}

static void rest(void)
{
	nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
}

static bool file_has(const char *text)
{
	uint8_t got[MEMBERSFILE_MAX];
	struct statefile_found found;

	return membersfile_read(folder.path, "blue", got, &found) == strlen(text) &&
	       memcmp(got, text, strlen(text)) == 0;
}

static void a_stop_writes_them(void **)
{
	struct storage *st = start(false);
	struct stat first, second;

	has(st, "");
	keep(st, "a and b");
	keep(st, "a, b and c");
	stop(st);
	assert_true(file_has("a, b and c"));
	assert_int_equal(stat(folder_path(&folder, "members"), &first), 0);
	/* The same list again does not rewrite the file. */
	st = start(false);
	has(st, "a, b and c");
	assert_int_equal(storage_members(st, (uint8_t[4]){}, 4), 0);
	keep(st, "a, b and c");
	stop(st);
	assert_int_equal(stat(folder_path(&folder, "members"), &second), 0);
	assert_int_equal(first.st_ino, second.st_ino);
	assert_int_equal(first.st_mtim.tv_nsec, second.st_mtim.tv_nsec);
	/* A server that reports no list leaves the file as it is. */
	stop(start(false));
	assert_true(file_has("a, b and c"));
	st = start(false);
	keep(st, "a");
	stop(st);
	assert_true(file_has("a"));
}

static void wait_until_file_has(const char *text)
{
	for (uint64_t end_us = clock_monotonic_us() + WAIT_US; !file_has(text); rest())
		assert_true(clock_monotonic_us() < end_us);
}

/* The round after a start may write one list. After that no round is due for an hour. */
static void they_do_not_wait_for_the_interval(void **)
{
	for (int is_sync = 0; is_sync < 2; is_sync++) {
		struct storage *st = start(is_sync);
		keep(st, "a");
		wait_until_file_has("a");
		keep(st, "a and b");
		wait_until_file_has("a and b");
		stop(st);
	}
}

/* The status reports this like any other trouble, until it is mended. */
static void a_folder_in_its_place(void **)
{
	struct storage *st = start(true);
	struct storage_state s;
	uint64_t end_us = clock_monotonic_us() + WAIT_US;

	assert_int_equal(mkdir(folder_path(&folder, "members"), 0700), 0);
	keep(st, "a and b");
	do {
		rest();
		storage_state(st, &s);
		assert_true(clock_monotonic_us() < end_us);
	} while (!s.why[0]);
	assert_non_null(strstr(s.why, "/members: Is a directory"));
	assert_int_equal(rmdir(folder_path(&folder, "members")), 0);
	for (; s.why[0]; rest()) {
		storage_state(st, &s);
		assert_true(clock_monotonic_us() < end_us);
	}
	assert_true(file_has("a and b"));
	stop(st);
}

static void what_cannot_be_used_hinders_no_start(void **)
{
	folder_write(&folder, "members", "something else", 0600);
	struct storage *st = start(false);
	struct storage_state s;
	storage_state(st, &s);
	has(st, "");
	assert_string_equal(s.aside, "members.aside-1: it is damaged");
	assert_string_equal(s.why, "");
	keep(st, "a and b");
	stop(st);
	assert_true(file_has("a and b"));
}

/* The folder becomes usable only when the server runs already. */
static void a_late_folder_has_its_list(void **)
{
	struct statefile_found found;
	uint64_t end_us = clock_monotonic_us() + WAIT_US;

	assert_int_equal(membersfile_write(folder.path, "blue", (const uint8_t *)"a and b", 7), 0);
	struct statefile *other = statefile_open(folder.path, "blue", "", &found);
	assert_non_null(other);
	struct storage *st = start(false);
	assert_false(storage_has_read_members(st));
	has(st, "");
	statefile_close(other);
	for (; !storage_has_read_members(st); rest())
		assert_true(clock_monotonic_us() < end_us);
	has(st, "a and b");
	stop(st);
	assert_true(file_has("a and b"));
}

/* Records are not stored, so those of an earlier start are set aside. */
static void mode_off_has_them_too(void **)
{
	struct storage_conf conf = {.folder = folder.path, .cluster = "blue", .off = true};
	struct storage *st, *second;

	folder_write(&folder, "state", "records", 0600);
	assert_int_equal(storage_new(&st, NULL, &conf), 0);
	assert_int_equal(access(folder_path(&folder, "state"), F_OK), -1);
	assert_int_equal(access(folder_path(&folder, "state.aside-1"), F_OK), 0);
	has(st, "");
	keep(st, "a and b");
	wait_until_file_has("a and b");
	/* The folder is one server's. */
	assert_int_equal(storage_new(&second, NULL, &conf), 0);
	assert_null(second);
	keep(st, "a");
	assert_true(storage_stop(st, HANG_MS));
	storage_free(st);
	assert_int_equal(storage_new(&st, NULL, &conf), 0);
	has(st, "a");
	assert_true(storage_stop(st, HANG_MS));
	storage_free(st);
	conf.folder = "/dev/null/none";
	assert_int_equal(storage_new(&st, NULL, &conf), 0);
	assert_null(st);
}

static void without_a_disk(void **)
{
	keep(NULL, "a and b");
	has(NULL, "");
	assert_true(storage_has_read_members(NULL));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_stop_writes_them, make_folder, remove_folder),
		cmocka_unit_test_setup_teardown(
			they_do_not_wait_for_the_interval, make_folder, remove_folder),
		cmocka_unit_test_setup_teardown(a_folder_in_its_place, make_folder, remove_folder),
		cmocka_unit_test_setup_teardown(
			what_cannot_be_used_hinders_no_start, make_folder, remove_folder),
		cmocka_unit_test_setup_teardown(
			a_late_folder_has_its_list, make_folder, remove_folder),
		cmocka_unit_test_setup_teardown(mode_off_has_them_too, make_folder, remove_folder),
		cmocka_unit_test(without_a_disk),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
