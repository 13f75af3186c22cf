/* SPDX-License-Identifier: BSD-2-Clause */
#include "scene.h"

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

static void the_source_knows_better_than_an_old_ticket(void **state)
{
	(void)state;
	assert_int_equal(moves_up_to(PLACE(.number = 4)), 3);
	assert_int_equal(moves_up_to(PLACE(.number = 6)), 2);
}

static void a_queue_needs_no_probe_but_a_distance_does(void **state)
{
	(void)state;
	assert_int_equal(lag_far_behind(5), LINE_TO_END);
	assert_int_equal(lag_far_behind(300), LINE_MOVE_UP);
}

/* ---- Tickets ---- */

static void an_overtaken_machine_is_skipped_until_the_position_changes(void **state)
{
	struct line_watch w = behind(LINE_BEFORE + 1);
	struct line_ticket t = w.ticket;

	(void)state;
	pass_dead_source(&w);
	line_follow(&w, &t, 0, w.step_ms);
	assert_int_equal(line_source(&w)->port, 2);
	for (size_t i = 0; i < LINE_BEFORE; i++)
		pass_dead_source(&w);
	assert_int_equal(w.skipped_count, LINE_BEFORE);
	t.place.number++;
	line_follow(&w, &t, 0, w.step_ms);
	assert_int_equal(line_source(&w)->port, 1);
}

static void only_a_probe_comes_back_from_the_head(void **state)
{
	struct line_watch w = behind(1);

	(void)state;
	w.ticket.place.is_probe = true;
	w.probe_rate = MB;
	line_move_up(&w, 1000);
	assert_int_equal(line_source(&w)->port, 99);
	pass_dead_source(&w);
	assert_int_equal(line_source(&w)->port, 1);
	assert_int_equal(w.skipped_count, 0);
	assert_int_equal(w.narrow_rate, MB);
	line_move_up(&w, w.step_ms);
	line_move_up(&w, w.step_ms);
	assert_null(line_source(&w));
}

static void a_member_remembers_that_it_was_overtaken(void **state)
{
	struct line_watch slow = behind(1);

	(void)state;
	assert_true(is_passed_at(behind(1), PLACE(.number = 6)));
	assert_false(is_passed_at(behind(0), PLACE(.number = 6)));
	assert_false(is_passed_at(behind(1), &(struct line_place){.line = 8, .number = 6}));
	slow.reason = LINE_SLOW;
	assert_false(is_passed_at(slow, PLACE(.number = 6)));
	slow.passes = 1;
	assert_true(is_passed_at(slow, PLACE(.number = 6)));
}

static void a_ticket_takes_only_new_members_of_its_line(void **state)
{
	struct line_watch probing = behind(2), skipping = behind(2);
	const struct line_ticket t = skipping.ticket;

	(void)state;
	assert_true(learns(behind(2), LINE_MEMBER, 7, 50));
	assert_false(learns(behind(2), LINE_MEMBER, 7, 2));
	assert_false(learns(behind(2), LINE_MEMBER, 7, 0));
	assert_false(learns(behind(2), LINE_MEMBER, 8, 50));
	assert_false(learns(behind(2), LINE_FIRST, 7, 50));
	assert_false(learns(behind(0), LINE_MEMBER, 7, 50));
	assert_false(learns(behind(LINE_BEFORE + 1), LINE_MEMBER, 7, 50));
	probing.ticket.place.is_probe = true;
	assert_false(learns(probing, LINE_MEMBER, 7, 50));
	pass_dead_source(&skipping);
	line_follow(&skipping, &t, 0, skipping.step_ms);
	assert_false(learns(skipping, LINE_MEMBER, 7, 1));
}

/* ---- The own status ---- */

