/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <string.h>

#include "share/peers/peer_table.h"

#define NOW 1000000

static const struct addr provider = {
	.ip.b = {[10] = 0xff, [11] = 0xff, [12] = 10, [15] = 7}, .port = 8480};
static const struct addr other = {
	.ip.b = {[10] = 0xff, [11] = 0xff, [12] = 10, [15] = 8}, .port = 8480};

static const struct peer_error silent = {
	{.ip.b = {[10] = 0xff, [11] = 0xff, [12] = 10, [15] = 7}, .port = 8480}, PEER_ERR_SILENT,
	0};

static bool fails(
	const struct peer_table *k, const struct addr *who, const uint8_t *sha256, uint64_t now)
{
	struct peer_error t;

	if (!peer_table_fails(k, who, sha256, now, &t))
		return false;
	assert_true(t.kind == PEER_ERR_SILENT && addr_equal(&t.provider, who));
	return true;
}

static int make(void **state)
{
	*state = calloc(1, sizeof(struct peer_table));
	return *state ? 0 : -1;
}

static int drop(void **state)
{
	free(*state);
	return 0;
}

static void answers_last_for_seconds(void **state)
{
	const struct lookup_answer found = {.count = 1, .providers = {provider}}, nobody = {};
	const uint8_t one[32] = {1}, two[32] = {2};
	struct peer_table *k = *state;
	struct lookup_answer a;

	assert_false(peer_table_find(k, one, NOW, &a));
	peer_table_keep(k, one, NOW, &found);
	peer_table_keep(k, two, NOW, &nobody);
	assert_true(peer_table_find(k, one, NOW + PEER_FOUND_MS - 1, &a));
	assert_true(a.count == 1 && addr_equal(&a.providers[0], &provider));
	assert_false(peer_table_find(k, one, NOW + PEER_FOUND_MS, &a));
	assert_true(peer_table_find(k, two, NOW + PEER_NOBODY_MS - 1, &a));
	assert_int_equal(a.count, 0);
	assert_false(peer_table_find(k, two, NOW + PEER_NOBODY_MS, &a));
	peer_table_failed(k, &silent, one, 0, NOW);
	assert_false(peer_table_find(k, one, NOW, &a));
	assert_true(peer_table_find(k, two, NOW, &a));
	peer_table_keep(k, one, NOW, &found);
	peer_table_clear(k);
	assert_false(peer_table_find(k, one, NOW, &a));
}

static void failures_last_longer(void **state)
{
	const uint8_t one[32] = {1}, two[32] = {2};
	struct peer_table *k = *state;

	peer_table_failed(k, &silent, one, 0, NOW);
	assert_true(fails(k, &provider, one, NOW + PEER_FAILED_MS - 1));
	assert_false(fails(k, &provider, one, NOW + PEER_FAILED_MS));
	assert_false(fails(k, &provider, two, NOW));
	assert_false(fails(k, &other, one, NOW));
	peer_table_failed(k, &silent, NULL, 0, NOW);
	assert_true(fails(k, &provider, two, NOW));
	peer_table_clear(k);
	assert_false(fails(k, &provider, two, NOW));
}

static void the_next_failure_lasts_twice_as_long(void **state)
{
	const uint8_t one[32] = {1};
	struct peer_table *k = *state;
	uint64_t now = NOW, span = PEER_FAILED_MS;

	for (int i = 0; i < 6; i++) {
		peer_table_failed(k, &silent, NULL, 0, now);
		assert_true(fails(k, &provider, one, now + span - 1));
		assert_false(fails(k, &provider, one, now + span));
		now += span;
		span = span < PEER_FAILED_MAX_MS ? 2 * span : span;
	}
	/* Then it was fine for a long time. */
	now += 2 * PEER_FAILED_MAX_MS;
	peer_table_failed(k, &silent, NULL, 0, now);
	assert_false(fails(k, &provider, one, now + PEER_FAILED_MS));
}

static void failures_at_one_time_count_as_one(void **state)
{
	const uint8_t one[32] = {1};
	struct peer_table *k = *state;

	for (int i = 0; i < 5; i++)
		peer_table_failed(k, &silent, NULL, 0, NOW);
	assert_false(fails(k, &provider, one, NOW + PEER_FAILED_MS));
	peer_table_failed(k, &silent, one, 7 * PEER_FAILED_MAX_MS, NOW);
	assert_true(fails(k, &provider, one, NOW + 6 * PEER_FAILED_MAX_MS));
}

static void a_late_provider_is_asked_again(void **state)
{
	const uint8_t one[32] = {1};
	struct peer_table *k = *state;

	peer_table_failed(k, &silent, NULL, 0, NOW);
	peer_table_late(k, &provider, 120, NOW);
	assert_false(fails(k, &provider, one, NOW));
	assert_int_equal(peer_table_lateness(k, &provider, NOW + PEER_HABIT_MS - 1), 120);
	assert_int_equal(peer_table_lateness(k, &provider, NOW + PEER_HABIT_MS), 0);
	assert_int_equal(peer_table_lateness(k, &other, NOW), 0);
}

static void a_lie_is_not_forgotten_with_the_answers(void **state)
{
	struct peer_table *k = *state;

	peer_table_lied(k, &provider, NOW);
	peer_table_clear(k);
	assert_true(peer_table_lies(k, &provider, NOW + PEER_HABIT_MS - 1));
	assert_false(peer_table_lies(k, &provider, NOW + PEER_HABIT_MS));
	assert_false(peer_table_lies(k, &other, NOW));
}

static void a_speed_holds_for_the_next_file(void **state)
{
	struct peer_table *k = *state;
	struct pace pace;

	pace_note(&pace, 500, 250, NOW);
	peer_table_paced(k, &provider, &pace);
	peer_table_clear(k);
	assert_int_equal(peer_table_pace(k, &provider, NOW + PACE_MEMORY_MS - 1).rate, 2000);
	assert_int_equal(peer_table_pace(k, &provider, NOW + PACE_MEMORY_MS).rate, 0);
	assert_int_equal(peer_table_pace(k, &other, NOW).rate, 0);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(answers_last_for_seconds, make, drop),
		cmocka_unit_test_setup_teardown(a_speed_holds_for_the_next_file, make, drop),
		cmocka_unit_test_setup_teardown(failures_last_longer, make, drop),
		cmocka_unit_test_setup_teardown(the_next_failure_lasts_twice_as_long, make, drop),
		cmocka_unit_test_setup_teardown(failures_at_one_time_count_as_one, make, drop),
		cmocka_unit_test_setup_teardown(a_late_provider_is_asked_again, make, drop),
		cmocka_unit_test_setup_teardown(
			a_lie_is_not_forgotten_with_the_answers, make, drop),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
