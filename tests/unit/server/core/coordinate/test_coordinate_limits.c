/* SPDX-License-Identifier: BSD-2-Clause */
/* Requests in a cluster when there are too many of them, and on a bad network. */
#include <stdio.h>
#include <string.h>

#include "base/err.h"
#include "core/state/apply.h"
#include "wire/list.h"

#include "unit/test_seed.h"
#include "../serve/net_rig.h"
#include "../serve/rig.h"

#define ASKED 4 /* a node that owns nothing */

static void cut_off(struct net *net, unsigned node, bool cut)
{
	for (unsigned i = 0; i < net->count; i++)
		net->cut[i][node] = net->cut[node][i] = cut;
}

static void get_at(struct net *net, unsigned node, unsigned i)
{
	char hex[32];

	snprintf(hex, sizeof(hex), "00 0004 %08x", i);
	net_send(net, node, NET_CLIENT, hex);
}

static void get(struct net *net, unsigned i)
{
	get_at(net, ASKED, i);
}

static void put(struct net *net, unsigned node, unsigned i)
{
	char hex[128];

	snprintf(hex, sizeof(hex), "01 0014" IP_7 "%08x", i);
	net_send(net, node, NET_CLIENT, hex);
}

static void announce(struct net *net, unsigned node, unsigned i)
{
	char hex[128];

	snprintf(hex, sizeof(hex), "12 0024 %016x 0000003c 0000" IP_7 "01 04 %08x", i, i);
	net_send(net, node, NET_CLIENT, hex);
}

static void when_all_ops_are_taken(void **state)
{
	struct net *net = *state;

	cut_off(net, ASKED, true);
	for (unsigned i = 0; i < OPS_MAX; i++)
		get(net, i);
	assert_int_equal(net->answer_count, 0);
	/* The server cannot ask any owner now, so it does not claim that the hash has no provider.
	 * A client that can get an error gets one. */
	get(net, OPS_MAX);
	assert_int_equal(net->answer_count, 0);
	assert_int_equal(net_stat(net, ASKED, STATS_DROP_BUSY), 1);
	net_send(net, ASKED, NET_CLIENT, "10 0014" TXID "0000 00000000 01 04 deadbeef");
	assert_int_equal(net->answer_count, 1);
	assert_int_equal(net_answer(net, 0).type, MSG_ERROR);
	assert_int_equal(net_answer(net, 0).error.code, ERROR_RATE_LIMITED);
	net->answer_count = 0;
	announce(net, ASKED, 1);
	assert_int_equal(net->answer_count, 1);
	assert_int_equal(net_answer(net, 0).error.code, ERROR_RATE_LIMITED);
	net->answer_count = 0;
	put(net, ASKED, 1);
	assert_int_equal(net_stat(net, ASKED, STATS_DROP_BUSY), 4);
	assert_int_equal(net_stat(net, ASKED, STATS_CLUSTER_OPS_REFUSED), 4);
	/* All requests come to an end. */
	for (unsigned i = 0; i < 20; i++) {
		net_run(net, 100);
		net->answer_count = net->answer_count < NET_ANSWERS / 2 ? net->answer_count : 0;
	}
	net_run(net, 1000);
	assert_int_equal(net->nodes[ASKED].lane->coordinator->ops, 0);
	assert_int_equal(net_stat(net, ASKED, STATS_CLUSTER_READS_CUT), OPS_MAX);
	net->answer_count = 0;
}

/* A server that cannot ask any owner does not claim that the hash has no provider. */
static void when_all_legs_are_taken(void **)
{
	struct net *net = net_new(6, 3, 2);
	const unsigned asked = 5; /* not in the row, so it asks five others */

	for (unsigned i = 0; i < 5; i++)
		net->cut[asked][i] = true;
	for (unsigned i = 0; i < LEGS_MAX / 5 + 1; i++)
		get_at(net, asked, i);
	net_run(net, 1300);
	assert_int_equal(net->answer_count, 0);
	net_send(net, asked, NET_CLIENT, "10 0014" TXID "0000 00000000 01 04 deadbeef");
	net_run(net, 10);
	assert_int_equal(net->answer_count, 1);
	assert_int_equal(net_answer(net, 0).type, MSG_ERROR);
	assert_int_equal(net_answer(net, 0).error.code, ERROR_RATE_LIMITED);
	assert_int_equal(net_stat(net, asked, STATS_CLUSTER_OPS_REFUSED), 1);
	assert_int_equal(net_stat(net, asked, STATS_DROP_BUSY), 1);
	net_run(net, 3000);
	net->answer_count = 0;
	net_free(net);
}

