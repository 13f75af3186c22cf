/* SPDX-License-Identifier: BSD-2-Clause */
/* What the table refuses, what it never refuses, and that it gives its memory back. */
#include "table_rig.h"

#include <stdlib.h>

#include "unit/test_seed.h"
#include "base/err.h"

#define NOW  (EPOCH + 1000)
#define SOON (NOW + 10000)
#define LATE (NOW + 1000000)

static struct table_key key_of(uint32_t hash_number, uint8_t hash[static 64])
{
	static const size_t lengths[] = {20, 32, 64, 7};
	size_t len = lengths[hash_number % countof(lengths)];

	rig_hash(hash_number, len, hash);
	return rig_key(hash, len);
}

static bool has(struct table *t, uint32_t hash_number, uint32_t provider)
{
	uint8_t hash[64];
	struct table_key key = key_of(hash_number, hash);
	struct record r = rig_record(provider, provider & 1, 0, 0);

	return table_find(t, &key, &r.ip, r.port, NOW, &r);
}

static int put(struct table *t, uint32_t hash_number, uint32_t provider, uint64_t version,
	uint64_t expiry_ms)
{
	uint8_t hash[64];
	struct table_key key = key_of(hash_number, hash);
	struct record r = rig_record(provider, provider & 1, version, expiry_ms);
	return table_merge(t, &key, &r, false, NOW);
}

static void done(struct table *t)
{
	table_check(t);
	table_free(t);
}

static int restore(
	struct table *t, struct table_filling *f, uint32_t hash_number, uint32_t provider)
{
	uint8_t hash[64];
	struct table_key key = key_of(hash_number, hash);
	struct record r = rig_record(provider, provider & 1, 40, SOON);

	return table_fill(t, f, &key, &r, NOW);
}

/* Several threads fill a table. No thread may reserve so much that another one cannot reach the
 * limit. */
static void filling_reaches_its_limit(void **)
{
	struct table *t = rig_table(700, 0, 0);
	struct table_filling f[2] = {};

	for (uint32_t i = 0; i < 700; i++)
		assert_int_equal(restore(t, &f[i % 100 == 0], i / 3, i), TABLE_APPEARED);
	assert_int_equal(restore(t, &f[0], 0, 1000), DHT_EFULL);
	assert_int_equal(restore(t, &f[1], 1000, 1000), DHT_EFULL);
	for (int i = 0; i < 2; i++)
		table_fill_end(t, &f[i]);
	assert_int_equal(table_usage(t).records, 700);
	assert_int_equal(restore(t, &f[1], 0, 1000), DHT_EFULL);
	done(t);
}

static void filling_counts_what_is_there(void **)
{
	struct table *t = rig_table(0, 0, 0);
	struct table_filling f[2] = {{.expected = 5}};

	for (uint32_t i = 0; i < 2000; i++)
		assert_int_equal(restore(t, &f[i % 7 == 0], i / 3, i), TABLE_APPEARED);
	assert_int_equal(restore(t, &f[0], 0, 0), TABLE_UNCHANGED);
	assert_int_equal(put(t, 1000, 1, 40, SOON), TABLE_APPEARED);
	assert_true(table_usage(t).records >= 2001);
	for (int i = 0; i < 2; i++)
		table_fill_end(t, &f[i]);
	assert_int_equal(table_usage(t).records, 2001);
	assert_int_equal(table_usage(t).hashes, 2000 / 3 + 2);
	done(t);
}

