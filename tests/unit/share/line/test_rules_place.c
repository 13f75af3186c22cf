/* SPDX-License-Identifier: BSD-2-Clause */
#include "scene.h"

static void only_those_behind_are_served(void **)
{
	struct line_status self = {.role = LINE_MEMBER, .place = *PLACE(.number = 5), .total = 100};
	const struct line_place other = {.line = 8, .number = 6};

	assert_int_equal(line_admit(&self, PLACE(.number = 6), false), LINE_SERVE);
	assert_int_equal(line_admit(&self, PLACE(.number = 5), false), LINE_GONE);
	assert_int_equal(line_admit(&self, PLACE(.number = 6, .group = 2), false), LINE_GONE);
	assert_int_equal(line_admit(&self, &other, false), LINE_GONE);
	assert_int_equal(line_admit(&self, PLACE(.number = 6), true), LINE_PASSED);
	self.role = LINE_HEAD;
	assert_int_equal(line_admit(&self, &other, false), LINE_SERVE);
	self.total = 0;
	assert_int_equal(line_admit(&self, &other, false), LINE_LATER);
	self.total = 100;
	self.role = LINE_JOINING;
	assert_int_equal(line_admit(&self, PLACE(.number = 6), false), LINE_LATER);
}

static void assert_wins(const struct line_place *winner, const struct line_place *loser)
{
	assert_true(line_beats(winner, loser));
	assert_false(line_beats(loser, winner));
}

static void of_two_machines_one_is_served(void **)
{
	const struct line_place *newcomer = PLACE(.number = 9, .group = 1, .seen = 9);

	assert_wins(PLACE(.number = 7), PLACE(.number = 6));
	assert_wins(PLACE(.number = 6), PLACE(.number = 9, .is_leaf = true));
	assert_wins(newcomer, PLACE(.number = 2, .group = 3, .seen = 8));
	assert_wins(PLACE(.number = 2, .group = 3, .seen = 9), newcomer);
	assert_false(line_beats(newcomer, newcomer));
	assert_false(line_beats(PLACE(.number = 10, .is_probe = true), newcomer));
	assert_false(line_beats(newcomer, PLACE(.number = 2, .is_probe = true)));
	assert_false(line_beats(&(struct line_place){.line = 8, .number = 10}, newcomer));
}

static void a_member_keeps_its_turn_between_its_requests(void **)
{
	struct line_turn t = {};

	line_turn_take(&t, PLACE(.number = 7), 1000);
	line_turn_take(&t, PLACE(.number = 2, .is_probe = true), 1000);
	line_turn_take(&t, PLACE(.number = 2, .is_leaf = true), 1000);
	line_turn_take(&t, &(struct line_place){}, 1000);
	assert_true(line_turn_beats(&t, PLACE(.number = 6), false, 999 + LINE_TURN_MS));
	assert_false(line_turn_beats(&t, PLACE(.number = 6), false, 1000 + LINE_TURN_MS));
	assert_false(line_turn_beats(&t, PLACE(.number = 8), false, 1000));
	assert_false(line_turn_beats(&t, PLACE(.number = 8, .is_leaf = true), false, 1000));
	assert_true(line_turn_beats(&t, PLACE(.number = 8, .is_leaf = true), true, 1000));
	assert_true(line_turn_is_elsewhere(&t, 0, 999 + LINE_TURN_MS));
	assert_false(line_turn_is_elsewhere(&t, 0, 1000 + LINE_TURN_MS));
	assert_false(line_turn_is_elsewhere(&t, t.place.line, 1000));
}

static void the_first_member_is_a_member_and_an_empty_file_is_served(void **)
{
	const struct line_status first = {LINE_FIRST, *PLACE(.number = 5), .total = 100};
	const struct line_status whole = {.role = LINE_WHOLE};

	assert_int_equal(line_admit(&first, PLACE(.number = 4), false), LINE_GONE);
	assert_int_equal(line_admit(&whole, PLACE(.number = 4), false), LINE_SERVE);
}

static void machines_without_a_line_do_not_compete(void **)
{
	assert_false(line_beats(&(struct line_place){}, &(struct line_place){.is_leaf = true}));
}

static void only_progress_allows_more_than_twelve_joins(void **)
{
	struct line_joins j = {.size = 5};

	for (int i = 0; i < 12; i++)
		assert_true(line_may_join(&j, 5 + (uint64_t)i));
	assert_false(line_may_join(&j, 4 + LINE_FILE_MIN));
	assert_true(line_may_join(&j, 5 + LINE_FILE_MIN));
	assert_int_equal(j.count, 1);
}

static unsigned joins_after(unsigned count, const struct line_place *is)
{
	struct line_joins j = {.count = count};

	line_joined(&j, PLACE(.number = 5, .seen = 5), is);
	return j.count;
}

static void only_a_displacement_does_not_count_as_a_join(void **)
{
	assert_int_equal(joins_after(3, PLACE(.number = 5, .seen = 6)), 2);
	assert_int_equal(joins_after(0, PLACE(.number = 5, .seen = 6)), 0);
	assert_int_equal(joins_after(3, PLACE(.number = 5, .seen = 5)), 3);
	assert_int_equal(joins_after(3, PLACE(.number = 6, .seen = 6)), 3);
	assert_int_equal(joins_after(3, PLACE(.number = 5, .seen = 6, .is_leaf = true)), 3);
	assert_int_equal(joins_after(3, &(struct line_place){8, 5, .seen = 6}), 3);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_those_behind_are_served),
		cmocka_unit_test(of_two_machines_one_is_served),
		cmocka_unit_test(a_member_keeps_its_turn_between_its_requests),
		cmocka_unit_test(the_first_member_is_a_member_and_an_empty_file_is_served),
		cmocka_unit_test(machines_without_a_line_do_not_compete),
		cmocka_unit_test(only_progress_allows_more_than_twelve_joins),
		cmocka_unit_test(only_a_displacement_does_not_count_as_a_join),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
