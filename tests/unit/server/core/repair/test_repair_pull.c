/* SPDX-License-Identifier: BSD-2-Clause */
/* How repair pulls records. */
#include "repair_rig.h"

#include "base/err.h"
#include "core/state/authority.h"
#include "core/state/apply.h"
#include "core/table/version.h"

#define LONG_MS (40 * INTERVAL_MS)
#define MANY    6000
#define HUGE    20000

static struct table_key key_of(uint32_t i, uint8_t hash[static 20])
{
	rig_hash(i, hash);
	return table_key_of((struct span){hash, 20});
}

/* A hash with many providers moves completely, and each record once. The source sends them in its
 * own order. */
static void a_large_partition(void **)
{
	struct rig *r = rig_new(2, 1, test_seed());

	rig_cluster(r, 1);
	for (uint32_t k = 0; k < HUGE; k++)
		assert_true(rig_put(r, 0, 1, k, rig_version(r), HOUR_MS) >= 0);
	rig_start(r, 1);
	rig_tell(r, 0);
	/* This takes one go, not a few records in each pass. */
	assert_true(rig_until(r, all_alike, INTERVAL_MS / 2));
	assert_int_equal(rig_count(r, 1), HUGE);
	assert_in_range(rig_progress(r, 1).pulled_records, HUGE, HUGE + HUGE / 100);
	assert_int_equal(rig_progress(r, 1).refused_records, 0);
	rig_free(r);
}

/* Both servers have thousands of the same records and a few different ones. Both send the
 * fingerprints of theirs, and few records are sent that the other has. */
static void a_few_differ(void **)
{
	struct rig *r = rig_new(2, 1, test_seed());

	rig_cluster(r, 2);
	for (uint32_t k = 0; k < MANY; k++)
		rig_store(r, 0, 1, k, rig_version(r), HOUR_MS);
	for (uint32_t k = 0; k < 6; k++)
		rig_put(r, k % 2, 1, MANY + k, rig_version(r), HOUR_MS);
	uint64_t pulled = rig_progress(r, 0).pulled_records + rig_progress(r, 1).pulled_records;
	uint64_t fingerprints = r->sent_of[PEER_PULL];
	assert_true(rig_until(r, all_alike, LONG_MS));
	assert_int_equal(rig_count(r, 1), MANY + 6);
	pulled = rig_progress(r, 0).pulled_records + rig_progress(r, 1).pulled_records - pulled;
	assert_in_range(pulled, 6, 6 + 2 * MANY / 100);
	assert_in_range(r->sent_of[PEER_PULL] - fingerprints, MANY * 8 * 9 / 10, 3 * MANY * 8);
	rig_free(r);
}

/* A server that has no room for all records is not complete, and never confirms what it lacks. It
 * gets the rest when it has room. */
static void a_full_receiver(void **)
{
	struct rig *r = rig_new(1, 1, test_seed());
	struct table_limits none = {};

	rig_cluster(r, 1);
	for (uint32_t k = 0; k < 2000; k++)
		rig_put(r, 0, k, k, rig_version(r), HOUR_MS);
	r->limits.max_records = 300;
	rig_start(r, 1);
	rig_tell(r, 0);
	rig_run(r, 10 * INTERVAL_MS);
	assert_int_equal(rig_count(r, 1), 300);
	assert_false(repair_caught_up(r->node[1].repair));
	assert_true(rig_progress(r, 1).partial > 100);
	assert_true(rig_progress(r, 1).refused_records > 0);
	assert_int_equal(rig_lost(r, 0, 2000), 0);
	/* It tries the refused records again, but not all the time. */
	uint64_t pulled = rig_progress(r, 1).pulled_records;
	rig_run(r, 10 * INTERVAL_MS);
	assert_true(rig_progress(r, 1).pulled_records - pulled < 2000 * 5);
	assert_int_equal(rig_lost(r, 0, 2000), 0);
	table_set_limits(server_table(r->node[1].server), &none);
	assert_true(rig_until(r, all_alike, LONG_MS));
	assert_int_equal(rig_missing(r, 0, 2000), 0);
	assert_int_equal(rig_count(r, 0) + rig_count(r, 1), 2000);
	rig_free(r);
}

