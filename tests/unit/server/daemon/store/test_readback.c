/* SPDX-License-Identifier: BSD-2-Clause */
/* Reading back a real file, while other threads use the table. */
#include "config.h"

#include <pthread.h>

#include "base/err.h"
#include "core/state/lane.h"
#include "core/state/apply.h"
#include "daemon/store/now.h"
#include "daemon/store/readback.h"
#include "sys/guard.h"

#include "statefile_rig.h"

#define RECORDS 20000
#define ASKERS  3

static const struct policy policy = {
	.name = "",
	.ttl_s = 1800,
	.want_ttl_s = 600,
	.max_ttl_s = 86400,
	.limits = {.grave_ms = UINT64_C(86400000)},
	.max_datagram = MSG_DATAGRAM_DEFAULT,
};

struct side {
	struct server *server;
	struct checkpoint *checkpoint;
	struct statefile *file;
};

static void start(struct side *s, struct place *p)
{
	static const struct server_seed seed = {.random = 7};
	struct now now = clock_now();

	s->server = server_new(&policy, &seed, 1, &now);
	s->checkpoint = s->server ? checkpoint_new(s->server, false) : NULL;
	assert_non_null(s->checkpoint);
	s->file = open_it(p);
}

static void stop(struct side *s)
{
	statefile_close(s->file);
	checkpoint_free(s->checkpoint);
	server_free(s->server);
}

static struct checkpoint_moment moment(void)
{
	struct now now = clock_now();

	return (struct checkpoint_moment){
		.boot_ms = now_mono_ms(&now), .wall_ms = now.wall_ms, .boot = {1}};
}

static struct table_key key_of(uint32_t i, uint8_t hash[static 20])
{
	memset(hash, 0, 20);
	store_be32(hash, i);
	return table_key_of((struct span){.p = hash, .len = 20});
}

static struct ip ip_of(uint32_t i)
{
	uint8_t b[4] = {10, (uint8_t)(i >> 16), (uint8_t)(i >> 8), (uint8_t)i};

	return ip_from_v4(b);
}

static void write_all(struct side *s)
{
	bool more = true;

	while (more) {
		struct checkpoint_moment at = moment();
		const struct checkpoint_batch *b = checkpoint_plan(
			s->checkpoint, &at, at.boot_ms, &more);
		if (!b)
			continue;
		assert_int_equal(statefile_write(s->file, b, 0), 0);
		checkpoint_done(s->checkpoint, true);
	}
}

/* Writes most records in snapshots, and the last ones in the journal. */
static void fill(struct place *p)
{
	struct side s;

	start(&s, p);
	for (uint32_t i = 0; i < RECORDS; i++) {
		struct now now = clock_now();
		uint8_t hash[20];
		struct table_key key = key_of(i, hash);
		struct record r = {.ip = ip_of(i),
			.port = 80,
			.version = version_next(&s.server->clock, now.wall_ms),
			.expiry_ms = now_mono_ms(&now) + 3600000};
		lane_apply(server_lane(s.server, 0), &key, &r, now_mono_ms(&now));
		if (i == RECORDS / 10 * 9) {
			for (uint32_t part = 0; part < TABLE_PARTITIONS; part++)
				marks_set(&s.server->missed, part);
			write_all(&s);
		}
	}
	write_all(&s);
	stop(&s);
}

/* ---- Requests while it reads ---- */

struct crowd {
	struct side s;
	pthread_t askers[ASKERS];
	_Atomic(uint32_t) next, missed;
	int usable;
};

static void *ask(void *arg)
{
	struct crowd *c = arg;
	uint32_t i;

	/* Goes through all records in large steps, so that each is in another partition. */
	while ((i = atomic_fetch_add(&c->next, 1)) < RECORDS) {
		struct now now = clock_now();
		uint8_t hash[20];
		struct table_key key = key_of(i * 7919 % RECORDS, hash);
		struct ip ip = ip_of(i * 7919 % RECORDS);
		struct record r;
		if (!table_find(server_table(c->s.server), &key, &ip, 80, now_mono_ms(&now), &r))
			atomic_fetch_add(&c->missed, 1);
	}
	return NULL;
}

static void let_them_ask(void *arg)
{
	struct crowd *c = arg;

	c->usable++;
	for (int i = 0; i < ASKERS; i++)
		assert_int_equal(pthread_create(&c->askers[i], NULL, ask, c), 0);
}

