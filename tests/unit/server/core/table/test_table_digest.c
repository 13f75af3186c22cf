/* SPDX-License-Identifier: BSD-2-Clause */
/* Fingerprints, digests, and dropping a partition whose digest has not changed. */
#include "table_rig.h"

#include <time.h>

#include "unit/test_seed.h"

#define NOW   (EPOCH + 1000)
#define SOON  (NOW + 10000)
#define LATE  (NOW + 1000000)
#define GRAVE 100000

/* Computed by an independent implementation in another language. */
static void fingerprints_are_public(void **)
{
	static const uint8_t hash[] = {0xde, 0xad, 0xbe, 0xef};
	struct ip v4 = {{[10] = 0xff, 0xff, 192, 0, 2, 7}};
	struct ip v6 = {{0x20, 0x01, 0x0d, 0xb8, [15] = 7}};
	struct table_key key = rig_key(hash, sizeof(hash));
	uint64_t version = UINT64_C(1) << 40;
	uint64_t a = table_fingerprint(&key, &v4, 8470, version);
	uint64_t b = table_fingerprint(&key, &v6, 1, version_withdrawal(version));

	assert_true(a == UINT64_C(0x31cb8643f29a5b77));
	assert_true(b == UINT64_C(0x9fff0e3252bf4373));
	assert_true(table_fingerprint(&key, &v4, 8470, version_shortened(version)) == a);
	struct table_digest both = {.sum = a + b, .count = 2}, none = {};
	assert_true(table_digest_of(both) == UINT64_C(0xe1205309551021e));
	assert_true(table_digest_of(none) == 0);
}

/* The low bits of a fingerprint choose a part of the partition. They must be spread evenly even if
 * the records differ very little. */
static void the_low_bits_of_fingerprints_are_even(void **)
{
	enum { FINGERPRINTS = 65536, PARTS = 64 };
	uint32_t by_hash[PARTS] = {}, by_provider[PARTS] = {}, by_version[PARTS] = {};
	uint8_t hash[64];

	for (uint32_t i = 0; i < FINGERPRINTS; i++) {
		struct ip one = rig_ip(1, false), other = rig_ip(i, false);
		memset(hash, 0, sizeof(hash));
		struct table_key key = rig_key(hash, 20);
		by_provider[table_fingerprint(&key, &other, 8470, 40) % PARTS]++;
		by_version[table_fingerprint(&key, &one, 8470, 4 * i) % PARTS]++;
		store_be64(hash, i);
		key = rig_key(hash, 20);
		by_hash[table_fingerprint(&key, &one, 8470, 40) % PARTS]++;
	}
	for (uint32_t i = 0; i < PARTS; i++) {
		assert_in_range(by_hash[i], FINGERPRINTS / PARTS - 200, FINGERPRINTS / PARTS + 200);
		assert_in_range(
			by_provider[i], FINGERPRINTS / PARTS - 200, FINGERPRINTS / PARTS + 200);
		assert_in_range(
			by_version[i], FINGERPRINTS / PARTS - 200, FINGERPRINTS / PARTS + 200);
	}
}

#define HASHES 12

static const size_t lengths[] = {20, 32, 64}; /* in each kind of shelf */
static uint8_t hash[HASHES][64];              /* in partition 0 */

static struct table_key key_of(uint32_t i)
{
	return rig_key(hash[i], lengths[i % countof(lengths)]);
}

static int make_hashes(void **)
{
	uint64_t next = 0;

	for (uint32_t i = 0; i < HASHES; i++)
		rig_hash_in_0(&next, lengths[i % countof(lengths)], hash[i]);
	return 0;
}

static int put_at(struct table *t, uint32_t hash_number, uint32_t provider, uint64_t version,
	uint64_t expiry_ms, uint64_t now_ms)
{
	struct table_key key = key_of(hash_number);
	struct record r = rig_record(provider, provider & 1, version, expiry_ms);

	return table_merge(t, &key, &r, true, now_ms);
}

