/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/channel/channel_state.h"
#include "unit/unit.h"

static const struct addr here = {{{1}}, 8480}, there = {{{2}}, 8480}, nowhere;

/* Lists are letters. The bytes only tell records apart. */
static struct record release(uint32_t sequence, uint8_t list, uint8_t previous)
{
	return (struct record){
		sequence, 1, {list}, {previous}, .bytes = {(uint8_t)sequence, list, previous}};
}

static struct record staged(
	uint32_t sequence, uint8_t list, uint64_t time_s, const struct addr *machine)
{
	return (struct record){sequence, time_s, {list}, {'a'}, true, machine ? *machine : nowhere,
		.bytes = {
			(uint8_t)sequence, list, (uint8_t)time_s, machine ? machine->ip.b[0] : 9}};
}

static uint32_t stand_in(struct record r, struct record before)
{
	struct channel_state n = {};

	channel_state_merge(&n, &(struct channel_state){r, .before = before}, NULL);
	return n.before.sequence;
}

static void only_the_previous_release_stands_in_and_not_after_a_rollback(void **)
{
	struct channel_state n = {.record = release(3, 'c', 'b')};

	assert_int_equal(stand_in(release(3, 'c', 'b'), release(2, 'b', 'a')), 2);
	assert_int_equal(stand_in(release(3, 'c', 'b'), release(1, 'a', 0)), 0);
	assert_int_equal(stand_in(release(3, 'c', 'b'), release(4, 'b', 'a')), 0);
	assert_int_equal(stand_in(release(3, 'a', 'b'), release(2, 'b', 'a')), 0);
	assert_int_equal(stand_in(release(3, 'a', 'a'), release(1, 'a', 0)), 0);
	assert_true(channel_state_merge(
		&n, &(struct channel_state){.before = release(2, 'b', 'a')}, NULL));
	assert_false(channel_state_merge(&n, &(struct channel_state){}, NULL));
	assert_true(channel_state_merge(
		&n, &(struct channel_state){.record = release(4, 'd', 'c')}, NULL));
	assert_int_equal(n.before.sequence, 0);
	assert_true(channel_state_merge(
		&n, &(struct channel_state){.record = release(5, 'e', 'c')}, NULL));
}

static bool replaces(struct record own, struct record other, const struct addr *self)
{
	struct channel_state n = {release(1, 'a', 0), .staged = own};

	return channel_state_merge(&n, &(struct channel_state){.staged = other}, self);
}

static void the_newest_staged_record_wins_and_a_machine_keeps_its_turn(void **)
{
	const struct record open = staged(3, 'c', 5, NULL), mine = staged(3, 'c', 5, &here);

	assert_true(replaces(open, mine, &here));
	assert_false(replaces(open, mine, NULL) || replaces(open, mine, &there));
	assert_false(
		replaces(mine, open, &here) || replaces(mine, staged(3, 'c', 5, &there), &here));
	assert_true(replaces(mine, staged(4, 'c', 5, NULL), &here) &&
		    replaces(mine, staged(4, 'b', 4, NULL), &here));
	assert_true(replaces(mine, staged(3, 'c', 6, NULL), &here) &&
		    replaces(mine, staged(3, 'b', 6, NULL), &here));
	assert_true(replaces(mine, staged(3, 'd', 5, NULL), &here));
	assert_false(replaces(open, staged(2, 'c', 5, &here), &here) ||
		     replaces(open, staged(3, 'c', 4, &here), &here) ||
		     replaces(open, staged(3, 'b', 5, &here), &here));
}

static struct channel_state after(struct record r)
{
	struct channel_state n = {release(1, 'a', 0), .staged = staged(2, 'b', 5, &here)};

	channel_state_merge(&n, &(struct channel_state){.record = r}, &here);
	return n;
}

static void a_staged_record_is_kept_while_it_is_open_or_just_aborted(void **)
{
	const struct channel_state open = after((struct record){}),
				   aborted = after(release(3, 'a', 0));

	assert_true(channel_state_has_turn(&open, &here) && aborted.staged.sequence == 2);
	assert_false(
		channel_state_has_turn(&open, &there) || channel_state_has_turn(&aborted, &here));
	assert_false(channel_state_has_turn(
		&(struct channel_state){.staged = staged(2, 'b', 5, NULL)}, &(struct addr){}));
	assert_int_equal(after(release(2, 'b', 'a')).staged.sequence, 0);
	assert_int_equal(after(release(2, 'a', 0)).staged.sequence, 2);
	assert_int_equal(after(release(3, 'c', 'a')).staged.sequence, 2);
	assert_int_equal(after(release(4, 'a', 'c')).staged.sequence, 0);
}

static uint32_t to_run(
	struct channel_state n, const struct addr *self, uint32_t current, bool has_own_list)
{
	const struct record *r = channel_state_to_run(
		&n, self, (struct channel_current){current, has_own_list});

