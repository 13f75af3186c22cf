/* SPDX-License-Identifier: BSD-2-Clause */
#include "keep.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "base/link.h"
#include "core/reply/save.h"
#include "core/state/lane.h"

#include "chance.h"
#include "fleet.h"
#include "oracle.h"
#include "shell.h"

#define RNG_KEEP  203 /* for sim_rng() */
#define RNG_EARLY 204

#define WAKE_US 50   /* delay from the first waiting request to its batch */
#define NEAR_MS 1000 /* records that expire this soon may be missing on the disk */

/* ---- The disk ---- */

static enum keep_mode draw_mode(const struct plan *p, struct rng *rng)
{
	static const enum keep_mode modes[] = {
		[DISKS_NONE] = KEEP_NONE,
		[DISKS_OFF] = KEEP_OFF,
		[DISKS_BATCH] = KEEP_BATCH,
		[DISKS_SYNC] = KEEP_SYNC,
	};
	uint32_t any = rng_below(rng, 5);

	if (p->disks == DISKS_NONE)
		return KEEP_NONE;
	if (!plan_has(p, FAULT_DISK))
		return KEEP_WHOLE;
	if (p->disks != DISKS_MIXED)
		return modes[p->disks];
	if (any == 0 && !p->spare_disks)
		return KEEP_OFF;
	return any < 3 ? KEEP_BATCH : KEEP_SYNC;
}

static void run(struct sim *s, struct event *e);
static void end_start(struct sim *s, struct node *n, int err);

void keep_init(struct sim *s, struct node *n)
{
	struct keep *k = &n->keep;

	sim_rng(s, &k->rng, RNG_KEEP, n->index);
	k->mode = draw_mode(&s->plan, &k->rng);
	k->sim = s;
	k->event.fire = run;
	k->state = FLUSH_SETTLED;
	k->machine = n->index;
	k->boot = 1;
}

void keep_move(struct node *n, struct node *from)
{
	struct keep *k = &n->keep, *old = &from->keep;

	k->mode = old->mode;
	k->machine = old->machine;
	k->boot = old->boot;
	k->file = old->file;
	k->old = old->old;
	k->members = old->members;
	k->old_members = old->old_members;
	old->file = old->old = old->members = old->old_members = (struct disk){};
}

void keep_fini(struct node *n)
{
	disk_clear(&n->keep.file);
	disk_clear(&n->keep.renewed);
	disk_clear(&n->keep.old);
	disk_clear(&n->keep.said);
	disk_clear(&n->keep.members);
	disk_clear(&n->keep.old_members);
}

bool keep_saves_first(const struct node *n)
{
	return n->keep.mode == KEEP_SYNC;
}

bool keep_is_whole(const struct sim *s, const struct node *n)
{
	return n->keep.mode == KEEP_WHOLE || n->keep.file.whole_us == s->now_us;
}

bool keep_has(const struct node *n, const struct hash *hash, const struct addr *provider)
{
	return disk_has(&n->keep.file, hash, provider);
}

/* The file that batches go to. */
static struct disk *written(struct keep *k)
{
	return k->state == FLUSH_NEW ? &k->renewed : &k->file;
}

/* The checkpointer's clocks. With KEEP_WHOLE all is as if the machine never rebooted. */
static struct checkpoint_moment moment(const struct sim *s, const struct node *n)
{
	struct now now = node_now(s, n);
	bool whole = n->keep.mode == KEEP_WHOLE;
	struct checkpoint_moment m = {
		.boot_ms = (now.mono_us - (whole ? n->clock.epoch_us : 0)) / 1000,
		.wall_ms = now.wall_ms,
		.boot = {1},
	};

	store_be32(m.boot + 1, whole ? 0 : n->keep.boot);
	store_be32(m.boot + 5, n->keep.machine);
	return m;
}

/* ---- Writing ---- */

static uint64_t commit_us(struct sim *s, struct keep *k)
{
	uint64_t us = 1 + chance_wait(&k->rng, s->plan.disk_us);

	return s->now_us < k->slow_until_us ? us + (k->slow_until_us - s->now_us) : us;
}

/* Applies the current batch to the disk. */
static void put(struct keep *k)
{
	struct disk *d = written(k);

	disk_apply(d, k->flusher.batch);
	d->clock_us = k->begun_us;
	d->boot = k->boot;
}

static void fail(struct sim *s, struct keep *k)
{
	if (k->flusher.step == FLUSH_WRITE)
		sim_count(s, TALLY_UNWRITTEN);
	flusher_fail(&k->flusher, s->now_us);
}

