/* SPDX-License-Identifier: BSD-2-Clause */
/* When a server acknowledges a WATCH. */
#include <stdio.h>

#include "subscriptions_rig.h"
#include "../serve/rig.h"

/* After the DONE the client hears of every change. */
static void done_waits_for_an_owner(void **state)
{
	struct net *net = *state;

	cut(net, ASKED, 0, true);
	net->delay_us[1][ASKED] = 30000;
	net_send(net, ASKED, NET_CLIENT, WATCH);
	net_run(net, 30);
	assert_int_equal(net->answer_count, 0);
	assert_true(lane_is_waited_for(net->nodes[ASKED].lane));
	net_run(net, 10);
	expect_done(net, STATUS_STORED); /* with two owners and a quorum of two, each write involves
	                                    the other owner */
	assert_false(lane_is_waited_for(net->nodes[ASKED].lane));
}

static void done_waits_for_both(void **state)
{
	struct net *net = *state;

	net->quorum = 1;
	net_publish(net);
	cut(net, ASKED, 0, true);
	net_send(net, ASKED, NET_CLIENT, WATCH);
	net_run(net, 100);
	assert_int_equal(net->answer_count, 0);
	cut(net, ASKED, 0, false);
	net_run(net, 200);
	expect_done(net, STATUS_STORED);
}

static void done_does_not_wait_for_ever(void **state)
{
	struct net *net = *state;

	cut(net, ASKED, 0, true);
	cut(net, ASKED, 1, true);
	net_send(net, ASKED, NET_CLIENT, WATCH);
	net_run(net, SUBSCRIPTION_WAIT_MS - 1);
	assert_int_equal(net->answer_count, 0);
	net_run(net, 2);
	expect_done(net, STATUS_BELOW_QUORUM);
}

/* Dead owners report nothing, so the server does not wait for them. If all are dead, the status
 * says so. */
static void done_without_the_dead(void **state)
{
	struct net *net = *state;

	net->quorum = 1;
	net->state[0] = PEER_DEAD;
	net_publish(net);
	net_send(net, ASKED, NET_CLIENT, WATCH);
	net_run(net, 2 * TRIP_MS);
	expect_done(net, STATUS_STORED);
	net->state[1] = PEER_DEAD;
	net_publish(net);
	net_send(net, ASKED, NET_CLIENT, WATCH);
	net_run(net, SUBSCRIPTION_WAIT_MS + 1);
	expect_done(net, STATUS_BELOW_QUORUM);
}

/* A server that has met no other yet does not know which owners to ask. */
static void done_before_anybody_was_met(void **state)
{
	struct net *net = *state;

	net->fresh[ASKED] = true;
	net_publish(net);
	net_send(net, ASKED, NET_CLIENT, WATCH);
	net_run(net, SUBSCRIPTION_WAIT_MS / 2);
	assert_int_equal(net->answer_count, 0);
	net->fresh[ASKED] = false;
	net_publish(net);
	net_run(net, 2 * TRIP_MS);
	expect_done(net, STATUS_STORED);
}

static void done_at_once(void **state)
{
	struct net *net = *state;

	/* The owners know already that this server watches the hash. */
	net_send(net, ASKED, NET_CLIENT, WATCH);
	net_run(net, 10);
	expect_done(net, STATUS_STORED);
	net_send(net, ASKED, NET_CLIENT, WATCH);
	expect_done(net, STATUS_STORED);
	/* This server is an owner and sees changes itself. */
	net_send(net, 0, NET_CLIENT, WATCH);
	expect_done(net, STATUS_STORED);
	/* A client that stops watching is also answered at once. */
	net_send(net, ASKED, NET_CLIENT, STOP);
	assert_int_equal(net->answer_count, 1);
	assert_int_equal(net_answer(net, 0).done.ttl_s, 0);
}

static void expect_end(struct net *net, size_t i)
{
	struct msg m = net_answer(net, i);

	assert_int_equal(m.type, MSG_ERROR);
	assert_int_equal(m.error.code, ERROR_SHUTTING_DOWN);
	assert_int_equal(load_be64(m.txid), UINT64_C(0x0011223344556677));
}

/* The server stops. Its watchers have to ask another server, whether they had their DONE or not. */
static void the_end_of_the_server(void **state)
{
	struct net *net = *state;
	struct lane *l = net->nodes[ASKED].lane;

	net_send(net, ASKED, NET_CLIENT, WATCH);
	net_run(net, 10);
	expect_done(net, STATUS_STORED);
	net_send(net, ASKED, NET_CLIENT, WANT_2);
	for (unsigned i = 0; i < OWNERS; i++)
		cut(net, ASKED, i, true);
	net_send(net, ASKED, "10.0.0.2:1000", "16 0010" TXID "0000003c 01 02 aabb");
	net_run(net, TRIP_MS);
	assert_int_equal(net->answer_count, 0);
	struct now now = net_now(net, ASKED);
	lane_finish(l, &now);
	net_run(net, TRIP_MS);
	assert_false(subscriptions_is_waited_for(l->subscriptions));
	assert_int_equal(watchers(net, ASKED), 0);
	assert_int_equal(net->answer_count, 2);
	expect_end(net, 0);
	expect_end(net, 1);
	net->answer_count = 0;
}

static void too_many_wait_for_done(void **state)
{
	struct net *net = *state;

	cut(net, ASKED, 0, true);
	cut(net, ASKED, 1, true);
	for (int i = 0; i < SUBSCRIPTION_WAITING; i++)
		net_send(net, ASKED, NET_CLIENT, WATCH);
	assert_int_equal(net->answer_count, 0);
	net_send(net, ASKED, NET_CLIENT, WATCH);
	assert_int_equal(net->answer_count, 1);
	assert_int_equal(net_answer(net, 0).type, MSG_ERROR);
	assert_int_equal(net_answer(net, 0).error.code, ERROR_RATE_LIMITED);
	net_run(net, SUBSCRIPTION_WAIT_MS + 100);
	assert_int_equal(net->answer_count, 1 + SUBSCRIPTION_WAITING);
	net->answer_count = 0;
}

#define TEST(name)                                                                                 \
	cmocka_unit_test_setup_teardown(name, subscriptions_setup, subscriptions_teardown)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(done_waits_for_an_owner),
		TEST(done_waits_for_both),
		TEST(done_does_not_wait_for_ever),
		TEST(done_without_the_dead),
		TEST(done_before_anybody_was_met),
		TEST(done_at_once),
		TEST(the_end_of_the_server),
		TEST(too_many_wait_for_done),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
