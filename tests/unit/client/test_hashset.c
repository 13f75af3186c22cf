/* SPDX-License-Identifier: BSD-2-Clause */
#include <string.h>

#include "base/bytes.h"
#include "client/hashset.h"

#include "unit/unit.h"

#define MANY 3000

[[gnu::nonstring]] static const uint8_t key[KEYED_KEY_LEN] = "any sixteen byte";

/* Later ones are longer, so the entries are widened again and again. */
static struct dht_hash hash_for(uint32_t i)
{
	struct dht_hash h = {.len = (uint8_t)(4 + i * (DHT_HASH_MAX - 3) / MANY)};

	memset(h.bytes, 0xa5, h.len);
	store_be32(h.bytes + h.len - 4, i);
	return h;
}

static void slots_stay_while_the_set_grows(void **)
{
	struct dht_hash h = hash_for(0);
	struct hashset s;

	hashset_init(&s, key);
	assert_int_equal(hashset_find(&s, &h), 0);
	for (uint32_t i = 0; i < MANY; i++) {
		h = hash_for(i);
		assert_int_equal(hashset_insert(&s, &h), i + 1);
		hashset_at(&s, i + 1)->next = i;
	}
	for (uint32_t i = 0; i < MANY; i++) {
		h = hash_for(i);
		assert_int_equal(hashset_find(&s, &h), i + 1);
		assert_int_equal(hashset_insert(&s, &h), i + 1);
		assert_int_equal(hashset_at(&s, i + 1)->next, i);
	}
	assert_int_equal(s.count, MANY);
	h.len--;
	assert_int_equal(hashset_find(&s, &h), 0);
	hashset_fini(&s);
}

static void free_slots_are_used_again(void **)
{
	struct dht_hash h;
	struct hashset s;

	hashset_init(&s, key);
	for (uint32_t i = 0; i < MANY; i++) {
		h = hash_for(i);
		assert_int_not_equal(hashset_insert(&s, &h), 0);
		h = hash_for(i < 100 ? 0 : i - 100);
		if (i >= 100)
			hashset_remove(&s, hashset_find(&s, &h));
	}
	assert_int_equal(s.end, 102);
	for (uint32_t i = 0; i < MANY; i++) {
		h = hash_for(i);
		assert_int_equal(hashset_find(&s, &h) != 0, i >= MANY - 100);
	}
	hashset_fini(&s);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(slots_stay_while_the_set_grows),
		cmocka_unit_test(free_slots_are_used_again),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
