/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * repair: anti-entropy. It copies records between servers until every owner of a partition has all
 * records that any server has of it. No server drops its copy before that.
 *
 *     compare:  COMPARE (partition, digest) … ──▶ other     the *steady round*: all partitions once
 *               ◀── COMPARED: differs? complete?            an interval; sooner after a change
 *     pull:     PULL (partition, fingerprints of my records) ──▶ a server whose digest differs
 *               ◀── PULLED: the other records               its lane replies, from the table
 *     confirm:  CONFIRM (partition, its digest) ──▶ a server that keeps it but does not own it:
 *                                                   it may drop its copy
 *
 * A partition's *row* is its owners and the runners-up, the servers that rank next (ring.h). A
 * member is *in sight* while this server considers it alive.
 *
 * - An owner whose digest of a partition differs from another server's pulls from that server.
 *   Records merge (table.h), so pulling anything from any server at any time is harmless.
 * - An owner is *partial* at first: when it has just become an owner, and after each start,
 *   whatever is on its disk. The only exception is a server that is a cluster of its own. With R
 *   replicas and a write quorum of W, an owner becomes complete when it has all records of
 *     R - W + 1 other owners that are complete, because they overlap with any write quorum;
 *     or, if there are not that many, all members of the row that are complete;
 *     or, if none is complete, all members of the row, provided that too few members are out of
 *     sight to have acknowledged a write by themselves;
 *     or the same if more are out of sight, but only after an interval in which no other server
 *     offered any records.
 *   It has all records of a server when it has pulled from it, or their digests were equal.
 * - A member that comes into sight (it has started, was dead or suspect, or is new) may have
 *   records that no other has. The partitions whose row contains it are *unsynced* at their owners
 *   until these have compared them with it (partition_state.h). If a write quorum of members or
 *   more was out of sight before, they may have acknowledged writes that are unknown here. Then the
 *   partitions also become partial again. When an owner goes out of sight, the others compare with
 *   each other, but no longer with it.
 * - A server that has records of a partition that it does not own *keeps* them. It offers them to
 *   each owner (in its COMPARE), and drops them when all owners have confirmed exactly its current
 *   digest. Only an owner confirms, and only messages sent after the server began to keep the
 *   partition count. So two servers that each consider the other the owner never both drop it. A
 *   server remembers that its copy was complete until the owners are complete, even if the
 *   partition is empty. An owner with storage sends a CONFIRM only when the records are on its disk
 *   (pending_acks.h).
 * - A server whose tick is late by REPAIR_LATE_MS compares all its partitions at once. If the tick
 *   is much later, others may have replaced it as an owner meanwhile, so all its partitions become
 *   partial again.
 * - Partial partitions come first, then those that other servers offered, then the steady round.
 * - Rate limits: REPAIR_BYTES_S of replies a second, REPAIR_JOBS concurrent pulls, REPAIR_OUT
 *   datagrams a tick. A pull that times out is retried, then tried with another server. So a server
 *   that does not reply can occupy all REPAIR_JOBS for some seconds, until PULL_TRIES are used up.
 * - If the table refuses a merge because it is full, the partition is not complete, and nothing is
 *   confirmed. This server pulls the refused records again after each interval.
 * - The lane's counters show how much was pulled, refused, given up and dropped.
 *
 * Only the cluster's thread calls this module. It is deterministic. Its state has a fixed size for
 * each partition.
 */
#ifndef DHT_CORE_REPAIR_REPAIR_H
#define DHT_CORE_REPAIR_REPAIR_H

#include <stdint.h>

#include "core/seal/mail.h"
#include "core/member/partition_state.h"
#include "core/member/view.h"

#define REPAIR_OUT     64 /* datagrams for one tick or one message */
#define REPAIR_JOBS    32
#define REPAIR_BYTES_S (16u << 20)
#define REPAIR_LATE_MS 2000
#define REPAIR_SLOW_MS 5000 /* a comparison or pull that takes longer is overdue */

struct repair;
struct lane;

struct repair_conf {
	uint64_t interval_us; /* the time for one round of comparing all partitions */
};

struct repair_progress {
	uint32_t owned;         /* partitions that this server owns */
	uint32_t partial;       /* owned, but not complete yet */
	uint32_t unsynced;      /* owned, but still to be compared with some member */
	uint32_t kept;          /* not owned, but this server still has a copy */
	uint64_t last_round_us; /* end of the last round over all partitions; 0: none yet */

	/* From the lane's counters (stats.h). */
	uint64_t pulled_records, pulled_bytes;
	uint64_t refused_records;    /* pulled, but the table refused them */
	uint64_t dropped_partitions; /* dropped because all owners have them */
	uint64_t given_up;           /* pulls that failed */
	uint64_t lost_confirms;      /* CONFIRMs that were dropped; the other server offers again */
};

/* Borrows parts and lane. Merges go through the lane, so that watchers are told; it must be the
 * cluster thread's own lane, never a worker's. NULL when there is no memory. */
struct repair *repair_new(const struct repair_conf *conf, struct partition_states *parts,
	struct lane *lane, uint64_t random);
void repair_free(struct repair *r);
void repair_configure(struct repair *r, const struct repair_conf *conf);

/* Applies a new view, which it borrows until the next call. Call this before the lanes get the
 * view. Otherwise they could treat a partition that has just become ours again as complete. */
void repair_set_view(struct repair *r, const struct view *v, const struct now *now);

/* From now on this server drops no copy, even when all owners have it. This is for a server that
 * stops, and should find its records on its disk when it comes back. */
void repair_keep_copies(struct repair *r);

/* Handles COMPARE, COMPARED, PULLED and CONFIRM in a packet whose sender has completed the
 * handshake. Also returns true for PULL, which a lane has already answered. Returns false for any
 * other message. */
bool repair_take(struct repair *r, struct mail *mail, const struct flow *flow,
	const struct packet *pkt, struct span message);

/* Does all work that is due. The send batch `mail` must have room for REPAIR_OUT datagrams. */
void repair_tick(struct repair *r, struct mail *mail);

/* When repair_tick() is next due, in mono_us; may be past. UINT64_MAX: there is no view yet. */
uint64_t repair_deadline(const struct repair *r);

struct repair_progress repair_progress(const struct repair *r);

/* Returns how many partitions may lack records, here or at another owner. Under load, a few
 * partitions await a comparison at any moment, for one round trip. So only those count whose
 * comparison is overdue, or that needed one together with many others. If any count, *with gets a
 * member that one of them waits for. */
uint32_t repair_backlog(const struct repair *r, const struct now *now, struct addr *with);

/* Whether all partitions that this server owns are complete. */
bool repair_caught_up(const struct repair *r);
/* Whether this server may leave: it owns nothing, and has no records left that others might not
 * have. Looks at each partition. */
bool repair_emptied(const struct repair *r);

#endif
