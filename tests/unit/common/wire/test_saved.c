/* SPDX-License-Identifier: BSD-2-Clause */
#include "wire/saved.h"

#include <string.h>

#include "base/err.h"
#include "base/rng.h"
#include "wire/hash.h"

#include "unit/test_seed.h"
#include "unit/unit.h"

#define PAGE  2000
#define ITEMS 200

static struct record_item random_item(struct rng *rng, const struct record_item *before)
{
	struct record_item item = {.hash_len = (uint8_t)(1 + rng_below(rng, HASH_MAX))};
	uint8_t v4[4];

	for (size_t i = 0; i < item.hash_len; i++)
		item.hash[i] = (uint8_t)rng_below(rng, 256);
	if (before && rng_below(rng, 2)) {
		item.hash_len = before->hash_len;
		memcpy(item.hash, before->hash, sizeof(item.hash));
	}
	for (size_t i = 0; i < sizeof(item.record.ip.b); i++)
		item.record.ip.b[i] = (uint8_t)rng_below(rng, 256);
	memcpy(v4, item.record.ip.b, sizeof(v4));
	if (rng_below(rng, 2))
		item.record.ip = ip_from_v4(v4);
	item.record.port = (uint16_t)rng_below(rng, 65536);
	item.record.version = rng_u64(rng);
	item.record.expiry_ms = rng_u64(rng) >> 16;
	return item;
}

static struct span hash_in(const struct record_item *item)
{
	return (struct span){.p = item->hash, .len = item->hash_len};
}

static size_t fill(
	struct rng *rng, struct record_item *items, uint8_t *page, size_t room, size_t *len)
{
	struct saved_writer w;
	size_t n = 0;

	saved_begin(&w, SAVED_SNAPSHOT, page, room);
	for (; n < ITEMS; n++) {
		items[n] = random_item(rng, n ? &items[n - 1] : NULL);
		if (!saved_add(&w, hash_in(&items[n]), &items[n].record))
			break;
	}
	*len = saved_end(&w);
	return n;
}

static void what_was_written_is_read(void **)
{
	struct rng rng;
	struct record_item items[ITEMS];
	uint8_t page[PAGE];

	rng_init(&rng, test_seed());
	for (int round = 0; round < 500; round++) {
		size_t room = SAVED_HEAD_LEN + SAVED_ENTRY_MAX, len;
		room += rng_below(&rng, (uint32_t)(PAGE - room + 1));
		size_t n = fill(&rng, items, page, room, &len);
		struct saved_reader r;
		struct record record;
		struct span hash;
		assert_in_range(n, 1, ITEMS);
		assert_in_range(len, 1, room);
		assert_int_equal(saved_open(&r, (struct span){page, len}), 0);
		assert_int_equal(r.kind, SAVED_SNAPSHOT);
		for (size_t i = 0; i < n; i++) {
			assert_true(saved_next(&r, &hash, &record));
			assert_int_equal(hash.len, items[i].hash_len);
			assert_memory_equal(hash.p, items[i].hash, hash.len);
			assert_memory_equal(&record.ip, &items[i].record.ip, 16);
			assert_int_equal(record.port, items[i].record.port);
			assert_int_equal(record.version, items[i].record.version);
			assert_int_equal(record.expiry_ms, items[i].record.expiry_ms);
		}
		assert_false(saved_next(&r, &hash, &record));
	}
}

static void nothing_makes_no_page(void **)
{
	struct saved_writer w;
	uint8_t page[PAGE];

	saved_begin(&w, SAVED_JOURNAL, page, sizeof(page));
	assert_int_equal(saved_end(&w), 0);
}

static void a_changed_page_is_none(void **)
{
	struct rng rng;
	struct record_item items[ITEMS];
	struct saved_reader r;
	uint8_t page[PAGE];
	size_t len;

	rng_init(&rng, test_seed());
	fill(&rng, items, page, sizeof(page), &len);
	for (size_t bit = 0; bit < 8 * len; bit++) {
		page[bit / 8] ^= (uint8_t)(1u << bit % 8);
		assert_int_equal(saved_open(&r, (struct span){page, len}), DHT_EMALFORMED);
		page[bit / 8] ^= (uint8_t)(1u << bit % 8);
	}
	for (size_t cut = 0; cut < len; cut++)
		assert_int_equal(saved_open(&r, (struct span){page, cut}), DHT_EMALFORMED);
	assert_int_equal(saved_open(&r, (struct span){page, len}), 0);
}

/* An end that is too far away for the file becomes the last one that it can express. */
static void an_end_far_away(void **)
{
	struct record_item item = {.hash_len = 1};
	struct saved_writer w;
	struct saved_reader r;
	struct record record;
	struct span hash;
	uint8_t page[PAGE];

	item.record.expiry_ms = UINT64_MAX;
	saved_begin(&w, SAVED_JOURNAL, page, sizeof(page));
	assert_true(saved_add(&w, hash_in(&item), &item.record));
	assert_int_equal(saved_open(&r, (struct span){page, saved_end(&w)}), 0);
	assert_true(saved_next(&r, &hash, &record));
	assert_int_equal(record.expiry_ms, SAVED_EXPIRY_MAX);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_was_written_is_read),
		cmocka_unit_test(nothing_makes_no_page),
		cmocka_unit_test(a_changed_page_is_none),
		cmocka_unit_test(an_end_far_away),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