static void new_records_stop_at_their_limit(void **)
{
	struct table *t = rig_table(100, 0, 0);

	for (uint32_t i = 0; i < 100; i++)
		assert_int_equal(put(t, i / 3, i, 40, SOON), TABLE_APPEARED);
	assert_int_equal(put(t, 0, 200, 40, SOON), DHT_EFULL);
	assert_int_equal(put(t, 100, 200, 40, SOON), DHT_EFULL);
	assert_int_equal(put(t, 101, 300, 41, SOON), TABLE_BURIED);
	table_check(t);
	for (uint32_t i = 0; i < 100; i++) {
		assert_int_equal(put(t, i / 3, i, 80, SOON), TABLE_REFRESHED);
		if (i % 2)
			assert_int_equal(put(t, i / 3, i, 81, SOON), TABLE_WITHDRAWN);
	}
	assert_int_equal(table_usage(t).records, 50);
	assert_int_equal(table_usage(t).tombstones, 51);
	for (uint32_t i = 0; i < 50; i++)
		assert_int_equal(put(t, 100, 200 + i, 40, SOON), TABLE_APPEARED);
	assert_int_equal(put(t, 100, 250, 40, SOON), DHT_EFULL);
	/* A withdrawn provider that comes back counts as new. */
	assert_int_equal(put(t, 0, 1, 120, SOON), DHT_EFULL);
	assert_false(has(t, 0, 1));
	rig_sweep(t, SOON + 1000);
	assert_int_equal(put(t, 100, 200, 40, LATE), TABLE_APPEARED);
	done(t);
}

/* For much longer than the limit, one provider goes and another one comes. */
static void who_is_withdrawn_makes_room(void **)
{
	struct table *t = rig_table(100, 0, 100);

	for (uint32_t i = 0; i < 100; i++)
		assert_int_equal(put(t, 1, i, 40, SOON), TABLE_APPEARED);
	for (uint32_t i = 100; i < 20000; i++) {
		assert_int_equal(put(t, 1, i, 40, SOON), DHT_EFULL);
		assert_int_equal(put(t, 1, i - 100, 41, SOON), TABLE_WITHDRAWN);
		assert_int_equal(put(t, 1, i, 40, SOON), TABLE_APPEARED);
	}
	assert_int_equal(table_usage(t).records, 100);
	assert_int_equal(table_usage(t).tombstones, 19900);
	for (uint32_t i = 0; i < 20000; i++) {
		put(t, 1, i, 40, SOON);
		assert_int_equal(has(t, 1, i), i >= 19900);
	}
	done(t);
}

/* When memory allows about 10,000 records, there is room for 8193 tombstones beside them. */
static void tombstones_have_their_own_limit(void **)
{
	enum { OWN = (4 << 20) / 512 + 1, RECORDS = 50 };
	struct table *t = rig_table(RECORDS, 4 << 20, 0);
	uint8_t hash[64];
	struct table_key key = key_of(OWN, hash);
	struct record copy = rig_record(OWN, OWN & 1, 41, SOON);

	for (uint32_t i = 0; i < OWN; i++)
		assert_int_equal(put(t, i, i, 41, SOON), TABLE_BURIED);
	/* A withdrawal of an unknown record is refused, unless another server has it. */
	assert_int_equal(put(t, OWN, OWN, 41, SOON), DHT_EFULL);
	assert_int_equal(table_merge(t, &key, &copy, true, NOW), TABLE_BURIED);
	/* Records still come and go, far more often than there may be records. */
	for (uint32_t i = 0; i < 100 * RECORDS; i++) {
		assert_int_equal(put(t, i % RECORDS, OWN + i, 40, SOON), TABLE_APPEARED);
		if (i >= RECORDS - 1)
			assert_int_equal(put(t, (i + 1) % RECORDS, OWN + i + 1 - RECORDS, 41, NOW),
				TABLE_WITHDRAWN);
	}
	assert_int_equal(table_usage(t).records, RECORDS - 1);
	assert_int_equal(table_usage(t).tombstones, OWN + 1 + 99 * RECORDS + 1);
	assert_int_equal(put(t, 0, OWN, 40, SOON), TABLE_UNCHANGED);
	table_check(t);
	rig_sweep(t, SOON + 1000);
	assert_int_equal(table_usage(t).tombstones, 0);
	done(t);
}

