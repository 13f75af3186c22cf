/* SPDX-License-Identifier: BSD-2-Clause */
/* A server that saves before it acknowledges. The test decides what its disk does. */
#include <stdio.h>

#include "core/keep/checkpoint.h"
#include "core/reply/save.h"
#include "core/state/lane.h"
#include "core/state/apply.h"

#include "../serve/rig.h"

#define ANNOUNCE    "12 0024" TXID "0000003c 1f90" IP_7 "01 04 deadbeef"
#define DONE        "14 000e" TXID "0000003c 01 00"
#define NOT_IN_TIME "14 000e" TXID "0000003c 01 04"
#define WITHDRAW    "13 0020 8011223344556677 1f90" IP_7 "01 04 deadbeef"
#define WITHDRAWN   "14 000e 8011223344556677 00000000 01 00"

struct scene {
	struct rig *rig;
	struct checkpoint *checkpoint;
};

static int setup(void **state)
{
	static struct scene s;

	s.rig = rig_new();
	s.checkpoint = checkpoint_new(s.rig->server, true);
	*state = &s;
	return s.checkpoint ? 0 : -1;
}

static int teardown(void **state)
{
	struct scene *s = *state;

	checkpoint_free(s->checkpoint);
	rig_free(s->rig);
	return 0;
}

static bool begin(struct scene *s)
{
	uint64_t now_ms = now_mono_ms(&s->rig->now);
	struct checkpoint_moment at = {.boot_ms = now_ms, .wall_ms = s->rig->now.wall_ms};
	bool more;

	return checkpoint_plan(s->checkpoint, &at, now_ms, &more) != NULL;
}

static void write_all(struct scene *s)
{
	if (begin(s))
		checkpoint_done(s->checkpoint, true);
	checkpoint_settled(s->checkpoint);
}

/* Lets time pass and checks that this answer comes; NULL: none. */
static void comes(struct scene *s, uint64_t ms, const char *answer)
{
	assert_int_equal(rig_tick(s->rig, ms), answer ? 1 : 0);
	if (answer)
		rig_check_item(s->rig, 0, TRUSTED, answer);
}

static void done_is_said_when_it_is_saved(void **state)
{
	struct scene *s = *state;

	rig_expect(s->rig, TRUSTED, ANNOUNCE, NULL);
	assert_true(lane_has_pending_acks(s->rig->lane) && lane_is_waited_for(s->rig->lane));
	/* Other clients find the record at once. */
	rig_expect(s->rig, OTHER, "00 0004 deadbeef", "03 0010" IP_7);
	comes(s, 10, NULL);
	assert_true(lane_deadline(s->rig->lane) > s->rig->now.mono_us);
	write_all(s);
	assert_int_equal(lane_deadline(s->rig->lane), 0);
	comes(s, 0, DONE);
	assert_false(lane_has_pending_acks(s->rig->lane));
	rig_expect(s->rig, TRUSTED, WITHDRAW, NULL);
	write_all(s);
	comes(s, 0, WITHDRAWN);
	assert_int_equal(rig_stat(s->rig, STATS_ANSWER_DONE), 2);
}

static void an_address_waits_with_its_done(void **state)
{
	struct scene *s = *state;

	rig_expect(
		s->rig, TRUSTED, "12 0026" TXID "0000003c 1f90" IP_7 "01 04 deadbeef 0300", NULL);
	write_all(s);
	comes(s, 0, "14 001e" TXID "0000003c 01 00" IP_7);
	/* The disk does not answer. The status in the DONE says that the change is not saved. */
	rig_expect(s->rig, TRUSTED, "13 0022" TXID "1f90" IP_7 "01 04 deadbeef 0300", NULL);
	comes(s, PENDING_ACK_MS, "14 001e" TXID "00000000 01 04" IP_7);
}

static void what_came_while_a_batch_was_written_waits_for_the_next(void **state)
{
	struct scene *s = *state;

	rig_expect(s->rig, TRUSTED, ANNOUNCE, NULL);
	assert_true(begin(s));
	rig_expect(s->rig, TRUSTED, WITHDRAW, NULL);
	checkpoint_done(s->checkpoint, true);
	comes(s, 0, NULL);
	checkpoint_settled(s->checkpoint);
	comes(s, 0, DONE);
	comes(s, 0, NULL);
	write_all(s);
	comes(s, 0, WITHDRAWN);
}

