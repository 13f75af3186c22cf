/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/state/authority.h"
#include "repair_rig.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define RECORDS 3000
#define LONG_MS (40 * INTERVAL_MS)

/* Stores the records first to first + n - 1 at a write quorum or more. */
static void store_some(struct rig *r, uint32_t by, uint32_t first, uint32_t n)
{
	for (uint32_t k = first; k < first + n; k++)
		assert_true(rig_store(r, by, k, k, rig_version(r), HOUR_MS));
}

static uint64_t mail_dropped(struct rig *r)
{
	uint64_t n[STATS_COUNT], sum = 0;

	for (uint32_t i = 0; i < NODES; i++) {
		if (!r->node[i].server)
			continue;
		server_stats(r->node[i].server, n);
		sum += n[STATS_CLUSTER_MAIL_DROPPED];
	}
	return sum;
}

static void a_cluster_forms(void **)
{
	struct rig *r = rig_new(3, 2, test_seed());

	rig_cluster(r, 5);
	for (uint32_t i = 0; i < 5; i++) {
		assert_true(repair_caught_up(r->node[i].repair));
		assert_true(rig_progress(r, i).owned > 0);
		assert_int_equal(rig_progress(r, i).pulled_bytes, 0);
	}
	rig_free(r);
}

static void alone(void **)
{
	struct rig *r = rig_new(3, 2, test_seed());

	rig_found(r, 0);
	assert_false(repair_caught_up(r->node[0].repair));
	assert_int_equal(repair_deadline(r->node[0].repair), NEVER);
	rig_tell(r, 0);
	assert_true(repair_caught_up(r->node[0].repair));
	assert_int_equal(rig_progress(r, 0).owned, TABLE_PARTITIONS);
	assert_int_equal(rig_progress(r, 0).last_round_us, 0);
	rig_run(r, 2 * INTERVAL_MS);
	assert_true(rig_progress(r, 0).last_round_us > 0);
	assert_int_equal(r->sent, 0);
	rig_free(r);
}

/* The first server of a cluster is complete soon. A server whose others are down has to wait for an
 * interval, because they may have acknowledged records. */
static void alone_and_new(void **)
{
	struct rig *r = rig_new(3, 2, test_seed());

	rig_start(r, 0);
	rig_tell(r, 0);
	assert_int_equal(rig_progress(r, 0).partial, TABLE_PARTITIONS);
	rig_run(r, 100);
	assert_true(repair_caught_up(r->node[0].repair));
	rig_free(r);
	r = rig_new(3, 2, 1);
	rig_cluster(r, 3);
	for (uint32_t i = 0; i < 3; i++)
		rig_stop(r, i, false);
	rig_start(r, 0);
	rig_tell(r, 0);
	uint64_t since_us = r->now.mono_us;
	assert_int_equal(rig_progress(r, 0).partial, TABLE_PARTITIONS);
	assert_true(rig_until(r, all_complete, 3 * INTERVAL_MS));
	assert_true(r->now.mono_us >= since_us + INTERVAL_MS * 1000);
	rig_free(r);
}

/* A server that owns nothing may still have records that the owners lack. The owners wait for it to
 * say so. */
static void offers_are_waited_for(void **)
{
	struct rig *r = rig_new(3, 2, test_seed());

	rig_cluster(r, 3);
	store_some(r, 0, 0, RECORDS);
	r->node[0].light = true;
	r->node[0].paused_until_us = r->now.mono_us + 1500000;
	for (uint32_t i = 1; i < 3; i++) {
		rig_stop(r, i, false);
		rig_start(r, i);
	}
	rig_tell(r, 0);
	rig_run(r, 1000);
	assert_int_equal(rig_progress(r, 1).partial, TABLE_PARTITIONS);
	assert_true(rig_until(r, all_alike, LONG_MS));
	assert_int_equal(rig_missing(r, 0, RECORDS), 0);
	rig_free(r);
}

