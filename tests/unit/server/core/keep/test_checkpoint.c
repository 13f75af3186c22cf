/* SPDX-License-Identifier: BSD-2-Clause */
/* What was written comes back, whatever happens to the disk and the clocks. */
#include "core/keep/checkpoint.h"

#include <stdcountof.h>

#include "base/err.h"
#include "core/state/import.h"
#include "core/state/apply.h"

#include "checkpoint_rig.h"

static void what_was_written_comes_back(void **)
{
	static struct world w;

	setup_world(&w, test_seed());
	for (int step = 0; step < test_size(800, 4000); step++) {
		for (uint32_t n = rng_below(&w.rng, 30); n; n--)
			change(&w);
		w.ms += rng_below(&w.rng, 2000);
		if (rng_below(&w.rng, 200) == 0)
			w.ms += CHECKPOINT_ROUND_MS;
		bool written = rng_below(&w.rng, 5) != 0;
		while (plan(&w, written))
			;
		if (rng_below(&w.rng, 20) == 0)
			restart(&w);
		if (rng_below(&w.rng, 400) == 0) {
			w.disk.count = 0;
			memset(w.written, 0, sizeof(w.written));
			checkpoint_restart(w.checkpoint);
		}
	}
	end_world(&w);
}

/* The journal on the disk stays bounded, and so do the snapshots. */
static void the_disk_does_not_grow_for_ever(void **)
{
	static struct world w;

	setup_world(&w, test_seed());
	for (int step = 0; step < test_size(6000, 20000); step++) {
		change(&w);
		w.ms += 5;
		while (plan(&w, true))
			;
		assert_in_range(w.disk.count, 1, 4096 + 4 * HASHES + 2);
	}
	assert_true(checkpoint_usage(w.checkpoint).journal <= 4097);
	restart(&w);
	end_world(&w);
}

/* The server started without its disk. What it reads back later must stay on the disk. */
static void a_disk_that_comes_late(void **)
{
	static struct world w;

	setup_world(&w, test_seed());
	for (int n = 0; n < 200; n++) {
		change(&w);
		plan(&w, true);
	}
	assert_int_not_equal(pages_of(&w, 'j'), 0);
	stop(&w);
	start(&w);
	for (int n = 0; n < 20; n++)
		change(&w);
	load(&w, 0);
	checkpoint_catch_up(w.checkpoint);
	while (plan(&w, true))
		;
	assert_int_equal(pages_of(&w, 'j'), 0);
	assert_int_equal(checkpoint_usage(w.checkpoint).snapshots, pages_of(&w, 'i'));
	restart(&w);
	end_world(&w);
}

/* More changes than the journals can hold, before anything was written. */
static void too_much_at_once(void **)
{
	static struct world w;

	setup_world(&w, test_seed());
	for (int n = 0; n < 100000; n++)
		change(&w);
	assert_true(checkpoint_usage(w.checkpoint).waiting != 0);
	while (plan(&w, true))
		;
	assert_int_equal(checkpoint_usage(w.checkpoint).waiting, 0);
	restart(&w);
	end_world(&w);
}

/* The record has less than one tick of the table's clock left. It is dropped, because otherwise it
 * would live too long. */
static void less_is_left_than_a_tick(void **)
{
	static struct world w;
	uint8_t bytes[20];
	struct table_key key = key_of(0, bytes);
	struct record r = {.ip = ip_of(0), .port = 7, .version = UINT64_C(4) << 20};

	setup_world(&w, test_seed());
	struct now now = now_of(&w);
	r.expiry_ms = now_mono_ms(&now) + 5000;
	lane_apply(server_lane(w.server, 0), &key, &r, now_mono_ms(&now));
	while (plan(&w, true))
		;
	stop(&w);
	w.ms += 4950;
	start(&w);
	load(&w, 0);
	now = now_of(&w);
	assert_false(table_find(w.server->table, &key, &r.ip, r.port, now_mono_ms(&now), &r));
	end_world(&w);
}

/* Announces r's provider for hash number h, for life_ms. */
static void announce(struct world *w, uint32_t h, struct record *r, uint64_t life_ms)
{
	uint8_t bytes[20];
	struct table_key key = key_of(h, bytes);
	struct now now = now_of(w);

	r->version = version_next(&w->server->clock, now.wall_ms);
	r->expiry_ms = now_mono_ms(&now) + life_ms;
	lane_apply(server_lane(w->server, 0), &key, r, now_mono_ms(&now));
}

