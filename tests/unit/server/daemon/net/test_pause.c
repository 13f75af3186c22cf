/* SPDX-License-Identifier: BSD-2-Clause */
#include "daemon/net/pause.h"

#include "unit/unit.h"

#define MS      UINT64_C(1000)
#define START   (100000 * MS)
#define WALL_US (UINT64_C(1700000000000) * MS) /* at START */

static struct pause watch;

/* Of a datagram that was stamped and is read so many milliseconds after START. */
static struct arrival arrival(uint64_t stamped, uint64_t read)
{
	pause_note(&watch, START + read * MS);
	return pause_arrival(
		&watch, START + read * MS, WALL_US + stamped * MS, (read - stamped) * MS);
}

static void an_idle_worker_is_no_pause(void **)
{
	pause_init(&watch, START);
	for (uint64_t at = 200; at < 2000; at += 200) {
		assert_int_equal(arrival(at - 50, at).wall_us, 0);
		assert_false(pause_is_recent(&watch, START + at * MS));
	}
}

static void the_stamp_tells_how_long_it_waited(void **)
{
	pause_init(&watch, START);
	struct arrival a = arrival(1000, 4000);
	assert_int_equal(a.wall_us, WALL_US + 1000 * MS);
	assert_int_equal(a.waited_us, 3000 * MS);
}

static void stamps_at_the_end_of_a_pause_are_not_believed(void **)
{
	pause_init(&watch, START);
	struct arrival first = arrival(4000, 4000);
	assert_int_equal(first.wall_us, WALL_US);
	assert_int_equal(first.waited_us, 0);
	assert_int_equal(arrival(4100, 4100).wall_us, WALL_US + 100 * MS);
	assert_true(pause_is_recent(&watch, START + 4100 * MS));
	assert_int_equal(arrival(4250, 4250).wall_us, 0);
	assert_false(pause_is_recent(&watch, START + 4300 * MS));
}

static void only_a_guess_after_a_long_pause_is_vague(void **)
{
	pause_init(&watch, START);
	assert_false(arrival(4900, 4900).is_vague);
	assert_true(arrival(9800, 9900).is_vague);
	assert_false(arrival(6000, 9900).is_vague);
	assert_true(arrival(10100, 10100).is_vague);
	assert_false(arrival(10150, 10250).is_vague);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_idle_worker_is_no_pause),
		cmocka_unit_test(the_stamp_tells_how_long_it_waited),
		cmocka_unit_test(stamps_at_the_end_of_a_pause_are_not_believed),
		cmocka_unit_test(only_a_guess_after_a_long_pause_is_vague),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
