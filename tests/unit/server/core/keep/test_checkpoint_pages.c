/* SPDX-License-Identifier: BSD-2-Clause */
/* Snapshots that take more than one batch, and pages that are missing. */
#include "core/keep/checkpoint.h"

#include "base/err.h"
#include "core/state/apply.h"

#include "checkpoint_rig.h"

/* ---- More than a batch ---- */

#define CROWD_HASHES    40
#define CROWD_PROVIDERS 6000

/* Finds hashes that are all in one partition. */
static void find_crowd(uint8_t crowd[CROWD_HASHES][20])
{
	uint32_t n = 0;

	for (uint32_t i = 0; n < CROWD_HASHES; i++) {
		memset(crowd[n], 0, 20);
		store_be32(crowd[n], i);
		n += table_key_of((struct span){crowd[n], 20}).partition == 77;
	}
}

static struct ip crowd_ip(uint8_t generation, uint32_t p)
{
	const uint8_t v4[] = {10, generation, (uint8_t)(p >> 8), (uint8_t)p};

	return ip_from_v4(v4);
}

static void crowd_comes(struct world *w, uint8_t crowd[CROWD_HASHES][20], uint8_t generation)
{
	struct now now = now_of(w);

	for (uint32_t i = 0; i < CROWD_HASHES * CROWD_PROVIDERS; i++) {
		struct table_key key = table_key_of((struct span){crowd[i % CROWD_HASHES], 20});
		struct record r = {.ip = crowd_ip(generation, i / CROWD_HASHES), .port = 7};
		r.version = version_next(&w->server->clock, now.wall_ms);
		r.expiry_ms = now_mono_ms(&now) + 80000000;
		lane_apply(server_lane(w->server, 0), &key, &r, now_mono_ms(&now));
	}
}

static uint32_t crowd_lacks(struct world *w, uint8_t crowd[CROWD_HASHES][20], uint8_t generation)
{
	struct now now = now_of(w);
	struct record r;
	uint32_t lacks = 0;

	for (uint32_t i = 0; i < CROWD_HASHES * CROWD_PROVIDERS; i++) {
		struct table_key key = table_key_of((struct span){crowd[i % CROWD_HASHES], 20});
		struct ip ip = crowd_ip(generation, i / CROWD_HASHES);
		lacks += !table_find(w->server->table, &key, &ip, 7, now_mono_ms(&now), &r);
	}
	return lacks;
}

/* The old snapshot stays until the new one is complete, however many batches that takes. */
static void a_crash_in_the_midst_of_a_snapshot(void **)
{
	static uint8_t crowd[CROWD_HASHES][20];
	static struct world w;

	find_crowd(crowd);
	setup_world(&w, test_seed());
	crowd_comes(&w, crowd, 1);
	while (plan(&w, true))
		;
	assert_true(checkpoint_usage(w.checkpoint).snapshots > CHECKPOINT_PAGES);
	for (int batches = test_size(3, 1); batches < 5; batches++) {
		bool more = true;
		w.ms += 1000;
		crowd_comes(&w, crowd, 2);
		for (int i = 0; i < batches; i++)
			more = plan(&w, true);
		assert_true(more == (batches < 4));
		stop(&w);
		start(&w);
		load(&w, 0);
		assert_int_equal(crowd_lacks(&w, crowd, 1), 0);
	}
	assert_int_equal(crowd_lacks(&w, crowd, 2), 0);
	assert_int_equal(checkpoint_usage(w.checkpoint).snapshots, pages_of(&w, 'i'));
	end_world(&w);
}

/* A partition that is marked again and again does not keep the others waiting. */
static void marked_ones_take_turns(void **)
{
	static uint8_t crowd[CROWD_HASHES][20];
	static struct world w;
	uint32_t last = TABLE_PARTITIONS - 1;

	find_crowd(crowd);
	setup_world(&w, test_seed());
	crowd_comes(&w, crowd, 1);
	marks_set(&w.server->missed, last);
	for (int i = 0; i < 5; i++) {
		marks_set(&w.server->missed, 77);
		plan(&w, true);
	}
	assert_false(marks_has(&w.server->missed, last));
	end_world(&w);
}

