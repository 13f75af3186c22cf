/* SPDX-License-Identifier: BSD-2-Clause */
/* bed.h says what the letters mean. */
#include "leading.h"

/* ---- Forward ---- */

static void a_release_without_batches_only_waits_for_the_verdict(void **)
{
	begin(0);
	assert_string_equal(turns("rl"), "--");
	assert_int_equal(ending("cc"), LEAD_DONE);
	begin(0);
	uint64_t began_ms = bed.now_ms;
	lead.wait_ms = 1234;
	assert_int_equal(ending("cO"), LEAD_NOT_DONE);
	assert_int_equal(lead_outcome(&lead, &bed.view), OUTCOME_INCOMPLETE);
	assert_int_equal(bed.now_ms - began_ms, 1234);
}

/* Returns how long it takes until --ignore unreachable passes over the machines that are gone. */
static uint64_t time_to_pass_over(const char *before, const char *after, uint64_t wait_ms)
{
	begin(0);
	bed.view.question.ignores_unreachable = true;
	lead.wait_ms = wait_ms;
	uint64_t began_ms = bed.now_ms;
	assert_int_equal(next(before), LEAD_POLL);
	assert_int_equal(ending(after), LEAD_DONE);
	return bed.now_ms - began_ms;
}

static void the_verdict_gives_a_machine_that_was_at_work_ten_seconds(void **)
{
	assert_in_range(
		time_to_pass_over("cx", "cu", WAIT_MS), BATCH_SILENT_MS, BATCH_SILENT_MS + 200);
	assert_int_equal(time_to_pass_over("cx", "cu", 3000), 3000);
	assert_true(time_to_pass_over("tu", "cu", WAIT_MS) < 1000);
	assert_true(time_to_pass_over("t-", "cu", WAIT_MS) < 1000);
	assert_true(time_to_pass_over("tc", "cu", WAIT_MS) < 1000);
	begin(0);
	hear("cx");
	bed.machines[1].is_ignored = true;
	assert_int_equal(next("cx"), LEAD_END);
}

static void a_release_is_promoted_after_the_last_batch(void **)
{
	begin(2);
	assert_string_equal(turns("rrr"), "x--");
	assert_string_equal(turns("crr"), "-xx");
	assert_int_equal(outcome("ccc"), LEAD_PROMOTE);
	assert_signed(5, 'b', false);
	assert_int_equal(lead.next.before.sequence, 4);
	assert_int_equal(ending("ccc"), LEAD_DONE);
	assert_int_equal(lead_outcome(&lead, &bed.view), OUTCOME_RELEASED);
}

static void the_last_check_and_the_verdict_may_outlast_the_time(void **)
{
	begin(1);
	poll_for("t", WAIT_MS);
	assert_int_equal(outcome("c"), LEAD_PROMOTE);
	poll_for("l", LEAD_LAST_MS);
	assert_int_equal(next("l"), LEAD_END);
}

static void a_release_that_has_succeeded_everywhere_stands(void **)
{
	begin(1);
	assert_int_equal(outcome("cco"), LEAD_PROMOTE);
	assert_int_equal(ending("xuo"), LEAD_NOT_DONE);
	begin(1);
	assert_int_equal(outcome("co"), LEAD_PROMOTE);
	assert_int_equal(ending("cD"), LEAD_NOT_DONE);
	begin(1);
	assert_int_equal(next("cc"), LEAD_POLL);
	bed.view.question.has_lookup = false;
	assert_int_equal(ending("cc"), LEAD_NOT_PROMOTED);
}

static void a_release_stands_if_the_last_machine_succeeds_while_it_is_aborted(void **)
{
	begin(1);
	poll_for("ct", WAIT_MS);
	assert_int_equal(next("ct"), LEAD_POLL);
	assert_int_equal(lead.phase, LEAD_ABORTING);
	assert_int_equal(outcome("cc"), LEAD_PROMOTE);
}

/* ---- Aborting ---- */

