/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/table/table_impl.h"

#include <assert.h>

/* The fewest ticks between two sweeps of a lane's partitions, so that records that expire at about
 * the same time are removed together. An expired record's memory is free again after at most this
 * time, plus a tick and the sweep itself. */
#define PASS_TICKS 4

/* Limits on the work of one call. They bound how long it holds a lock and blocks its caller. */
#define SWEEP_PARTITIONS 64
#define SWEEP_ITEMS      256
#define TIDY_PARTITIONS  64
#define TIDY_ENTRIES     16384

/* One call of table_sweep(). */
struct sweep {
	struct reaper reaper;
	struct table *t;
	struct table_expired *out;
	size_t max, n;             /* capacity and length of out */
	uint32_t looked_at;        /* expired records and tombstones examined */
	uint64_t records;          /* expired records that were not withdrawn */
	uint64_t tombstones;       /* tombstones removed */
	const struct entry *entry; /* the entry that is being swept */
	uint64_t h;                /* the field h of that entry's table_key; 0: not computed yet */
	uint32_t partition;
};

static uint32_t pass_after(uint32_t tick)
{
	uint32_t pass = tick / PASS_TICKS * PASS_TICKS;

	if (pass < tick && pass < EXPIRY_NONE - PASS_TICKS)
		pass += PASS_TICKS;
	return pass < tick ? tick : pass;
}

static void lower(_Atomic(uint32_t) *to, uint32_t tick)
{
	uint32_t was = atomic_load(to);

	while (tick < was && !atomic_compare_exchange_weak(to, &was, tick))
		;
}

void table_note_expiry(struct table *t, uint32_t partition, uint32_t tick)
{
	if (tick >= atomic_load_explicit(&t->earliest[partition], memory_order_relaxed))
		return;
	atomic_store(&t->earliest[partition], tick);
	lower(&t->share[partition % atomic_load(&t->step)].due, pass_after(tick));
}

/* Updates the partition's sum of fingerprints when `new` replaces `old`. new is NULL if old is just
 * removed. */
static void count_fingerprints(
	struct sweep *w, const struct element *old, const struct element *new)
{
	struct partition *part = &w->t->partitions[w->partition];

	if (!part->summed)
		return;
	if (w->h == 0)
		w->h = entry_table_key(w->entry).h;
	uint64_t root = table_fingerprint_root(w->h, &old->ip, old->port);
	table_count_out(part, root, old->version);
	if (new)
		table_count_in(part, root, new->version);
}

static enum reaped reap_element(struct reaper *reaper, struct element *p)
{
	struct sweep *w = (struct sweep *)(void *)reaper;
	bool withdrawn = version_is_withdrawal(p->version);
	struct element old = *p;

	if (w->looked_at == SWEEP_ITEMS || (!withdrawn && w->out && w->n == w->max))
		return REAPED_STOP;
	w->looked_at++;
	if (!withdrawn && w->out) {
		w->out[w->n].partition = w->partition;
		give_item(w->t, w->entry, p, &w->out[w->n++].item);
	}
	w->records += !withdrawn;
	if (element_becomes(w->t, p, w->reaper.now)) {
		count_fingerprints(w, &old, p);
		/* Count the new tombstone now: another thread may replace it as soon as the lock is
		 * released. */
		atomic_fetch_add_explicit(&w->t->tombstones, 1, memory_order_relaxed);
		return REAPED_CHANGED;
	}
	count_fingerprints(w, &old, NULL);
	w->tombstones += withdrawn;
	return REAPED_GONE;
}

static void remove_entry(struct table *t, struct shelf *s, uint32_t pos)
{
	shelf_remove(&t->stock, s, pos);
	atomic_fetch_sub_explicit(&t->hashes, 1, memory_order_relaxed);
}

enum swept { SWEPT_STAYS, SWEPT_GONE, SWEPT_STOPPED };

/* Removes the expired providers of a set, and stores the others in the smallest form. */
static enum swept sweep_set(struct sweep *w, struct shelf *s, uint32_t pos, struct entry *e)
{
	struct blocks *b = &w->t->stock.blocks;
	struct provset set = entry_set(e);
	bool all = provset_reap(b, &set, &w->reaper);
	uint32_t left = provset_count(b, &set);

	if (left == 0) {
		remove_entry(w->t, s, pos);
		return SWEPT_GONE;
	}
	if (left == 1 && set.half[FAMILY_V4]) {
		struct element p = provset_only(b, &set);
		provset_free(b, &set);
		set.earliest = p.expiry;
		entry_put_provider(e, &p);
	} else {
		entry_put_set(e, &set);
	}
	shelf_set_expiry(s, pos, e, set.earliest);
	return all ? SWEPT_STAYS : SWEPT_STOPPED;
}