/* Records that other owners took over may be withdrawn there, so they must soon go from this disk
 * as well. */
static void what_was_let_go_of_does_not_come_back(void **)
{
	static struct world w;
	uint8_t bytes[20];
	struct record r = {.ip = ip_of(0), .port = 7};

	setup_world(&w, test_seed());
	for (uint32_t h = 0; h < HASHES; h++)
		announce(&w, h, &r, 3600000);
	while (plan(&w, true))
		;
	for (uint32_t h = 0; h < HASHES; h += 2) {
		uint32_t p = key_of(h, bytes).partition;
		struct now now = now_of(&w);
		uint64_t now_ms = now_mono_ms(&now);
		uint64_t digest = table_digest_of(table_digest(w.server->table, p, now_ms));
		assert_true(table_drop(w.server->table, p, digest, now_ms));
		marks_set(&w.server->missed, p);
	}
	for (int i = 0; i < 5; i++) {
		w.ms += 1000;
		while (plan(&w, true))
			;
	}
	stop(&w);
	start(&w);
	load(&w, 0);
	for (uint32_t h = 0; h < HASHES; h++) {
		struct table_key key = key_of(h, bytes);
		struct now now = now_of(&w);
		bool there = table_find(
			w.server->table, &key, &r.ip, r.port, now_mono_ms(&now), &r);
		assert_int_equal(there, h % 2);
	}
	end_world(&w);
}

/* A record of 30 s took the place of one of a day, and the journal has both. The short one ended
 * longer ago than any record may live now. The long one must not come back even so. */
static void lives_are_shorter_from_now_on(void **)
{
	static struct world w;
	uint8_t bytes[20];
	struct table_key key = key_of(0, bytes);
	struct record r = {.ip = ip_of(0), .port = 7};

	setup_world(&w, test_seed());
	for (uint64_t life_s = 86400; life_s; life_s = life_s > 30 ? 30 : 0) {
		announce(&w, 0, &r, life_s * 1000);
		while (plan(&w, true))
			;
	}
	stop(&w);
	w.ms += 7200000;
	w.policy.limits.grave_ms = 3600000;
	start(&w);
	load(&w, 0);
	struct now now = now_of(&w);
	assert_false(table_find(w.server->table, &key, &r.ip, r.port, now_mono_ms(&now), &r));
	w.ms += 7200000;
	now = now_of(&w);
	assert_false(table_find(w.server->table, &key, &r.ip, r.port, now_mono_ms(&now), &r));
	end_world(&w);
}

/* Each start rounds a record's end down. A withdrawal then ends at that earlier end, before the end
 * that the disk has for the record. */
static void what_is_withdrawn_stays_so_to_its_last_moment(void **)
{
	static struct world w;
	uint8_t bytes[20];
	struct table_key key = key_of(0, bytes);
	struct record r = {.ip = ip_of(0), .port = 7};

	setup_world(&w, test_seed());
	announce(&w, 0, &r, 30000);
	uint64_t end = w.ms + 30000;
	for (int starts = 0; starts < 3; starts++) {
		while (plan(&w, true))
			;
		stop(&w);
		w.ms += 37;
		start(&w);
		load(&w, 0);
	}
	struct now now = now_of(&w);
	uint64_t stamp = version_next(&w.server->clock, now.wall_ms);
	assert_true(lane_withdraw(server_lane(w.server, 0), &key, &r.ip, 7, stamp,
			    now_mono_ms(&now)) == TABLE_WITHDRAWN);
	while (plan(&w, true))
		;
	for (w.ms = end - 500; w.ms < end + 500; w.ms += (uint64_t)test_size(31, 9)) {
		stop(&w);
		start(&w);
		load(&w, 0);
		now = now_of(&w);
		assert_false(
			table_find(w.server->table, &key, &r.ip, r.port, now_mono_ms(&now), &r));
	}
	end_world(&w);
}

/* Limits apply to new records. Records that were taken under higher limits stay. */
static void a_lower_limit_takes_nothing_away(void **)
{
	static struct world w;
	struct record r = {.ip = ip_of(0), .port = 7};

	setup_world(&w, test_seed());
	for (uint32_t h = 0; h < 100; h++)
		announce(&w, h, &r, 3600000);
	w.policy.limits = (struct table_limits){
		.max_records = 40, .max_memory = 1, .max_providers_per_hash = 1, .grave_ms = 1000};
	for (int starts = 0; starts < 3; starts++) {
		while (plan(&w, true))
			;
		stop(&w);
		start(&w);
		load(&w, 0);
		assert_int_equal(table_usage(w.server->table).records, 100);
		announce(&w, 100, &r, 3600000);
		assert_int_equal(table_usage(w.server->table).records, 100);
	}
	end_world(&w);
}

