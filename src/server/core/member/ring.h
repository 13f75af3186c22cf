/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * ring: computes which servers own which partition.
 *
 * Weighted rendezvous hashing (Thaler and Ravishankar, 1998; weights as in Schindelhauer and
 * Schomaker, 2005): each candidate gets a score for each partition,
 *
 *     cost = -log2( hash(id, partition) / 2^64 ) / weight          the lowest cost is the best
 *
 * computed in integers (ring_cost.h), so that every machine gets the same result; between equal
 * costs the order of the ids' bytes decides. A partition's *owners* are the best `replicas`
 * candidates: the best one of each zone first, then the second of each zone, and so on. A candidate
 * without a zone counts as a zone of its own. A partition's *row* lists its owners and then the
 * *runners-up*: the best of all other candidates, by cost alone. A candidate that is leaving the
 * cluster owns nothing, but can be a runner-up, because it still has its records:
 *
 *     row of a partition:  owner, owner, owner │ runner-up, runner-up
 *
 * A row holds the servers' *slots* (their indexes, see ring_set()), or RING_NONE for nobody.
 * Without zones, the runners-up include the server that was an owner before the newest one joined,
 * and the server that becomes an owner when an owner goes. With zones these may be servers that the
 * row does not name.
 *
 * What always holds: the rows depend on the set of candidates alone, not on their slots or the
 * order in which they came. When a candidate comes or goes, only those rows change that it enters
 * or was in. So a change costs a quick check of each row, and a full computation only of the rows
 * that the candidate was in: ring.c explains why that is enough.
 *
 * No I/O; only ring_new() allocates. Not safe for several threads: the cluster's thread owns the
 * ring and publishes copies (view.h).
 */
#ifndef DHT_CORE_MEMBER_RING_H
#define DHT_CORE_MEMBER_RING_H

#include <stdint.h>

#include "base/addr.h"
#include "core/table/table.h"

#define RING_SLOTS    1024 /* the most candidates */
#define RING_REPLICAS 16   /* the highest replica count */
#define RING_NEXT     2    /* runners-up that a partition lists after its owners */
#define RING_ROW_MAX  (RING_REPLICAS + RING_NEXT)
#define RING_NONE     UINT16_MAX

struct ring;

struct ring_member {
	struct addr id;
	uint64_t zone;  /* hash of its zone's name; 0: none */
	uint8_t weight; /* 1 to 100; 0: not a candidate */
	bool leaving;
};

/* replicas: 1 to RING_REPLICAS. NULL when there is no memory. */
struct ring *ring_new(uint8_t replicas);
void ring_free(struct ring *r);

/* Sets the server that has the index `slot`, or removes it if the weight is 0. Returns whether
 * anything may have changed. The owners are recomputed only by ring_settle(); by then no two slots
 * may have the same id. */
bool ring_set(struct ring *r, uint16_t slot, const struct ring_member *m);

/* Recomputes the partitions' servers after all changes since the last call. Returns the number of
 * partitions whose list of servers has changed. */
uint32_t ring_settle(struct ring *r);

/* Returns a partition's list of servers (its row), as member indexes: `replicas` owners, then
 * RING_NEXT runners-up; ring_row_len() in all. */
const uint16_t *ring_row(const struct ring *r, uint32_t partition);
uint32_t ring_row_len(const struct ring *r);

/* Returns the server lists of all partitions in one array: TABLE_PARTITIONS × ring_row_len(). */
const uint16_t *ring_rows(const struct ring *r);

/* The hash of a zone's name, for ring_member.zone: 0 for the empty name only. */
uint64_t ring_zone(const char *name, size_t len);

#endif
