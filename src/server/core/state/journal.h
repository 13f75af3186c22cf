/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * journal: a queue of the changes that a lane has made to the table. The checkpointer's thread
 * takes them out and writes them to the disk.
 *
 *     lane's thread ── journal_push() ──▶ ring ── journal_take() ──▶ checkpointer's thread
 *                       │ the ring is full
 *                       └──────────────▶ marks: the whole partition has to be saved again
 *
 * What always holds: when lane_apply() returns, the change is in a journal, or was taken from it,
 * or its partition is marked. So no lane waits for a disk, and no change is missed. A lane sets the
 * mark after it has changed the table, and the checkpointer clears the mark before it reads the
 * partition. So if the checkpointer has missed a change, the mark is still set.
 *
 * One thread pushes and one takes; there is no lock, and no memory is allocated after
 * journal_new().
 */
#ifndef DHT_CORE_STATE_JOURNAL_H
#define DHT_CORE_STATE_JOURNAL_H

#include <stdatomic.h>

#include "core/table/table.h"

#define JOURNAL_SIZE UINT64_C(16384) /* changes */

struct journal {
	_Atomic(uint64_t) pushed, taken;
	struct record_item ring[JOURNAL_SIZE];
};

/* NULL when there is no memory. */
struct journal *journal_new(void);
void journal_free(struct journal *j);

/* Appends a change; r's expiry time is on the caller's monotonic clock. Returns false if the
 * journal is full. */
bool journal_push(struct journal *j, struct span hash, const struct record *r);

/* Takes the oldest change that was not taken yet; false: there is none. */
bool journal_take(struct journal *j, struct record_item *out);

/* How many changes were ever pushed, and taken. */
static inline uint64_t journal_pushed(const struct journal *j)
{
	return atomic_load_explicit(&j->pushed, memory_order_acquire);
}

static inline uint64_t journal_taken(const struct journal *j)
{
	return atomic_load_explicit(&j->taken, memory_order_relaxed);
}

/* A set of partitions, for example those with a change that is in no journal. */
struct marks {
	_Atomic(uint64_t) word[TABLE_PARTITIONS / 64];
};

void marks_set(struct marks *m, uint32_t partition);

bool marks_has(const struct marks *m, uint32_t partition);

/* Clears the partition's mark. Returns false if it was not set. */
bool marks_take(struct marks *m, uint32_t partition);

/* The first marked partition from `from` on; TABLE_PARTITIONS: none. */
uint32_t marks_next(const struct marks *m, uint32_t from);

#endif
