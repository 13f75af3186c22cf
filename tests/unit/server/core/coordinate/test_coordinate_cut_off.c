/* SPDX-License-Identifier: BSD-2-Clause */
/* A server that hears no other, and an owner that the others do not reach for some seconds. */
#include <stdio.h>

#include "wire/list.h"

#include "../serve/net_rig.h"
#include "../serve/rig.h"

#define ALONE    0 /* an owner */
#define OUTSIDER 4 /* owns nothing */

#define GET      "00 0004" NET_HASH
#define NOBODY   "03 0000"
#define HAVE_7   "03 0010" IP_7
#define ANNOUNCE "12 0024" TXID "0000003c 0000" IP_7 "01 04" NET_HASH
#define WITHDRAW "13 0020" TXID "0000" IP_7 "01 04" NET_HASH

static void cut_off(struct net *net, unsigned node, bool cut)
{
	for (unsigned i = 0; i < net->count; i++)
		net->cut[i][node] = net->cut[node][i] = cut;
}

/* ALONE takes all others to be in this state. The dead own nothing. */
static void lose_all(struct net *net, enum peer_state others)
{
	cut_off(net, ALONE, true);
	for (unsigned i = 1; i < net->count; i++)
		net->state[i] = (uint8_t)others;
	if (others == PEER_DEAD)
		net_own(net, (uint8_t[]){ALONE}, 1);
	net_publish(net);
}

static void expect_late_miss(struct net *net)
{
	net_send(net, ALONE, NET_CLIENT, GET);
	net_run(net, OP_READ_MS - 10);
	assert_int_equal(net->answer_count, 0);
	net_run(net, 20);
	net_expect(net, NOBODY);
}

static void a_miss_waits_for_the_timeout(void **state)
{
	struct net *net = *state;

	for (unsigned confirm = 0; confirm < 2; confirm++) {
		net->confirm = confirm;
		net_own(net, (uint8_t[]){0, 1, 2}, 3);
		lose_all(net, PEER_SUSPECT);
		expect_late_miss(net);
		lose_all(net, PEER_DEAD);
		expect_late_miss(net);
	}
}

static void only_if_another_server_is_expected(void **)
{
	struct net *net = net_new(1, 1, 1);

	net_send(net, ALONE, NET_CLIENT, GET);
	net_expect(net, NOBODY);
	net->nodes[ALONE].view->expected++; /* a seed that was never met */
	expect_late_miss(net);
	net_free(net);
}

static void a_miss_is_asked_for_when_the_others_return(void **state)
{
	struct net *net = *state;

	net_put(net, 1, NET_HASH, 7, 1 << 20, 60000);
	net_put(net, 2, NET_HASH, 7, 1 << 20, 60000);
	lose_all(net, PEER_DEAD);
	net_send(net, ALONE, NET_CLIENT, GET);
	net_run(net, 500);
	net_own(net, (uint8_t[]){0, 1, 2}, 3);
	lose_all(net, PEER_ALIVE);
	cut_off(net, ALONE, false);
	net_run(net, 10);
	net_expect(net, HAVE_7);
}

/* Sends a LOOKUP of `count` hashes that nobody has. */
static void look_up_misses(struct net *net, unsigned txid, unsigned count)
{
	char hex[1024];
	int n = snprintf(
		hex, sizeof(hex), "10 %04x %016x 0000 00000000 %02x", 15 + count * 5, txid, count);

	for (unsigned i = 0; i < count; i++)
		n += snprintf(hex + n, sizeof(hex) - (size_t)n, "04%08x", i);
	net_send(net, ALONE, NET_CLIENT, hex);
}

/* The copy is incomplete, so that a hit needs an op too. */
static void flood_with_misses(struct net *net, unsigned each)
{
	lose_all(net, PEER_DEAD);
	net_parts(net, ALONE, PARTITION_PARTIAL);
	net_put(net, ALONE, NET_HASH, 7, 1 << 20, 60000);
	for (unsigned i = 0; i < OPS_MAX + 100; i++)
		look_up_misses(net, i, each);
	net_run(net, 10);
	assert_int_equal(net->answer_count, 0);
	assert_true(net_stat(net, ALONE, STATS_CLUSTER_OPS_REFUSED) > OPS_MAX / 2);

	net_send(net, ALONE, NET_CLIENT, GET);
	net_run(net, 1);
	net_expect(net, HAVE_7);
	net_send(net, ALONE, NET_CLIENT, ANNOUNCE);
	net_run(net, 1);
	net_expect(net, "14 000e" TXID "0000003c 01 01");
	/* A hit beside a miss waits with it. */
	net_send(net, ALONE, NET_CLIENT, "10 0019" TXID "0000 00000000 02 04 00000001 04" NET_HASH);
	net_run(net, OP_READ_MS + 100);
	assert_int_equal(net_stat(net, ALONE, STATS_HITS), 2);
	net->answer_count = 0;
}

static void misses_leave_ops_for_hits(void **state)
{
	flood_with_misses(*state, 1);
}

static void misses_leave_hashes_for_hits(void **state)
{
	flood_with_misses(*state, 64);
}

static void a_change_reaches_an_owner_that_was_away_for_4_s(void **state)
{
	struct net *net = *state;

	for (unsigned withdraws = 0; withdraws < 2; withdraws++) {
		cut_off(net, ALONE, true);
		net_send(net, OUTSIDER, NET_CLIENT, withdraws ? WITHDRAW : ANNOUNCE);
		net_run(net, 4000);
		cut_off(net, ALONE, false);
		assert_int_equal(net_has(net, ALONE, NET_HASH, 7), withdraws);
		net_run(net, 1000);
		assert_int_equal(net_has(net, ALONE, NET_HASH, 7), !withdraws);
	}
	net_run(net, OP_LINGER_MS);
	assert_int_equal(table_usage(server_table(net->nodes[OUTSIDER].server)).tombstones, 0);
}

/* Some ops are given up for lack of room, and the others at their end. */
static void an_outsider_keeps_withdrawals_for_repair(void **state)
{
	struct net *net = *state;
	struct server *outsider = net->nodes[OUTSIDER].server;
	const unsigned count = OPS_MAX + 500;
	char hex[128];

	cut_off(net, ALONE, true);
	net_send(net, OUTSIDER, NET_CLIENT, ANNOUNCE);
	for (unsigned i = 0; i < count; i++) {
		snprintf(hex, sizeof(hex), "13 0020 %016x 0000" IP_7 "01 04 %08x", i, i);
		net_send(net, OUTSIDER, NET_CLIENT, hex);
		if (i % 20 == 0)
			net_run(net, 1);
		net->answer_count = 0;
	}
	net_run(net, OP_LINGER_MS + 100);
	assert_int_equal(table_usage(server_table(outsider)).tombstones, count);
	assert_int_equal(table_usage(server_table(outsider)).records, 0);
	assert_true(marks_next(&outsider->imported, 0) < TABLE_PARTITIONS);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, net_setup, net_teardown)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(a_miss_waits_for_the_timeout),
		cmocka_unit_test(only_if_another_server_is_expected),
		TEST(a_miss_is_asked_for_when_the_others_return),
		TEST(misses_leave_ops_for_hits),
		TEST(misses_leave_hashes_for_hits),
		TEST(a_change_reaches_an_owner_that_was_away_for_4_s),
		TEST(an_outsider_keeps_withdrawals_for_repair),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