/* The server remembers a request as carried out only when it was saved. */
static void a_request_that_comes_again(void **state)
{
	struct scene *s = *state;

	rig_expect(s->rig, TRUSTED, ANNOUNCE, NULL);
	rig_expect(s->rig, TRUSTED, ANNOUNCE, NULL);
	write_all(s);
	assert_int_equal(rig_tick(s->rig, 0), 2);
	rig_expect(s->rig, TRUSTED, ANNOUNCE, DONE);
	assert_int_equal(rig_stat(s->rig, STATS_REPEATS), 1);
}

/* The newer record is written instead. It may not be on the disk yet, or with an earlier end. */
static void what_lost_against_a_newer_one_is_not_written(void **state)
{
	static const uint8_t hash[20] = {1};
	struct scene *s = *state;
	struct lane *l = s->rig->lane;
	struct table_key key = table_key_of((struct span){hash, sizeof(hash)});
	uint64_t now_ms = now_mono_ms(&s->rig->now);
	uint64_t newer = version_next(&s->rig->server->clock, s->rig->now.wall_ms);
	struct record r = {.ip = ip_from_v4((uint8_t[]){192, 0, 2, 7}), .port = 7};
	struct record_item item;

	for (int withdrawn = 0; withdrawn < 2; withdrawn++) {
		r.version = newer | (uint64_t)withdrawn;
		r.expiry_ms = now_ms + 60000;
		lane_apply(l, &key, &r, now_ms);
		assert_true(journal_take(s->rig->server->journals[l->index], &item));
		assert_true(item.record.version == r.version);
		r.version = version_at(s->rig->now.wall_ms - 1000);
		r.expiry_ms = now_ms + 50000;
		assert_int_equal(lane_apply(l, &key, &r, now_ms), TABLE_UNCHANGED);
		assert_true(journal_take(s->rig->server->journals[l->index], &item));
		assert_true(item.record.version == (newer | (uint64_t)withdrawn));
		assert_in_range(item.record.expiry_ms, now_ms + 60000, now_ms + 60000 + 100);
	}
}

static void a_disk_that_fails(void **state)
{
	struct scene *s = *state;

	rig_expect(s->rig, TRUSTED, ANNOUNCE, NULL);
	assert_true(begin(s));
	checkpoint_done(s->checkpoint, false);
	comes(s, 0, NOT_IN_TIME);
	/* While the disk fails, the server answers at once and does not remember the request. */
	rig_expect(s->rig, TRUSTED, ANNOUNCE, NOT_IN_TIME);
	assert_int_equal(rig_stat(s->rig, STATS_REPEATS), 0);
	assert_int_equal(rig_stat(s->rig, STATS_NOT_SAVED), 2);
	write_all(s);
	rig_expect(s->rig, TRUSTED, ANNOUNCE, NULL);
	write_all(s);
	comes(s, 0, DONE);
}

static void a_disk_that_is_silent(void **state)
{
	struct scene *s = *state;

	rig_expect(s->rig, TRUSTED, ANNOUNCE, NULL);
	comes(s, PENDING_ACK_MS - 1, NULL);
	assert_int_equal(lane_deadline(s->rig->lane), s->rig->now.mono_us + 1000);
	comes(s, 1, NOT_IN_TIME);
	write_all(s);
	rig_expect(s->rig, TRUSTED, ANNOUNCE, NULL);
	lane_finish(s->rig->lane, &s->rig->now);
	comes(s, 0, NOT_IN_TIME);
}

/* Once a client has waited in vain, new requests do not wait, until the disk works again. */
static void a_batch_that_stalls(void **state)
{
	struct scene *s = *state;

	write_all(s);
	rig_expect(s->rig, TRUSTED, ANNOUNCE, NULL);
	assert_true(begin(s));
	comes(s, PENDING_ACK_MS - 1, NULL);
	rig_expect(s->rig, TRUSTED, WITHDRAW, NULL);
	comes(s, 1, NOT_IN_TIME);
	rig_expect(s->rig, TRUSTED, ANNOUNCE, NOT_IN_TIME);
	assert_int_equal(rig_stat(s->rig, STATS_NOT_SAVED), 2);
	/* A client that still waits may get a good answer. */
	checkpoint_done(s->checkpoint, true);
	checkpoint_settled(s->checkpoint);
	comes(s, 0, NULL);
	rig_expect(s->rig, TRUSTED, ANNOUNCE, NULL);
	write_all(s);
	assert_int_equal(rig_tick(s->rig, 0), 2);
	rig_check_item(s->rig, 0, TRUSTED, WITHDRAWN);
	rig_check_item(s->rig, 1, TRUSTED, DONE);
	assert_int_equal(rig_stat(s->rig, STATS_NOT_SAVED), 2);
}

