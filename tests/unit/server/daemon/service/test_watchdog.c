/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "daemon/log/log.h"
#include "daemon/service/watchdog.h"

#include "../lab.h"

#define PERIOD_US 400000 /* of virtual time, like all times here */
#define STEP_US   5000

/* Stands for a thread: it ticks at each step of the time, unless it hangs. */
static struct fake {
	struct heartbeat heartbeat;
	bool hangs;
} fakes[2];

static struct lab lab;
static bool must_settle; /* the workers have not had their time in this round of the watchdog */

static sd_event *event;
static unsigned fed;

static void feed(void *owner)
{
	*(unsigned *)owner += 1;
	must_settle = true;
}

static int open_event(void **)
{
	fed = 0;
	memset(fakes, 0, sizeof(fakes));
	memset(&lab, 0, sizeof(lab));
	log_set_level(LOG_LEVEL_ERROR);
	return sd_event_new(&event) < 0 || sodium_init() < 0;
}

static int close_event(void **)
{
	event = sd_event_unref(event);
	return 0;
}

/* The time stands still until each worker that runs has ticked and answered. */
static void settle(void)
{
	uint64_t before[LAB_WORKERS_MAX] = {};

	for (size_t i = 0; i < lab.count; i++)
		if (lab.workers[i])
			before[i] = heartbeat_count(worker_heartbeat(lab.workers[i]));
	for (size_t i = 0; i < lab.count; i++) {
		if (!lab.workers[i])
			continue;
		WAIT_UNTIL(heartbeat_count(worker_heartbeat(lab.workers[i])) != before[i] &&
			   !probes_ignored(lab.probes, i));
	}
	must_settle = false;
}

/* Runs the main thread's loop for some time. */
static void run_us(uint64_t us)
{
	for (uint64_t passed_us = 0; passed_us < us; passed_us += STEP_US) {
		if (must_settle)
			settle();
		for (size_t i = 0; i < countof(fakes); i++)
			if (!fakes[i].hangs)
				heartbeat_tick(&fakes[i].heartbeat);
		test_clock_advance(STEP_US);
		assert_true(sd_event_run(event, 0) >= 0);
	}
}

/* Runs the loop until the watchdog was fed again, for ten periods at most. */
static bool is_fed(void)
{
	unsigned before = fed;

	for (int i = 0; i < 100 && fed == before; i++)
		run_us(PERIOD_US / 10);
	return fed > before;
}

/* How many times the log has this event. fields is that of the last one, which names the thread. */
static int told(uint64_t since, enum log_event which, char fields[static LOG_RING_FIELD_MAX])
{
	struct log_line l;
	uint64_t lost;
	int n = 0;

	fields[0] = '\0';
	while (log_read(&since, LOG_LEVEL_DEBUG, &l, &lost))
		if (l.event == (int)which) {
			strcpy(fields, l.fields);
			n++;
		}
	return n;
}

static void threads_that_move_are_fed(void **)
{
	uint64_t since = log_newest();
	char fields[LOG_RING_FIELD_MAX];

	const struct watched watched[] = {
		{"worker-0", &fakes[0].heartbeat, -1}, {"warden", &fakes[1].heartbeat, -1}};
	struct watchdog *w = watchdog_new(event, PERIOD_US, watched, 2, NULL, feed, &fed);
	assert_non_null(w);
	run_us(3 * PERIOD_US);
	/* Once in each round. */
	assert_in_range(fed, 3 * WATCHDOG_ROUNDS - 1, 3 * WATCHDOG_ROUNDS + 1);
	assert_int_equal(told(since, LOG_EVENT_THREAD_STUCK, fields), 0);
	watchdog_free(w);
	fed = 0;
	run_us(PERIOD_US / 2);
	assert_int_equal(fed, 0);
}

static void one_that_hangs_is_told_and_not_fed(void **)
{
	uint64_t since = log_newest();
	char fields[LOG_RING_FIELD_MAX];

	const struct watched watched[] = {
		{"worker-0", &fakes[0].heartbeat, -1}, {"warden", &fakes[1].heartbeat, -1}};
	struct watchdog *w = watchdog_new(event, PERIOD_US, watched, 2, NULL, feed, &fed);
	assert_true(is_fed());
	fakes[1].hangs = true;
	unsigned before = fed;
	run_us(3 * PERIOD_US);
	/* The thread may have ticked in the round that was under way, and once more in the next
	 * one. */
	assert_in_range(fed, before, before + 2);
	assert_int_equal(told(since, LOG_EVENT_THREAD_STUCK, fields), 1);
	assert_string_equal(fields, "DHT_THREAD=warden\n");
	assert_int_equal(told(since, LOG_EVENT_THREAD_BACK, fields), 0);

	fakes[1].hangs = false;
	assert_true(is_fed());
	assert_int_equal(told(since, LOG_EVENT_THREAD_STUCK, fields), 1);
	assert_int_equal(told(since, LOG_EVENT_THREAD_BACK, fields), 1);
	assert_string_equal(fields, "DHT_THREAD=warden\n");
	watchdog_free(w);
}