static int restore(struct world *w, uint32_t h, uint64_t version)
{
	struct table_filling filling = {};
	struct now now = now_of(w);
	uint8_t bytes[20];
	struct table_key key = key_of(h, bytes);
	struct record r = {.ip = ip_of(0),
		.port = 7,
		.version = version,
		.expiry_ms = now_mono_ms(&now) + 3600000};

	int change = server_restore(w->server, &filling, &key, &r, &now);
	table_fill_end(w->server->table, &filling);
	return change;
}

/* A withdrawal that finds no room is lost, and an older copy of its record, read later, would come
 * back. So once something did not fit, no new record is taken. */
static void from_the_first_that_does_not_fit_nobody_new_comes(void **)
{
	static struct world w;
	uint32_t fitted = 0;

	setup_world(&w, test_seed());
	w.policy.limits.max_memory = 1 << 20;
	server_restoring(w.server, 1);
	/* While records are restored, withdrawals have no limit of their own. */
	for (; fitted < 10000; fitted++)
		assert_int_equal(restore(&w, fitted, 41), TABLE_BURIED);
	while (restore(&w, fitted, 40) == TABLE_APPEARED)
		fitted++;
	assert_in_range(table_usage(w.server->table).memory, 2 << 20, 4 << 20);
	assert_in_range(fitted, 20000, 100000);
	for (uint32_t h = fitted; h < fitted + 1000; h++) {
		assert_int_equal(restore(&w, h, 45), DHT_EFULL);
		assert_int_equal(restore(&w, h, 40), DHT_EFULL);
	}
	for (uint32_t h = 10000; h < fitted; h += 100)
		assert_int_equal(restore(&w, h, 45), TABLE_WITHDRAWN);
	server_restoring(w.server, -1);
	end_world(&w);
}

/* Records that were stored before there was a limit all come back. After that the limit holds. */
static void what_was_there_before_a_limit_comes_back(void **)
{
	static struct world w;

	setup_world(&w, test_seed());
	w.policy.limits.max_memory = 1 << 20;
	w.policy.max_restored = 64 << 20;
	server_restoring(w.server, 1);
	for (uint32_t h = 0; h < 100000; h++)
		assert_int_equal(restore(&w, h, 40), TABLE_APPEARED);
	server_restoring(w.server, -1);
	assert_true(table_usage(w.server->table).memory > 5 << 20);
	assert_int_equal(restore(&w, 100000, 40), DHT_EFULL);
	end_world(&w);
}

static bool is_there(struct world *w, uint32_t h, struct record *r)
{
	uint8_t bytes[20];
	struct table_key key = key_of(h, bytes);
	struct now now = now_of(w);

	return table_find(w->server->table, &key, &r->ip, r->port, now_mono_ms(&now), r);
}

static void restart_at(struct world *w, int64_t wall_off_ms)
{
	while (plan(w, true))
		;
	stop(w);
	w->wall_off_ms = wall_off_ms;
	start(w);
	load(w, 0);
}

/* The wall clock was a month ahead when these records came, and was then set right. They stay, and
 * can still be refreshed and withdrawn. Other servers would believe this one's new versions. */
static void a_clock_that_was_ahead_takes_nothing_away(void **)
{
	static struct world w;
	struct record r = {.ip = ip_of(0), .port = 7};
	uint8_t bytes[20];

	setup_world(&w, test_seed());
	w.wall_off_ms = INT64_C(30) * 86400 * 1000;
	for (uint32_t h = 0; h < 100; h++)
		announce(&w, h, &r, 3600000);
	restart_at(&w, 0);
	assert_int_equal(table_usage(w.server->table).records, 100);
	struct now now = now_of(&w);
	uint64_t stamp = version_next(&w.server->clock, now.wall_ms);
	assert_false(lane_version_ahead(stamp, &now));
	for (uint32_t h = 0; h < 10; h++) {
		struct table_key key = key_of(h, bytes);
		assert_int_equal(lane_withdraw(server_lane(w.server, 0), &key, &r.ip, 7, stamp,
					 now_mono_ms(&now)),
			TABLE_WITHDRAWN);
	}
	for (uint32_t h = 10; h < 20; h++)
		announce(&w, h, &r, 7200000);
	for (int starts = 0; starts < 2; starts++) {
		restart_at(&w, 0);
		assert_int_equal(table_usage(w.server->table).records, 90);
		now = now_of(&w);
		for (uint32_t h = 0; h < 100; h++) {
			assert_int_equal(is_there(&w, h, &r), h >= 10);
			uint64_t left_ms = h < 10 ? 0 : r.expiry_ms - now_mono_ms(&now);
			assert_int_equal(left_ms > 3600000, h >= 10 && h < 20);
		}
	}
	end_world(&w);
}

