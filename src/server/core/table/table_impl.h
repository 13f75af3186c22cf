/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * table_impl: what the table's own files share: table.c (creation, keys, reading), table_merge.c,
 * table_sweep.c, and table_scan.c and table_digest.c, which both use table_walk.c.
 *
 * Lock order: a partition's, then a pool's. Times are ticks of 100 ms since the table was created.
 * A record's expiry is rounded up to a tick; it is alive while its expiry is above the current
 * tick.
 *
 * earliest[] has a lower bound of the expiries in each partition. It is written under the
 * partition's lock and read without. A *share* is the partitions that one lane sweeps: first, first
 * + step, and so on. The share's field `due` says when the lane next has to sweep, so
 * table_deadline() need not read the partitions:
 *
 *     merge: lower earliest[p], then lower due          sweep: due = never, then read earliest[],
 *                                                              then lower due to what was found
 *
 * These accesses are seq_cst, so whichever of the two comes second sees the other.
 *
 * A partition's `sum` adds up the fingerprints of all its stored records, including expired ones
 * that were not swept yet. A server without a cluster never needs it. So the table maintains it
 * only from the first digest on, or from SUM_EARLY entries on, while reading them all is still
 * quick. A digest subtracts from the sum the records that have expired or are about to. It finds
 * them by the lower bounds of chunks and buckets, so its cost depends on their number and not on
 * that of all records.
 */
#ifndef DHT_CORE_TABLE_TABLE_IMPL_H
#define DHT_CORE_TABLE_TABLE_IMPL_H

#include "base/budget.h"
#include "base/spin.h"
#include "core/table/provread.h"
#include "core/table/shelf.h"
#include "core/table/table.h"

static_assert(TICK_MS == TABLE_TICK_MS, "the internal tick must be that of table.h");

struct partition {
	struct spin lock;
	uint32_t changes; /* counts all writes, so that a read in pieces notices them */
	uint64_t sum;     /* sum of the fingerprints of all stored records; count: their number */
	uint32_t count;
	bool summed; /* sum and count are being maintained */
	struct shelf shelves[SHELF_TYPES];
};

struct share {
	_Atomic(uint32_t) due;    /* the tick at which this lane's next sweep is due */
	_Atomic(uint32_t) cursor; /* the partition at which the sweep resumes */
	/* Where the compaction of memory resumes: after the partition `tidied` or, if tidied_pos is
	 * not 0, inside it at that position. */
	_Atomic(uint32_t) tidied, tidied_pos;
};

struct table {
	struct stock stock;
	/* These counters change with each new record, so they get a cache line apart from the
	 * read-only fields. */
	alignas(64) struct budget records; /* stored records, including expired ones */
	_Atomic(uint64_t) tombstones, hashes;
	alignas(64) uint64_t epoch_ms;    /* the time of tick 0 */
	_Atomic(uint64_t) max_tombstones; /* does not limit TABLE_COPY; 0: no limit */
	_Atomic(uint32_t) max_providers, max_peers;
	_Atomic(uint32_t) grave; /* table_limits.grave_ms, in ticks */
	_Atomic(uint32_t) step;  /* the number of lanes that sweep */
	_Atomic(struct table_source *) source;
	_Atomic(const struct hash_filter *) filter;
	struct share share[TABLE_LANES_MAX];
	_Atomic(uint32_t) earliest[TABLE_PARTITIONS];
	struct partition partitions[TABLE_PARTITIONS];
};

/* Loads a partition on demand if the table is still loading from the disk. Call it without a lock
 * before reading or changing the partition, except from the loading callback itself. */
static inline void table_need(const struct table *t, uint32_t partition)
{
	struct table_source *s = atomic_load_explicit(&t->source, memory_order_acquire);

	if (s)
		s->fetch(s, partition);
}

/* The tick that ms is in. */
static inline uint32_t tick_now(const struct table *t, uint64_t ms)
{
	uint64_t tick = ms > t->epoch_ms ? (ms - t->epoch_ms) / TICK_MS : 0;

	return tick < EXPIRY_NONE ? (uint32_t)tick : EXPIRY_NONE - 1;
}