/* One owner says that the hash has no provider, and no leg is left to ask another one. The server
 * must not pass that on, because the owner may have missed the write. */
static void no_leg_is_left_to_confirm_with(void **)
{
	struct net *net = net_new(6, 3, 2);
	const unsigned asked = 5;
	unsigned found = 0;

	net->state[1] = net->state[2] = PEER_SUSPECT; /* node 0 is the first to be asked */
	net_publish(net);
	net_put(net, 1, NET_HASH, 7, (uint64_t)1 << 20, 60000);
	net_put(net, 2, NET_HASH, 7, (uint64_t)1 << 20, 60000);
	for (unsigned i = 0; i < 5; i++)
		net->cut[asked][i] = true;
	for (unsigned i = 0; i < LEGS_MAX / 5 + 1; i++)
		get_at(net, asked, i);
	net_run(net, 590);
	net->cut[asked][0] = false;
	net->delay_us[0][asked] = 100000;
	net_send(net, asked, NET_CLIENT, "00 0004" NET_HASH);
	net_run(net, 1);
	net->cut[asked][0] = true;
	net_run(net, 200);
	assert_int_equal(net->answer_count, 0);
	/* When other requests have given their legs back, the provider is found. */
	for (unsigned i = 0; i < 5; i++)
		net->cut[asked][i] = false;
	net_run(net, 2000);
	for (size_t i = 0; i < net->answer_count; i++)
		found += net->answers[i].len == 19;
	assert_int_equal(found, 1);
	net->answer_count = 0;
	net_free(net);
}

/* Ops that no client waits for any longer make room. */
static void what_lingers_makes_room(void **state)
{
	struct net *net = *state;

	cut_off(net, 2, true);
	for (unsigned i = 0; i < OPS_MAX + 500; i++) {
		put(net, ASKED, i);
		if (i % 20 == 0)
			net_run(net, 1);
	}
	assert_int_equal(net_stat(net, ASKED, STATS_CLUSTER_OPS_REFUSED), 0);
	assert_true(net_stat(net, ASKED, STATS_CLUSTER_OPS_CUT) > 0);
	announce(net, ASKED, 7);
	net_run(net, 1000);
	net_expect(net, "14 000e 0000000000000007 0000003c 01 00");
	assert_int_equal(table_usage(server_table(net->nodes[0].server)).records, OPS_MAX + 500);
}

static void legs_share_datagrams(void **state)
{
	struct net *net = *state;

	for (unsigned i = 0; i < 100; i++)
		announce(net, ASKED, i);
	net_run(net, 50);
	assert_int_equal(net->answer_count, 100);
	assert_int_equal(net_stat(net, ASKED, STATS_CLUSTER_STORES_SENT), 300);
	assert_true(net->carried < 60);
	net->answer_count = 0;
	net->carried = 0;
	for (unsigned i = 0; i < 100; i++)
		get(net, i);
	net_run(net, 50);
	assert_int_equal(net->answer_count, 100);
	assert_true(net->carried < 60);
	assert_int_equal(net_stat(net, ASKED, STATS_HITS), 100);
	net->answer_count = 0;
}

/* A day in the life of some hashes, on a network that loses, repeats and delays. */
enum fate {
	UNKNOWN, /* the last change may or may not have been made */
	HERE,
	GONE,
};

#define FATES 40