	if (r)
		assert_int_not_equal(r->sequence, 0);
	return r ? r->sequence : 0;
}

static void nobody_switches_to_a_staged_record_before_its_turn_or_back_after_it(void **)
{
	const struct channel_state open = {release(2, 'a', 0), .staged = staged(4, 'b', 5, &here)};

	assert_int_equal(to_run(open, &here, 2, true), 4);
	assert_int_equal(to_run(open, &there, 2, true), 0);
	assert_int_equal(to_run(open, &there, 0, false), 2);
	assert_int_equal(to_run(open, &there, 1, false), 2);
	assert_int_equal(to_run(open, &there, 3, false), 0);
	assert_int_equal(to_run(open, &there, 4, false), 0);
	assert_int_equal(to_run(open, &there, 9, false), 2); /* the folder had another channel */
	assert_int_equal(
		to_run((struct channel_state){.staged = open.staged}, &there, 0, false), 0);
}

static void after_a_revert_only_those_switch_that_had_switched(void **)
{
	assert_int_equal(to_run(after(release(3, 'a', 0)), &here, 2, false), 3);
	assert_int_equal(to_run(after(release(3, 'a', 0)), &there, 1, true), 0);
	assert_int_equal(to_run(after(release(4, 'a', 'c')), &there, 1, true), 4);
}

static void the_goal_is_the_staged_release_until_that_is_aborted(void **)
{
	const struct channel_state open = after(release(1, 'a', 0));
	const struct channel_state aborted = after(release(3, 'a', 0));

	assert_int_equal(channel_state_goal(&open)->sequence, 2);
	assert_int_equal(channel_state_goal(&aborted)->sequence, 3);
}

static struct record named(struct record r)
{
	strcpy(r.label.text, "v2");
	return r;
}

static void a_label_is_a_change_and_outlasts_its_record(void **)
{
	const struct record promoted = release(2, 'b', 'a');
	struct channel_state n = {release(1, 'a', 0), .staged = staged(2, 'b', 5, NULL)};

	assert_true(
		channel_state_merge(&n, &(struct channel_state){.staged = named(n.staged)}, NULL));
	channel_state_merge(&n, &(struct channel_state){.record = promoted}, NULL);
	assert_string_equal(n.record.label.text, "v2");
	channel_state_merge(
		&n, &(struct channel_state){release(3, 'c', 'b'), .before = promoted}, NULL);
	assert_string_equal(n.before.label.text, "v2");
	assert_string_equal(n.record.label.text, "");
}

static void a_rollback_and_what_replaces_it_leave_the_ordinary_release(void **)
{
	struct channel_state n = {release(2, 'b', 'a'), .staged = staged(3, 'c', 5, NULL)};

	assert_true(channel_state_leaves_record(&n));
	n.record = release(4, 'd', 'b');
	assert_false(channel_state_leaves_record(&n));
	n.record = release(1, 'a', 0);
	assert_false(channel_state_leaves_record(&n));
}

static void no_record_of_a_signer_stays_after_its_term(void **)
{
	const struct grant grant = {.term = {0, 1}, .name = "ci"};
	struct record before = release(19998, 'b', 'a');
	struct channel_state n = {.staged = staged(19999, 'c', 1, &here)};

	before.grant = n.staged.grant = grant;
	assert_int_equal(stand_in(release(19999, 'c', 'b'), before), 19998);
	assert_int_equal(stand_in(release(20001, 'c', 'b'), before), 0);
	channel_state_merge(&n, &(struct channel_state){.record = release(20000, 'b', 'b')}, NULL);
	assert_int_equal(n.staged.sequence, 0);
}

static void a_change_of_signers_switches_only_machines_with_other_files(void **)
{
	const struct channel_state n = {.record = release(10000, 'b', 'b')};

	assert_null(channel_state_to_run(&n, &here, (struct channel_current){7, true}));
	assert_ptr_equal(
		channel_state_to_run(&n, &here, (struct channel_current){7, false}), &n.record);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_the_previous_release_stands_in_and_not_after_a_rollback),
		cmocka_unit_test(the_newest_staged_record_wins_and_a_machine_keeps_its_turn),
		cmocka_unit_test(a_staged_record_is_kept_while_it_is_open_or_just_aborted),
		cmocka_unit_test(
			nobody_switches_to_a_staged_record_before_its_turn_or_back_after_it),
		cmocka_unit_test(after_a_revert_only_those_switch_that_had_switched),
		cmocka_unit_test(the_goal_is_the_staged_release_until_that_is_aborted),
		cmocka_unit_test(a_label_is_a_change_and_outlasts_its_record),
		cmocka_unit_test(a_rollback_and_what_replaces_it_leave_the_ordinary_release),
		cmocka_unit_test(no_record_of_a_signer_stays_after_its_term),
		cmocka_unit_test(a_change_of_signers_switches_only_machines_with_other_files),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