/* A sixth server joins five that have records. Set DHT_REPAIR_RECORDS=100000 to measure it. */
static void a_join_with_data(void **)
{
	struct rig *r = rig_new(3, 2, test_seed());
	const char *text = getenv("DHT_REPAIR_RECORDS");
	uint32_t n = text ? (uint32_t)strtoul(text, NULL, 10) : RECORDS, moved = 0;

	rig_cluster(r, 5);
	store_some(r, 0, 0, n);
	rig_run(r, 100);
	uint64_t start_us = r->now.mono_us, bytes = r->sent_bytes;
	memset(r->sent_of, 0, sizeof(r->sent_of));
	rig_start(r, 5);
	rig_tell(r, 500);
	assert_true(rig_until(r, all_alike, LONG_MS));
	assert_int_equal(rig_missing(r, 0, n), 0);
	for (uint32_t k = 0; k < n; k++)
		moved += rig_has(r, 5, k, k);
	assert_int_equal(rig_count(r, 5), moved);
	/* Each record comes once, and little else is sent. */
	assert_int_equal(rig_progress(r, 5).pulled_records, moved);
	assert_true(rig_progress(r, 5).pulled_bytes < moved * 40 + 4 * n + TABLE_PARTITIONS * 28);
	assert_int_equal(mail_dropped(r), 0);
	printf("%" PRIu32 " records, %" PRIu32 " moved: %" PRIu64 " bytes in %" PRIu64
	       " ms, of which",
		n, moved, r->sent_bytes - bytes, (r->now.mono_us - start_us) / 1000);
	for (unsigned type = PEER_COMPARE; type < PEER_TYPE_END; type++)
		printf(" %s %" PRIu64, peer_type_name((uint8_t)type), r->sent_of[type]);
	printf("\n");
	rig_free(r);
}

static void several_join_at_once(void **)
{
	struct rig *r = rig_new(3, 2, test_seed());

	rig_cluster(r, 3);
	store_some(r, 1, 0, RECORDS);
	for (uint32_t i = 3; i < 8; i++)
		rig_start(r, i);
	rig_tell(r, 1000);
	assert_true(rig_until(r, all_alike, LONG_MS));
	assert_int_equal(rig_missing(r, 0, RECORDS), 0);
	rig_free(r);
}

static bool first_emptied(struct rig *r)
{
	return repair_emptied(r->node[0].repair);
}

static void leave(struct rig *r, uint32_t, uint32_t)
{
	store_some(r, 2, 0, RECORDS);
	assert_false(repair_emptied(r->node[0].repair));
	r->node[0].leaving = true;
	assert_false(repair_emptied(r->node[0].repair));
	rig_tell(r, 500);
	assert_true(rig_until(r, first_emptied, LONG_MS));
	assert_int_equal(rig_progress(r, 0).owned, 0);
	assert_int_equal(rig_count(r, 0), 0);
	rig_stop(r, 0, true);
	assert_int_equal(rig_lost(r, 0, RECORDS), 0);
	rig_tell(r, 0);
	assert_true(rig_until(r, all_alike, LONG_MS));
	assert_int_equal(rig_missing(r, 0, RECORDS), 0);
}

static void one_leaves(void **)
{
	struct rig *r = rig_new(3, 2, test_seed());

	rig_cluster(r, 4);
	leave(r, 3, 2);
	rig_free(r);
}

/* There are fewer servers than replicas. The leaving one hands its records over to all that
 * stay. */
static void one_of_two_leaves(void **)
{
	struct rig *r = rig_new(3, 2, test_seed());

	rig_cluster(r, 3);
	leave(r, 3, 2);
	rig_free(r);
}

static void one_replica(void **)
{
	struct rig *r = rig_new(1, 1, test_seed());

	rig_cluster(r, 3);
	store_some(r, 0, 0, RECORDS);
	rig_start(r, 3);
	rig_tell(r, 300);
	assert_true(rig_until(r, all_quiet, LONG_MS));
	assert_int_equal(rig_missing(r, 0, RECORDS), 0);
	assert_true(rig_count(r, 3) > 0);
	assert_int_equal(
		rig_count(r, 0) + rig_count(r, 1) + rig_count(r, 2) + rig_count(r, 3), RECORDS);
	rig_free(r);
	r = rig_new(1, 1, 2);
	rig_cluster(r, 3);
	leave(r, 1, 1);
	rig_free(r);
}

