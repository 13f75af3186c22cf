/* SPDX-License-Identifier: BSD-2-Clause */
/* Many providers of one hash: samples must be fair, and pages complete. */
#include "table_crowd.h"

#include <math.h>

#define NOW  (EPOCH + 1000)
#define SOON (NOW + 1000)
#define LATE (NOW + 1000000)

static void add(struct crowd *c, uint32_t i, bool v6, uint64_t version, uint64_t expiry_ms)
{
	struct record r = rig_record(i, v6, version, expiry_ms);

	assert_true(table_merge(c->table, &c->key, &r, true, NOW) > 0);
}

/* Counts how often each of n providers is in many samples of max, and checks that this is as even
 * as chance allows. The statistic is chi-square, scaled for draws without repetition. With so many
 * degrees of freedom it is about normal; one seed in three million exceeds five sigmas. */
static void assert_fair(struct crowd *c, uint32_t n, size_t max, int samples, uint64_t now_ms)
{
	uint32_t *hits = calloc(n, sizeof(*hits)), total;
	struct record *out = calloc(max, sizeof(*out));
	double expected = (double)samples * (double)max / n, sum = 0;

	assert_true(hits && out);
	for (int i = 0; i < samples; i++) {
		assert_int_equal(
			table_sample(c->table, &c->key, &c->rng, max, out, &total, now_ms), max);
		assert_int_equal(total, n);
		for (size_t j = 0; j < max; j++)
			hits[rig_ip_number(&out[j].ip)]++;
	}
	for (uint32_t i = 0; i < n; i++)
		sum += (hits[i] - expected) * (hits[i] - expected) / expected;
	sum /= 1 - (double)max / n;
	double sigmas = (sum - (n - 1)) / sqrt(2.0 * (n - 1));
	printf("%u providers, %zu in a sample: %+.2f sigmas\n", n, max, sigmas);
	assert_true(fabs(sigmas) < 5);
	free(hits);
	free(out);
}

static void a_sample_of_50000_is_fair(void **state)
{
	struct crowd *c = *state;

	for (uint32_t i = 0; i < 50000; i++)
		add(c, i, false, 10, LATE);
	assert_fair(c, 50000, 76, 20000, NOW);
}

static void a_sample_of_both_families_is_fair(void **state)
{
	struct crowd *c = *state;

	for (uint32_t i = 0; i < 3000; i++)
		add(c, i, i < 500, 10, LATE);
	assert_fair(c, 3000, 76, 20000, NOW);
}

/* Two thirds of the slots have expired or withdrawn providers, which must not be in a sample. */
static void a_sample_among_the_dead_is_fair(void **state)
{
	struct crowd *c = *state;

	for (uint32_t i = 0; i < 9000; i++) {
		if (i % 3 == 0)
			add(c, i / 3, i % 2, 10, LATE);
		else
			add(c, 100000 + i, i % 2, i % 3 == 1 ? 11 : 10, i % 3 == 1 ? LATE : SOON);
	}
	assert_fair(c, 3000, 76, 10000, SOON + 100);
}

/* So few providers are alive that picking slots at random is given up. */
static void a_sample_of_the_last_few_is_fair(void **state)
{
	struct crowd *c = *state;

	for (uint32_t i = 0; i < 400; i++)
		add(c, i, i % 2, 10, LATE);
	for (uint32_t i = 0; i < 40000; i++)
		add(c, 100000 + i, i % 2, 11, LATE);
	assert_fair(c, 400, 76, 5000, NOW);
}

static void a_sample_of_nearly_all_is_fair(void **state)
{
	struct crowd *c = *state;

	for (uint32_t i = 0; i < 100; i++)
		add(c, i, i % 4 == 0, 10, LATE);
	assert_fair(c, 100, 76, 20000, NOW);
	assert_fair(c, 100, 99, 20000, NOW);
	assert_fair(c, 100, 1, 100000, NOW);
}

static void a_large_sample_is_fair(void **state)
{
	struct crowd *c = *state;

	for (uint32_t i = 0; i < 5000; i++)
		add(c, i, i % 4 == 0, 10, LATE);
	assert_fair(c, 5000, 1000, 2000, NOW);
}

/* Providers 1 to 300 have IPv4 addresses; the even ones are leechers. There are others among them,
 * which must not come: dead ones, one without a port, and those with IPv6 addresses. */