/* The ends in a page count from a clock that the file also has. Without that clock all pages are
 * damaged. */
static void pages_without_a_clock(void **)
{
	static const uint8_t c = 'c';
	const struct checkpoint_op clock = {.key_len = 1, .key = {c}};
	static struct checkpoint_load loads;
	static struct world w;

	setup_world(&w, test_seed());
	change(&w);
	while (plan(&w, true))
		;
	stop(&w);
	start(&w);
	struct checkpoint_moment at = moment_of(&w);
	struct now now = now_of(&w);
	struct pair *p = disk_find(&w.disk, &clock);
	assert_non_null(p);
	*p = w.disk.v[--w.disk.count];
	assert_int_equal(
		checkpoint_clock(w.checkpoint, (struct span){}, &at, now_mono_ms(&now)), 0);
	memset(&loads, 0, sizeof(loads));
	load_pairs(&w, &loads, 1, &now);
	assert_int_equal(loads.pages, w.disk.count);
	assert_int_equal(loads.malformed, w.disk.count);
	assert_int_equal(loads.records, 0);
	end_world(&w);
}

/* Restarts the server and reads everything that it has written, in one thread. */
static struct checkpoint_load *read_again(struct world *w)
{
	static struct checkpoint_found found;
	static struct checkpoint_load loads;

	stop(w);
	start(w);
	struct checkpoint_moment at = moment_of(w);
	struct now now = now_of(w);
	memset(&found, 0, sizeof(found));
	loads = (struct checkpoint_load){.found = &found};
	assert_int_equal(
		checkpoint_clock(w->checkpoint, disk_clock(&w->disk), &at, now_mono_ms(&now)), 0);
	load_pairs(w, &loads, 1, &now);
	checkpoint_load_end(w->checkpoint, &loads);
	return &loads;
}

/* One page gets a number that is too high, so that the snapshot lacks the page that it was. */
static void a_snapshot_that_lacks_a_page(void **)
{
	static uint8_t crowd[CROWD_HASHES][20];
	static struct world w;
	size_t i = 0;

	find_crowd(crowd);
	setup_world(&w, test_seed());
	crowd_comes(&w, crowd, 1);
	while (plan(&w, true))
		;
	struct checkpoint_load *loads = read_again(&w);
	assert_int_equal(checkpoint_loaded(w.checkpoint, loads, 1), 0);
	while (i < w.disk.count && w.disk.v[i].key[0] != 'i')
		i++;
	assert_true(i < w.disk.count);
	w.disk.v[i].key[3] ^= 0x40;
	loads = read_again(&w);
	assert_int_equal(loads->malformed, 0);
	assert_int_equal(checkpoint_loaded(w.checkpoint, loads, 1), DHT_EMALFORMED);
	assert_int_equal(checkpoint_usage(w.checkpoint).snapshots, 0);
	end_world(&w);
}

/* After a start the wall clock may be behind the last stamps, before those records have been
 * read. */
static void stamps_after_a_start(void **)
{
	static struct world w;

	setup_world(&w, test_seed());
	for (int n = 0; n < 100; n++)
		change(&w);
	while (plan(&w, true))
		;
	w.wall_off_ms -= 3600 * 1000;
	uint64_t newest = atomic_load(&w.server->clock.last);
	struct checkpoint_moment at = moment_of(&w);
	stop(&w);
	start(&w);
	struct now now = now_of(&w);
	assert_int_equal(
		checkpoint_clock(w.checkpoint, disk_clock(&w.disk), &at, now_mono_ms(&now)), 0);
	assert_true(version_next(&w.server->clock, now.wall_ms) > newest);
	end_world(&w);
}

#define RUSH 600000

/* Writes a batch to a disk that accepts everything and keeps nothing. */
static bool write_batch(struct world *w)
{
	struct checkpoint_moment at = moment_of(w);
	struct now now = now_of(w);
	bool more;

	if (!checkpoint_plan(w->checkpoint, &at, now_mono_ms(&now), &more))
		return false;
	checkpoint_done(w->checkpoint, true);
	return more;
}

