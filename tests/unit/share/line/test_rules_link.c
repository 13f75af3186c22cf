/* SPDX-License-Identifier: BSD-2-Clause */
/* How the entrance of a zone tells a dead source from a dead link. */
#include "scene.h"

#define HEAD_PORT 99

static void hear_zone(struct line_watch *w, char zone)
{
	line_heard(w, &STATUS(LINE_MEMBER, .total = ticket.total, .zone = {zone}), 1, w->step_ms);
}

/* Behind three machines of another zone. */
static struct line_watch entrance(void)
{
	struct line_watch w = behind(3);

	hear_zone(&w, 'b');
	return w;
}

/* Lets the time pass until the member turns to this port. Returns how long that takes. */
static uint64_t turns_to(struct line_watch *w, uint16_t port, bool is_probe)
{
	const uint64_t begun_ms = w->step_ms;
	enum line_verdict verdict;

	while ((verdict = line_step(w, w->size, w->step_ms + 100)) == LINE_STAY)
		assert_true(w->step_ms < begun_ms + 60000);
	if (verdict == LINE_MOVE_UP)
		line_move_up(w, w->step_ms);
	assert_int_equal(line_source(w)->port, port);
	assert_int_equal(w->ticket.place.is_probe, is_probe);
	return w->step_ms - begun_ms;
}

static void an_entrance_displaces_nobody_while_its_link_is_down(void **)
{
	struct line_watch w = entrance();

	for (int i = 0; i < 7; i++) {
		assert_int_equal(turns_to(&w, i % 2 ? 2 : HEAD_PORT, true), LINE_DEAD_MS);
		assert_int_equal(turns_to(&w, 1, false), LINE_DEAD_MS);
		assert_string_equal(w.judgement.why, "the link is down");
	}
	turns_to(&w, 2, false); /* 20 seconds are over */
}

/* Its source waits for three minutes, and then gives up. */
static void the_time_behind_an_entrance_counts_as_part_of_the_outage(void **)
{
	for (uint64_t size = 0; size < 2; size++) {
		struct line_watch w = behind(3);
		const struct line_status waits = {LINE_MEMBER, .zone = "a", .is_waiting = true};
		for (int i = 0; i < 1800; i++) {
			line_heard(&w, &waits, 1, w.step_ms);
			assert_int_equal(line_step(&w, 0, w.step_ms + 100), LINE_STAY);
		}
		assert_int_equal(line_step(&w, size, w.step_ms + 100), LINE_STAY);
		line_move_up(&w, w.step_ms);
		turns_to(&w, size ? HEAD_PORT : 3, size);
	}
}

static void it_overtakes_a_silent_source_if_the_head_answers(void **)
{
	struct line_watch w = entrance();

	turns_to(&w, HEAD_PORT, true);
	hear_zone(&w, 'b');
	assert_int_equal(turns_to(&w, 1, false), 100);
	assert_string_equal(w.judgement.why, "the link works");
	assert_int_equal(turns_to(&w, 2, false), 300);
	assert_int_equal(turns_to(&w, 3, false), LINE_DEAD_MS);
}

static void after_an_outage_the_source_has_the_usual_time_to_answer(void **)
{
	struct line_watch w = entrance();

	w.judged_rate = MB;
	turns_to(&w, HEAD_PORT, true);
	turns_to(&w, 1, false);
	turns_to(&w, 2, true);
	assert_int_equal(line_step(&w, 1, w.step_ms + 100), LINE_AGAIN);
	assert_int_equal(w.own_peak, MB);
	assert_int_equal(turns_to(&w, 2, false), LINE_DEAD_MS);
}

static void an_answer_from_its_own_zone_does_not_count(void **)
{
	for (const char *zone = "ab"; *zone; zone++) {
		struct line_watch w = entrance();
		turns_to(&w, HEAD_PORT, true);
		turns_to(&w, 1, false);
		turns_to(&w, 2, true);
		hear_zone(&w, *zone);
		turns_to(&w, 1, false);
		turns_to(&w, *zone == 'a' ? HEAD_PORT : 2, *zone == 'a');
	}
}