/* More answers than the server can hold back, and more changes than a journal can hold. */
static void too_many_wait(void **state)
{
	struct scene *s = *state;
	char announce[128];
	size_t held = 0, refused = 0;

	for (unsigned i = 0; i < PENDING_ACKS_MAX + 10; i++) {
		snprintf(announce, sizeof(announce),
			"12 0024 %016x 0000003c 1f90" IP_7 "01 04 deadbeef", i);
		if (rig_send(s->rig, TRUSTED, announce) == 0)
			held++;
		else
			refused++;
	}
	assert_int_equal(held, PENDING_ACKS_MAX);
	assert_int_equal(rig_stat(s->rig, STATS_NOT_SAVED), refused);
	write_all(s);
	while (held) {
		size_t n = rig_tick(s->rig, 0);
		assert_in_range(n, 1, LANE_OUT_MAX);
		held -= n;
	}
	assert_int_equal(rig_stat(s->rig, STATS_NOT_SAVED), refused);
}

static void a_full_journal(void **state)
{
	struct scene *s = *state;
	struct record r = {.ip = rig_ip("192.0.2.7"), .port = 1, .version = 1000};
	struct table_key key = table_key_of((struct span){(const uint8_t *)"hash", 4});
	uint64_t now_ms = now_mono_ms(&s->rig->now);
	int change = 0;

	r.expiry_ms = now_ms + 60000;
	for (size_t n = 0; change >= 0; n++) {
		assert_true(n <= JOURNAL_SIZE);
		change = lane_apply(s->rig->lane, &key, &r, now_ms);
		r.version += 4;
	}
	rig_expect(s->rig, TRUSTED, ANNOUNCE, NOT_IN_TIME);
	write_all(s);
	rig_expect(s->rig, TRUSTED, ANNOUNCE, NULL);
	write_all(s);
	comes(s, 0, DONE);
}

/* A change that changes nothing is written too: another lane may have made it a moment ago, and not
 * written it yet. */
static void what_is_there_already_is_written_too(void **state)
{
	struct scene *s = *state;
	struct table_key key = table_key_of((struct span){(const uint8_t *)"hash", 4});
	uint64_t now_ms = now_mono_ms(&s->rig->now);
	struct record r = {.ip = rig_ip("192.0.2.7"),
		.port = 1,
		.version = 1000,
		.expiry_ms = now_ms + 3600000};
	const struct journal *j = s->rig->server->journals[0];

	assert_int_equal(lane_apply(s->rig->lane, &key, &r, now_ms), TABLE_APPEARED);
	uint64_t first = journal_pushed(j);
	assert_int_equal(lane_apply(s->rig->lane, &key, &r, now_ms), TABLE_UNCHANGED);
	assert_int_equal(journal_pushed(j), 2 * first);
	/* A small refresh is written as well. */
	r.version += 4;
	r.expiry_ms += 100;
	assert_int_equal(lane_apply(s->rig->lane, &key, &r, now_ms), TABLE_REFRESHED);
	assert_int_equal(journal_pushed(j), 3 * first);
}

/* The record is withdrawn already, but the lane that did it may not have written that yet. */
static void what_is_withdrawn_already_is_written_too(void **state)
{
	struct scene *s = *state;
	struct lane *l = s->rig->lane;
	struct server *server = s->rig->server;
	struct table_key key = table_key_of((struct span){(const uint8_t *)"hash", 4});
	uint64_t now_ms = now_mono_ms(&s->rig->now);
	struct record r = {.ip = rig_ip("192.0.2.7"),
		.port = 1,
		.version = 1000,
		.expiry_ms = now_ms + 3600000};
	struct record tombstone = r;
	struct record_item item;

	assert_int_equal(lane_apply(l, &key, &r, now_ms), TABLE_APPEARED);
	assert_true(journal_take(server->journals[l->index], &item));
	tombstone.version = version_withdrawal(1004);
	assert_int_equal(
		table_merge(server->table, &key, &tombstone, true, now_ms), TABLE_WITHDRAWN);
	assert_true(lane_withdraw(l, &key, &r.ip, r.port, 1008, now_ms) >= 0);
	assert_true(journal_take(server->journals[l->index], &item));
	assert_true(version_is_withdrawal(item.record.version));
	assert_true(item.record.expiry_ms >= r.expiry_ms);
	assert_int_equal(rig_stat(s->rig, STATS_RECORDS_WITHDRAWN), 0);
	/* A withdrawal of an unknown record leaves nothing. */
	r.port = 2;
	assert_int_equal(lane_withdraw(l, &key, &r.ip, 2, 1012, now_ms), TABLE_UNCHANGED);
	assert_int_equal(table_usage(server->table).tombstones, 1);
}

