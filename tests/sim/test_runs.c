/* SPDX-License-Identifier: BSD-2-Clause */
/* A seed always gives the same run, also with a spy; another seed gives another run. */
#include "run.h"

#include "unit/unit.h"

#define UNTIL ((uint64_t)test_size(10, 45) * SIM_SECOND)

static struct outcome run(uint64_t seed, bool spies)
{
	struct plan_options options = {.seed = seed, .until_us = UNTIL, .spies = spies};
	struct outcome out;

	run_here(&options, false, &out);
	return out;
}

static void twice_the_same(void **)
{
	for (uint64_t seed = 1; seed <= (uint64_t)test_size(1, 3); seed++) {
		struct outcome one = run(seed, false), two = run(seed, true), other;
		assert_int_equal(one.trace, two.trace);
		assert_memory_equal(one.tally, two.tally, sizeof(one.tally));
		assert_true(one.tally[TALLY_DELIVERED] > 100 && one.tally[TALLY_REQUESTS] > 0);
		other = run(seed + 1000, false);
		assert_int_not_equal(one.trace, other.trace);
	}
}

static void apart_as_here(void **)
{
	const uint64_t seed = (uint64_t)test_size(1, 3);
	struct plan_options options = {.seed = seed, .until_us = UNTIL};
	struct outcome here = run(seed, false), apart;

	run_apart(&options, &apart);
	assert_int_equal(here.trace, apart.trace);
	assert_int_equal(here.failure.failed, apart.failure.failed);
}

static bool remember(void *to, const struct outcome *out)
{
	uint64_t *traces = to;

	traces[out->options.seed - 1] = out->trace;
	return true;
}

static void many(void **)
{
	struct plan_options options = {.until_us = UNTIL};
	uint64_t traces[3] = {}, seeds = (uint64_t)test_size(2, 3);

	run_many(&options, 1, seeds, 2, remember, traces);
	for (uint64_t seed = 1; seed <= seeds; seed++)
		assert_int_equal(traces[seed - 1], run(seed, false).trace);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(twice_the_same),
		cmocka_unit_test(apart_as_here),
		cmocka_unit_test(many),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