static uint32_t unsure_of_hits(struct rig *r, unsigned node)
{
	uint32_t n = 0;

	for (uint32_t p = 0; p < TABLE_PARTITIONS; p++)
		n += !authority_knows_hits(server_parts(r->node[node].server), p);
	return n;
}

/* An owner that has refused a record does not take its providers for all, for as long as it lacks
 * the record. */
static void overflowed_until_there_is_room(void **)
{
	struct rig *r = rig_new(2, 1, test_seed());
	struct table_limits limits = {.max_records = 1};

	rig_cluster(r, 2);
	table_set_limits(server_table(r->node[1].server), &limits);
	rig_put(r, 0, 1, 1, rig_version(r), HOUR_MS);
	rig_put(r, 0, 1, 2, rig_version(r), HOUR_MS);
	rig_run(r, 2 * INTERVAL_MS);
	for (unsigned i = 0; i < 20; i++) {
		assert_int_equal(unsure_of_hits(r, 0), 0);
		assert_int_equal(unsure_of_hits(r, 1), 1);
		rig_run(r, INTERVAL_MS / 2);
	}
	limits.max_records = 0;
	table_set_limits(server_table(r->node[1].server), &limits);
	rig_run(r, (PARTITION_OVERFLOWED_ROUNDS + 1) * INTERVAL_MS);
	assert_int_equal(rig_count(r, 1), 2);
	assert_int_equal(unsure_of_hits(r, 1), 0);
	rig_free(r);
}

/* Two owners of a hash have reached its limit with different providers. Still all owners become
 * complete and equal, a new one too. */
static void a_full_hash(void **)
{
	struct rig *r = rig_new(3, 2, test_seed());

	r->limits.max_providers_per_hash = 100;
	rig_cluster(r, 2);
	for (uint32_t k = 0; k < 110; k++)
		for (uint32_t n = 0; n < 2; n++)
			if (k < 90 || k % 2 == n)
				rig_put(r, n, 1, k, rig_version(r), HOUR_MS);
	rig_start(r, 2);
	rig_tell(r, 0);
	assert_true(rig_until(r, all_alike, LONG_MS));
	for (uint32_t n = 0; n < 3; n++)
		assert_int_equal(rig_count(r, n), 110);
	assert_int_equal(rig_put(r, 2, 1, 110, rig_version(r), HOUR_MS), DHT_EFULL);
	rig_free(r);
}

static bool some_pulled(struct rig *r)
{
	return rig_progress(r, 2).pulled_records >= 2000;
}

/* The source dies in the middle, but another server has all records too. */
static void a_source_dies(void **)
{
	struct rig *r = rig_new(3, 2, test_seed());

	rig_cluster(r, 2);
	for (uint32_t k = 0; k < MANY; k++) {
		uint64_t version = rig_version(r);
		rig_put(r, 0, 1, k, version, HOUR_MS);
		rig_put(r, 1, 1, k, version, HOUR_MS);
	}
	rig_start(r, 2);
	rig_tell(r, 0);
	assert_true(rig_until(r, some_pulled, INTERVAL_MS));
	rig_stop(r, 0, false);
	rig_run(r, 100);
	rig_tell(r, 0);
	assert_true(rig_until(r, all_alike, LONG_MS));
	assert_int_equal(rig_count(r, 2), MANY);
	rig_free(r);
}

/* The source restarts in the middle. It still has everything, but the puller cannot know that, and
 * begins again. */