static void the_status_builds_on_that_of_the_source(void **state)
{
	struct line_watch w = behind(1);

	(void)state;
	w.ticket.total = 0;
	line_heard(&w, &STATUS(LINE_MEMBER, .depth = 2, .total = 70), 3, 1000);
	line_heard(&w, &STATUS(LINE_MEMBER, .depth = UINT32_MAX, .is_waiting = true), 9, 1000);
	assert_int_equal(w.ticket.total, 70);
	assert_int_equal(describe(&w, STATUS(LINE_MEMBER), 1000).depth, 3);
	assert_int_equal(describe(&w, STATUS(LINE_FIRST), 1000).depth, 1);
	assert_int_equal(describe(&w, STATUS(LINE_MEMBER), 1000).rtt_ms, 9);
	assert_false(describe(&w, STATUS(LINE_JOINING), 1000).is_waiting);
	assert_true(describe(&w, STATUS(LINE_HEAD, .is_waiting = true), 1000).is_waiting);
	assert_true(describe(&w, STATUS(LINE_FIRST, .is_waiting = true), 1000).is_waiting);
}

static void the_rate_is_measured_over_half_a_second(void **state)
{
	struct line_watch w = behind(1);

	(void)state;
	assert_int_equal(describe(&w, STATUS(LINE_MEMBER, .size = 7000), 1000).rate, 0);
	assert_int_equal(describe(&w, STATUS(LINE_MEMBER, .size = 7900), 1100).rate, 0);
	w.transferred = 300;
	assert_int_equal(describe(&w, STATUS(LINE_MEMBER, .size = 8000), 1500).rate, 2000);
	const struct line_status later = describe(&w, STATUS(LINE_MEMBER, .size = 8100), 2000);
	assert_true(later.rate == 200 && later.top_rate == 2000);
	assert_true(later.transferred == 300 && later.wire_rate == 0 && later.top_wire_rate == 600);
}

static void a_narrow_link_is_slow_and_leads_to_another_zone(void **state)
{
	(void)state;
	assert_true(is_narrow(STATUS(LINE_MEMBER, .zone = "b"), 1999));
	assert_false(is_narrow(STATUS(LINE_MEMBER, .zone = "b"), 2000));
	assert_false(is_narrow(STATUS(LINE_MEMBER, .zone = "a"), 1000));
	assert_false(is_narrow(STATUS(LINE_MEMBER), 1000));
}

/* ---- The verdict on a source ---- */

static void a_verdict_comes_with_its_reason_and_its_inputs(void **state)
{
	struct scene s = {LAGGING, .rtt_ms = {7, 7}, .source = {.rate = 10 * MB, .rtt_ms = 3}};
	const struct line_judgement *j = &s.w.judgement;

	(void)state;
	assert_int_equal(play(&s), OVERTAKES);
	assert_true(j->number == 1 && j->verdict == LINE_MOVE_UP && j->source.port == 1);
	assert_string_equal(j->why, "the source passes the file on too slowly");
	assert_true(j->rate == MB && j->source_rate == 10 * MB && j->lag == 9 * MB);
	assert_true(j->rtt_ms[0] == 7 && j->source_rtt_ms == 3);
	s = (struct scene){IN_STEP, .place.is_probe = true, .w.head.port = 99};
	assert_int_equal(play(&s), KEEPS_PROBED);
	assert_int_equal(j->source.port, 99);
}

static void a_small_lag_is_tolerated(void **state)
{
	(void)state;
	EXPECT(OVERTAKES, LAGGING);
	EXPECT(STAYS, LAGGING, .source.role = LINE_WHOLE, .w.head = ticket.before[0],
		.for_ms = 1000);
	EXPECT(STAYS, LAGGING, .w.slack = 50 * MB);
	EXPECT(STAYS, LAGGING, .total = 100000 * MB);
	EXPECT(OVERTAKES, .own = 2 * MB, .theirs = 5 * MB);
	EXPECT(STAYS, .own = 2 * MB, .theirs = 5 * MB, FAR);
	EXPECT(YIELDS, .own = 2 * MB, .theirs = 5 * MB, FAR, QUEUED);
}

static void a_source_that_has_slowed_is_measured_by_what_it_could_send(void **state)
{
	(void)state;
	EXPECT(STAYS, IN_STEP, .source = {.size = 50 * MB, .top_rate = 2 * MB});
	EXPECT(OVERTAKES, IN_STEP, .source = {.size = 50 * MB, .top_rate = 9 * MB});
	EXPECT(STAYS, IN_STEP, .source = {.size = MB, .top_rate = 9 * MB});
	EXPECT(OVERTAKES, LAGGING, .source.top_rate = MB);
}

