/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * coordinate: a lane's requests that need other servers.
 *
 *     handler ─▶ op ─┬─ leg: owner A, hashes 0 3 7 ─▶ STORE or FETCH ─▶ answer ─┐
 *                    ├─ leg: owner B, hashes 0 3 7                              ▼
 *                    └─ leg: owner C, hashes 1 2                   op ─ all that it needs ─▶ client
 *
 * An op is one client request; a leg is what one other server is asked for it (op.h). lane_tick()
 * sends the legs that wait (legs of many ops for one server share datagrams), repeats those that
 * were not answered, asks the next candidate when one is slow, answers clients, and ends what is
 * over. If legs are still open when a write is answered, they go on for a while.
 *
 * PUT, ANNOUNCE, WITHDRAW: the coordinator makes the version, stores the record at once if this
 * server is an owner itself, and sends STORE to the other owners. The client gets a status for each
 * hash:
 *
 *  - 0 when write_quorum owners have it, or all known members when those are fewer
 *  - 1 when fewer than that are alive, as soon as all that are alive have it
 *  - 2 when the hash is blocked here
 *  - 3 when so many owners are full that the quorum cannot be had
 *  - 4 when the op's time is over (OP_WRITE_MS). This also happens when the quorum needs an owner
 *    that refuses its copy because its disk fails: that owner still counts as alive
 *
 * An owner that has a newer version says so, and the coordinator observes that version. As long as
 * the client surely waits (OP_ASKS_MS after its request has come), it stores again with a version
 * above it, OP_COPIES times at most. Later the client may have made that newer change itself, at
 * another server: then the owner does not count, unless the client repeats its request. After the
 * answer the op has lost to a later one, and is as good as stored. A withdrawal
 * leaves a tombstone even where there is no record, for the longest lifetime there can be. The legs
 * that are left after the answer are tried for OP_LINGER_MS; then repair does it.
 *
 * GET, LOOKUP: if this server is a complete owner and has providers, it answers from its table at
 * once. Otherwise it sends a FETCH to the owner that has answered fastest lately. When that one
 * takes longer than usual (rtt.h; RTT_TIMEOUT_MAX_US at most), it asks the next one as well, and
 * so on through the partition's row.
 *
 *  - One complete owner that has some providers is enough. Where it has overflowed (parts.h), this
 *    holds only for a sample that its providers fill, or when there is no room to ask others.
 *  - One complete owner that has none is not enough: a record counts as stored when write_quorum of
 *    the replicas have it, and this owner may be one of the others. So the client is told 'nobody'
 *    only when replicas - write_quorum + 1 complete owners have none. This server may be one of
 *    them. All of them must have met all servers in sight (parts.h). Asking the whole row will do
 *    too. With confirm_misses off one complete owner is enough.
 *  - Answers of owners that are not complete are merged, withdrawals too; for each provider the
 *    newest version counts. If this server is an owner, it merges what it learns into its table.
 *  - When the time is over, the client gets what is known. But while this server is not
 *    bootstrapped, the client gets no answer, and asks another server.
 *  - If the whole row was asked and nobody in it was complete, the partition may be moving from one
 *    server to another: then all are asked once more.
 *  - If the servers do not agree who owns the partition, the coordinator asks them again, and any
 *    owners that a new view names, as long as there is time and there are few reads (READS_WAITING)
 *    of few hashes.
 *
 * A BitTorrent client's read is a LOOKUP, but owners get a SWARM: they count the peers and choose
 * some, as for a client of their own. Pages are merged only if no complete owner understands that.
 *
 * A server that is not bootstrapped (member.h) may not know yet who there is, or whether what it
 * has still holds. So it holds three answers back until it is bootstrapped: status 1, 'nobody',
 * and, if it knows other members, providers that it read from its disk.
 *
 * WANT, WATCH: this server subscribes at the owners for its own watchers, and renews that. The
 * owners report changes of their tables by NOTIFY. If several report the same change, the client is
 * told once.
 *
 * A repeated request (same client, same txid) joins its op if that is still there. A server never
 * passes another server's question on to a third: peer_fetch.c answers from the table and nothing
 * else.
 *
 * Limits of a lane, each counted when met: OPS_MAX ops, their hashes, LEGS_MAX legs and the records
 * found (op.h). When one is full, the oldest lingering op is given up. When none lingers, a LOOKUP,
 * ANNOUNCE or WITHDRAW is refused with ERROR 6; a PUT is dropped; a GET is answered if this server
 * itself knows a provider, and otherwise dropped; and a read that is under way makes do with the
 * servers it has asked. A leg is sent OP_TRIES times, and a call makes LANE_OUT_MAX datagrams; the
 * rest goes with the next tick.
 *
 * Only for the files of the lane.
 */