static enum swept sweep_entry(struct sweep *w, struct shelf *s, uint32_t pos)
{
	struct entry *e = shelf_entry(&w->t->stock, s, pos);

	w->entry = e;
	w->h = 0;
	if (e->expiry > w->reaper.now)
		return SWEPT_STAYS;
	if (e->is_set)
		return sweep_set(w, s, pos, e);
	struct element p = entry_provider(e);
	enum reaped reaped = reap_element(&w->reaper, &p);
	if (reaped == REAPED_STOP)
		return SWEPT_STOPPED;
	if (reaped == REAPED_GONE) {
		remove_entry(w->t, s, pos);
		return SWEPT_GONE;
	}
	entry_put_provider(e, &p);
	shelf_set_expiry(s, pos, e, p.expiry);
	return SWEPT_STAYS;
}

/* Sweeps the entries of one chunk. Returns false if it stopped at a limit. */
static bool sweep_chunk(struct sweep *w, struct shelf *s, uint32_t chunk)
{
	uint32_t per_chunk = shelf_types[s->type].per_chunk;
	uint32_t pos = chunk * per_chunk, end = pos + per_chunk, earliest = EXPIRY_NONE;

	/* Removing an entry moves the last one into its position, so do not advance then. */
	while (pos < end && pos < s->entries) {
		enum swept swept = sweep_entry(w, s, pos);
		if (swept == SWEPT_STOPPED)
			return false;
		if (swept == SWEPT_GONE)
			continue;
		uint32_t expiry = shelf_entry(&w->t->stock, s, pos++)->expiry;
		if (expiry < earliest)
			earliest = expiry;
	}
	if (chunk < shelf_chunk_count(s))
		shelf_chunks(s)[chunk].earliest = earliest;
	return true;
}

static bool sweep_shelf(struct sweep *w, struct shelf *s)
{
	uint32_t earliest = EXPIRY_NONE;
	bool all = true;

	if (s->earliest > w->reaper.now)
		return true;
	for (uint32_t i = 0; all && i < shelf_chunk_count(s); i++)
		if (shelf_chunks(s)[i].earliest <= w->reaper.now)
			all = sweep_chunk(w, s, i);
	if (!all)
		return false;
	for (uint32_t i = 0; i < shelf_chunk_count(s); i++)
		if (shelf_chunks(s)[i].earliest < earliest)
			earliest = shelf_chunks(s)[i].earliest;
	s->earliest = earliest;
	return true;
}

static bool sweep_partition(struct sweep *w, uint32_t partition)
{
	struct partition *part = &w->t->partitions[partition];
	uint32_t earliest = EXPIRY_NONE, looked_at = w->looked_at;
	bool all = true;

	w->partition = partition;
	spin_lock(&part->lock);
	for (uint32_t i = 0; i < SHELF_TYPES; i++) {
		all = all && sweep_shelf(w, &part->shelves[i]);
		if (part->shelves[i].earliest < earliest)
			earliest = part->shelves[i].earliest;
	}
	part->changes += w->looked_at != looked_at;
	atomic_store(&w->t->earliest[partition], earliest);
	spin_unlock(&part->lock);
	return all;
}

/* Returns the earliest expiry in the partitions first, first + step, …. */
static uint32_t share_earliest(const struct table *t, uint32_t first, uint32_t step)
{
	uint32_t earliest = EXPIRY_NONE;

	for (uint32_t p = first; p < TABLE_PARTITIONS; p += step) {
		uint32_t tick = atomic_load(&t->earliest[p]);
		if (tick < earliest)
			earliest = tick;
	}
	return earliest;
}

/* Sweeps one lane's partitions from *cursor on. If it reaches the work limit before the end,
 * returns false and leaves *cursor where the next call continues. */
static bool sweep_share(struct sweep *w, uint32_t step, uint32_t *cursor)
{
	uint32_t due[SWEEP_PARTITIONS], n = 0, p = *cursor;

	for (; p < TABLE_PARTITIONS && n < SWEEP_PARTITIONS; p += step) {
		if (atomic_load_explicit(&w->t->earliest[p], memory_order_relaxed) > w->reaper.now)
			continue;
		__builtin_prefetch(&w->t->partitions[p].lock, 1);
		__builtin_prefetch(&w->t->partitions[p].shelves[SHELF_TYPES - 1], 1);
		due[n++] = p;
	}
	for (uint32_t i = 0; i < n; i++)
		for (uint32_t type = 0; type < SHELF_TYPES; type++)
			shelf_prefetch_chunks(&w->t->partitions[due[i]].shelves[type]);
	for (uint32_t i = 0; i < n; i++) {
		*cursor = due[i];
		if (!sweep_partition(w, due[i]))
			return false;
	}
	*cursor = p;
	return p >= TABLE_PARTITIONS;
}