static void a_source_restarts(void **)
{
	struct rig *r = rig_new(1, 1, test_seed());

	rig_cluster(r, 1);
	for (uint32_t k = 0; k < MANY; k++)
		rig_put(r, 0, 1, k, rig_version(r), HOUR_MS);
	rig_start(r, 2);
	r->node[0].leaving = true;
	rig_tell(r, 0);
	assert_true(rig_until(r, some_pulled, INTERVAL_MS));
	assert_int_equal(rig_progress(r, 2).given_up, 0);
	r->node[0].start += 100;
	rig_run(r, 100);
	assert_int_equal(rig_progress(r, 2).given_up, 1);
	assert_true(rig_until(r, all_alike, LONG_MS));
	assert_int_equal(rig_count(r, 2), MANY);
	rig_free(r);
}

static bool has_extra(struct rig *r)
{
	for (uint32_t k = 0; k < 200; k++)
		if (!rig_has(r, 1, 1, MANY + k))
			return false;
	return true;
}

/* No job gets through the whole partition. So each goes on where the last one gave up. */
static void a_source_restarts_all_the_time(void **)
{
	struct rig *r = rig_new(2, 1, test_seed());
	int restarts = 0;

	rig_cluster(r, 2);
	for (uint32_t k = 0; k < MANY; k++)
		rig_store(r, 0, 1, k, rig_version(r), HOUR_MS);
	for (uint32_t k = 0; k < 200; k++)
		rig_put(r, 0, 1, MANY + k, rig_version(r), HOUR_MS);
	while (!rig_until(r, has_extra, 50) && restarts < 1000) {
		r->node[0].start += 100;
		restarts++;
	}
	printf("%d restarts, %u given up\n", restarts, (unsigned)rig_progress(r, 1).given_up);
	assert_true(restarts < 1000);
	assert_true(rig_progress(r, 1).given_up > 2);
	assert_true(rig_until(r, all_alike, LONG_MS));
	rig_free(r);
}

/* There is more to pull than the pace allows at once. repair_rig.c checks the pace. */
static void the_pace(void **)
{
	struct rig *r = rig_new(1, 1, test_seed());
	const uint32_t each = 4000, hashes = 20;

	rig_cluster(r, 1);
	for (uint32_t k = 0; k < hashes * each; k++)
		rig_put(r, 0, k / each, k, rig_version(r), HOUR_MS);
	rig_run(r, INTERVAL_MS);
	r->travel_us = 200;
	rig_start(r, 1);
	r->node[0].leaving = true;
	rig_tell(r, 0);
	assert_true(rig_until(r, all_alike, LONG_MS));
	assert_int_equal(rig_count(r, 1), hashes * each);
	assert_true(rig_progress(r, 1).pulled_bytes > 2 * REPAIR_BYTES_S / 16);
	rig_free(r);
}

/* No server says that the source is dead, but it no longer answers. After some tries the puller
 * asks another one. */
static void a_source_is_silent(void **)
{
	struct rig *r = rig_new(3, 2, test_seed());

	rig_cluster(r, 2);
	for (uint32_t k = 0; k < MANY; k++) {
		uint64_t version = rig_version(r);
		rig_put(r, 0, 1, k, version, HOUR_MS);
		rig_put(r, 1, 1, k, version, HOUR_MS);
	}
	rig_start(r, 2);
	rig_tell(r, 0);
	assert_true(rig_until(r, some_pulled, INTERVAL_MS));
	r->node[0].side = 1;
	rig_run(r, 30000);
	assert_int_equal(rig_count(r, 2), MANY);
	assert_true(rig_progress(r, 2).partial > 0); /* because one source is not enough */
	r->node[0].side = 0;
	assert_true(rig_until(r, all_alike, LONG_MS));
	rig_free(r);
}

/* No server accepts a record that is stamped far in the future, so the one that has it does not
 * drop it. */