/* Completes the current batch. After an I/O error it may or may not be on the disk. */
static void end_batch(struct sim *s, struct keep *k)
{
	if (!k->breaks || rng_below(&k->rng, 2))
		put(k);
	if (!k->breaks)
		return;
	k->breaks = false;
	k->state = FLUSH_SPENT;
	fail(s, k);
}

/* The new file takes the old one's place. */
static void settle(struct keep *k)
{
	disk_copy(&k->file, &k->renewed);
	k->state = FLUSH_SETTLED;
}

static void renew(struct keep *k)
{
	disk_clear(&k->renewed);
	k->state = FLUSH_NEW;
}

/* Carries out the flusher's current step on the simulated disk. */
static void perform(struct sim *s, struct keep *k)
{
	enum flusher_step step = k->flusher.step;
	bool takes_room = step == FLUSH_RENEW || step == FLUSH_WRITE || step == FLUSH_MEMBERS;

	if (takes_room && s->now_us < k->full_until_us) {
		fail(s, k);
		return;
	}
	switch (step) {
	case FLUSH_RENEW: renew(k); break;
	case FLUSH_WRITE: end_batch(s, k); break;
	case FLUSH_SETTLE: settle(k); break;
	case FLUSH_MEMBERS:
		k->owes_members = false;
		if (k->said.count)
			disk_copy(&k->members, &k->said);
		break;
	default: break;
	}
	if (step == FLUSH_SETTLE || step == FLUSH_WELL)
		k->file.whole_us = k->begun_us;
}

/* Runs the flusher's steps until it sleeps, or starts a write, which takes simulated time. With
 * `stops` it runs to the end. In mode KEEP_WHOLE writes take no time. */
static void go_on(struct sim *s, struct node *n, bool stops)
{
	struct keep *k = &n->keep;
	struct now now = node_now(s, n);
	bool whole = k->mode == KEEP_WHOLE;
	struct flusher_news news = {
		.at = moment(s, n),
		.now_ms = now_mono_ms(&now),
		.us = s->now_us,
		.interval_ms = s->plan.disk_every_us / 1000,
		.hurries = k->poked || whole,
		.new_members = k->owes_members,
		.stop_us = stops && !whole ? SIM_NEVER : 0,
	};
	enum flusher_step step = k->flusher.step;

	k->poked &= step == FLUSH_WRITE;
	do {
		perform(s, k);
		news.file = k->state;
		step = flusher_next(&k->flusher, &news);
		if (step == FLUSH_WRITE || (step == FLUSH_TELL && !k->flusher.batch))
			k->begun_us = s->now_us;
	} while (news.stop_us ? step != FLUSH_END
			      : step != FLUSH_REST && (whole || step != FLUSH_WRITE));
}

/* The storage thread. It does not run while its server is paused. */
static void run(struct sim *s, struct event *e)
{
	struct node *n = container_of(e, struct node, keep.event);
	struct keep *k = &n->keep;

	if (s->now_us < n->stands_us) {
		sim_at(s, e, n->stands_us);
		return;
	}
	if (k->found)
		end_start(s, n, 0);
	go_on(s, n, false);
	if (k->flusher.step == FLUSH_WRITE)
		sim_at(s, e, s->now_us + commit_us(s, k));
	else
		sim_at(s, e, k->poked ? s->now_us + WAKE_US : flusher_until_us(&k->flusher));
	shell_wake(s, n);
}

/* Wakes the storage thread early, because a request or a server waits for the disk. */
static void hurry(struct sim *s, struct keep *k)
{
	k->poked = true;
	if (k->flusher.step != FLUSH_WRITE)
		sim_at(s, &k->event, s->now_us + WAKE_US);
}

void keep_look(struct sim *s, struct node *n, const struct lane *lane)
{
	struct keep *k = &n->keep;
	bool waits = lane ? lane_hurries(lane) : atomic_load(&n->server->awaited);

	if (k->checkpoint && !k->poked && waits)
		hurry(s, k);
}

void keep_members(struct sim *s, struct node *n, struct span bytes)
{
	struct keep *k = &n->keep;
	uint64_t look_us = s->now_us + FLUSHER_LOOK_MS * SIM_MS;

	if (!k->checkpoint)
		return;
	disk_put_one(&k->said, bytes);
	if (k->mode == KEEP_SYNC)
		hurry(s, k);
	if (k->mode != KEEP_BATCH || k->owes_members)
		return;
	k->owes_members = true;
	if (!k->poked && k->flusher.step == FLUSH_REST && look_us < flusher_until_us(&k->flusher))
		sim_at(s, &k->event, look_us);
}

struct span keep_members_found(const struct node *n)
{
	return disk_one(&n->keep.members);
}