/* Compacts the pools after many records were removed, a few partitions in each tick. Returns false
 * if they are not fragmented. */
static bool tidy_share(struct table *t, struct share *share, uint32_t first, uint32_t step)
{
	uint32_t p = atomic_load(&share->tidied), pos = atomic_load(&share->tidied_pos);
	uint32_t entries = 0;

	if (!blocks_wasteful(&t->stock.blocks))
		return false;
	for (uint32_t i = 0; i < TIDY_PARTITIONS && entries < TIDY_ENTRIES; i++) {
		if (pos == 0)
			p = p % step == first && p + step < TABLE_PARTITIONS ? p + step : first;
		struct partition *part = &t->partitions[p];
		bool all = true;
		spin_lock(&part->lock);
		for (uint32_t type = 0; type < SHELF_TYPES; type++) {
			all &= shelf_tidy(&t->stock, &part->shelves[type], pos, TIDY_ENTRIES);
			entries += part->shelves[type].entries;
		}
		spin_unlock(&part->lock);
		pos = all ? 0 : pos + TIDY_ENTRIES;
	}
	atomic_store(&share->tidied, p);
	atomic_store(&share->tidied_pos, pos);
	return true;
}

/* Sets the number of lanes that sweep, which hardly ever changes. If it does, the partitions are
 * divided differently, so all sweeps start over. */
static void set_step(struct table *t, uint32_t step)
{
	if (atomic_exchange(&t->step, step) == step)
		return;
	for (uint32_t i = 0; i < TABLE_LANES_MAX; i++) {
		atomic_store(&t->share[i].cursor, i);
		atomic_store(&t->share[i].due, 0);
	}
}

size_t table_sweep(struct table *t, uint32_t first, uint32_t step, struct table_expired *out,
	size_t max, uint64_t now_ms)
{
	struct sweep w = {
		.reaper = {.now = tick_now(t, now_ms), .take = reap_element},
		.t = t,
		.out = out,
		.max = max,
	};

	assert(step >= 1 && step <= TABLE_LANES_MAX && first < step);
	set_step(t, step);
	struct share *share = &t->share[first];
	uint32_t cursor = atomic_load(&share->cursor);
	atomic_store(&share->due, EXPIRY_NONE);

	if (sweep_share(&w, step, &cursor)) {
		uint32_t next = share_earliest(t, first, step);
		cursor = first;
		lower(&share->due, pass_after(next > w.reaper.now ? next : w.reaper.now + 1));
		if (tidy_share(t, share, first, step))
			lower(&share->due, w.reaper.now + 1);
	} else {
		lower(&share->due, w.reaper.now);
	}
	atomic_store(&share->cursor, cursor);
	budget_give(&t->records, w.records);
	atomic_fetch_sub_explicit(&t->tombstones, w.tombstones, memory_order_relaxed);
	return w.n;
}

uint64_t table_deadline(const struct table *t, uint32_t first, uint32_t step)
{
	/* The stored deadlines are for another number of lanes. Ask for a sweep at once, which
	 * renews them. */
	if (atomic_load_explicit(&t->step, memory_order_relaxed) != step)
		return t->epoch_ms;
	uint32_t due = atomic_load_explicit(&t->share[first].due, memory_order_relaxed);
	return due == EXPIRY_NONE ? UINT64_MAX : tick_ms(t, due);
}

bool table_lives(struct record *r, uint64_t clock_ms, uint64_t now_ms, uint64_t *ago_ms)
{
	uint64_t end_ms = r->expiry_ms - (r->expiry_ms < TICK_MS ? 0 : TICK_MS - 1);

	*ago_ms = r->expiry_ms < clock_ms ? clock_ms - r->expiry_ms : 0;
	if (end_ms <= clock_ms)
		return false;
	r->expiry_ms = now_ms + (end_ms - clock_ms);
	return true;
}

bool table_remains(const struct table *t, struct record *r, uint64_t ago_ms, uint64_t now_ms)
{
	uint64_t grave_ms = (uint64_t)TICK_MS * atomic_load(&t->grave);

	if (!version_is_shortened(r->version) || ago_ms >= grave_ms)
		return false;
	r->version = version_tombstone_before(r->version);
	r->expiry_ms = now_ms + (grave_ms - ago_ms);
	return true;
}