static void fill_swarm(struct crowd *c)
{
	struct record no_port = rig_record(999, false, 20, LATE);

	for (uint32_t i = 1; i <= 300; i++) {
		add(c, i, false, i % 2 ? 16 : 20, LATE);
		add(c, 1000 + i, false, 20, SOON);
		add(c, 2000 + i, false, 17, LATE);
		if (i <= 10)
			add(c, i, true, 20, LATE);
	}
	no_port.port = 0;
	assert_true(table_merge(c->table, &c->key, &no_port, true, NOW) > 0);
}

#define PEER 6 /* bytes of an address and a port */

/* Provider 1 asks. In so many samples, each of the others comes as often as chance allows. */
static void assert_fair_swarm(struct crowd *c, bool leechers_only, size_t max)
{
	constexpr int SAMPLES = 20000;
	struct record asker = rig_record(1, false, 0, 0);
	uint8_t peers[300 * PEER];
	uint32_t hits[301] = {}, usable = leechers_only ? 150 : 299;
	double chance = (double)max / usable;

	for (int i = 0; i < SAMPLES; i++) {
		struct table_swarm s = {.ip = asker.ip,
			.port = asker.port,
			.v4 = true,
			.leechers_only = leechers_only};
		assert_int_equal(
			table_swarm(c->table, &c->key, &c->rng, max, peers, &s, SOON + 100), max);
		assert_int_equal(s.total, 311);
		assert_int_equal(s.leechers, 161);
		for (size_t j = 0; j < max; j++) {
			struct ip ip = ip_from_v4(peers + PEER * j);
			assert_in_range(rig_ip_number(&ip), 2, 300);
			assert_int_equal(load_be16(peers + PEER * j + 4), asker.port);
			hits[rig_ip_number(&ip)]++;
		}
	}
	for (uint32_t i = 2; i <= 300; i++) {
		double expected = leechers_only && i % 2 ? 0 : SAMPLES * chance;
		/* A provider behind one that is left out comes a little more often. */
		assert_true(fabs(hits[i] - expected) <=
			    expected * 2 / (double)max + 6 * sqrt(expected * (1 - chance)));
	}
}

static void a_swarm_is_fair(void **state)
{
	struct crowd *c = *state;

	fill_swarm(c);
	assert_fair_swarm(c, false, 50);
	assert_fair_swarm(c, true, 50);
	assert_fair_swarm(c, true, 10);
}

/* Asks for up to max peers for a client at another address. Checks that no peer comes twice, and
 * that all are alive: below alive. */
static size_t ask_swarm(
	struct crowd *c, bool leechers_only, size_t max, uint32_t alive, struct table_swarm *s)
{
	uint8_t peers[300 * PEER];
	bool seen[300] = {false};

	*s = (struct table_swarm){.v4 = true, .leechers_only = leechers_only};
	size_t n = table_swarm(c->table, &c->key, &c->rng, max, peers, s, SOON + 100);
	for (size_t i = 0; i < n; i++) {
		struct ip ip = ip_from_v4(peers + PEER * i);
		uint32_t peer = rig_ip_number(&ip);
		assert_in_range(peer, 0, alive - 1);
		assert_false(seen[peer]);
		seen[peer] = true;
	}
	return n;
}

/* Of 300 peers 30 are leechers. Many more have left or have just expired. */
static void assert_found_among(struct crowd *c, uint32_t left, uint32_t expired)
{
	struct table_swarm s;

	for (uint32_t i = 0; i < 300; i++)
		add(c, i, false, i < 30 ? 20 : 16, LATE);
	for (uint32_t i = 0; i < left; i++)
		add(c, 1000 + i, false, 17, LATE);
	for (uint32_t i = 0; i < expired; i++)
		add(c, 100000 + i, false, 20, SOON);
	for (int i = 0; i < 200; i++) {
		assert_int_equal(ask_swarm(c, false, 200, 300, &s), 200);
		assert_int_equal(ask_swarm(c, true, 200, 30, &s), 30);
		assert_int_equal(ask_swarm(c, false, 0, 300, &s), 0);
		assert_int_equal(s.total, 300);
		assert_int_equal(s.leechers, 30);
	}
}

static void peers_are_found_among_6000_that_left(void **state)
{
	assert_found_among(*state, 6000, 0);
}

static void peers_are_found_among_6000_that_expired(void **state)
{
	assert_found_among(*state, 0, 6000);
}

static void peers_are_found_among_300000_that_left(void **state)
{
	assert_found_among(*state, 300000, 0);
}

