/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * checkpoint_rig: a server whose disk is an array, and which the test restarts again and again.
 *
 * A world has one time; the test sets the clocks that the server reads. The rig notes what the
 * table has before each batch. After a start the table must have what was written, and no record
 * may end later than before.
 */
#ifndef DHT_TESTS_UNIT_CORE_CHECKPOINT_RIG_H
#define DHT_TESTS_UNIT_CORE_CHECKPOINT_RIG_H

#include <stdlib.h>
#include <string.h>

#include "base/rng.h"
#include "core/keep/checkpoint.h"
#include "core/state/lane.h"
#include "core/state/apply.h"

#include "unit/test_seed.h"
#include "unit/unit.h"

#define HASHES    80
#define PROVIDERS 6
#define LANES     2
#define KEYS_MAX  20000
#define TICK      (2 * TABLE_TICK_MS)
#define WALL_MS   UINT64_C(1750000000000)

struct pair {
	uint8_t key[CHECKPOINT_KEY_MAX], key_len;
	uint8_t value[CHECKPOINT_VALUE_MAX];
	size_t value_len;
};

struct disk {
	struct pair *v;
	size_t count;
};

/* What the table had of one provider of one hash; version 0: nothing. */
struct copy {
	uint64_t version, expiry_ms; /* in the world's time */
	uint64_t life_ms;            /* the longest life that it was given since it came … */
	uint64_t end_ms;             /* … and the last end */
};

struct world {
	struct rng rng;
	struct policy policy;
	struct prefix allow[1];
	struct server *server;
	struct checkpoint *checkpoint;
	struct disk disk;
	uint64_t ms;      /* the world's time */
	uint64_t boot_ms; /* when this boot began, in the world's time */
	uint8_t boot;
	int64_t wall_off_ms;
	uint64_t mono_base; /* the server's clock at ms 0 */
	struct copy now[HASHES][PROVIDERS], planned[HASHES][PROVIDERS], written[HASHES][PROVIDERS];
};

static inline struct now now_of(const struct world *w)
{
	return (struct now){
		.mono_us = (w->ms + w->mono_base) * 1000,
		.wall_ms = WALL_MS + w->ms + (uint64_t)w->wall_off_ms,
	};
}

static inline struct checkpoint_moment moment_of(const struct world *w)
{
	struct checkpoint_moment m = {.boot_ms = w->ms - w->boot_ms, .wall_ms = now_of(w).wall_ms};

	m.boot[0] = w->boot;
	return m;
}

static inline struct table_key key_of(uint32_t h, uint8_t bytes[20])
{
	memset(bytes, (int)(h % 3), 20);
	store_be32(bytes, h * 7919);
	return table_key_of((struct span){bytes, 20});
}

static inline struct ip ip_of(uint32_t p)
{
	uint8_t v4[] = {192, 0, 2, (uint8_t)(p + 1)};
	uint8_t v6[16] = {0x20, 1, 0xd, 0xb8, [15] = (uint8_t)(p + 1)};
	struct ip ip;

	memcpy(ip.b, v6, sizeof(v6));
	return p % 2 ? ip : ip_from_v4(v4);
}

/* ---- The disk ---- */

static inline struct pair *disk_find(struct disk *d, const struct checkpoint_op *op)
{
	for (size_t i = 0; i < d->count; i++)
		if (d->v[i].key_len == op->key_len &&
			memcmp(d->v[i].key, op->key, op->key_len) == 0)
			return &d->v[i];
	return NULL;
}

static inline void disk_apply(struct disk *d, const struct checkpoint_batch *b)
{
	for (size_t i = 0; i < b->count; i++) {
		const struct checkpoint_op *op = &b->ops[i];
		struct pair *at = disk_find(d, op);
		if (op->value.len == 0) {
			if (at)
				*at = d->v[--d->count];
			continue;
		}
		if (!at) {
			assert_true(d->count < KEYS_MAX);
			at = &d->v[d->count++];
		}
		memcpy(at->key, op->key, op->key_len);
		at->key_len = op->key_len;
		memcpy(at->value, op->value.p, op->value.len);
		at->value_len = op->value.len;
	}
}

static inline struct span disk_clock(const struct disk *d)
{
	for (size_t i = 0; i < d->count; i++)
		if (d->v[i].key[0] == 'c')
			return (struct span){d->v[i].value, d->v[i].value_len};
	return (struct span){};
}

