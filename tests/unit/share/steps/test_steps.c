/* SPDX-License-Identifier: BSD-2-Clause */
/* The order of a follower's steps, their tries, and its switches. */
#include "steps_bed.h"

#include <stdcountof.h>

static void a_release_is_fetched_switched_to_and_cleaned_up(void **)
{
	begin_command();
	assert_int_equal(steps.current.fingerprint, FINGERPRINT);
	does(command_succeeds(), "success clean");
	does(step_succeeds(), "");
	assert_int_equal(steps.current.fingerprint, FINGERPRINT);
	does(after(STEPS_CHECK_MS - 1), "");
	does(after(1), "check");
	does(after(STEPS_CHECK_MS), "");
}

static void without_a_release_there_is_no_step(void **)
{
	begin_empty();
	does(wake(), "");
	publish(1, 'a');
	does(wake(), "save stop fetch");
	does(step_succeeds(), "switch stop command");
}

static void a_large_release_is_checked_less_often(void **)
{
	begin();
	does(after(STEPS_CHECK_MS), "check");
	does(ends((struct steps_event){STEPS_STEP_ENDED, .list_bytes = 500 * STEPS_CHECK_BYTES_MS}),
		"");
	does(after(STEPS_CHECK_MS + 499), "");
	does(after(1), "check");
}

static void a_repair_is_tried_less_and_less_often(void **)
{
	static const uint64_t pauses_ms[] = {1000, 2000, 4000, 8000, 16000, 30000, 30000};

	begin();
	does(after(STEPS_CHECK_MS), "check");
	does(step_fails(), "repair");
	for (size_t i = 0; i < countof(pauses_ms); i++) {
		does(step_fails(), "");
		does(after(pauses_ms[i] - 1), "");
		does(after(1), "repair");
	}
	does(step_succeeds(), "");
	assert_false(steps.current.is_damaged);
}

static void once_tries_nothing_again(void **)
{
	begin();
	view.is_once = true;
	publish(5, 'b');
	wake();
	does(step_fails(), "report");
	does(after(STEPS_WAIT_MAX_MS), "");
}

static void a_failed_cleaning_is_no_damage_and_is_not_repeated(void **)
{
	begin_command();
	does(command_succeeds(), "success clean");
	does(step_fails(), "");
	does(after(STEPS_CHECK_MS), "check");
}

static void nothing_is_cleaned_before_the_first_try_or_beside_batches(void **)
{
	begin_command();
	does(wake(), "");
	does(command_fails(), "clean");
	begin_turn();
	does(command_succeeds(), "success");
	publish(5, 'b');
	does(wake(), "save clean");
}

static void a_failed_deletion_is_no_damage_and_waits_for_the_next_change(void **)
{
	begin_deletion();
	does(wake(), "");
	does(step_fails(), "");
	assert_int_equal(steps.current.fingerprint, FINGERPRINT);
	does(after(STEPS_CHECK_MS), "check");
	does(step_succeeds(), "");
	does(restart(false), "");
	does(wake(), "save clean");
	does(step_succeeds(), "delete");
}

static void the_next_release_and_its_command_go_before_a_deletion(void **)
{
	begin_deletion();
	publish(6, 'c');
	does(wake(), "save stop fetch");
	does(step_fails(), "report");
	does(after(STEPS_RETRY_MS), "fetch");
	does(step_succeeds(), "switch stop command");
	does(command_succeeds(), "success clean");
	does(step_succeeds(), "delete");
}

static void a_deletion_goes_on_beside_batches_and_gives_way_to_cleaning(void **)
{
	begin_deletion();
	stage(6, 'c');
	does(wake(), "save stop fetch");
	does(step_succeeds(), "stop delete");
	give_turn();
	does(wake(), "save stop fetch");
	does(step_succeeds(), "switch stop command");
	does(command_succeeds(), "success delete");
	publish(6, 'c');
	does(wake(), "save stop clean");
	does(step_succeeds(), "delete");
}

