/* SPDX-License-Identifier: BSD-2-Clause */
#include <string.h>

#include "daemon/control/health.h"

#include "unit/unit.h"

#define SECOND UINT64_C(1000000)

static size_t reasons_of(const struct health *h, char out[HEALTH_TROUBLES][HEALTH_REASON_MAX])
{
	return health_reasons(h, out);
}

static void nothing_wrong_is_healthy(void **)
{
	char out[HEALTH_TROUBLES][HEALTH_REASON_MAX];
	struct health h = {};

	assert_int_equal(reasons_of(&h, out), 0);
	health_observe(&h, &(struct health_facts){.now_us = 5 * SECOND});
	assert_int_equal(reasons_of(&h, out), 0);
}

/* The count starts before the trouble began, and ends a window after the trouble has ended. */
static void what_grew_within_the_window_is_told(void **)
{
	char out[HEALTH_TROUBLES][HEALTH_REASON_MAX];
	struct health h = {};

	health_observe(&h, &(struct health_facts){.now_us = 1 * SECOND, .refused = 7});
	health_observe(&h, &(struct health_facts){.now_us = 2 * SECOND, .refused = 9});
	assert_int_equal(reasons_of(&h, out), 1);
	assert_non_null(strstr(out[0], "refused recently: 9 "));

	health_observe(&h, &(struct health_facts){.now_us = 61 * SECOND, .refused = 9});
	assert_int_equal(reasons_of(&h, out), 1);
	health_observe(&h, &(struct health_facts){.now_us = 62 * SECOND, .refused = 9});
	assert_int_equal(reasons_of(&h, out), 0);

	health_observe(&h, &(struct health_facts){.now_us = 90 * SECOND, .refused = 10});
	assert_int_equal(reasons_of(&h, out), 1);
	assert_non_null(strstr(out[0], "refused recently: 1 "));
}

/* The refusals are still reported after more memory has ended them. No limit was their cause. */
static void a_refusal_keeps_its_cause(void **)
{
	char out[HEALTH_TROUBLES][HEALTH_REASON_MAX];
	struct health h = {};

	health_observe(
		&h, &(struct health_facts){.now_us = SECOND, .refused = 1, .is_too_large = true});
	health_observe(&h, &(struct health_facts){.now_us = 2 * SECOND, .refused = 1});
	assert_int_equal(reasons_of(&h, out), 1);
	assert_non_null(strstr(out[0], "(the stored records did not fit in memory then;"));

	health_observe(&h, &(struct health_facts){.now_us = 3 * SECOND, .refused = 2});
	assert_int_equal(reasons_of(&h, out), 1);
	assert_non_null(strstr(out[0], "(a limit is reached:"));
}

static void troubles_are_told_side_by_side(void **)
{
	char out[HEALTH_TROUBLES][HEALTH_REASON_MAX];
	struct health h = {};

	health_observe(&h, &(struct health_facts){.now_us = SECOND,
				   .refused = 1,
				   .overflows = 12,
				   .unsent = 3,
				   .told = {[HEALTH_CONFIG] = "dht.conf:3: unknown setting",
					   [HEALTH_CLOCK] = "a clock is off"}});
	assert_int_equal(reasons_of(&h, out), 5);
	assert_non_null(strstr(out[1], "receive buffer overflows: 12 "));
	assert_non_null(strstr(out[2], "recently failed to send: 3 "));
	assert_string_equal(out[3],
		"the configuration was rejected, and the next start would fail: "
		"dht.conf:3: unknown setting");
	assert_string_equal(out[4], "a clock is off");

	health_observe(
		&h, &(struct health_facts){
			    .now_us = 100 * SECOND, .refused = 1, .overflows = 12, .unsent = 3});
	assert_int_equal(reasons_of(&h, out), 0);
}

/* The system refuses datagrams from an address that this machine does not have. This explains
 * failed sends, also those just before the address came. */