/* ---- The server ---- */

static inline void start(struct world *w)
{
	struct now now;
	struct server_seed seed = {.random = rng_u64(&w->rng)};

	w->mono_base = 1000000 + rng_below(&w->rng, 1000000);
	now = now_of(w);
	w->server = server_new(&w->policy, &seed, LANES, &now);
	assert_non_null(w->server);
	w->checkpoint = checkpoint_new(w->server, false);
	assert_non_null(w->checkpoint);
}

/* Reads everything on the disk, spread over n loads. */
static inline void load_pairs(
	struct world *w, struct checkpoint_load *loads, size_t n, const struct now *now)
{
	for (size_t i = 0; i < w->disk.count; i++) {
		const struct pair *p = &w->disk.v[i];
		checkpoint_load(w->checkpoint, &loads[i % n], (struct span){p->key, p->key_len},
			(struct span){p->value, p->value_len}, now);
	}
}

static inline struct checkpoint_load *load(struct world *w, int result)
{
	static struct checkpoint_found found[2];
	static struct checkpoint_load loads[2];
	struct checkpoint_moment at = moment_of(w);
	struct now now = now_of(w);

	memset(found, 0, sizeof(found));
	for (size_t i = 0; i < 2; i++)
		loads[i] = (struct checkpoint_load){.found = &found[i]};
	assert_int_equal(
		checkpoint_clock(w->checkpoint, disk_clock(&w->disk), &at, now_mono_ms(&now)),
		result);
	if (result != 0)
		return loads;
	load_pairs(w, loads, 2, &now);
	for (size_t i = 0; i < 2; i++)
		checkpoint_load_end(w->checkpoint, &loads[i]);
	assert_int_equal(loads[0].malformed + loads[1].malformed, 0);
	assert_int_equal(checkpoint_loaded(w->checkpoint, loads, 2), 0);
	return loads;
}

static inline void stop(struct world *w)
{
	checkpoint_free(w->checkpoint);
	server_free(w->server);
}

/* ---- Comparing the table with what was written ---- */

static inline void look_at(struct world *w, struct copy *c, uint32_t h, uint32_t p)
{
	uint8_t bytes[20];
	struct table_key key = key_of(h, bytes);
	struct ip ip = ip_of(p);
	struct now now = now_of(w);
	struct record r = {};
	uint64_t life = c->life_ms, end = c->end_ms;

	uint64_t version = table_version(w->server->table, &key, &ip, 7, now_mono_ms(&now));
	bool live = table_find(w->server->table, &key, &ip, 7, now_mono_ms(&now), &r);
	*c = (struct copy){.version = version, .life_ms = life, .end_ms = end};
	c->expiry_ms = live ? r.expiry_ms - w->mono_base : 0;
}

static inline void look(struct world *w)
{
	for (uint32_t h = 0; h < HASHES; h++)
		for (uint32_t p = 0; p < PROVIDERS; p++)
			look_at(w, &w->now[h][p], h, p);
}

/* Each start rounds down the ends that it reads, but the file keeps the original ones. So after
 * another start a record may end a little later than the table last had it, but not later than it
 * was first meant to. */
static inline void check_one(const struct copy *was, const struct copy *is, uint64_t ms)
{
	uint64_t small = was->life_ms >= TABLE_LITTLE_LIFE_MS ? was->life_ms / 4 : 0;

	if (is->expiry_ms) {
		/* Nothing that had ended, was withdrawn or never existed comes back, and nothing
		 * lives longer. */
		uint64_t last = was->expiry_ms > was->end_ms ? was->expiry_ms : was->end_ms;
		assert_true(was->expiry_ms != 0 && last + TICK > ms);
		assert_true(is->expiry_ms <= last + TICK);
		assert_true(version_order(is->version) <= version_order(was->version));
		assert_true(is->expiry_ms + small + TICK >= was->expiry_ms);
	} else {
		assert_true(was->expiry_ms <= ms + small + TICK);
	}
	if (was->expiry_ms == 0 && was->version && is->version)
		assert_true(version_is_withdrawal(is->version));
}

