/* SPDX-License-Identifier: BSD-2-Clause */
/* bed.h says what the letters mean. */
#include "share/publish/plan.h"
#include "bed.h"

static struct history history;
static struct plan_request request;

static void add(struct record r, const char *label)
{
	strcpy(r.label.text, label);
	history_add(&history, &r);
	bed_spread(r);
}

/* Release 5 is held. */
static void begin(void)
{
	bed_init();
	history.count = 0;
	add(ordinary(4, 'a', 'z'), "v4");
	add(staged(5, 'b', 'a'), "v5");
}

static enum plan_refusal find(struct plan_name name)
{
	request = (struct plan_request){};
	return plan_find_named(&bed.view, &history, &name, &request);
}

#define continuing(n) find((struct plan_name){.sequence = (n)})
#define aborting(n)   find((struct plan_name){(n), .aborts = true})

#define leads_to(call, letter, goes_back)                                                          \
	do {                                                                                       \
		assert_int_equal(call, PLAN_ALLOWED);                                              \
		assert_int_equal(request.list[0], letter);                                         \
		assert_int_equal(request.is_rollback, goes_back);                                  \
		assert_int_equal(request.keeps_hold, !(goes_back));                                \
	} while (0)

static void an_unfinished_release_is_continued_or_aborted(void **)
{
	begin();
	leads_to(continuing(5), 'b', false);
	assert_int_equal(request.aborted + request.aborted_tag, 0);
	leads_to(aborting(5), 'a', true);
	assert_int_equal(request.aborted, 5);
	assert_int_equal(request.aborted_tag, (uint32_t)'b' << 24);
	assert_int_equal(continuing(4), PLAN_REPLACED);
	assert_int_equal(continuing(6), PLAN_UNKNOWN);
	add(staged(6, 'b', 'a'), "");
	leads_to(continuing(5), 'b', false);
	leads_to(aborting(5), 'a', true);
}

static void a_finished_release_gives_its_verdict_and_cannot_be_aborted(void **)
{
	begin();
	add(ordinary(5, 'b', 'a'), "v5");
	leads_to(continuing(5), 'b', false);
	assert_int_equal(aborting(5), PLAN_FINISHED);
	add(ordinary(6, 'a', 'b'), "v4");
	assert_int_equal(aborting(5), PLAN_REPLACED);
}

static void a_replaced_release_is_left_alone(void **)
{
	begin();
	add(staged(6, 'x', 'a'), "");
	assert_int_equal(continuing(5), PLAN_REPLACED);
	assert_int_equal(aborting(5), PLAN_REPLACED);
	begin();
	add(staged(7, 'b', 'a'), "");
	assert_int_equal(continuing(5), PLAN_REPLACED);
	begin();
	const struct record fix = staged(6, 'x', 'a');
	history_add(&history, &fix);
	assert_int_equal(continuing(6), PLAN_REPLACED);
}

static void an_abort_continues_its_own_revert_and_nothing_later(void **)
{
	begin();
	add(staged(6, 'a', 'a'), "v4");
	leads_to(aborting(5), 'a', true);
	leads_to(continuing(6), 'a', true);
	assert_int_equal(continuing(5), PLAN_REPLACED);
	assert_int_equal(aborting(6), PLAN_ENDS_ROLLBACK);
	add(ordinary(7, 'a', 'z'), "v4");
	leads_to(aborting(5), 'a', true);
	add(ordinary(8, 'x', 'a'), "");
	assert_int_equal(aborting(5), PLAN_REPLACED);
}

static void the_first_release_cannot_be_aborted(void **)
{
	begin();
	add(staged(6, 'x', 0), "");
	assert_int_equal(aborting(6), PLAN_NO_FORMER);
}

static void a_label_means_the_newest_release_that_the_command_can_act_on(void **)
{
	begin();
	leads_to(find((struct plan_name){.label = "v5"}), 'b', false);
	add(ordinary(6, 'a', 'z'), "v5");
	leads_to(find((struct plan_name){.label = "v5", true}), 'a', true);
	add(ordinary(7, 'x', 'a'), "v5");
	leads_to(find((struct plan_name){.label = "v5"}), 'x', false);
	assert_int_equal(find((struct plan_name){.label = "v5", true}), PLAN_FINISHED);
}

