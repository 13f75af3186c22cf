/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/pace.h"
#include "unit/unit.h"

#define MB UINT64_C(1000000)

static void others_are_tried_while_much_is_left(void **)
{
	struct pace current = {}, others[2] = {};

	pace_note(&current, MB, 1000, 5000);
	assert_int_equal(pace_choose(&current, others, 2, MB, 2000, 5000), 2);
	assert_int_equal(pace_choose(&current, others, 2, 3 * MB, 2000, 5000), 0);
	others[0] = current;
	assert_int_equal(pace_choose(&current, others, 2, 3 * MB, 2000, 5000), 2);
	assert_int_equal(pace_choose(&current, others, 2, 5 * MB, 2000, 5000), 1);
}

static void it_goes_back_only_to_a_clearly_quicker_one(void **)
{
	struct pace current = {}, other = {};

	pace_note(&current, MB, 1000, 5000);
	pace_note(&other, 14 * MB / 10, 1000, 5000);
	assert_int_equal(pace_choose(&current, &other, 1, 100 * MB, 2000, 5000), 1);
	assert_int_equal(
		pace_choose(&current, &other, 1, 100 * MB, 2000, 5000 + PACE_MEMORY_MS), 0);
	pace_note(&other, MB, 500, 5000);
	assert_int_equal(pace_choose(&current, &other, 1, MB, 2000, 5000), 0);
	assert_int_equal(pace_choose(&current, &other, 1, 100 * MB, 2000, 5000), 0);
}

static void a_far_provider_has_to_be_worth_its_start(void **)
{
	struct pace current = {}, others[2] = {{.trip_ms = 80}, {.trip_ms = 80}};

	pace_note(&current, MB, 1000, 5000);
	assert_int_equal(pace_choose(&current, others, 2, 17 * MB, 2000, 5000), 2);
	assert_int_equal(pace_choose(&current, others, 2, 19 * MB, 2000, 5000), 0);
	others[1].trip_ms = 0;
	assert_int_equal(pace_choose(&current, others, 2, 3 * MB, 2000, 5000), 1);
	pace_note(&others[0], 2 * MB, 1000, 5000);
	assert_int_equal(pace_choose(&current, others, 1, 3 * MB, 2000, 5000), 1);
	assert_int_equal(pace_choose(&current, others, 1, 4 * MB, 2000, 5000), 0);
}

static void windows_may_finish_unless_they_come_sooner_from_elsewhere(void **)
{
	struct pace current = {}, next = {};

	pace_note(&current, MB, 1000, 5000);
	assert_in_range(pace_drain_ms(&current, &next, 20 * MB, 9 * MB, 5000), 9990, 10000);
	assert_int_equal(pace_drain_ms(&current, &next, 20 * MB, 11 * MB, 5000), 0);
	assert_int_equal(pace_drain_ms(&current, &next, 90 * MB, 9 * MB, 5000), 10000);
	assert_int_equal(pace_drain_ms(&(struct pace){}, &next, 20 * MB, MB, 5000), 0);
	pace_note(&next, 10 * MB, 1000, 5000);
	assert_in_range(pace_drain_ms(&current, &next, 20 * MB, MB, 5000), 1990, 2000);
	assert_int_equal(pace_drain_ms(&current, &next, 20 * MB, 3 * MB, 5000), 0);
}

static void a_slow_link_costs_one_change_a_minute(void **)
{
	struct pace link = {};

	assert_true(pace_gives_up(&link, 2000, 1000) && pace_gives_up(&link, 2000, 2000));
	assert_true(pace_gives_up(&link, 30000, 3000));
	assert_false(pace_gives_up(&link, 15000, 4000));
	assert_true(pace_gives_up(&link, 14000, 5000));
	assert_false(pace_gives_up(&link, 14000, 4999 + PACE_MEMORY_MS));
	assert_true(pace_gives_up(&link, 14000, 5000 + PACE_MEMORY_MS));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(others_are_tried_while_much_is_left),
		cmocka_unit_test(it_goes_back_only_to_a_clearly_quicker_one),
		cmocka_unit_test(a_far_provider_has_to_be_worth_its_start),
		cmocka_unit_test(windows_may_finish_unless_they_come_sooner_from_elsewhere),
		cmocka_unit_test(a_slow_link_costs_one_change_a_minute),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
