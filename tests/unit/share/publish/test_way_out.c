/* SPDX-License-Identifier: BSD-2-Clause */
/* bed.h says what the letters mean. */
#include "share/publish/way_out.h"
#include "leading.h"

static struct history history;

static void assert_ways(struct way_out ways, struct way on, struct way back)
{
	assert_int_equal(ways.on.kind, on.kind);
	assert_int_equal(ways.on.sequence, on.sequence);
	assert_int_equal(ways.back.kind, back.kind);
	if (back.kind != WAY_CORRECT)
		assert_int_equal(ways.back.sequence, back.sequence);
}

#define lead_prints(on, n, back, m)                                                                \
	assert_ways(way_out_of_lead(&lead, &bed.view, &history), (struct way){on, n},              \
		(struct way){back, m})
#define fleet_prints(on, n, back, m)                                                               \
	assert_ways(                                                                               \
		way_out_of_fleet(&bed.view, &history), (struct way){on, n}, (struct way){back, m})

static void begin_fleet(void)
{
	bed_init();
	history = (struct history){};
	history_add_state(&history, &bed.view.state);
}

static void add(struct record r)
{
	history_add(&history, &r);
	bed_spread(r);
}

static void run(struct plan_request request)
{
	const struct plan plan = plan_release(&bed.view, &request, BED_NOW_S);

	lead = (struct lead){.wait_ms = WAIT_MS, .batch.number = 1};
	lead_begin(&lead, &bed.view, &plan);
	add(plan.record);
}

static void an_unfinished_release_is_continued_and_aborted_or_corrected(void **)
{
	begin_fleet();
	run((struct plan_request){{'b'}, .in_batches = true});
	fleet_prints(WAY_CONTINUE, 5, WAY_ABORT, 5);
	lead_prints(WAY_CONTINUE, 5, WAY_ABORT, 5);
	bed.current = 0;
	bed.has_never_worked[0] = true;
	hear("r");
	lead_prints(WAY_CONTINUE, 5, WAY_UNDO, 3);
	fleet_prints(WAY_CONTINUE, 5, WAY_UNDO, 3);
	lead.plan.request.keeps_hold = true;
	lead.plan.release.before = bed.view.state.before = (struct record){};
	lead_prints(WAY_CONTINUE, 5, WAY_UNDO, 0);
	bed.view.state.record.previous[0] = 0;
	lead_prints(WAY_CONTINUE, 5, WAY_CORRECT, 0);
}

static void a_rollback_is_cancelled_by_the_release_that_it_leaves(void **)
{
	begin_fleet();
	add(staged(5, 'b', 'a'));
	run((struct plan_request){{'z'}, true, .in_batches = true});
	history.count = 0;
	lead_prints(WAY_FINISH_ROLLBACK, 6, WAY_CANCEL, 4);
}

static void a_revert_is_cancelled_by_the_last_release_with_other_files(void **)
{
	begin_fleet();
	add(staged(5, 'b', 'a'));
	add(staged(6, 'c', 'a'));
	add(staged(7, 'a', 'a'));
	run((struct plan_request){{'a'}, .in_batches = true});
	lead_prints(WAY_FINISH_ROLLBACK, 7, WAY_CANCEL, 6);
	add(staged(8, 'a', 'a'));
	fleet_prints(WAY_FINISH_ROLLBACK, 8, WAY_CANCEL, 6);
	history.count = 0;
	fleet_prints(WAY_FINISH_ROLLBACK, 8, WAY_CANCEL, 0);
}

static void an_abort_is_finished_by_an_abort(void **)
{
	for (int in_batches = 0; in_batches < 2; in_batches++) {
		begin_fleet();
		add(staged(5, 'b', 'a'));
		run((struct plan_request){{'a'}, true, in_batches, .aborted = 5});
		hear("x");
		lead_prints(WAY_FINISH_ABORT, 5, WAY_CANCEL, 5);
	}
	begin_fleet();
	run((struct plan_request){{'b'}, .in_batches = true});
	assert_int_equal(outcome("ccf"), LEAD_STAGE);
	lead_prints(WAY_FINISH_ABORT, 5, WAY_CANCEL, 5);
}

static void the_revert_of_a_promoted_release_is_continued(void **)
{
	begin_fleet();
	run((struct plan_request){{'b'}, .in_batches = true});
	assert_int_equal(outcome("cco"), LEAD_PROMOTE);
	assert_int_equal(outcome("ccO"), LEAD_STAGE);
	lead_prints(WAY_FINISH_ROLLBACK, 6, WAY_CANCEL, 5);
}

static void a_finished_release_is_undone_only_if_a_machine_is_not_done(void **)
{
	begin_fleet();
	run((struct plan_request){.list = {'b'}});
	hear("c-");
	lead_prints(WAY_CONTINUE, 5, WAY_NONE, 0);
	hear("t-");
	lead_prints(WAY_CONTINUE, 5, WAY_UNDO, 4);
	run((struct plan_request){{'b'}, .keeps_hold = true});
	lead_prints(WAY_CONTINUE, 5, WAY_UNDO, 3);
	bed.view.state = (struct channel_state){.record = ordinary(5, 'b', 0)};
	run((struct plan_request){{'b'}, .keeps_hold = true});
	lead_prints(WAY_CONTINUE, 5, WAY_CORRECT, 0);
	bed.view.state.record.previous[0] = 'b';
	run((struct plan_request){.list = {'b'}});
	lead_prints(WAY_CONTINUE, 5, WAY_CORRECT, 0);
}