/* The last server has no other to hand its records over to, so it keeps them for ever. */
static void the_last_leaves(void **)
{
	struct rig *r = rig_new(2, 1, test_seed());

	rig_cluster(r, 1);
	store_some(r, 0, 0, 100);
	r->node[0].leaving = true;
	rig_tell(r, 0);
	rig_run(r, 5 * INTERVAL_MS);
	assert_false(repair_emptied(r->node[0].repair));
	assert_int_equal(rig_lost(r, 0, 100), 0);
	/* It decides to stay. */
	r->node[0].leaving = false;
	rig_tell(r, 0);
	assert_true(rig_until(r, all_quiet, 5 * INTERVAL_MS));
	assert_int_equal(rig_missing(r, 0, 100), 0);
	rig_free(r);
}

static void a_dead_one_is_made_up_for(void **)
{
	struct rig *r = rig_new(3, 2, test_seed());

	rig_cluster(r, 5);
	store_some(r, 0, 0, RECORDS);
	rig_stop(r, 3, false);
	rig_tell(r, 500);
	assert_true(rig_until(r, all_alike, LONG_MS));
	assert_int_equal(rig_missing(r, 0, RECORDS), 0);
	/* The dead server comes back with an empty table. */
	rig_start(r, 3);
	rig_tell(r, 500);
	assert_true(rig_until(r, all_alike, LONG_MS));
	assert_int_equal(rig_missing(r, 0, RECORDS), 0);
	rig_free(r);
}

/* The regular comparison finds what owners lack. */
static void the_steady_round(void **)
{
	struct rig *r = rig_new(3, 2, test_seed());

	rig_cluster(r, 3);
	for (uint32_t k = 0; k < 300; k++)
		assert_true(rig_put(r, k % 3, k, k, rig_version(r), HOUR_MS) >= 0);
	assert_int_equal(rig_missing(r, 0, 300), 300);
	rig_run(r, INTERVAL_MS + 200);
	assert_int_equal(rig_missing(r, 0, 300), 0);
	/* Partitions that are the same are compared, but nothing is pulled. */
	uint64_t pulled = r->sent_of[PEER_PULL], compared = r->sent_of[PEER_COMPARE];
	rig_run(r, 2 * INTERVAL_MS);
	assert_int_equal(r->sent_of[PEER_PULL], pulled);
	assert_in_range(
		r->sent_of[PEER_COMPARE] - compared, 2 * 3 * 2 * 290 * 11, 2 * 3 * 2 * 310 * 18);
	rig_free(r);
}

/* A server has a record that it does not own. Repair brings it to its owners. */
static void a_stray(void **)
{
	struct rig *r = rig_new(2, 2, test_seed());
	uint32_t k = 0;

	rig_cluster(r, 4);
	while (rig_owns(r, 0, k))
		k++;
	assert_true(rig_put(r, 0, k, k, rig_version(r), HOUR_MS) >= 0);
	rig_run(r, 2 * INTERVAL_MS);
	assert_true(all_alike(r));
	assert_int_equal(rig_missing(r, k, 1), 0);
	assert_false(rig_has(r, 0, k, k));
	assert_int_equal(rig_progress(r, 0).dropped_partitions, 1);
	rig_free(r);
}

/* All servers were restarted, so none of them is complete. What they have together must be enough,
 * at once. */
static void nobody_is_complete(void **)
{
	struct rig *r = rig_new(3, 2, test_seed());

	for (uint32_t i = 0; i < 4; i++)
		rig_start(r, i);
	for (uint32_t k = 0; k < 300; k++)
		assert_true(rig_put(r, k % 4, k, k, rig_version(r), HOUR_MS) >= 0);
	rig_tell(r, 300);
	assert_true(rig_until(r, all_complete, INTERVAL_MS / 2));
	assert_int_equal(rig_missing(r, 0, 300), 0);
	assert_true(rig_until(r, all_alike, LONG_MS));
	rig_free(r);
}

/* New owners need more than the one complete owner. The two that have just given the partition up
 * count as well. */
static void who_gave_up_is_an_authority(void **)
{
	struct rig *r = rig_new(3, 3, test_seed());

	rig_cluster(r, 3);
	store_some(r, 0, 0, RECORDS);
	for (uint32_t i = 3; i < 9; i++)
		rig_start(r, i);
	rig_tell(r, 0);
	/* This happens soon, not only after an interval. */
	assert_true(rig_until(r, all_complete, INTERVAL_MS - 300));
	assert_int_equal(rig_missing(r, 0, RECORDS), 0);
	rig_free(r);
}

