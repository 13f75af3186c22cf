/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/table/swarms.h"

#include "core/table/hashset.h"

#include "table_rig.h"

#define LATE (EPOCH + 1000000)

static void add(struct table *t, const uint8_t *hash, size_t len, struct record r)
{
	struct table_key key = rig_key(hash, len);

	assert_true(table_merge(t, &key, &r, TABLE_CLIENT, EPOCH) > 0);
}

static struct swarms count_all(struct table *t, uint64_t now_ms)
{
	struct swarms s = {};
	uint32_t pos = 0;

	for (uint32_t p = 0; p < TABLE_PARTITIONS; p += pos == 0)
		swarms_count(&s, t, p, &pos, now_ms);
	return s;
}

/* Torrent i has i IPv4 seeders and one IPv6 leecher, besides peers that have gone. */
static void only_live_peers_of_torrents_count(void **)
{
	struct table *t = rig_table(0, 0, 0);
	struct hashset *blocked = hashset_new();
	uint8_t hash[64];

	for (uint32_t i = 0; i < 42; i++) {
		rig_hash(i, 20, hash);
		for (uint32_t k = 0; i < 41 && k <= i; k++)
			add(t, hash, 20, rig_record(k, k == 0, k == 0 ? 20 : 16, LATE));
		add(t, hash, 20, rig_record(100, false, 17, LATE));
		add(t, hash, 20, rig_record(101, false, 20, EPOCH + 100));
		add(t, hash, 19, rig_record(1, false, 16, LATE));
		add(t, hash, 21, rig_record(1, false, 16, LATE));
	}
	rig_hash(40, 20, hash);
	assert_int_equal(hashset_add(blocked, (struct span){hash, 20}), 0);
	table_set_filter(t, &(struct hash_filter){.blocked = blocked});
	struct swarms s = count_all(t, EPOCH + 200);
	assert_int_equal(s.torrents, 40);
	assert_memory_equal(s.seeders, ((uint64_t[]){39 * 40 / 2, 0}), sizeof(s.seeders));
	assert_memory_equal(s.leechers, ((uint64_t[]){0, 40}), sizeof(s.leechers));
	assert_int_equal(s.largest_count, SWARMS_LARGEST);
	for (uint32_t i = 0; i < SWARMS_LARGEST; i++) {
		rig_hash(39 - i, 20, hash);
		assert_memory_equal(s.largest[i].hash, hash, 20);
		assert_int_equal(s.largest[i].seeders, 39 - i);
	}
	table_free(t);
	hashset_free(blocked);
}

static void a_large_partition_is_counted_in_pieces(void **)
{
	struct table *t = rig_table(0, 0, 0);
	uint8_t hash[64];
	uint64_t next = 0;

	for (int i = 0; i < SWARMS_PIECE + 5; i++) {
		rig_hash_in_0(&next, 20, hash);
		add(t, hash, 20, rig_record(1, false, 16, LATE));
	}
	assert_int_equal(count_all(t, EPOCH).torrents, SWARMS_PIECE + 5);
	table_free(t);
}

static void a_torrent_that_two_servers_count_is_listed_once(void **)
{
	struct swarms sum = {}, one = {.largest_count = 2, .largest = {{{1}, 5, 5}, {{2}, 1, 0}}};

	swarms_add(&sum, &one);
	swarms_add(&sum, &one);
	assert_int_equal(sum.largest_count, 2);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_live_peers_of_torrents_count),
		cmocka_unit_test(a_large_partition_is_counted_in_pieces),
		cmocka_unit_test(a_torrent_that_two_servers_count_is_listed_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
