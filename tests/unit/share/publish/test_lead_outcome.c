/* SPDX-License-Identifier: BSD-2-Clause */
/* How a publisher ends. bed.h says what the letters mean. */
#include "leading.h"

/* ---- After a revert ---- */

/* Returns how long the publisher waits after its revert. Only the first machine had switched. */
static uint64_t time_to_return(const char *letters, enum lead_outcome expected)
{
	begin(1);
	assert_int_equal(outcome("xr"), LEAD_REVERT);
	assert_string_equal(bed_marks(is_awaited), "--");
	uint64_t began_ms = bed.now_ms;
	assert_int_equal(ending(letters), LEAD_REVERTED);
	assert_int_equal(lead_outcome(&lead, &bed.view), expected);
	return bed.now_ms - began_ms;
}

static void a_release_is_reverted_only_when_the_machines_work_again(void **)
{
	assert_int_equal(time_to_return("cl", OUTCOME_REVERTED), 0);
	assert_int_equal(time_to_return("-c", OUTCOME_REVERTED), 0);
	assert_int_equal(time_to_return("tc", OUTCOME_SPLIT), LEAD_STEP_MS);
	assert_int_equal(time_to_return("ec", OUTCOME_SPLIT), LEAD_STEP_MS);
	assert_int_equal(time_to_return("cx", OUTCOME_SPLIT), LEAD_STEP_MS);
	assert_string_equal(bed_marks(is_awaited), "-x");
}

static void a_machine_that_reboots_on_its_way_back_is_awaited(void **)
{
	assert_int_equal(time_to_return("cK", OUTCOME_SPLIT), LEAD_STEP_MS);
	assert_int_equal(time_to_return("Wc", OUTCOME_SPLIT) / 1000, WAIT_MS / 2000);
	assert_int_equal(time_to_return("cw", OUTCOME_REVERTED) / 1000, WAIT_MS / 2000);
	for (int past = 0; past < 3; past++) { /* it is new, has caught up, or has come back */
		begin(2);
		bed.has_never_worked[1] = past < 2;
		assert_int_equal(outcome(past == 1 ? "xr" : "xh"), LEAD_REVERT);
		assert_int_equal(ending("cK"), LEAD_REVERTED);
		assert_int_equal(
			lead_outcome(&lead, &bed.view), past ? OUTCOME_SPLIT : OUTCOME_REVERTED);
	}
}

static void machines_that_cannot_return_by_themselves_are_not_awaited(void **)
{
	assert_int_equal(time_to_return("sc", OUTCOME_SPLIT), 0);
	assert_int_equal(time_to_return("dc", OUTCOME_SPLIT), 0);
	assert_string_equal(bed_marks(is_awaited), "--");
	assert_in_range(time_to_return("uc", OUTCOME_SPLIT), BATCH_SILENT_MS, LEAD_STEP_MS - 1);
}

static void no_command_is_awaited_before_the_revert_is_signed(void **)
{
	begin(1);
	assert_int_equal(next("ccx"), LEAD_POLL);
	assert_string_equal(bed_marks(is_awaited), "---");
	assert_int_equal(lead_next(&lead, &bed.view, bed.now_ms, BED_NOW_S), LEAD_STAGE);
	assert_string_equal(bed_marks(is_awaited), "---");
}

static void there_is_no_revert_to_a_release_that_has_never_worked_and_runs_nowhere(void **)
{
	begin(1);
	bed.current = 3;
	bed.has_never_worked[0] = bed.has_never_worked[1] = true;
	assert_int_equal(ending("fr"), LEAD_NO_FORMER);
	assert_int_equal(lead_outcome(&lead, &bed.view), OUTCOME_SPLIT);
}

static bool is_last_returning(void)
{
	return lead_is_returning(&lead, &bed.view, &bed.machines[bed.view.count - 1]);
}

static void a_turn_of_another_publisher_puts_a_machine_that_never_answered_in_doubt(void **)
{
	static const char *const rounds[] = {"ru", "cu", "tu"};

	for (size_t i = 0; i < countof(rounds); i++) {
		begin(1);
		next(rounds[i]);
		assert_int_equal(is_last_returning(), i > 0);
	}
	begin(1);
	next("rr");
	lead.phase = LEAD_REVERTING;
	next("cru");
	assert_false(is_last_returning());
}