static void one_ordinary_record_leads_back_if_no_more_than_a_batch_has_switched(void **)
{
	begin(1);
	assert_string_equal(turns("lr"), "-x");
	assert_false(lead_is_reverting(&lead));
	assert_string_equal(asked("rx"), "xx");
	assert_string_equal(bed_marks(gets_turn), "--");
	assert_int_equal(next("rx"), LEAD_REVERT);
	assert_signed(6, 'a', false);
	assert_true(lead_is_reverting(&lead));
	assert_int_equal(lead.cause, BATCH_TURN_FAILED);
	assert_int_equal(lead.culprit, 1);
	poll_for("lt", LEAD_STEP_MS - 1000);
	assert_int_equal(next("lc"), LEAD_END);
	assert_int_equal(lead.end, LEAD_REVERTED);
}

static void no_turn_is_given_when_the_time_is_over(void **)
{
	begin(1);
	poll_for("l", WAIT_MS);
	assert_int_equal(next("r"), LEAD_POLL);
	assert_int_equal(next("r"), LEAD_REVERT);
	assert_int_equal(lead.cause, BATCH_TIMED_OUT);
	assert_false(turn_is_given(bed.machines[0].turn));
}

static void a_failed_command_of_a_follower_without_turns_begins_the_revert(void **)
{
	begin(1);
	assert_int_equal(outcome("cco"), LEAD_PROMOTE);
	assert_int_equal(next("ccO"), LEAD_POLL);
	assert_int_equal(lead.cause, BATCH_LAST_FAILED);
	assert_int_equal(next("cco"), LEAD_STAGE); /* a later success changes nothing */
	assert_signed(6, 'a', true);
	bed.current = 5;
	assert_string_equal(turns("rrO"), "x--");
}

static void a_release_is_aborted_if_many_machines_die_with_it(void **)
{
	begin(1);
	bed.view.question.ignores_unreachable = true;
	poll_for("cclll", 1000);
	assert_int_equal(outcome("uulll"), LEAD_STAGE);
	assert_int_equal(lead.cause, BATCH_MANY_DIED);
	assert_int_equal(outcome("uuccc"), LEAD_REVERT);
	assert_int_equal(next("uuccc"), LEAD_END);
	assert_int_equal(lead_outcome(&lead, &bed.view), OUTCOME_SPLIT);
}

static void the_first_release_has_no_revert(void **)
{
	bed_init();
	bed.view.state = (struct channel_state){};
	publish('b', 1);
	assert_int_equal(ending("x"), LEAD_NO_FORMER);
}

static void a_publisher_that_may_be_cut_off_signs_nothing(void **)
{
	begin(1);
	assert_int_equal(next("xrr"), LEAD_POLL);
	poll_for("xuu", BATCH_SILENT_MS);
	assert_int_equal(next("xuu"), LEAD_END);
	assert_int_equal(lead.end, LEAD_CUT_OFF);
}

/* ---- The revert in batches ---- */

static void the_revert_is_staged_and_then_closed_by_the_next_number(void **)
{
	begin_revert();
	assert_string_equal(turns("rrkk"), "x---");
	assert_string_equal(turns("crkk"), "-x--");
	assert_int_equal(outcome("cckk"), LEAD_REVERT);
	assert_signed(7, 'a', false);
	assert_int_equal(ending("cccc"), LEAD_REVERTED);
}

static void each_step_of_the_revert_gets_the_time_anew(void **)
{
	begin_revert();
	poll_for("llkk", LEAD_STEP_MS - 1000);
	poll_for("rlkk", LEAD_STEP_MS);
	assert_int_equal(ending("tlkk"), LEAD_ROLLBACK_STOPPED);
	assert_int_equal(lead.cause, BATCH_TIMED_OUT);
}

static void a_revert_waits_for_a_failing_command_until_its_step_times_out(void **)
{
	begin_revert();
	assert_string_equal(turns("rrkk"), "x---");
	assert_string_equal(turns("xbky"), "x---");
	assert_string_equal(bed_marks(is_awaited), "x--x");
	assert_string_equal(turns("xlku"), "x---");
	assert_string_equal(bed_marks(is_awaited), "x---");
	assert_int_equal(ending("xrkk"), LEAD_ROLLBACK_STOPPED);
	assert_int_equal(lead.cause, BATCH_TIMED_OUT);
	assert_int_equal(lead_outcome(&lead, &bed.view), OUTCOME_SPLIT);
}