static void change(struct net *net, unsigned i, bool withdraw, uint64_t txid)
{
	char hex[128];

	if (withdraw)
		snprintf(hex, sizeof(hex), "13 0020 %016llx 0000" IP_7 "01 04 %08x",
			(unsigned long long)txid, i);
	else
		snprintf(hex, sizeof(hex), "12 0024 %016llx 00000e10 0000" IP_7 "01 04 %08x",
			(unsigned long long)txid, i);
	net_send(net, rng_below(&net->rng, net->count), NET_CLIENT, hex);
}

static void take_answers(struct net *net, const bool *withdrew, enum fate *fates)
{
	for (size_t a = 0; a < net->answer_count; a++) {
		struct msg m = net_answer(net, a);
		assert_int_equal(m.type, MSG_DONE);
		unsigned i = (unsigned)load_be64(m.txid) % FATES;
		if (m.done.statuses.p[0] == STATUS_STORED)
			fates[i] = withdrew[i] ? GONE : HERE;
	}
	net->answer_count = 0;
}

/* All nodes find a record that is there. After a withdrawal an owner that missed it may still have
 * the record, but no more owners than the quorum allows. Repair will tell it. */
static void check_fate(struct net *net, unsigned i, enum fate fate)
{
	unsigned owners = 0;
	char hash[9], hex[32];

	snprintf(hash, sizeof(hash), "%08x", i);
	snprintf(hex, sizeof(hex), "00 0004 %s", hash);
	for (unsigned node = 0; node < net->replicas; node++)
		owners += net_has(net, node, hash, 7);
	assert_true(fate != HERE || owners >= net->quorum);
	assert_true(fate != GONE || owners <= (unsigned)net->replicas - net->quorum);
	for (unsigned node = 0; fate == HERE && node < net->count; node++) {
		net_send(net, node, NET_CLIENT, hex);
		net_run_until(net, 1);
		assert_int_equal(net->answers[0].len, 19);
		net->answer_count = 0;
	}
}

static void cut_at_random(struct net *net, uint32_t permille)
{
	for (unsigned a = 0; a < net->count; a++)
		for (unsigned b = 0; b < net->count; b++)
			net->cut[a][b] = rng_below(&net->rng, 1000) < permille;
}

static void delay_at_random(struct net *net)
{
	for (unsigned a = 0; a < net->count; a++)
		for (unsigned b = 0; b < net->count; b++)
			net->delay_us[a][b] = rng_below(&net->rng, 30000);
}

/* What a client was told must hold, while each hash changes again and again. */
static void what_was_acknowledged_holds(void **state)
{
	struct net *net = *state;
	enum fate fates[FATES] = {UNKNOWN};
	bool withdrew[FATES];
	unsigned known = 0;

	rng_init(&net->rng, test_seed());
	for (uint64_t round = 1; round <= 12; round++) {
		net->lose_permille = rng_below(&net->rng, 400);
		net->repeat_permille = rng_below(&net->rng, 200);
		cut_at_random(net, rng_below(&net->rng, 500));
		for (unsigned i = 0; i < FATES; i++) {
			withdrew[i] = rng_below(&net->rng, 2);
			fates[i] = UNKNOWN;
			change(net, i, withdrew[i], round * FATES + i);
			delay_at_random(net);
			net_run(net, rng_below(&net->rng, 20));
		}
		net_run(net, 12000);
		take_answers(net, withdrew, fates);
		net->lose_permille = 0;
		cut_at_random(net, 0);
		for (unsigned i = 0; i < FATES; i++) {
			check_fate(net, i, fates[i]);
			known += fates[i] != UNKNOWN;
		}
	}
	assert_true(known > 12 * FATES / 4);
}

