/* SPDX-License-Identifier: BSD-2-Clause */
#include <string.h>

#include "core/state/import.h"
#include "core/state/lane.h"

#include "../serve/rig.h"

#define HASH_TEXT "aabbccdd00112233445566778899aabbccddeeff"
#define LIFE_MS   UINT64_C(100000)
#define STAMP     (version_at(r->now.wall_ms) - 4096)

static struct table_key key(void)
{
	static uint8_t bytes[20];

	rig_unhex(HASH_TEXT, bytes, sizeof(bytes));
	return table_key_of((struct span){bytes, sizeof(bytes)});
}

static enum server_imported import(struct rig *r, uint64_t version, uint64_t end_ms)
{
	struct table_key k = key();
	struct record told = {
		.ip = rig_ip("192.0.2.7"), .port = 80, .version = version, .expiry_ms = end_ms};

	return server_import(r->server, &k, &told, false, &r->now);
}

static bool find(struct rig *r, struct record *found)
{
	struct table_key k = key();
	struct ip ip = rig_ip("192.0.2.7");

	return table_find(server_table(r->server), &k, &ip, 80, now_mono_ms(&r->now), found);
}

static uint64_t version_here(struct rig *r)
{
	struct table_key k = key();
	struct ip ip = rig_ip("192.0.2.7");

	return table_version(server_table(r->server), &k, &ip, 80, now_mono_ms(&r->now));
}

static void the_newer_stays(void **state)
{
	struct rig *r = *state;
	struct record found;

	assert_int_equal(import(r, STAMP, r->now.wall_ms + LIFE_MS), SERVER_IMPORT_NEW);
	assert_int_equal(import(r, STAMP - 8, r->now.wall_ms + LIFE_MS), SERVER_IMPORT_KEPT);
	assert_true(version_order(version_here(r)) == STAMP);
	assert_int_equal(import(r, STAMP + 8, r->now.wall_ms + LIFE_MS), SERVER_IMPORT_REFRESHED);
	assert_true(find(r, &found));
	assert_true(version_order(found.version) == STAMP + 8);
}

static void what_was_withdrawn_stays_so(void **state)
{
	struct rig *r = *state;
	struct record found;
	uint64_t end_ms = r->now.wall_ms + LIFE_MS;

	assert_int_equal(import(r, version_withdrawal(STAMP), end_ms), SERVER_IMPORT_WITHDRAWN);
	assert_int_equal(import(r, STAMP - 8, end_ms), SERVER_IMPORT_KEPT_OUT);
	assert_false(find(r, &found));
	assert_int_equal(import(r, STAMP + 16, end_ms), SERVER_IMPORT_NEW);
	assert_int_equal(
		import(r, version_withdrawal(STAMP + 16), end_ms), SERVER_IMPORT_WITHDRAWN);
	assert_false(find(r, &found));
}

static void what_was_withdrawn_is_brought_back(void **state)
{
	struct rig *r = *state;
	struct table_key k = key();
	struct record found, told = {.ip = rig_ip("192.0.2.7"),
				     .port = 80,
				     .version = STAMP,
				     .expiry_ms = r->now.wall_ms + LIFE_MS};

	/* A record that is only older than the server's stays out, because the server's may live
	 * longer. */
	assert_int_equal(import(r, STAMP + 8, told.expiry_ms + 5000), SERVER_IMPORT_NEW);
	assert_int_equal(server_import(r->server, &k, &told, true, &r->now), SERVER_IMPORT_KEPT);
	assert_int_equal(
		import(r, version_withdrawal(STAMP + 64), told.expiry_ms), SERVER_IMPORT_WITHDRAWN);
	assert_int_equal(server_import(r->server, &k, &told, true, &r->now), SERVER_IMPORT_NEW);
	assert_true(find(r, &found));
	assert_true(found.expiry_ms <= now_mono_ms(&r->now) + LIFE_MS + TABLE_TICK_MS);
	assert_true(version_order(found.version) > STAMP + 64);
	/* A withdrawal in the file does not get a newer version. */
	told.version = version_withdrawal(STAMP);
	assert_int_equal(server_import(r->server, &k, &told, true, &r->now), SERVER_IMPORT_KEPT);
	assert_true(find(r, &found));
}