static void so_is_any_silent_machine_if_another_publisher_has_ended_the_revert(void **)
{
	begin_revert();
	next("rrkk");
	next("rrku");
	assert_false(is_last_returning());
	bed_spread(ordinary(7, 'a', 'z'));
	next("cccu");
	assert_true(is_last_returning());
}

/* ---- A follower that refuses ---- */

static void a_refusal_ends_the_verdict_when_no_other_machine_is_at_work(void **)
{
	begin(0);
	bed.view.question.ignores_unreachable = true;
	hear("Rclt");
	bed.machines[0].is_ignored = true;
	poll_for("RcRl", 1000);
	poll_for("RcRu", BATCH_SILENT_MS - 1000);
	assert_int_equal(next("RcRx"), LEAD_END);
	assert_int_equal(lead.cause, BATCH_REFUSED);
	assert_int_equal(lead.culprit, 2);
	assert_int_equal(lead_outcome(&lead, &bed.view), OUTCOME_INCOMPLETE);
}

static void a_refusal_reverts_what_a_time_out_would(void **)
{
	begin(1);
	uint64_t began_ms = bed.now_ms;
	assert_int_equal(outcome("rR"), LEAD_REVERT);
	assert_int_equal(lead.cause, BATCH_REFUSED);
	assert_int_equal(lead.culprit, 1);
	assert_int_equal(bed.now_ms, began_ms);
	begin(1);
	lead.plan.request.keeps_hold = true;
	assert_int_equal(ending("crR"), LEAD_NOT_HELD);
}

static void a_revert_does_not_wait_for_a_follower_that_refuses_it(void **)
{
	begin_revert();
	assert_string_equal(turns("Rrkk"), "-x--");
	assert_int_equal(outcome("Rckk"), LEAD_REVERT);
	hear("Rccc");
	bed.machines[0].status.report.state = REPORT_FETCHING; /* it tries again */
	assert_int_equal(lead_next(&lead, &bed.view, bed.now_ms, BED_NOW_S), LEAD_END);
	assert_int_equal(lead_outcome(&lead, &bed.view), OUTCOME_SPLIT);
}

/* ---- Holds, and outcomes ---- */

static void a_hold_signs_nothing_more_unless_a_turn_fails_or_times_out(void **)
{
	begin_hold(1);
	assert_int_equal(ending("cr"), LEAD_HELD);
	assert_int_equal(lead_outcome(&lead, &bed.view), OUTCOME_HELD);
	begin_hold(1);
	assert_int_equal(ending("cl"), LEAD_NOT_HELD);
	assert_int_equal(lead_outcome(&lead, &bed.view), OUTCOME_INCOMPLETE);
	begin_hold(1);
	assert_int_equal(outcome("tr"), LEAD_REVERT);
	begin_hold(1);
	turns("rl");
	assert_int_equal(outcome("cl"), LEAD_REVERT);
	begin_hold(1);
	assert_int_equal(outcome("ccf"), LEAD_STAGE);
	bed.current = 5;
	assert_int_equal(outcome("cck"), LEAD_REVERT);
}

static void a_continuation_that_has_only_waited_leaves_the_hold(void **)
{
	begin(1);
	lead.plan.request.keeps_hold = true;
	assert_int_equal(ending("cru"), LEAD_NOT_HELD);
	begin(1);
	lead.plan.request.keeps_hold = true;
	assert_int_equal(outcome("tru"), LEAD_STAGE);
	begin(1);
	lead.plan.request.keeps_hold = true;
	assert_int_equal(outcome("ccf"), LEAD_STAGE);
	bed.current = 5;
	assert_int_equal(ending("llk"), LEAD_ROLLBACK_STOPPED);
}

static void a_hold_that_leads_back_does_not_stop(void **)
{
	const struct plan_request request = {{'a'}, .in_batches = true};

	begin(1);
	const struct plan plan = plan_release(&bed.view, &request, BED_NOW_S);
	lead = (struct lead){.wait_ms = WAIT_MS, .batch = {1, .stops = true}};
	lead_begin(&lead, &bed.view, &plan);
	bed_spread(plan.record);
	assert_int_equal(outcome("kk"), LEAD_REVERT);
	/* For an abort, a machine that is not done makes the fleet split. */
	lead.plan.request.aborted = 5;
	assert_int_equal(ending("cu-"), LEAD_NOT_DONE);
	assert_int_equal(lead_outcome(&lead, &bed.view), OUTCOME_SPLIT);
	bed.view.question.ignores_unreachable = true;
	assert_int_equal(lead_outcome(&lead, &bed.view), OUTCOME_INCOMPLETE);
}

