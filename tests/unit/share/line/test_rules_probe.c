/* SPDX-License-Identifier: BSD-2-Clause */
/* When a member probes, and what it concludes. */
#include "scene.h"

#include <stdcountof.h>

/* ---- A far head ---- */

static void a_source_has_three_round_trips_more_to_answer_and_ten_to_send(void **)
{
	EXPECT(STAYS, .source.silent_ms = 3000, .w.trip_ms = 1000, .for_ms = 4000);
	EXPECT(OVERTAKES, .source.silent_ms = 3000, .w.trip_ms = 1000, .for_ms = 4500);
	EXPECT(STAYS, .w.trip_ms = 1000, .for_ms = 14500);
	EXPECT(OVERTAKES, .w.trip_ms = 1000, .for_ms = 16000);
}

static void a_burst_from_far_away_is_no_lag(void **)
{
	EXPECT(OVERTAKES, LAGGING, .their_wire = 7 * MB, .for_ms = 1000, .w.trip_ms = 2);
	EXPECT(STAYS, LAGGING, .their_wire = 7 * MB, .for_ms = 1000, .w.trip_ms = 3);
	EXPECT(OVERTAKES, LAGGING, .their_wire = 7 * MB, .w.trip_ms = 3);
	EXPECT(OVERTAKES, LAGGING, .for_ms = 1000, .w.trip_ms = 3);
}

static void the_first_member_is_tested_once_it_has_had_time_to_gain_speed(void **)
{
	EXPECT(STAYS, IN_STEP, FIRST, HEAD_AT(80));
	EXPECT(PROBES, IN_STEP, FIRST, HEAD_AT(80), .for_ms = 4000);
}

#define KEEPS_BACK(factor)                                                                         \
	IN_STEP, FIRST, .their_wire = MB, .source.wire_rate = (factor) * MB, .for_ms = 2000

static void the_bytes_that_it_keeps_back_count_for_its_speed(void **)
{
	EXPECT(OVERTAKES, KEEPS_BACK(4), .total = 40 * MB);
	EXPECT(STAYS, KEEPS_BACK(4), .total = 40 * MB, HEAD_AT(3));
	EXPECT(PROBES, KEEPS_BACK(2), .total = 40 * MB, HEAD_AT(3));
	EXPECT(STAYS, KEEPS_BACK(2), .own_wire = MB / 2, .total = 40 * MB, HEAD_AT(3));
	EXPECT(STAYS, KEEPS_BACK(0), .total = 10 * MB, HEAD_AT(3));
}

static void a_probe_has_to_beat_its_best_speed_or_the_member_returns(void **)
{
	const struct scene near = {KEEPS_BACK(2), HEAD_AT(3)};
	const struct scene far = {KEEPS_BACK(2), FAR, .w.is_near_probe = true};

	const struct scene back = probe_head(near, 29 * MB / 10, RETURNS);
	assert_int_equal(line_source(&back.w)->port, 1);
	assert_int_equal(back.w.narrow_rate, 0);
	assert_true(back.w.grown.theirs == 0 && back.w.window.ms == 0);
	probe_head(near, 31 * MB / 10, KEEPS_PROBED);
	assert_int_equal(probe_head(far, 14 * MB / 10, YIELDS).w.narrow_rate, MB + 1);
	probe_head(far, 16 * MB / 10, KEEPS_PROBED);
	probe_head((struct scene){LAGGING, FAR, .w.is_near_probe = true}, MB, YIELDS);
}

static void a_former_speed_does_not_count_for_long(void **)
{
	assert_in_range(probes_after(LINE_FIRST), 6000, 9000);
	assert_in_range(probes_after(LINE_WHOLE), 2000, 3000);
}

#define PROBING(rate, trip) IN_STEP, .place.is_probe = true, .w.probe_rate = (rate), HEAD_AT(trip)