/* The excuse ends at the time that the thread has named. */
static void one_that_is_excused_is_fed(void **)
{
	const struct watched watched = {"warden", &fakes[0].heartbeat, -1};
	struct watchdog *w = watchdog_new(event, PERIOD_US, &watched, 1, NULL, feed, &fed);
	fakes[0].hangs = true;
	uint64_t until_us = clock_monotonic_us() + 3 * PERIOD_US;
	heartbeat_excuse(&fakes[0].heartbeat, until_us);
	while (clock_monotonic_us() < until_us - PERIOD_US)
		assert_true(is_fed());
	while (clock_monotonic_us() < until_us)
		run_us(PERIOD_US / 10);
	unsigned before = fed;
	run_us(2 * PERIOD_US);
	assert_int_equal(fed, before);
	watchdog_free(w);
}

static void without_a_period_it_does_nothing(void **)
{
	struct heartbeat heartbeat = {};
	const struct watched watched = {"warden", &heartbeat, -1};
	struct watchdog *w = watchdog_new(event, 0, &watched, 1, NULL, feed, &fed);

	assert_non_null(w);
	run_us(PERIOD_US / 2);
	assert_int_equal(fed, 0);
	watchdog_free(w);
	watchdog_free(NULL);
}

static void the_period_is_systemds(void **)
{
	char pid[24];

	unsetenv("WATCHDOG_USEC");
	assert_int_equal(watchdog_period_us(), 0);
	setenv("WATCHDOG_USEC", "3000000", 1);
	snprintf(pid, sizeof(pid), "%ld", (long)getpid());
	setenv("WATCHDOG_PID", pid, 1);
	assert_int_equal(watchdog_period_us(), 3000000);
	setenv("WATCHDOG_PID", "1", 1);
	assert_int_equal(watchdog_period_us(), 0);
	unsetenv("WATCHDOG_USEC");
	unsetenv("WATCHDOG_PID");
}

static struct watchdog *watch_workers(struct fake *missing)
{
	struct watched watched[LAB_WORKERS_MAX];

	for (size_t i = 0; i < lab.count; i++)
		watched[i] = (struct watched){"worker",
			lab.workers[i] ? worker_heartbeat(lab.workers[i]) : &missing->heartbeat,
			(int)i};
	struct watchdog *w = watchdog_new(
		event, PERIOD_US, watched, lab.count, lab.probes, feed, &fed);
	assert_non_null(w);
	must_settle = true;
	return w;
}

static void workers_that_answer_are_fed(size_t count, size_t allow_count)
{
	lab_open(&lab, "127.0.0.1", count);
	lab_add_probes(&lab);
	lab.policy.allow_count = allow_count;
	lab_start_all(&lab);
	struct watchdog *w = watch_workers(NULL);
	for (int i = 0; i < 5; i++)
		assert_true(is_fed());
	assert_in_range(lab_counter(&lab, STATS_PROBES), 5 * count, 100000);
	watchdog_free(w);
	lab_close(&lab);
}

static void two_workers_are_fed(void **)
{
	workers_that_answer_are_fed(2, 1);
}

static void eight_workers_are_fed(void **)
{
	workers_that_answer_are_fed(8, 1);
}

static void a_policy_that_excludes_us_is_fed(void **)
{
	workers_that_answer_are_fed(2, 0);
}

/* The worker's thread still ticks, but does not read its socket. */
static void a_worker_that_does_not_answer_is_not_fed(void **)
{
	uint64_t since = log_newest();
	char fields[LOG_RING_FIELD_MAX];

	lab_open(&lab, "127.0.0.1", 2);
	lab_add_probes(&lab);
	lab.probes->sockets[0] = lab.sockets[0].fd;
	lab_start(&lab, 1);
	struct watchdog *w = watch_workers(&fakes[0]);
	run_us(2 * PERIOD_US);
	/* By chance all probes of the first round may have gone to the other. */
	assert_in_range(fed, 0, 1);
	assert_int_equal(told(since, LOG_EVENT_THREAD_STUCK, fields), 1);
	lab_start(&lab, 0);
	must_settle = true;
	assert_true(is_fed());
	assert_int_equal(told(since, LOG_EVENT_THREAD_BACK, fields), 1);
	watchdog_free(w);
	lab_close(&lab);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, open_event, close_event)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(threads_that_move_are_fed),
		TEST(one_that_hangs_is_told_and_not_fed),
		TEST(one_that_is_excused_is_fed),
		TEST(without_a_period_it_does_nothing),
		TEST(the_period_is_systemds),
		TEST(two_workers_are_fed),
		TEST(eight_workers_are_fed),
		TEST(a_policy_that_excludes_us_is_fed),
		TEST(a_worker_that_does_not_answer_is_not_fed),
	};

	test_clock_stop();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
