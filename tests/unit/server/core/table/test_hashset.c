/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/table/hashset.h"

#include "wire/tracker.h"

#include "table_rig.h"

/* Has the hashes from `from` to before `to`, of 20 bytes. */
static struct hashset *set_of(uint32_t from, uint32_t to)
{
	struct hashset *s = hashset_new();
	uint8_t hash[64];

	assert_non_null(s);
	for (uint32_t i = from; i < to; i++) {
		rig_hash(i, 20, hash);
		assert_int_equal(hashset_add(s, (struct span){hash, 20}), 0);
		assert_int_equal(hashset_add(s, (struct span){hash, 20}), 0);
	}
	assert_int_equal(hashset_count(s), to - from);
	return s;
}

static void blocked_goes_before_allowed(void **)
{
	struct hashset *blocked = set_of(0, 2000), *allowed = set_of(1000, 3000);
	struct hash_filter both = {blocked, allowed}, one = {.blocked = blocked};
	uint8_t hash[64];

	for (uint32_t i = 0; i < 4000; i++) {
		rig_hash(i, 20, hash);
		hash[20] = TRACKER_COMPLETED_TAG;
		for (size_t len = 20; len <= 22; len++) {
			struct table_key key = rig_key(hash, len);
			assert_int_equal(hash_filter_blocks(&one, &key), len < 22 && i < 2000);
			assert_int_equal(hash_filter_blocks(&both, &key),
				len == 22 || i < 2000 || i >= 3000);
		}
	}
	hashset_free(blocked);
	hashset_free(allowed);
}

static void sets_are_compared_by_their_hashes(void **)
{
	struct hashset *sets[] = {
		set_of(0, 50), set_of(0, 50), set_of(1, 51), set_of(0, 49), set_of(0, 0), NULL};

	for (size_t i = 0; i < countof(sets); i++)
		for (size_t k = 0; k < countof(sets); k++)
			assert_int_equal(hashset_equal(sets[i], sets[k]), i == k || i + k == 1);
	for (size_t i = 0; i < countof(sets); i++)
		hashset_free(sets[i]);
}

/* Otherwise servers with different lists would try to repair the partition for ever. */
static void a_table_hides_records_but_keeps_its_digest(void **)
{
	struct table *t = rig_table(0, 0, 0);
	struct hashset *blocked = set_of(0, 1);
	struct record r = rig_record(1, false, 16, EPOCH + 100000), out;
	uint32_t next, total;
	uint8_t hash[64];

	rig_hash(0, 20, hash);
	struct table_key key = rig_key(hash, 20);
	assert_int_equal(table_merge(t, &key, &r, TABLE_CLIENT, EPOCH), TABLE_APPEARED);
	uint64_t digest = table_digest_of(table_digest(t, key.partition, EPOCH));
	table_set_filter(t, &(struct hash_filter){.blocked = blocked});
	assert_int_equal(table_page(t, &key, 0, 1, &out, &next, &total, EPOCH), 0);
	assert_int_equal(total, 0);
	assert_int_equal(table_digest_of(table_digest(t, key.partition, EPOCH)), digest);
	table_set_filter(t, NULL);
	assert_int_equal(table_page(t, &key, 0, 1, &out, &next, &total, EPOCH), 1);
	table_free(t);
	hashset_free(blocked);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(blocked_goes_before_allowed),
		cmocka_unit_test(sets_are_compared_by_their_hashes),
		cmocka_unit_test(a_table_hides_records_but_keeps_its_digest),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
