/* SPDX-License-Identifier: BSD-2-Clause */
/* What a follower says of itself. */
#include "steps_bed.h"

static struct follower_status status;

#define is_at(activity, report_state, command_state, failure)                                      \
	do {                                                                                       \
		assert_int_equal(steps_describe(&steps, &view, &status), activity);                \
		assert_int_equal(status.report.state, report_state);                               \
		assert_int_equal(status.command, command_state);                                   \
		assert_int_equal(steps_failure(&steps, &view), failure);                           \
		assert_int_equal(status.is_failing, (failure) != FAILURE_NONE);                    \
		assert_int_equal(status.is_ready, (activity) == ACTIVITY_AWAITS_TURN);             \
	} while (0)

static void through_a_good_release(void **)
{
	begin();
	is_at(ACTIVITY_COMPLETE, REPORT_COMPLETE, COMMAND_SUCCEEDED, FAILURE_NONE);
	publish(5, 'b');
	wake();
	is_at(ACTIVITY_FETCHING, REPORT_FETCHING, COMMAND_SUCCEEDED, FAILURE_NONE);
	view.is_withheld = view.is_looking_up = true;
	step_succeeds();
	is_at(ACTIVITY_AWAITS_RECORDS, REPORT_WAITING, COMMAND_SUCCEEDED, FAILURE_NONE);
	assert_true(status.is_stale);
	view.is_looking_up = false;
	wake();
	is_at(ACTIVITY_COMMAND, REPORT_WAITING, COMMAND_RUNNING, FAILURE_NONE);
	handle((struct steps_event){.kind = STEPS_COMMAND_ENDED});
	is_at(ACTIVITY_CLEANING, REPORT_WAITING, COMMAND_SUCCEEDED, FAILURE_NONE);
	wake();
	is_at(ACTIVITY_CLEANING, REPORT_WAITING, COMMAND_SUCCEEDED, FAILURE_NONE);
	step_succeeds();
	is_at(ACTIVITY_COMPLETE, REPORT_COMPLETE, COMMAND_SUCCEEDED, FAILURE_NONE);
}

static void a_deletion_shows_only_if_a_switch_waits_for_it(void **)
{
	begin_deletion();
	is_at(ACTIVITY_COMPLETE, REPORT_COMPLETE, COMMAND_SUCCEEDED, FAILURE_NONE);
	publish(6, 'c');
	wake();
	fails_switch = true;
	does(step_succeeds(), "switch delete");
	is_at(ACTIVITY_CLEANING, REPORT_WAITING, COMMAND_SUCCEEDED, FAILURE_NONE);
}

static void without_a_release_or_a_command(void **)
{
	begin_empty();
	view.course.has_command = false;
	is_at(ACTIVITY_NO_RELEASE, REPORT_WAITING, COMMAND_NONE, FAILURE_NONE);
}

static void through_a_turn(void **)
{
	begin();
	stage(5, 'b');
	wake();
	is_at(ACTIVITY_FETCHING, REPORT_FETCHING, COMMAND_SUCCEEDED, FAILURE_NONE);
	step_succeeds();
	is_at(ACTIVITY_AWAITS_TURN, REPORT_WAITING, COMMAND_SUCCEEDED, FAILURE_NONE);
	does(after(STEPS_CHECK_MS), "check");
	is_at(ACTIVITY_AWAITS_TURN, REPORT_WAITING, COMMAND_SUCCEEDED, FAILURE_NONE);
	give_turn();
	wake();
	is_at(ACTIVITY_FETCHING, REPORT_FETCHING, COMMAND_SUCCEEDED, FAILURE_NONE);
	step_succeeds();
	command_succeeds();
	is_at(ACTIVITY_COMPLETE, REPORT_COMPLETE, COMMAND_SUCCEEDED, FAILURE_NONE);
}

static void a_machine_that_has_gone_back_by_itself_needs_nothing_of_a_rollback(void **)
{
	begin();
	stage(5, 'z');
	records.staged.previous[0] = 'z';
	does(wake(), "save stop fetch");
	view.course.current = release(3, 'z');
	is_at(ACTIVITY_COMPLETE, REPORT_COMPLETE, COMMAND_SUCCEEDED, FAILURE_NONE);
	step_succeeds();
	is_at(ACTIVITY_COMPLETE, REPORT_COMPLETE, COMMAND_SUCCEEDED, FAILURE_NONE);
}

static void a_hanging_command_holds_the_next_release_up(void **)
{
	begin_command();
	publish(6, 'c');
	wake();
	step_succeeds();
	is_at(ACTIVITY_COMMAND, REPORT_WAITING, COMMAND_RUNNING, FAILURE_NONE);
}

static void a_failed_download_counts_during_its_next_try(void **)
{
	begin_command();
	publish(6, 'c');
	wake();
	step_fails();
	is_at(ACTIVITY_FAILING, REPORT_FAILED, COMMAND_RUNNING, FAILURE_STEP);
	after(STEPS_RETRY_MS);
	is_at(ACTIVITY_FAILING, REPORT_FETCHING, COMMAND_RUNNING, FAILURE_STEP);
}

static void a_damaged_release_is_not_complete(void **)
{
	begin();
	after(STEPS_CHECK_MS);
	does(step_fails(), "repair");
	is_at(ACTIVITY_FETCHING, REPORT_FETCHING, COMMAND_SUCCEEDED, FAILURE_NONE);
	handle((struct steps_event){.kind = STEPS_STEP_ENDED});
	is_at(ACTIVITY_COMMAND, REPORT_WAITING, COMMAND_SUCCEEDED, FAILURE_NONE);
}