/* A suspended download's dht share still answers, and must not be tried for ever. */
static void only_bytes_end_an_outage(void **)
{
	for (uint64_t size = 0; size < 2; size++) {
		struct line_watch w = entrance();
		turns_to(&w, HEAD_PORT, true);
		hear_zone(&w, 'a');
		assert_true(w.is_entrance);
		turns_to(&w, 1, false);
		assert_int_equal(line_step(&w, size, w.step_ms + 100), LINE_STAY);
		hear_zone(&w, 'b');
		assert_int_equal(turns_to(&w, size ? HEAD_PORT : 2, size), LINE_DEAD_MS);
	}
}

static void the_zone_of_the_head_waits_for_no_link(void **)
{
	struct line_watch w = behind(3);

	w.ticket.place.group = LINE_HEADS_GROUP;
	hear_zone(&w, 'a');
	line_move_up(&w, w.step_ms);
	turns_to(&w, HEAD_PORT, true);
	turns_to(&w, 2, false);
	turns_to(&w, 3, false);
}

static void its_successor_needs_no_status_to_doubt_the_link(void **)
{
	struct line_watch w = behind(3);

	hear_zone(&w, 'a');
	line_move_up(&w, w.step_ms);
	turns_to(&w, HEAD_PORT, true);
	w = behind(3);
	line_move_up(&w, w.step_ms);
	turns_to(&w, 3, false);
	w = behind(3);
	hear_zone(&w, 'a');
	turns_to(&w, 2, false);
	turns_to(&w, 3, false);
}

static void nobody_is_asked_about_the_head_or_a_probed_machine(void **)
{
	struct line_watch w = entrance();

	w.head.port = 1;
	turns_to(&w, 2, false);
	w = entrance();
	w.ticket.place.is_probe = true;
	turns_to(&w, 2, true);
}

/* Whether a member that has had this speed is an heir, after two statuses from these zones. */
static bool inherits(uint64_t pace, char first, char second)
{
	struct line_watch w = behind(1);

	hear_zone(&w, first);
	w.top_pace = pace;
	hear_zone(&w, second);
	return w.is_heir;
}

/* To overtake would put a healthy machine behind the narrow link. */
static void a_successor_probes_even_a_source_that_was_overtaken_before(void **)
{
	assert_true(inherits(MB, 'a', 'b'));
	assert_false(inherits(0, 'a', 'b'));
	assert_false(inherits(MB, 'a', 'a'));
	assert_false(inherits(MB, 'b', 'b'));
	EXPECT(PROBES, LAGGING, FAR, .source.was_passed = true, .w.is_heir = true);
}

static void a_probe_into_a_zone_is_not_compared_with_the_first_measurement(void **)
{
	EXPECT(STAYS, LAGGING, FAR, .source.size = 9 * MB, .for_ms = 1000);
	EXPECT(PROBES, LAGGING, FAR, .source.size = 9 * MB, .for_ms = 2000);
	EXPECT(PROBES, LAGGING, .w.narrow_rate = 9 * MB, .source.size = 9 * MB, .for_ms = 1000);
	EXPECT(STAYS, LAGGING, .w.narrow_rate = 9 * MB, .for_ms = 1000);
}

/* The entrance is displaced from behind this port, and then lags behind port 1. */
static void expect_after_displacement(enum outcome outcome, uint16_t port, uint64_t lost_ms)
{
	const struct line_ticket before = {.count = 1, .before = {{.port = port}}};

	EXPECT(outcome, LAGGING, FAR, .source.was_passed = true, .w.ticket = before,
		.w.lost_ms = lost_ms);
}

static void an_entrance_that_lags_behind_a_second_source_probes_it(void **)
{
	expect_after_displacement(PROBES, 2, 100);
	expect_after_displacement(OVERTAKES, 2, 0);
	expect_after_displacement(OVERTAKES, 1, 100);
}

/* It lacks 10 MB, has had 2 MB/s, and is far ahead of its source. */
#define EXILED .theirs = MB / 4, .had = 90 * MB, .w.top_pace = 2 * MB

