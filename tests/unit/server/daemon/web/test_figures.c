/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/web/figures.h"

#include <string.h>

#include "sys/clock.h"

#include "unit/unit.h"

static struct figures f;

static void rates_and_latency_are_those_of_the_last_samples(void **)
{
	uint64_t counters[STATS_COUNT] = {};
	struct latency_sum latency = {};

	memset(&f, 0, sizeof(f));
	f.others.requests = 500;
	for (uint64_t i = 0; i < FIGURES_POINTS + 20; i++) {
		bool busy = i >= FIGURES_POINTS;
		counters[STATS_REQUEST_GET] += busy ? 90 : 0;
		counters[STATS_REQUEST_TRACKER_ANNOUNCE] += busy ? 10 : 1;
		counters[STATS_DROP_SHORT] += 1000;
		latency.buckets[2] += busy ? 98 : 0; /* 17 to 32 µs */
		latency.buckets[7] += busy ? 2 : 0;  /* 513 to 1024 µs */
		latency.count += busy ? 100 : 0;
		figures_sample(&f, counters, &latency, i * FIGURES_STEP_US);
		figures_keep(&f);
	}
	assert_int_equal(f.own.requests, 50000);
	assert_int_equal(f.own.announces, 5000);
	assert_int_equal(f.point_count, FIGURES_POINTS);
	assert_int_equal(f.points[0].at_us, 20 * FIGURES_STEP_US);
	assert_int_equal(f.points[0].requests, 1000);
	assert_int_equal(f.points[0].p50_us, 0);
	assert_in_range(f.points[FIGURES_POINTS - 1].p50_us, 23, 25);
	assert_in_range(f.points[FIGURES_POINTS - 1].p99_us, 765, 770);
	json_t *json = figures_cluster_json(&f, (FIGURES_POINTS + 20) * FIGURES_STEP_US);
	assert_true(json_real_value(json_object_get(json, "requestsPerSecond")) > 50.49);
	assert_int_equal(json_array_size(json_object_get(json, "history")), FIGURES_POINTS);
	json_decref(json);
}

/* Nobody sees the numbers of half a table. */
static void a_count_without_time_takes_many_calls(void **)
{
	struct table *t = table_new(&(struct table_limits){}, (uint8_t[16]){1}, 0);
	struct record r = {.ip = ip_from_v4((uint8_t[]){192, 0, 2, 1}),
		.version = 16,
		.expiry_ms = clock_now_us() / 1000 + 3600000};
	int calls = 0;

	memset(&f, 0, sizeof(f));
	for (uint8_t i = 0; i < 200; i++) {
		struct table_key key = table_key_of((struct span){(uint8_t[20]){i}, 20});
		assert_int_equal(table_merge(t, &key, &r, TABLE_CLIENT, 0), TABLE_APPEARED);
	}
	for (; f.own.swarms.torrents == 0 && calls < TABLE_PARTITIONS; calls++)
		figures_count(&f, t, NULL, 0);
	assert_true(calls > 100);
	assert_int_equal(f.own.swarms.torrents, 200);
	figures_count(&f, t, &(struct partset){}, UINT64_MAX);
	assert_int_equal(f.own.swarms.torrents, 0);
	table_free(t);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(rates_and_latency_are_those_of_the_last_samples),
		cmocka_unit_test(a_count_without_time_takes_many_calls),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