/* The second machine answers like this while the release is staged, and then like that. */
static enum lead_outcome outcome_of_repeat(int jobs, const char *staged, const char *reverted)
{
	bed_init();
	while (jobs-- > 0)
		publish('b', 9);
	assert_int_equal(outcome(staged), LEAD_REVERT);
	assert_int_equal(ending(reverted), LEAD_REVERTED);
	return lead_outcome(&lead, &bed.view);
}

static void a_repeated_job_vouches_only_for_machines_that_it_has_heard(void **)
{
	assert_int_equal(outcome_of_repeat(1, "ru", "cu"), OUTCOME_REVERTED);
	assert_int_equal(outcome_of_repeat(2, "ru", "cu"), OUTCOME_SPLIT);
	assert_int_equal(outcome_of_repeat(2, "rs", "cs"), OUTCOME_SPLIT);
	assert_int_equal(outcome_of_repeat(2, "fr", "cu"), OUTCOME_REVERTED);
	bed.machines[1].is_silent = false;
	bed.machines[1].status.record_s = 0;
	assert_int_equal(lead_outcome(&lead, &bed.view), OUTCOME_REVERTED);
}

static void a_rollback_waits_for_a_failing_command_but_not_of_a_new_machine(void **)
{
	bed_init();
	publish('z', 1);
	bed.has_never_worked[1] = true;
	assert_string_equal(turns("xxr"), "---");
	assert_string_equal(bed_marks(is_awaited), "x--");
	assert_int_equal(ending("xxr"), LEAD_ROLLBACK_STOPPED);
	begin(1);
	poll_for("cr", 1000);
	poll_for("xr", 3000);
	assert_string_equal(bed_marks(is_awaited), "--");
}

static void a_failed_download_of_an_earlier_release_is_no_failure_of_a_hold(void **)
{
	begin_hold(0);
	hear("rrbdxx");
	bed.machines[1].status.is_failing = true;
	bed.machines[4].is_silent = bed.machines[5].is_ignored = true;
	lead.end = LEAD_HELD;
	assert_int_equal(lead_count_failing(&lead, &bed.view), 2);
	lead.end = LEAD_NOT_HELD;
	assert_int_equal(lead_count_failing(&lead, &bed.view), 3);
}

static void a_machine_that_stays_down_after_its_turn_is_not_back(void **)
{
	for (int is_late = 0; is_late < 2; is_late++) {
		begin(1);
		assert_string_equal(turns("rr"), "x-");
		next(is_late ? "tr" : "Ur");
		assert_int_equal(outcome(is_late ? "tr" : "Vr"), LEAD_REVERT);
		hear("Uc");
		assert_int_equal(ending("Vc"), LEAD_REVERTED);
		assert_int_equal(lead_outcome(&lead, &bed.view), OUTCOME_SPLIT);
	}
}

static bool has_reached_nobody(const char *letters)
{
	begin(1);
	hear(letters);
	return lead_has_reached_nobody(&lead, &bed.view, &bed.machines[0].at);
}

static void a_release_has_reached_nobody_if_other_machines_only_try_to_get_it(void **)
{
	assert_true(has_reached_nobody("rlu") && has_reached_nobody("r0"));
	assert_false(has_reached_nobody("lu"));
	for (const char *has = "rfRt"; *has; has++)
		assert_false(has_reached_nobody((char[]){'l', 'l', *has, '\0'}));
	assert_true(has_reached_nobody("ll"));
	bed.machines[1].past.has_switched = true;
	assert_false(lead_has_reached_nobody(&lead, &bed.view, &bed.machines[0].at));
	assert_true(has_reached_nobody("ll"));
	bed.machines[1].status.report.is_hindered = true;
	assert_false(lead_has_reached_nobody(&lead, &bed.view, &bed.machines[0].at));
}

static void a_hold_leaves_machines_on_the_releases_that_it_has_replaced(void **)
{
	struct channel_state s = {ordinary(4, 'a', 'z'), .staged = staged(6, 'c', 'a')};

	lead.own = s.staged;
	for (uint32_t release = 4; release <= 6; release++)
		assert_int_equal(lead_leaves_behind(&lead, &s, release), release == 5);
	s.staged.previous[0] = 'z';
	assert_true(lead_leaves_behind(&lead, &s, 4));
}

