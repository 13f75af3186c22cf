/* SPDX-License-Identifier: BSD-2-Clause */
/* Counts of seeders and leechers, who is told to whom, and sources with many peers. */
#include "base/err.h"

#include "table_crowd.h"

#define NOW     (EPOCH + 1000)
#define LATE    (NOW + 1000000)
#define SEEDER  16
#define LEECHER 20
#define PUBLIC  0xc6120000 /* 198.18.0.0 */

static int merge(struct crowd *c, struct record r, uint16_t port, enum table_origin origin)
{
	r.port = port;
	return table_merge(c->table, &c->key, &r, origin, NOW);
}

static void add(struct crowd *c, uint32_t ip, uint16_t port)
{
	assert_true(merge(c, rig_record(ip, false, SEEDER, LATE), port, TABLE_CLIENT) > 0);
}

/* Peers come, complete, leave and expire, and the table is swept now and then. */
static void counts_are_exact_whatever_happens(void **state)
{
	enum { PEERS = 4000 };
	static struct record model[PEERS];
	struct crowd *c = *state;
	uint64_t now_ms = NOW;

	for (uint64_t step = 1; step <= 40000; step++) {
		static const uint64_t kinds[] = {0, 0, 4, 4, 4, 1, 5};
		uint32_t i = rng_below(&c->rng, step < 500 ? 20 : PEERS);
		uint64_t end_ms = now_ms + 100 * (1 + rng_below(&c->rng, 200));
		model[i] = rig_record(
			i, i % 3 == 0, step << 3 | kinds[step % countof(kinds)], end_ms);
		assert_true(table_merge(c->table, &c->key, &model[i], TABLE_CLIENT, now_ms) >= 0);
		now_ms += step % 50 == 0 ? 100 : 0;
		if (step % 1000 == 0)
			rig_sweep(c->table, now_ms);
		if (step % 17 != 0)
			continue;
		struct table_swarm told = {}, right = {};
		for (i = 0; i < PEERS; i++) {
			if (model[i].expiry_ms <= now_ms || version_is_withdrawal(model[i].version))
				continue;
			right.total++;
			right.leechers += version_is_leecher(model[i].version);
		}
		table_swarm(c->table, &c->key, &c->rng, 0, NULL, &told, now_ms);
		assert_int_equal(told.total, right.total);
		assert_int_equal(told.leechers, right.leechers);
	}
}

static void each_of_50000_is_named_about_equally_often(void **state)
{
	enum { PEERS = 50000, MEAN = 100 };
	static uint16_t named[PEERS];
	struct crowd *c = *state;
	uint8_t peers[50 * 6];

	for (uint32_t i = 0; i < PEERS; i++)
		add(c, PUBLIC + i, 1);
	for (int i = 0; i < PEERS / 50 * MEAN; i++) {
		struct table_swarm s = {.v4 = true, .scope = IP_SCOPE_PUBLIC};
		assert_int_equal(table_swarm(c->table, &c->key, &c->rng, 50, peers, &s, NOW), 50);
		for (size_t k = 0; k < 50; k++)
			named[load_be32(peers + 6 * k) - PUBLIC]++;
	}
	for (uint32_t i = 0; i < PEERS; i++) /* six sigmas */
		assert_in_range(named[i], MEAN - 60, MEAN + 60);
}

static size_t count_for(struct crowd *c, bool v4, enum ip_scope scope)
{
	struct table_swarm s = {.v4 = v4, .scope = (uint8_t)scope};
	uint8_t peers[50 * 18];

	return table_swarm(c->table, &c->key, &c->rng, 50, peers, &s, NOW);
}