static void only_a_probe_of_a_near_front_gets_time_to_gain_speed(void **)
{
	EXPECT(STAYS, PROBING(MB, 80), .w.is_near_probe = true, .for_ms = 2000);
	EXPECT(RETURNS, PROBING(MB, 80), .w.is_near_probe = true);
	EXPECT(KEEPS_PROBED, PROBING(MB / 2, 80), .w.is_near_probe = true, .for_ms = 1000);
	EXPECT(YIELDS, PROBING(MB, 574), .for_ms = 1000); /* the queue of a slow downlink */
}

static void the_queue_of_a_slow_first_member_is_no_distance(void **)
{
	EXPECT(OVERTAKES, IN_STEP, FIRST, .w.trip_ms = 500, .for_ms = 2000);
	EXPECT(OVERTAKES, KEEPS_BACK(4), .total = 40 * MB, .w.trip_ms = 500);
}

/* ---- A probe moves no healthy machine ---- */

static void the_head_that_a_source_probes_is_not_learnt(void **)
{
	assert_false(learns(behind(2), LINE_MEMBER, 7, 99));
}

/* A probe loses the second of three machines, after it has got these bytes from it. Returns the
 * machine that it turns to. */
static uint16_t probes_next(uint64_t bytes, bool is_slow)
{
	struct line_watch w = behind(3);

	w.ticket.place.is_probe = true;
	w.size = MB;
	line_move_up(&w, 1000);
	w.size += bytes;
	w.source.is_slow = is_slow;
	line_move_up(&w, 1000);
	assert_true(w.ticket.place.is_probe == (w.at > 0));
	return line_source(&w)->port;
}

static void a_probe_does_not_follow_the_reader_that_it_has_slowed(void **)
{
	assert_int_equal(probes_next(1, false), 1);
	assert_int_equal(probes_next(1, true), 3);
	assert_int_equal(probes_next(0, false), 3);
}

static void a_later_probe_does_not_wait_for_the_same_dead_machine(void **)
{
	struct line_watch w = behind(3);

	w.skipped[w.skipped_count++].port = 2;
	line_move_up(&w, 1000);
	assert_int_equal(line_source(&w)->port, 3);
	w.ticket.before[3].port = 2;
	line_move_up(&w, 1000);
	assert_int_equal(w.at, 3);
}

static void a_probe_has_to_beat_the_best_recent_speed(void **)
{
	struct line_watch w = {.zone = "a"};
	uint64_t size = 0;

	line_follow(&w, &ticket, 0, 1000);
	for (uint64_t ms = 0; !w.ticket.place.is_probe; ms += 500) {
		line_heard(&w,
			&STATUS(LINE_MEMBER, .size = 4000 * ms, .total = ticket.total, .zone = "b"),
			1, 1000 + ms);
		w.transferred = size;
		line_step(&w, size, 1000 + ms);
		size += ms < 1000 ? 8 * MB / 10 : MB / 10;
	}
	assert_true(w.judged_rate == MB / 5 && w.probe_rate > MB);
}

static void a_probe_that_has_won_begins_a_new_measurement(void **)
{
	struct scene s = {LAGGING, .place.is_probe = true, .w.probe_rate = MB / 2};

	assert_int_equal(play(&s), KEEPS_PROBED);
	assert_string_equal(s.w.judgement.why, "the probed machine is faster");
	assert_int_equal(s.w.window.ms, 0);
}

/* ---- No judgement holds for ever ---- */

static void one_slow_poll_delays_the_overtaking(void **)
{
	EXPECT(STAYS, LAGGING, ONE_QUEUED, .for_ms = 1000);
	EXPECT(OVERTAKES, LAGGING, ONE_QUEUED, .for_ms = 2000);
	EXPECT(OVERTAKES, LAGGING, ONE_QUEUED, .for_ms = 1000, .source.was_passed = true);
	EXPECT(YIELDS, LAGGING, ONE_QUEUED, FAR);
}