/* Withdraws what announce() has announced. */
static void withdraw(struct world *w, uint32_t h, const struct record *r)
{
	uint8_t bytes[20];
	struct table_key key = key_of(h, bytes);
	struct now now = now_of(w);
	uint64_t stamp = version_next(&w->server->clock, now.wall_ms);

	assert_int_equal(lane_withdraw(server_lane(w->server, 0), &key, &r->ip, r->port, stamp,
				 now_mono_ms(&now)),
		TABLE_WITHDRAWN);
}

/* The disk has versions from before the clock was wrong, and from then. The later ones win, also at
 * the starts after the next. */
static void check_newest(int64_t ahead_ms)
{
	static struct world w;
	struct record r = {.ip = ip_of(0), .port = 7};

	setup_world(&w, test_seed());
	for (uint32_t h = 0; h < 20; h++)
		announce(&w, h, &r, 3600000);
	while (plan(&w, true))
		;
	w.wall_off_ms = ahead_ms;
	for (uint32_t h = 0; h < 10; h++)
		withdraw(&w, h, &r);
	for (uint32_t h = 10; h < 20; h++)
		announce(&w, h, &r, 7200000);
	for (int starts = 0; starts < 3; starts++) {
		restart_at(&w, 0);
		struct now now = now_of(&w);
		for (uint32_t h = 0; h < 20; h++) {
			assert_int_equal(is_there(&w, h, &r), h >= 10);
			assert_true(h < 10 || r.expiry_ms > now_mono_ms(&now) + 7000000);
		}
	}
	end_world(&w);
}

static void what_came_while_the_clock_was_ahead_is_the_newest(void **)
{
	static const int days[] = {2, 30, 15 * 365, 40 * 365, 80 * 365};

	for (size_t i = 0; i < countof(days); i++)
		check_newest(INT64_C(86400) * 1000 * days[i]);
}

/* The wall clock is right again, but the versions are still ahead. So each follows the last one by
 * a small step. */
static void the_last_of_changes_in_a_row_is_the_newest(void **)
{
	static struct world w;
	struct record r = {.ip = ip_of(0)};

	setup_world(&w, test_seed());
	w.wall_off_ms = INT64_C(86400) * 1000 * 30;
	for (r.port = 1; r.port <= 30; r.port++)
		for (uint32_t h = 0; h < 20; h++)
			announce(&w, h, &r, 3600000);
	while (plan(&w, true))
		;
	w.wall_off_ms = 0;
	for (r.port = 1; r.port <= 30; r.port++) {
		for (uint32_t h = 0; h < 20; h++) {
			withdraw(&w, h, &r);
			announce(&w, h, &r, 3600000);
		}
	}
	restart_at(&w, 0);
	for (uint16_t port = 1; port <= 30; port++) {
		for (uint32_t h = 0; h < 20; h++) {
			r.port = port;
			assert_true(is_there(&w, h, &r));
		}
	}
	end_world(&w);
}

/* Another server took the withdrawal of a record, which this one refused while it had a version
 * from the future. After a start this server accepts it, even if the wall clock is ahead again
 * later. */
static void what_was_withdrawn_elsewhere_does_not_come_back(void **)
{
	static struct world w;
	struct record r = {.ip = ip_of(0), .port = 7};
	uint8_t bytes[20];
	struct table_key key = key_of(0, bytes);

	setup_world(&w, test_seed());
	w.wall_off_ms = INT64_C(30) * 86400 * 1000;
	announce(&w, 0, &r, 7200000);
	w.wall_off_ms = 0;
	w.ms += 1000;
	struct now now = now_of(&w);
	struct record gone = r;
	gone.version = version_withdrawal(version_at(now.wall_ms));
	struct lane *l = server_lane(w.server, 0);
	assert_int_equal(lane_apply_foreign(l, &key, &gone, false, &now), TABLE_UNCHANGED);
	w.ms += 1000;
	restart_at(&w, 0);
	assert_true(is_there(&w, 0, &r));
	now = now_of(&w);
	gone.expiry_ms = r.expiry_ms;
	l = server_lane(w.server, 0);
	assert_int_equal(lane_apply_foreign(l, &key, &gone, true, &now), TABLE_WITHDRAWN);
	restart_at(&w, 0);
	assert_false(is_there(&w, 0, &r));
	restart_at(&w, INT64_C(30) * 86400 * 1000);
	assert_false(is_there(&w, 0, &r));
	end_world(&w);
}