static void a_machine_behind_a_narrow_link_waits_only_as_long_as_the_rest_takes(void **)
{
	EXPECT(STAYS, EXILED, FAR, .w.is_in_heads_zone = true, .for_ms = 5000);
	EXPECT(LEAVES, EXILED, FAR, .w.is_in_heads_zone = true, .for_ms = 6000);
	EXPECT(STAYS, EXILED, .w.is_in_heads_zone = true, .for_ms = 6000);
	EXPECT(STAYS, EXILED, FAR, .w.is_in_heads_zone = true, .w.lacks_total = true,
		.for_ms = 6000);
	/* The head loads from a URL, so there may be no provider. */
	EXPECT(STAYS, EXILED, FAR, .w.is_in_heads_zone = true, .w.head.port = 1, .for_ms = 6000);
}

/* The machines of another zone would each bring a copy across. */
static void only_a_machine_of_the_heads_zone_does_so(void **)
{
	struct line_watch w = {};

	EXPECT(STAYS, EXILED, FAR, .for_ms = 6000);
	line_follow(&w, &(struct line_ticket){.place = *PLACE(.group = LINE_HEADS_GROUP)}, 0, 1);
	line_follow(&w, &(struct line_ticket){.place = *PLACE(.group = 9)}, 0, 1);
	assert_true(w.is_in_heads_zone);
	line_follow(&w, &(struct line_ticket){.place = {.line = 8, .group = 9}}, 0, 1);
	assert_false(w.is_in_heads_zone);
}

static void a_source_that_is_moving_itself_is_not_probed(void **)
{
	EXPECT(STAYS, .own = MB, FAR, .source.size = 50 * MB, .source.top_rate = 9 * MB);
	EXPECT(STAYS, LAGGING, FAR, .for_ms = 1000); /* nor one that had nothing to send at first */
}

static void a_slow_source_that_has_finished_is_probed(void **)
{
	EXPECT(PROBES, .own = MB, FAR, .source.size = 100 * MB, .source.top_rate = 9 * MB);
}

static void the_next_such_machine_waits_again(void **)
{
	struct scene s = {EXILED, FAR, .w.is_in_heads_zone = true, .for_ms = 5000};

	assert_int_equal(play(&s), STAYS);
	line_begin_watch(&s.w, s.w.step_ms);
	for (int i = 0; i < 8; i++) {
		line_heard(&s.w, &s.source, 1, s.w.step_ms + 500);
		assert_int_equal(line_step(&s.w, s.had, s.w.step_ms + 500), LINE_STAY);
	}
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_entrance_displaces_nobody_while_its_link_is_down),
		cmocka_unit_test(the_time_behind_an_entrance_counts_as_part_of_the_outage),
		cmocka_unit_test(it_overtakes_a_silent_source_if_the_head_answers),
		cmocka_unit_test(after_an_outage_the_source_has_the_usual_time_to_answer),
		cmocka_unit_test(an_answer_from_its_own_zone_does_not_count),
		cmocka_unit_test(only_bytes_end_an_outage),
		cmocka_unit_test(the_zone_of_the_head_waits_for_no_link),
		cmocka_unit_test(its_successor_needs_no_status_to_doubt_the_link),
		cmocka_unit_test(nobody_is_asked_about_the_head_or_a_probed_machine),
		cmocka_unit_test(a_successor_probes_even_a_source_that_was_overtaken_before),
		cmocka_unit_test(a_probe_into_a_zone_is_not_compared_with_the_first_measurement),
		cmocka_unit_test(
			a_machine_behind_a_narrow_link_waits_only_as_long_as_the_rest_takes),
		cmocka_unit_test(only_a_machine_of_the_heads_zone_does_so),
		cmocka_unit_test(an_entrance_that_lags_behind_a_second_source_probes_it),
		cmocka_unit_test(a_source_that_is_moving_itself_is_not_probed),
		cmocka_unit_test(a_slow_source_that_has_finished_is_probed),
		cmocka_unit_test(the_next_such_machine_waits_again),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
