/* SPDX-License-Identifier: BSD-2-Clause */
/* Reads while a hash gets new owners, while servers come back with outdated records, or where a
 * wall clock is wrong. */
#include <stdio.h>

#include "../serve/net_rig.h"
#include "../serve/rig.h"

#define ASKED 5 /* a node that owns nothing, and is in no row */
#define GET   "00 0004 deadbeef"

#define HAVE_7 "03 0010" IP_7
#define NOBODY "03 0000"

#define LOOKUP       "10 0014" TXID "0000 00000000 01 04 deadbeef"
#define FOUND_NONE   "11 0013" TXID "00 00000000 00000000 0000"
#define FOUND_7(ttl) "11 0029" TXID "00 00000001 00000000 0001" IP_7 "0000 000000" ttl

#define STORED_V ((uint64_t)1 << 20)
#define LIFE     60000
#define LARGE    220 /* hashes */

static int setup(void **state)
{
	*state = net_new(6, 3, 2);
	return 0;
}

/* The old owners have handed the records over to node 3 and dropped them. ASKED does not know that
 * yet. */
static void hand_over(struct net *net)
{
	for (unsigned i = 0; i < 3; i++)
		net_parts(net, i, PARTITION_NONE);
	net_put(net, 3, NET_HASH, 7, STORED_V, LIFE);
	net->state[3] = PEER_DEAD;
	net_publish(net);
}

static void the_new_owner_is_asked(void **state)
{
	static const uint8_t owners[] = {3, 0, 1};
	struct net *net = *state;

	hand_over(net);
	net_send(net, ASKED, NET_CLIENT, GET);
	net_run(net, 700);
	assert_int_equal(net->answer_count, 0);
	net->state[3] = PEER_ALIVE;
	net_own(net, owners, 3);
	net_parts(net, 3, PARTITION_COMPLETE);
	net_publish(net);
	net_run(net, 20);
	net_expect(net, HAVE_7);
}

/* A new owner becomes complete some moments later, without a new view. */
static void a_new_owner_is_asked_again(void **state)
{
	struct net *net = *state;

	for (unsigned i = 0; i < 3; i++)
		net_parts(net, i, PARTITION_PARTIAL);
	net_send(net, ASKED, NET_CLIENT, GET);
	net_run(net, 100);
	net_put(net, 1, NET_HASH, 7, STORED_V, LIFE);
	net_parts(net, 1, PARTITION_COMPLETE);
	net_run(net, 500);
	net_expect(net, HAVE_7);
	assert_true(net_stat(net, ASKED, STATS_CLUSTER_FETCHES_SENT) <= 15);
}

/* Another thread that works while a worker reads node 0's table. */
struct meanwhile {
	struct table_source source;
	struct net *net;
	bool complete;
};

/* After the first look, the last record comes and the copy is complete. */
static void complete_copy(struct table_source *source, uint32_t)
{
	struct meanwhile *m = container_of(source, struct meanwhile, source);

	if (m->complete) {
		table_set_source(server_table(m->net->nodes[0].server), NULL);
		net_put(m->net, 0, NET_HASH, 7, STORED_V, LIFE);
	}
	net_parts(m->net, 0, PARTITION_COMPLETE);
	m->complete = true;
}

/* Asks a node for a hash that node 0 gets while it looks for it. That it had nothing at first does
 * not mean that nobody has it, though its copy is complete by now. */
static void ask_meanwhile(struct net *net, unsigned node)
{
	struct meanwhile m = {.source = {complete_copy}, .net = net};

	net->confirm = false;
	net_publish(net);
	net_parts(net, 0, PARTITION_PARTIAL);
	table_set_source(server_table(net->nodes[0].server), &m.source);
	net_ask(net, node, GET, HAVE_7);
}

static void a_copy_becomes_complete_while_it_is_read(void **state)
{
	ask_meanwhile(*state, 0);
}

static void a_copy_becomes_complete_while_it_is_read_for_another(void **state)
{
	struct net *net = *state;

	net_parts(net, 1, PARTITION_PARTIAL);
	net_parts(net, 2, PARTITION_PARTIAL);
	ask_meanwhile(net, ASKED);
}