static int read_all(struct readback *out, struct crowd *c, struct readback_early *early)
{
	_Atomic(uint64_t) progress = 0;
	const struct readback_job job = {
		.checkpoint = c->s.checkpoint,
		.file = c->s.file,
		.threads = 2,
		.at = moment(),
		.progress = &progress,
		.early = early,
		.usable = let_them_ask,
		.arg = c,
	};

	return readback(out, &job);
}

static void nobody_misses_anything(void **state)
{
	struct readback_early *early = calloc(1, sizeof(*early));
	struct crowd c = {};
	struct readback out;

	assert_non_null(early);
	fill(*state);
	start(&c.s, *state);
	assert_int_equal(read_all(&out, &c, early), 0);
	assert_int_equal(c.usable, 1);
	for (int i = 0; i < ASKERS; i++)
		pthread_join(c.askers[i], NULL);
	assert_int_equal(c.missed, 0);
	assert_int_equal(out.sum.alive, RECORDS);
	assert_int_equal(table_usage(server_table(c.s.server)).records, RECORDS);
	/* The checkpointer knows that everything is on the disk, so nothing waits to be written. */
	assert_int_equal(checkpoint_usage(c.s.checkpoint).waiting, 0);
	stop(&c.s);
	free(early);
}

/* Fills every nth leaf page (P_LEAF in lmdb.h) with zeros, if it begins with a key of this kind. */
static void damage(const struct place *p, uint8_t kind, int nth)
{
	static uint8_t page[4096];
	FILE *f = fopen(p->file, "r+b");
	int seen = 0;

	assert_non_null(f);
	for (long at = 2 * 4096; fseek(f, at, SEEK_SET) == 0 && fread(page, 4096, 1, f) == 1;
		at += 4096) {
		size_t node = page[16] | (size_t)page[17] << 8;
		if (!(page[10] & 2) || node + 9 > sizeof(page) || page[node + 8] != kind ||
			seen++ % nth)
			continue;
		memset(page, 0, sizeof(page));
		assert_int_equal(fseek(f, at, SEEK_SET), 0);
		assert_int_equal(fwrite(page, sizeof(page), 1, f), 1);
	}
	assert_true(seen > 0);
	assert_int_equal(fclose(f), 0);
}

/* Returns how many records are read back from a file with this damage. */
static uint64_t read_damaged(struct place *p, uint8_t kind, int nth)
{
	struct readback_early *early = calloc(1, sizeof(*early));
	struct crowd c = {};
	struct readback out;

	assert_non_null(early);
	fill(p);
	damage(p, kind, nth);
	start(&c.s, p);
	assert_int_equal(read_all(&out, &c, early), DHT_EMALFORMED);
	for (int i = 0; c.usable && i < ASKERS; i++)
		pthread_join(c.askers[i], NULL);
	assert_int_equal(table_usage(server_table(c.s.server)).records, out.sum.alive);
	stop(&c.s);
	free(early);
	return (uint64_t)out.sum.alive;
}

/* A damaged journal loses none of the records in snapshots. */
static void a_damaged_journal_harms_no_snapshot(void **state)
{
	assert_in_range(read_damaged(*state, CHECKPOINT_JOURNAL, 1), RECORDS / 10 * 9, RECORDS - 1);
}

static void what_is_behind_the_damage_is_read(void **state)
{
	assert_in_range(
		read_damaged(*state, CHECKPOINT_SNAPSHOT, 20), RECORDS / 10 * 8, RECORDS - 1);
}

static void a_wall_clock_that_went_back(void **state)
{
	struct readback_early *early = calloc(1, sizeof(*early));
	_Atomic(uint64_t) progress = 0;
	struct readback out;
	struct side s;

	assert_non_null(early);
	fill(*state);
	start(&s, *state);
	struct readback_job job = {.checkpoint = s.checkpoint,
		.file = s.file,
		.threads = 2,
		.at = moment(),
		.progress = &progress,
		.early = early};
	job.at.boot[0] = 2;
	job.at.wall_ms -= 3600000;
	assert_int_equal(readback(&out, &job), DHT_EINVAL);
	assert_non_null(out.why);
	assert_int_equal(table_usage(server_table(s.server)).records, 0);
	stop(&s);
	free(early);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(nobody_misses_anything, setup, teardown),
		cmocka_unit_test_setup_teardown(
			a_damaged_journal_harms_no_snapshot, setup, teardown),
		cmocka_unit_test_setup_teardown(what_is_behind_the_damage_is_read, setup, teardown),
		cmocka_unit_test_setup_teardown(a_wall_clock_that_went_back, setup, teardown),
	};

	guard_init();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
