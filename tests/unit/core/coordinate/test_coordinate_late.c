/* SPDX-License-Identifier: BSD-2-Clause */
/* Requests that have had to wait, in a cluster of five with three owners and a quorum of two. */
#include <stdio.h>
#include <string.h>

#include "../serve/net_rig.h"
#include "../serve/rig.h"

#define ASKED 4 /* a node that owns nothing */

#define HASH_1   "04 deadbeef"
#define ANNOUNCE "12 0024" TXID "0000003c 0000" IP_7 "01" HASH_1
#define DONE(st) "14 000e" TXID "0000003c 01" st

/* The number of nodes that have 192.0.2.7. */
static unsigned owners_with_it(struct net *net)
{
	unsigned n = 0;

	for (unsigned i = 0; i < net->count; i++)
		n += net_has(net, i, NET_HASH, 7);
	return n;
}

static void cut_off(struct net *net, unsigned node, bool cut)
{
	for (unsigned i = 0; i < net->count; i++)
		net->cut[i][node] = net->cut[node][i] = cut;
}

/* Sends an ANNOUNCE that has waited for a second. The owners have a withdrawal of so long ago. */
static void announce_late(struct net *net, unsigned node, uint64_t ago_ms)
{
	struct now now = net_now(net, node);

	for (unsigned i = 0; i < 3; i++)
		net_put(net, i, NET_HASH, 7, version_withdrawal(version_at(now.wall_ms - ago_ms)),
			600000);
	lane_set_arrival(
		net->nodes[node].lane, (struct arrival){(now.wall_ms - 1000) * 1000, 1000000});
	net_send(net, node, NET_CLIENT, ANNOUNCE);
	lane_set_arrival(net->nodes[node].lane, (struct arrival){0});
}

static void a_late_one_passes_what_was_before_it(void **state)
{
	struct net *net = *state;

	announce_late(net, ASKED, 1100);
	net_run(net, 100);
	net_expect(net, DONE("00"));
	assert_int_equal(owners_with_it(net), 3);
}

static void a_late_one_loses_against_what_came_since(void **state)
{
	struct net *net = *state;

	announce_late(net, 0, 400);
	net_run(net, 3500);
	net_expect(net, DONE("04"));
	assert_int_equal(owners_with_it(net), 0);
}

static void a_late_one_is_dated_by_the_slowest_clock(void **state)
{
	struct net *net = *state;

	server_set_clock_lead(net->nodes[ASKED].lane->server, 10000);
	announce_late(net, ASKED, 10400);
	net_run(net, 3500);
	net_expect(net, DONE("04"));
	assert_int_equal(owners_with_it(net), 0);
}

static void a_late_one_wins_when_its_client_repeats_it(void **state)
{
	struct net *net = *state;

	announce_late(net, ASKED, 400);
	net_run(net, 500);
	net_ask(net, ASKED, ANNOUNCE, DONE("00"));
	net_run(net, 100);
	assert_int_equal(owners_with_it(net), 3);
}

/* Its client has gone on with another server, and has withdrawn the record there. */
static void a_slow_one_does_not_pass_what_came_since(void **state)
{
	struct net *net = *state;

	for (unsigned i = 0; i < 3; i++)
		cut_off(net, i, true);
	net_send(net, ASKED, NET_CLIENT, ANNOUNCE);
	net_run(net, 500);
	struct now now = net_now(net, ASKED);
	for (unsigned i = 0; i < 3; i++) {
		net_put(net, i, NET_HASH, 7, version_withdrawal(version_at(now.wall_ms)), 600000);
		cut_off(net, i, false);
	}
	net_run(net, 3000);
	net_expect(net, DONE("04"));
	assert_int_equal(net_stat(net, 0, STATS_CLUSTER_STORES_TAKEN), 1);
	assert_int_equal(owners_with_it(net), 0);
}

/* No owner may deny, as they are comparing. Returns how long a miss takes then. */
static uint64_t miss_us(struct net *net, unsigned suspects)
{
	uint64_t start_us = net->now_us;

	for (unsigned i = 0; i < 3; i++)
		parts_set_unsynced(server_parts(net->nodes[i].server),
			table_key_of((struct span){(const uint8_t *)"\xde\xad\xbe\xef", 4})
				.partition,
			true);
	for (unsigned i = 1; i <= suspects; i++) {
		cut_off(net, i, true);
		net->state[i] = PEER_SUSPECT;
	}
	net_publish(net);
	net_ask(net, 0, "00 0004 deadbeef", "03 0000");
	return net->now_us - start_us;
}

static void a_miss_does_not_wait_for_a_suspect(void **state)
{
	assert_in_range(miss_us(*state, 1), 0, 100000);
}

/* They may have acknowledged a write that no other server has. */
static void a_miss_waits_for_a_quorum_of_suspects(void **state)
{
	assert_in_range(miss_us(*state, 2), 1000000, 2000000);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, net_setup, net_teardown)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(a_late_one_passes_what_was_before_it),
		TEST(a_late_one_loses_against_what_came_since),
		TEST(a_late_one_is_dated_by_the_slowest_clock),
		TEST(a_late_one_wins_when_its_client_repeats_it),
		TEST(a_slow_one_does_not_pass_what_came_since),
		TEST(a_miss_does_not_wait_for_a_suspect),
		TEST(a_miss_waits_for_a_quorum_of_suspects),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