static void without_word_of_it_nobody_is_found(void **state)
{
	struct net *net = *state;

	hand_over(net);
	net_send(net, ASKED, NET_CLIENT, GET);
	net_run(net, OP_READ_MS - 100);
	assert_int_equal(net->answer_count, 0);
	net_run(net, 200);
	net_expect(net, NOBODY);
}

/* A read waits for a new owner, and loses its partition just before its time is over. It has to ask
 * anew, and two of the owners are silent. */
static void a_read_that_begins_anew_has_time_to_ask(void **)
{
	static const uint8_t owners[] = {4, 5, 3};

	for (unsigned left_ms = 1; left_ms < 500; left_ms += 70) {
		struct net *net = net_new(6, 3, 2);
		hand_over(net);
		net_parts(net, 0, PARTITION_PARTIAL);
		net_send(net, 0, NET_CLIENT, GET);
		net_run(net, OP_READ_MS - left_ms);
		assert_int_equal(net->answer_count, 0);
		net->state[3] = PEER_ALIVE;
		net->nodes[4].paused = net->nodes[5].paused = true;
		net->delay_us[3][0] = 5000;
		net_own(net, owners, 3);
		net_parts(net, 3, PARTITION_COMPLETE);
		net_publish(net);
		net_run(net, OP_ANEW_MS);
		net_expect(net, HAVE_7);
		net_free(net);
	}
}

/* When all servers have just started, no owner is complete for a while. Only a few reads may wait
 * for that, so that there is room for others. */
static void few_reads_wait(void **state)
{
	struct net *net = *state;
	char hex[32];

	for (unsigned i = 0; i < 3; i++)
		net_parts(net, i, PARTITION_PARTIAL);
	for (unsigned i = 0; i < 2 * OPS_MAX; i++) {
		snprintf(hex, sizeof(hex), "00 0004 %08x", i);
		net_send(net, ASKED, NET_CLIENT, hex);
		if (i % 16 == 0)
			net_run(net, 1);
		net->answer_count = net->answer_count < NET_ANSWERS / 2 ? net->answer_count : 0;
	}
	net_run(net, 10);
	assert_true(net->nodes[ASKED].lane->coordinator->ops <= READS_WAITING + 16);
	assert_int_equal(net_stat(net, ASKED, STATS_DROP_BUSY), 0);
	assert_true(net_stat(net, ASKED, STATS_CLUSTER_OPS_CUT) > OPS_MAX);
	net->answer_count = 0;
	net_run(net, 2000);
	net->answer_count = 0;
}

/* A few hundred large reads together have more hashes than there is room for. */
static void few_large_reads_wait(void **state)
{
	struct net *net = *state;
	char hex[64 + 10 * LARGE];

	for (unsigned i = 0; i < 3; i++)
		net_parts(net, i, PARTITION_PARTIAL);
	for (unsigned i = 0; i < 320; i++) {
		int len = snprintf(hex, sizeof(hex), "10 %04x %016x 0000 00000000 %02x",
			15 + 5 * LARGE, i, LARGE);
		for (unsigned k = 0; k < LARGE; k++)
			len += snprintf(hex + len, sizeof(hex) - (size_t)len, "04%08x", k);
		net_send(net, ASKED, NET_CLIENT, hex);
		net_run(net, 1);
		net->answer_count = 0;
	}
	assert_int_equal(net_stat(net, ASKED, STATS_CLUSTER_OPS_REFUSED), 0);
	net_run(net, 2000);
	net->answer_count = 0;
}

/* PUTs that only wait for a slow owner make room for others, and do not shorten the time of a
 * read. */
static void what_lingers_does_not_count(void **state)
{
	struct net *net = *state;
	char hex[64];

	hand_over(net);
	net->cut[ASKED][2] = true; /* and no server knows that yet */
	for (unsigned i = 0; i < 2 * READS_WAITING; i++) {
		snprintf(hex, sizeof(hex), "01 0014" IP_7 "%08x", i);
		net_send(net, ASKED, NET_CLIENT, hex);
		if (i % 16 == 0)
			net_run(net, 1);
	}
	assert_true(net->nodes[ASKED].lane->coordinator->ops > READS_WAITING);
	net->cut[ASKED][2] = false;
	net_send(net, ASKED, NET_CLIENT, GET);
	net_run(net, 700);
	assert_int_equal(net->answer_count, 0);
	net_run(net, 6000);
	net->answer_count = 0;
}