static enum plan_refusal holding(uint8_t list, uint32_t stop_after)
{
	const struct plan plan = plan_release(
		&bed.view, &(struct plan_request){{list}, .in_batches = true}, BED_NOW_S);

	return plan_check_hold(&bed.view, &plan, stop_after);
}

static void a_hold_replaces_a_release_and_ends_no_rollback(void **)
{
	begin();
	assert_int_equal(holding('x', 1), PLAN_ALLOWED);
	add(staged(5, 'z', 'z'), "");
	for (const char *list = "xza"; *list; list++)
		assert_int_equal(holding((uint8_t)*list, 1), PLAN_ENDS_ROLLBACK);
	add(staged(6, 'x', 'z'), "");
	assert_int_equal(holding('a', 1), PLAN_HOLDS_REVERT);
	begin();
	add(staged(6, 'a', 'a'), "");
	assert_int_equal(holding('x', 1), PLAN_ENDS_ROLLBACK);
	assert_int_equal(holding('a', 1), PLAN_ALLOWED);
}

static enum plan_refusal reverting_the_commit(const char *letters, bool has_turn)
{
	begin();
	hear(letters);
	if (has_turn)
		bed.machines[1].record.machine = bed.machines[1].at;
	return holding('a', 1);
}

static void a_reverted_commit_takes_back_only_as_many_machines_as_a_hold_switches(void **)
{
	assert_int_equal(reverting_the_commit("crr", false), PLAN_ALLOWED);
	assert_int_equal(reverting_the_commit("cfr", true), PLAN_ALLOWED);
	assert_int_equal(reverting_the_commit("ctr", false), PLAN_HOLDS_REVERT);
	assert_int_equal(reverting_the_commit("crr", true), PLAN_HOLDS_REVERT);
	assert_int_equal(reverting_the_commit("cur", false), PLAN_HOLDS_REVERT);
	bed.view.question.ignores_unreachable = true;
	assert_int_equal(holding('a', 1), PLAN_ALLOWED);
	assert_int_equal(reverting_the_commit("ccr", false), PLAN_HOLDS_REVERT);
	bed.machines[1].is_ignored = true;
	assert_int_equal(holding('a', 1), PLAN_ALLOWED);
}

static void a_release_is_not_aborted_to_one_that_has_never_worked(void **)
{
	begin();
	bed.current = 0;
	bed.has_never_worked[0] = true;
	hear("r");
	assert_int_equal(aborting(5), PLAN_NO_FORMER);
}

static void it_is_if_a_follower_runs_that_release(void **)
{
	begin();
	bed.has_never_worked[0] = true;
	for (bed.current = 3; bed.current <= 5; bed.current++) {
		hear("b");
		assert_false(plan_can_revert(&bed.view, (uint8_t[32]){'a'}));
		assert_int_equal(aborting(5), bed.current == 4 ? PLAN_ALLOWED : PLAN_NO_FORMER);
	}
	/* It runs release 3, which had failed too, and was passed over. */
	bed.view.state.before.sequence = 2;
	bed.machines[0].status.current = 3;
	assert_int_equal(aborting(5), PLAN_ALLOWED);
	bed.machines[0].status.refused.record = bed.view.state.record.sequence;
	assert_int_equal(aborting(5), PLAN_NO_FORMER);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_unfinished_release_is_continued_or_aborted),
		cmocka_unit_test(a_finished_release_gives_its_verdict_and_cannot_be_aborted),
		cmocka_unit_test(a_replaced_release_is_left_alone),
		cmocka_unit_test(an_abort_continues_its_own_revert_and_nothing_later),
		cmocka_unit_test(the_first_release_cannot_be_aborted),
		cmocka_unit_test(a_label_means_the_newest_release_that_the_command_can_act_on),
		cmocka_unit_test(a_hold_replaces_a_release_and_ends_no_rollback),
		cmocka_unit_test(
			a_reverted_commit_takes_back_only_as_many_machines_as_a_hold_switches),
		cmocka_unit_test(a_release_is_not_aborted_to_one_that_has_never_worked),
		cmocka_unit_test(it_is_if_a_follower_runs_that_release),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