static void a_lasting_queue_shows_that_the_own_link_is_slow(void **state)
{
	(void)state;
	EXPECT(IS_SLOW, LAGGING, QUEUED);
	EXPECT(STAYS, IN_STEP, QUEUED);
	EXPECT(OVERTAKES, LAGGING, .rtt_ms = {300, 300});
	EXPECT(OVERTAKES, LAGGING, .rtt_ms = {450, 450}, .source.rtt_ms = 100);
	EXPECT(IS_SLOW, LAGGING, .rtt_ms = {451, 451}, .source.rtt_ms = 100);
}

static void a_source_that_is_known_to_be_slow_needs_no_probe(void **state)
{
	(void)state;
	EXPECT(PROBES, LAGGING, FAR);
	EXPECT(OVERTAKES, LAGGING, FAR, .source.is_slow = true);
	EXPECT(OVERTAKES, LAGGING, FAR, .source.was_passed = true);
	EXPECT(OVERTAKES, IN_STEP, .source.is_slow = true);
}

static void a_probe_has_to_be_clearly_faster(void **state)
{
	(void)state;
	EXPECT(KEEPS_PROBED, IN_STEP, .place.is_probe = true, .w.probe_rate = MB * 6 / 10);
	EXPECT(YIELDS, IN_STEP, .place.is_probe = true, .w.probe_rate = MB * 7 / 10);
}

static void a_leaf_leaves_only_a_whole_source_with_much_to_go(void **state)
{
	(void)state;
	EXPECT(LEAVES, .own = MB, WHOLE, .place.is_leaf = true);
	EXPECT(STAYS, .own = MB, .had = 96 * MB, WHOLE, .place.is_leaf = true);
	EXPECT(STAYS, LAGGING, .place.is_leaf = true);
}

static void a_source_with_fewer_bytes_may_catch_up_unless_it_is_slow(void **state)
{
	(void)state;
	EXPECT(STAYS, .had = 50 * MB, .theirs = MB, FIRST, .for_ms = 20000);
	EXPECT(OVERTAKES, .had = 50 * MB, .theirs = MB, .source.is_slow = true);
	EXPECT(PROBES, .had = 50 * MB, .theirs = MB, .source.is_slow = true, STEPPED_BACK);
	EXPECT(STAYS, .had = 90 * MB, .theirs = 20000, .for_ms = 1799000);
	EXPECT(OVERTAKES, .had = 90 * MB, .theirs = 20000, .for_ms = 1800000);
	EXPECT(OVERTAKES, .had = 50 * MB, .source.size = MB, .for_ms = 6000);
}

static void a_limit_explains_a_speed_that_is_near_it(void **state)
{
	(void)state;
	EXPECT(IS_SLOW, LAGGING, .w.limit = MB);
	EXPECT(STAYS, LAGGING, .w.limit = MB, STEPPED_BACK);
	EXPECT(OVERTAKES, LAGGING, .w.limit = 2 * MB);
	EXPECT(STAYS, LAGGING, .w.is_sender_limited = true, .source.rate_limit = MB);
	EXPECT(OVERTAKES, LAGGING, .w.is_sender_limited = true, .source.rate_limit = 2 * MB);
	EXPECT(OVERTAKES, LAGGING, .w.is_sender_limited = true);
	EXPECT(OVERTAKES, LAGGING, .source.rate_limit = MB);
}

static void only_its_own_group_stays_behind_a_narrow_link(void **state)
{
	(void)state;
	EXPECT(PROBES, IN_STEP, .place.group = 2, .source = {.rate = MB, .is_narrow = true});
	EXPECT(STAYS, IN_STEP, .place.group = 2, .source.rate = MB);
	EXPECT(STAYS, IN_STEP, .source = {.rate = MB, .is_narrow = true});
}