static void a_futile_move_shows_that_the_own_link_is_slow(void **)
{
	struct scene s = {LAGGING};

	assert_int_equal(play(&s), OVERTAKES);
	/* That holds at its next position too. */
	line_follow(&s.w, &ticket, 0, 1000);
	EXPECT(IS_SLOW, LAGGING, .w.left_lags = s.w.left_lags, .for_ms = 1000);
	EXPECT(IS_SLOW, LAGGING, .w.narrow_rate = 3 * MB);
	EXPECT(PROBES, LAGGING, .w.narrow_rate = 4 * MB);
}

static void a_member_steps_back_once_and_then_probes(void **)
{
	EXPECT(PROBES, LAGGING, QUEUED, STEPPED_BACK);
	EXPECT(PROBES, LAGGING, QUEUED, FAR, .w.narrow_rate = MB);
	EXPECT(RETURNS, IN_STEP, .place.is_probe = true, .w.probe_rate = MB, STEPPED_BACK);
}

/* The head has left it in place, as it was alone in its zone. Others may have come since. */
static void an_entrance_offers_its_position_after_each_failed_probe(void **)
{
	EXPECT(YIELDS, IN_STEP, .place.is_probe = true, .w.probe_rate = MB, .w.narrow_rate = MB);
	EXPECT(PROBES, IN_STEP, FIRST, FAR, .w.probed.port = 1, .w.pause_ms = 8000);
}

static void an_entrance_that_has_become_slow_blames_itself_within_its_zone(void **)
{
	struct scene s = {LAGGING, .place.is_probe = true, .w.probe_rate = 9 * MB};

	assert_int_equal(play(&s), YIELDS);
	EXPECT(IS_SLOW, LAGGING, .w.narrow_rate = s.w.narrow_rate);
	/* So does one that has yielded earlier. */
	s = (struct scene){LAGGING, .w.narrow_rate = 9 * MB};
	EXPECT(IS_SLOW, LAGGING, .w.narrow_rate = probe_head(s, MB, RETURNS).w.narrow_rate);
	s = (struct scene){LAGGING, STEPPED_BACK};
	assert_int_equal(probe_head(s, 0, RETURNS).w.narrow_rate, MB);
}

static void only_a_faulty_machine_probes_before_it_passes_a_slow_one(void **)
{
	EXPECT(OVERTAKES, IN_STEP, .source.is_slow = true, .w.passes = 2, .for_ms = 1);
	EXPECT(PROBES, IN_STEP, .source.is_slow = true, .w.passes = 3);
	EXPECT(PROBES, IN_STEP, .source.is_slow = true, STEPPED_BACK);
	EXPECT(PROBES, IN_STEP, .source.is_slow = true, STEPPED_BACK, .place.is_probe = true,
		.for_ms = 1);
	EXPECT(STAYS, IN_STEP, .source.is_slow = true, .place.is_leaf = true);
}

static void a_source_that_has_stepped_back_is_left_at_once(void **)
{
	EXPECT(OVERTAKES, IN_STEP, .place = ticket.place, .source.place = {7, .number = 6},
		.for_ms = 1);
	EXPECT(STAYS, IN_STEP, .place = ticket.place, .source.place = {7, .number = 4});
	EXPECT(STAYS, IN_STEP, .place = ticket.place, .source.place = {8, .number = 6});
}

static void a_slow_machine_says_so_until_it_is_faster(void **)
{
	struct line_watch w = {.narrow_rate = 1000, .wire_rate = 1999};

	assert_false(describe(&w, STATUS(LINE_MEMBER), 1000).is_slow);
	w.is_slow = true;
	assert_true(describe(&w, STATUS(LINE_MEMBER), 1000).is_slow);
	assert_false(describe(&w, STATUS(LINE_HEAD), 1000).is_slow);
	w.wire_rate++;
	assert_false(describe(&w, STATUS(LINE_MEMBER), 1000).is_slow);
	w.own_peak = w.wire_rate;
	w.wire_rate = 0; /* a pause, as between two files */
	assert_false(describe(&w, STATUS(LINE_MEMBER), 1000).is_slow);
}

