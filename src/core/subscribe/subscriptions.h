/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * subscriptions: a lane's watchers of hashes that other servers own.
 *
 *     WANT, WATCH ─▶ watch.h (local) ─▶ subscriptions_add() ── SUBSCRIBE ──▶ owners: watch.h, where
 *     DONE of WATCH ◀─────────────────────────────────── SUBSCRIBED ──   this server watches
 *
 *     HAVE, EVENT ◀─ watch.h ◀─────────────────────────── NOTIFY ◀────── a change of their tables
 *                                                         NOTED ───────▶ it need not be told again
 *
 * As long as a client here watches a hash, this server subscribes at the hash's owners. A WATCH is
 * acknowledged when so many owners have noted it that every change which is acknowledged from then
 * on comes to at least one of them (owners - write_quorum + 1), or when all that can be reached
 * have. If that takes longer than SUBSCRIPTION_WAIT_MS, it is acknowledged with status 1.
 *
 * A server that owns the hash and has all its records subscribes nowhere: it sees the changes in
 * its own table. But when another owner was away and is back, changes may come only to that one
 * until this server learns of its return. Repair brings them later. So clients here are told late,
 * and never of an announcement that was withdrawn meanwhile.
 *
 * Subscriptions are renewed every SUBSCRIPTION_RENEW_MS. Owners that are new to the hash are
 * subscribed at within a fraction of a second, and so are those that have restarted and forgotten
 * the subscription. An owner that does not answer is asked again after SUBSCRIPTION_RETRY_MS, then
 * twice as long each time, up to SUBSCRIPTION_PAUSE_MS.
 *
 * This server remembers what its clients know of a hash (watch.h), and compares it with what the
 * owners have (by FETCH, one page). It compares with each owner at which it has just subscribed,
 * because a change may have come before that; and with one owner, in turn, at each renewal, because
 * a NOTIFY may have been given up. Clients are told what differs: late, but not never. Wants also
 * fire when an owner says that there are providers already.
 *
 * Limits: SUBSCRIPTION_MAX hashes a lane; more are refused (a WATCH: status 3), and counted. A WANT
 * is refused at three quarters of them, here and at the owners, because anybody can forge its
 * address. SUBSCRIPTION_WAITING WATCHes may wait for their DONE at a time; more are refused (ERROR
 * 6). One lane uses it.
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

/* subscriptions_add() for the lane, if the server is in a cluster. Returns false at the limit. */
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

/* Sends the subscriptions and the replies to WATCHes that are due. Replies count against
 * mail->left. */
void subscriptions_tick(struct subscriptions *i, const struct now *now, struct mail *mail);
uint64_t subscriptions_deadline(const struct subscriptions *i);

/* The owner's side: handle SUBSCRIBE and NOTED from another server. */
void peer_handle_subscribe(struct peer_request *rq);
void peer_handle_noted(struct peer_request *rq);

/* Sends a NOTIFY about a change to another server that has subscribed here. */
void subscriptions_notify(
	struct lane *l, const struct watch_due *due, uint64_t now_ms, struct mail *mail);

void subscriptions_check(const struct subscriptions *i);

#endif