/* The same withdrawal stands for longer once it has met a copy that lives longer. */
static void a_tombstone_stands_for_as_long_as_any(void **state)
{
	struct rig *r = *state;
	uint64_t end_ms = r->now.wall_ms + LIFE_MS, version = version_withdrawal(STAMP);
	struct record found;

	assert_int_equal(import(r, version, r->now.wall_ms + 2000), SERVER_IMPORT_WITHDRAWN);
	assert_int_equal(import(r, version, r->now.wall_ms + 2150), SERVER_IMPORT_KEPT);
	assert_int_equal(import(r, version, end_ms), SERVER_IMPORT_WITHDRAWN);
	assert_int_equal(import(r, version, r->now.wall_ms + 2000), SERVER_IMPORT_KEPT);
	uint64_t older = STAMP - 8;
	r->now.mono_us += 3000000;
	r->now.wall_ms += 3000;
	assert_int_equal(import(r, older, end_ms - 1000), SERVER_IMPORT_KEPT_OUT);
	assert_false(find(r, &found));
}

static void it_never_ends_later(void **state)
{
	struct rig *r = *state;
	struct record found;

	r->now.mono_us += 37000;
	for (uint64_t i = 0; i < 300; i++) {
		assert_int_equal(import(r, STAMP + 8 * i, r->now.wall_ms + 5000 + i),
			i ? SERVER_IMPORT_REFRESHED : SERVER_IMPORT_NEW);
		assert_true(find(r, &found));
		uint64_t left_ms = found.expiry_ms - now_mono_ms(&r->now);
		assert_true(left_ms <= 5000 + i && left_ms > 5000 + i - TABLE_TICK_MS);
	}
}

/* Otherwise each import of a server's own export would shorten all its records a little. */
static void the_same_again_stays_as_it_is(void **state)
{
	struct rig *r = *state;
	uint64_t end_ms = r->now.wall_ms + LIFE_MS;
	struct record before, after;

	assert_int_equal(import(r, STAMP, end_ms), SERVER_IMPORT_NEW);
	assert_true(find(r, &before));
	assert_int_equal(import(r, before.version, end_ms - 150), SERVER_IMPORT_KEPT);
	assert_true(find(r, &after));
	assert_true(before.expiry_ms == after.expiry_ms);
	/* A life that was really shortened does get shorter. */
	import(r, before.version, end_ms - 20000);
	assert_true(find(r, &after));
	assert_true(after.expiry_ms <= before.expiry_ms - 20000 + TABLE_TICK_MS);
}

/* Less than a tick would be rounded up to a whole one, so such a record is left out. */
static void the_last_moment_is_left_out(void **state)
{
	struct rig *r = *state;
	uint64_t end_ms = r->now.wall_ms + TABLE_TICK_MS;

	r->now.mono_us += 37000;
	assert_int_equal(import(r, STAMP, end_ms - 1), SERVER_IMPORT_OVER);
	assert_int_equal(import(r, STAMP, end_ms), SERVER_IMPORT_NEW);
}

static void what_is_over_is_left_out(void **state)
{
	struct rig *r = *state;

	assert_int_equal(import(r, STAMP, r->now.wall_ms), SERVER_IMPORT_OVER);
	assert_int_equal(import(r, STAMP, 0), SERVER_IMPORT_OVER);
	assert_true(version_here(r) == 0);
}

/* An older copy may still live on another server, so a tombstone keeps it out. The same version may
 * come back, because another server's clock may be right. */
static void of_what_was_shortened_a_tombstone_is_left(void **state)
{
	struct rig *r = *state;
	struct record found;
	uint64_t version = version_shortened(STAMP);

	r->policy.limits.grave_ms = 3600000;
	rig_restart(r, 1);
	assert_int_equal(import(r, version, r->now.wall_ms - 10), SERVER_IMPORT_WITHDRAWN);
	assert_false(find(r, &found));
	assert_int_equal(import(r, STAMP - 4, r->now.wall_ms + LIFE_MS), SERVER_IMPORT_KEPT_OUT);
	assert_int_equal(import(r, STAMP, r->now.wall_ms + LIFE_MS), SERVER_IMPORT_NEW);
}

static void a_life_has_its_limit(void **state)
{
	struct rig *r = *state;
	struct record found;

	assert_int_equal(import(r, STAMP, UINT64_MAX), SERVER_IMPORT_NEW);
	assert_true(find(r, &found));
	assert_true(found.expiry_ms <= now_mono_ms(&r->now) + (uint64_t)r->policy.max_ttl_s * 1000);
}