static void failed_probes_are_repeated_at_doubling_pauses(void **)
{
	static const uint64_t pauses_s[] = {4, 8, 16, 32, 64, 64};
	struct line_watch w = behind(1);

	for (size_t i = 0; i < countof(pauses_s); i++) {
		w.ticket.place.is_probe = true;
		line_move_up(&w, 1000);
		line_move_up(&w, 1000);
		assert_int_equal(w.pause_ms, 1000 * pauses_s[i]);
	}
}

#define PROBED(port_) LAGGING, FAR, .w.probed.port = (port_), .w.pause_ms = 8000

static void a_failed_probe_holds_for_one_source_and_for_a_time(void **)
{
	EXPECT(STAYS, PROBED(1));
	EXPECT(PROBES, PROBED(1), .for_ms = 8000);
	EXPECT(PROBES, PROBED(2));
	EXPECT(STAYS, PROBED(2), STEPPED_BACK, .for_ms = 2000);
	EXPECT(PROBES, PROBED(2), STEPPED_BACK);
}

#define SLOWED .w.top_pace = 4 * MB, .w.has_tried = true

static void the_front_is_tested_again_when_the_line_has_slowed(void **)
{
	EXPECT(PROBES, IN_STEP, FIRST, SLOWED, HEAD_AT(3));
	EXPECT(PROBES, IN_STEP, FIRST, SLOWED, FAR);
	EXPECT(OVERTAKES, .had = 50 * MB, .theirs = MB, FIRST, SLOWED);
	EXPECT(OVERTAKES, .own = MB, WHOLE, SLOWED);
	EXPECT(PROBES, IN_STEP, .source.is_narrow = true, SLOWED);
	EXPECT(PROBES, IN_STEP, FIRST, .source.is_narrow = true, SLOWED);
	EXPECT(STAYS, IN_STEP, SLOWED);
	EXPECT(STAYS, IN_STEP, FIRST, SLOWED, .source.rate = 2 * MB, HEAD_AT(3));
	EXPECT(STAYS, IN_STEP, FIRST, SLOWED, .total = 10 * MB);
	EXPECT(OVERTAKES, LAGGING, FIRST, SLOWED, HEAD_AT(3));
}

static void a_near_front_is_tested_at_half_its_speed_and_once(void **)
{
	struct scene s = {IN_STEP, FIRST, SLOWED, .source.rate = 2 * MB};

	assert_int_equal(play(&s), OVERTAKES);
	assert_int_equal(s.w.top_pace, 0);
	EXPECT(STAYS, IN_STEP, FIRST, SLOWED, .source.rate = 5 * MB / 2);
}

/* Whether a member still expects its former speed after it has heard these two of its source. */
static bool remembers_pace(enum line_role before, struct line_status then)
{
	struct line_watch w = behind(1);

	w.top_pace = MB;
	line_heard(&w, &STATUS(before), 1, 1000);
	line_heard(&w, &then, 1, 1500);
	return w.top_pace == MB;
}

static void the_next_member_does_not_repeat_that_test(void **)
{
	assert_false(remembers_pace(LINE_MEMBER, STATUS(LINE_FIRST, .has_tried = true)));
	assert_true(remembers_pace(LINE_MEMBER, STATUS(LINE_FIRST)));
	assert_true(remembers_pace(LINE_MEMBER, STATUS(LINE_MEMBER, .has_tried = true)));
	assert_true(remembers_pace(LINE_FIRST, STATUS(LINE_FIRST, .has_tried = true)));
}

static void a_failed_probe_lowers_the_speed_that_a_member_expects(void **)
{
	const struct scene slowed = {IN_STEP, FIRST, SLOWED, HEAD_AT(3)};

	assert_int_equal(probe_head(slowed, MB, RETURNS).w.top_pace, 3 * MB);
}

static void a_wait_does_not_fade_the_best_speeds(void **)
{
	struct line_watch w = behind(1);

	w.own_peak = w.source_peak = MB;
	for (uint64_t ms = 1000; ms < 9000; ms += 500) {
		line_heard(&w, &STATUS(LINE_MEMBER, .is_waiting = true), 1, ms);
		line_step(&w, 0, ms);
	}
	assert_true(w.own_peak == MB && w.source_peak == MB);
}