/* The first tick that begins at ms or after it. */
static inline uint32_t tick_of_expiry(const struct table *t, uint64_t ms)
{
	uint64_t left = ms > t->epoch_ms ? ms - t->epoch_ms : 0;
	uint64_t tick = left / TICK_MS + (left % TICK_MS != 0);

	return tick < EXPIRY_NONE ? (uint32_t)tick : EXPIRY_NONE - 1;
}

static inline uint64_t tick_ms(const struct table *t, uint32_t tick)
{
	return t->epoch_ms + (uint64_t)tick * TICK_MS;
}

/* Returns the expiry of a tombstone that is created at `tick`. It lasts for as long as other
 * servers may still send older copies of the record. */
static inline uint32_t tick_after_grave(const struct table *t, uint32_t tick)
{
	uint32_t grave = atomic_load_explicit(&t->grave, memory_order_relaxed);

	return grave < EXPIRY_NONE - tick ? tick + grave : EXPIRY_NONE - 1;
}

/* Updates the provider p to its state at the tick `now`, even if no sweep has run yet. If it has
 * expired and has the flag 'shortened' (version.h), it becomes a tombstone. Returns false if it has
 * expired and nothing is left. */
static inline bool element_becomes(const struct table *t, struct element *p, uint32_t now)
{
	if (p->expiry > now)
		return true;
	if (!version_is_shortened(p->version))
		return false;
	p->version = version_tombstone(p->version);
	p->expiry = tick_after_grave(t, p->expiry);
	return p->expiry > now;
}

static inline struct table_key entry_table_key(const struct entry *e)
{
	return table_key_of((struct span){.p = e->key, .len = e->key_len});
}

/* Opens an entry's providers for reading, as they are at the tick now. The caller holds the
 * partition's lock. */
static inline void table_read_entry(
	const struct table *t, const struct entry *e, uint32_t now, struct provread *r)
{
	if (e->is_set) {
		struct provset set = entry_set(e);
		provread_set(r, &t->stock.blocks, &set, now, t->epoch_ms);
	} else {
		struct element p = entry_provider(e);
		provread_lone(r, &p, now, t->epoch_ms);
	}
}

/* Copies the entry's hash and its provider p to *out. */
static inline void give_item(const struct table *t, const struct entry *e, const struct element *p,
	struct record_item *out)
{
	out->hash_len = e->key_len;
	memcpy(out->hash, e->key, e->key_len);
	out->record = element_record(p, t->epoch_ms);
}

/* Compute a record's fingerprint in two steps. The first result (root) depends only on the hash and
 * the provider, so it can be reused for several versions of the record. */
uint64_t table_fingerprint_root(uint64_t h, const struct ip *ip, uint16_t port);
uint64_t table_fingerprint_at(uint64_t root, uint64_t version);

/* Add a record to a partition's sum, or subtract it. root comes from table_fingerprint_root(). The
 * caller holds the partition's lock. */
static inline void table_count_in(struct partition *part, uint64_t root, uint64_t version)
{
	part->sum += table_fingerprint_at(root, version);
	part->count++;
}

static inline void table_count_out(struct partition *part, uint64_t root, uint64_t version)
{
	part->sum -= table_fingerprint_at(root, version);
	part->count--;
}

/* Computes the partition's sum and count from all stored records. The caller holds its lock. */
struct table_digest table_count_stored(struct table *t, uint32_t partition);

/* Computes the partition's sum and count, and maintains them from now on. The caller holds its lock
 * during the whole scan. */
void table_begin_sum(struct table *t, uint32_t partition);

/* When a shelf reaches this many entries, the table starts to maintain its partition's sum of
 * fingerprints, even if no digest was requested yet. */
#define SUM_EARLY 16384

/* Schedules a sweep for a record of this partition that expires at tick. The caller holds the
 * partition's lock. */
void table_note_expiry(struct table *t, uint32_t partition, uint32_t tick);

/* Frees a shelf and all its entries, and takes them off the table's counts. No other thread may see
 * the shelf. */
void table_free_shelf(struct table *t, struct shelf *s);

#endif