static void a_deletion_makes_room_for_a_switch_that_has_failed(void **)
{
	begin_deletion();
	publish(6, 'c');
	wake();
	fails_switch = true;
	does(step_succeeds(), "switch delete");
	does(step_fails(), "switch");
	does(after(STEPS_RETRY_MS), "switch");
}

static void a_switch_that_waits_for_the_command_starts_no_deletion(void **)
{
	begin_command();
	view.has_leaving = true;
	publish(6, 'c');
	wake();
	does(step_succeeds(), "");
	does(command_succeeds(), "success switch stop command");
}

static void a_failed_switch_is_tried_again(void **)
{
	begin();
	publish(5, 'b');
	wake();
	fails_switch = true;
	does(step_succeeds(), "switch");
	fails_switch = false;
	does(after(STEPS_RETRY_MS - 1), "");
	does(after(1), "switch stop command");
}

static void a_folder_that_is_deleted_before_the_switch_is_fetched_again(void **)
{
	begin();
	publish(5, 'b');
	wake();
	fails_switch = true;
	step_succeeds();
	is_kept['b'] = false;
	does(after(STEPS_RETRY_MS), "fetch");
	assert_false(steps.attempt.has_failed);
}

static void a_hanging_command_is_stopped_and_its_release_is_suspect(void **)
{
	begin_command();
	publish(6, 'c');
	does(wake(), "save stop fetch");
	now_ms += 5 * STEPS_PATIENCE_MS;
	does(step_succeeds(), "");
	does(after(STEPS_PATIENCE_MS - 1), "");
	does(after(1), "switch stop check");
	does(step_succeeds(), "command");
}

static void a_command_that_ends_holds_the_switch_no_longer(void **)
{
	begin_command();
	publish(6, 'c');
	wake();
	does(step_succeeds(), "");
	does(command_succeeds(), "success switch stop command");
}

static void the_release_after_a_damaged_one_is_checked_first(void **)
{
	begin();
	after(STEPS_CHECK_MS);
	does(ends((struct steps_event){STEPS_STEP_ENDED, true, .fingerprint = 1}), "repair");
	publish(5, 'b');
	does(wake(), "save stop fetch");
	does(step_succeeds(), "switch stop check");
}

static void a_prefetched_release_is_verified_again_in_the_turn(void **)
{
	begin();
	stage(5, 'b');
	does(wake(), "save stop fetch");
	does(step_succeeds(), "stop");
	give_turn();
	does(wake(), "save stop fetch");
	does(step_succeeds(), "switch stop command");
	assert_int_equal(note.phase, PROBATION_RUNNING);
}

static void a_turn_that_is_taken_away_stops_the_switch(void **)
{
	begin_empty();
	publish(4, 'a');
	restart(false);
	stage(5, 'b');
	give_turn();
	wake();
	fails_switch = true;
	does(step_succeeds(), "switch");
	fails_switch = false;
	view.course.self.port++;
	does(after(STEPS_RETRY_MS), "stop fetch");
}

static void a_failed_turn_leads_back(void **)
{
	begin_turn();
	does(after(STEPS_CHECK_MS), "check");
	does(command_fails(), "fail-turn back stop command");
	assert_int_equal(view.course.current.sequence, 4);
	assert_int_equal(steps.current.fingerprint, 0);
	assert_int_equal(note.phase, PROBATION_FAILED);
}

static void going_back_does_not_stop_a_download(void **)
{
	begin_turn();
	stage(6, 'c');
	does(wake(), "save stop fetch");
	does(command_fails(), "fail-turn back command");
	assert_true(steps_is_fetching(&steps));
}

static void it_tries_to_go_back_once_at_each_wake(void **)
{
	begin_turn();
	fails_switch = true;
	does(command_fails(), "fail-turn back");
	does(after(STEPS_RETRY_MS), "back");
	note.former = (struct course_release){};
	does(wake(), "");
}

static void a_crash_in_the_turn_leads_back_at_the_start(void **)
{
	begin_turn();
	does(restart(false), "back stop");
	begin_turn();
	does(handle((struct steps_event){.kind = STEPS_STOP}), "");
	assert_false(steps.command.attempt.is_running);
	does(restart(false), "");
	assert_int_equal(note.phase, PROBATION_PAUSED);
}

