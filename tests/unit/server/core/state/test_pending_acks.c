/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/state/pending_acks.h"

#include "unit/unit.h"

static void the_next_batch_that_begins_has_it(void **)
{
	struct saving s;

	saving_init(&s);
	uint64_t early = saving_ticket(&s);
	assert_int_equal(saving_state(&s, early), SAVING);
	uint64_t first = saving_begin(&s);
	/* This change may have come too late for the batch. */
	uint64_t late = saving_ticket(&s);
	saving_done(&s, first);
	assert_int_equal(saving_state(&s, early), SAVED);
	assert_int_equal(saving_state(&s, late), SAVING);
	saving_done(&s, saving_begin(&s));
	assert_int_equal(saving_state(&s, late), SAVED);
}

static void a_batch_that_failed(void **)
{
	struct saving s;

	saving_init(&s);
	assert_false(saving_fails(&s));
	uint64_t early = saving_ticket(&s);
	saving_begin(&s);
	uint64_t late = saving_ticket(&s);
	saving_give_up(&s);
	assert_true(saving_fails(&s));
	/* Either of them may have been in the failed batch. */
	assert_int_equal(saving_state(&s, early), NOT_SAVED);
	assert_int_equal(saving_state(&s, late), NOT_SAVED);
	uint64_t second = saving_begin(&s);
	assert_false(saving_fails(&s));
	uint64_t after = saving_ticket(&s);
	saving_done(&s, second);
	saving_done(&s, saving_begin(&s));
	assert_int_equal(saving_state(&s, early), NOT_SAVED);
	assert_int_equal(saving_state(&s, late), NOT_SAVED);
	assert_int_equal(saving_state(&s, after), SAVED);
}

/* A change that has waited too long was in the slow batch, or comes into the next one. */
static void a_batch_that_takes_too_long(void **)
{
	struct saving s;

	saving_init(&s);
	saving_done(&s, saving_begin(&s));
	saving_is_late(&s);
	/* No batch was under way, so the disk is not at fault. */
	assert_false(saving_fails(&s));
	uint64_t ticket = saving_ticket(&s), slow = saving_begin(&s);
	assert_false(saving_fails(&s));
	saving_is_late(&s);
	assert_true(saving_fails(&s));
	assert_int_equal(saving_state(&s, ticket), SAVING);
	saving_done(&s, slow);
	assert_false(saving_fails(&s));
	assert_int_equal(saving_state(&s, ticket), SAVED);
	/* The slow batch may also fail, and the next one may succeed. */
	saving_begin(&s);
	saving_is_late(&s);
	saving_give_up(&s);
	assert_true(saving_fails(&s));
	saving_begin(&s);
	assert_false(saving_fails(&s));
}

static void answers_leave_in_the_order_of_their_changes(void **)
{
	struct pending_acks *h = pending_acks_new();
	struct save_point late, since;
	struct saving s;

	assert_non_null(h);
	assert_null(pending_acks_first(h));
	saving_init(&s);
	late = pending_acks_point(h, &s, 0);
	for (uint64_t in = 1, out = 1; out < 3 * PENDING_ACKS_MAX; out++) {
		struct pending_ack *room;
		while (in < 3 * PENDING_ACKS_MAX && (room = pending_acks_add(h, &late))) {
			room->id = in++;
			late = pending_acks_point(h, &s, in);
		}
		assert_true(in == 3 * PENDING_ACKS_MAX || in - out == PENDING_ACKS_MAX);
		assert_int_equal(pending_acks_first(h)->id, out);
		pending_acks_drop(h);
	}
	assert_null(pending_acks_first(h));
	/* Answers leave in the order of their changes, even if the first change's answer was ready
	 * last. */
	for (int i = 0; i < 2; i++) {
		since = i ? late : pending_acks_point(h, &s, 0);
		assert_non_null(pending_acks_add(h, &since));
	}
	assert_int_equal(pending_acks_first(h)->since.turn, late.turn);
	pending_acks_drop(h);
	assert_int_equal(pending_acks_first(h)->since.turn, late.turn + 1);
	pending_acks_free(h);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_next_batch_that_begins_has_it),
		cmocka_unit_test(a_batch_that_failed),
		cmocka_unit_test(a_batch_that_takes_too_long),
		cmocka_unit_test(answers_leave_in_the_order_of_their_changes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
