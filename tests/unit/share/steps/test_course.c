/* SPDX-License-Identifier: BSD-2-Clause */
/* Lists are letters. At first the follower runs release 4 with the list 'a'. */
#include "share/steps/course.h"
#include "unit/unit.h"

static const struct addr here = {{{1}}, 8480};

static struct channel_state records;
static struct course course;

static struct course_release release(uint32_t sequence, uint8_t list)
{
	return (struct course_release){sequence, keep_list_id((uint8_t[32]){list})};
}

static void begin(void)
{
	records = (struct channel_state){.record = {4, .list = {'a'}}};
	course = (struct course){&records, here, true, .current = release(4, 'a')};
}

/* Returns the phase of the note afterwards. */
static enum probation_phase after(enum course_event event)
{
	course.probation = course_after(&course, event);
	return course.probation.phase;
}

static enum probation_phase hear_ordinary(uint32_t sequence, uint8_t list)
{
	records.record = (struct record){sequence, .list = {list}};
	return after(COURSE_NEW_RECORDS);
}

static void hear_staged(uint32_t sequence, uint8_t list)
{
	records.staged = (struct record){sequence, 77, {list}, {'a'}, .is_staged = true};
	after(COURSE_NEW_RECORDS);
}

static void get_turn(uint32_t sequence, uint8_t list)
{
	hear_staged(sequence, list);
	records.staged.machine = here;
}

static uint32_t number(const struct record *r)
{
	if (r)
		assert_int_not_equal(r->sequence, 0);
	return r ? r->sequence : 0;
}

static enum probation_phase switch_link(void)
{
	const struct record *next = course_to_run(&course);

	assert_non_null(next);
	course.probation = course_before_switch(&course, next);
	course.current = release(next->sequence, next->list[0]);
	return course.probation.phase;
}

static void begin_in_turn(void)
{
	begin();
	get_turn(5, 'b');
	assert_int_equal(switch_link(), PROBATION_RUNNING);
}

static void begin_gone_back(void)
{
	begin_in_turn();
	assert_int_equal(after(COURSE_COMMAND_FAILED), PROBATION_FAILED);
	course.current = course.probation.former;
}

/* ---- Which release ---- */

static void an_ordinary_release_is_run_at_once_and_without_probation(void **)
{
	begin();
	assert_false(course_is_behind(&course));
	hear_ordinary(4, 'b');
	assert_true(course_is_behind(&course));
	hear_ordinary(5, 'a');
	assert_int_equal(number(course_to_run(&course)), 5);
	assert_int_equal(switch_link(), PROBATION_NONE);
	assert_int_equal(after(COURSE_COMMAND_FAILED), PROBATION_NONE);
}

static void a_staged_release_is_prefetched_and_run_only_in_the_turn(void **)
{
	begin();
	hear_staged(5, 'b');
	assert_true(course_is_behind(&course));
	assert_int_equal(number(course_to_prefetch(&course)), 5);
	assert_null(course_to_run(&course));
	get_turn(5, 'b');
	switch_link();
	assert_false(course_is_behind(&course));
	assert_null(course_to_prefetch(&course));
	assert_null(course_to_run(&course));
}

static void a_follower_that_takes_no_turns_heads_for_the_ordinary_record(void **)
{
	begin();
	hear_staged(5, 'b');
	course.self.port = 0;
	assert_int_equal(number(course_goal(&course)), 4);
}

static void a_new_machine_may_prefetch_the_release_before_the_newest(void **)
{
	begin();
	records.before.sequence = 3;
	assert_null(course_to_prefetch(&course));
	course.current = (struct course_release){};
	assert_int_equal(number(course_to_prefetch(&course)), 3);
	records.before.sequence = 0;
	assert_null(course_to_prefetch(&course));
}

static void the_revert_touches_only_a_machine_with_another_list(void **)
{
	begin();
	get_turn(6, 'a');
	assert_null(course_to_run(&course));
	assert_false(course_is_behind(&course));
	course.current = release(5, 'b');
	assert_int_equal(number(course_to_run(&course)), 6);
	assert_true(course_is_behind(&course));
	hear_ordinary(7, 'a');
	assert_true(course_is_behind(&course));
	course.current = release(4, 'a');
	assert_false(course_is_behind(&course));
}

