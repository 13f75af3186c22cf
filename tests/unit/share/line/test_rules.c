/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/line/rules.h"
#include "../../unit.h"

#define PLACE(...) (&(struct line_place){.line = 7, __VA_ARGS__})

static void only_those_behind_are_served(void **state)
{
	struct line_status self = {.role = LINE_MEMBER, .place = *PLACE(.number = 5), .total = 100};
	const struct line_place other = {.line = 8, .number = 6};

	(void)state;
	assert_int_equal(line_admit(&self, PLACE(.number = 6), false), LINE_SERVE);
	assert_int_equal(line_admit(&self, PLACE(.number = 5), false), LINE_GONE);
	assert_int_equal(line_admit(&self, PLACE(.number = 6, .group = 2), false), LINE_GONE);
	assert_int_equal(line_admit(&self, &other, false), LINE_GONE);
	assert_int_equal(line_admit(&self, PLACE(.number = 6), true), LINE_PASSED);
	self.role = LINE_HEAD;
	assert_int_equal(line_admit(&self, &other, false), LINE_SERVE);
	self.total = 0;
	assert_int_equal(line_admit(&self, &other, false), LINE_LATER);
	self.total = 100;
	self.role = LINE_JOINING;
	assert_int_equal(line_admit(&self, PLACE(.number = 6), false), LINE_LATER);
}

static void assert_wins(const struct line_place *winner, const struct line_place *loser)
{
	assert_true(line_beats(winner, loser));
	assert_false(line_beats(loser, winner));
}

static void of_two_machines_one_is_served(void **state)
{
	const struct line_place *newcomer = PLACE(.number = 9, .group = 1, .seen = 9);

	(void)state;
	assert_wins(PLACE(.number = 7), PLACE(.number = 6));
	assert_wins(PLACE(.number = 6), PLACE(.number = 9, .is_leaf = true));
	assert_wins(newcomer, PLACE(.number = 2, .group = 3, .seen = 8));
	assert_wins(PLACE(.number = 2, .group = 3, .seen = 9), newcomer);
	assert_false(line_beats(newcomer, newcomer));
	assert_false(line_beats(PLACE(.number = 10, .is_probe = true), newcomer));
	assert_false(line_beats(newcomer, PLACE(.number = 2, .is_probe = true)));
	assert_false(line_beats(&(struct line_place){.line = 8, .number = 10}, newcomer));
}

static const struct line_ticket ticket = {{.line = 7, .number = 5}, 1000000000, 1, {{.port = 1}}};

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

/* The head gets 5 MB/s in the first `busy_s` of each four seconds, and sends 500 kB/s. */
static uint64_t leaves_head_after(uint64_t busy_s)
{
	struct line_status head = {.role = LINE_HEAD, .total = ticket.total};
	struct line_watch w = {0};

	line_follow(&w, &ticket, 0, 1000);
	for (uint64_t ms = 0; ms < 60000; ms += 100) {
		if (ms % LINE_CHECK_MS == 0)
			line_heard(&w, &head, 1, 1000 + ms);
		if (line_step(&w, 500 * ms, 1000 + ms) != LINE_STAY)
			return ms;
		head.size += ms / 1000 % 4 < busy_s ? 500000 : 0;
	}
	return 0;
}

static void a_head_is_not_left_for_a_burst(void **state)
{
	(void)state;
	assert_int_equal(leaves_head_after(2), 0);
	assert_int_equal(leaves_head_after(4), 3000);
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

/* Whether a member stays for a minute behind a source that has this status, and gets `rate` bytes a
 * second. */
static bool stays_behind(struct line_status source, uint64_t rate)
{
	struct line_watch w = {0};
	struct line_status own = {.role = LINE_MEMBER};

	line_follow(&w, &ticket, 0, 1000);
	source.total = ticket.total;
	source.rate = rate;
	for (uint64_t ms = 1000; ms < 60000; ms += 100) {
		source.size = rate * (ms - 1000) / 1000;
		line_heard(&w, &source, 1, ms);
		if (line_step(&w, source.size, ms) != LINE_STAY)
			return false;
	}
	line_describe(&w, &own, 60000);
	assert_true(own.is_waiting == source.is_waiting && own.rate_limit == source.rate_limit);
	return true;
}

static void a_wait_or_a_limit_is_no_stall_and_is_handed_down(void **state)
{
	(void)state;
	assert_true(stays_behind((struct line_status){LINE_HEAD, .is_waiting = true}, 0));
	assert_true(stays_behind((struct line_status){LINE_FIRST, .rate_limit = 2000}, 2000));
	assert_false(stays_behind((struct line_status){LINE_MEMBER, .rate_limit = 2000}, 0));
	assert_false(stays_behind((struct line_status){.role = LINE_MEMBER}, 2000));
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

static uint16_t moves_up_to(const struct line_place *place_of_source)
{
	const struct line_status source = {
		.role = LINE_MEMBER, .place = *place_of_source, .source.port = 3};
	struct line_watch w = {0};

	line_follow(
		&w, &(struct line_ticket){ticket.place, 100, 2, {{.port = 1}, {.port = 2}}}, 0, 1);
	line_heard(&w, &source, 1, 1);
	line_move_up(&w, 1);
	return line_source(&w)->port;
}

static void the_source_knows_better_than_an_old_ticket(void **state)
{
	(void)state;
	assert_int_equal(moves_up_to(PLACE(.number = 4)), 3);
	assert_int_equal(moves_up_to(PLACE(.number = 6)), 2);
}

/* Lags behind a machine of another zone, whose first status takes first_ms, and all others 300 ms.
 * Returns its first verdict. */
static enum line_verdict lag_far_behind(uint32_t first_ms)
{
	enum line_verdict verdict = LINE_STAY;
	struct line_watch w = {.zone = "a"};

	line_follow(&w, &ticket, 0, 1000);
	for (uint64_t ms = 0; verdict == LINE_STAY; ms += LINE_CHECK_MS) {
		const struct line_status source = {.role = LINE_MEMBER,
			.size = 5000 * ms,
			.total = ticket.total,
			.rtt_ms = 5,
			.zone = "b"};
		line_heard(&w, &source, ms == 0 ? first_ms : 300, 1000 + ms);
		verdict = line_step(&w, 500 * ms, 1000 + ms);
	}
	assert_true(verdict == LINE_TO_END ? w.reason == LINE_FAR : w.ticket.place.is_probe);
	return verdict;
}

static void a_queue_needs_no_probe_but_a_distance_does(void **state)
{
	(void)state;
	assert_int_equal(lag_far_behind(5), LINE_TO_END);
	assert_int_equal(lag_far_behind(300), LINE_MOVE_UP);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_those_behind_are_served),
		cmocka_unit_test(the_source_knows_better_than_an_old_ticket),
		cmocka_unit_test(a_queue_needs_no_probe_but_a_distance_does),
		cmocka_unit_test(of_two_machines_one_is_served),
		cmocka_unit_test(a_source_is_left_only_for_its_own_fault),
		cmocka_unit_test(a_head_is_not_left_for_a_burst),
		cmocka_unit_test(a_source_without_a_size_is_waited_for_only_if_nobody_knows_it),
		cmocka_unit_test(a_wait_or_a_limit_is_no_stall_and_is_handed_down),
		cmocka_unit_test(an_own_pause_is_not_held_against_the_source),
		cmocka_unit_test(only_progress_allows_more_than_twelve_joins),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