/* A dump has a record that was withdrawn while the clock was ahead. Importing it all the same does
 * not move this server's versions into the future. */
static void an_import_leaves_the_versions_in_the_present(void **)
{
	static struct world w;
	struct record r = {.ip = ip_of(0), .port = 7};
	uint8_t bytes[20];
	struct table_key key = key_of(0, bytes);

	setup_world(&w, test_seed());
	w.wall_off_ms = INT64_C(30) * 86400 * 1000;
	announce(&w, 0, &r, 3600000);
	withdraw(&w, 0, &r);
	restart_at(&w, 0);
	struct now now = now_of(&w);
	r.version = version_at(now.wall_ms - 1000);
	r.expiry_ms = now.wall_ms + 60000;
	assert_int_equal(server_import(w.server, &key, &r, true, &now), SERVER_IMPORT_NEW);
	assert_false(lane_version_ahead(version_next(&w.server->clock, now.wall_ms), &now));
	end_world(&w);
}

static void a_wall_clock_that_went_back(void **)
{
	static struct world w;

	setup_world(&w, test_seed());
	change(&w);
	while (plan(&w, true))
		;
	stop(&w);
	w.boot++;
	w.boot_ms = w.ms;
	w.wall_off_ms -= CHECKPOINT_BACK_MS + 1;
	start(&w);
	load(&w, DHT_EINVAL);
	w.wall_off_ms++;
	load(&w, 0);
	end_world(&w);
}

/* A machine has booted without the time. What is changed before it has the time is newer than what
 * is on the disk. But other servers would not accept versions that are a day ahead of this clock.
 */
static void versions_before_the_clock_is_right(void **)
{
	static const int64_t hour_ms = 3600 * 1000;
	static struct world w;

	for (int hours = 1; hours <= 100; hours += 99) {
		setup_world(&w, test_seed());
		change(&w);
		while (plan(&w, true))
			;
		struct now now = now_of(&w);
		uint64_t before = version_next(&w.server->clock, now.wall_ms);
		stop(&w);
		w.boot++;
		w.boot_ms = w.ms;
		w.wall_off_ms -= hours * hour_ms;
		start(&w);
		load(&w, DHT_EINVAL);
		now = now_of(&w);
		uint64_t next = version_next(&w.server->clock, now.wall_ms);
		assert_int_equal(next > before - (UINT64_C(1000) << 20), hours == 1);
		assert_false(lane_version_ahead(next, &now));
		end_world(&w);
	}
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_was_written_comes_back),
		cmocka_unit_test(the_disk_does_not_grow_for_ever),
		cmocka_unit_test(lives_are_shorter_from_now_on),
		cmocka_unit_test(what_was_let_go_of_does_not_come_back),
		cmocka_unit_test(a_disk_that_comes_late),
		cmocka_unit_test(too_much_at_once),
		cmocka_unit_test(less_is_left_than_a_tick),
		cmocka_unit_test(what_is_withdrawn_stays_so_to_its_last_moment),
		cmocka_unit_test(a_lower_limit_takes_nothing_away),
		cmocka_unit_test(from_the_first_that_does_not_fit_nobody_new_comes),
		cmocka_unit_test(what_was_there_before_a_limit_comes_back),
		cmocka_unit_test(a_clock_that_was_ahead_takes_nothing_away),
		cmocka_unit_test(what_came_while_the_clock_was_ahead_is_the_newest),
		cmocka_unit_test(the_last_of_changes_in_a_row_is_the_newest),
		cmocka_unit_test(what_was_withdrawn_elsewhere_does_not_come_back),
		cmocka_unit_test(an_import_leaves_the_versions_in_the_present),
		cmocka_unit_test(a_wall_clock_that_went_back),
		cmocka_unit_test(versions_before_the_clock_is_right),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