/* The table may have got no memory, also in a load on demand, or a thread none to read pages. */
static void a_lack_of_memory_is_no_fault_of_the_file(void **)
{
	static struct world w;
	static struct checkpoint_found found[2];

	setup_world(&w, test_seed());
	for (int in_table = 0; in_table < 2; in_table++) {
		struct checkpoint_load loads[2] = {{.found = &found[0], .unread = 1},
			{.found = &found[1], .out_of_memory = !in_table}};
		atomic_store(&w.server->unread, true);
		atomic_store(&w.server->out_of_memory, in_table);
		assert_int_equal(checkpoint_loaded(w.checkpoint, loads, 2), DHT_ENOMEM);
		assert_true(atomic_load(&w.server->unread));
	}
	load(&w, 0);
	assert_false(atomic_load(&w.server->unread));
	end_world(&w);
}

/* Stores many records one after the other, with a batch now and then. */
static void rush(struct world *w)
{
	uint8_t hash[20] = {};

	for (uint32_t i = 0; i < RUSH; i++) {
		struct now now = now_of(w);
		store_be32(hash, i);
		struct table_key key = table_key_of((struct span){hash, 20});
		struct record r = {.ip = ip_of(0), .port = 7};
		r.version = version_next(&w->server->clock, now.wall_ms);
		r.expiry_ms = now_mono_ms(&now) + 80000000;
		lane_apply(server_lane(w->server, 0), &key, &r, now_mono_ms(&now));
		if (i % 10000 == 0)
			write_batch(w);
	}
}

/* A new member gets many records in a short time. On a disk with little room, the journal must be
 * short again soon. */
static void a_journal_after_a_rush(void **)
{
	static struct world w;

	setup_world(&w, test_seed());
	checkpoint_spare_room(w.checkpoint, true);
	rush(&w);
	w.ms += 100;
	write_batch(&w);
	w.ms += 100;
	while (write_batch(&w))
		;
	struct checkpoint_usage u = checkpoint_usage(w.checkpoint);
	assert_in_range(u.snapshots, RUSH / 70, RUSH / 30);
	assert_in_range(u.journal, 0, u.snapshots / 8);
	end_world(&w);
}

struct wear {
	uint64_t snapshots, longest; /* pages: at the end, and the most that the journal has had */
	uint64_t written;            /* pages of snapshots and journal */
};

/* Announces each record once, a thousand a second. */
static void renew_all(struct world *w, uint32_t records, struct wear *wear)
{
	uint8_t hash[32] = {};

	for (uint32_t i = 0; i < records; i++) {
		struct now now = now_of(w);
		store_be32(hash, i);
		struct table_key key = table_key_of((struct span){hash, sizeof(hash)});
		struct record r = {.ip = ip_from_v4((const uint8_t[]){192, 0, 2, 7}), .port = 7};
		r.version = version_next(&w->server->clock, now.wall_ms);
		r.expiry_ms = now_mono_ms(&now) + records + records / 9;
		lane_apply(server_lane(w->server, 0), &key, &r, now_mono_ms(&now));
		if (i % 1000 != 999)
			continue;
		w->ms += 1000;
		const struct checkpoint_moment at = moment_of(w);
		now = now_of(w);
		for (bool more = true; more;) {
			const struct checkpoint_batch *b = checkpoint_plan(
				w->checkpoint, &at, now_mono_ms(&now), &more);
			if (!b)
				break;
			for (size_t k = 0; k < b->count; k++)
				wear->written += b->ops[k].value.len > 0;
			checkpoint_done(w->checkpoint, true);
		}
		const struct checkpoint_usage u = checkpoint_usage(w->checkpoint);
		wear->snapshots = u.snapshots;
		wear->longest = u.journal > wear->longest ? u.journal : wear->longest;
	}
}

static struct wear wear_of(uint32_t records, bool lacks_room)
{
	static struct world w;
	struct wear wear = {};

	setup_world(&w, test_seed());
	checkpoint_spare_room(w.checkpoint, lacks_room);
	renew_all(&w, records, &(struct wear){});
	renew_all(&w, records, &wear);
	renew_all(&w, records, &wear);
	end_world(&w);
	return wear;
}

