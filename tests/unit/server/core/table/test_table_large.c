/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * One partition with far more than its share. Anybody can fill one by searching for hashes that
 * belong to it. Finding so many would take minutes, so the test sets the partition in their keys.
 * The whole table accepts that, except for table_check().
 */
#include "table_rig.h"

#include <stdio.h>
#include <stdlib.h>

#define N    300000
#define NOW  (EPOCH + 1000)
#define SOON (NOW + 10000)
#define LATE (NOW + 100000000)

static struct table_key key_of(uint32_t i, uint8_t hash[static 20])
{
	memset(hash, 0x5a, 20);
	store_be32(hash + 3, i);
	struct table_key key = table_key_of((struct span){hash, 20});
	key.partition = 0;
	return key;
}

static int put(struct table *t, uint32_t i, uint64_t version, uint64_t expiry_ms)
{
	uint8_t hash[20];
	struct table_key key = key_of(i, hash);
	struct record r = rig_record(i, i % 16 == 0, version, expiry_ms);

	return table_merge(t, &key, &r, true, NOW);
}

static bool has(struct table *t, uint32_t i)
{
	uint8_t hash[20];
	struct table_key key = key_of(i, hash);
	struct record r = rig_record(i, i % 16 == 0, 0, 0);

	return table_find(t, &key, &r.ip, r.port, NOW, &r);
}

static struct table *filled(void)
{
	struct table *t = rig_table(0, 0, 0);

	for (uint32_t i = 0; i < N; i++)
		assert_int_equal(put(t, i, 40, i % 3 ? LATE : SOON), TABLE_APPEARED);
	assert_int_equal(table_usage(t).records, N);
	return t;
}

static void all_are_found_and_scanned_once(void **)
{
	struct table *t = filled();
	uint8_t *seen = calloc(N, 1);
	struct record_item out[64];
	uint64_t cursor = 0;

	assert_non_null(seen);
	for (uint32_t i = 0; i < N + 1000; i++)
		assert_int_equal(has(t, i), i < N);
	do {
		size_t n = table_scan(t, 0, &cursor, out, countof(out), NOW);
		for (size_t i = 0; i < n; i++)
			seen[load_be32(out[i].hash + 3)]++;
	} while (cursor);
	for (uint32_t i = 0; i < N; i++)
		assert_int_equal(seen[i], 1);
	free(seen);
	table_free(t);
}

/* The sum is the same if the records come in another order, or if it is computed only now. */
static void digests_are_of_all(void **)
{
	struct table *t = filled(), *other = rig_table(0, 0, 0);

	assert_int_equal(table_digest(other, 0, NOW).count, 0);
	for (uint32_t i = N; i-- > 0;)
		put(other, i, 40, i % 3 ? LATE : SOON);
	struct table_digest a = table_digest(t, 0, NOW), b = table_digest(other, 0, NOW);
	assert_int_equal(a.count, N);
	assert_true(a.count == b.count && a.sum == b.sum);
	a = table_digest(t, 0, SOON);
	assert_int_equal(a.count, N - N / 3);
	rig_sweep(t, SOON + 1000);
	b = table_digest(t, 0, SOON);
	assert_true(a.count == b.count && a.sum == b.sum);
	table_free(t);
	table_free(other);
}

static void what_has_ended_gives_its_memory_back(void **)
{
	struct table *t = filled();
	uint64_t full = table_usage(t).memory;

	assert_int_equal(rig_sweep(t, SOON + 1000), N / 3);
	assert_int_equal(table_usage(t).records, N - N / 3);
	for (uint32_t i = 0; i < N; i++)
		assert_int_equal(has(t, i), i % 3 != 0);
	/* Each tick moves some of the remaining records closer together. */
	for (uint64_t ms = SOON + 1000; ms < SOON + 20000; ms += 100)
		table_sweep(t, 0, 1, NULL, 0, ms);
	printf("%.1f MB, and %.1f MB when a third has ended\n", (double)full / 1e6,
		(double)table_usage(t).memory / 1e6);
	assert_true(table_usage(t).memory < full * 85 / 100);
	for (uint32_t i = 0; i < N; i++)
		assert_int_equal(has(t, i), i % 3 != 0);
	assert_int_equal(rig_sweep(t, LATE + 1000), N - N / 3);
	assert_true(table_is_empty(t, 0));
	assert_true(table_usage(t).memory < MEMORY_KEPT + (UINT64_C(2) << 20));
	table_free(t);
}

static void it_is_let_go_as_a_whole(void **)
{
	struct table *t = filled();
	uint64_t digest = table_digest_of(table_digest(t, 0, NOW));

	assert_false(table_drop(t, 0, digest + 1, NOW));
	assert_true(table_drop(t, 0, digest, NOW));
	assert_int_equal(table_usage(t).records, 0);
	assert_int_equal(table_usage(t).hashes, 0);
	assert_false(has(t, 1));
	table_check(t);
	table_free(t);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(all_are_found_and_scanned_once),
		cmocka_unit_test(digests_are_of_all),
		cmocka_unit_test(what_has_ended_gives_its_memory_back),
		cmocka_unit_test(it_is_let_go_as_a_whole),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
