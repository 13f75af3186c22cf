/* SPDX-License-Identifier: BSD-2-Clause */
/* When a follower runs its command. */
#include "steps_bed.h"

static void it_is_tried_again_until_it_succeeds(void **)
{
	begin_command();
	does(command_fails(), "clean");
	does(after(STEPS_RETRY_MS - 1), "");
	does(after(1), "command");
	does(step_succeeds(), "");
	does(command_succeeds(), "success clean");
	does(after(STEPS_RETRY_MAX_MS), "");
}

static void without_a_command_a_switch_is_a_success(void **)
{
	begin();
	view.course.has_command = false;
	publish(5, 'b');
	wake();
	does(step_succeeds(), "switch success stop clean");
	view.owes_command = true;
	does(wake(), "success");
}

static void one_that_has_changed_files_is_not_tried_again(void **)
{
	begin_command();
	does(command_ends(true, true), "clean");
	does(step_succeeds(), "check");
	assert_int_equal(steps.current.fingerprint, 0);
	does(step_fails(), "repair");
	does(step_succeeds(), "");
	does(after(STEPS_RETRY_MS), "");
	restart(true);
	wake();
	does(step_succeeds(), "check");
	does(step_succeeds(), "");
}

static void changed_modes_are_restored_at_once(void **)
{
	begin_command();
	does(ends((struct steps_event){STEPS_COMMAND_ENDED, .has_changed_modes = true}),
		"success clean");
	does(step_succeeds(), "check");
}

static void no_repair_runs_beside_it_and_it_runs_beside_none(void **)
{
	begin_command();
	does(after(STEPS_CHECK_MS), "check");
	does(step_fails(), "");
	does(command_fails(), "repair");
	does(after(STEPS_RETRY_MS), "");
	does(step_succeeds(), "clean command");
}

/* The command is running on a release whose repair has failed. */
static void begin_on_damage(void)
{
	begin_command();
	restart(false);
	does(wake(), "save check");
	does(step_fails(), "repair");
	does(step_fails(), "command");
}

static void a_success_on_a_damaged_release_does_not_count(void **)
{
	begin_on_damage();
	does(command_succeeds(), "");
	does(after(STEPS_RETRY_MS), "repair");
	does(step_fails(), "");
	does(after(2 * STEPS_RETRY_MS), "repair");
	does(step_succeeds(), "command");
	does(command_succeeds(), "success clean");
}

static void a_failure_on_a_damaged_release_is_tried_again(void **)
{
	begin_on_damage();
	does(command_fails(), "");
	does(after(STEPS_RETRY_MS), "repair");
	does(step_fails(), "command");
}

static void after_a_restart_it_waits_for_one_lookup(void **)
{
	begin_command();
	view.is_looking_up = true;
	restart(false);
	wake();
	does(step_succeeds(), "");
	view.is_looking_up = false;
	does(wake(), "command");
	view.is_looking_up = true;
	command_fails();
	does(after(STEPS_RETRY_MS), "command");
}

/* The command of release 5 has failed, and is due again. The follower is verifying release 6. */
static void begin_leaving(uint8_t list, const char *expected)
{
	begin_command();
	command_fails();
	now_ms += STEPS_RETRY_MS;
	publish(6, list);
	does(wake(), expected);
}

static void it_does_not_run_for_a_release_that_is_about_to_be_left(void **)
{
	begin_leaving('c', "save stop fetch command");
	begin_leaving('a', "save stop fetch");
	does(step_fails(), "report command");
	begin_leaving('a', "save stop fetch");
	stage(7, 'd');
	does(wake(), "save");
	handle((struct steps_event){STEPS_STEP_ENDED, .has_failed = true});
	does(after(STEPS_RETRY_MS), "stop fetch command");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_is_tried_again_until_it_succeeds),
		cmocka_unit_test(without_a_command_a_switch_is_a_success),
		cmocka_unit_test(one_that_has_changed_files_is_not_tried_again),
		cmocka_unit_test(changed_modes_are_restored_at_once),
		cmocka_unit_test(no_repair_runs_beside_it_and_it_runs_beside_none),
		cmocka_unit_test(a_success_on_a_damaged_release_does_not_count),
		cmocka_unit_test(a_failure_on_a_damaged_release_is_tried_again),
		cmocka_unit_test(after_a_restart_it_waits_for_one_lookup),
		cmocka_unit_test(it_does_not_run_for_a_release_that_is_about_to_be_left),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
