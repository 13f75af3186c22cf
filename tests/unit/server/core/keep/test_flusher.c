/* SPDX-License-Identifier: BSD-2-Clause */
/* What the flusher wants done, one step after the other, on disks that fail. */
#include "core/keep/flusher.h"
#include "core/state/apply.h"

#include "checkpoint_rig.h"

#define SECOND      UINT64_C(1000000)
#define INTERVAL_US (10 * SECOND)

struct rig {
	struct world w;
	struct flusher f;
	enum flusher_file file;
	uint64_t us, stop_us;
	bool hurries, new_members;
	uint32_t stored;
};

static const char *const names[] = {
	[FLUSH_REST] = "rest",
	[FLUSH_OPEN] = "open",
	[FLUSH_RENEW] = "renew",
	[FLUSH_WRITE] = "write",
	[FLUSH_TELL] = "tell",
	[FLUSH_SETTLE] = "settle",
	[FLUSH_WELL] = "well",
	[FLUSH_MEMBERS] = "members",
	[FLUSH_END] = "end",
};

static struct rig *rig_new(bool first)
{
	struct rig *r = calloc(1, sizeof(*r));

	assert_non_null(r);
	setup_world(&r->w, 1);
	flusher_init(&r->f, r->w.checkpoint, first);
	r->file = FLUSH_SETTLED;
	r->us = SECOND;
	return r;
}

static void rig_free(struct rig *r)
{
	end_world(&r->w);
	free(r);
}

static enum flusher_step next(struct rig *r)
{
	const struct flusher_news news = {
		.at = moment_of(&r->w),
		.now_ms = r->w.ms + r->w.mono_base,
		.us = r->us,
		.interval_ms = INTERVAL_US / 1000,
		.file = r->file,
		.hurries = r->hurries,
		.new_members = r->new_members,
		.stop_us = r->stop_us,
	};

	r->hurries = false;
	return flusher_next(&r->f, &news);
}

/* Expects these steps and does them, without taking time. One with a '!' fails. */
static void go(struct rig *r, const char *steps)
{
	char text[200], *rest = text;

	snprintf(text, sizeof(text), "%s", steps);
	for (char *word = strsep(&rest, " "); word; word = strsep(&rest, " ")) {
		size_t len = strcspn(word, "!");
		bool fails = word[len];
		word[len] = 0;
		enum flusher_step step = next(r);
		assert_string_equal(names[step], word);
		if (fails)
			flusher_fail(&r->f, r->us);
		else if (step == FLUSH_RENEW)
			r->file = FLUSH_NEW;
		else if (step == FLUSH_SETTLE)
			r->file = FLUSH_SETTLED;
	}
}

/* Stores so many new records. Gives the ticket of an answer that waits for the last one. */
static uint64_t store(struct rig *r, uint32_t count)
{
	struct world *w = &r->w;
	struct now now = now_of(w);

	while (count-- > 0) {
		uint8_t bytes[20] = {};
		store_be32(bytes, ++r->stored * 0x9e3779b1);
		const struct record record = {.ip = ip_of(1),
			.port = 7,
			.version = version_next(&w->server->clock, now.wall_ms),
			.expiry_ms = now_mono_ms(&now) + 3600000};
		struct table_key key = table_key_of((struct span){bytes, sizeof(bytes)});
		assert_true(lane_apply(server_lane(w->server, 0), &key, &record,
				    now_mono_ms(&now)) >= 0);
	}
	return saving_ticket(&w->server->saving);
}

static enum saving_state state_of(const struct rig *r, uint64_t ticket)
{
	return saving_state(&r->w.server->saving, ticket);
}

static void after_each_interval(void **)
{
	struct rig *r = rig_new(false);

	go(r, "open write tell well members rest rest");
	assert_int_equal(flusher_until_us(&r->f), r->us + INTERVAL_US);
	uint64_t ticket = store(r, 1);
	r->us += INTERVAL_US - 1;
	go(r, "rest");
	r->us++;
	go(r, "open write");
	assert_int_equal(state_of(r, ticket), SAVING);
	go(r, "tell");
	assert_int_equal(state_of(r, ticket), SAVED);
	go(r, "well members rest");
	assert_true(r->f.has_all);
	/* There is nothing new. */
	r->us += INTERVAL_US;
	go(r, "open tell well members rest");
	rig_free(r);
}

static void at_once_for_who_waits(void **)
{
	struct rig *r = rig_new(true);

	go(r, "open write tell well members rest");
	/* Some wait and cannot say so. */
	assert_int_equal(flusher_until_us(&r->f), r->us + SECOND);
	store(r, 1);
	go(r, "rest");
	r->hurries = true;
	go(r, "open write tell well members rest");
	rig_free(r);
}