static void a_missing_address_is_told_alone(void **)
{
	char out[HEALTH_TROUBLES][HEALTH_REASON_MAX];
	struct health_facts facts = {
		.now_us = SECOND, .unsent = 3, .told = {[HEALTH_ADDRESS] = "missing"}};
	struct health h = {};

	health_observe(&h, &facts);
	assert_int_equal(reasons_of(&h, out), 1);
	assert_string_equal(out[0], "missing");
	facts = (struct health_facts){.now_us = 2 * SECOND, .unsent = 5};
	health_observe(&h, &facts);
	assert_int_equal(reasons_of(&h, out), 0);
	facts.unsent++;
	health_observe(&h, &facts);
	assert_int_equal(reasons_of(&h, out), 1);
}

/* Each start begins alone and without all copies. */
static void a_moment_is_no_trouble(void **)
{
	static const char told[HEALTH_TROUBLES][HEALTH_FAULT_MAX] = {
		[HEALTH_ALONE] = "alone",
		[HEALTH_COPIES] = "dead",
		[HEALTH_PARTIAL] = "partial",
	};
	char out[HEALTH_TROUBLES][HEALTH_REASON_MAX];
	struct health_facts facts = {.now_us = 100 * SECOND, .starting = true};
	struct health h = {};

	memcpy(facts.told, told, sizeof(told));
	health_observe(&h, &facts);
	assert_int_equal(health_lasting(&h, out), 0);
	assert_int_equal(reasons_of(&h, out), 1);
	assert_string_equal(out[0], "partial");
	/* It has looked for the others long enough. */
	facts.starting = false;
	facts.now_us += HEALTH_MOMENT_S * SECOND - 1;
	health_observe(&h, &facts);
	assert_int_equal(health_lasting(&h, out), 2);
	facts.now_us++;
	health_observe(&h, &facts);
	assert_int_equal(health_lasting(&h, out), 3);
	assert_string_equal(out[0], "alone");
	/* Later a dead server is logged at once, but getting copies may still take its time. */
	facts.told[HEALTH_COPIES][0] = facts.told[HEALTH_PARTIAL][0] = '\0';
	health_observe(&h, &facts);
	assert_int_equal(reasons_of(&h, out), 1);
	memcpy(facts.told, told, sizeof(told));
	health_observe(&h, &facts);
	assert_int_equal(reasons_of(&h, out), 3);
	assert_int_equal(health_lasting(&h, out), 2);
	assert_string_equal(out[1], "dead");
}

static void a_fault_in_the_files_counts_at_once_and_is_logged_later(void **)
{
	char out[HEALTH_TROUBLES][HEALTH_REASON_MAX];
	struct health_facts facts = {.now_us = 100 * SECOND, .told = {[HEALTH_EDITED] = "x"}};
	struct health h = {};

	health_observe(&h, &facts);
	assert_int_equal(reasons_of(&h, out), 1);
	facts.now_us += HEALTH_EDITING_S * SECOND - 1;
	health_observe(&h, &facts);
	assert_int_equal(health_lasting(&h, out), 0);
	facts.now_us++;
	health_observe(&h, &facts);
	assert_int_equal(health_lasting(&h, out), 1);
	assert_string_equal(out[0], "the next start would fail: x");
}

/* Files that differ from the settings in use are a reason after a minute, for as long as they
 * differ. */
static void changed_settings_have_a_minute(void **)
{
	static const enum health_trouble both[] = {HEALTH_UNREAD, HEALTH_RESTART};
	char out[HEALTH_TROUBLES][HEALTH_REASON_MAX];

	for (size_t i = 0; i < 2; i++) {
		struct health_facts facts = {.now_us = 100 * SECOND};
		struct health h = {};
		strcpy(facts.told[both[i]], "x");
		health_observe(&h, &facts);
		facts.now_us += 60 * SECOND - 1;
		health_observe(&h, &facts);
		assert_int_equal(reasons_of(&h, out), 0);
		assert_false(health_counts(&h, both[i]));
		facts.now_us += 1;
		health_observe(&h, &facts);
		assert_true(health_counts(&h, both[i]));
		facts.now_us += 86400 * SECOND;
		health_observe(&h, &facts);
		assert_int_equal(reasons_of(&h, out), 1);
		assert_string_equal(out[0], "x");
		facts.told[both[i]][0] = '\0';
		health_observe(&h, &facts);
		assert_int_equal(reasons_of(&h, out), 0);
	}
}

