/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * cluster: what the cluster's thread does, without its sockets: membership, repair and publishing
 * views.
 *
 *     keep-alive plane, own socket ──▶ cluster_input() ──┐
 *     peer plane ──▶ lane_peer_input() ─ packet ─▶ cluster_take() ──▶ members, repair ──▶ outbox
 *                         │ STORE, FETCH, PULL, SUBSCRIBE: answered there     │
 *                         ▼                                                   ▼
 *                       table ◀──────────────────────────────────── cluster_tick()
 *                                    server.view       ◀── a view, when the members change
 *
 * The lanes answer other servers' requests for records without this thread, so neither slows down
 * the other. When a lane finds membership or repair messages in an envelope, it gives them to the
 * daemon as a queued packet. The daemon brings these here, in any order, and may lose some.
 *
 * The cluster has a lane of its own (server_cluster_lane()) for merging the records that it pulls.
 */
#ifndef DHT_CORE_CLUSTER_CLUSTER_H
#define DHT_CORE_CLUSTER_CLUSTER_H

#include "core/cluster/explain.h"
#include "core/cluster/survey.h"
#include "core/member/member.h"
#include "core/repair/repair.h"
#include "core/serve/server.h"

#define CLUSTER_OUT_MAX (MEMBER_OUT + REPAIR_OUT + EXPLAIN_OUT + SURVEY_OUT)

struct cluster;

struct cluster_conf {
	struct member_conf member;
	struct repair_conf repair;
	size_t datagram_max;
};

struct cluster_status {
	uint16_t members; /* members that are alive, including this server */
	uint16_t known;   /* members that have not left, including dead ones */
	bool settled, leaving;
	struct repair_progress repair;
};

/* Makes the server a part of a cluster: from now on its lanes coordinate requests with other
 * servers. Borrows s and seal. memory: the member list that an earlier run saved with
 * members_memory(), or empty. Returns NULL if allocation fails. */
struct cluster *cluster_new(struct server *s, struct seal *seal, const struct cluster_conf *conf,
	uint64_t random, bool has_seeds, struct span memory, const struct now *now);

/* To be called when the lanes no longer run. */
void cluster_free(struct cluster *c);

void cluster_configure(struct cluster *c, const struct cluster_conf *conf);

/* Handles a datagram that arrived at the keep-alive port, or at the socket from which this thread
 * sends its requests. Decrypts `bytes` in place. out must have room for CLUSTER_OUT_MAX
 * datagrams. */
void cluster_input(struct cluster *c, const struct now *now, enum msg_plane plane,
	const struct flow *flow, uint8_t *bytes, size_t len, struct outbox *out);

/* Handles a packet that a lane has queued. out must have room for CLUSTER_OUT_MAX. */
void cluster_take(struct cluster *c, const struct now *now, const struct queued_packet *p,
	struct outbox *out);

/* Does all work that is due. out must have room for CLUSTER_OUT_MAX. */
void cluster_tick(struct cluster *c, const struct now *now, struct outbox *out);
uint64_t cluster_deadline(struct cluster *c);

/* Returns a view that has been replaced, or NULL if there is none. The caller frees it with
 * view_free() once every lane has finished a call since (RCU). Call this until it returns NULL
 * after each batch of calls: while 8 old views wait, no new one is published. */
struct view *cluster_retired_view(struct cluster *c);

/* The view that the lanes get; valid until the next call of cluster_input(), _take() or _tick(). */
const struct view *cluster_view(const struct cluster *c);

/* A counter that changes when there is a new view, a member has restarted, or an explain query
 * (explain.h) has finished. */
uint64_t cluster_news(const struct cluster *c);

struct members *cluster_members(struct cluster *c);
struct repair *cluster_repair(struct cluster *c);
struct explain *cluster_explain(struct cluster *c);
struct survey *cluster_survey(struct cluster *c);
struct cluster_status cluster_status(struct cluster *c);

/* Starts draining this server, for an administrator: it gives up its partitions and hands over its
 * records. false cancels the drain. */
void cluster_set_leaving(struct cluster *c, bool leaving);

/* Hands this server's records over to others, as a drain does. It is for a server that stops and
 * does not have them on its disk. The server keeps its copies, and stays a member. */
void cluster_hand_over(struct cluster *c);

/* Whether the drain is done: the other owners have all of this server's records. */
bool cluster_drained(struct cluster *c);

/* Announces this server's shutdown (DECO) to all members. Call it again while it returns true. */
bool cluster_part(struct cluster *c, const struct now *now, struct outbox *out);

/* Tells all members that this server will be back in a moment; call again while it returns true. */
bool cluster_announce_restart(struct cluster *c, const struct now *now, struct outbox *out);

#endif