/* It gets 4,000 bytes a second, and its source 1,000. */
static uint64_t top_pace_as(enum line_role own, enum line_role source)
{
	struct line_watch w = {.source = {source, .wire_rate = 1000}};

	describe(&w, STATUS(own), 1000);
	w.transferred = 4000;
	describe(&w, STATUS(own), 2000);
	describe(&w, STATUS(own), 3000);
	return w.top_pace;
}

static void catching_up_does_not_show_how_fast_the_line_can_be(void **)
{
	assert_int_equal(top_pace_as(LINE_MEMBER, LINE_FIRST), 1000);
	assert_int_equal(top_pace_as(LINE_MEMBER, LINE_WHOLE), 4000);
	assert_int_equal(top_pace_as(LINE_FIRST, LINE_JOINING), 4000);
}

static bool is_waiting(uint64_t rate, uint64_t source_rate, uint64_t source_size)
{
	struct line_watch w = {.size = MB,
		.wire_rate = rate,
		.source = {.size = source_size, .wire_rate = source_rate}};

	return describe(&w, STATUS(LINE_MEMBER), 1000).is_waiting;
}

static void a_member_waits_for_a_source_that_is_catching_up(void **)
{
	assert_true(is_waiting(0, 1, MB - 1));
	assert_false(is_waiting(1, 1, MB - 1));
	assert_false(is_waiting(0, 0, MB - 1));
	assert_false(is_waiting(0, 1, MB));
}

static void a_source_that_was_overtaken_is_probed_when_the_line_has_slowed(void **)
{
	EXPECT(PROBES, IN_STEP, SLOWED, .source.was_passed = true);
	EXPECT(STAYS, IN_STEP, SLOWED);
	EXPECT(STAYS, IN_STEP, .w.top_pace = 2 * MB, .source.was_passed = true);
}

/* Measures a probe that has to beat 1 MB/s. Returns whether it goes on with another machine. */
static bool probes_on(struct line_watch *w, bool was_passed, uint64_t rate)
{
	const struct line_status source = {
		LINE_MEMBER, .total = ticket.total, .was_passed = was_passed};
	enum line_verdict verdict = LINE_STAY;

	w->ticket.place.is_probe = true;
	w->probe_rate = MB;
	for (uint64_t ms = 0; verdict == LINE_STAY; ms += 500) {
		w->transferred = rate * ms / 1000;
		line_heard(w, &source, 1, 1000 + ms);
		verdict = line_step(w, w->transferred, 1000 + ms);
	}
	return verdict == LINE_AGAIN && w->ticket.place.is_probe;
}

/* Probes machine `at` of a ticket with two, or the head. */
static bool goes_on(uint64_t pause_ms, bool was_passed, bool is_slow, uint64_t rate, size_t at)
{
	struct line_watch w = behind(2);

	w.at = at;
	w.pause_ms = pause_ms;
	w.is_slow = is_slow;
	return probes_on(&w, was_passed, rate) && w.at == at + 1;
}

static void a_second_probe_goes_past_a_machine_that_was_overtaken(void **)
{
	assert_true(goes_on(4000, true, false, MB, 1));
	assert_false(goes_on(0, true, false, MB, 1));
	assert_false(goes_on(4000, false, false, MB, 1));
	assert_false(goes_on(4000, true, true, MB, 1));
	assert_false(goes_on(4000, true, false, 2 * MB, 1));
	assert_false(goes_on(4000, true, false, MB, 2));
}

/* Gets 1 MB/s, and a status only at this time, if any. Returns when it first judges the speed. */
static uint64_t judges_after(bool is_probe, uint64_t status_ms)
{
	struct line_watch w = behind(2);

	w.ticket.place.is_probe = is_probe;
	for (uint64_t ms = 100; ms < 9000; ms += 100) {
		if (ms == status_ms)
			line_heard(&w, &STATUS(LINE_MEMBER, .total = ticket.total), 1, 1000 + ms);
		w.transferred = 1000 * ms;
		line_step(&w, w.transferred, 1000 + ms);
		if (w.judgement.number > 0)
			return ms;
	}
	return 0;
}