/* The same within one hash. */
static void tombstones_of_a_hash_have_their_own_limit(void **)
{
	enum { OWN = 65535, PROVIDERS = 5 };
	struct table *t = rig_table(0, 0, PROVIDERS);

	for (uint32_t i = 0; i < OWN; i++)
		assert_int_equal(put(t, 1, i, 41, SOON), TABLE_BURIED);
	assert_int_equal(put(t, 1, OWN, 41, SOON), DHT_EFULL);
	assert_int_equal(put(t, 2, OWN, 41, SOON), TABLE_BURIED);
	for (uint32_t i = OWN; i < 3 * OWN; i++) {
		assert_int_equal(put(t, 1, i, 40, SOON), TABLE_APPEARED);
		assert_int_equal(put(t, 1, i, 41, SOON), TABLE_WITHDRAWN);
	}
	for (uint32_t i = 0; i < PROVIDERS; i++)
		assert_int_equal(put(t, 1, 3 * OWN + i, 40, SOON), TABLE_APPEARED);
	assert_int_equal(put(t, 1, 4 * OWN, 40, SOON), DHT_EFULL);
	done(t);
}

static void limits_can_move(void **)
{
	struct table_limits limits = {.max_records = 5};
	struct table *t = rig_table(10, 0, 0);

	for (uint32_t i = 0; i < 10; i++)
		assert_int_equal(put(t, i, i, 40, SOON), TABLE_APPEARED);
	table_set_limits(t, &limits);
	assert_int_equal(table_usage(t).records, 10);
	assert_int_equal(put(t, 3, 3, 80, SOON), TABLE_REFRESHED);
	assert_int_equal(put(t, 30, 3, 80, SOON), DHT_EFULL);
	limits.max_records = 11;
	table_set_limits(t, &limits);
	assert_int_equal(put(t, 30, 3, 80, SOON), TABLE_APPEARED);
	assert_int_equal(put(t, 31, 3, 80, SOON), DHT_EFULL);
	done(t);
}

static void providers_of_a_hash_stop_at_their_limit(void **)
{
	struct table *t = rig_table(0, 0, 500);

	for (uint32_t i = 0; i < 500; i++)
		assert_int_equal(put(t, 1, i, 40, SOON), TABLE_APPEARED);
	assert_int_equal(put(t, 1, 500, 40, SOON), DHT_EFULL);
	assert_int_equal(put(t, 1, 7, 41, SOON), TABLE_WITHDRAWN);
	assert_int_equal(put(t, 1, 500, 40, SOON), TABLE_APPEARED);
	assert_int_equal(put(t, 1, 501, 40, SOON), DHT_EFULL);
	assert_int_equal(put(t, 1, 7, 80, SOON), DHT_EFULL);
	assert_int_equal(put(t, 2, 500, 40, SOON), TABLE_APPEARED);
	assert_int_equal(put(t, 1, 8, 80, SOON), TABLE_REFRESHED);
	done(t);
}

/* Copies from other servers still come, but not without end. */
static void copies_have_a_higher_limit(void **)
{
	struct table *t = rig_table(0, 0, 500);
	uint8_t hash[64];
	struct table_key key = key_of(1, hash);

	for (uint32_t i = 0; i < 2001; i++) {
		struct record r = rig_record(i, i & 1, 40, SOON);
		assert_int_equal(table_merge(t, &key, &r, true, NOW),
			i < 2000 ? (int)TABLE_APPEARED : DHT_EFULL);
	}
	assert_int_equal(put(t, 1, 2001, 40, SOON), DHT_EFULL);
	assert_int_equal(put(t, 1, 8, 80, SOON), TABLE_REFRESHED);
	done(t);
}

/* Fills the memory with a mix of everything; returns how many records fitted. */
static uint32_t fill(struct table *t, uint64_t max_memory)
{
	uint32_t n = 0, refused = 0;

	for (uint32_t i = 0; refused < 1000; i++) {
		int change = put(t, i / 5 % 3 ? i : i / 1000, i, 40, SOON);
		assert_true(change == TABLE_APPEARED || change == DHT_EFULL);
		n += change == TABLE_APPEARED;
		refused += change == DHT_EFULL;
		assert_true(table_usage(t).memory <= max_memory);
	}
	return n;
}

