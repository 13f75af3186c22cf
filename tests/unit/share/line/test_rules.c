/* SPDX-License-Identifier: BSD-2-Clause */
#include "scene.h"

static void a_source_is_left_only_for_its_own_fault(void **)
{
	assert_int_equal(leaves_after(0, -1, 0), LINE_DEAD_MS);
	assert_int_equal(leaves_after(500000, 5000000, 0), 1000);
	assert_in_range(leaves_after(0, 0, 0), 5000, 6000);
	assert_in_range(leaves_after(100, 100, 0), 5000, 6000);
	assert_int_equal(leaves_after(20000, 20000, 0), 0); /* it waits for a slow origin */
	assert_int_equal(leaves_after(5000000, 5000000, 90000000), 0);
	assert_int_equal(leaves_after(4000000, 5000000, 0), 0);
	assert_int_equal(leaves_after(5000000, -1, 0), 0);
}

static void a_head_is_not_left_for_a_burst(void **)
{
	assert_int_equal(leaves_head_after(2, false), 0);
	assert_int_equal(leaves_head_after(4, false), 3000);
}

static void a_slow_head_is_not_left_if_the_url_has_failed(void **)
{
	assert_int_equal(leaves_head_after(4, true), 0);
}

static void a_source_without_a_size_is_waited_for_only_if_nobody_knows_it(void **)
{
	for (uint64_t total = 0; total < 2; total++) {
		struct line_watch w = {};
		uint64_t ms = 1000;

		line_follow(
			&w, &(struct line_ticket){ticket.place, total, 1, {{.port = 1}}}, 0, ms);
		for (; ms < 60000 && line_step(&w, 0, ms) == LINE_STAY; ms += 100)
			line_heard(&w, &(struct line_status){.size = 1000 * ms}, 1, ms);
		assert_int_equal(ms, total ? 6500 : 60000);
	}
}

static void a_wait_or_a_limit_is_no_stall_and_is_handed_down(void **)
{
	assert_true(stays_behind((struct line_status){LINE_HEAD, .is_waiting = true}, 0));
	assert_true(stays_behind((struct line_status){LINE_FIRST, .rate_limit = 2000}, 2000));
	assert_false(stays_behind((struct line_status){LINE_MEMBER, .rate_limit = 2000}, 0));
	assert_false(stays_behind((struct line_status){.role = LINE_MEMBER}, 2000));
}

static void an_own_pause_is_not_held_against_the_source(void **)
{
	struct line_watch w = {};

	line_follow(&w, &ticket, 0, 1000);
	assert_int_equal(line_step(&w, 0, 100000), LINE_STAY);
	line_move_up(&w, 100000);
	assert_null(line_source(&w));
}

static void the_source_knows_better_than_an_old_ticket(void **)
{
	assert_int_equal(moves_up_to(PLACE(.number = 4)), 3);
	assert_int_equal(moves_up_to(PLACE(.number = 6)), 2);
}

static void a_queue_needs_no_probe_but_a_distance_does(void **)
{
	assert_int_equal(lag_far_behind(5), LINE_TO_END);
	assert_int_equal(lag_far_behind(300), LINE_MOVE_UP);
}

/* ---- Tickets ---- */