static void a_probe_ends_although_the_probed_machine_sends_no_status(void **)
{
	assert_int_equal(judges_after(true, 0), 2500);
	assert_int_equal(judges_after(false, 0), 0);
	assert_int_equal(judges_after(true, 1000), 0); /* the next status ends it */
}

static void it_leaves_out_a_machine_that_it_has_skipped(void **)
{
	struct line_watch w = behind(4);

	w.at = 1;
	w.pause_ms = 4000;
	w.skipped[w.skipped_count++] = w.ticket.before[2];
	assert_true(probes_on(&w, true, MB));
	assert_int_equal(line_source(&w)->port, 4);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_source_has_three_round_trips_more_to_answer_and_ten_to_send),
		cmocka_unit_test(a_burst_from_far_away_is_no_lag),
		cmocka_unit_test(the_first_member_is_tested_once_it_has_had_time_to_gain_speed),
		cmocka_unit_test(the_bytes_that_it_keeps_back_count_for_its_speed),
		cmocka_unit_test(a_probe_has_to_beat_its_best_speed_or_the_member_returns),
		cmocka_unit_test(a_former_speed_does_not_count_for_long),
		cmocka_unit_test(only_a_probe_of_a_near_front_gets_time_to_gain_speed),
		cmocka_unit_test(the_queue_of_a_slow_first_member_is_no_distance),
		cmocka_unit_test(the_head_that_a_source_probes_is_not_learnt),
		cmocka_unit_test(a_probe_does_not_follow_the_reader_that_it_has_slowed),
		cmocka_unit_test(a_later_probe_does_not_wait_for_the_same_dead_machine),
		cmocka_unit_test(a_probe_has_to_beat_the_best_recent_speed),
		cmocka_unit_test(a_probe_that_has_won_begins_a_new_measurement),
		cmocka_unit_test(one_slow_poll_delays_the_overtaking),
		cmocka_unit_test(a_futile_move_shows_that_the_own_link_is_slow),
		cmocka_unit_test(a_member_steps_back_once_and_then_probes),
		cmocka_unit_test(an_entrance_offers_its_position_after_each_failed_probe),
		cmocka_unit_test(an_entrance_that_has_become_slow_blames_itself_within_its_zone),
		cmocka_unit_test(only_a_faulty_machine_probes_before_it_passes_a_slow_one),
		cmocka_unit_test(a_source_that_has_stepped_back_is_left_at_once),
		cmocka_unit_test(a_slow_machine_says_so_until_it_is_faster),
		cmocka_unit_test(failed_probes_are_repeated_at_doubling_pauses),
		cmocka_unit_test(a_failed_probe_holds_for_one_source_and_for_a_time),
		cmocka_unit_test(the_front_is_tested_again_when_the_line_has_slowed),
		cmocka_unit_test(a_near_front_is_tested_at_half_its_speed_and_once),
		cmocka_unit_test(the_next_member_does_not_repeat_that_test),
		cmocka_unit_test(a_failed_probe_lowers_the_speed_that_a_member_expects),
		cmocka_unit_test(a_wait_does_not_fade_the_best_speeds),
		cmocka_unit_test(catching_up_does_not_show_how_fast_the_line_can_be),
		cmocka_unit_test(a_member_waits_for_a_source_that_is_catching_up),
		cmocka_unit_test(a_source_that_was_overtaken_is_probed_when_the_line_has_slowed),
		cmocka_unit_test(a_second_probe_goes_past_a_machine_that_was_overtaken),
		cmocka_unit_test(it_leaves_out_a_machine_that_it_has_skipped),
		cmocka_unit_test(a_probe_ends_although_the_probed_machine_sends_no_status),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