static void the_front_of_a_line_is_tested_once(void **state)
{
	(void)state;
	EXPECT(OVERTAKES, IN_STEP, FIRST, .source.rate = MB);
	EXPECT(OVERTAKES, IN_STEP, FIRST, .source.rate = MB, .source.rate_limit = 2 * MB);
	EXPECT(OVERTAKES, .own = MB, WHOLE, .source.rate = MB, .source.rate_limit = MB);
	EXPECT(PROBES, IN_STEP, FIRST, FAR);
	EXPECT(STAYS, IN_STEP, FIRST, .w.has_tried = true);
	EXPECT(STAYS, IN_STEP, FIRST, .source.has_tried = true);
	EXPECT(STAYS, IN_STEP, FIRST, .source.is_waiting = true);
	EXPECT(STAYS, IN_STEP, FIRST, .total = 10 * MB);
}

static void a_download_that_neither_reports_nor_sends_is_dead(void **state)
{
	(void)state;
	EXPECT(OVERTAKES, .source.silent_ms = 3000);
	EXPECT(STAYS, IN_STEP, .source.silent_ms = 3000);
	EXPECT(STAYS, .source = {.silent_ms = 3000, .is_waiting = true});
	EXPECT(OVERTAKES, .source = {LINE_HEAD, .silent_ms = 5000, .is_waiting = true});
}

static void a_long_fast_line_decides_sooner(void **state)
{
	const struct line_watch quick = {.ticket.place.number = 32, .top_wire_rate = 25 * MB};

	(void)state;
	assert_true(line_check_ms(&quick) < LINE_CHECK_MS);
	EXPECT(OVERTAKES, .source.silent_ms = 1500, .place.number = 32, .source.top_rate = 25 * MB);
	EXPECT(STAYS, .source.silent_ms = 1500, .place.number = 31, .source.top_rate = 25 * MB);
	EXPECT(STAYS, .source.silent_ms = 1500, .place.number = 32, .source.top_rate = 24 * MB);
}

static void a_measurement_begins_with_the_first_status(void **state)
{
	struct line_watch w = {0};

	(void)state;
	line_follow(&w, &ticket, 0, 1);
	line_heard(&w, &STATUS(LINE_MEMBER), 1, 100);
	line_step(&w, 0, 100);
	assert_int_equal(w.window.ms, 100);
}

static void a_member_at_its_own_limit_holds_nobody_back(void **state)
{
	(void)state;
	EXPECT(OVERTAKES, IN_STEP, AT_LIMIT, .source.size = MB);
	EXPECT(OVERTAKES, IN_STEP, AT_LIMIT, FIRST, .source.has_tried = true);
	EXPECT(OVERTAKES, IN_STEP, AT_LIMIT, .w.limit = 3 * MB);
	EXPECT(OVERTAKES, .theirs = MB, .had = 50 * MB, AT_LIMIT);
	EXPECT(STAYS, IN_STEP, AT_LIMIT, .w.limit = 2 * MB);
	EXPECT(STAYS, IN_STEP, AT_LIMIT, .source.role = LINE_HEAD);
	EXPECT(STAYS, .own = MB / 2, .theirs = MB, AT_LIMIT);
	EXPECT(STAYS, IN_STEP, .source.rate = MB, .source.own_limit = 2 * MB);
	EXPECT(LEAVES, IN_STEP, AT_LIMIT, .place.is_leaf = true);
	EXPECT(STAYS, IN_STEP, AT_LIMIT, .place.is_leaf = true, .w.head = ticket.before[0]);
}

/* ---- Coded transfers ---- */

static void a_lag_has_to_show_in_the_file_and_on_the_wire(void **state)
{
	(void)state;
	EXPECT(STAYS, LAGGING, .their_wire = MB);
	EXPECT(STAYS, IN_STEP, .own_wire = MB / 10, .source.size = 50 * MB);
	EXPECT(OVERTAKES, LAGGING, .their_wire = MB, .own_wire = MB / 10);
	EXPECT(STAYS, LAGGING, .their_wire = MB, .own_wire = MB / 10, .for_ms = 1000);
	EXPECT(STAYS, IN_STEP, .their_wire = MB,
		.source = {.size = 50 * MB,
			.top_rate = 9 * MB,
			.top_wire_rate = MB,
			.was_passed = true});
}