#ifndef DHT_CORE_COORDINATE_COORDINATE_H
#define DHT_CORE_COORDINATE_COORDINATE_H

#include "core/reply/request.h"

#define OPS_MAX       4096
#define READS_WAITING (OPS_MAX / 8) /* with more reads open, none waits for new owners */
#define LEGS_MAX      16384
#define OP_TRIES      5
#define OP_READ_MS    1500 /* the timeout of a read */
#define OP_ANEW_MS    800  /* a read that starts over gets at least this long */
#define OP_WRITE_MS   3000 /* the timeout of a write */
#define OP_ASKS_MS    450  /* no client fails over sooner (PROTOCOL.md) */
#define OP_LINGER_MS  5000

struct coordinator;

/* NULL when there is no memory. */
struct coordinator *coordinator_new(struct lane *l, uint64_t random);
void coordinator_free(struct coordinator *c);

struct op; /* op.h */

/* Builds the reply to an op's client, in place of the coordinator. It may start another op. */
typedef void op_answer_fn(struct request *rq, struct op *op);

/* Start an op that asks other servers, and replies later. They return false if a limit is reached.
 * If `answer` is NULL, the coordinator builds the reply. */
bool coordinator_get(struct request *rq, const struct view *v, size_t room);
bool coordinator_lookup(struct request *rq, const struct view *v, size_t max, uint64_t fingerprint,
	op_answer_fn *answer);

/* Asks other servers for a provider of the hash, for the WANT of flow->remote. The WANT must be
 * registered already (watch.h). */
void coordinator_want(struct lane *l, const struct view *v, struct span hash,
	const struct flow *flow, size_t room, const struct now *now);

struct change; /* change.h */

/* Starts an op that stores a change at the owners, and replies later; returns false if a limit is
 * reached. `fingerprint` is request_fingerprint(). It is ignored for a PUT, which has no reply. */
bool coordinator_write(struct request *rq, const struct view *v, const struct change *change,
	uint64_t fingerprint, op_answer_fn *answer);

/* Whether this request is a retry of one whose op still exists. That op then sends the reply. */
bool coordinator_again(struct request *rq, uint64_t fingerprint);

/* Handles a reply of another server (STORED, FETCHED, PEERS) from an authenticated packet. Returns
 * false for any other message. */
bool coordinator_take(struct coordinator *c, const struct now *now, const struct packet *pkt,
	struct span message);

/* Does what is due: sends and retries legs, replies to clients, and ends ops that have timed out.
 * Replies to clients count against mail->left. */
void coordinator_tick(
	struct coordinator *c, const struct now *now, struct mail *mail, struct outbox *out);
uint64_t coordinator_deadline(const struct coordinator *c);

/* Whether a client still waits for the answer to an op. */
bool coordinator_is_waited_for(const struct coordinator *c);

/* Call this at shutdown: clients that wait for a write get its current status at once. Reads go on,
 * because a client without a reply asks another server, which is better than a false 'not
 * found'. */
void coordinator_finish(struct coordinator *c, const struct now *now);

/* Checks every internal invariant, for tests; asserts. */
void coordinator_check(const struct coordinator *c);

#endif