/* Another server may drop its copy when it hears that this one has saved the partition. */
static void a_partition_is_saved(void **state)
{
	struct scene *s = *state;
	struct server *server = s->rig->server;
	struct table_key key = table_key_of((struct span){(const uint8_t *)"hash", 4});
	uint64_t now_ms = now_mono_ms(&s->rig->now), ticket = 0;
	struct record r = {.ip = rig_ip("192.0.2.7"),
		.port = 1,
		.version = 1000,
		.expiry_ms = now_ms + 3600000};

	assert_true(lane_apply(server_cluster_lane(server), &key, &r, now_ms) >= 0);
	assert_int_equal(server_is_saved(server, key.partition, &ticket), SAVING);
	write_all(s);
	assert_int_equal(server_is_saved(server, key.partition, &ticket), SAVED);
	/* A change of this partition did not fit into a journal. So the partition has to be read,
	 * and then written. */
	marks_set(&server->missed, key.partition);
	ticket = 0;
	assert_int_equal(server_is_saved(server, key.partition, &ticket), SAVING);
	assert_int_equal(ticket, 0);
	assert_true(begin(s));
	assert_int_equal(server_is_saved(server, key.partition, &ticket), SAVING);
	assert_int_not_equal(ticket, 0);
	checkpoint_done(s->checkpoint, true);
	checkpoint_settled(s->checkpoint);
	assert_int_equal(server_is_saved(server, key.partition, &ticket), SAVING);
	write_all(s);
	assert_int_equal(server_is_saved(server, key.partition, &ticket), SAVED);
	ticket = 0;
	assert_int_equal(server_is_saved(server, key.partition, &ticket), SAVING);
	checkpoint_give_up(s->checkpoint);
	assert_int_equal(server_is_saved(server, key.partition, &ticket), NOT_SAVED);
}

/* The former owner drops its copy when this server says that it has saved the record. So the new
 * end must be on the disk, too. */
static void a_little_refresh_from_another_server(void **state)
{
	struct scene *s = *state;
	struct lane *l = s->rig->server->cluster_lane;
	struct table_key key = table_key_of((struct span){(const uint8_t *)"hash", 4});
	uint64_t now_ms = now_mono_ms(&s->rig->now);
	struct record r = {
		.port = 7, .version = version_next(&l->server->clock, s->rig->now.wall_ms)};

	r.ip = ip_from_v4((const uint8_t[]){192, 0, 2, 7});
	r.expiry_ms = now_ms + UINT64_C(24) * 3600 * 1000;
	assert_int_equal(lane_apply(l, &key, &r, now_ms), TABLE_APPEARED);
	write_all(s);
	assert_int_equal(checkpoint_usage(s->checkpoint).journal, 1);
	r.version = version_next(&l->server->clock, s->rig->now.wall_ms);
	r.expiry_ms += UINT64_C(600) * 1000;
	assert_int_equal(lane_apply(l, &key, &r, now_ms), TABLE_REFRESHED);
	write_all(s);
	assert_int_equal(checkpoint_usage(s->checkpoint).journal, 2);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(done_is_said_when_it_is_saved),
		TEST(an_address_waits_with_its_done),
		TEST(what_came_while_a_batch_was_written_waits_for_the_next),
		TEST(a_request_that_comes_again),
		TEST(what_lost_against_a_newer_one_is_not_written),
		TEST(a_disk_that_fails),
		TEST(a_disk_that_is_silent),
		TEST(a_batch_that_stalls),
		TEST(too_many_wait),
		TEST(a_full_journal),
		TEST(what_is_there_already_is_written_too),
		TEST(what_is_withdrawn_already_is_written_too),
		TEST(a_partition_is_saved),
		TEST(a_little_refresh_from_another_server),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
