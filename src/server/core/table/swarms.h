/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * swarms: a tracker's statistics: how many torrents, seeders and leechers a table has, and which
 * torrents are the largest.
 *
 * A torrent is a hash of 20 bytes that has a live provider and is not blocked. No counters are
 * updated when records change, so announces pay nothing for this. Instead the caller scans the
 * partitions, in short pieces.
 */
#ifndef DHT_CORE_TABLE_SWARMS_H
#define DHT_CORE_TABLE_SWARMS_H

#include "core/table/table.h"
#include "wire/tracker.h"

#define SWARMS_LARGEST 10
#define SWARMS_PIECE   512 /* the most hashes that one call scans under the lock */

struct swarm_size {
	uint8_t hash[TRACKER_HASH_LEN];
	uint32_t seeders, leechers;
};

/* All zero at first. */
struct swarms {
	uint64_t torrents;
	uint64_t seeders[2], leechers[2]; /* with IPv4 addresses, and with IPv6 */
	size_t largest_count;
	struct swarm_size largest[SWARMS_LARGEST]; /* those with the most peers first */
};

/* Counts the next piece of a partition's torrents into s. *pos is a cursor: 0 for the first call,
 * and 0 again at the end. If a torrent is removed between two calls, another may be missed. Any
 * thread may call this. */
void swarms_count(
	struct swarms *s, struct table *t, uint32_t partition, uint32_t *pos, uint64_t now_ms);

/* Inserts a torrent into s->largest if it has enough peers and is not listed yet. */
void swarms_rank(struct swarms *s, const struct swarm_size *one);

/* Adds the statistics in `more`, which are of other partitions, to s. */
void swarms_add(struct swarms *s, const struct swarms *more);

#endif