void keep_flush(struct sim *s, struct node *n)
{
	if (n->keep.found)
		end_start(s, n, 0);
	if (n->keep.checkpoint)
		go_on(s, n, true);
}

/* ---- A server's death, and what is left on its disk ---- */

void keep_cut(struct sim *s, struct node *n)
{
	struct keep *k = &n->keep;

	if (!k->checkpoint)
		return;
	if (k->mode == KEEP_WHOLE)
		keep_flush(s, n);
	/* In the middle of a batch: the disk has all of it or nothing. */
	if (k->flusher.step == FLUSH_WRITE && s->now_us >= k->full_until_us &&
		rng_below(&k->rng, 2))
		put(k);
	sim_cancel(s, &k->event);
	free(k->found);
	k->found = NULL;
	table_set_source(server_table(n->server), NULL);
	checkpoint_free(k->checkpoint);
	disk_clear(&k->renewed);
	disk_clear(&k->said);
	k->checkpoint = NULL;
	k->state = FLUSH_SETTLED;
	k->breaks = k->poked = k->owes_members = false;
	k->slow_until_us = k->full_until_us = 0;
}

void keep_remember(struct sim *s, struct node *n)
{
	if (n->keep.mode == KEEP_WHOLE)
		keep_flush(s, n);
	disk_copy(&n->keep.old, &n->keep.file);
	disk_copy(&n->keep.old_members, &n->keep.members);
}

uint64_t keep_back(struct node *n, enum keep_back how)
{
	struct keep *k = &n->keep;
	struct rng own = k->rng; /* a copy, so that other random draws are not affected */

	switch (how) {
	case KEEP_OLD:
		disk_copy(&k->file, &k->old);
		disk_copy(&k->members, &k->old_members);
		return k->file.whole_us;
	case KEEP_LOST:
		disk_clear(&k->file);
		disk_clear(&k->members);
		return 0;
	case KEEP_TORN:
		if (rng_below(&own, 2))
			disk_harm(&k->members, &own);
		disk_harm(&k->file, &k->rng);
		return 0;
	default: return k->mode == KEEP_WHOLE ? SIM_NEVER : k->file.whole_us;
	}
}

void keep_trouble(struct sim *s, struct node *n, enum keep_trouble what, uint64_t until_us)
{
	struct keep *k = &n->keep;

	if (k->mode != KEEP_BATCH && k->mode != KEEP_SYNC)
		return;
	switch (what) {
	case TROUBLE_SLOW: k->slow_until_us = until_us; break;
	case TROUBLE_FULL: k->full_until_us = until_us; break;
	default: k->breaks = true; break;
	}
	sim_say(s, "server %u: its disk is %s until %.3f", n->index,
		what == TROUBLE_SLOW   ? "slow"
		: what == TROUBLE_FULL ? "full"
				       : "broken",
		(double)until_us / 1e6);
}

void keep_heal(struct sim *s, struct node *n)
{
	struct keep *k = &n->keep;

	k->slow_until_us = k->full_until_us = 0;
	k->breaks = false;
	if (sim_waits(&k->event))
		sim_at(s, &k->event, s->now_us + WAKE_US);
}

/* ---- The start ---- */

static struct span clock_of(const struct disk *d)
{
	static const uint8_t clock = CHECKPOINT_CLOCK;

	return disk_get(d, (struct span){.p = &clock, .len = 1});
}

/* The wall clock time that the file has recorded. */
static uint64_t wall_ms(const struct disk *d)
{
	struct span value = clock_of(d);

	return value.len >= 24 ? load_be64(value.p + 16) : 0;
}

/* How much less than the true time the wall clock has advanced since the file's clock was written;
 * negative when it was set forward. */
static int64_t missed_us(const struct sim *s, const struct node *n)
{
	const struct disk *d = &n->keep.file;
	int64_t wall = (int64_t)(node_now(s, n).wall_ms - wall_ms(d)) * 1000;

	return (int64_t)(s->now_us - d->clock_us) - (wall > 0 ? wall : 0);
}

/* The clock error that is tolerated as drift. */
static int64_t precision_us(const struct sim *s, const struct node *n)
{
	return (int64_t)(100 * SIM_MS + (s->now_us - n->keep.file.clock_us) / 1000);
}

static bool went_back(const struct sim *s, const struct node *n)
{
	return node_now(s, n).wall_ms + CHECKPOINT_BACK_MS < wall_ms(&n->keep.file);
}

bool keep_may_reboot(const struct sim *s, const struct node *n)
{
	return n->keep.mode == KEEP_WHOLE || n->keep.file.count == 0 || went_back(s, n) ||
	       missed_us(s, n) < precision_us(s, n);
}

