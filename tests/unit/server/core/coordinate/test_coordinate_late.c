/* SPDX-License-Identifier: BSD-2-Clause */
/* Requests that have had to wait, in a cluster of five with three owners and a quorum of two. */
#include <stdcountof.h>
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
	lane_set_arrival(net->nodes[node].lane,
		(struct arrival){.wall_us = (now.wall_ms - 1000) * 1000, .waited_us = 1000000});
	net_send(net, node, NET_CLIENT, ANNOUNCE);
	lane_set_arrival(net->nodes[node].lane, (struct arrival){});
}

static void a_late_one_passes_what_was_before_it(void **state)
{
	struct net *net = *state;

	announce_late(net, ASKED, 1100);
	net_run(net, 100);
	net_expect(net, DONE("00"));
	assert_int_equal(owners_with_it(net), 3);
}

/* ERROR 6 would make the client blame a rate limit. */
static void one_that_is_vague_or_over_is_not_in_time(void **state)
{
	struct net *net = *state;
	const uint64_t now_ms = net_now(net, 0).wall_ms;
	const struct arrival arrivals[] = {
		{.wall_us = (now_ms - 8000) * 1000, .waited_us = 8000000, .is_vague = true},
		{.wall_us = (now_ms - 61000) * 1000, .waited_us = 61000000},
	};

	for (size_t i = 0; i < countof(arrivals); i++) {
		lane_set_arrival(net->nodes[0].lane, arrivals[i]);
		net_send(net, 0, NET_CLIENT, ANNOUNCE);
		lane_set_arrival(net->nodes[0].lane, (struct arrival){});
		net_run(net, 100);
		net_expect(net, DONE("04"));
		assert_int_equal(owners_with_it(net), 0);
	}
	net_send(net, 0, NET_CLIENT, ANNOUNCE);
	net_run(net, 100);
	net_expect(net, DONE("00"));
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

#define OTHER_TXID "1112131415161718"
#define WITHDRAW   "13 0020" OTHER_TXID "0000" IP_7 "01" HASH_1

/* The first request's STOREs are lost, so the second reaches the owners before it. Both must get
 * status 0 for all hashes. */
static void overtake(struct net *net, unsigned node, const char *first, const char *second)
{
	cut_off(net, node, true);
	net_send(net, node, NET_CLIENT, first);
	net_run(net, 5);
	cut_off(net, node, false);
	net_send(net, node, "10.0.0.1:1001", second);
	net_run(net, 1000);
	assert_int_equal(net->answer_count, 2);
	for (size_t i = 0; i < 2; i++) {
		struct span statuses = net_answer(net, i).done.statuses;
		for (size_t k = 0; k < statuses.len; k++)
			assert_int_equal(statuses.p[k], STATUS_STORED);
	}
}

static void an_announce_does_not_undo_a_later_withdrawal(void **state)
{
	overtake(*state, ASKED, ANNOUNCE, WITHDRAW);
	assert_int_equal(owners_with_it(*state), 0);
}

static void nor_at_an_owner(void **state)
{
	overtake(*state, 0, ANNOUNCE, WITHDRAW);
	assert_int_equal(owners_with_it(*state), 0);
}

static void a_withdrawal_does_not_undo_a_later_announce(void **state)
{
	overtake(*state, ASKED, WITHDRAW, ANNOUNCE);
	assert_int_equal(owners_with_it(*state), 3);
}

static void the_other_hashes_of_an_overtaken_write_are_stored(void **state)
{
	struct net *net = *state;

	overtake(net, ASKED, "12 0027" TXID "0000003c 0000" IP_7 "02" HASH_1 "02 cafe", WITHDRAW);
	assert_int_equal(owners_with_it(net), 0);
	assert_true(net_has(net, 1, "cafe", 7));
}

/* Both have to pass a version from a clock that is ahead, and the later one does so first. */
static void the_order_holds_beside_a_clock_that_is_ahead(void **state)
{
	struct net *net = *state;

	for (unsigned i = 0; i < 3; i++)
		net_put(net, i, NET_HASH, 7, version_at(net_now(net, ASKED).wall_ms + 5000),
			600000);
	overtake(net, ASKED, ANNOUNCE, WITHDRAW);
	assert_int_equal(owners_with_it(net), 0);
}

static void a_retransmission_does_not_undo_a_later_withdrawal(void **state)
{
	struct net *net = *state;

	cut_off(net, ASKED, true);
	net_send(net, ASKED, NET_CLIENT, ANNOUNCE);
	net_run(net, 500);
	cut_off(net, ASKED, false);
	net_ask(net, ASKED, WITHDRAW, "14 000e" OTHER_TXID "00000000 01 00");
	net_ask(net, ASKED, ANNOUNCE, DONE("00"));
	net_run(net, 1000);
	assert_int_equal(owners_with_it(net), 0);
}

/* Cuts the TTL from a minute to a second, while *away is true for longer than that. */
static void shorten(struct net *net, bool *away)
{
	net_ask(net, ASKED, ANNOUNCE, DONE("00"));
	net_run(net, 100);
	*away = true;
	net_ask(net, ASKED, "12 0024" OTHER_TXID "00000001 0000" IP_7 "01" HASH_1,
		"14 000e" OTHER_TXID "00000001 01 00");
	net_run(net, 1600);
	assert_true(net_has(net, 1, NET_HASH, 7));
	*away = false;
	net_run(net, 3000);
	assert_int_equal(owners_with_it(net), 0);
}

static void a_record_that_expires_in_a_paused_owner_ends_the_older_one(void **state)
{
	struct net *net = *state;

	shorten(net, &net->nodes[1].still);
}

static void a_record_that_has_expired_is_still_sent(void **state)
{
	struct net *net = *state;

	shorten(net, &net->cut[ASKED][1]);
}

/* No owner may deny, as they are comparing. Returns how long a miss takes then. */
static uint64_t miss_us(struct net *net, unsigned suspects)
{
	uint64_t start_us = net->now_us;

	for (unsigned i = 0; i < 3; i++)
		partition_state_set_unsynced(server_parts(net->nodes[i].server),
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
		TEST(one_that_is_vague_or_over_is_not_in_time),
		TEST(a_late_one_loses_against_what_came_since),
		TEST(a_late_one_is_dated_by_the_slowest_clock),
		TEST(a_late_one_wins_when_its_client_repeats_it),
		TEST(a_slow_one_does_not_pass_what_came_since),
		TEST(an_announce_does_not_undo_a_later_withdrawal),
		TEST(nor_at_an_owner),
		TEST(a_withdrawal_does_not_undo_a_later_announce),
		TEST(the_other_hashes_of_an_overtaken_write_are_stored),
		TEST(the_order_holds_beside_a_clock_that_is_ahead),
		TEST(a_retransmission_does_not_undo_a_later_withdrawal),
		TEST(a_record_that_expires_in_a_paused_owner_ends_the_older_one),
		TEST(a_record_that_has_expired_is_still_sent),
		TEST(a_miss_does_not_wait_for_a_suspect),
		TEST(a_miss_waits_for_a_quorum_of_suspects),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