/* Views change all the time while requests are under way. Nothing may be left behind. */
static void views_change_all_the_time(void **state)
{
	struct net *net = *state;

	rng_init(&net->rng, test_seed());
	net->lose_permille = 200;
	for (unsigned i = 0; i < (unsigned)test_size(100, 400); i++) {
		uint8_t owners[3] = {(uint8_t)rng_below(&net->rng, 5)};
		owners[1] = (uint8_t)((owners[0] + 1) % 5);
		owners[2] = (uint8_t)((owners[0] + 2 + rng_below(&net->rng, 2)) % 5);
		net_own(net, owners, 1 + rng_below(&net->rng, 3));
		net->state[rng_below(&net->rng, 5)] = (uint8_t)(PEER_ALIVE +
								rng_below(&net->rng, 4));
		if (rng_below(&net->rng, 3) == 0)
			net_publish(net);
		net_parts(net, rng_below(&net->rng, 5), rng_below(&net->rng, 3));
		for (unsigned k = 0; k < 5; k++) {
			get(net, rng_below(&net->rng, 20));
			put(net, rng_below(&net->rng, 5), rng_below(&net->rng, 20));
			announce(net, rng_below(&net->rng, 5), i * 5 + k);
		}
		net_run(net, rng_below(&net->rng, 400));
		if (net->answer_count > NET_ANSWERS / 2)
			net->answer_count = 0;
	}
	net->answer_count = 0;
}

/* The owners, 0 to 2, have each had no room for one provider of three. Each provider is on a write
 * quorum, so each server must tell all three. */
static void full_owners_tell_all_together(void **state)
{
	static const uint8_t hash[] = {0xde, 0xad, 0xbe, 0xef};
	struct table_key key = table_key_of((struct span){hash, sizeof(hash)});
	struct net *net = *state;

	for (unsigned i = 0; i < 3; i++) {
		struct node *n = &net->nodes[i];
		uint64_t now_ms = net_now(net, i).mono_us / 1000;
		struct record r = {
			.ip = ip_from_v4((uint8_t[]){192, 0, 2, (uint8_t)(1 + i)}),
			.version = 1 << 20,
			.expiry_ms = now_ms + 60000,
		};
		n->policy.limits.max_records = 2;
		server_set_policy(n->server, &n->policy);
		net_put(net, i, NET_HASH, 1 + (i + 1) % 3, r.version, 60000);
		net_put(net, i, NET_HASH, 1 + (i + 2) % 3, r.version, 60000);
		assert_int_equal(lane_apply(n->lane, &key, &r, now_ms), DHT_EFULL);
	}
	for (unsigned i = 0; i < net->count; i++) {
		net->answer_count = 0;
		get_at(net, i, 0xdeadbeef);
		net_run_until(net, 1);
		assert_int_equal(net->answers[0].len, MSG_HEADER_LEN + 3 * 16);
		net_send(net, i, NET_CLIENT, "10 0014" TXID "0000 00000000 01 04" NET_HASH);
		net_run_until(net, 2);
		const uint8_t *total = net->answers[1].bytes + MSG_HEADER_LEN + MSG_TXID_LEN + 1;
		assert_int_equal(load_be32(total), 3);
	}
	net->answer_count = 0;
}

/* Two owners have acknowledged a record that the third had no room for. Without confirm_misses,
 * nobody would check the third one's 'nobody'. */
static void a_full_owner_does_not_deny_alone(void **state)
{
	for (unsigned full = 0; full < 3; full++) {
		assert_int_equal(net_setup(state), 0);
		struct net *net = *state;
		net->confirm = false;
		net_publish(net);
		for (unsigned i = 1; i < 3; i++)
			net_put(net, (full + i) % 3, NET_HASH, 7, 1 << 20, 60000);
		for (uint32_t p = 0; p < TABLE_PARTITIONS; p++)
			partition_state_set_overflowed(server_parts(net->nodes[full].server), p);
		/* The full owner comes last, as it keeps what it is told then. */
		for (unsigned i = 0; i < 2; i++) {
			get_at(net, i ? full : ASKED, 0xdeadbeef);
			net_run_until(net, 1);
			assert_int_equal(net->answers[0].len, MSG_HEADER_LEN + 16);
			net->answer_count = 0;
		}
		assert_int_equal(net_teardown(state), 0);
	}
}

