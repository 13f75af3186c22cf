/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * table_walk: iterates over all records of one partition, in *pieces*, while other threads change
 * it.
 *
 * A piece is the work done while the lock is held once: at most WALK_PLACES records, plus one
 * bucket. Between two pieces records may be added, removed and moved. Still, a record that is there
 * all the time is visited at least once:
 *
 *     entries of a shelf:  0 1 2 3 4 5 6 7     from the last down. When 1 is removed, 7 takes its
 *                          . . . . ◀ x x x     position and is visited again. Entries only ever
 *                                              move down, so none gets past the walk unvisited.
 *     providers of a set:  IPv4, then IPv6, in the order of the provider hash, which stays the same
 *                          however buckets split and merge.
 *
 * If a piece has stopped in the middle of a set, the next piece may find another entry in that
 * position: one that was visited before, or a new one. If the set itself has moved down, it is
 * visited again as a whole.
 *
 * A piece ends between providers that are not alike (provset.h), and the next one begins at a
 * provider hash. Sometimes more providers are alike than fit into a piece, which does not happen by
 * chance. Then the piece ends among them, and the next one skips as many as were visited. In that
 * case a provider may be missed if another one is removed meanwhile.
 */
#ifndef DHT_CORE_TABLE_TABLE_WALK_H
#define DHT_CORE_TABLE_TABLE_WALK_H

#include "core/table/table_impl.h"

#define WALK_PLACES 256
#define WALK_ALL    SHELF_NONE /* more entries than any shelf has */

/* The position of a walk. The first one is {.left = WALK_ALL}. */
struct walk_at {
	uint32_t type; /* which of the partition's shelves; SHELF_TYPES: the walk is over */
	uint32_t left; /* entries still to come; the last of them is the current one */
	/* Where to resume in the current entry's set. */
	enum family family;
	uint32_t hash; /* the provider hash to resume at, if met is 0 */
	uint32_t met;  /* otherwise, how many providers to skip */
};

struct table_walk {
	struct table *table;
	uint32_t partition;
	uint32_t now;   /* the tick at which expiry is judged; 0: visit records as stored */
	uint32_t until; /* records that expire after this tick may be skipped */
	struct walk_at at;
	size_t room; /* how many more records visit() accepts before the walk pauses */
	/* Called for each record, tombstones too, with the lock held. */
	void (*visit)(struct table_walk *w, const struct element *p);

	const struct entry
		*entry;   /* the visited record's entry; valid until the lock is released */
	uint32_t changes; /* the partition's change counter, when the piece began */
	struct table_digest stored; /* the partition's sum, when the piece began */
	uint32_t places;            /* elements that this piece has examined */
	uint32_t places_max;
	bool given; /* this piece has visited a record */
};

/* Locks the partition and visits its next few records (one piece). Returns false when the walk has
 * reached the end. */
bool table_walk_piece(struct table_walk *w);

/* Visits all records without a pause. The caller holds the partition's lock. */
void table_walk_whole(struct table_walk *w);

#endif