static void a_repair_hides_a_failed_command_unless_that_has_done_the_damage(void **)
{
	begin_command();
	after(STEPS_CHECK_MS);
	step_fails();
	does(command_fails(), "repair");
	is_at(ACTIVITY_FETCHING, REPORT_FETCHING, COMMAND_FAILED, FAILURE_NONE);
	begin_command();
	command_ends(true, true);
	step_succeeds();
	does(step_fails(), "repair");
	is_at(ACTIVITY_FAILING, REPORT_FAILED, COMMAND_FAILED, FAILURE_COMMAND);
	assert_true(status.has_given_up);
}

static void a_failed_turn_stays_in_the_status(void **)
{
	begin_turn();
	command_fails();
	command_succeeds();
	is_at(ACTIVITY_FAILING, REPORT_FAILED, COMMAND_SUCCEEDED, FAILURE_TURN);
	assert_true(status.has_failed_turn);
}

static void so_does_a_crash_that_it_cannot_go_back_from(void **)
{
	begin_turn();
	fails_switch = true;
	view.course.self.port = 0;
	restart(false);
	is_at(ACTIVITY_FAILING, REPORT_FAILED, COMMAND_FAILED, FAILURE_TURN);
	view.owes_command = false;
	is_at(ACTIVITY_COMPLETE, REPORT_COMPLETE, COMMAND_SUCCEEDED, FAILURE_NONE);
}

/* The next fetch fails. Returns whether the follower then says that it refuses its goal. */
static bool refuses_after(uint32_t target, bool is_refusal)
{
	now_ms += 3600000;
	wake();
	assert_int_equal(steps.target.sequence, target);
	handle((struct steps_event){STEPS_STEP_ENDED, true, .is_refusal = is_refusal});
	steps_describe(&steps, &view, &status);
	return status.refuses;
}

static void a_refusal_of_the_goal_lasts_until_its_fetch_ends_otherwise(void **)
{
	begin();
	publish(5, 'b');
	assert_false(refuses_after(5, false));
	assert_true(refuses_after(5, true));
	assert_false(refuses_after(5, false));
	stage(6, 'c');
	assert_false(refuses_after(5, true));
	assert_true(refuses_after(6, true));
	assert_true(refuses_after(5, true));
	assert_true(refuses_after(6, true));
	assert_true(refuses_after(5, false));
	assert_true(refuses_after(6, true));
	now_ms += 3600000;
	wake();
	steps_describe(&steps, &view, &status);
	assert_false(status.refuses); /* it gets the earlier release */
	stage(7, 'd');
	assert_false(refuses_after(5, false));
}

static void a_follower_without_a_goal_refuses_nothing(void **)
{
	begin_empty();
	steps.attempt.has_failed = true;
	steps_describe(&steps, &view, &status);
	assert_false(status.refuses);
}

static bool refuses_record_after(uint32_t target, bool is_refusal)
{
	refuses_after(target, is_refusal);
	return status.refused.record == 5;
}

static void a_refusal_of_the_ordinary_release_lasts_until_that_is_fetched(void **)
{
	begin();
	publish(5, 'b');
	assert_false(refuses_record_after(5, false));
	assert_true(refuses_record_after(5, true));
	assert_true(refuses_record_after(5, false));
	stage(6, 'c');
	assert_true(refuses_record_after(5, true));
	assert_true(refuses_record_after(6, true));
	assert_true(refuses_record_after(5, true));
	after(3600000);
	step_succeeds();
	assert_true(steps_is_behind(&steps, &view));
	steps_describe(&steps, &view, &status);
	assert_true(status.is_ready && status.refused.record == 5);
	after(3600000);
	step_succeeds();
	steps_describe(&steps, &view, &status);
	assert_int_equal(status.refused.record, 0);
}

static void refusals_outlast_a_restart_and_the_fetches_of_other_releases(void **)
{
	for (int is_refusal = 0; is_refusal < 2; is_refusal++) {
		begin();
		handle((struct steps_event){STEPS_START, .refusals = {7, 3}});
		publish(5, 'b');
		refuses_after(5, is_refusal);
		after(3600000);
		step_succeeds();
		steps_describe(&steps, &view, &status);
		assert_true(status.refused.record == 7 && status.refused.staged == 3);
	}
	begin();
	stage(5, 'b');
	refuses_after(5, true);
	stage(6, 'c');
	records.staged.previous[0] = 'c';
	assert_true(refuses_after(6, true));
	publish(7, 'c');
	refuses_after(7, false);
	assert_true(status.refused.record == 0 && status.refused.staged == 5);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(through_a_good_release),
		cmocka_unit_test(a_deletion_shows_only_if_a_switch_waits_for_it),
		cmocka_unit_test(without_a_release_or_a_command),
		cmocka_unit_test(through_a_turn),
		cmocka_unit_test(
			a_machine_that_has_gone_back_by_itself_needs_nothing_of_a_rollback),
		cmocka_unit_test(a_hanging_command_holds_the_next_release_up),
		cmocka_unit_test(a_failed_download_counts_during_its_next_try),
		cmocka_unit_test(a_damaged_release_is_not_complete),
		cmocka_unit_test(a_repair_hides_a_failed_command_unless_that_has_done_the_damage),
		cmocka_unit_test(a_failed_turn_stays_in_the_status),
		cmocka_unit_test(so_does_a_crash_that_it_cannot_go_back_from),
		cmocka_unit_test(a_refusal_of_the_goal_lasts_until_its_fetch_ends_otherwise),
		cmocka_unit_test(a_follower_without_a_goal_refuses_nothing),
		cmocka_unit_test(a_refusal_of_the_ordinary_release_lasts_until_that_is_fetched),
		cmocka_unit_test(refusals_outlast_a_restart_and_the_fetches_of_other_releases),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