/* A full owner with more providers than fit the answer gives a random sample, and asks nobody. */
static void a_full_owner_gives_a_full_sample(void **state)
{
	struct net *net = *state;

	for (unsigned i = 0; i < 3; i++) {
		for (unsigned n = 1; n <= 200; n++)
			net_put(net, i, NET_HASH, n, 1 << 20, 60000);
		for (uint32_t p = 0; p < TABLE_PARTITIONS; p++)
			partition_state_set_overflowed(server_parts(net->nodes[i].server), p);
	}
	get_at(net, 0, 0xdeadbeef);
	assert_int_equal(net->answer_count, 1);
	get_at(net, ASKED, 0xdeadbeef);
	net_run_until(net, 2);
	assert_int_equal(net->answers[1].len, net->answers[0].len);
	assert_int_equal(net_stat(net, ASKED, STATS_CLUSTER_FETCHES_SENT), 1);
	net->answer_count = 0;
}

static void a_full_and_busy_owner_tells_what_it_has(void **state)
{
	struct net *net = *state;

	net_put(net, 0, NET_HASH, 7, 1 << 20, 60000);
	for (uint32_t p = 0; p < TABLE_PARTITIONS; p++)
		partition_state_set_overflowed(server_parts(net->nodes[0].server), p);
	cut_off(net, 0, true);
	for (unsigned i = 0; i < OPS_MAX; i++)
		get_at(net, 0, i);
	assert_int_equal(net->answer_count, 0);
	net_send(net, 0, NET_CLIENT, "10 0014" TXID "0000 00000000 01 04" NET_HASH);
	net_expect(net, "11 0029" TXID "00 00000001 00000000 0001" IP_7 "0000 0000003c");
}

/* Sends owner 0 a LOOKUP of the hashes 0 to 29. */
static void look_up_thirty(struct net *net)
{
	char hex[1024];
	int n = snprintf(hex, sizeof(hex), "10 %04x" TXID "0000 00000000 1e", 15 + 30 * 5);

	for (unsigned i = 0; i < 30; i++)
		n += snprintf(hex + n, sizeof(hex) - (size_t)n, "04%08x", i);
	net_send(net, 0, NET_CLIENT, hex);
	net_run(net, 100);
}

static void many_misses_take_one_fetch(void **state)
{
	struct net *net = *state;

	look_up_thirty(net);
	assert_int_equal(net_stat(net, 0, STATS_MISSES), 30);
	assert_int_equal(net_stat(net, 0, STATS_CLUSTER_FETCHES_SENT), 1);
}

/* The other owners have more of four hashes than the short pages hold. */
static void a_wrong_miss_among_many_is_found(void **state)
{
	struct net *net = *state;
	struct section s;

	for (unsigned i = 0; i < 4 * 40; i++) {
		char hash[9];
		snprintf(hash, sizeof(hash), "%08x", 26 + i % 4);
		net_put(net, 1, hash, 1 + i / 4, UINT64_C(1) << 20, 60000);
		net_put(net, 2, hash, 1 + i / 4, UINT64_C(1) << 20, 60000);
	}
	look_up_thirty(net);
	assert_int_equal(net_stat(net, 0, STATS_HITS), 4);
	assert_int_equal(net_stat(net, 0, STATS_CLUSTER_FETCHES_SENT), 1);
	for (size_t a = 0; a < net->answer_count; a++) {
		struct span rest = net_answer(net, a).providers.sections;
		while (section_next(&rest, &s)) {
			if (s.index < 26)
				continue;
			assert_int_equal(s.total, 40);
			assert_in_range(s.providers.len / MSG_PROVIDER_LEN, 4, 39);
			assert_int_not_equal(s.next, 0);
		}
	}
	net->answer_count = 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, net_setup, net_teardown)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(when_all_ops_are_taken),
		cmocka_unit_test(when_all_legs_are_taken),
		cmocka_unit_test(no_leg_is_left_to_confirm_with),
		TEST(what_lingers_makes_room),
		TEST(legs_share_datagrams),
		TEST(what_was_acknowledged_holds),
		TEST(views_change_all_the_time),
		TEST(full_owners_tell_all_together),
		cmocka_unit_test(a_full_owner_does_not_deny_alone),
		TEST(a_full_owner_gives_a_full_sample),
		TEST(a_full_and_busy_owner_tells_what_it_has),
		TEST(many_misses_take_one_fetch),
		TEST(a_wrong_miss_among_many_is_found),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
