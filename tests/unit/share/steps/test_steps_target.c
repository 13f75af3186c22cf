/* SPDX-License-Identifier: BSD-2-Clause */
/* Which release a follower fetches, and for how long it waits for one. */
#include "steps_bed.h"

#define history_ends(got) ends((struct steps_event){STEPS_HISTORY_ENDED, .history = (got)})

/* It has abandoned release 5, and is fetching release 6. */
static void begin_overtaken(void)
{
	begin();
	publish(5, 'b');
	wake();
	publish(6, 'c');
	does(wake(), "save abandon fetch");
	assert_int_equal(steps.abandoned, 5);
	assert_false(steps_has_old_target(&steps, &view));
}

/* The same, and then it hears of release 7. */
static void begin_old_target(void)
{
	begin_overtaken();
	publish(7, 'd');
	does(wake(), "save");
	assert_true(steps_has_old_target(&steps, &view));
}

/* The same, but its history lacks release 1. */
static void begin_with_gap(void)
{
	begin_old_target();
	steps.overtaken.history.count--;
}

static void the_second_download_is_finished(void **)
{
	begin_old_target();
	does(step_succeeds(), "switch stop fetch command");
	assert_int_equal(view.course.current.sequence, 6);
}

static void a_stalled_or_failed_download_is_not_finished(void **)
{
	begin_old_target();
	view.is_stalled = true;
	does(wake(), "abandon fetch");
	begin_old_target();
	does(step_fails(), "report");
	does(after(STEPS_RETRY_MS), "stop fetch");
	assert_int_equal(steps.target.sequence, 7);
}

static void an_old_release_is_not_switched_to_in_doubt(void **)
{
	begin_old_target();
	view.has_lookup_error = true;
	does(step_succeeds(), "stop fetch");
	begin_old_target();
	view.is_withheld = true;
	does(step_succeeds(), "look-up stop fetch");
	begin_old_target();
	fails_switch = true;
	does(step_succeeds(), "switch");
	does(after(STEPS_RETRY_MS), "stop fetch");
}

static void an_old_release_waits_for_the_history(void **)
{
	const struct history got = {{{1, .list = {1}}}, .count = 1};

	begin_with_gap();
	does(step_succeeds(), "history");
	does(history_ends(&got), "switch stop fetch command");
	begin_with_gap();
	does(step_succeeds(), "history");
	does(history_ends(NULL), "stop fetch");
}

static void the_newest_release_does_not_wait_for_the_history(void **)
{
	begin();
	steps.overtaken.history.count--;
	publish(5, 'b');
	does(wake(), "save stop fetch");
	publish(6, 'c');
	does(wake(), "save abandon history fetch");
	does(step_succeeds(), "switch stop command");
}

static void a_withheld_record_is_asked_for_once_more(void **)
{
	begin();
	publish(5, 'b');
	wake();
	view.is_withheld = view.is_looking_up = true;
	does(step_succeeds(), "look-up");
	view.is_looking_up = false;
	does(wake(), "switch stop command");
}

static void a_newer_release_does_not_wait_for_the_lookup_of_an_older_one(void **)
{
	begin();
	publish(5, 'b');
	wake();
	view.is_withheld = view.is_looking_up = true;
	does(step_succeeds(), "look-up");
	publish(6, 'a');
	does(wake(), "save stop fetch");
}

static void a_staged_download_ends_without_a_word(void **)
{
	begin();
	stage(5, 'b');
	wake();
	assert_true(steps_only_prefetches(&steps, &view));
	stage(6, 'c');
	does(wake(), "save stop fetch");
}

static void a_download_goes_on_while_dht_share_restarts(void **)
{
	begin();
	stage(5, 'b');
	wake();
	view.course.self.port = 0;
	does(wake(), "");
}

static void a_fetch_waits_longer_and_longer_for_the_goal(void **)
{
	begin();
	assert_false(steps_has_old_target(&steps, &view));
	publish(5, 'b');
	wake();
	does(step_fails(), "report");
	does(after(STEPS_RETRY_MS), "fetch");
	for (uint64_t wait_ms = STEPS_WAIT_MS; wait_ms < STEPS_WAIT_MAX_MS; wait_ms *= 2) {
		assert_int_equal(steps_patience_ms(&steps, &view), wait_ms);
		now_ms += wait_ms;
		does(step_fails(), "report fetch");
	}
	assert_int_equal(steps_patience_ms(&steps, &view), STEPS_WAIT_MAX_MS);
}

