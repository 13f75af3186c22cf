/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/line/rules.h"
#include "../../unit.h"

static struct line_ticket enrol(struct line_roster *r, uint16_t port)
{
	struct line_ticket t;

	line_enrol(r, port ? &(struct addr){.port = port} : NULL, &t);
	return t;
}

static void a_ticket_names_those_before(void **state)
{
	static struct line_roster r;

	(void)state;
	r = (struct line_roster){.line = 7};
	assert_int_equal(enrol(&r, 1).count, 0);
	enrol(&r, 2);
	struct line_ticket leaf = enrol(&r, 0), again = enrol(&r, 1), next = enrol(&r, 3);
	assert_true(leaf.place.is_leaf && leaf.place.number == 3 && leaf.count == 2);
	assert_true(again.place.line == 7 && again.place.number == 3 && again.count == 1);
	assert_true(next.count == 2 && next.before[0].port == 1 && next.before[1].port == 2);
	for (uint16_t port = 4; port < 3 * LINE_ROSTER; port++)
		next = enrol(&r, port);
	assert_int_equal(next.count, LINE_BEFORE);
	assert_int_equal(next.before[LINE_NEAREST - 1].port, 3 * LINE_ROSTER - 1 - LINE_NEAREST);
	assert_true(next.before[LINE_BEFORE - 1].port < 3 * LINE_ROSTER - 256);
}

static void only_the_highest_number_behind_is_served(void **state)
{
	struct line_status self = {LINE_MEMBER, {7, 5, false}, .total = 100};

	(void)state;
	assert_int_equal(line_admit(&self, &(struct line_place){7, 6, false}, 6), LINE_SERVE);
	assert_int_equal(line_admit(&self, &(struct line_place){7, 5, false}, 0), LINE_GONE);
	assert_int_equal(line_admit(&self, &(struct line_place){8, 6, false}, 0), LINE_GONE);
	assert_int_equal(line_admit(&self, &(struct line_place){7, 6, false}, 7), LINE_PASSED);
	assert_int_equal(line_admit(&self, &(struct line_place){7, 9, true}, 6), LINE_PASSED);
	self.role = LINE_HEAD;
	assert_int_equal(line_admit(&self, &(struct line_place){8, 1, false}, 0), LINE_SERVE);
	self.total = 0;
	assert_int_equal(line_admit(&self, &(struct line_place){8, 1, false}, 0), LINE_LATER);
	self = (struct line_status){LINE_JOINING, {7, 5, false}, .total = 100};
	assert_int_equal(line_admit(&self, &(struct line_place){7, 6, false}, 0), LINE_LATER);
}

static const struct line_ticket ticket = {{7, 5, false}, 1000000000, 1, {{.port = 1}}};

/* Runs a watch for up to a minute, with these bytes a second; theirs below 0: the source is silent.
 * Returns when it leaves the source; 0: it stays. */
static uint64_t leaves_after(uint64_t own, int64_t theirs, uint64_t their_start)
{
	struct line_watch w = {0};

	line_follow(&w, &ticket, 0, 1000);
	for (uint64_t ms = 0; ms < 60000; ms += 100) {
		struct line_status source = {.role = LINE_MEMBER,
			.size = their_start + (uint64_t)theirs * ms / 1000,
			.total = ticket.total};
		if (theirs >= 0 && ms % LINE_CHECK_MS == 0)
			line_heard(&w, &source, 1, 1000 + ms);
		if (line_step(&w, own * ms / 1000, 1000 + ms) != LINE_STAY)
			return ms;
	}
	return 0;
}

static void a_source_is_left_only_for_its_own_fault(void **state)
{
	(void)state;
	assert_int_equal(leaves_after(0, -1, 0), LINE_DEAD_MS);
	assert_int_equal(leaves_after(500000, 5000000, 0), 1000);
	assert_in_range(leaves_after(0, 0, 0), 5000, 6000);
	assert_in_range(leaves_after(100, 100, 0), 5000, 6000);
	assert_int_equal(leaves_after(20000, 20000, 0), 0); /* it waits for a slow origin */
	assert_int_equal(leaves_after(5000000, 5000000, 90000000), 0);
	assert_int_equal(leaves_after(3000000, 5000000, 0), 0);
	assert_int_equal(leaves_after(5000000, -1, 0), 0);
}

static void a_source_without_a_size_is_waited_for_only_if_nobody_knows_it(void **state)
{
	(void)state;
	for (uint64_t total = 0; total < 2; total++) {
		struct line_watch w = {0};
		uint64_t ms = 1000;

		line_follow(
			&w, &(struct line_ticket){ticket.place, total, 1, {{.port = 1}}}, 0, ms);
		for (; ms < 60000 && line_step(&w, 0, ms) == LINE_STAY; ms += 100)
			line_heard(&w, &(struct line_status){.size = 1000 * ms}, 1, ms);
		assert_int_equal(ms, total ? 6500 : 60000);
	}
}

static void an_own_pause_is_not_held_against_the_source(void **state)
{
	struct line_watch w = {0};

	(void)state;
	line_follow(&w, &ticket, 0, 1000);
	assert_int_equal(line_step(&w, 0, 100000), LINE_STAY);
	line_move_up(&w, 100000);
	assert_null(line_source(&w));
}

static void only_progress_allows_more_than_twelve_joins(void **state)
{
	struct line_joins j = {.size = 5};

	(void)state;
	for (int i = 0; i < 12; i++)
		assert_true(line_may_join(&j, 5 + (uint64_t)i));
	assert_false(line_may_join(&j, 4 + LINE_FILE_MIN));
	assert_true(line_may_join(&j, 5 + LINE_FILE_MIN));
	assert_int_equal(j.count, 1);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_ticket_names_those_before),
		cmocka_unit_test(only_the_highest_number_behind_is_served),
		cmocka_unit_test(a_source_is_left_only_for_its_own_fault),
		cmocka_unit_test(a_source_without_a_size_is_waited_for_only_if_nobody_knows_it),
		cmocka_unit_test(an_own_pause_is_not_held_against_the_source),
		cmocka_unit_test(only_progress_allows_more_than_twelve_joins),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