/* As in a new cluster: no owner is complete, and there is no other server to ask. */
static void where_all_were_asked_nobody_waits(void **)
{
	struct net *net = net_new(3, 3, 2);

	for (unsigned i = 0; i < 3; i++)
		net_parts(net, i, PARTITION_PARTIAL);
	for (unsigned i = 0; i < 3; i++) {
		net_send(net, i, NET_CLIENT, GET);
		net_run(net, 20);
		net_expect(net, NOBODY);
	}
	net_free(net);
}

/* One complete owner is enough. */
static void who_has_all_need_not_wait(void **state)
{
	struct net *net = *state;

	hand_over(net);
	net_parts(net, 1, PARTITION_COMPLETE);
	net_parts(net, 2, PARTITION_COMPLETE);
	net_send(net, ASKED, NET_CLIENT, GET);
	net_run(net, 20);
	net_expect(net, NOBODY);
}

/* A server that knows of the withdrawal does not believe an old copy, even if it owns nothing. */
static void what_is_buried_here_is_not_told(void **state)
{
	struct net *net = *state;

	for (unsigned i = 0; i < 3; i++)
		net_parts(net, i, PARTITION_PARTIAL);
	net_put(net, 0, NET_HASH, 7, STORED_V, LIFE);
	net_put(net, 4, NET_HASH, 7, version_tombstone(STORED_V + 4), LIFE);
	net_ask(net, 4, GET, HAVE_7);
	net_parts(net, 4, PARTITION_PARTIAL);
	net_ask(net, 4, GET, NOBODY);
}

/* A server outside the row has the record from its disk. It is asked when the owners do not answer,
 * or are not complete. */
static void who_stands_in_no_row_is_asked(void **state)
{
	struct net *net = *state;

	net_put(net, ASKED, NET_HASH, 7, STORED_V, LIFE);
	net_parts(net, ASKED, PARTITION_PARTIAL);
	net_ask(net, 4, GET, NOBODY); /* complete owners know better */
	for (unsigned i = 0; i < 3; i++)
		net->nodes[i].paused = true;
	net_ask(net, 4, GET, HAVE_7);
	for (unsigned i = 0; i < 3; i++) {
		net->nodes[i].paused = false;
		net_parts(net, i, PARTITION_PARTIAL);
	}
	net_ask(net, 3, GET, HAVE_7);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, net_teardown)

/* This server's wall clock is two days behind, so it does not store what the owners have. The
 * client must still get it, but not for longer than any record may live. */
static void a_clock_behind_tells_what_others_have(void **state)
{
	struct net *net = *state;
	struct now now = net_now(net, 1);

	for (unsigned node = 1; node < 3; node++)
		net_put(net, node, NET_HASH, 7, version_at(now.wall_ms), LIFE);
	net->nodes[0].wall_ms = net->nodes[ASKED].wall_ms = -INT64_C(2) * 86400 * 1000;
	for (unsigned node = 0; node <= ASKED; node += ASKED) {
		net_ask(net, node, GET, HAVE_7);
		net_ask(net, node, LOOKUP, FOUND_7("3c"));
		assert_false(net_has(net, node, NET_HASH, 7));
	}
	for (unsigned node = 1; node < 3; node++)
		net_put(net, node, NET_HASH, 7, version_at(now.wall_ms + 1), 10 * LIFE);
	net->nodes[0].policy.max_ttl_s = 1;
	net_ask(net, 0, LOOKUP, FOUND_7("3d"));
}

/* Node 1's clock is two days ahead. It took an announcement that the other owners refused, and did
 * not take the withdrawal, which they have. */
static void a_clock_ahead_brings_nothing_back(void **state)
{
	struct net *net = *state;
	struct now now = net_now(net, 0);
	uint64_t ahead_ms = UINT64_C(2) * 86400 * 1000;

	net->nodes[1].wall_ms = (int64_t)ahead_ms;
	net_put(net, 1, NET_HASH, 7, version_at(now.wall_ms + ahead_ms), LIFE);
	for (unsigned node = 0; node < 3; node += 2)
		net_put(net, node, NET_HASH, 7, version_withdrawal(version_at(now.wall_ms)), LIFE);
	for (unsigned n = 0; n < 20; n++) {
		net_ask(net, 0, GET, NOBODY);
		net_ask(net, 0, LOOKUP, FOUND_NONE);
		net_ask(net, ASKED, LOOKUP, FOUND_NONE);
	}
	/* Even if the third owner does not answer. */
	net->nodes[2].paused = true;
	net_ask(net, 0, GET, NOBODY);
	net->nodes[2].paused = false;
}

