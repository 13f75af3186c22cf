/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/state/authority.h"

#include <string.h>

#include "unit/unit.h"

#define PART 7

static struct partition_states parts;
static struct view *view;

/* This server is one of three owners, with a complete copy; the write quorum is two. */
static int setup(void **)
{
	memset(&parts, 0, sizeof(parts));
	partition_state_set(&parts, PART, PARTITION_COMPLETE);
	view = view_new(4, 3);
	assert_non_null(view);
	view->self = 0;
	view->replicas = 3;
	view->least_quorum = 2;
	view->confirm_misses = true;
	for (uint16_t i = 0; i < 3; i++)
		view->rows[PART * 3 + i] = i;
	return 0;
}

static int teardown(void **)
{
	view_free(view);
	return 0;
}

static enum sure sure(void)
{
	return authority_sure(&parts, view, PART);
}

static void only_a_complete_owner_answers_alone(void **)
{
	assert_int_equal(sure(), SURE_OF_HITS);
	view->self = 3;
	assert_int_equal(sure(), SURE_OF_NOTHING);
	view->self = 0;
	partition_state_set(&parts, PART, PARTITION_PARTIAL);
	assert_int_equal(sure(), SURE_OF_NOTHING);
	assert_int_equal(authority_sure(&parts, NULL, PART), SURE_OF_ALL);
}

static void a_miss_needs_an_owner_of_every_quorum(void **)
{
	assert_int_equal(authority_misses_needed(view, PART), 2);
	assert_false(authority_still_sure(&parts, view, PART, sure(), 0, 1));
	view->least_quorum = 1;
	assert_int_equal(authority_misses_needed(view, PART), 3);
	view->least_quorum = 3;
	assert_int_equal(sure(), SURE_OF_ALL);
	view->least_quorum = 2;
	view->confirm_misses = false;
	assert_int_equal(sure(), SURE_OF_ALL);
}

static void a_miss_does_not_count_before_all_were_compared(void **)
{
	view->confirm_misses = false;
	partition_state_set_unsynced(&parts, PART, true);
	assert_int_equal(sure(), SURE_OF_HITS);
	assert_false(authority_may_deny(&parts, view, PART));
}

static void a_full_table_answers_only_full_replies(void **)
{
	partition_state_set_overflowed(&parts, PART);
	assert_true(authority_still_sure(&parts, view, PART, sure(), 5, 5));
	assert_false(authority_still_sure(&parts, view, PART, sure(), 4, 5));
	assert_true(authority_may_deny(&parts, view, PART));
	view->confirm_misses = false;
	assert_false(authority_may_deny(&parts, view, PART));
}

static void a_miss_is_checked_again_after_the_read(void **)
{
	view->confirm_misses = false;
	enum sure before = sure();
	assert_true(authority_still_sure(&parts, view, PART, before, 0, 1));
	partition_state_set(&parts, PART, PARTITION_NONE);
	assert_false(authority_still_sure(&parts, view, PART, before, 0, 1));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(only_a_complete_owner_answers_alone),
		TEST(a_miss_needs_an_owner_of_every_quorum),
		TEST(a_miss_does_not_count_before_all_were_compared),
		TEST(a_full_table_answers_only_full_replies),
		TEST(a_miss_is_checked_again_after_the_read),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
