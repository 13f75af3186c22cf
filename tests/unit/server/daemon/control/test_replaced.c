/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/control/replaced.h"

#include "unit/unit.h"

static struct census census;
static struct replaced replaced;

static struct addr id_of(uint8_t number)
{
	return (struct addr){ip_from_v4((uint8_t[]){192, 0, 2, number}), 8471};
}

static struct member_info *member(uint8_t number)
{
	struct addr id = id_of(number);

	for (size_t i = 0; i < census.count; i++)
		if (addr_equal(&census.all[i].id, &id))
			return &census.all[i];
	census.all[census.count] = (struct member_info){.id = id, .speaks = true};
	return &census.all[census.count++];
}

static void comes(uint8_t number)
{
	member(number)->state = PEER_ALIVE;
	member(number)->stopped = false;
	member(number)->profile.flags = PEER_MEMBER_SETTLED;
}

static void goes(uint8_t number, bool stopped)
{
	member(number)->state = PEER_DEAD;
	member(number)->stopped = stopped;
}

/* Looks after so many seconds. Gives the number of the member that is dropped; 0: none is. */
static uint8_t look(uint64_t seconds)
{
	struct addr id;

	census.now_ms += 1000 * seconds;
	if (!replaced_look(&replaced, &census, &id))
		return 0;
	struct member_info *m = member(id.ip.b[15]);
	*m = census.all[--census.count];
	return id.ip.b[15];
}

/* This server is number 1, beside 2 and 3. */
static int start(void **)
{
	int err = census_init(&census);
	replaced = (struct replaced){};
	census.now_ms = 1000000;
	census.replicas = 3;
	census.write_quorum = 2;
	comes(2);
	comes(3);
	return err;
}

static int stop(void **)
{
	census_fini(&census);
	return 0;
}

static void the_one_before_is_dropped_when_the_next_stops(void **)
{
	for (uint8_t old = 2; old < 9; old++) {
		goes(old, true);
		assert_int_equal(look(1), old == 2 ? 0 : old - 1);
		comes(old + 2);
		assert_int_equal(look(1), 0);
	}
}

static void nobody_is_replaced_while_copies_are_missing(void **)
{
	goes(2, true);
	assert_int_equal(look(1), 0);
	assert_false(replaced.waits);
	comes(4);
	member(4)->profile.flags = 0;
	assert_int_equal(look(100), 0);
	assert_true(replaced.waits);
	comes(4);
	census.backlog = 1;
	assert_int_equal(look(100), 0);
	census.backlog = 0;
	census.status.repair.partial = 1;
	assert_int_equal(look(100), 0);
	goes(3, true);
	assert_int_equal(look(1), 0);
}

static void a_stopped_seed_is_kept_as_long_as_possible(void **)
{
	census.seeds[census.seed_count++] = id_of(2);
	census.seeds[census.seed_count++] = id_of(3);
	goes(2, true);
	comes(4);
	assert_int_equal(look(1), 0);
	goes(3, true);
	comes(5);
	assert_int_equal(look(1), 0);
	goes(4, true);
	assert_int_equal(look(1), 2);
	assert_int_equal(look(0), 0);
}

static void machines_may_vanish_one_at_a_time(void **)
{
	census.seeds[census.seed_count++] = id_of(2);
	for (uint8_t old = 2; old < 22; old++) {
		goes(old, false);
		comes(old + 2);
		assert_int_equal(look(1), old == 2 ? 0 : old - 1);
		assert_int_equal(look(1), 0);
		assert_int_equal(replaced.count, 1);
	}
}

/* One server's copies were made anew, so the next one is not half of a silent quorum. */
static void one_that_was_replaced_is_not_silent(void **)
{
	goes(2, false);
	comes(4);
	assert_int_equal(look(1), 0);
	goes(3, false);
	comes(5);
	assert_int_equal(look(1), 2);
	assert_int_equal(replaced.count, 2);
}

/* A split takes two more servers at once. They may acknowledge changes, and stay members. */
static void a_split_after_a_replacement(void **)
{
	goes(4, false);
	assert_int_equal(look(1), 0);
	goes(5, false);
	goes(6, false);
	assert_int_equal(look(1), 4);
	assert_int_equal(look(1000), 0);
	goes(7, false);
	assert_int_equal(look(1000), 0);
}

static void those_that_may_have_the_only_copies_stay(void **)
{
	for (uint8_t i = 4; i <= 6; i++)
		goes(i, true);
	assert_int_equal(look(1), 0);
	assert_int_equal(look(1000), 0);
}

/* They may acknowledge changes behind a broken link. */
static void a_silent_quorum_stays(void **)
{
	goes(4, false);
	goes(5, false);
	assert_int_equal(look(1), 0);
	goes(3, true);
	assert_int_equal(look(1000), 0);
}

static void one_that_was_back_has_to_be_replaced_again(void **)
{
	goes(4, true);
	assert_int_equal(look(1), 0);
	comes(4);
	assert_int_equal(look(1), 0);
	goes(4, true);
	goes(3, true);
	assert_int_equal(look(1), 0);
}

static void others_get_time_for_their_shares(void **)
{
	comes(4);
	goes(5, true);
	census.status.repair.partial = 1;
	look(1);
	census.status.repair.partial = 0;
	look(20);
	look(20);
	assert_int_equal(replaced.count, 0);
	look(1);
	assert_int_equal(replaced.count, 1);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, start, stop)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(the_one_before_is_dropped_when_the_next_stops),
		TEST(nobody_is_replaced_while_copies_are_missing),
		TEST(a_stopped_seed_is_kept_as_long_as_possible),
		TEST(machines_may_vanish_one_at_a_time),
		TEST(one_that_was_replaced_is_not_silent),
		TEST(a_split_after_a_replacement),
		TEST(those_that_may_have_the_only_copies_stay),
		TEST(a_silent_quorum_stays),
		TEST(one_that_was_back_has_to_be_replaced_again),
		TEST(others_get_time_for_their_shares),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