static void a_revert_that_the_user_has_asked_for_ends_with_a_verdict(void **)
{
	begin(1);
	publish('a', 1);
	bed.current = 5;
	assert_string_equal(turns("rk"), "x-");
	assert_int_equal(outcome("ck"), LEAD_REVERT);
	assert_false(lead_is_reverting(&lead));
	assert_int_equal(ending("cc"), LEAD_DONE);
}

/* ---- Rollbacks ---- */

static void a_rollback_has_a_canary_and_is_never_reverted(void **)
{
	bed_init();
	publish('z', 2);
	assert_string_equal(turns("rrr"), "x--");
	assert_false(bed.machines[1].past.has_switched);
	assert_int_equal(ending("Xrr"), LEAD_ROLLBACK_STOPPED);
	bed_init();
	publish('z', 2);
	assert_int_equal(outcome("cco"), LEAD_PROMOTE);
	assert_signed(5, 'z', false);
	assert_int_equal(ending("ccO"), LEAD_NOT_DONE);
}

static void a_release_that_replaces_a_rollback_is_reverted_to_its_list_in_batches(void **)
{
	bed_init();
	publish('z', 1);
	bed.view.state.before = (struct record){};
	hear("crr");
	publish('c', 1);
	assert_int_equal(outcome("frr"), LEAD_STAGE);
	assert_signed(7, 'z', true);
}

/* ---- Other publishers ---- */

static bool is_overtaken_by(struct record r)
{
	struct channel_state s = bed.view.state;

	*(r.is_staged ? &s.staged : &s.record) = r;
	return lead_is_overtaken(&lead, &s);
}

static void a_newer_publisher_takes_over(void **)
{
	struct record later = staged(5, 'b', 'a');

	later.time_s++;
	begin(1);
	assert_true(is_overtaken_by(ordinary(6, 'a', 'z')));
	assert_true(is_overtaken_by(staged(6, 'b', 'a')));
	bed_spread(later);
	assert_int_equal(next("r"), LEAD_END);
	assert_int_equal(lead.end, LEAD_OVERTAKEN);
}

static void after_a_promotion_by_another_publisher_only_the_verdict_is_left(void **)
{
	begin(1);
	assert_string_equal(turns("rr"), "x-");
	bed_spread(ordinary(6, 'b', 'a'));
	assert_string_equal(turns("tl"), "--");
	assert_int_equal(ending("cx"), LEAD_NOT_DONE);
}

static void the_revert_yields_to_a_release_that_another_publisher_has_finished(void **)
{
	begin_revert();
	assert_true(is_overtaken_by(ordinary(5, 'b', 'a')));
	begin(1);
	publish('a', 1);
	assert_false(is_overtaken_by(ordinary(5, 'b', 'a')));
}

/* Returns by how much it signs later than before, when a machine shows this record. */
static uint64_t outranks_by(struct record shown, uint8_t id, uint16_t port)
{
	hear("r");
	shown.machine = (struct addr){{{id}}, port};
	bed.machines[0].record = shown;
	return next("r") == LEAD_STAGE ? lead.own.time_s - BED_NOW_S : 0;
}

static void two_publishers_of_one_second_sign_again_with_different_times(void **)
{
	const struct record twin = staged(5, 'b', 'a');

	begin(1);
	assert_int_equal(outranks_by(twin, 7, 0), 0);
	assert_int_equal(outranks_by(twin, 8, 8480), 0);
	assert_int_equal(outranks_by(staged(4, 'b', 'a'), 8, 0), 0);
	assert_int_equal(outranks_by(twin, 8, 0), 1);
	assert_int_equal(outranks_by(twin, 8, 0), 0);
	begin(1);
	assert_int_equal(outranks_by(twin, 6, 0), 2);
	begin(0);
	assert_int_equal(outranks_by(ordinary(5, 'b', 'a'), 0, 0), 0);
}