static void a_reload_in_vain_gives_no_second_minute(void **)
{
	static const uint64_t reload_after_s[] = {1, 59, 3600};

	for (size_t i = 0; i < 3; i++) {
		struct health_facts facts = {
			.now_us = 100 * SECOND, .told = {[HEALTH_UNREAD] = "x"}};
		struct health h = {};
		health_observe(&h, &facts);
		facts = (struct health_facts){.now_us = (100 + reload_after_s[i]) * SECOND,
			.told = {[HEALTH_RESTART] = "x"}};
		health_observe(&h, &facts);
		assert_int_equal(health_counts(&h, HEALTH_RESTART), reload_after_s[i] >= 60);
		facts.now_us += reload_after_s[i] < 60 ? (60 - reload_after_s[i]) * SECOND : 0;
		health_observe(&h, &facts);
		assert_true(health_counts(&h, HEALTH_RESTART));
	}
}

/* Shows the facts once a second for so long, with a backlog or without. */
static void go_on(struct health *h, struct health_facts *facts, unsigned seconds, bool backlog)
{
	facts->told[HEALTH_BACKLOG][0] = backlog ? 'x' : '\0';
	while (seconds-- > 0) {
		facts->now_us += SECOND;
		health_observe(h, facts);
	}
}

static void a_lasting_backlog_is_followed_by_a_round(void **)
{
	struct health_facts facts = {.round_us = 30 * SECOND};
	struct health h = {};

	go_on(&h, &facts, HEALTH_MOMENT_S, true);
	assert_true(health_wants_look(&h));
	go_on(&h, &facts, 1, true);
	assert_false(health_wants_look(&h));
	go_on(&h, &facts, 100, true);
	assert_false(health_counts(&h, HEALTH_UNCOMPARED));
	go_on(&h, &facts, 30 + HEALTH_MOMENT_S, false);
	assert_true(health_counts(&h, HEALTH_UNCOMPARED));
	go_on(&h, &facts, 1, false);
	assert_false(health_counts(&h, HEALTH_UNCOMPARED));
}

static void other_backlogs_are_not(void **)
{
	enum { BRIEF, OWNS_ALL, RESTART, CATCHING_UP, KINDS };

	for (int kind = 0; kind < KINDS; kind++) {
		struct health_facts facts = {.round_us = kind == OWNS_ALL ? 0 : 30 * SECOND};
		struct health h = {};
		facts.told[HEALTH_CATCHING_UP][0] = kind == CATCHING_UP ? 'x' : '\0';
		go_on(&h, &facts, HEALTH_MOMENT_S, true);
		go_on(&h, &facts, 10, kind != BRIEF);
		facts.changes += kind == RESTART;
		facts.told[HEALTH_CATCHING_UP][0] = '\0';
		go_on(&h, &facts, HEALTH_MOMENT_S, true);
		go_on(&h, &facts, 1, false);
		assert_false(health_counts(&h, HEALTH_UNCOMPARED));
	}
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(nothing_wrong_is_healthy),
		cmocka_unit_test(what_grew_within_the_window_is_told),
		cmocka_unit_test(a_refusal_keeps_its_cause),
		cmocka_unit_test(troubles_are_told_side_by_side),
		cmocka_unit_test(a_missing_address_is_told_alone),
		cmocka_unit_test(a_moment_is_no_trouble),
		cmocka_unit_test(a_fault_in_the_files_counts_at_once_and_is_logged_later),
		cmocka_unit_test(changed_settings_have_a_minute),
		cmocka_unit_test(a_reload_in_vain_gives_no_second_minute),
		cmocka_unit_test(a_lasting_backlog_is_followed_by_a_round),
		cmocka_unit_test(other_backlogs_are_not),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
