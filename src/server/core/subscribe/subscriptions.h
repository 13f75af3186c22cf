/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * subscriptions: lets a lane's clients watch hashes that other servers own.
 *
 *     client                this server                            each owner
 *     WANT, WATCH ───────▶  subscriptions_add() ── SUBSCRIBE ──▶   adds this server as a watcher
 *     DONE of a WATCH ◀───                      ◀─ SUBSCRIBED ──
 *     HAVE, EVENT ◀───────  watch.h             ◀─ NOTIFY ──────   its table has changed
 *                                               ── NOTED ──────▶   stops resending the NOTIFY
 *
 * As long as a local client watches a hash, this server subscribes at the hash's owners. A WATCH is
 * acknowledged when owners - write_quorum + 1 owners have confirmed the subscription, so that every
 * write acknowledged from then on reaches at least one of them. It is also acknowledged when all
 * reachable owners have confirmed. If that takes longer than SUBSCRIPTION_WAIT_MS, the client gets
 * STATUS_BELOW_QUORUM.
 *
 * A server that owns the hash and has all its records does not subscribe: it sees the changes in
 * its own table. But when another owner returns from an outage, some changes may reach only that
 * owner, until this server learns of its return. Repair copies them here later. So local clients
 * get those events late, and miss an announcement that was withdrawn meanwhile.
 *
 * Subscriptions are renewed every SUBSCRIPTION_RENEW_MS. Within a fraction of a second this server
 * also subscribes at a new owner of the hash, and at an owner that has restarted and so lost the
 * subscription. If an owner does not reply, the retries back off exponentially from
 * SUBSCRIPTION_RETRY_MS to SUBSCRIPTION_PAUSE_MS.
 *
 * This server remembers which providers of a hash its clients know (watch.h), and compares them
 * with one page of an owner's providers (FETCH). It compares with each owner right after
 * subscribing there, because a change may have come before that. At each renewal it compares with
 * one owner, in rotation, because a NOTIFY may have been lost. Clients get events for the
 * differences, so a lost event is only delayed. Of an incomplete copy only the tombstones count,
 * and it is fetched again after SUBSCRIPTION_DOUBT_MS. A WANT is also answered when an owner
 * reports that there are providers already.
 *
 * Limits: a lane subscribes to at most SUBSCRIPTION_MAX hashes. Further ones are counted and
 * refused, a WATCH with STATUS_FULL. A WANT is already refused at three quarters of that limit,
 * here and at the owners, because its source address may be forged. At most SUBSCRIPTION_WAITING
 * WATCHes may wait for their DONE; further ones get ERROR_RATE_LIMITED. A struct subscriptions
 * belongs to one lane.
 */
#ifndef DHT_CORE_SUBSCRIBE_SUBSCRIPTIONS_H
#define DHT_CORE_SUBSCRIBE_SUBSCRIPTIONS_H

#include "core/reply/request.h"

#define SUBSCRIPTION_MAX      65536
#define SUBSCRIPTION_WAITING  1024
#define SUBSCRIPTION_WAIT_MS  400 /* shorter than a client's retry interval */
#define SUBSCRIPTION_RENEW_MS 20000
#define SUBSCRIPTION_LIFE_S   60 /* must be even: an odd value marks a subscription for WANTs */
#define SUBSCRIPTION_RETRY_MS 50
#define SUBSCRIPTION_PAUSE_MS 5000
#define SUBSCRIPTION_DOUBT_MS 6000

struct subscriptions;
struct waiting;

/* NULL when there is no memory. */
struct subscriptions *subscriptions_new(struct lane *l, uint64_t random);
void subscriptions_free(struct subscriptions *i);

/* Subscribes at the hash's owners for a local client's WANT, or its WATCH if `events`. Returns
 * false at the limit. */
bool subscriptions_add(
	struct subscriptions *i, const struct table_key *key, bool events, uint64_t now_ms);

/* Calls subscriptions_add() for this lane, if the server is in a cluster. Returns false at the
 * limit. */
bool lane_watches(struct lane *l, const struct table_key *key, bool events, uint64_t now_ms);

/* Allocates the state for a WATCH that waits for its DONE. Returns NULL at the limit. */
struct waiting *subscriptions_place(const struct subscriptions *i);

/* Delays the reply to a WATCH until the owners have confirmed the subscriptions. `statuses` has one
 * entry per hash. Returns false if they are confirmed already; the caller then replies at once.
 * Takes ownership of w. */
bool subscriptions_wait(struct subscriptions *i, struct waiting *w, struct request *rq,
	uint32_t ttl_s, const uint8_t *statuses);

/* Whether a client waits for a DONE. */
bool subscriptions_is_waited_for(const struct subscriptions *i);

/* Call this at shutdown: the waiting WATCHes get no DONE. watch_close() notifies their clients. */
void subscriptions_finish(struct subscriptions *i);

/* Handles SUBSCRIBED, NOTIFY, and a FETCHED that this module asked for, from an authenticated
 * packet. Returns false for any other message. */
bool subscriptions_take(struct subscriptions *i, const struct packet *pkt, const struct flow *flow,
	struct span message, struct mail *mail);

/* Sends the subscriptions and the replies to WATCHes that are due. The replies also use up the
 * budget of datagrams, mail->left. */
void subscriptions_tick(struct subscriptions *i, const struct now *now, struct mail *mail);
uint64_t subscriptions_deadline(const struct subscriptions *i);

/* The owner's side: handle SUBSCRIBE and NOTED from another server. */
void peer_handle_subscribe(struct peer_request *rq);
void peer_handle_noted(struct peer_request *rq);

/* Sends a NOTIFY about a change to another server that has subscribed here. */
void subscriptions_notify(
	struct lane *l, const struct watch_due *due, uint64_t now_ms, struct mail *mail);

#endif
