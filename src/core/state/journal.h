/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * journal: what a lane has changed in the table, on its way to the checkpointer, which writes it to
 * the disk.
 *
 *     lane, one thread ── journal_push() ──▶ ring ── journal_take() ──▶ checkpointer, another
 *                          │ no room left
 *                          └──────────────▶ marks: this partition has to be read anew
 *
 * What always holds: when lane_apply() returns, the change is in a journal, or was taken from it,
 * or its partition is marked. So no lane waits for a disk, and no change is missed. A partition is
 * marked after the table was changed, and the checkpointer takes the mark off before it reads the
 * partition: so a change that the checkpointer did not see leaves its mark behind.
 *
 * One thread pushes and one takes; there is no lock, and no memory is allocated after
 * journal_new().
 */
#ifndef DHT_CORE_STATE_JOURNAL_H
#define DHT_CORE_STATE_JOURNAL_H

#include <stdatomic.h>
#include <stdbool.h>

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

/* Takes a mark off; false when there was none. */
bool marks_take(struct marks *m, uint32_t partition);

/* The first marked partition from `from` on; TABLE_PARTITIONS: none. */
uint32_t marks_next(const struct marks *m, uint32_t from);

#endif