static void from_the_future(void **)
{
	struct rig *r = rig_new(1, 1, test_seed());
	uint8_t hash[20];
	uint32_t k = 0;

	rig_cluster(r, 2);
	while (rig_owns(r, 0, k))
		k++;
	struct table_key key = key_of(k, hash);
	struct record x = rig_record(
		k, version_at(r->now.wall_ms + 25 * HOUR_MS), now_mono_ms(&r->now) + HOUR_MS);
	assert_int_equal(
		lane_apply(r->node[0].lane, &key, &x, now_mono_ms(&r->now)), TABLE_APPEARED);
	rig_run(r, 5 * INTERVAL_MS);
	assert_true(rig_has(r, 0, k, k));
	assert_false(rig_has(r, 1, k, k));
	assert_true(rig_progress(r, 1).refused_records > 0);
	/* When the stamp is near enough, the owner takes it. */
	r->now.wall_ms += 2 * HOUR_MS;
	assert_true(rig_until(r, all_alike, LONG_MS));
	assert_true(rig_has(r, 1, k, k));
	assert_false(rig_has(r, 0, k, k));
	rig_free(r);
}

/* After being copied ten times a record does not live longer, nor much shorter. */
static void handing_on_keeps_lifetimes(void **)
{
	struct rig *r = rig_new(1, 1, test_seed());
	struct record found;
	uint8_t hash[20];

	rig_cluster(r, 1);
	struct table_key key = key_of(1, hash);
	uint64_t end_ms = now_mono_ms(&r->now) + HOUR_MS;
	rig_put(r, 0, 1, 1, rig_version(r), HOUR_MS);
	for (uint32_t i = 1; i < 11; i++) {
		rig_start(r, i);
		r->node[i - 1].leaving = true;
		rig_tell(r, 0);
		assert_true(rig_until(r, all_alike, LONG_MS));
		assert_int_equal(rig_count(r, i - 1), 0);
		rig_stop(r, i - 1, true);
	}
	struct record x = rig_record(1, 0, 0);
	assert_true(table_find(server_table(r->node[10].server), &key, &x.ip, x.port,
		now_mono_ms(&r->now), &found));
	assert_in_range(found.expiry_ms, end_ms - 10 * 210, end_ms + 100);
	rig_free(r);
}

/* A server comes back with a long-lived record. Its successor ends so soon that it is in no digest,
 * and is all that the partition has. */
static void a_successor_that_ends_soon(void **)
{
	struct rig *r = rig_new(2, 1, test_seed());
	struct record x = rig_record(1, 0, 0);
	uint8_t hash[20];
	struct table_key key = key_of(1, hash);

	rig_cluster(r, 1);
	uint64_t old = rig_version(r), newer = rig_version(r);
	rig_put(r, 0, 1, 1, old, HOUR_MS);
	rig_put(r, 0, 1, 1, newer, TABLE_DIGEST_MARGIN_MS - 100);
	rig_start(r, 1);
	rig_put(r, 1, 1, 1, old, HOUR_MS);
	rig_tell(r, 0);
	rig_run(r, INTERVAL_MS + 500);
	uint64_t there = table_version(
		server_table(r->node[1].server), &key, &x.ip, x.port, now_mono_ms(&r->now));
	assert_int_equal(version_order(there), newer);
	rig_free(r);
}

UNIT_MAIN()
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_large_partition),
		cmocka_unit_test(a_few_differ),
		cmocka_unit_test(a_full_receiver),
		cmocka_unit_test(overflowed_until_there_is_room),
		cmocka_unit_test(a_full_hash),
		cmocka_unit_test(a_source_dies),
		cmocka_unit_test(a_source_restarts),
		cmocka_unit_test(a_source_restarts_all_the_time),
		cmocka_unit_test(a_source_is_silent),
		cmocka_unit_test(the_pace),
		cmocka_unit_test(from_the_future),
		cmocka_unit_test(handing_on_keeps_lifetimes),
		cmocka_unit_test(a_successor_that_ends_soon),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