static void an_overtaken_machine_is_skipped_until_the_position_changes(void **)
{
	struct line_watch w = behind(LINE_BEFORE + 1);
	struct line_ticket t = w.ticket;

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

static void only_a_probe_comes_back_from_the_head(void **)
{
	struct line_watch w = behind(1);

	w.ticket.place.is_probe = true;
	w.probe_rate = w.judged_rate = MB;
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

static void a_member_remembers_that_it_was_overtaken(void **)
{
	struct line_watch slow = behind(1);

	assert_true(is_passed_at(behind(1), PLACE(.number = 6)));
	assert_false(is_passed_at(behind(0), PLACE(.number = 6)));
	assert_false(is_passed_at(behind(1), &(struct line_place){.line = 8, .number = 6}));
	slow.reason = LINE_SLOW;
	assert_false(is_passed_at(slow, PLACE(.number = 6)));
	slow.passes = 1;
	assert_true(is_passed_at(slow, PLACE(.number = 6)));
}

static void a_ticket_takes_only_new_members_of_its_line(void **)
{
	struct line_watch probing = behind(2), skipping = behind(2);
	const struct line_ticket t = skipping.ticket;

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

static void the_status_builds_on_that_of_the_source(void **)
{
	struct line_watch w = behind(1);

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

static void the_rate_is_measured_over_half_a_second(void **)
{
	struct line_watch w = behind(1);

	assert_int_equal(describe(&w, STATUS(LINE_MEMBER, .size = 7000), 1000).rate, 0);
	assert_int_equal(describe(&w, STATUS(LINE_MEMBER, .size = 7900), 1100).rate, 0);
	w.transferred = 300;
	assert_int_equal(describe(&w, STATUS(LINE_MEMBER, .size = 8000), 1500).rate, 2000);
	const struct line_status later = describe(&w, STATUS(LINE_MEMBER, .size = 8100), 2000);
	assert_true(later.rate == 200 && later.top_rate == 1940);
	assert_true(later.transferred == 300 && later.wire_rate == 0 && later.top_wire_rate == 582);
}

static void a_narrow_link_is_slow_and_leads_to_another_zone(void **)
{
	assert_true(is_narrow(STATUS(LINE_MEMBER, .zone = "b"), 1999));
	assert_false(is_narrow(STATUS(LINE_MEMBER, .zone = "b"), 2000));
	assert_false(is_narrow(STATUS(LINE_MEMBER, .zone = "a"), 1000));
	assert_false(is_narrow(STATUS(LINE_MEMBER), 1000));
}

/* ---- The verdict on a source ---- */

static void a_verdict_comes_with_its_reason_and_its_inputs(void **)
{
	struct scene s = {LAGGING, .rtt_ms = {7, 7}, .source = {.rate = 10 * MB, .rtt_ms = 3}};
	const struct line_judgement *j = &s.w.judgement;

	assert_int_equal(play(&s), OVERTAKES);
	assert_true(j->number == 1 && j->verdict == LINE_MOVE_UP && j->source.port == 1);
	assert_string_equal(j->why, "the source passes the file on too slowly");
	assert_true(j->rate == MB && j->source_rate == 10 * MB && j->lag == 9 * MB);
	assert_true(j->rtt_ms[0] == 7 && j->source_rtt_ms == 3);
	s = (struct scene){IN_STEP, .place.is_probe = true, .w.head.port = 99};
	assert_int_equal(play(&s), KEEPS_PROBED);
	assert_int_equal(j->source.port, 99);
}

static void a_small_lag_is_tolerated(void **)
{
	EXPECT(OVERTAKES, LAGGING);
	EXPECT(STAYS, LAGGING, .source.role = LINE_WHOLE, .w.head = ticket.before[0],
		.for_ms = 1000);
	EXPECT(STAYS, LAGGING, .w.slack = 50 * MB);
	EXPECT(STAYS, LAGGING, .total = 100000 * MB);
	EXPECT(OVERTAKES, .own = 2 * MB, .theirs = 5 * MB, .for_ms = 1000);
	EXPECT(STAYS, .own = 24 * MB / 10, .theirs = 5 * MB,
		.for_ms = 2000); /* as beside a probe */
	EXPECT(STAYS, .own = 2 * MB, .theirs = 5 * MB, FAR, .for_ms = 2000);
	EXPECT(YIELDS, .own = 2 * MB, .theirs = 5 * MB, FAR, QUEUED, .for_ms = 2000);
}

#define AT(percent) .own = (percent) * MB / 10, .theirs = 10 * MB, .total = 2000 * MB

static void small_losses_add_up(void **)
{
	EXPECT(STAYS, AT(50), .for_ms = 3000);
	EXPECT(OVERTAKES, AT(50), .for_ms = 4000);
	EXPECT(OVERTAKES, AT(70), .for_ms = 11000);
	EXPECT(STAYS, AT(82), .for_ms = 60000);
	EXPECT(STAYS, AT(50), .their_wire = 5 * MB, .for_ms = 20000);
	EXPECT(STAYS, AT(50), .source.role = LINE_HEAD, .for_ms = 20000);
	EXPECT(OVERTAKES, AT(50), HEAD_AT(30), .for_ms = 4000);
	/* To test the front would hide which of the two is slow. */
	EXPECT(STAYS, AT(70), FIRST, .for_ms = 9000);
}

static void a_wait_for_a_source_with_fewer_bytes_is_no_loss(void **)
{
	struct scene s = {.had = 50 * MB, .theirs = MB, .for_ms = 9000};

	assert_int_equal(play(&s), STAYS);
	assert_int_equal(s.w.lost_ms, 0);
	EXPECT(STAYS, .source = {.size = 50 * MB, .is_waiting = true}, .for_ms = 9000);
}

static void a_distant_link_may_lose_more_and_is_probed_once_for_that(void **)
{
	EXPECT(PROBES, AT(70), FAR, .for_ms = 11000);
	EXPECT(PROBES, AT(70), FAR, .w.narrow_rate = MB, .for_ms = 11000);
	EXPECT(STAYS, AT(70), FAR, HEAD_AT(3), .for_ms = 60000);
	EXPECT(PROBES, AT(50), FAR, HEAD_AT(3), .for_ms = 11000);
	EXPECT(STAYS, AT(50), FAR, HEAD_AT(3), .w.narrow_rate = MB, .for_ms = 60000);
}

static void after_a_small_loss_one_bad_second_is_no_proof_of_an_own_fault(void **)
{
	struct scene s = {AT(50), .for_ms = 4000};

	assert_int_equal(play(&s), OVERTAKES);
	EXPECT(STAYS, LAGGING, .w.left_lags = s.w.left_lags, .for_ms = 1000);
	EXPECT(IS_SLOW, LAGGING, .w.left_lags = s.w.left_lags, .for_ms = 2000);
	EXPECT(IS_SLOW, AT(50), .w.left_lags = s.w.left_lags, .for_ms = 5000);
	/* A source that has slowed is measured by its stock, and no time is lost to it. */
	EXPECT(IS_SLOW, IN_STEP, .source = {.size = 50 * MB, .top_rate = 9 * MB}, .w.left_lags = 1);
	s = (struct scene){IN_STEP, .w.left_lags = 2};
	assert_int_equal(play(&s), STAYS);
	assert_int_equal(s.w.left_lags, 0);
}

static void a_source_that_has_slowed_is_measured_by_what_it_could_send(void **)
{
	EXPECT(STAYS, IN_STEP, .source = {.size = 50 * MB, .top_rate = 2 * MB});
	EXPECT(STAYS, IN_STEP, .source = {.size = 50 * MB, .top_rate = 4 * MB}); /* burst credits */
	EXPECT(OVERTAKES, IN_STEP, .source = {.size = 50 * MB, .top_rate = 9 * MB});
	EXPECT(STAYS, IN_STEP, .source = {.size = MB, .top_rate = 9 * MB});
	EXPECT(OVERTAKES, LAGGING, .source.top_rate = MB);
}

static void a_lasting_queue_shows_that_the_own_link_is_slow(void **)
{
	EXPECT(IS_SLOW, LAGGING, QUEUED);
	EXPECT(STAYS, IN_STEP, QUEUED);
	EXPECT(OVERTAKES, LAGGING, .rtt_ms = {300, 300});
	EXPECT(OVERTAKES, LAGGING, .rtt_ms = {450, 450}, .source.rtt_ms = 100);
	EXPECT(IS_SLOW, LAGGING, .rtt_ms = {451, 451}, .source.rtt_ms = 100);
}

static void a_source_that_is_known_to_be_slow_needs_no_probe(void **)
{
	EXPECT(PROBES, LAGGING, FAR);
	EXPECT(OVERTAKES, LAGGING, FAR, .source.is_slow = true);
	EXPECT(OVERTAKES, LAGGING, FAR, .source.was_passed = true);
	EXPECT(OVERTAKES, IN_STEP, .source.is_slow = true);
}

static void a_probe_has_to_be_clearly_faster(void **)
{
	EXPECT(KEEPS_PROBED, IN_STEP, .place.is_probe = true, .w.probe_rate = MB * 6 / 10);
	EXPECT(YIELDS, IN_STEP, .place.is_probe = true, .w.probe_rate = MB * 7 / 10);
}

static void a_leaf_leaves_only_a_whole_source_with_much_to_go(void **)
{
	EXPECT(LEAVES, .own = MB, WHOLE, .place.is_leaf = true);
	EXPECT(STAYS, .own = MB, .had = 96 * MB, WHOLE, .place.is_leaf = true);
	EXPECT(STAYS, LAGGING, .place.is_leaf = true);
}

static void a_source_with_fewer_bytes_may_catch_up_unless_it_is_slow(void **)
{
	EXPECT(STAYS, .had = 50 * MB, .theirs = MB, FIRST, .for_ms = 20000);
	EXPECT(OVERTAKES, .had = 50 * MB, .theirs = MB, .source.is_slow = true);
	EXPECT(PROBES, .had = 50 * MB, .theirs = MB, .source.is_slow = true, STEPPED_BACK);
	EXPECT(STAYS, .had = 90 * MB, .theirs = 20000, .for_ms = 1799000);
	EXPECT(OVERTAKES, .had = 90 * MB, .theirs = 20000, .for_ms = 1800000);
	EXPECT(OVERTAKES, .had = 50 * MB, .source.size = MB, .for_ms = 6000);
}

static void a_limit_explains_a_speed_that_is_near_it(void **)
{
	EXPECT(IS_SLOW, LAGGING, .w.limit = MB);
	EXPECT(STAYS, IN_STEP, .w.limit = MB);
	EXPECT(STAYS, LAGGING, .w.limit = MB, STEPPED_BACK);
	EXPECT(OVERTAKES, LAGGING, .w.limit = 2 * MB);
	EXPECT(STAYS, LAGGING, .w.is_sender_limited = true, .source.rate_limit = MB);
	EXPECT(OVERTAKES, LAGGING, .w.is_sender_limited = true, .source.rate_limit = 2 * MB);
	EXPECT(OVERTAKES, LAGGING, .w.is_sender_limited = true);
	EXPECT(OVERTAKES, LAGGING, .source.rate_limit = MB);
}

static void only_its_own_group_stays_behind_a_narrow_link(void **)
{
	EXPECT(PROBES, IN_STEP, .place.group = 2, .source = {.rate = MB, .is_narrow = true});
	EXPECT(STAYS, IN_STEP, .place.group = 2, .source.rate = MB);
	EXPECT(STAYS, IN_STEP, .source = {.rate = MB, .is_narrow = true});
}

static void the_front_of_a_line_is_tested_once(void **)
{
	EXPECT(OVERTAKES, IN_STEP, FIRST, .source.rate = MB);
	EXPECT(OVERTAKES, IN_STEP, FIRST, .source.rate = MB, .source.rate_limit = 2 * MB);
	EXPECT(OVERTAKES, .own = MB, WHOLE, .source.rate = MB, .source.rate_limit = MB);
	EXPECT(PROBES, IN_STEP, FIRST, FAR);
	EXPECT(STAYS, IN_STEP, FIRST, .w.has_tried = true);
	EXPECT(STAYS, IN_STEP, FIRST, .source.has_tried = true);
	EXPECT(STAYS, IN_STEP, FIRST, .source.is_waiting = true);
	EXPECT(STAYS, IN_STEP, FIRST, .total = 10 * MB);
}

static void a_download_that_neither_reports_nor_sends_is_dead(void **)
{
	EXPECT(OVERTAKES, .source.silent_ms = 3000);
	EXPECT(STAYS, IN_STEP, .source.silent_ms = 3000);
	EXPECT(STAYS, .source = {.silent_ms = 3000, .is_waiting = true});
	EXPECT(OVERTAKES, .source = {LINE_HEAD, .silent_ms = 5000, .is_waiting = true});
}

static void a_long_fast_line_decides_sooner(void **)
{
	const struct line_watch quick = {.ticket.place.number = 32, .top_wire_rate = 25 * MB};

	assert_true(line_check_ms(&quick) < LINE_CHECK_MS);
	EXPECT(OVERTAKES, .source.silent_ms = 1500, .place.number = 32, .source.top_rate = 25 * MB);
	EXPECT(STAYS, .source.silent_ms = 1500, .place.number = 31, .source.top_rate = 25 * MB);
	EXPECT(STAYS, .source.silent_ms = 1500, .place.number = 32, .source.top_rate = 24 * MB);
}

static void a_measurement_begins_with_the_first_status(void **)
{
	struct line_watch w = {};

	line_follow(&w, &ticket, 0, 1);
	line_heard(&w, &STATUS(LINE_MEMBER), 1, 100);
	line_step(&w, 0, 100);
	assert_int_equal(w.window.ms, 100);
}

static void a_member_at_its_own_limit_holds_nobody_back(void **)
{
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

static void a_lag_has_to_show_in_the_file_and_on_the_wire(void **)
{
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

static void the_time_for_preparing_is_not_measured(void **)
{
	EXPECT(STAYS, LAGGING, .preparing_ms = 900, .for_ms = 9000);
	EXPECT(STAYS, .theirs = MB, .preparing_ms = 1000);
	EXPECT(STAYS, .preparing_ms = 1000, .for_ms = 9000);
	EXPECT(OVERTAKES, LAGGING, .preparing_ms = 500);
	EXPECT(OVERTAKES, .source.silent_ms = 3000, .preparing_ms = 1000);
}

#define SHRUNK IN_STEP, .own_wire = MB / 10, .their_wire = MB / 10, .source.wire_rate = MB / 10

static void bytes_that_shrink_make_no_link_faster(void **)
{
	EXPECT(YIELDS, SHRUNK, .place.is_probe = true, .w.probe_rate = MB / 10);
	EXPECT(IS_SLOW, LAGGING, .own_wire = MB / 10, .w.left_lags = 1);
}

static void limits_are_about_wire_bytes(void **)
{
	EXPECT(STAYS, SHRUNK, AT_LIMIT);
	EXPECT(OVERTAKES, SHRUNK, .source.own_limit = MB / 10);
	EXPECT(OVERTAKES, SHRUNK, FIRST, .source.rate = MB, .source.rate_limit = MB);
	EXPECT(STAYS, SHRUNK, FIRST, .source.rate_limit = MB / 10);
	EXPECT(OVERTAKES, LAGGING, .own_wire = MB / 10, .w.limit = MB);
}

static void after_a_large_loss_one_bad_second_shows_an_own_fault(void **)
{
	struct scene s = {LAGGING, .source.rate = 10 * MB, ONE_QUEUED};

	assert_int_equal(play(&s), OVERTAKES);
	assert_true(s.w.lost_ms > 1000);
	EXPECT(IS_SLOW, LAGGING, .w.left_lags = s.w.left_lags, .for_ms = 1000);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_source_is_left_only_for_its_own_fault),
		cmocka_unit_test(a_head_is_not_left_for_a_burst),
		cmocka_unit_test(a_slow_head_is_not_left_if_the_url_has_failed),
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
		cmocka_unit_test(small_losses_add_up),
		cmocka_unit_test(a_wait_for_a_source_with_fewer_bytes_is_no_loss),
		cmocka_unit_test(a_distant_link_may_lose_more_and_is_probed_once_for_that),
		cmocka_unit_test(after_a_small_loss_one_bad_second_is_no_proof_of_an_own_fault),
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
		cmocka_unit_test(after_a_large_loss_one_bad_second_shows_an_own_fault),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