/* ---- Rounds ---- */

static void machines_that_have_nothing_to_tell_are_asked_only_now_and_then(void **)
{
	int sweeps = 0;

	begin(1);
	assert_string_equal(turns("rrlhc1"), "---x--");
	assert_string_equal(asked("rrlrc1"), "--xx--");
	for (int round = 0; round < 12; round++)
		sweeps += strcmp(asked("rrlrc1"), "xxxxx-") == 0;
	assert_int_equal(sweeps, 1);
}

static void a_machine_that_holds_others_up_is_asked_in_each_round(void **)
{
	begin(1);
	assert_string_equal(asked("rahu"), "xxxx");
	assert_string_equal(asked("rahu"), "-xxx");
	begin(0);
	assert_string_equal(asked("rc"), "xx");
	assert_string_equal(asked("rc"), "x-");
}

static void a_machine_that_was_passed_over_is_seldom_asked_until_the_verdict(void **)
{
	begin(1);
	bed.view.question.ignores_unreachable = true;
	hear("ll");
	poll_for("ul", BATCH_SILENT_MS + 1000);
	uint64_t asked_ms = bed.machines[0].asked_ms;
	assert_string_equal(asked("ul"), "-x");
	poll_for("ul", BATCH_SILENT_MS);
	assert_int_equal(bed.machines[0].asked_ms - asked_ms, BATCH_SILENT_MS + 200);
	assert_int_equal(outcome("uc"), LEAD_PROMOTE);
	assert_string_equal(bed_marks(verdict_is_to_be_asked), "xx");
}

/* Returns whom the round asks that brings an ordinary record. */
static const char *asked_at_first(bool ignores_unreachable, uint32_t size)
{
	bed_init();
	bed.view.question.ignores_unreachable = ignores_unreachable;
	hear("ucc");
	hear("uuc");
	verdict_add_machine(&bed.view, (struct addr){{{4}}, 8480});
	publish('b', size);
	return bed_marks(verdict_is_to_be_asked);
}

static void an_ignored_machine_that_has_never_answered_is_asked_every_ten_seconds(void **)
{
	assert_string_equal(asked_at_first(false, 0), "xxxx");
	assert_string_equal(asked_at_first(true, 1), "xxxx");
	assert_string_equal(asked_at_first(true, 0), "-xxx");
	poll_for("lll", BATCH_SILENT_MS - 500);
	assert_false(bed.machines[0].has_answered);
	poll_for("lll", 1000);
	assert_true(bed.machines[0].has_answered);
}

static void a_verdict_is_confirmed_by_all_machines_at_once(void **)
{
	begin(0);
	poll_for("cl", 1000);
	uint64_t began_ms = bed.now_ms;
	assert_string_equal(asked("cc"), "xx");
	assert_int_equal(bed.now_ms, began_ms);
}

static void all_machines_are_asked_while_the_verdict_is_in_doubt(void **)
{
	begin(0);
	bed_restart_directory();
	assert_string_equal(asked("cc"), "xx");
	assert_string_equal(asked("cc"), "xx");
}

static uint64_t pause_after(const char *letters)
{
	uint64_t began_ms = bed.now_ms;

	assert_int_equal(next(letters), LEAD_POLL);
	return bed.now_ms - began_ms;
}

static void the_pause_doubles_after_a_turn_and_grows_slowly_without_batches(void **)
{
	/* The first pause is 8 ms, but the two rounds before it are not paid for yet. */
	static const uint64_t pauses_ms[] = {0, 0, 2 * LEAD_REQUEST_MS, 16, 32, 64, 128, 200, 200};

	begin(1);
	for (size_t i = 0; i < countof(pauses_ms); i++)
		assert_int_equal(pause_after("r"), pauses_ms[i]);
	begin(0);
	for (uint64_t passed_ms = 0; passed_ms < 2400;) {
		uint64_t pause_ms = passed_ms < 1536 ? 8 + passed_ms / 8 : 200;
		assert_int_equal(pause_after("l"), pause_ms);
		passed_ms += pause_ms;
	}
}