static int put(struct table *t, uint32_t hash_number, uint32_t provider, uint64_t version,
	uint64_t expiry_ms)
{
	return put_at(t, hash_number, provider, version, expiry_ms, NOW);
}

static uint64_t digest_at(struct table *t, uint64_t now_ms)
{
	return table_digest_of(table_digest(t, 0, now_ms));
}

static struct table *table_with_graves(void)
{
	struct table_limits limits = {.grave_ms = GRAVE};
	struct table *t = rig_table(0, 0, 0);

	table_set_limits(t, &limits);
	return t;
}

/* Fills the table with everything: hashes with one provider, small and large sets, tombstones. */
static void fill(struct table *t, uint32_t crowd)
{
	for (uint32_t i = 0; i < HASHES; i++)
		for (uint32_t j = 0; j < (i % 5 == 3 ? crowd : i); j++)
			assert_true(put(t, i, j, 40 + (j % 3 == 0), LATE) > 0);
}

static void done(struct table *t)
{
	table_check(t);
	table_free(t);
}

/* Computes the digest from the records that a scan returns. */
static struct table_digest sum_of_scan(struct table *t, uint64_t now_ms)
{
	struct table_digest want = {};
	struct record_item out[100];
	uint64_t cursor = 0;

	do {
		size_t n = table_scan(t, 0, &cursor, out, countof(out), now_ms);
		for (size_t i = 0; i < n; i++) {
			const struct record *r = &out[i].record;
			struct table_key key = rig_key(out[i].hash, out[i].hash_len);
			if (r->expiry_ms <= now_ms + TABLE_DIGEST_MARGIN_MS)
				continue;
			want.sum += table_fingerprint(&key, &r->ip, r->port, r->version);
			want.count++;
		}
	} while (cursor);
	return want;
}

static void it_is_the_sum_of_the_fingerprints(void **)
{
	struct table *t = table_with_graves();
	struct table_digest none = table_digest(t, 0, NOW);

	assert_true(none.sum == 0 && none.count == 0);
	fill(t, 2000);
	struct table_digest want = sum_of_scan(t, NOW), got = table_digest(t, 0, NOW);
	assert_true(got.sum == want.sum && got.count == want.count);
	assert_int_equal(want.count, table_usage(t).records + table_usage(t).tombstones);
	struct table_digest other = table_digest(t, 1, NOW);
	assert_true(other.sum == 0 && other.count == 0);
	done(t);
}

/* The digest equals that sum at any time, with short and long lives, and whether or not ended
 * records were swept. */
static void it_is_that_sum_at_any_time(void **)
{
	struct table *t = table_with_graves();
	struct table_expired out[7];
	struct rng rng;

	rng_init(&rng, test_seed());
	for (uint32_t i = 0, n = (uint32_t)test_size(25000, 60000); i < n; i++) {
		uint64_t now_ms = NOW + 2 * i, life = rng_below(&rng, i % 3 ? 9000 : 40000);
		uint64_t version = 4 * (i / 10 + rng_below(&rng, 20)) + rng_below(&rng, 4);
		put_at(t, rng_below(&rng, HASHES), rng_below(&rng, i % 2 ? 20 : 2000), version,
			now_ms + life, now_ms);
		if (rng_below(&rng, 100) == 0)
			table_sweep(t, 0, 1, out, countof(out), now_ms);
		if (i % 50 == 0) {
			struct table_digest want = sum_of_scan(t, now_ms);
			struct table_digest got = table_digest(t, 0, now_ms);
			assert_true(got.sum == want.sum && got.count == want.count);
		}
		if (i % 5000 == 0)
			table_check(t);
		if (i % 20000 == 19999)
			assert_true(table_drop(t, 0, digest_at(t, now_ms), now_ms));
	}
	done(t);
}