static void the_time_for_preparing_is_not_measured(void **state)
{
	(void)state;
	EXPECT(STAYS, LAGGING, .preparing_ms = 850, .for_ms = 9000);
	EXPECT(STAYS, .theirs = MB, .preparing_ms = 1000);
	EXPECT(STAYS, .preparing_ms = 1000, .for_ms = 9000);
	EXPECT(OVERTAKES, LAGGING, .preparing_ms = 500);
	EXPECT(OVERTAKES, .source.silent_ms = 3000, .preparing_ms = 1000);
}

#define SHRUNK IN_STEP, .own_wire = MB / 10, .their_wire = MB / 10, .source.wire_rate = MB / 10

static void bytes_that_shrink_make_no_link_faster(void **state)
{
	(void)state;
	EXPECT(YIELDS, SHRUNK, .place.is_probe = true, .w.probe_rate = MB / 10);
	EXPECT(IS_SLOW, LAGGING, .own_wire = MB / 10, .w.left_rate = MB / 10);
}

static void limits_are_about_wire_bytes(void **state)
{
	(void)state;
	EXPECT(STAYS, SHRUNK, AT_LIMIT);
	EXPECT(OVERTAKES, SHRUNK, .source.own_limit = MB / 10);
	EXPECT(OVERTAKES, SHRUNK, FIRST, .source.rate = MB, .source.rate_limit = MB);
	EXPECT(STAYS, SHRUNK, FIRST, .source.rate_limit = MB / 10);
	EXPECT(OVERTAKES, LAGGING, .own_wire = MB / 10, .w.limit = MB);
}

/* ---- A far head ---- */

static void a_source_has_three_round_trips_more_to_answer_and_ten_to_send(void **state)
{
	(void)state;
	EXPECT(STAYS, .source.silent_ms = 3000, .w.trip_ms = 1000, .for_ms = 4000);
	EXPECT(OVERTAKES, .source.silent_ms = 3000, .w.trip_ms = 1000, .for_ms = 4500);
	EXPECT(STAYS, .w.trip_ms = 1000, .for_ms = 14500);
	EXPECT(OVERTAKES, .w.trip_ms = 1000, .for_ms = 16000);
}

static void a_burst_from_far_away_is_no_lag(void **state)
{
	(void)state;
	EXPECT(OVERTAKES, LAGGING, .their_wire = 7 * MB, .for_ms = 1000, .w.trip_ms = 2);
	EXPECT(STAYS, LAGGING, .their_wire = 7 * MB, .for_ms = 1000, .w.trip_ms = 3);
	EXPECT(OVERTAKES, LAGGING, .their_wire = 7 * MB, .w.trip_ms = 3);
	EXPECT(OVERTAKES, LAGGING, .for_ms = 1000, .w.trip_ms = 3);
}

static void the_first_member_is_tested_once_it_has_had_time_to_gain_speed(void **state)
{
	(void)state;
	EXPECT(STAYS, IN_STEP, FIRST, HEAD_AT(80));
	EXPECT(PROBES, IN_STEP, FIRST, HEAD_AT(80), .for_ms = 4000);
}

#define KEEPS_BACK(factor)                                                                         \
	IN_STEP, FIRST, .their_wire = MB, .source.wire_rate = (factor)*MB, .for_ms = 2000

static void the_bytes_that_it_keeps_back_count_for_its_speed(void **state)
{
	(void)state;
	EXPECT(OVERTAKES, KEEPS_BACK(4), .total = 40 * MB);
	EXPECT(STAYS, KEEPS_BACK(4), .total = 40 * MB, HEAD_AT(3));
	EXPECT(PROBES, KEEPS_BACK(2), .total = 40 * MB, HEAD_AT(3));
	EXPECT(STAYS, KEEPS_BACK(2), .own_wire = MB / 2, .total = 40 * MB, HEAD_AT(3));
	EXPECT(STAYS, KEEPS_BACK(0), .total = 10 * MB, HEAD_AT(3));
}