/* A new machine: the release to run is 4, and the second choice is 3. */
static void begin_new_machine(void)
{
	begin_empty();
	publish(3, 'z');
	const struct record before = records.record;
	publish(4, 'a');
	records.before = before;
	restart(false);
	does(wake(), "save stop fetch");
}

static void a_new_machine_tries_two_releases_in_turns(void **)
{
	begin_new_machine();
	for (uint64_t wait_ms = STEPS_WAIT_MS; wait_ms <= 2 * STEPS_WAIT_MS; wait_ms *= 2) {
		assert_int_equal(steps.target.sequence, 4);
		assert_int_equal(steps_patience_ms(&steps, &view), wait_ms);
		now_ms += wait_ms;
		does(step_fails(), "report stop fetch");
		assert_int_equal(steps.target.sequence, 3);
		assert_int_equal(steps_patience_ms(&steps, &view), STEPS_WAIT_MS);
		now_ms += STEPS_WAIT_MS;
		does(step_fails(), "report stop fetch");
	}
}

static void once_tries_the_second_choice_at_once(void **)
{
	begin_new_machine();
	view.is_once = true;
	does(step_fails(), "report stop fetch");
	does(step_succeeds(), "switch stop fetch command");
	assert_int_equal(view.course.current.sequence, 3);
}

static void a_machine_that_is_behind_prefetches_while_it_cannot_catch_up(void **)
{
	begin();
	publish(5, 'b');
	stage(6, 'c');
	wake();
	assert_false(steps_only_prefetches(&steps, &view));
	now_ms += STEPS_WAIT_MS;
	does(step_fails(), "report stop fetch");
	assert_true(steps_only_prefetches(&steps, &view));
	does(step_succeeds(), "stop fetch");
	assert_int_equal(steps.target.sequence, 5);
}

static void a_stalled_download_gives_way_to_a_staged_release(void **)
{
	begin();
	publish(5, 'b');
	wake();
	view.is_stalled = true;
	does(wake(), "");
	view.is_stalled = false;
	stage(6, 'c');
	does(wake(), "save");
	view.is_stalled = true;
	does(wake(), "stop fetch");
	assert_int_equal(steps.target.sequence, 6);
	does(wake(), "");
	does(step_succeeds(), "stop fetch");
	assert_int_equal(steps.target.sequence, 5);
	give_turn();
	does(wake(), "save stop fetch");
	assert_int_equal(steps.target.sequence, 6);
}

static void a_stalled_download_does_not_give_way_to_the_release_before(void **)
{
	begin_new_machine();
	view.is_stalled = true;
	does(wake(), "");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_second_download_is_finished),
		cmocka_unit_test(a_stalled_or_failed_download_is_not_finished),
		cmocka_unit_test(an_old_release_is_not_switched_to_in_doubt),
		cmocka_unit_test(an_old_release_waits_for_the_history),
		cmocka_unit_test(the_newest_release_does_not_wait_for_the_history),
		cmocka_unit_test(a_withheld_record_is_asked_for_once_more),
		cmocka_unit_test(a_newer_release_does_not_wait_for_the_lookup_of_an_older_one),
		cmocka_unit_test(a_staged_download_ends_without_a_word),
		cmocka_unit_test(a_download_goes_on_while_dht_share_restarts),
		cmocka_unit_test(a_fetch_waits_longer_and_longer_for_the_goal),
		cmocka_unit_test(a_new_machine_tries_two_releases_in_turns),
		cmocka_unit_test(once_tries_the_second_choice_at_once),
		cmocka_unit_test(a_machine_that_is_behind_prefetches_while_it_cannot_catch_up),
		cmocka_unit_test(a_stalled_download_gives_way_to_a_staged_release),
		cmocka_unit_test(a_stalled_download_does_not_give_way_to_the_release_before),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
