/* SPDX-License-Identifier: BSD-2-Clause */
#include "daemon/net/latency.h"

#include "unit/unit.h"

static struct latency_sum sum_of(const struct latency *l)
{
	struct latency_sum sum = {};

	latency_add(&sum, l);
	return sum;
}

/* Notes one answer that took so long, and gives the bucket it went to. */
static size_t bucket_for(uint32_t us)
{
	struct latency l = {};
	struct outgoing one = {.flow = {.came_us = 1000}};

	latency_note(&l, &one, 1, UINT64_C(1000) + us);
	struct latency_sum sum = sum_of(&l);
	assert_int_equal(sum.count, 1);
	assert_int_equal(sum.sum_us, us);
	for (size_t i = 0; i < LATENCY_BUCKETS; i++)
		if (sum.buckets[i])
			return i;
	return LATENCY_BUCKETS;
}

static void bounds_belong_to_their_buckets(void **)
{
	assert_int_equal(latency_bound_us(0), 8);
	assert_int_equal(bucket_for(0), 0);
	for (size_t i = 0; i < LATENCY_BUCKETS - 1; i++) {
		uint32_t bound = (uint32_t)latency_bound_us(i);
		assert_int_equal(bucket_for(bound), i);
		assert_int_equal(bucket_for(bound + 1), i + 1);
	}
	assert_int_equal(latency_bound_us(LATENCY_BUCKETS - 2), 4194304);
	assert_true(latency_bound_us(LATENCY_BUCKETS - 1) == UINT64_MAX);
	assert_int_equal(bucket_for(UINT32_MAX), LATENCY_BUCKETS - 1);
}

static void only_answers_count(void **)
{
	struct latency l = {};
	struct outgoing sent[] = {
		{.flow = {.came_us = 0}}, {.flow = {.came_us = 50}}, {.flow = {.came_us = 70}}};

	latency_note(&l, sent, 3, 100);
	assert_int_equal(sum_of(&l).count, 2);
	assert_int_equal(sum_of(&l).sum_us, 80);
}

/* came_us has 32 bits, which are full after 71 minutes. */
static void the_clock_may_wrap(void **)
{
	struct latency l = {};
	struct outgoing one = {.flow = {.came_us = UINT32_MAX - 9}};

	latency_note(&l, &one, 1, (UINT64_C(7) << 32) + 10);
	assert_int_equal(sum_of(&l).sum_us, 20);
}

static void workers_are_added_up(void **)
{
	struct latency a = {}, b = {};
	struct outgoing one = {.flow = {.came_us = 10}};
	struct latency_sum sum = {};

	latency_note(&a, &one, 1, 15);
	latency_note(&b, &one, 1, 15);
	latency_note(&b, &one, 1, 30);
	latency_add(&sum, &a);
	latency_add(&sum, &b);
	assert_int_equal(sum.count, 3);
	assert_int_equal(sum.sum_us, 30);
	assert_int_equal(sum.buckets[0], 2);
	assert_int_equal(sum.buckets[2], 1);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(bounds_belong_to_their_buckets),
		cmocka_unit_test(only_answers_count),
		cmocka_unit_test(the_clock_may_wrap),
		cmocka_unit_test(workers_are_added_up),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
