/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * handlers: one function for each type of request. Only the files of this folder include this.
 *
 *     server.c       creates a server and its lanes; lane_tick()
 *     dispatch.c     lane_input(): checks a client's datagram and calls its handler
 *     handle_*.c     the handlers for clients
 *     tracker.c      lane_tracker_input(): BitTorrent clients
 *     peer_input.c   lane_peer_input(): decrypts a server's datagram and calls its handlers
 *     peer_*.c       the handlers for other servers
 *     prefetch.c     lane_prefetch()
 *
 * A handler builds its replies in the outbox, and returns the counter under which its datagram is
 * counted. So each datagram is counted exactly once.
 */
#ifndef DHT_CORE_SERVE_HANDLERS_H
#define DHT_CORE_SERVE_HANDLERS_H

#include "core/reply/request.h"
#include "core/serve/server.h"

/* Carries out a request. Returns the counter that it is counted under. */
typedef enum stats_id handle_fn(struct request *rq);

handle_fn handle_get, handle_put, handle_want, handle_exit;
handle_fn handle_lookup, handle_announce, handle_withdraw, handle_watch, handle_seen, handle_ping,
	handle_servers;

/* Answers another server's request from this server's table only; it is never forwarded. The reply
 * goes out with mail_put(rq->mail, rq->flow, …), and is dropped if the outbox is full. */
typedef void peer_handle_fn(struct peer_request *rq);

peer_handle_fn peer_handle_store, peer_handle_fetch, peer_handle_swarm, peer_handle_pull;

/* Handles a WANT: sends a HAVE if the hash has a provider, and otherwise registers the client to
 * get one later. Returns DHT_EFULL or DHT_ENOMEM if it can do neither. */
int want_answer(struct lane *l, struct outbox *out, const struct table_key *key,
	const struct flow *flow, size_t room, uint64_t until_ms, const struct now *now);

#endif