static void only_a_finished_or_held_release_is_a_success(void **)
{
	for (lead.end = LEAD_DONE; lead.end <= LEAD_ROLLBACK_STOPPED; lead.end++)
		assert_int_equal(
			lead_has_succeeded(&lead), lead.end == LEAD_DONE || lead.end == LEAD_HELD);
}

static void a_rollout_fails_when_a_machine_has_been_away_for_half_of_the_wait(void **)
{
	for (int is_hold = 0; is_hold < 2; is_hold++) {
		begin_hold(2);
		lead.batch.stops = bed.view.question.ignores_unreachable = is_hold;
		assert_string_equal(turns("rr"), "x-");
		bed.shutdown_ms = bed.now_ms;
		assert_int_equal(outcome("Wr"), LEAD_REVERT);
		assert_int_equal(lead.cause, BATCH_TURN_FAILED);
		assert_int_equal((bed.now_ms - bed.shutdown_ms) / 1000, WAIT_MS / 2000);
	}
}

static void so_does_the_verdict_of_a_rollback_and_after_a_power_off_it_fails_at_once(void **)
{
	bed_init();
	publish('z', 1);
	assert_string_equal(turns("rr"), "x-");
	bed.shutdown_ms = bed.now_ms;
	poll_for("Wr", WAIT_MS / 2 + 1000);
	assert_int_equal(outcome("Wc"), LEAD_PROMOTE);
	assert_int_equal(next("Wc"), LEAD_END);
	assert_true(lead.end == LEAD_NOT_DONE && lead.culprit == 0);

	bed_init();
	publish('z', 1);
	assert_string_equal(turns("r-"), "x-");
	poll_for("Ur", 1000);
	assert_int_equal(outcome("Pc"), LEAD_PROMOTE);
	assert_int_equal(ending("Pc"), LEAD_NOT_DONE);
	assert_true(bed.now_ms - lead.began_ms < WAIT_MS / 2);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_rollout_fails_when_a_machine_has_been_away_for_half_of_the_wait),
		cmocka_unit_test(
			so_does_the_verdict_of_a_rollback_and_after_a_power_off_it_fails_at_once),
		cmocka_unit_test(a_release_is_reverted_only_when_the_machines_work_again),
		cmocka_unit_test(a_machine_that_reboots_on_its_way_back_is_awaited),
		cmocka_unit_test(machines_that_cannot_return_by_themselves_are_not_awaited),
		cmocka_unit_test(no_command_is_awaited_before_the_revert_is_signed),
		cmocka_unit_test(a_hold_signs_nothing_more_unless_a_turn_fails_or_times_out),
		cmocka_unit_test(a_continuation_that_has_only_waited_leaves_the_hold),
		cmocka_unit_test(a_hold_that_leads_back_does_not_stop),
		cmocka_unit_test(a_repeated_job_vouches_only_for_machines_that_it_has_heard),
		cmocka_unit_test(a_rollback_waits_for_a_failing_command_but_not_of_a_new_machine),
		cmocka_unit_test(a_refusal_ends_the_verdict_when_no_other_machine_is_at_work),
		cmocka_unit_test(a_refusal_reverts_what_a_time_out_would),
		cmocka_unit_test(a_revert_does_not_wait_for_a_follower_that_refuses_it),
		cmocka_unit_test(
			there_is_no_revert_to_a_release_that_has_never_worked_and_runs_nowhere),
		cmocka_unit_test(a_failed_download_of_an_earlier_release_is_no_failure_of_a_hold),
		cmocka_unit_test(
			a_turn_of_another_publisher_puts_a_machine_that_never_answered_in_doubt),
		cmocka_unit_test(
			so_is_any_silent_machine_if_another_publisher_has_ended_the_revert),
		cmocka_unit_test(a_machine_that_stays_down_after_its_turn_is_not_back),
		cmocka_unit_test(a_release_has_reached_nobody_if_other_machines_only_try_to_get_it),
		cmocka_unit_test(a_hold_leaves_machines_on_the_releases_that_it_has_replaced),
		cmocka_unit_test(only_a_finished_or_held_release_is_a_success),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
