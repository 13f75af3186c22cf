/* SPDX-License-Identifier: BSD-2-Clause */
#include "daemon/web/metrics.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "unit/unit.h"

#define FAMILIES_MAX 256

static struct member_info members[METRICS_MEMBERS];
static struct census census = {
	.status = {.members = 1, .repair = {.owned = 100, .partial = 7}}, .all = members};
static struct health health;
static struct metrics m;

static int setup(void **)
{
	for (size_t i = 0; i < countof(members); i++)
		members[i] = (struct member_info){
			.id = {.port = (uint16_t)(i + 1)}, .state = PEER_ALIVE, .rtt_us = 250};
	census.count = 0;
	m = (struct metrics){.census = &census, .health = &health, .workers = 2};
	for (unsigned i = 0; i < STATS_COUNT; i++)
		m.counters[i] = 1000 + i;
	return 0;
}

static char *text_of(enum exposition_form form)
{
	size_t length;
	char *text = metrics_text(&m, form, &length);

	assert_non_null(text);
	assert_int_equal(strlen(text), length);
	return text;
}

/* Whether the text has this as a whole line. */
static void has_line(const char *line)
{
	char *text = text_of(EXPOSITION_PROMETHEUS), *at = text;
	size_t len = strlen(line);

	while ((at = strstr(at, line)) && !(at[-1] == '\n' && at[len] == '\n'))
		at++;
	if (!at)
		fail_msg("no line: %s", line);
	free(text);
}

/* Each counter has a sample of its own, whatever its family is called. */
static void every_counter_is_there(void **)
{
	char *text = text_of(EXPOSITION_PROMETHEUS);

	for (unsigned i = 0; i < STATS_COUNT; i++) {
		char value[20];
		snprintf(value, sizeof(value), " %u\n", 1000 + i);
		assert_non_null(strstr(text, value));
	}
	free(text);
	m.counters[STATS_REQUEST_LOOKUP] = 3;
	m.counters[STATS_DROP_RATE_LIMITED] = 4;
	m.counters[STATS_RECORDS_NEW] = 5;
	m.counters[STATS_CLUSTER_SENT_BYTES] = 6;
	m.counters[STATS_PEER_FORGED] = 7;
	has_line("dhtd_requests_total{kind=\"lookup\"} 3");
	has_line("dhtd_dropped_requests_total{reason=\"rateLimited\"} 4");
	has_line("dhtd_records_new_total 5");
	has_line("dhtd_cluster_sent_bytes_total 6");
	has_line("dhtd_cluster_dropped_datagrams_total{reason=\"forged\"} 7");
}

/* A family is described once, before its samples, and no two have the same name. Names are those
 * that Prometheus' conventions allow. */
static void check_form(enum exposition_form form)
{
	char *text = text_of(form), *save = NULL, names[FAMILIES_MAX][EXPOSITION_NAME_MAX];
	size_t count = 0;

	for (char *line = strtok_r(text, "\n", &save); line; line = strtok_r(NULL, "\n", &save)) {
		char name[EXPOSITION_NAME_MAX];
		if (sscanf(line, "# HELP %95s", name) == 1) {
			for (size_t i = 0; i < count; i++)
				assert_string_not_equal(names[i], name);
			assert_true(count < FAMILIES_MAX);
			memcpy(names[count++], name, sizeof(name));
			assert_int_equal(strspn(name, "abcdefghijklmnopqrstuvwxyz_"), strlen(name));
			assert_int_equal(line[strlen(line) - 1], '.');
		} else if (line[0] != '#') {
			assert_memory_equal(line, names[count - 1], strlen(names[count - 1]));
		}
	}
	assert_true(count > 50);
	free(text);
}

static void families_are_in_order(void **)
{
	check_form(EXPOSITION_PROMETHEUS);
	check_form(EXPOSITION_OPENMETRICS);
}

static void buckets_add_up(void **)
{
	m.latency = (struct latency_sum){.count = 10, .sum_us = 20000000};
	m.latency.buckets[0] = 1;
	m.latency.buckets[2] = 4;
	m.latency.buckets[LATENCY_BUCKETS - 1] = 5;
	has_line("dhtd_request_duration_seconds_bucket{le=\"0.000008\"} 1");
	has_line("dhtd_request_duration_seconds_bucket{le=\"0.000016\"} 1");
	has_line("dhtd_request_duration_seconds_bucket{le=\"0.000032\"} 5");
	has_line("dhtd_request_duration_seconds_bucket{le=\"4.194304\"} 5");
	has_line("dhtd_request_duration_seconds_bucket{le=\"+Inf\"} 10");
	has_line("dhtd_request_duration_seconds_sum 20.000000");
	has_line("dhtd_request_duration_seconds_count 10");
}

static void members_are_counted_by_state(void **)
{
	census.count = 6;
	members[1].state = PEER_SUSPECT;
	members[2].state = PEER_DEAD;
	members[3].state = PEER_DEAD;
	members[3].stopped = true;
	members[4].state = PEER_LEAVING;
	has_line("dhtd_members{state=\"alive\"} 3");
	has_line("dhtd_members{state=\"suspect\"} 1");
	has_line("dhtd_members{state=\"dead\"} 1");
	has_line("dhtd_members{state=\"stopped\"} 1");
	has_line("dhtd_members{state=\"leaving\"} 1");
	has_line("dhtd_member_round_trip_seconds{member=\"[::]:1\"} 0.000250");
	has_line("dhtd_partitions{state=\"complete\"} 93");
	has_line("dhtd_partitions{state=\"partial\"} 7");
}

/* This server is a member, too. */
static void large_clusters_have_no_series_for_each_member(void **)
{
	census.count = METRICS_MEMBERS - 1;
	has_line("dhtd_member_round_trip_seconds{member=\"[::]:127\"} 0.000250");
	census.count = METRICS_MEMBERS;
	char *text = text_of(EXPOSITION_PROMETHEUS);
	assert_null(strstr(text, "{member="));
	free(text);
}

static void the_state_is_told(void **)
{
	has_line("dhtd_healthy 1");
	has_line("dhtd_records_limit +Inf");
	has_line("dhtd_config_last_reload_successful 1");
	has_line("dhtd_storage_failing 0");
	strcpy(health.told[HEALTH_STORAGE], "the disk is full");
	strcpy(m.storage.why, "the disk is full");
	m.reload_failed = true;
	m.max_records = 9;
	m.loaded_ms = 1750000000123;
	has_line("dhtd_healthy 0");
	has_line("dhtd_records_limit 9");
	has_line("dhtd_config_last_reload_successful 0");
	has_line("dhtd_config_last_reload_success_timestamp_seconds 1750000000.123000");
	has_line("dhtd_storage_failing 1");
	health = (struct health){.now_us = 0};
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(every_counter_is_there, setup),
		cmocka_unit_test_setup(families_are_in_order, setup),
		cmocka_unit_test_setup(buckets_add_up, setup),
		cmocka_unit_test_setup(members_are_counted_by_state, setup),
		cmocka_unit_test_setup(large_clusters_have_no_series_for_each_member, setup),
		cmocka_unit_test_setup(the_state_is_told, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
