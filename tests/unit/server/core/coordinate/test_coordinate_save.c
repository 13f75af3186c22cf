/* SPDX-License-Identifier: BSD-2-Clause */
/* One of three owners saves a change before it acknowledges. Its disk and the other owners work at
 * the same time. */
#include "core/keep/checkpoint.h"
#include "core/reply/save.h"

#include "../serve/net_rig.h"
#include "../serve/rig.h"

#define OWNER    1
#define ANNOUNCE "12 0024" TXID "0000003c 0000" IP_7 "01 04 deadbeef"
#define STORED   "14 000e" TXID "0000003c 01 00"

static struct checkpoint *checkpoint;

static int setup(void **state)
{
	int err = net_setup(state);
	struct net *net = *state;

	checkpoint = checkpoint_new(net->nodes[OWNER].server, true);
	return err || !checkpoint ? -1 : 0;
}

static int teardown(void **state)
{
	checkpoint_free(checkpoint);
	return net_teardown(state);
}

static void begin(const struct net *net)
{
	struct now now = net_now(net, OWNER);
	struct checkpoint_moment at = {.boot_ms = now_mono_ms(&now), .wall_ms = now.wall_ms};
	bool more;

	assert_non_null(checkpoint_plan(checkpoint, &at, at.boot_ms, &more));
}

static void end(bool written)
{
	checkpoint_done(checkpoint, written);
	if (written)
		checkpoint_settled(checkpoint);
}

static void the_disk_is_the_first_to_be_done(void **state)
{
	struct net *net = *state;
	const struct lane *l = net->nodes[OWNER].lane;

	assert_false(lane_hurries(l));
	net_send(net, OWNER, NET_CLIENT, ANNOUNCE);
	/* The disk begins before any other owner can have answered. */
	assert_true(lane_hurries(l));
	begin(net);
	assert_false(lane_hurries(l));
	end(true);
	assert_int_equal(net->answer_count, 0);
	/* After this point no client waits for the disk. */
	net_run_until(net, 1);
	net_expect(net, STORED);
	assert_false(lane_hurries(l) || lane_has_pending_acks(l));
}

static void the_disk_is_the_last(void **state)
{
	struct net *net = *state;
	const struct lane *l = net->nodes[OWNER].lane;

	net_send(net, OWNER, NET_CLIENT, ANNOUNCE);
	begin(net);
	net_run(net, 100);
	assert_int_equal(net->answer_count, 0);
	/* It only waits for the batch that is under way. */
	assert_true(lane_has_pending_acks(l));
	assert_false(lane_hurries(l));
	end(true);
	net_run_until(net, 1);
	net_expect(net, STORED);
}

/* The quorum is two, so the other owners are enough when this disk fails. */
static void the_others_are_enough(void **state)
{
	struct net *net = *state;

	net_send(net, OWNER, NET_CLIENT, ANNOUNCE);
	begin(net);
	end(false);
	net_run_until(net, 1);
	net_expect(net, STORED);
	assert_int_equal(net_stat(net, OWNER, STATS_NOT_SAVED), 0);
}

/* A later change in the same lane is in a later batch, and must not delay the first. */
static void a_later_change_waits_longer(void **state)
{
	struct net *net = *state;

	net_send(net, OWNER, NET_CLIENT, ANNOUNCE);
	begin(net);
	net_send(net, OWNER, NET_CLIENT,
		"12 0024"
		"8899aabbccddeeff"
		"0000003c 0000" IP_7 "01 04 deadbeef");
	assert_true(lane_hurries(net->nodes[OWNER].lane));
	net_run(net, 100);
	assert_int_equal(net->answer_count, 0);
	end(true);
	net_run(net, 10);
	net_expect(net, STORED);
	begin(net);
	end(true);
	net_run_until(net, 1);
	net_expect(net, "14 000e"
			"8899aabbccddeeff"
			"0000003c 01 00");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(the_disk_is_the_first_to_be_done),
		TEST(the_disk_is_the_last),
		TEST(the_others_are_enough),
		TEST(a_later_change_waits_longer),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