/* A seeder of a large torrent gets its few leechers. */
static void leechers_are_found_among_seeders(void **state)
{
	struct crowd *c = *state;
	struct table_swarm s;

	for (uint32_t i = 0; i < 5000; i++)
		add(c, i, false, i < 30 ? 20 : 16, LATE);
	for (int i = 0; i < 200; i++)
		assert_int_equal(ask_swarm(c, true, 50, 30, &s), 30);
}

/* Each of the 30 ordered pairs of 6 providers must come equally often. */
static void every_pair_in_every_order_comes_alike_often(void **state)
{
	constexpr int ROUNDS = 60000;
	struct crowd *c = *state;
	int seen[6][6] = {};
	uint32_t total;
	double sum = 0, expected = ROUNDS / 30.0;

	for (uint32_t i = 0; i < 6; i++)
		add(c, i, i % 2, 10, LATE);
	for (int i = 0; i < ROUNDS; i++) {
		struct record out[2];
		assert_int_equal(table_sample(c->table, &c->key, &c->rng, 2, out, &total, NOW), 2);
		seen[rig_ip_number(&out[0].ip)][rig_ip_number(&out[1].ip)]++;
	}
	for (int i = 0; i < 6; i++) {
		assert_int_equal(seen[i][i], 0);
		for (int j = 0; j < 6; j++)
			if (i != j)
				sum += (seen[i][j] - expected) * (seen[i][j] - expected) / expected;
	}
	assert_true(sum < 29 + 5 * sqrt(2 * 29.0));
}

static void all_are_given_when_there_is_room_for_all(void **state)
{
	struct crowd *c = *state;
	struct record out[60];
	uint32_t total, first[50] = {};

	for (uint32_t i = 0; i < 50; i++)
		add(c, i, i % 2, 10, LATE);
	for (int round = 0; round < 2000; round++) {
		uint64_t seen = 0;
		assert_int_equal(
			table_sample(c->table, &c->key, &c->rng, 60, out, &total, NOW), 50);
		first[rig_ip_number(&out[0].ip)]++;
		for (int i = 0; i < 50; i++)
			seen |= UINT64_C(1) << rig_ip_number(&out[i].ip);
		assert_int_equal(seen, (UINT64_C(1) << 50) - 1);
	}
	for (int i = 0; i < 50; i++)
		assert_in_range(first[i], 5, 100);
	assert_int_equal(table_sample(c->table, &c->key, &c->rng, 0, out, &total, NOW), 0);
	assert_int_equal(total, 50);
}

#define STEADY 50000

/* Between two pages many providers come and go, enough to split and merge buckets. */
static void others_come_and_go(struct crowd *c, uint64_t *now_ms)
{
	for (int i = 0; i < 300; i++) {
		uint32_t n = STEADY + rng_below(&c->rng, 60000);
		struct record r = rig_record(n, n % 3 == 0, 2 * *now_ms + rng_below(&c->rng, 2),
			*now_ms + 100 + rng_below(&c->rng, 20000));
		table_merge(c->table, &c->key, &r, false, *now_ms);
	}
	*now_ms += 50;
	rig_sweep(c->table, *now_ms);
}

static void who_stays_is_seen_once_whoever_comes_and_goes(void **state)
{
	struct crowd *c = *state;
	uint8_t *seen = calloc(STEADY, 1);
	uint64_t now_ms = NOW;
	uint32_t cursor = 0, total, pages = 0;

	assert_non_null(seen);
	for (uint32_t i = 0; i < STEADY; i++)
		add(c, i, i % 3 == 0, 10, LATE);
	for (int i = 0; i < 200; i++)
		others_come_and_go(c, &now_ms);
	do {
		struct record out[60];
		size_t n = table_page(
			c->table, &c->key, cursor, countof(out), out, &cursor, &total, now_ms);
		assert_true(n >= 50 || cursor == 0);
		for (size_t i = 0; i < n; i++)
			if (rig_ip_number(&out[i].ip) < STEADY)
				seen[rig_ip_number(&out[i].ip)]++;
		others_come_and_go(c, &now_ms);
		pages++;
	} while (cursor);
	for (uint32_t i = 0; i < STEADY; i++)
		assert_int_equal(seen[i], 1);
	printf("%u pages, %u alive at the end\n", pages, total);
	free(seen);
}