static void a_rollback_never_leads_to_the_release_that_it_leaves(void **)
{
	begin();
	course.current = release(5, 'b');
	get_turn(6, 'a');
	assert_int_equal(switch_link(), PROBATION_NONE);
	assert_int_equal(after(COURSE_START), PROBATION_NONE);
	assert_int_equal(after(COURSE_COMMAND_FAILED), PROBATION_NONE);
}

static void a_revert_that_an_earlier_version_has_failed_is_tried_under_a_new_number(void **)
{
	begin();
	course.current = release(6, 'a');
	course.probation = (struct probation){PROBATION_FAILED, .release = course.current};
	get_turn(7, 'a');
	assert_int_equal(number(course_to_run(&course)), 7);
}

/* ---- The note ---- */

static void the_success_of_the_command_ends_the_probation(void **)
{
	begin_in_turn();
	assert_false(course_must_go_back(&course));
	assert_false(course_has_failed_turn(&course));
	assert_int_equal(after(COURSE_COMMAND_SUCCEEDED), PROBATION_NONE);
}

static void without_a_command_there_is_no_probation(void **)
{
	begin();
	course.has_command = false;
	get_turn(5, 'b');
	assert_int_equal(switch_link(), PROBATION_NONE);
}

static void a_follower_goes_back_by_itself_if_the_command_fails(void **)
{
	begin_in_turn();
	hear_staged(6, 'c');
	assert_int_equal(after(COURSE_COMMAND_FAILED), PROBATION_FAILED);
	assert_true(course_must_go_back(&course));
	assert_int_equal(course.probation.former.sequence, 4);
	course.current = course.probation.former;
	assert_false(course_must_go_back(&course));
}

static void a_failed_turn_is_reported_and_not_taken_again(void **)
{
	struct follower_status s = {};

	begin_gone_back();
	assert_int_equal(after(COURSE_COMMAND_SUCCEEDED), PROBATION_FAILED);
	assert_int_equal(after(COURSE_STOP), PROBATION_FAILED);
	assert_int_equal(after(COURSE_START), PROBATION_FAILED);
	assert_null(course_to_run(&course));
	assert_null(course_to_prefetch(&course));
	course_describe(&course, &s);
	assert_true(s.has_failed_turn);
	assert_true(follower_heads_for(&s, &records.staged));
	assert_int_equal(s.current, 4);
	assert_int_equal(s.record_s, 77);
	get_turn(6, 'b');
	assert_int_equal(number(course_to_run(&course)), 6);
}

static void only_an_ordinary_record_for_the_failed_list_clears_the_note(void **)
{
	begin_gone_back();
	assert_int_equal(hear_ordinary(4, 'b'), PROBATION_FAILED);
	assert_int_equal(hear_ordinary(6, 'a'), PROBATION_FAILED);
	assert_int_equal(hear_ordinary(7, 'b'), PROBATION_NONE);
}

static void a_crash_in_the_turn_is_a_failure_but_an_orderly_stop_is_not(void **)
{
	begin_in_turn();
	assert_int_equal(after(COURSE_STOP), PROBATION_PAUSED);
	assert_int_equal(after(COURSE_START), PROBATION_PAUSED);
	assert_int_equal(after(COURSE_START), PROBATION_PAUSED);
	assert_int_equal(after(COURSE_COMMAND_STARTS), PROBATION_RUNNING);
	assert_int_equal(after(COURSE_START), PROBATION_FAILED);
}

static void a_crash_before_the_switch_is_no_failure(void **)
{
	begin_in_turn();
	course.current = release(4, 'a');
	assert_int_equal(after(COURSE_START), PROBATION_PAUSED);
	assert_int_equal(after(COURSE_COMMAND_STARTS), PROBATION_PAUSED);
	assert_int_equal(number(course_to_run(&course)), 5);
}

static void a_hotfix_goes_back_to_the_last_release_that_has_succeeded(void **)
{
	begin_in_turn();
	get_turn(6, 'c');
	switch_link();
	assert_int_equal(course.probation.former.sequence, 4);
	after(COURSE_COMMAND_SUCCEEDED);
	get_turn(7, 'd');
	switch_link();
	assert_int_equal(course.probation.former.sequence, 6);
}