static void memory_stops_at_its_limit_and_all_stays_changeable(void **)
{
	const uint32_t limit = (uint32_t)test_size(8, 16) << 20;
	struct table *t = rig_table(0, limit, 0);
	uint32_t n = fill(t, limit), changed = 0;

	table_check(t);
	assert_true(table_usage(t).memory > limit / 10 * 9);
	assert_int_equal(table_usage(t).records, n);
	for (uint32_t i = 0; i < n; i++) {
		uint32_t hash = i / 5 % 3 ? i : i / 1000;
		bool there = has(t, hash, i);
		int change = put(t, hash, i, 80, SOON);
		assert_true(there ? change == TABLE_REFRESHED
				  : change == TABLE_APPEARED || change == DHT_EFULL);
		changed += there;
	}
	for (uint32_t i = 0; i < n; i++)
		put(t, i / 5 % 3 ? i : i / 1000, i, 81, SOON);
	assert_true(changed > n / 10 * 9);
	assert_true(table_usage(t).tombstones >= changed);
	table_check(t);

	rig_sweep(t, SOON + 1000);
	assert_int_equal(table_usage(t).hashes, 0);
	assert_true(table_usage(t).memory <= MEMORY_KEPT);
	fill(t, limit);
	done(t);
}

static void memory_comes_back(void **)
{
	struct table *t = rig_table(0, 0, 0);

	for (int round = 0; round < test_size(1, 3); round++) {
		for (uint32_t i = 0; i < 300000; i++)
			put(t, i % 3 ? i : i / 20000, i, 40, SOON + i / 300);
		rig_sweep(t, SOON + 2000);
		assert_int_equal(table_usage(t).records, 0);
		assert_true(table_usage(t).memory <= MEMORY_KEPT);
	}
	assert_int_equal(table_deadline(t, 0, 1), UINT64_MAX);
	done(t);
}

/* One record in ten stays, all over the memory. Within half a minute the table brings them
 * together. */
static void memory_comes_back_around_those_who_stay(void **)
{
	struct table *t = rig_table(0, 0, 0);

	for (uint32_t i = 0; i < 400000; i++)
		put(t, i % 3 ? i : i / 20000, i, 40, i % 10 ? SOON : LATE);
	uint64_t full = table_usage(t).memory;
	for (uint64_t ms = 1000; ms <= 31000; ms += 100)
		rig_sweep(t, SOON + ms);
	assert_int_equal(table_usage(t).records, 40000);
	printf("%u KiB, then %u KiB\n", (unsigned)(full >> 10),
		(unsigned)(table_usage(t).memory >> 10));
	assert_true(table_usage(t).memory < full / 4);
	assert_true(table_deadline(t, 0, 1) > SOON + 100000);
	for (uint32_t i = 0; i < 400000; i += 10)
		assert_int_equal(put(t, i % 3 ? i : i / 20000, i, 40, LATE), TABLE_UNCHANGED);
	done(t);
}

static void a_sweep_does_a_bounded_amount_of_work(void **)
{
	struct table *t = rig_table(0, 0, 0);
	uint64_t before = 20000;
	int calls = 0;

	for (uint32_t i = 0; i < 20000; i++)
		put(t, i < 10000 ? 1 : i, i, 40, SOON);
	while (table_deadline(t, 0, 1) <= SOON + 1000) {
		table_sweep(t, 0, 1, NULL, 0, SOON + 1000);
		uint64_t left = table_usage(t).records;
		assert_true(left < before && before - left <= 1000);
		before = left;
		calls++;
	}
	assert_int_equal(before, 0);
	assert_true(calls > 20);
	done(t);
}

#define CHANGES 600

struct change {
	uint32_t hash, provider;
	uint64_t version, expiry_ms;
};