/* Two servers got the same providers in a different order. Their pages must be the same. */
static void pages_are_alike_on_every_server(void **state)
{
	[[gnu::nonstring]] static const uint8_t another_secret[16] = "another server's";
	struct table_limits limits = {};
	struct crowd *c = *state, other = *c;
	struct record a[60], b[60];
	uint32_t cursor = 0, next_a, next_b, total;

	other.table = table_new(&limits, another_secret, EPOCH);
	for (uint32_t i = 0; i < 2000; i++) {
		add(c, i, i % 2, 10, LATE);
		add(&other, 1999 - i, (1999 - i) % 2, 10, LATE);
	}
	do {
		size_t n = table_page(c->table, &c->key, cursor, 60, a, &next_a, &total, NOW);
		assert_int_equal(
			table_page(other.table, &c->key, cursor, 60, b, &next_b, &total, NOW), n);
		for (size_t i = 0; i < n; i++)
			assert_true(ip_equal(&a[i].ip, &b[i].ip));
		assert_int_equal(next_a, next_b);
		cursor = next_a;
	} while (cursor);
	table_free(other.table);
}

/* A few live providers among many tombstones are found on one page. */
static void pages_skip_tombstones(void **state)
{
	struct crowd *c = *state;
	struct record out[60];
	uint32_t cursor, total;

	for (uint32_t i = 0; i < 60000; i++)
		add(c, i, false, 10, LATE);
	for (uint32_t i = 0; i < 60000; i++)
		if (i % 20000 != 7)
			add(c, i, false, 11, LATE);
	assert_int_equal(table_page(c->table, &c->key, 0, 60, out, &cursor, &total, NOW), 3);
	assert_int_equal(total, 3);
	assert_int_equal(cursor, 0);
	for (size_t i = 0; i < 3; i++)
		assert_int_equal(rig_ip_number(&out[i].ip) % 20000, 7);
	/* With no live provider at all, the table knows this without looking. */
	for (uint32_t i = 7; i < 60000; i += 20000)
		add(c, i, false, 11, LATE);
	assert_int_equal(table_page(c->table, &c->key, 0, 60, out, &cursor, &total, NOW), 0);
	assert_int_equal(cursor, 0);
}

static void a_lone_provider_is_paged_like_a_set(void **state)
{
	struct crowd *c = *state;
	struct record out[2];
	uint32_t next, total;

	add(c, 1, false, 10, LATE);
	assert_int_equal(table_page(c->table, &c->key, 0, 2, out, &next, &total, NOW), 1);
	assert_int_equal(next, 0);
	assert_int_equal(table_page(c->table, &c->key, 0x7fffffff, 2, out, &next, &total, NOW), 0);
	assert_int_equal(table_page(c->table, &c->key, 0x80000000, 2, out, &next, &total, NOW), 0);
	assert_int_equal(next, 0);
	assert_int_equal(total, 1);
}

/* A client may send any cursor. */
static void any_cursor_is_harmless(void **state)
{
	struct crowd *c = *state;
	struct record out[60];
	uint32_t next, total;

	for (uint32_t i = 0; i < 3000; i++)
		add(c, i, i % 2, 10, LATE);
	for (int i = 0; i < 10000; i++) {
		uint32_t cursor = (uint32_t)rng_u64(&c->rng);
		table_page(c->table, &c->key, cursor, 1 + rng_below(&c->rng, 60), out, &next,
			&total, NOW);
		assert_true(next == 0 || next > cursor);
	}
	assert_int_equal(table_page(c->table, &c->key, UINT32_MAX, 60, out, &next, &total, NOW), 0);
	assert_int_equal(next, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, crowd_setup, crowd_teardown)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(a_sample_of_50000_is_fair),
		TEST(a_sample_of_both_families_is_fair),
		TEST(a_sample_among_the_dead_is_fair),
		TEST(a_sample_of_the_last_few_is_fair),
		TEST(a_sample_of_nearly_all_is_fair),
		TEST(a_large_sample_is_fair),
		TEST(a_swarm_is_fair),
		TEST(peers_are_found_among_6000_that_left),
		TEST(peers_are_found_among_6000_that_expired),
		TEST(peers_are_found_among_300000_that_left),
		TEST(leechers_are_found_among_seeders),
		TEST(every_pair_in_every_order_comes_alike_often),
		TEST(all_are_given_when_there_is_room_for_all),
		TEST(who_stays_is_seen_once_whoever_comes_and_goes),
		TEST(pages_are_alike_on_every_server),
		TEST(pages_skip_tombstones),
		TEST(a_lone_provider_is_paged_like_a_set),
		TEST(any_cursor_is_harmless),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
