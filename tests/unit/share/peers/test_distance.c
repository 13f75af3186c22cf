/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/distance.h"
#include "unit/unit.h"

static struct ip machine(unsigned number)
{
	return (struct ip){{0xfd, [14] = (uint8_t)(number >> 8), (uint8_t)number}};
}

static void the_least_round_trip_is_kept_for_a_while(void **)
{
	const struct ip one = machine(0);

	test_clock_stop();
	assert_int_equal(distance_ms(&one), 0);
	distance_note(&one, 60000);
	assert_int_equal(distance_ms(&one), DISTANCE_MAX_MS);
	distance_note(&one, 80);
	test_clock_advance(DISTANCE_KEPT_MS / 2 * UINT64_C(1000));
	distance_note(&one, 200);
	assert_int_equal(distance_allowance_ms(&one), 240);
	test_clock_advance(DISTANCE_KEPT_MS / 2 * UINT64_C(1000));
	distance_note(&one, 200);
	assert_int_equal(distance_ms(&one), 200);
	test_clock_resume();
}

static void no_machine_gets_the_distance_of_another(void **)
{
	for (unsigned i = 1; i < 5000; i++) {
		const struct ip one = machine(i);
		assert_int_equal(distance_ms(&one), 0);
		distance_note(&one, i % 1000);
		assert_int_equal(distance_ms(&one), i % 1000);
	}
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_least_round_trip_is_kept_for_a_while),
		cmocka_unit_test(no_machine_gets_the_distance_of_another),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