/* A shorter interval takes effect at once, even when the next step of the old one is far away. */
static void configure(void **)
{
	struct rig *r = rig_new(2, 1, test_seed());
	struct repair_conf conf = {.interval_us = 100000};

	r->conf.interval_us = 24 * HOUR_MS * 1000;
	rig_cluster(r, 2);
	rig_run(r, 1000);
	rig_put(r, 0, 1, 1, rig_version(r), HOUR_MS);
	rig_run(r, 60000);
	assert_false(rig_has(r, 1, 1, 1) && rig_owns(r, 1, 1));
	repair_configure(r->node[0].repair, &conf);
	rig_run(r, 130);
	assert_true(rig_has(r, 1, 1, 1));
	assert_true(r->sent < 1000);
	rig_free(r);
}

/* A server outside the row has so many records that it takes it some seconds to offer them all. The
 * owners wait for the last. */
static void long_offers(void **)
{
	struct rig *r = rig_new(3, 2, test_seed());

	r->conf.interval_us = 20000000;
	rig_cluster(r, 3);
	r->node[0].light = true;
	r->node[0].paused_until_us = NEVER;
	for (uint32_t i = 1; i < 3; i++) {
		rig_stop(r, i, false);
		rig_start(r, i);
	}
	rig_tell(r, 0);
	for (uint32_t p = 0; p < 6; p++) {
		rig_say(r, 1, 0, PEER_COMPARE, r->now.mono_us, p, 0, 1);
		rig_run(r, 1000);
		assert_int_equal(
			partition_state_get(server_parts(r->node[1].server), 7), PARTITION_PARTIAL);
	}
	rig_run(r, 10000);
	assert_int_equal(
		partition_state_get(server_parts(r->node[1].server), 7), PARTITION_COMPLETE);
	rig_free(r);
}

/* A server outside the row has something that a complete owner lacks. */
static void an_offer_is_no_miss(void **)
{
	struct rig *r = rig_new(3, 2, test_seed());
	struct partition_states *parts;

	rig_cluster(r, 3);
	r->node[0].light = true;
	rig_tell(r, 0);
	assert_true(rig_until(r, all_quiet, LONG_MS));
	parts = server_parts(r->node[1].server);
	assert_true(authority_knows_misses(parts, 7));
	rig_say(r, 1, 0, PEER_COMPARE, r->now.mono_us, 7, 0, 1);
	assert_int_equal(partition_state_get(parts, 7), PARTITION_COMPLETE);
	assert_false(authority_knows_misses(parts, 7));
	rig_run(r, 100);
	assert_true(authority_knows_misses(parts, 7));
	rig_free(r);
}

static void no_miss_waits_for_a_suspect(void **)
{
	struct rig *r = rig_new(3, 2, test_seed());

	rig_cluster(r, 3);
	r->node[2].paused_until_us = r->now.mono_us + HOUR_MS * 1000;
	marks_set(&r->node[0].server->uneven, 7); /* it has missed a write */
	rig_run(r, 1000);
	assert_false(authority_knows_misses(server_parts(r->node[0].server), 7));
	r->node[2].suspect = true;
	rig_tell(r, 0);
	marks_set(&r->node[0].server->uneven, 8);
	rig_run(r, 1500);
	assert_int_equal(rig_progress(r, 0).unsynced + rig_progress(r, 1).unsynced, 0);
	/* It is compared with as soon as it is back. */
	r->node[2].suspect = false;
	rig_tell(r, 0);
	rig_run(r, 100);
	assert_int_equal(rig_progress(r, 0).unsynced, TABLE_PARTITIONS);
	rig_free(r);
}

/* Behind a split, a dead and a forgotten server are a write quorum, whichever returns first. */
static void a_forgotten_server_counts_when_a_split_ends(void **)
{
	for (uint32_t first = 3; first <= 4; first++) {
		struct rig *r = rig_new(3, 2, test_seed());
		rig_cluster(r, 5);
		r->node[3].side = r->node[4].side = 1;
		r->node[4].forgotten = true;
		rig_tell(r, 0);
		assert_true(rig_until(r, all_complete, LONG_MS));
		r->node[first].side = 0;
		rig_tell(r, 0);
		assert_true(rig_progress(r, 0).partial > 0);
		rig_free(r);
	}
}