static void shuffle(struct rng *rng, struct change *c, uint32_t n)
{
	for (uint32_t i = n; i > 1; i--) {
		uint32_t j = rng_below(rng, i);
		struct change kept = c[j];
		c[j] = c[i - 1];
		c[i - 1] = kept;
	}
}

static void assert_alike(struct table *a, struct table *b)
{
	struct table_usage ua = table_usage(a), ub = table_usage(b);

	assert_int_equal(ua.records, ub.records);
	assert_int_equal(ua.tombstones, ub.tombstones);
	assert_int_equal(ua.hashes, ub.hashes);
	for (uint32_t i = 0; i < 4 * 40; i++) {
		uint8_t hash[64];
		struct record ra = {}, rb = {};
		struct ip ip = rig_ip(i % 40, i & 1);
		rig_hash(i / 40, 32, hash);
		struct table_key key = rig_key(hash, 32);
		bool found = table_find(a, &key, &ip, 8470, NOW, &ra);
		assert_int_equal(table_find(b, &key, &ip, 8470, NOW, &rb), found);
		assert_int_equal(version_order(ra.version), version_order(rb.version));
		assert_int_equal(ra.expiry_ms, rb.expiry_ms);
	}
}

static void apply(struct table *t, const struct change *c)
{
	uint8_t hash[64];

	rig_hash(c->hash, 32, hash);
	struct table_key key = rig_key(hash, 32);
	struct record r = rig_record(c->provider, c->provider & 1, c->version, c->expiry_ms);
	assert_true(table_merge(t, &key, &r, true, NOW) >= 0);
}

/* The table does not depend on the order of changes, or on repetitions. Two lifetimes of one
 * version count as the same when they differ by up to TABLE_LOST_MS, so here they differ by more.
 * The withdrawals last as long as any record could, like those that servers send each other. */
static void the_same_changes_give_the_same_table(void **)
{
	struct change changes[CHANGES];
	struct rng rng;

	rng_init(&rng, test_seed());
	for (uint32_t i = 0; i < CHANGES; i++) {
		uint64_t version = 4 * (1 + rng_below(&rng, 20)) + rng_below(&rng, 2);
		changes[i] = (struct change){rng_below(&rng, 4), rng_below(&rng, 40), version,
			version & 1 ? LATE : SOON + 2 * TABLE_LOST_MS * rng_below(&rng, 50)};
	}
	struct table *a = rig_table(0, 0, 0);
	for (uint32_t i = 0; i < CHANGES; i++)
		apply(a, &changes[i]);
	for (int round = 0; round < 50; round++) {
		struct table *b = rig_table(0, 0, 0);
		shuffle(&rng, changes, CHANGES);
		for (uint32_t i = 0; i < CHANGES; i++) {
			apply(b, &changes[i]);
			while (rng_below(&rng, 3) == 0)
				apply(b, &changes[rng_below(&rng, i + 1)]);
		}
		assert_alike(a, b);
		done(b);
	}
	done(a);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(filling_reaches_its_limit),
		cmocka_unit_test(filling_counts_what_is_there),
		cmocka_unit_test(new_records_stop_at_their_limit),
		cmocka_unit_test(who_is_withdrawn_makes_room),
		cmocka_unit_test(tombstones_have_their_own_limit),
		cmocka_unit_test(tombstones_of_a_hash_have_their_own_limit),
		cmocka_unit_test(limits_can_move),
		cmocka_unit_test(providers_of_a_hash_stop_at_their_limit),
		cmocka_unit_test(copies_have_a_higher_limit),
		cmocka_unit_test(memory_stops_at_its_limit_and_all_stays_changeable),
		cmocka_unit_test(memory_comes_back),
		cmocka_unit_test(memory_comes_back_around_those_who_stay),
		cmocka_unit_test(a_sweep_does_a_bounded_amount_of_work),
		cmocka_unit_test(the_same_changes_give_the_same_table),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
