/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/table/shelf.h"

#include "table_rig.h"

#include <stdlib.h>

#include "unit/test_seed.h"
#include "base/err.h"

struct rig {
	struct stock stock;
	struct shelf shelf;
	struct rng rng;
};

static int setup(void **state)
{
	struct rig *r = calloc(1, sizeof(*r));

	assert_non_null(r);
	blocks_init(&r->stock.blocks, 0);
	rng_init(&r->rng, test_seed());
	for (int i = 0; i < 10; i++)
		r->stock.secret[i] = rng_u64(&r->rng);
	shelf_init(&r->shelf, 1);
	*state = r;
	return 0;
}

static void check(struct rig *r)
{
	struct tally used = {};

	shelf_check(&r->stock, &r->shelf, &used);
	blocks_check(&r->stock.blocks, &used);
}

static int teardown(void **state)
{
	struct rig *r = *state;

	check(r);
	shelf_fini(&r->stock, &r->shelf);
	check(r);
	blocks_fini(&r->stock.blocks);
	assert_int_equal(budget_used(&r->stock.blocks.budget), 0);
	free(r);
	return 0;
}

/* Keys that differ as little as counters do. Each is valid until the next call. */
static struct shelf_key key_of(const struct rig *r, uint32_t i)
{
	static uint8_t bytes[32] = {[31] = 7};

	store_be32(bytes + 12, i);
	return shelf_key_of(&r->stock, (struct span){.p = bytes, .len = 21 + i % 12});
}

static int add(struct rig *r, uint32_t i)
{
	struct shelf_key key = key_of(r, i);
	uint32_t pos;
	int err = shelf_add(&r->stock, &r->shelf, &key, 0, &pos);

	if (!err)
		shelf_set_expiry(&r->shelf, pos, shelf_entry(&r->stock, &r->shelf, pos), 1000 + i);
	return err;
}

static bool has(const struct rig *r, uint32_t i)
{
	struct shelf_key key = key_of(r, i);
	uint32_t pos = shelf_find(&r->stock, &r->shelf, &key);

	if (pos == SHELF_NONE)
		return false;
	assert_int_equal(shelf_entry(&r->stock, &r->shelf, pos)->expiry, 1000 + i);
	return true;
}

static void drop(struct rig *r, uint32_t i)
{
	struct shelf_key key = key_of(r, i);

	shelf_remove(&r->stock, &r->shelf, shelf_find(&r->stock, &r->shelf, &key));
}

static void all_that_is_added_is_found(void **state)
{
	struct rig *r = *state;

	for (uint32_t i = 0; i < 5000; i++) {
		assert_int_equal(add(r, i), 0);
		if (i < 100)
			check(r);
	}
	for (uint32_t i = 0; i < 10000; i++)
		assert_int_equal(has(r, i), i < 5000);
}

static void keys_differ_in_length_too(void **state)
{
	static const uint8_t zeros[64];
	struct rig *r = *state;
	uint32_t pos;

	for (size_t len = 21; len <= 32; len++) {
		struct shelf_key key = shelf_key_of(
			&r->stock, (struct span){.p = zeros, .len = len});
		assert_int_equal(shelf_find(&r->stock, &r->shelf, &key), SHELF_NONE);
		assert_int_equal(shelf_add(&r->stock, &r->shelf, &key, 0, &pos), 0);
	}
	assert_int_equal(r->shelf.entries, 12);
}

static void coming_and_going_at_random(void **state)
{
	enum { N = 3000 };
	struct rig *r = *state;
	bool in[N] = {};

	for (uint32_t round = 0; round < 200000; round++) {
		/* Phases in which the shelf fills, and phases in which it empties. */
		bool fills = round / 20000 % 2 == 0;
		uint32_t i = rng_below(&r->rng, N);
		assert_int_equal(has(r, i), in[i]);
		if (in[i] && rng_below(&r->rng, 8) >= (fills ? 6 : 1))
			drop(r, i);
		else if (!in[i] && rng_below(&r->rng, 8) >= (fills ? 1 : 6))
			assert_int_equal(add(r, i), 0);
		in[i] = has(r, i);
		if (round % 5000 == 0)
			check(r);
	}
}

/* Anybody can choose hashes that are all in one partition. Positions of 2 bytes would end at 65534
 * entries. */
static void there_is_room_for_many(void **state)
{
	const uint32_t n = (uint32_t)test_size(80000, 300000);
	struct rig *r = *state;

	for (uint32_t i = 0; i < n; i++) {
		assert_int_equal(add(r, i), 0);
		if (i % 65536 > 65530)
			check(r);
	}
	for (uint32_t i = 0; i < 2 * n; i++)
		assert_int_equal(has(r, i), i < n);
	for (uint32_t i = 0; i < n / 2; i++) {
		drop(r, i);
		assert_int_equal(add(r, n + i), 0);
	}
	check(r);
	for (uint32_t i = n / 2; i < n / 2 + n; i++) {
		assert_true(has(r, i));
		drop(r, i);
		if (i % 30000 == 0)
			check(r);
	}
	assert_null(r->shelf.memory);
	for (int i = 0; i < BLOCK_SIZES; i++)
		assert_int_equal(r->stock.blocks.pool[i].used, 0);
}

/* The shelf computes pos / per_chunk without a division. */
static void chunks_are_found_to_the_last(void **state)
{
	struct rig *r = *state;

	for (uint32_t i = 0; i < 3000000; i++) {
		uint32_t pos = i < 1000000 ? i : rng_below(&r->rng, SHELF_MAX);
		if (i % 1000 == 999)
			pos = SHELF_MAX - i / 1000;
		for (uint32_t t = 0; t < SHELF_TYPES; t++)
			if (shelf_chunk_of(&shelf_types[t], pos) != pos / shelf_types[t].per_chunk)
				fail_msg("%u, type %u", (unsigned)pos, (unsigned)t);
	}
}

static void a_refusal_changes_nothing(void **state)
{
	struct rig *r = *state;
	uint32_t refusals = 0;

	for (uint32_t i = 0; i < 3000; i++) {
		r->stock.blocks.budget.max = 1;
		int err = add(r, i);
		r->stock.blocks.budget.max = 0;
		if (!err)
			continue;
		refusals++;
		assert_int_equal(err, DHT_EFULL);
		assert_false(has(r, i));
		assert_int_equal(r->shelf.entries, i);
		check(r);
		assert_int_equal(add(r, i), 0);
	}
	assert_true(refusals > 10);
}

/* Each type of shelf takes its own range of lengths. */
static void a_type_for_each_length(void **state)
{
	struct rig *r = *state;
	uint8_t bytes[64] = {1};

	for (size_t len = 1; len <= 64; len++) {
		struct shelf_key key = shelf_key_of(
			&r->stock, (struct span){.p = bytes, .len = len});
		assert_int_equal(key.type, len <= 20 ? 0 : len <= 32 ? 1 : 2);
		assert_int_equal(key.len, len);
	}
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(all_that_is_added_is_found),
		TEST(keys_differ_in_length_too),
		TEST(coming_and_going_at_random),
		TEST(there_is_room_for_many),
		TEST(chunks_are_found_to_the_last),
		TEST(a_refusal_changes_nothing),
		TEST(a_type_for_each_length),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