static void a_probe_has_to_beat_its_best_speed_or_the_member_returns(void **state)
{
	const struct scene near = {KEEPS_BACK(2), HEAD_AT(3)};
	const struct scene far = {KEEPS_BACK(2), FAR, .w.is_near_probe = true};

	(void)state;
	const struct scene back = probe_head(near, 29 * MB / 10, RETURNS);
	assert_int_equal(line_source(&back.w)->port, 1);
	assert_int_equal(back.w.narrow_rate, 0);
	assert_true(back.w.grown.theirs == 0 && back.w.window.ms == 0);
	probe_head(near, 31 * MB / 10, KEEPS_PROBED);
	assert_int_equal(probe_head(far, 14 * MB / 10, YIELDS).w.narrow_rate, MB + 1);
	probe_head(far, 16 * MB / 10, KEEPS_PROBED);
	probe_head((struct scene){LAGGING, FAR, .w.is_near_probe = true}, MB, YIELDS);
}

static void a_former_speed_does_not_count_for_long(void **state)
{
	(void)state;
	assert_in_range(probes_after(LINE_FIRST), 6000, 9000);
	assert_in_range(probes_after(LINE_WHOLE), 2000, 3000);
}

#define PROBING(rate, trip) IN_STEP, .place.is_probe = true, .w.probe_rate = (rate), HEAD_AT(trip)

static void only_a_probe_of_a_near_front_gets_time_to_gain_speed(void **state)
{
	(void)state;
	EXPECT(STAYS, PROBING(MB, 80), .w.is_near_probe = true, .for_ms = 2000);
	EXPECT(RETURNS, PROBING(MB, 80), .w.is_near_probe = true);
	EXPECT(KEEPS_PROBED, PROBING(MB / 2, 80), .w.is_near_probe = true, .for_ms = 1000);
	EXPECT(YIELDS, PROBING(MB, 574), .for_ms = 1000); /* the queue of a slow downlink */
}

static void the_queue_of_a_slow_first_member_is_no_distance(void **state)
{
	(void)state;
	EXPECT(OVERTAKES, IN_STEP, FIRST, .w.trip_ms = 500, .for_ms = 2000);
	EXPECT(OVERTAKES, KEEPS_BACK(4), .total = 40 * MB, .w.trip_ms = 500);
}

/* ---- A probe moves no healthy machine ---- */

