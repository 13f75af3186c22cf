/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "sys/accounts.h"

#include "unit/unit.h"

#define QUESTIONS 256
#define STALE_S   6
#define CALM_S    61 /* after this time, a slow lookup no longer shortens the waits */

/* The database. It has each group whose name begins with 'g', and the user 1000 is in all. */
static _Atomic(gid_t) any_gid;
static _Atomic(bool) is_silent;
static _Atomic(unsigned) lookups;
static _Atomic(time_t) skipped_s;

gid_t __wrap_group_find(const char *name);
bool __wrap_local_user_is_in(uid_t uid, gid_t group);
int __wrap_clock_gettime(clockid_t clock, struct timespec *t);
int __wrap_pthread_cond_timedwait(pthread_cond_t *c, pthread_mutex_t *m, const struct timespec *t);

static void ask_database(void)
{
	lookups++;
	while (is_silent)
		poll(NULL, 0, 20);
}

gid_t __wrap_group_find(const char *name)
{
	ask_database();
	return name[0] == 'g' ? any_gid : (gid_t)-1;
}

bool __wrap_local_user_is_in(uid_t uid, gid_t)
{
	ask_database();
	return uid == 1000;
}

/* Time passes only when the test says so, or while somebody waits for a silent database. */
int __wrap_clock_gettime(clockid_t, struct timespec *t)
{
	*t = (struct timespec){.tv_sec = 1000 + skipped_s};
	return 0;
}

int __wrap_pthread_cond_timedwait(pthread_cond_t *c, pthread_mutex_t *m, const struct timespec *t)
{
	if (!is_silent)
		return pthread_cond_wait(c, m);
	skipped_s = t->tv_sec - 1000;
	return ETIMEDOUT;
}

static int begin(void **)
{
	alarm(HANG_S);
	is_silent = false;
	any_gid = 7;
	skipped_s += CALM_S;
	lookups = 0;
	return 0;
}

static void await_lookups(unsigned count)
{
	while (lookups < count)
		poll(NULL, 0, 1);
}

static void an_answer_is_reused_for_some_seconds(void **)
{
	assert_int_equal(accounts_group("g1", ACCOUNTS_WAIT), 7);
	any_gid = 8;
	assert_int_equal(accounts_group("g1", ACCOUNTS_WAIT), 7);
	skipped_s += STALE_S;
	assert_int_equal(accounts_group("g1", ACCOUNTS_WAIT), 8);
	assert_int_equal(accounts_group("none", ACCOUNTS_WAIT), ACCOUNTS_NONE);
	assert_int_equal(accounts_user("4711", ACCOUNTS_WAIT), 4711);
	assert_true(accounts_is_member(1000, 7));
	assert_false(accounts_is_member(1001, 7));
	assert_false(accounts_is_member(1000, ACCOUNTS_SILENT));
}

static void an_outage_costs_one_wait_and_the_last_answers_hold(void **)
{
	assert_true(accounts_is_member(1000, 2));
	skipped_s += STALE_S;
	time_t began_s = skipped_s;
	is_silent = true;
	assert_int_equal(accounts_group("g2", ACCOUNTS_POLL), ACCOUNTS_SILENT);
	assert_int_equal(skipped_s, began_s);
	assert_true(accounts_is_member(1000, 2));
	assert_false(accounts_is_member(1000, 3));
	assert_int_equal(accounts_group("g2", ACCOUNTS_WAIT), ACCOUNTS_SILENT);
	assert_int_equal(skipped_s, began_s + 2);
	await_lookups(4);
	skipped_s += STALE_S;
	assert_int_equal(accounts_group("g2", ACCOUNTS_WAIT), ACCOUNTS_SILENT);
	is_silent = false;
	assert_int_equal(accounts_group("g2", ACCOUNTS_WAIT), 7);
	assert_true(accounts_is_member(1000, 2));
	assert_true(accounts_is_member(1000, 3));
}

static void hanging_threads_are_limited(void **)
{
	char name[16];

	is_silent = true;
	for (int i = 0; i < 2 * QUESTIONS; i++) {
		snprintf(name, sizeof(name), "g-%d", i / 2 * 2);
		assert_int_equal(accounts_group(name, ACCOUNTS_WAIT), ACCOUNTS_SILENT);
	}
	await_lookups(QUESTIONS);
	assert_int_equal(accounts_group("g-further", ACCOUNTS_WAIT), ACCOUNTS_SILENT);
	is_silent = false;
	while (accounts_group("g-further", ACCOUNTS_WAIT) != 7)
		poll(NULL, 0, 1);
	assert_int_equal(lookups, QUESTIONS + 1);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(an_answer_is_reused_for_some_seconds, begin),
		cmocka_unit_test_setup(an_outage_costs_one_wait_and_the_last_answers_hold, begin),
		cmocka_unit_test_setup(hanging_threads_are_limited, begin),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