/* The owners are not complete, and one of twenty servers outside the row has the record. */
static void all_outsiders_are_asked_in_turn(void **)
{
	struct net *net = net_new(24, 1, 1);

	net_parts(net, 0, PARTITION_PARTIAL);
	for (unsigned i = 4; i < 24; i++) {
		char hash[9], get[32];
		snprintf(hash, sizeof(hash), "%08x", i);
		snprintf(get, sizeof(get), "00 0004 %s", hash);
		net_put(net, i, hash, 7, STORED_V, LIFE);
		net_ask(net, 3, get, HAVE_7);
	}
	net_free(net);
}

/* The copy of a former owner counts there, unless an owner knows of its withdrawal. Elsewhere it
 * counts when no owner is complete. */
static void who_keeps_it_has_a_say(void **state)
{
	struct net *net = *state;

	net_put(net, 4, NET_HASH, 7, STORED_V, LIFE);
	net_parts(net, 4, PARTITION_COMPLETE);
	net_ask(net, 4, GET, HAVE_7);
	net_ask(net, 4, LOOKUP, FOUND_7("3c"));
	net_ask(net, ASKED, GET, NOBODY);
	net_put(net, 4, NET_HASH, 8, STORED_V, LIFE);
	for (unsigned i = 0; i < 2; i++)
		net_put(net, i, NET_HASH, 8, version_withdrawal(STORED_V), LIFE);
	net_ask(net, 4, GET, HAVE_7);
	for (unsigned i = 0; i < 3; i++)
		net_parts(net, i, PARTITION_PARTIAL);
	net_ask(net, 4, GET, HAVE_7);
	net_ask(net, ASKED, GET, HAVE_7);
}

/* A server whose weight is 0 stands in no row, however few servers there are. */
static void an_outsider_of_a_small_cluster_is_asked(void **)
{
	struct net *net = net_new(5, 3, 2);

	net->row[4] = RING_NONE;
	net_publish(net);
	for (unsigned i = 0; i < 3; i++)
		net_parts(net, i, PARTITION_PARTIAL);
	net_put(net, 4, NET_HASH, 7, STORED_V, LIFE);
	net_ask(net, 3, GET, HAVE_7);
	net_free(net);
}

/* The owners know of more withdrawals than they can tell in one answer. */
static void many_withdrawals_end_what_is_kept(void **state)
{
	struct net *net = *state;

	net_parts(net, 4, PARTITION_COMPLETE);
	for (unsigned n = 0; n < 200; n++) {
		net_put(net, 4, NET_HASH, n, STORED_V, LIFE);
		for (unsigned i = 0; i < 3; i++)
			net_put(net, i, NET_HASH, n, version_withdrawal(STORED_V), LIFE);
	}
	net_ask(net, 4, GET, NOBODY);
	net_ask(net, 4, LOOKUP, FOUND_NONE);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(the_new_owner_is_asked),
		TEST(a_new_owner_is_asked_again),
		TEST(a_copy_becomes_complete_while_it_is_read),
		TEST(a_copy_becomes_complete_while_it_is_read_for_another),
		TEST(without_word_of_it_nobody_is_found),
		cmocka_unit_test(a_read_that_begins_anew_has_time_to_ask),
		TEST(few_reads_wait),
		TEST(few_large_reads_wait),
		TEST(what_lingers_does_not_count),
		TEST(who_has_all_need_not_wait),
		TEST(where_all_were_asked_nobody_waits),
		TEST(what_is_buried_here_is_not_told),
		TEST(who_stands_in_no_row_is_asked),
		TEST(a_clock_behind_tells_what_others_have),
		TEST(a_clock_ahead_brings_nothing_back),
		cmocka_unit_test(all_outsiders_are_asked_in_turn),
		TEST(who_keeps_it_has_a_say),
		TEST(many_withdrawals_end_what_is_kept),
		cmocka_unit_test(an_outsider_of_a_small_cluster_is_asked),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