static double seconds(void)
{
	struct timespec now;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
	return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

/* The cost depends on how many records end soon, not on how many there are. Reading all records
 * takes hundreds of times as long. */
static void it_is_not_made_anew_each_time(void **)
{
	constexpr int ROUNDS = 20;
	struct table *t = table_with_graves();
	struct table_digest want, got = {};

	fill(t, 20000);
	put(t, 1, 500, 40, SOON);
	double start = seconds();
	for (int i = 0; i < ROUNDS; i++)
		want = sum_of_scan(t, SOON - 1000);
	double scanned = seconds();
	for (int i = 0; i < ROUNDS; i++)
		got = table_digest(t, 0, SOON - 1000);
	double summed = seconds();
	assert_true(got.sum == want.sum && got.count == want.count);
	printf("%.1f us, and %.1f us to read all\n", (summed - scanned) * 1e6 / ROUNDS,
		(scanned - start) * 1e6 / ROUNDS);
	TIMED("CPU time of digests, against a tenth of that of scans", (summed - scanned) * 1000,
		(scanned - start) * 100);
	done(t);
}

static void what_ends_in_a_moment_is_left_out(void **)
{
	struct table *t = table_with_graves();
	uint64_t before = SOON - TABLE_DIGEST_MARGIN_MS - 100, after = before + 200;

	put(t, 0, 1, 40, LATE);
	uint64_t one = digest_at(t, NOW);
	put(t, 1, 2, 40, SOON);
	put(t, 1, 3, 41, SOON);
	uint64_t all = digest_at(t, NOW);
	assert_true(one != all && one != 0);
	assert_true(digest_at(t, before) == all);
	assert_true(digest_at(t, after) == one);
	rig_sweep(t, SOON + 1000);
	assert_true(digest_at(t, SOON + 1000) == one);
	done(t);
}

/* The tombstone of a shortened record counts from its first moment, swept or not. */
static void a_grave_is_in_it_with_and_without_a_sweep(void **)
{
	struct table *t = table_with_graves(), *plain = table_with_graves();

	put(t, 0, 1, 42, SOON);
	put(plain, 0, 1, 40, SOON);
	assert_true(digest_at(t, NOW) == digest_at(plain, NOW));
	assert_true(digest_at(t, SOON - 100) == 0);
	put(plain, 0, 1, 41, LATE);
	uint64_t buried = digest_at(plain, NOW);
	assert_true(digest_at(t, SOON) == buried);
	rig_sweep(t, SOON + 1000);
	assert_true(digest_at(t, SOON + 1000) == buried);
	done(t);
	done(plain);
}

static void emptiness_costs_no_lock(void **)
{
	struct table *t = table_with_graves();

	for (uint32_t i = 0; i < TABLE_PARTITIONS; i++)
		assert_true(table_is_empty(t, i));
	put(t, 0, 1, 40, SOON);
	assert_false(table_is_empty(t, 0));
	assert_true(table_is_empty(t, 1));
	put(t, 0, 1, 41, 0);
	assert_false(table_is_empty(t, 0));
	rig_sweep(t, SOON + 1000);
	assert_true(table_is_empty(t, 0));
	done(t);
}

#define CHANGES 1500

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

/* The digest does not depend on the order of changes, on repetitions, or on the table's own
 * secret. */
static void the_same_changes_give_the_same_digest(void **)
{
	struct change changes[CHANGES];
	struct table *a = table_with_graves();
	uint64_t digest = 0;
	struct rng rng;

	rng_init(&rng, test_seed());
	for (uint32_t i = 0; i < CHANGES; i++) {
		uint64_t version = 4 * (1 + rng_below(&rng, 20)) + rng_below(&rng, 4);
		changes[i] = (struct change){rng_below(&rng, HASHES), rng_below(&rng, 60), version,
			version & 1 ? LATE : SOON + rng_below(&rng, 100000)};
	}
	for (int round = 0; round < 30; round++) {
		uint8_t secret[16] = {(uint8_t)round};
		struct table_limits limits = {.grave_ms = GRAVE};
		struct table *b = table_new(&limits, secret, EPOCH - rng_below(&rng, 1000));
		assert_non_null(b);
		shuffle(&rng, changes, CHANGES);
		for (uint32_t i = 0; i < CHANGES; i++) {
			do {
				const struct change *c =
					&changes[rng_below(&rng, 3) ? i : rng_below(&rng, i + 1)];
				put(b, c->hash, c->provider, c->version, c->expiry_ms);
			} while (rng_below(&rng, 3) == 0);
			put(b, changes[i].hash, changes[i].provider, changes[i].version,
				changes[i].expiry_ms);
		}
		if (round == 0)
			digest = digest_at(b, NOW);
		assert_true(digest_at(b, NOW) == digest && digest != 0);
		done(b);
	}
	/* One more change makes another digest. */
	for (uint32_t i = 0; i < CHANGES; i++)
		put(a, changes[i].hash, changes[i].provider, changes[i].version,
			changes[i].expiry_ms);
	assert_true(digest_at(a, NOW) == digest);
	put(a, 0, 1, 400, LATE);
	assert_true(digest_at(a, NOW) != digest);
	done(a);
}

static void only_what_is_known_is_dropped(void **)
{
	struct table *t = table_with_graves();
	uint8_t elsewhere[64] = {7};
	struct table_key key = rig_key(elsewhere, 20);
	struct record other = rig_record(5, false, 40, LATE);

	assert_int_not_equal(key.partition, 0);
	table_merge(t, &key, &other, false, NOW);
	for (int round = 0; round < 3; round++) {
		fill(t, round == 1 ? 5000 : 30);
		struct table_usage u = table_usage(t);
		uint64_t digest = digest_at(t, NOW);
		assert_false(table_drop(t, 0, digest + 1, NOW));
		assert_false(table_drop(t, 0, 0, NOW));
		assert_false(table_drop(t, 1, digest, NOW));
		assert_true(digest_at(t, NOW) == digest);
		assert_int_equal(table_usage(t).records, u.records);
		put(t, 0, 1000, 40, LATE);
		assert_false(table_drop(t, 0, digest, NOW));
		assert_int_equal(table_usage(t).records, u.records + 1);
		table_check(t);
		assert_true(table_drop(t, 0, digest_at(t, NOW), NOW));
		table_check(t);
		assert_true(table_is_empty(t, 0));
		assert_int_equal(digest_at(t, NOW), 0);
		assert_int_equal(table_usage(t).records, 1);
		assert_int_equal(table_usage(t).tombstones, 0);
		assert_int_equal(table_usage(t).hashes, 1);
		assert_true(table_usage(t).memory <= MEMORY_KEPT + 4096);
	}
	assert_true(table_drop(t, 0, 0, NOW));
	assert_true(table_find(t, &key, &other.ip, 8470, NOW, &other));
	rig_sweep(t, LATE + 1000);
	assert_int_equal(table_usage(t).hashes, 0);
	done(t);
}

/* A drop also takes records that end in a moment. Once time has taken some out of the digest, the
 * old digest no longer fits. */
static void time_passes_for_a_drop_too(void **)
{
	struct table *t = table_with_graves();

	put(t, 0, 1, 40, LATE);
	put(t, 0, 2, 40, SOON);
	uint64_t digest = digest_at(t, NOW);
	assert_false(table_drop(t, 0, digest, SOON - 1000));
	assert_true(table_drop(t, 0, digest_at(t, SOON - 1000), SOON - 1000));
	assert_int_equal(table_usage(t).records, 0);
	assert_int_equal(put_at(t, 0, 2, 40, LATE, SOON - 1000), TABLE_APPEARED);
	assert_int_equal(rig_sweep(t, LATE + 1000), 1);
	done(t);
}

#define TEST(name) cmocka_unit_test_setup(name, make_hashes)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(fingerprints_are_public),
		cmocka_unit_test(the_low_bits_of_fingerprints_are_even),
		TEST(it_is_the_sum_of_the_fingerprints),
		TEST(it_is_that_sum_at_any_time),
		TEST(it_is_not_made_anew_each_time),
		TEST(what_ends_in_a_moment_is_left_out),
		TEST(a_grave_is_in_it_with_and_without_a_sweep),
		TEST(emptiness_costs_no_lock),
		TEST(the_same_changes_give_the_same_digest),
		TEST(only_what_is_known_is_dropped),
		TEST(time_passes_for_a_drop_too),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