static void the_pause_also_grows_while_the_requests_set_the_pace(void **)
{
	begin(0);
	uint64_t began_ms = bed.now_ms;
	while (bed.now_ms - began_ms < 800)
		pause_after("llllllllll");
	assert_true(pause_after("llllllllll") >= 800 / 8);
}

static void many_requests_make_the_pause_longer(void **)
{
	begin(1);
	assert_int_equal(pause_after("rlllllllll") + pause_after("rlllllllll"), 0);
	assert_int_equal(pause_after("tlllllllll"), 2 * 10 * LEAD_REQUEST_MS);
}

static void a_promoted_release_is_not_reverted_to_one_that_had_never_worked(void **)
{
	begin(1);
	bed.has_never_worked[0] = bed.has_never_worked[1] = true;
	assert_int_equal(outcome("cD"), LEAD_PROMOTE);
	bed.has_never_worked[0] = false;
	assert_int_equal(ending("cO"), LEAD_NO_FORMER);
}

static void a_follower_that_has_given_up_ends_the_wait_once_the_others_have_the_files(void **)
{
	begin(0);
	poll_for("lXx", 3000);
	assert_int_equal(next("cXx"), LEAD_END);
	assert_true(lead.end == LEAD_NOT_DONE && lead.cause == BATCH_REFUSED);
	assert_int_equal(lead.culprit, 1);
}

/* Machine 1 has not answered before the command began, and is ignored. */
static void begin_beside_dead(uint32_t size)
{
	bed_init();
	bed.view.question.ignores_unreachable = true;
	hear("cu");
	publish('b', size);
}

static void an_ignored_follower_is_asked_once_more_before_a_success(void **)
{
	begin_beside_dead(0);
	assert_string_equal(asked("tu"), "x-");
	assert_false(bed.view.is_last_call);
	assert_string_equal(asked("cu"), "xx");
	assert_true(bed.view.is_last_call);
	assert_int_equal(next("cu"), LEAD_END);
	assert_int_equal(lead.end, LEAD_DONE);

	begin_beside_dead(0);
	assert_string_equal(asked("cx"), "xx");
	assert_int_equal(ending("cx"), LEAD_NOT_DONE);
}

static void and_before_a_hold(void **)
{
	begin_beside_dead(1);
	lead.batch.stops = true;
	while (!bed.view.is_last_call)
		assert_int_equal(next("ru"), LEAD_POLL);
	poll_for("rl", 3000);
	assert_int_equal(ending("rr"), LEAD_HELD);
}

static void only_a_silent_follower_gets_a_last_call(void **)
{
	begin_beside_dead(0);
	bed.machines[1].is_follower = false;
	hear("c");
	bed.machines[0].is_skipped = true;
	assert_int_equal(lead_next(&lead, &bed.view, bed.now_ms, BED_NOW_S), LEAD_END);
}

/* Two machines have had their turns, and a third has joined, which answers with this letter. */
static void begin_with_joiner(const char *letters)
{
	begin(1);
	assert_string_equal(turns("rr"), "x-");
	assert_string_equal(turns("crl"), "-x-");
	poll_for(letters, lead.end_ms - bed.now_ms);
}

static void a_release_is_finished_without_a_joiner_that_still_downloads(void **)
{
	begin_with_joiner("ccl");
	next("ccl");
	assert_int_equal(outcome("ccl"), LEAD_PROMOTE);
	uint64_t promoted_ms = bed.now_ms;
	assert_int_equal(ending("ccl"), LEAD_NOT_DONE);
	assert_int_equal(bed.now_ms - promoted_ms, LEAD_LAST_MS);
	assert_int_equal(lead_outcome(&lead, &bed.view), OUTCOME_INCOMPLETE);
}

static void a_joiner_that_has_the_files_in_time_still_gets_its_turn(void **)
{
	begin_with_joiner("ccll");
	assert_string_equal(turns("ccrr"), "--x-");
	poll_for("cctr", LEAD_STEP_MS / 2);
	assert_string_equal(turns("cccr"), "---x");
	poll_for("ccct", LEAD_STEP_MS / 2);
	assert_int_equal(outcome("cccc"), LEAD_PROMOTE);
}