static inline void check_all(struct world *w)
{
	look(w);
	for (uint32_t h = 0; h < HASHES; h++)
		for (uint32_t p = 0; p < PROVIDERS; p++)
			check_one(&w->written[h][p], &w->now[h][p], w->ms);
}

/* ---- Changes, batches and restarts ---- */

static inline void change(struct world *w)
{
	static const uint32_t lives[] = {2, 30, 600, 1800, 7200, 86400};
	uint32_t h = rng_below(&w->rng, HASHES), p = rng_below(&w->rng, PROVIDERS);
	uint8_t bytes[20];
	struct table_key key = key_of(h, bytes);
	struct now now = now_of(w);
	struct lane *l = server_lane(w->server, rng_below(&w->rng, LANES));
	struct copy *c = &w->now[h][p];
	uint32_t life = lives[(h + (rng_below(&w->rng, 8) == 0)) % countof(lives)];
	struct record r = {
		.ip = ip_of(p),
		.port = 7,
		.version = version_next(&w->server->clock, now.wall_ms),
		.expiry_ms = now_mono_ms(&now) + life * UINT64_C(1000),
	};

	if (rng_below(&w->rng, 5) == 0) {
		lane_withdraw(l, &key, &r.ip, r.port, r.version, now_mono_ms(&now));
	} else {
		assert_true(lane_apply(l, &key, &r, now_mono_ms(&now)) >= 0);
		if (life * UINT64_C(1000) > c->life_ms)
			c->life_ms = life * UINT64_C(1000);
		if (r.expiry_ms - w->mono_base > c->end_ms)
			c->end_ms = r.expiry_ms - w->mono_base;
	}
}

/* Plans one batch, if there is something to write. Returns true when another is to follow. */
static inline bool plan(struct world *w, bool written)
{
	struct checkpoint_moment at = moment_of(w);
	struct now now = now_of(w);
	bool more;

	look(w);
	memcpy(w->planned, w->now, sizeof(w->now));
	const struct checkpoint_batch *b = checkpoint_plan(
		w->checkpoint, &at, now_mono_ms(&now), &more);
	if (!b) {
		memcpy(w->written, w->planned, sizeof(w->written));
		return false;
	}
	assert_in_range(b->count, 1, CHECKPOINT_OPS);
	if (written) {
		disk_apply(&w->disk, b);
		if (!more)
			memcpy(w->written, w->planned, sizeof(w->written));
	}
	checkpoint_done(w->checkpoint, written);
	return more && written;
}

static inline void restart(struct world *w)
{
	stop(w);
	w->ms += rng_below(&w->rng, 3) ? rng_below(&w->rng, 5000) : rng_below(&w->rng, 2000000);
	if (rng_below(&w->rng, 2)) {
		w->boot++;
		w->boot_ms = w->ms;
	} else {
		/* The machine was not rebooted, so its boot clock counts, not the wall clock. */
		w->wall_off_ms += (int64_t)rng_below(&w->rng, 20000) - 10000;
	}
	start(w);
	load(w, 0);
	check_all(w);
	/* From here on what was read back is what must be there. Writing also tells the file of the
	 * clock's step. */
	while (plan(w, true))
		;
	memcpy(w->written, w->now, sizeof(w->now));
}

static inline void setup_world(struct world *w, uint64_t seed)
{
	memset(w, 0, sizeof(*w));
	rng_init(&w->rng, seed);
	(void)prefix_parse("0.0.0.0/0", &w->allow[0]);
	w->policy = (struct policy){
		.ttl_s = 1,
		.max_ttl_s = 86400,
		.want_ttl_s = 1,
		.allow = w->allow,
		.allow_count = 1,
		.max_datagram = LANE_DATAGRAM_MIN,
		.name = "checkpoint",
		.limits = {.grave_ms = 86400000},
	};
	w->ms = w->boot_ms = 1000000;
	w->boot = 1; /* 0: unknown */
	w->disk.v = calloc(KEYS_MAX, sizeof(w->disk.v[0]));
	assert_non_null(w->disk.v);
	start(w);
}

static inline void end_world(struct world *w)
{
	stop(w);
	free(w->disk.v);
}

static inline size_t pages_of(const struct world *w, uint8_t kind)
{
	size_t n = 0;

	for (size_t i = 0; i < w->disk.count; i++)
		n += w->disk.v[i].key[0] == kind;
	return n;
}

#endif