static void a_staged_release_without_a_note_goes_back_to_the_ordinary_one(void **)
{
	begin();
	hear_staged(5, 'b');
	assert_int_equal(after(COURSE_COMMAND_FAILED), PROBATION_NONE);
	course.current = release(5, 'b');
	assert_int_equal(after(COURSE_COMMAND_FAILED), PROBATION_FAILED);
	assert_int_equal(course.probation.former.sequence, 4);
	hear_ordinary(5, 'b');
	assert_int_equal(after(COURSE_COMMAND_FAILED), PROBATION_NONE);
}

/* ---- A machine that is late for a rollback ---- */

static uint32_t late_machine_runs(struct course_release current, uint8_t staged_list)
{
	begin();
	course.current = current;
	records.staged = (struct record){5, 77, {staged_list}, {'z'}, .is_staged = true};
	return number(course_to_run(&course));
}

static void it_does_not_install_the_release_that_is_being_left(void **)
{
	assert_int_equal(late_machine_runs(release(2, 'y'), 'z'), 0);
	assert_int_equal(number(course_to_prefetch(&course)), 5);
	records.staged.machine = here;
	assert_int_equal(number(course_to_run(&course)), 5);
	assert_int_equal(late_machine_runs((struct course_release){}, 'b'), 0);
	hear_staged(5, 'b');
	assert_int_equal(number(course_to_run(&course)), 4);
}

static void without_any_release_it_needs_no_turn_unless_it_takes_none(void **)
{
	assert_int_equal(late_machine_runs((struct course_release){}, 'z'), 5);
	course.self.port = 0;
	assert_int_equal(number(course_to_run(&course)), 4);
}

static bool is_left_alone(void)
{
	struct follower_status s = {};

	course_describe(&course, &s);
	return s.is_left_alone;
}

static void only_a_revert_to_its_own_list_leaves_a_follower_alone(void **)
{
	begin();
	assert_false(is_left_alone());
	hear_ordinary(6, 'a');
	assert_true(course_is_behind(&course));
	assert_false(is_left_alone());
	hear_staged(5, 'b');
	assert_true(is_left_alone());
	course.current = release(7, 'c');
	hear_staged(7, 'c');
	course.self.port = 0;
	assert_false(course_is_behind(&course));
	assert_false(is_left_alone());
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_ordinary_release_is_run_at_once_and_without_probation),
		cmocka_unit_test(a_staged_release_is_prefetched_and_run_only_in_the_turn),
		cmocka_unit_test(a_follower_that_takes_no_turns_heads_for_the_ordinary_record),
		cmocka_unit_test(a_new_machine_may_prefetch_the_release_before_the_newest),
		cmocka_unit_test(the_revert_touches_only_a_machine_with_another_list),
		cmocka_unit_test(a_rollback_never_leads_to_the_release_that_it_leaves),
		cmocka_unit_test(
			a_revert_that_an_earlier_version_has_failed_is_tried_under_a_new_number),
		cmocka_unit_test(the_success_of_the_command_ends_the_probation),
		cmocka_unit_test(without_a_command_there_is_no_probation),
		cmocka_unit_test(a_follower_goes_back_by_itself_if_the_command_fails),
		cmocka_unit_test(a_failed_turn_is_reported_and_not_taken_again),
		cmocka_unit_test(only_an_ordinary_record_for_the_failed_list_clears_the_note),
		cmocka_unit_test(a_crash_in_the_turn_is_a_failure_but_an_orderly_stop_is_not),
		cmocka_unit_test(a_crash_before_the_switch_is_no_failure),
		cmocka_unit_test(a_hotfix_goes_back_to_the_last_release_that_has_succeeded),
		cmocka_unit_test(a_staged_release_without_a_note_goes_back_to_the_ordinary_one),
		cmocka_unit_test(it_does_not_install_the_release_that_is_being_left),
		cmocka_unit_test(without_any_release_it_needs_no_turn_unless_it_takes_none),
		cmocka_unit_test(only_a_revert_to_its_own_list_leaves_a_follower_alone),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
