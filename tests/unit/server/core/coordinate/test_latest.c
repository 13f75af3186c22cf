/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/coordinate/latest.h"

#include "base/rng.h"

#include "unit/unit.h"

static void the_last_one_counts(void **)
{
	struct latest *l = latest_new();

	assert_int_equal(latest_get(l, 7), 0);
	latest_set(l, 7, 200);
	latest_set(l, 7, 100);
	assert_int_equal(latest_get(l, 7), 100);
	assert_int_equal(latest_get(l, 7 + LATEST_SLOTS), 0);
	latest_free(l);
}

static void the_oldest_are_evicted(void **)
{
	const uint64_t count = 8 * (uint64_t)LATEST_SLOTS;
	struct latest *l = latest_new();

	for (uint64_t i = 1; i <= count; i++)
		latest_set(l, rng_mix(i), i);
	for (uint64_t i = 1; i <= 1000; i++) {
		assert_int_equal(latest_get(l, rng_mix(i)), 0);
		assert_int_equal(latest_get(l, rng_mix(count - i)), count - i);
	}
	latest_free(l);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_last_one_counts),
		cmocka_unit_test(the_oldest_are_evicted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