static void more_than_a_batch_of_slow_joiners_leaves_the_release_unfinished(void **)
{
	begin_with_joiner("ccll");
	assert_int_equal(ending("ccll"), LEAD_NOT_HELD);
	assert_int_equal(bed.now_ms - lead.began_ms, WAIT_MS + LEAD_STEP_MS);
}

static void overtime_lets_its_last_turn_end_and_gives_no_other(void **)
{
	begin_with_joiner("cclll");
	poll_for("cclll", LEAD_STEP_MS / 2);
	assert_string_equal(turns("ccrll"), "--x--");
	poll_for("cctrl", LEAD_STEP_MS * 3 / 4);
	uint64_t ended_ms = bed.now_ms;
	assert_int_equal(ending("cccrl"), LEAD_NOT_HELD);
	assert_int_equal(bed.now_ms, ended_ms);
	assert_false(turn_is_given(bed.machines[3].turn));
}

static void a_joiner_that_fails_or_hangs_has_the_release_reverted(void **)
{
	static const char *const answers[] = {"ccfl", "cctl", "ccdl"};

	for (size_t i = 0; i < countof(answers); i++) {
		begin_with_joiner("ccl");
		if (answers[i][2] != 'd')
			assert_string_equal(turns("ccrl"), "--x-");
		assert_int_equal(outcome(answers[i]), LEAD_STAGE);
		assert_true(lead_is_reverting(&lead) && !lead.batch.is_overtime);
	}
}

static void a_hold_is_not_reverted_for_a_joiner(void **)
{
	begin_hold(1);
	assert_string_equal(turns("rr"), "x-");
	assert_int_equal(ending("crl"), LEAD_NOT_HELD);
	assert_int_equal(bed.now_ms - lead.began_ms, WAIT_MS); /* it has no overtime */
	assert_int_equal(lead.cause, BATCH_TIMED_OUT);
}

static uint64_t inherited_s(uint32_t staged_sequence, bool is_new)
{
	const struct plan plan = {.record = staged(9, 'b', 'a'), .is_new = is_new};

	bed_init();
	bed.view.state.staged = staged(staged_sequence, 'b', 'a');
	bed.view.state.staged.time_s = 77;
	lead = (struct lead){.batch.number = 1};
	lead_begin(&lead, &bed.view, &plan);
	return lead.batch.inherited_s;
}

static void only_a_job_that_goes_on_with_a_staged_release_inherits_its_time(void **)
{
	assert_int_equal(inherited_s(9, false), 77);
	assert_int_equal(inherited_s(9, true), 0);
	assert_int_equal(inherited_s(1, false), 0);
}

static void a_machine_that_is_away_delays_a_verdict_only_with_batches_or_abort(void **)
{
	for (int job = 0; job < 3; job++) {
		const struct plan plan = {
			.record = ordinary(4, 'a', 'z'), .request.aborted = job == 2};
		bed_init();
		bed.view.question.ignores_unreachable = true;
		lead = (struct lead){.wait_ms = WAIT_MS, .batch.number = job == 1};
		lead_begin(&lead, &bed.view, &plan);
		assert_int_equal(ending("cw"), LEAD_DONE);
		assert_in_range(bed.now_ms - lead.began_ms, job ? WAIT_MS / 2 : 0,
			job ? WAIT_MS / 2 + 1200 : 0);
	}
}