/* A compaction writes all snapshots again, so it waits until each record has changed. */
static void a_round_of_renewals_takes_one_compaction(void **)
{
	const uint32_t records = 200000, changed = 2 * records / 36;
	const struct wear usual = wear_of(records, false), sparing = wear_of(records, true);

	assert_in_range(usual.longest, changed / 2, changed / 2 + usual.snapshots / 16);
	assert_in_range(usual.written, changed, changed + 2 * usual.snapshots + 1000);
	assert_in_range(sparing.longest, 1024, usual.snapshots / 7);
	assert_true(sparing.written > 2 * usual.written);
}

/* Plans one second's batches, and returns their number of pages. */
static uint64_t write_a_second(struct world *w)
{
	uint64_t pages = 0;

	w->ms += 1000;
	const struct checkpoint_moment at = moment_of(w);
	const struct now now = now_of(w);
	checkpoint_spare_room(w->checkpoint, true);
	for (bool more = true; more;) {
		const struct checkpoint_batch *b = checkpoint_plan(
			w->checkpoint, &at, now_mono_ms(&now), &more);
		if (!b)
			break;
		for (size_t k = 0; k < b->count; k++)
			pages += b->ops[k].value.len > 0;
		checkpoint_done(w->checkpoint, true);
	}
	return pages;
}

/* The file has free pages for batches of the usual size, but could not grow for larger ones. */
static void a_disk_that_fills_at_once_hurries_nothing(void **)
{
	static struct world w;

	setup_world(&w, test_seed());
	do
		renew_all(&w, 150000, &(struct wear){});
	while (checkpoint_usage(w.checkpoint).journal < 2500);
	for (int s = 0; s < 30; s++)
		assert_in_range(write_a_second(&w), 0, 1024 + 64);
	assert_in_range(checkpoint_usage(w.checkpoint).journal, 0, 1024);
	/* From now on the short journal counts. */
	checkpoint_hurry(w.checkpoint, true);
	renew_all(&w, 80000, &(struct wear){});
	checkpoint_hurry(w.checkpoint, false);
	assert_true(write_a_second(&w) > 1024 + 64);
	end_world(&w);
}

/* A start reads the whole journal before the server answers. */
static void the_journal_of_a_large_table_is_limited(void **)
{
	if (!test_size(0, 1))
		SKIP("it runs in ./check stress");
	const struct wear wear = wear_of(1600000, false);
	assert_true(wear.snapshots > 40000);
	assert_in_range(wear.longest, 32000, 32768 + wear.snapshots / 16);
}

/* The faster changes come, the sooner the next batch must be. Once a journal is full, a whole
 * partition has to be written. */
static void a_rush_is_written_sooner(void **)
{
	static struct world w;

	setup_world(&w, test_seed());
	write_batch(&w);
	w.ms += 1000;
	write_batch(&w);
	assert_int_equal(checkpoint_rest_ms(w.checkpoint, 1000), 1000);
	assert_false(checkpoint_is_pressed(w.checkpoint));
	for (int n = 0; n < 20000; n++)
		change(&w);
	assert_true(checkpoint_is_pressed(w.checkpoint));
	w.ms += 1000;
	write_batch(&w);
	assert_false(checkpoint_is_pressed(w.checkpoint));
	assert_in_range(checkpoint_rest_ms(w.checkpoint, 1000), 200, 900);
	w.ms += 1000;
	write_batch(&w);
	assert_int_equal(checkpoint_rest_ms(w.checkpoint, 1000), 1000);
	end_world(&w);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_crash_in_the_midst_of_a_snapshot),
		cmocka_unit_test(marked_ones_take_turns),
		cmocka_unit_test(pages_without_a_clock),
		cmocka_unit_test(a_snapshot_that_lacks_a_page),
		cmocka_unit_test(stamps_after_a_start),
		cmocka_unit_test(a_lack_of_memory_is_no_fault_of_the_file),
		cmocka_unit_test(a_journal_after_a_rush),
		cmocka_unit_test(a_disk_that_fills_at_once_hurries_nothing),
		cmocka_unit_test(a_round_of_renewals_takes_one_compaction),
		cmocka_unit_test(the_journal_of_a_large_table_is_limited),
		cmocka_unit_test(a_rush_is_written_sooner),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
