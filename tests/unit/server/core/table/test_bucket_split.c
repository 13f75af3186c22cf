/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Providers of one hash whose own hashes begin with the same bits. The key of these hashes is
 * public, so an attacker with many addresses can find as many as he likes. He must not be able to
 * keep another provider out.
 */
#include "table_crowd.h"

#include "core/table/provset.h"

#define NOW    (EPOCH + 1000)
#define SOON   (NOW + 10000)
#define LATE   (NOW + 1000000)
#define OTHERS 2000

/* Addresses by their number for rig_ip(), and ports. Found by trying 5 * 10^10 of them. */
static const struct {
	uint32_t ip;
	uint16_t port;
} alike[] = {
	{43233, 65027},
	{100092, 26222},
	{108253, 11701},
	{110628, 48814},
	{113119, 19625},
	{194626, 61672},
	{302300, 43062},
	{320085, 21785},
	{341092, 26377},
	{345240, 34123},
	{395708, 42454},
	{421154, 19921},
	{448696, 23647},
	{478103, 12420},
	{522444, 45686},
	{524235, 5811},
	{544775, 4927},
	{598721, 12692},
	{623867, 47231},
	{625229, 55051},
	{662189, 20214},
	{739487, 43149},
	{762391, 59523},
	{771768, 61591},
};

#define ALIKE ((uint32_t)countof(alike))

static struct record record_of(uint32_t i, uint64_t version, uint64_t expiry_ms)
{
	return (struct record){.ip = rig_ip(alike[i].ip, true),
		.port = alike[i].port,
		.version = version,
		.expiry_ms = expiry_ms};
}

/* The index of this provider in alike[]; ALIKE: it is another one. */
static uint32_t number_of(const struct record *r)
{
	uint32_t i = 0;

	while (i < ALIKE && (r->port != alike[i].port || rig_ip_number(&r->ip) != alike[i].ip))
		i++;
	return i;
}

static int setup(void **state)
{
	struct ip first = rig_ip(alike[0].ip, true);

	crowd_setup(state);
	const struct crowd *c = *state;
	for (uint32_t i = 0; i < OTHERS; i++) {
		struct record r = rig_record(i, i % 2, 40, LATE);
		assert_int_equal(table_merge(c->table, &c->key, &r, true, NOW), TABLE_APPEARED);
	}
	for (uint32_t i = 0; i < ALIKE; i++) {
		struct record r = record_of(i, 40, i % 4 ? LATE : SOON);
		assert_int_equal(
			provider_cursor(&r.ip, r.port), provider_cursor(&first, alike[0].port));
		assert_int_equal(table_merge(c->table, &c->key, &r, true, NOW), TABLE_APPEARED);
		table_check(c->table);
	}
	return 0;
}

static void each_is_found_and_can_go(void **state)
{
	struct crowd *c = *state;
	struct record found;

	for (uint32_t i = 0; i < ALIKE; i++) {
		struct record r = record_of(i, 0, 0);
		assert_true(table_find(c->table, &c->key, &r.ip, r.port, NOW, &found));
	}
	assert_int_equal(rig_sweep(c->table, SOON + 1000), (ALIKE + 3) / 4);
	for (uint32_t i = 0; i < ALIKE; i++) {
		struct record r = record_of(i, 0, 0);
		assert_int_equal(
			table_find(c->table, &c->key, &r.ip, r.port, NOW, &found), i % 4 != 0);
	}
}

/* Counts in seen how often each of them comes, and in others all other providers. */
static void count_all(const struct record *r, size_t n, uint32_t *seen, uint32_t *others)
{
	for (size_t i = 0; i < n; i++) {
		uint32_t number = number_of(&r[i]);
		if (number < ALIKE)
			seen[number]++;
		else
			++*others;
	}
}

static void each_is_in_samples(void **state)
{
	struct crowd *c = *state;
	uint32_t seen[ALIKE] = {}, others = 0, total;
	struct record out[50];

	for (int i = 0; i < 4000; i++)
		count_all(out, table_sample(c->table, &c->key, &c->rng, 50, out, &total, NOW), seen,
			&others);
	assert_int_equal(total, OTHERS + ALIKE);
	for (uint32_t i = 0; i < ALIKE; i++)
		assert_in_range(seen[i], 40, 180); /* about 98 */
}

/* Reads all pages of max providers; returns how many of the similar ones came. */
static uint32_t read_pages(struct crowd *c, size_t max, uint32_t *seen)
{
	uint32_t cursor = 0, next, total, others = 0, before = 0, after = 0;
	struct record out[100];

	for (uint32_t i = 0; i < ALIKE; i++)
		before += seen[i];
	do {
		count_all(out, table_page(c->table, &c->key, cursor, max, out, &next, &total, NOW),
			seen, &others);
		assert_true(next == 0 || next > cursor);
		cursor = next;
	} while (cursor);
	assert_int_equal(others, OTHERS);
	for (uint32_t i = 0; i < ALIKE; i++)
		after += seen[i];
	return after - before;
}

static void all_are_on_a_page_that_holds_them(void **state)
{
	struct crowd *c = *state;

	for (size_t max = ALIKE; max <= 100; max += 7) {
		uint32_t seen[ALIKE] = {};
		assert_int_equal(read_pages(c, max, seen), ALIKE);
		for (uint32_t i = 0; i < ALIKE; i++)
			assert_int_equal(seen[i], 1);
	}
}

/* When a page is too short for all, each provider comes at some time, whichever others are
 * refreshed. */
static void nobody_is_kept_out_of_short_pages(void **state)
{
	struct crowd *c = *state;
	uint32_t seen[ALIKE] = {};

	for (uint32_t round = 0; round < 1000; round++) {
		assert_int_equal(read_pages(c, 10, seen), 10);
		for (uint32_t i = 0; i < ALIKE; i++) {
			uint64_t version = (40 + round * 4096 + rng_below(&c->rng, 4096)) * 4;
			struct record r = record_of(i, version, LATE);
			table_merge(c->table, &c->key, &r, true, NOW);
		}
	}
	for (uint32_t i = 0; i < ALIKE; i++)
		assert_in_range(seen[i], 1000 * 10 / ALIKE / 2, 1000 * 10 / ALIKE * 2);
}

/* Scans, as used for the disk and for other servers. */
static void each_is_scanned_once(void **state)
{
	struct crowd *c = *state;

	for (size_t max = 1; max <= 100; max += max < 30 ? 1 : 17) {
		uint32_t seen[ALIKE] = {}, others = 0;
		struct record_item items[100];
		uint64_t cursor = 0;
		do {
			size_t n = table_scan(c->table, c->key.partition, &cursor, items, max, NOW);
			for (size_t i = 0; i < n; i++)
				count_all(&items[i].record, 1, seen, &others);
		} while (cursor);
		assert_int_equal(others, OTHERS);
		for (uint32_t i = 0; i < ALIKE; i++)
			assert_int_equal(seen[i], 1);
	}
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, crowd_teardown)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(each_is_found_and_can_go),
		TEST(each_is_in_samples),
		TEST(all_are_on_a_page_that_holds_them),
		TEST(nobody_is_kept_out_of_short_pages),
		TEST(each_is_scanned_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