static void a_client_gets_only_peers_that_it_can_reach(void **state)
{
	static const char *const addresses[] = {"127.0.0.2", "::1", /* private: */ "10.0.0.1",
		"172.16.0.1", "172.31.255.1", "192.168.0.1", "100.64.0.1", "100.127.0.1",
		"169.254.0.1", "fc00::1", "fd12::1", "fe80::1", /* public: */ "11.0.0.1",
		"172.32.0.1", "192.169.0.1", "100.128.0.1", "2001:db8::1"};
	struct crowd *c = *state;

	for (size_t i = 0; i < countof(addresses); i++) {
		struct record r = {.version = SEEDER, .expiry_ms = LATE};
		assert_int_equal(ip_parse(addresses[i], &r.ip), 0);
		assert_true(merge(c, r, 1, TABLE_CLIENT) > 0);
	}
	assert_int_equal(count_for(c, true, IP_SCOPE_HOST), 12);
	assert_int_equal(count_for(c, true, IP_SCOPE_PRIVATE), 11);
	assert_int_equal(count_for(c, false, IP_SCOPE_HOST), 5);
	assert_int_equal(count_for(c, false, IP_SCOPE_PRIVATE), 4);
	assert_int_equal(count_for(c, false, IP_SCOPE_PUBLIC), 1);
	for (uint32_t i = 0; i < 5000; i++)
		add(c, 0x0a010000 + i, 1);
	for (int i = 0; i < 20; i++)
		assert_int_equal(count_for(c, true, IP_SCOPE_PUBLIC), 4);
}

/* How many of 3000 peers of one source the table takes. Over IPv6 each has another address. */
static uint32_t flood(struct crowd *c, bool v6, enum table_origin origin)
{
	uint32_t taken = 0;

	table_set_limits(c->table, &(struct table_limits){.max_peers_per_source = 100});
	for (uint16_t i = 1; i <= 3000; i++) {
		int change = merge(c, rig_record(v6 ? i : 7, v6, LEECHER, LATE), i, origin);
		assert_true(change >= 0 || change == DHT_EFULL);
		taken += change >= 0;
	}
	return taken;
}

static void a_source_has_a_limit(void **state)
{
	struct crowd *c = *state;

	for (uint32_t i = 0; i < 20; i++)
		add(c, PUBLIC + i, 1);
	assert_int_equal(flood(c, false, TABLE_PEER), 100);
	assert_int_equal(flood(c, true, TABLE_PEER), 100);
	/* Others still come, its own can change, and one that leaves makes room. */
	assert_true(merge(c, rig_record(8, false, SEEDER, LATE), 1, TABLE_PEER) > 0);
	assert_true(merge(c, rig_record(7, false, 32, LATE), 1, TABLE_PEER) > 0);
	assert_true(merge(c, rig_record(7, false, 33, LATE), 2, TABLE_PEER) > 0);
	assert_true(merge(c, rig_record(7, false, 32, LATE), 5000, TABLE_PEER) > 0);
	assert_int_equal(merge(c, rig_record(7, false, 40, LATE), 2, TABLE_PEER), DHT_EFULL);
	assert_int_equal(flood(c, true, TABLE_COPY), 3000);
}

static void in_a_large_torrent_a_source_has_a_small_share(void **state)
{
	struct crowd *c = *state;

	for (uint32_t i = 0; i < 10000; i++)
		add(c, PUBLIC + i, 1);
	assert_in_range(flood(c, false, TABLE_PEER), 100, 10000 / 12);
}

/* How many of 20 single peers are in 100 choices of 50, in all. */
static uint32_t singles_named(struct crowd *c, const struct prefix *trusted)
{
	uint32_t singles = 0;
	uint8_t peers[50 * 6];

	for (int i = 0; i < 100; i++) {
		struct table_swarm s = {.v4 = true, .trusted = trusted, .trusted_count = !!trusted};
		assert_int_equal(table_swarm(c->table, &c->key, &c->rng, 50, peers, &s, NOW), 50);
		for (size_t k = 0; k < 50; k++)
			singles += load_be32(peers + 6 * k) >= PUBLIC;
	}
	return singles;
}

static void crowds_do_not_push_others_out_of_a_choice(void **state)
{
	struct crowd *c = *state;
	struct prefix trusted;

	for (uint32_t i = 0; i < 20; i++)
		add(c, PUBLIC + i, 1);
	for (uint16_t port = 1; port <= 750; port++)
		add(c, 0x0b000001 + port % 3, port);
	assert_int_equal(singles_named(c, NULL), 20 * 100);
	assert_int_equal(prefix_parse("11.0.0.0/8", &trusted), 0);
	assert_in_range(singles_named(c, &trusted), 30, 300);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, crowd_setup, crowd_teardown)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(counts_are_exact_whatever_happens),
		TEST(each_of_50000_is_named_about_equally_often),
		TEST(a_client_gets_only_peers_that_it_can_reach),
		TEST(a_source_has_a_limit),
		TEST(in_a_large_torrent_a_source_has_a_small_share),
		TEST(crowds_do_not_push_others_out_of_a_choice),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