/* A failed write is tried again after FLUSHER_RETRY_MS, not earlier, even if an answer waits. */
static void after_a_failure(void **)
{
	struct rig *r = rig_new(false);
	uint64_t ticket = store(r, 1);

	go(r, "open write!");
	assert_int_equal(state_of(r, ticket), NOT_SAVED);
	go(r, "members rest");
	assert_int_equal(flusher_until_us(&r->f), r->us + 5 * SECOND);
	r->us += 5 * SECOND - 1;
	r->hurries = true;
	go(r, "rest");
	r->us++;
	go(r, "open write");
	assert_true(r->f.batch->count > 1);
	go(r, "tell well members rest");
	assert_int_equal(flusher_until_us(&r->f), r->us + INTERVAL_US);
	/* Between two rounds something may fail, too. */
	flusher_fail(&r->f, r->us);
	assert_int_equal(flusher_until_us(&r->f), r->us + 5 * SECOND);
	rig_free(r);
}

/* Nobody is told that something is saved in a file that no start would find. */
static void to_a_new_file(void **)
{
	struct rig *r = rig_new(false);
	uint64_t ticket = store(r, 1);

	go(r, "open write tell well members rest");
	r->us += INTERVAL_US;
	r->file = FLUSH_SPENT;
	go(r, "open renew! members rest");
	r->us += 5 * SECOND;
	ticket = store(r, 1);
	go(r, "open renew write");
	assert_true(r->f.batch->count > 1);
	go(r, "tell");
	assert_int_equal(state_of(r, ticket), NOT_SAVED);
	go(r, "settle! members rest");
	r->us += 5 * SECOND;
	/* Then the next batch follows at once: until it has begun, all answers are refused. */
	go(r, "open tell settle");
	assert_true(saving_fails(&r->w.server->saving));
	go(r, "tell well members rest");
	assert_false(saving_fails(&r->w.server->saving));
	rig_free(r);
}

static void without_a_file(void **)
{
	struct rig *r = rig_new(false);

	go(r, "open! members rest");
	r->us += 5 * SECOND;
	go(r, "open write tell well members rest");
	rig_free(r);
}

/* They have a time of their own, and keep no record waiting. */
static void members_fail_alone(void **)
{
	struct rig *r = rig_new(false);

	go(r, "open write tell well members! rest");
	assert_int_equal(flusher_until_us(&r->f), r->us + 5 * SECOND);
	r->us += SECOND;
	r->hurries = true;
	go(r, "open tell well rest");
	r->us += 4 * SECOND;
	go(r, "open tell well members rest");
	assert_int_equal(flusher_until_us(&r->f), r->us + INTERVAL_US);
	rig_free(r);
}

/* A new list neither waits for the interval nor changes it. After a failure it waits like all. */
static void new_members_go_alone(void **)
{
	struct rig *r = rig_new(false);
	uint64_t until_us = r->us + INTERVAL_US;

	go(r, "open write tell well members rest");
	store(r, 1);
	r->us += SECOND;
	r->new_members = true;
	go(r, "members rest");
	assert_int_equal(flusher_until_us(&r->f), until_us);
	go(r, "members! rest rest");
	r->us += 5 * SECOND;
	go(r, "open write! members rest rest");
	rig_free(r);
}

/* A stop breaks off what is under way. What comes then is the last try, and has little time. */
static void a_stop(void **)
{
	struct rig *r = rig_new(false);

	/* More than fits into two batches once all has to be written anew. */
	store(r, 12000);
	r->file = FLUSH_SPENT;
	go(r, "open renew write tell write");
	r->stop_us = r->us + SECOND;
	go(r, "tell members rest open write tell settle well members end");
	assert_true(r->f.has_all);
	r->file = FLUSH_SPENT;
	go(r, "open renew write");
	r->us += SECOND;
	go(r, "tell members end");
	assert_false(r->f.has_all);
	/* Another try, though the disk has just failed. */
	r->stop_us += 2 * SECOND;
	go(r, "open write! members end open write tell write tell settle well members! end");
	assert_false(r->f.has_all);
	rig_free(r);
}

/* Another server waits to delete its copy, in a mode in which no answer waits. */
static void soon_for_who_hands_over(void **)
{
	struct rig *r = rig_new(false);
	struct server *s = r->w.server;
	uint64_t ticket = 0;

	go(r, "open write tell well members rest");
	store(r, 1);
	go(r, "rest");
	assert_int_equal(server_is_saved(s, 0, &ticket), SAVING);
	go(r, "open write tell well members rest");
	assert_int_equal(server_is_saved(s, 0, &ticket), SAVED);
	go(r, "rest");
	ticket = 0;
	store(r, 1);
	assert_int_equal(server_is_saved(s, 0, &ticket), SAVING);
	go(r, "open write! members rest");
	assert_int_equal(server_is_saved(s, 0, &ticket), NOT_SAVED);
	rig_free(r);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(after_each_interval),
		cmocka_unit_test(at_once_for_who_waits),
		cmocka_unit_test(soon_for_who_hands_over),
		cmocka_unit_test(after_a_failure),
		cmocka_unit_test(to_a_new_file),
		cmocka_unit_test(without_a_file),
		cmocka_unit_test(members_fail_alone),
		cmocka_unit_test(new_members_go_alone),
		cmocka_unit_test(a_stop),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