static void what_cannot_be_is_refused(void **state)
{
	struct rig *r = *state;
	struct table_key k = key();
	struct record told = {.ip = rig_ip("224.0.0.1"), .port = 80, .version = STAMP};
	uint64_t day_ms = 24 * 3600 * 1000;

	told.expiry_ms = r->now.wall_ms + LIFE_MS;
	assert_int_equal(
		server_import(r->server, &k, &told, false, &r->now), SERVER_IMPORT_ADDRESS);
	assert_int_equal(import(r, version_at(r->now.wall_ms + day_ms + 1), told.expiry_ms),
		SERVER_IMPORT_AHEAD);
	assert_int_equal(
		import(r, version_at(r->now.wall_ms + day_ms), told.expiry_ms), SERVER_IMPORT_NEW);
}

static void there_is_no_room_for_ever(void **state)
{
	struct rig *r = *state;
	struct table_key k = key();
	struct record told = {.ip = rig_ip("192.0.2.8"), .version = STAMP};

	r->policy.limits.max_records = 1;
	rig_restart(r, 1);
	told.expiry_ms = r->now.wall_ms + LIFE_MS;
	assert_int_equal(import(r, STAMP, told.expiry_ms), SERVER_IMPORT_NEW);
	assert_int_equal(server_import(r->server, &k, &told, false, &r->now), SERVER_IMPORT_FULL);
}

static void without_a_version_it_is_of_now(void **state)
{
	struct rig *r = *state;
	struct record found;
	uint64_t end_ms = r->now.wall_ms + LIFE_MS;

	assert_int_equal(import(r, STAMP, end_ms), SERVER_IMPORT_NEW);
	assert_int_equal(import(r, 0, end_ms), SERVER_IMPORT_REFRESHED);
	assert_true(find(r, &found));
	assert_true(version_wall_ms(found.version) == r->now.wall_ms);
	assert_int_equal(import(r, 1, end_ms), SERVER_IMPORT_WITHDRAWN);
	assert_false(find(r, &found));
	assert_true(version_is_withdrawal(version_here(r)));
}

/* After an import this server stamps above all versions that it has read. */
static void its_versions_are_observed(void **state)
{
	struct rig *r = *state;
	uint64_t ahead = version_at(r->now.wall_ms + 3600000);

	assert_int_equal(import(r, ahead, r->now.wall_ms + LIFE_MS), SERVER_IMPORT_NEW);
	assert_true(version_next(&r->server->clock, r->now.wall_ms) > ahead);
}

static void who_writes_it_down_is_told(void **state)
{
	struct rig *r = *state;
	uint32_t p = key().partition;
	uint64_t end_ms = r->now.wall_ms + LIFE_MS;

	assert_int_equal(server_record_changes(r->server, false), 0);
	assert_int_equal(import(r, STAMP, end_ms), SERVER_IMPORT_NEW);
	assert_true(marks_take(&r->server->missed, p));
	assert_int_equal(import(r, version_here(r), end_ms), SERVER_IMPORT_KEPT);
	assert_false(marks_take(&r->server->missed, p));
	server_forget_changes(r->server);
}

/* A client that waits with a WANT is answered when the import brings a provider. */
static void who_waits_is_told(void **state)
{
	struct rig *r = *state;

	assert_int_equal(rig_send(r, TRUSTED, "02 0014 " HASH_TEXT), 0);
	assert_int_equal(import(r, STAMP, r->now.wall_ms + LIFE_MS), SERVER_IMPORT_NEW);
	assert_int_equal(rig_tick(r, 10), 1);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
#define TEST(f) cmocka_unit_test_setup_teardown(f, rig_setup, rig_teardown)
		TEST(the_newer_stays),
		TEST(what_was_withdrawn_stays_so),
		TEST(what_was_withdrawn_is_brought_back),
		TEST(a_tombstone_stands_for_as_long_as_any),
		TEST(it_never_ends_later),
		TEST(the_same_again_stays_as_it_is),
		TEST(the_last_moment_is_left_out),
		TEST(what_is_over_is_left_out),
		TEST(of_what_was_shortened_a_tombstone_is_left),
		TEST(a_life_has_its_limit),
		TEST(what_cannot_be_is_refused),
		TEST(there_is_no_room_for_ever),
		TEST(without_a_version_it_is_of_now),
		TEST(its_versions_are_observed),
		TEST(who_writes_it_down_is_told),
		TEST(who_waits_is_told),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