static void a_finished_rollback_is_cancelled_only_if_it_fails(void **)
{
	begin_fleet();
	add(staged(5, 'b', 'a'));
	run((struct plan_request){{'z'}, .is_rollback = true});
	hear("tx");
	lead_prints(WAY_FINISH_ROLLBACK, 6, WAY_CANCEL, 4);
	hear("tu");
	lead_prints(WAY_FINISH_ROLLBACK, 6, WAY_NONE, 0);
	bed.view.state.before = (struct record){};
	run((struct plan_request){{'z'}, .keeps_hold = true});
	lead_prints(WAY_FINISH_ROLLBACK, 6, WAY_NONE, 0);
	run((struct plan_request){.list = {'z'}});
	lead_prints(WAY_CONTINUE, 6, WAY_UNDO, 0);
}

static void no_rollback_is_cancelled_by_a_release_that_has_never_worked(void **)
{
	for (int in_batches = 0; in_batches < 2; in_batches++) {
		begin_fleet();
		add(staged(5, 'b', 'a'));
		bed.has_never_worked[0] = true;
		hear("b");
		run((struct plan_request){{'z'}, true, .in_batches = in_batches});
		hear("x");
		lead_prints(WAY_FINISH_ROLLBACK, 6, WAY_CORRECT, 0);
	}
}

static void a_finished_revert_is_cancelled_by_the_release_that_was_promoted(void **)
{
	begin_fleet();
	run((struct plan_request){{'b'}, .in_batches = true});
	add(ordinary(5, 'b', 'a'));
	add(lead.own = ordinary(6, 'a', 'z'));
	lead.has_promoted = true;
	hear("x");
	lead_prints(WAY_FINISH_ROLLBACK, 6, WAY_CANCEL, 5);
	history.count = 0;
	lead_prints(WAY_FINISH_ROLLBACK, 6, WAY_CANCEL, 0);
}

static void no_abort_is_cancelled_by_a_release_that_a_follower_has_refused(void **)
{
	for (int in_batches = 0; in_batches < 2; in_batches++) {
		begin_fleet();
		add(staged(5, 'b', 'a'));
		add(staged(6, 'c', 'a'));
		run((struct plan_request){{'a'}, true, in_batches, .aborted = 6});
		hear("cx");
		bed.machines[1].status.refused.staged = 5;
		lead_prints(WAY_FINISH_ABORT, 6, WAY_CANCEL, 6);
		bed.machines[1].status.refused.staged = 6;
		lead_prints(WAY_FINISH_ABORT, 6, WAY_CORRECT, 0);
		if (in_batches)
			fleet_prints(WAY_FINISH_ROLLBACK, 7, WAY_CORRECT, 0);
		history.count = 0;
		lead_prints(WAY_FINISH_ABORT, 6, WAY_CANCEL, 0);
	}
}

static void an_abort_to_a_release_that_has_never_worked_leads_further_back(void **)
{
	for (int in_batches = 0; in_batches < 2; in_batches++) {
		begin_fleet();
		add(staged(5, 'b', 'a'));
		run((struct plan_request){{'a'}, true, in_batches, .aborted = 5});
		bed.has_never_worked[0] = true;
		hear("x");
		bed.machines[0].status.refused.record = bed.view.state.record.sequence;
		lead_prints(WAY_FINISH_ABORT, 5, WAY_UNDO, 3);
		history.records[history.count - 1].is_staged = true;
		lead_prints(WAY_FINISH_ABORT, 5, WAY_CANCEL, 0);
		history.count--;
		lead_prints(WAY_FINISH_ABORT, 5, WAY_CANCEL, 0);
		bed.view.state.record.previous[0] = 'b';
		lead_prints(WAY_FINISH_ABORT, 5, WAY_CORRECT, 0);
		bed.view.state.record.previous[0] = 0;
		lead_prints(WAY_FINISH_ABORT, 5, WAY_CORRECT, 0);
		history.count = 0;
		lead_prints(WAY_FINISH_ABORT, 5, WAY_CANCEL, 0);
	}
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_unfinished_release_is_continued_and_aborted_or_corrected),
		cmocka_unit_test(a_rollback_is_cancelled_by_the_release_that_it_leaves),
		cmocka_unit_test(a_revert_is_cancelled_by_the_last_release_with_other_files),
		cmocka_unit_test(an_abort_is_finished_by_an_abort),
		cmocka_unit_test(the_revert_of_a_promoted_release_is_continued),
		cmocka_unit_test(a_finished_release_is_undone_only_if_a_machine_is_not_done),
		cmocka_unit_test(a_finished_rollback_is_cancelled_only_if_it_fails),
		cmocka_unit_test(no_rollback_is_cancelled_by_a_release_that_has_never_worked),
		cmocka_unit_test(a_finished_revert_is_cancelled_by_the_release_that_was_promoted),
		cmocka_unit_test(no_abort_is_cancelled_by_a_release_that_a_follower_has_refused),
		cmocka_unit_test(an_abort_to_a_release_that_has_never_worked_leads_further_back),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