static void the_head_that_a_source_probes_is_not_learnt(void **state)
{
	(void)state;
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

static void a_probe_does_not_follow_the_reader_that_it_has_slowed(void **state)
{
	(void)state;
	assert_int_equal(probes_next(1, false), 1);
	assert_int_equal(probes_next(1, true), 3);
	assert_int_equal(probes_next(0, false), 3);
}

static void a_later_probe_does_not_wait_for_the_same_dead_machine(void **state)
{
	struct line_watch w = behind(3);

	(void)state;
	w.skipped[w.skipped_count++].port = 2;
	line_move_up(&w, 1000);
	assert_int_equal(line_source(&w)->port, 3);
	w.ticket.before[3].port = 2;
	line_move_up(&w, 1000);
	assert_int_equal(w.at, 3);
}

static void a_probe_has_to_beat_the_best_recent_speed(void **state)
{
	struct line_watch w = {.zone = "a"};
	uint64_t size = 0;

	(void)state;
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

static void a_probe_that_has_won_begins_a_new_measurement(void **state)
{
	struct scene s = {LAGGING, .place.is_probe = true, .w.probe_rate = MB / 2};

	(void)state;
	assert_int_equal(play(&s), KEEPS_PROBED);
	assert_int_equal(s.w.window.ms, 0);
}

/* ---- No judgement holds for ever ---- */

static void one_slow_poll_delays_the_overtaking(void **state)
{
	(void)state;
	EXPECT(STAYS, LAGGING, ONE_QUEUED, .for_ms = 1000);
	EXPECT(OVERTAKES, LAGGING, ONE_QUEUED, .for_ms = 2000);
	EXPECT(OVERTAKES, LAGGING, ONE_QUEUED, .for_ms = 1000, .source.was_passed = true);
	EXPECT(YIELDS, LAGGING, ONE_QUEUED, FAR);
}

static void a_futile_move_shows_that_the_own_link_is_slow(void **state)
{
	struct scene s = {IN_STEP, .w.left_rate = MB};

	(void)state;
	assert_int_equal(play(&s), STAYS);
	EXPECT(IS_SLOW, LAGGING, .w.left_rate = s.w.left_rate);
	EXPECT(OVERTAKES, LAGGING, .w.left_rate = MB / 2);
	EXPECT(IS_SLOW, LAGGING, .w.narrow_rate = 3 * MB);
	EXPECT(PROBES, LAGGING, .w.narrow_rate = 4 * MB);
}

static void a_member_steps_back_once_and_then_probes(void **state)
{
	(void)state;
	EXPECT(PROBES, LAGGING, QUEUED, STEPPED_BACK);
	EXPECT(PROBES, LAGGING, QUEUED, FAR, .w.narrow_rate = MB);
	EXPECT(RETURNS, IN_STEP, .place.is_probe = true, .w.probe_rate = MB, .w.narrow_rate = MB);
}

static void only_a_faulty_machine_probes_before_it_passes_a_slow_one(void **state)
{
	(void)state;
	EXPECT(OVERTAKES, IN_STEP, .source.is_slow = true, .w.passes = 2, .for_ms = 1);
	EXPECT(PROBES, IN_STEP, .source.is_slow = true, .w.passes = 3);
	EXPECT(PROBES, IN_STEP, .source.is_slow = true, STEPPED_BACK);
	EXPECT(PROBES, IN_STEP, .source.is_slow = true, STEPPED_BACK, .place.is_probe = true,
		.for_ms = 1);
	EXPECT(STAYS, IN_STEP, .source.is_slow = true, .place.is_leaf = true);
}

static void a_source_that_has_stepped_back_is_left_at_once(void **state)
{
	(void)state;
	EXPECT(OVERTAKES, IN_STEP, .place = ticket.place, .source.place = {7, 6}, .for_ms = 1);
	EXPECT(STAYS, IN_STEP, .place = ticket.place, .source.place = {7, 4});
	EXPECT(STAYS, IN_STEP, .place = ticket.place, .source.place = {8, 6});
}

static void a_slow_machine_says_so_until_it_is_faster(void **state)
{
	struct line_watch w = {.narrow_rate = 1000, .wire_rate = 1999};

	(void)state;
	assert_false(describe(&w, STATUS(LINE_MEMBER), 1000).is_slow);
	w.is_slow = true;
	assert_true(describe(&w, STATUS(LINE_MEMBER), 1000).is_slow);
	w.wire_rate++;
	assert_false(describe(&w, STATUS(LINE_MEMBER), 1000).is_slow);
}

static void failed_probes_are_repeated_at_doubling_pauses(void **state)
{
	static const uint64_t pauses_s[] = {4, 8, 16, 32, 64, 64};
	struct line_watch w = behind(1);

	(void)state;
	for (size_t i = 0; i < sizeof(pauses_s) / sizeof(pauses_s[0]); i++) {
		w.ticket.place.is_probe = true;
		line_move_up(&w, 1000);
		line_move_up(&w, 1000);
		assert_int_equal(w.pause_ms, 1000 * pauses_s[i]);
	}
}

#define PROBED(port_) LAGGING, FAR, .w.probed.port = (port_), .w.pause_ms = 8000

static void a_failed_probe_holds_for_one_source_and_for_a_time(void **state)
{
	(void)state;
	EXPECT(STAYS, PROBED(1));
	EXPECT(PROBES, PROBED(1), .for_ms = 8000);
	EXPECT(PROBES, PROBED(2));
	EXPECT(STAYS, PROBED(2), STEPPED_BACK); /* its own link is the same for all sources */
}

#define SLOWED .w.top_pace = 4 * MB, .w.has_tried = true

static void the_front_is_tested_again_when_the_line_has_slowed(void **state)
{
	(void)state;
	EXPECT(PROBES, IN_STEP, FIRST, SLOWED);
	EXPECT(PROBES, .had = 50 * MB, .theirs = MB, FIRST, SLOWED);
	EXPECT(PROBES, .own = MB, WHOLE, SLOWED);
	EXPECT(PROBES, IN_STEP, .source.is_narrow = true, SLOWED);
	EXPECT(STAYS, IN_STEP, SLOWED);
	EXPECT(STAYS, IN_STEP, FIRST, SLOWED, .source.rate = 2 * MB);
	EXPECT(STAYS, IN_STEP, FIRST, SLOWED, .total = 10 * MB);
	EXPECT(OVERTAKES, LAGGING, FIRST, SLOWED);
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

static void catching_up_does_not_show_how_fast_the_line_can_be(void **state)
{
	(void)state;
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

static void a_member_waits_for_a_source_that_is_catching_up(void **state)
{
	(void)state;
	assert_true(is_waiting(0, 1, MB - 1));
	assert_false(is_waiting(1, 1, MB - 1));
	assert_false(is_waiting(0, 0, MB - 1));
	assert_false(is_waiting(0, 1, MB));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_source_is_left_only_for_its_own_fault),
		cmocka_unit_test(a_head_is_not_left_for_a_burst),
		cmocka_unit_test(a_source_without_a_size_is_waited_for_only_if_nobody_knows_it),
		cmocka_unit_test(a_wait_or_a_limit_is_no_stall_and_is_handed_down),
		cmocka_unit_test(an_own_pause_is_not_held_against_the_source),
		cmocka_unit_test(the_source_knows_better_than_an_old_ticket),
		cmocka_unit_test(a_queue_needs_no_probe_but_a_distance_does),
		cmocka_unit_test(an_overtaken_machine_is_skipped_until_the_position_changes),
		cmocka_unit_test(only_a_probe_comes_back_from_the_head),
		cmocka_unit_test(a_member_remembers_that_it_was_overtaken),
		cmocka_unit_test(a_ticket_takes_only_new_members_of_its_line),
		cmocka_unit_test(the_status_builds_on_that_of_the_source),
		cmocka_unit_test(the_rate_is_measured_over_half_a_second),
		cmocka_unit_test(a_narrow_link_is_slow_and_leads_to_another_zone),
		cmocka_unit_test(a_verdict_comes_with_its_reason_and_its_inputs),
		cmocka_unit_test(a_small_lag_is_tolerated),
		cmocka_unit_test(a_source_that_has_slowed_is_measured_by_what_it_could_send),
		cmocka_unit_test(a_lasting_queue_shows_that_the_own_link_is_slow),
		cmocka_unit_test(a_source_that_is_known_to_be_slow_needs_no_probe),
		cmocka_unit_test(a_probe_has_to_be_clearly_faster),
		cmocka_unit_test(a_leaf_leaves_only_a_whole_source_with_much_to_go),
		cmocka_unit_test(a_source_with_fewer_bytes_may_catch_up_unless_it_is_slow),
		cmocka_unit_test(a_limit_explains_a_speed_that_is_near_it),
		cmocka_unit_test(only_its_own_group_stays_behind_a_narrow_link),
		cmocka_unit_test(the_front_of_a_line_is_tested_once),
		cmocka_unit_test(a_download_that_neither_reports_nor_sends_is_dead),
		cmocka_unit_test(a_long_fast_line_decides_sooner),
		cmocka_unit_test(a_measurement_begins_with_the_first_status),
		cmocka_unit_test(a_member_at_its_own_limit_holds_nobody_back),
		cmocka_unit_test(a_lag_has_to_show_in_the_file_and_on_the_wire),
		cmocka_unit_test(the_time_for_preparing_is_not_measured),
		cmocka_unit_test(bytes_that_shrink_make_no_link_faster),
		cmocka_unit_test(limits_are_about_wire_bytes),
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
		cmocka_unit_test(only_a_faulty_machine_probes_before_it_passes_a_slow_one),
		cmocka_unit_test(a_source_that_has_stepped_back_is_left_at_once),
		cmocka_unit_test(a_slow_machine_says_so_until_it_is_faster),
		cmocka_unit_test(failed_probes_are_repeated_at_doubling_pauses),
		cmocka_unit_test(a_failed_probe_holds_for_one_source_and_for_a_time),
		cmocka_unit_test(the_front_is_tested_again_when_the_line_has_slowed),
		cmocka_unit_test(catching_up_does_not_show_how_fast_the_line_can_be),
		cmocka_unit_test(a_member_waits_for_a_source_that_is_catching_up),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
