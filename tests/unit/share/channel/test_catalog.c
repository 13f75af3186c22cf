/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/channel/catalog.h"
#include "unit/unit.h"

#define MACHINES 1000

/* The speakers of one channel, as the directory has them. */
struct election {
	bool is_listed[MACHINES], is_off[MACHINES];
	struct dht_provider providers[MACHINES];
	struct dht_answer answer;
};

/* The order of the addresses is not that of the numbers. */
static struct addr address_of(size_t machine)
{
	return (struct addr){.port = (uint16_t)(1 + (machine * 7 + 500) % MACHINES)};
}

static size_t look_up(struct election *e)
{
	e->answer = (struct dht_answer){.providers = e->providers};
	for (size_t i = 0; i < MACHINES; i++)
		if (e->is_listed[i])
			e->providers[e->answer.provider_count++].port = address_of(i).port;
	return e->answer.provider_count;
}

/* Each machine offers itself once. at_once: all see the same answer. Returns how many are listed
 * when the announcements that were not renewed have expired. */
static size_t make_round(struct election *e, bool at_once)
{
	bool is_renewed[MACHINES];

	look_up(e);
	for (size_t i = 0; i < MACHINES; i++) {
		const struct addr self = address_of(i);
		is_renewed[i] = !e->is_off[i] && catalog_is_elected(&self, &e->answer);
		e->is_listed[i] = e->is_listed[i] || is_renewed[i];
		if (!at_once && is_renewed[i])
			look_up(e);
	}
	memcpy(e->is_listed, is_renewed, sizeof(is_renewed));
	return look_up(e);
}

static void few_of_a_thousand_machines_speak_and_are_replaced(void **)
{
	struct election e = {};

	for (size_t first = 0; first < MACHINES; first += CATALOG_SPEAKERS) {
		for (int round = 0; round < 2; round++) {
			assert_int_equal(make_round(&e, false), CATALOG_SPEAKERS);
			assert_true(
				e.is_listed[first] && e.is_listed[first + CATALOG_SPEAKERS - 1]);
		}
		memset(e.is_off + first, true, CATALOG_SPEAKERS);
		assert_int_equal(make_round(&e, false), 0);
	}
}

static void machines_that_begin_at_once_agree_in_the_next_round(void **)
{
	struct election e = {};

	assert_int_equal(make_round(&e, true), MACHINES);
	for (int round = 0; round < 2; round++)
		assert_int_equal(make_round(&e, true), CATALOG_SPEAKERS);
}

static void a_follower_is_complete_behind_or_failing(void **)
{
	const struct record goal = {.sequence = 2};
	static const struct {
		struct follower_status status;
		enum record_role standing;
	} cases[] = {
		{{.sequence = 2, .report.state = REPORT_COMPLETE}, RECORD_COMPLETE},
		{{.sequence = 1, .report.state = REPORT_COMPLETE}, RECORD_BEHIND},
		{{.sequence = 2, .report.state = REPORT_FETCHING}, RECORD_BEHIND},
		{{.sequence = 2, .report.state = REPORT_FETCHING, .is_failing = true},
			RECORD_FAILING},
		{{.sequence = 2, .report.state = REPORT_FETCHING, .is_gone = true}, RECORD_FAILING},
		{{.sequence = 2, .report.state = REPORT_INTERRUPTED}, RECORD_FAILING},
	};

	for (size_t i = 0; i < countof(cases); i++)
		assert_int_equal(catalog_standing(&cases[i].status, &goal), cases[i].standing);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(few_of_a_thousand_machines_speak_and_are_replaced),
		cmocka_unit_test(machines_that_begin_at_once_agree_in_the_next_round),
		cmocka_unit_test(a_follower_is_complete_behind_or_failing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