/* Gives node 0 alone one more provider of hash 0. Returns the partition. */
static uint32_t put_one(struct rig *r, uint32_t provider)
{
	uint8_t hash[20];

	rig_hash(0, hash);
	assert_true(rig_put(r, 0, 0, provider, rig_version(r), HOUR_MS) > TABLE_UNCHANGED);
	return table_key_of((struct span){hash, sizeof(hash)}).partition;
}

static void import_one(struct rig *r, uint32_t provider)
{
	marks_set(&r->node[0].server->imported, put_one(r, provider));
	rig_tick(r, 0);
}

static struct rig *pair_without_rounds(void)
{
	struct rig *r = rig_new(2, 1, test_seed());

	r->conf.interval_us = 100 * HOUR_MS * 1000;
	rig_cluster(r, 2);
	rig_run(r, 2000);
	return r;
}

/* The second record comes at each step of the comparison that the first one has caused. Slow
 * datagrams make these steps longer than the pause between two passes. */
static void an_import_during_a_comparison(void **)
{
	struct rig *r = pair_without_rounds();
	uint32_t n = 0;

	for (uint64_t travel_ms = 4; travel_ms <= 140; travel_ms += 136) {
		r->travel_us = travel_ms * 1000;
		for (uint64_t step = 0; step < 20; step++, n += 2) {
			import_one(r, n);
			rig_run(r, step * travel_ms / 2);
			import_one(r, n + 1);
			rig_run(r, 4000);
			assert_true(rig_has(r, 1, 0, n) && rig_has(r, 1, 0, n + 1));
			assert_int_equal(
				rig_progress(r, 0).unsynced + rig_progress(r, 1).unsynced, 0);
		}
	}
	rig_free(r);
}

/* The source tells of a change while its answer to a PULL is still under way. */
static void an_import_during_a_pull(void **)
{
	const uint8_t flags = PEER_PART_COMPLETE | PEER_PART_OWNER;
	struct rig *r = pair_without_rounds();

	r->travel_us = 50000;
	rig_say(r, 1, 0, PEER_COMPARE, r->now.mono_us, put_one(r, 0), flags, 1);
	rig_run(r, 75);
	assert_true(r->sent_of[PEER_PULLED] > 0 && !rig_has(r, 1, 0, 0));
	rig_say(r, 1, 0, PEER_COMPARE, r->now.mono_us, put_one(r, 1), flags, 2);
	rig_run(r, 4000);
	assert_true(rig_has(r, 1, 0, 0) && rig_has(r, 1, 0, 1));
	rig_free(r);
}

/* The other owner does not pull from a partial one. */
static void an_import_into_a_partial_partition(void **)
{
	struct rig *r = pair_without_rounds();

	r->travel_us = 20000;
	for (uint32_t n = 0; n < 12; n++) {
		rig_stop(r, 0, false);
		rig_start(r, 0);
		rig_tell(r, 0);
		rig_run(r, 50 * n);
		import_one(r, n);
		rig_run(r, 2000);
		rig_tick(r, 0);
		rig_run(r, 2000);
		assert_true(rig_has(r, 1, 0, n));
	}
	rig_free(r);
}

UNIT_MAIN()
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_cluster_forms),
		cmocka_unit_test(alone),
		cmocka_unit_test(alone_and_new),
		cmocka_unit_test(offers_are_waited_for),
		cmocka_unit_test(a_join_with_data),
		cmocka_unit_test(several_join_at_once),
		cmocka_unit_test(one_leaves),
		cmocka_unit_test(one_of_two_leaves),
		cmocka_unit_test(one_replica),
		cmocka_unit_test(the_last_leaves),
		cmocka_unit_test(a_dead_one_is_made_up_for),
		cmocka_unit_test(the_steady_round),
		cmocka_unit_test(a_stray),
		cmocka_unit_test(nobody_is_complete),
		cmocka_unit_test(who_gave_up_is_an_authority),
		cmocka_unit_test(configure),
		cmocka_unit_test(long_offers),
		cmocka_unit_test(an_offer_is_no_miss),
		cmocka_unit_test(no_miss_waits_for_a_suspect),
		cmocka_unit_test(a_forgotten_server_counts_when_a_split_ends),
		cmocka_unit_test(an_import_during_a_comparison),
		cmocka_unit_test(an_import_during_a_pull),
		cmocka_unit_test(an_import_into_a_partial_partition),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