static void the_suspect_files_are_those_of_the_batches_and_then_those_of_an_abort(void **)
{
	begin(1);
	lead.plan.request.aborted_tag = 77;
	assert_int_equal(bed.view.files_tag, record_files_tag(&lead.own));
	assert_int_equal(outcome("c"), LEAD_PROMOTE);
	assert_int_equal(bed.view.files_tag, 77);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_release_without_batches_only_waits_for_the_verdict),
		cmocka_unit_test(the_verdict_gives_a_machine_that_was_at_work_ten_seconds),
		cmocka_unit_test(a_release_is_promoted_after_the_last_batch),
		cmocka_unit_test(the_last_check_and_the_verdict_may_outlast_the_time),
		cmocka_unit_test(a_release_that_has_succeeded_everywhere_stands),
		cmocka_unit_test(a_release_stands_if_the_last_machine_succeeds_while_it_is_aborted),
		cmocka_unit_test(
			one_ordinary_record_leads_back_if_no_more_than_a_batch_has_switched),
		cmocka_unit_test(no_turn_is_given_when_the_time_is_over),
		cmocka_unit_test(a_failed_command_of_a_follower_without_turns_begins_the_revert),
		cmocka_unit_test(a_release_is_aborted_if_many_machines_die_with_it),
		cmocka_unit_test(the_first_release_has_no_revert),
		cmocka_unit_test(a_publisher_that_may_be_cut_off_signs_nothing),
		cmocka_unit_test(the_revert_is_staged_and_then_closed_by_the_next_number),
		cmocka_unit_test(each_step_of_the_revert_gets_the_time_anew),
		cmocka_unit_test(a_revert_waits_for_a_failing_command_until_its_step_times_out),
		cmocka_unit_test(a_revert_that_the_user_has_asked_for_ends_with_a_verdict),
		cmocka_unit_test(a_rollback_has_a_canary_and_is_never_reverted),
		cmocka_unit_test(
			a_release_that_replaces_a_rollback_is_reverted_to_its_list_in_batches),
		cmocka_unit_test(a_newer_publisher_takes_over),
		cmocka_unit_test(after_a_promotion_by_another_publisher_only_the_verdict_is_left),
		cmocka_unit_test(
			the_revert_yields_to_a_release_that_another_publisher_has_finished),
		cmocka_unit_test(two_publishers_of_one_second_sign_again_with_different_times),
		cmocka_unit_test(machines_that_have_nothing_to_tell_are_asked_only_now_and_then),
		cmocka_unit_test(a_machine_that_holds_others_up_is_asked_in_each_round),
		cmocka_unit_test(a_machine_that_was_passed_over_is_seldom_asked_until_the_verdict),
		cmocka_unit_test(a_verdict_is_confirmed_by_all_machines_at_once),
		cmocka_unit_test(all_machines_are_asked_while_the_verdict_is_in_doubt),
		cmocka_unit_test(the_pause_doubles_after_a_turn_and_grows_slowly_without_batches),
		cmocka_unit_test(the_pause_also_grows_while_the_requests_set_the_pace),
		cmocka_unit_test(many_requests_make_the_pause_longer),
		cmocka_unit_test(
			an_ignored_machine_that_has_never_answered_is_asked_every_ten_seconds),
		cmocka_unit_test(a_promoted_release_is_not_reverted_to_one_that_had_never_worked),
		cmocka_unit_test(
			a_follower_that_has_given_up_ends_the_wait_once_the_others_have_the_files),
		cmocka_unit_test(an_ignored_follower_is_asked_once_more_before_a_success),
		cmocka_unit_test(and_before_a_hold),
		cmocka_unit_test(only_a_silent_follower_gets_a_last_call),
		cmocka_unit_test(a_release_is_finished_without_a_joiner_that_still_downloads),
		cmocka_unit_test(a_joiner_that_has_the_files_in_time_still_gets_its_turn),
		cmocka_unit_test(a_joiner_that_fails_or_hangs_has_the_release_reverted),
		cmocka_unit_test(a_hold_is_not_reverted_for_a_joiner),
		cmocka_unit_test(only_a_job_that_goes_on_with_a_staged_release_inherits_its_time),
		cmocka_unit_test(
			a_machine_that_is_away_delays_a_verdict_only_with_batches_or_abort),
		cmocka_unit_test(
			the_suspect_files_are_those_of_the_batches_and_then_those_of_an_abort),
		cmocka_unit_test(more_than_a_batch_of_slow_joiners_leaves_the_release_unfinished),
		cmocka_unit_test(overtime_lets_its_last_turn_end_and_gives_no_other),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