/* Whether the machine has rebooted with a wall clock so wrong that the file's records expire too
 * early or too late, or that the file cannot be used. */
static bool is_out_of_time(const struct sim *s, const struct node *n)
{
	const struct keep *k = &n->keep;
	int64_t missed = missed_us(s, n), most = precision_us(s, n);

	return k->mode != KEEP_WHOLE && k->file.count && k->file.boot != k->boot &&
	       (went_back(s, n) || missed > most || missed < -most);
}

static size_t *shuffled(struct rng *rng, size_t count)
{
	size_t *order = calloc(count + 1, sizeof(*order));

	assert(order);
	for (size_t i = 0; i < count; i++) {
		size_t j = rng_below(rng, (uint32_t)i + 1);
		order[i] = order[j];
		order[j] = i;
	}
	return order;
}

/* Loads all pages of one kind, in random order and spread over several simulated threads. */
static void read_pages(struct sim *s, struct node *n, struct checkpoint *into, uint8_t kind)
{
	struct keep *k = &n->keep;
	struct now now = node_now(s, n);
	uint8_t after = kind + 1;
	size_t first = disk_find(&k->file, (struct span){&kind, 1});
	size_t count = disk_find(&k->file, (struct span){&after, 1}) - first;
	size_t *order = shuffled(&k->rng, count);

	for (size_t i = 0; i < count; i++)
		checkpoint_load(into, &k->loads[rng_below(&k->rng, KEEP_LOADS)],
			disk_key(&k->file, first + order[i]),
			disk_value(&k->file, first + order[i]), &now);
	free(order);
	k->loaded = 0;
	for (uint32_t i = 0; i < KEEP_LOADS; i++) {
		checkpoint_load_end(into, &k->loads[i]);
		k->loaded += k->loads[i].records - k->loads[i].refused;
	}
}

/* Loads a partition on demand, because a lane needs it before the start has reached it. */
static int read_early(struct checkpoint_early *e, struct checkpoint_load *l, uint32_t partition)
{
	struct keep *k = container_of(e, struct keep, early);
	struct now now = node_now(k->sim, container_of(k, struct node, keep));
	uint8_t first[3] = {CHECKPOINT_SNAPSHOT};

	store_be16(first + 1, (uint16_t)partition);
	for (size_t i = disk_find(&k->file, (struct span){first, 3}); i < k->file.count; i++) {
		struct span key = disk_key(&k->file, i);
		if (key.len < sizeof(first) || memcmp(key.p, first, sizeof(first)) != 0)
			break;
		checkpoint_load(e->checkpoint, l, key, disk_value(&k->file, i), &now);
	}
	k->loaded += l->records - l->refused;
	return 0;
}

/* Loads what the server needs before it can serve: the clock and the journal. */
static int begin_reading(struct sim *s, struct node *n, struct checkpoint *into)
{
	struct keep *k = &n->keep;
	struct checkpoint_moment at = moment(s, n);
	struct now now = node_now(s, n);
	int err = checkpoint_clock(into, clock_of(&k->file), &at, now_mono_ms(&now));

	if (err)
		return err;
	k->found = calloc(KEEP_LOADS, sizeof(*k->found));
	assert(k->found);
	for (uint32_t i = 0; i < KEEP_LOADS; i++)
		k->loads[i] = (struct checkpoint_load){.found = &k->found[i]};
	read_pages(s, n, into, CHECKPOINT_JOURNAL);
	k->early = (struct checkpoint_early){.read = read_early};
	checkpoint_begin_early(into, &k->early);
	return 0;
}

static int end_reading(struct sim *s, struct node *n, struct checkpoint *into)
{
	struct keep *k = &n->keep;

	read_pages(s, n, into, CHECKPOINT_SNAPSHOT);
	(void)checkpoint_end_early(&k->early);
	int err = checkpoint_loaded(into, k->loads, KEEP_LOADS);
	free(k->found);
	k->found = NULL;
	return err;
}

/* Finishes loading. An unreadable file is kept until a new file has everything. */
static void end_start(struct sim *s, struct node *n, int err)
{
	struct keep *k = &n->keep;

	if (!err)
		err = end_reading(s, n, k->checkpoint);
	if (!err) {
		k->file.harmed = false;
		return;
	}
	if (!k->file.harmed && err != DHT_EINVAL)
		sim_fail(s, "unread", "server %u cannot read back what it wrote (%d)", n->index,
			err);
	sim_count(s, TALLY_ASIDE);
	oracle_disk_lost(s, n->index, 0, false);
	k->file.whole_us = 0;
	k->state = FLUSH_SPENT;
}