static void a_promotion_ends_the_probation(void **)
{
	begin_turn();
	publish(5, 'b');
	does(wake(), "save");
	assert_int_equal(note.phase, PROBATION_NONE);
}

static void only_a_download_is_stopped_for_the_reserve(void **)
{
	begin();
	view.lacks_reserve = true;
	does(after(STEPS_CHECK_MS), "check");
	does(wake(), "");
	publish(5, 'b');
	does(wake(), "save stop fetch");
	does(wake(), "reserve");
	does(after(STEPS_RETRY_MS - 1), "");
	does(after(1), "fetch");
}

static void a_new_goal_ends_the_pause_and_a_label_does_not(void **)
{
	begin();
	stage(5, 'b');
	wake();
	does(step_fails(), "report");
	strcpy(records.staged.label.text, "v5");
	does(wake(), "save");
	give_turn();
	does(wake(), "save fetch");
}

static void missed_records_are_fetched_as_history(void **)
{
	const struct history got = {{{.sequence = 5}}, .count = 1};

	begin();
	publish(6, 'c');
	does(wake(), "save stop history fetch");
	publish(8, 'e');
	does(wake(), "save abandon fetch");
	does(ends((struct steps_event){STEPS_HISTORY_ENDED, .history = &got}), "history");
	assert_non_null(history_find(&steps.overtaken.history, 5));
	does(ends((struct steps_event){.kind = STEPS_HISTORY_ENDED}), "");
}

static void a_revert_misses_no_record_and_nor_does_a_machine_without_dht_share(void **)
{
	begin();
	publish(6, 'a');
	stage(5, 'b');
	does(wake(), "save clean");
	begin();
	view.course.self.port = 0;
	publish(6, 'c');
	does(wake(), "save stop fetch");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_release_is_fetched_switched_to_and_cleaned_up),
		cmocka_unit_test(without_a_release_there_is_no_step),
		cmocka_unit_test(a_large_release_is_checked_less_often),
		cmocka_unit_test(a_repair_is_tried_less_and_less_often),
		cmocka_unit_test(once_tries_nothing_again),
		cmocka_unit_test(a_failed_cleaning_is_no_damage_and_is_not_repeated),
		cmocka_unit_test(nothing_is_cleaned_before_the_first_try_or_beside_batches),
		cmocka_unit_test(a_failed_deletion_is_no_damage_and_waits_for_the_next_change),
		cmocka_unit_test(the_next_release_and_its_command_go_before_a_deletion),
		cmocka_unit_test(a_deletion_goes_on_beside_batches_and_gives_way_to_cleaning),
		cmocka_unit_test(a_deletion_makes_room_for_a_switch_that_has_failed),
		cmocka_unit_test(a_switch_that_waits_for_the_command_starts_no_deletion),
		cmocka_unit_test(a_failed_switch_is_tried_again),
		cmocka_unit_test(a_folder_that_is_deleted_before_the_switch_is_fetched_again),
		cmocka_unit_test(a_hanging_command_is_stopped_and_its_release_is_suspect),
		cmocka_unit_test(a_command_that_ends_holds_the_switch_no_longer),
		cmocka_unit_test(the_release_after_a_damaged_one_is_checked_first),
		cmocka_unit_test(a_prefetched_release_is_verified_again_in_the_turn),
		cmocka_unit_test(a_turn_that_is_taken_away_stops_the_switch),
		cmocka_unit_test(a_failed_turn_leads_back),
		cmocka_unit_test(going_back_does_not_stop_a_download),
		cmocka_unit_test(it_tries_to_go_back_once_at_each_wake),
		cmocka_unit_test(a_crash_in_the_turn_leads_back_at_the_start),
		cmocka_unit_test(a_promotion_ends_the_probation),
		cmocka_unit_test(only_a_download_is_stopped_for_the_reserve),
		cmocka_unit_test(a_new_goal_ends_the_pause_and_a_label_does_not),
		cmocka_unit_test(missed_records_are_fetched_as_history),
		cmocka_unit_test(
			a_revert_misses_no_record_and_nor_does_a_machine_without_dht_share),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