/* Draws whether this start serves requests before all records are loaded. */
static bool is_impatient(struct sim *s, struct node *n)
{
	struct rng rng;

	sim_rng(s, &rng, RNG_EARLY, n->index * 1000 + n->keep.boot);
	return n->keep.mode != KEEP_WHOLE && rng_below(&rng, 2);
}

void keep_start(struct sim *s, struct node *n)
{
	struct keep *k = &n->keep;

	if (k->mode == KEEP_NONE || k->mode == KEEP_OFF)
		return;
	k->checkpoint = checkpoint_new(n->server, k->mode == KEEP_SYNC);
	assert(k->checkpoint);
	flusher_init(&k->flusher, k->checkpoint, k->mode == KEEP_SYNC);
	if (is_out_of_time(s, n)) {
		oracle_disk_lost(s, n->index, 0, false);
		if (missed_us(s, n) < 0)
			oracle_lives_cut(s, (uint64_t)-missed_us(s, n));
		/* The file is from an earlier boot, and the clock was set back by too little to
		 * notice. */
		if (!went_back(s, n) && missed_us(s, n) > 0)
			disk_clear(&k->file);
	}
	int err = begin_reading(s, n, k->checkpoint);
	if (err || !is_impatient(s, n))
		end_start(s, n, err);
	uint64_t first_us = s->now_us + rng_below(&k->rng, (uint32_t)s->plan.disk_every_us + 1);
	if (k->mode != KEEP_WHOLE)
		sim_at(s, &k->event, first_us);
}

/* ---- Checking what a restart would load ---- */

static void compare_item(
	struct sim *s, struct node *n, struct table *found, const struct record_item *item)
{
	struct table_key key = table_key_of((struct span){.p = item->hash, .len = item->hash_len});
	const struct record *r = &item->record;
	struct now now = node_now(s, n);

	/* A refresh that extends a long lifetime only a little may be written much later. */
	bool little = s->plan.ttl_max_s * UINT64_C(1000) >= TABLE_LITTLE_LIFE_MS;
	uint64_t near_ms = little ? oracle_early_us(s) / 1000 : NEAR_MS;
	if (r->expiry_ms < now_mono_ms(&now) + near_ms)
		return;
	uint64_t there = table_version(found, &key, &r->ip, r->port, now_mono_ms(&now));
	/* For a tombstone the disk may differ in three ways. It may have an older tombstone: a
	 * merge at loading may have extended the newer one, which is not written, and each lasts as
	 * long as the record that it hides. The journal may have a newer version, which this server
	 * handed to others that lost it. And a record whose expiry was rounded may not have become
	 * a tombstone there yet. */
	bool is_kept = version_is_withdrawal(r->version)
	                       ? !there || version_is_withdrawal(there) ||
	                                 version_tombstone(there) == r->version ||
	                                 version_order(there) > version_order(r->version)
	                       : version_order(there) >= version_order(r->version) ||
	                                 (little && there && !version_is_withdrawal(there));
	if (!is_kept)
		sim_fail(s, "unsaved",
			"server %u has version %llx in partition %u for %u ms, its disk %llx",
			n->index, (unsigned long long)r->version, key.partition,
			(unsigned)(r->expiry_ms - now_mono_ms(&now)), (unsigned long long)there);
}

static void compare(struct sim *s, struct node *n, struct table *found)
{
	struct table *t = server_table(n->server);
	struct record_item items[TABLE_SCAN_MIN];
	struct now now = node_now(s, n);

	for (uint32_t p = 0; p < TABLE_PARTITIONS; p++) {
		uint64_t cursor = 0;
		if (table_is_empty(t, p))
			continue;
		do {
			size_t count = table_scan(
				t, p, &cursor, items, TABLE_SCAN_MIN, now_mono_ms(&now));
			for (size_t i = 0; i < count; i++)
				compare_item(s, n, found, &items[i]);
		} while (cursor != 0);
	}
}

void keep_check(struct sim *s, struct node *n)
{
	static const struct server_seed seed;
	struct keep *k = &n->keep;
	struct now now = node_now(s, n);

	keep_flush(s, n);
	if (!k->checkpoint || !k->flusher.has_all)
		return;
	struct server *other = server_new(&n->policy, &seed, 1, &now);
	struct checkpoint *into = other ? checkpoint_new(other, false) : NULL;
	assert(into);
	if (begin_reading(s, n, into) != 0 || end_reading(s, n, into) != 0)
		sim_fail(s, "unread", "server %u could not read back what it wrote", n->index);
	compare(s, n, server_table(other));
	checkpoint_free(into);
	server_free(other);
}
