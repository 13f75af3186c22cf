/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * watch: remembers which clients wait for a hash to get a provider, and what to send them.
 *
 * There are two kinds of watcher. A *want* (WANT) gets one HAVE as soon as the hash is announced,
 * and then ends. A *subscription* (WATCH) gets an EVENT for each change, which is retransmitted up
 * to 3 times until the client acknowledges it with SEEN. The thread that changes the table *posts*
 * the change. Threads that have time poll for what is to be sent. Posting only queues: however many
 * clients wait for one hash, one PUT costs one queue entry, and a poll returns no more than the
 * caller asks for.
 *
 *     topic ─┬─ wants    ──(a post)──▶ fired ──▶ one HAVE each
 *            └─ members  ◀── posts, one walked at a time ──▶ events ──▶ sent[0 … 3] ──▶ given up
 *                 └ subscription ── its events
 *
 * A *topic* is a watched hash, and its *members* are the subscriptions to it. A post moves all of a
 * topic's wants to the list `fired` in one step, and is queued if the topic has members. Polling
 * then goes through the members of the oldest post, and makes one event for each. Events that were
 * sent i + 1 times wait in sent[i]. All events in one queue have the same timeout, so the queue is
 * sorted by deadline. The last non-empty queue starts with the oldest event.
 *
 * Limits: WATCH_MAX watchers in all, WATCH_MAX_SOURCE for one IPv4 address or IPv6 /64 (counted in
 * 65536 slots by a keyed hash: two sources in one slot share the limit), and WATCH_MAX_SAME
 * subscriptions of one client to one hash. Beyond these, calls return DHT_EFULL. A want is refused
 * at three quarters of the first two limits, because the source address of a WANT can be spoofed,
 * but not that of a WATCH. The same holds for another server's subscription on behalf of wants.
 * WATCH_EVENTS_MAX events can wait for SEEN, and as many posts can be queued. Beyond that the
 * oldest is dropped and counted. A subscription ends when its last three events all timed out
 * without SEEN, or when it has no hashes left. Memory is proportional to what is watched now. There
 * are also tables of fixed size, of which only the used pages take memory. With all limits reached,
 * the total is up to 200 MB, which records.max_memory does not count.
 *
 * In a cluster, a server hears of a change from several others, late or twice, or sees only its
 * result. So it tracks which providers the clients that watch a hash already know (up to
 * WATCH_KNOWN_HASH of them), and sends only the differences, wherever it learns of them. For a hash
 * with more providers, or beyond WATCH_KNOWN_MAX in all, it forwards the changes that other servers
 * report.
 *
 * Other servers subscribe too (subscriptions.h): their flow.socket is FLOW_PEER or above. The limit
 * per address does not apply to them, and events from before their last SUBSCRIBE do not end their
 * subscription. Changes that another server has reported are not forwarded to servers.
 *
 * One lock guards everything, because watches are rare compared with lookups. Nothing is allocated
 * or freed while it is held. Unless its partition is watched, a PUT only calls watch_any(), which
 * reads one number. All functions but watch_new() and watch_free() are thread-safe.
 */
#ifndef DHT_CORE_WATCH_WATCH_H
#define DHT_CORE_WATCH_WATCH_H

#include <stddef.h>
#include <stdint.h>

#include "core/io/flow.h"
#include "core/table/table.h"
#include "wire/hash.h"
#include "wire/msg.h"

#define WATCH_MAX            262144
#define WATCH_MAX_SOURCE     4096
#define WATCH_MAX_SAME       8
#define WATCH_EVENTS_MAX     65536
#define WATCH_KNOWN_HASH     64
#define WATCH_KNOWN_MAX      262144 /* 20 MB */
#define WATCH_EVENT_TRIES    4      /* an event is sent once and retried three times */
#define WATCH_EVENT_RETRY_MS 1000   /* the first timeout; it doubles with each try */

struct watch;

enum watch_kind : uint8_t {
	WATCH_HAVE,  /* send one HAVE, which ends the client's WANT */
	WATCH_EVENT, /* send one EVENT */
	WATCH_ENDED, /* say that the subscription has ended: only flow and txid are set */
};

/* A datagram that the caller of watch_poll() has to send. */
struct watch_due {
	enum watch_kind kind;
	struct flow flow;
	struct hash hash;
	size_t room;                /* WATCH_HAVE: the HAVE's largest size, bytes */
	uint64_t until_ms;          /* WATCH_HAVE: when the WANT would have expired */
	uint8_t txid[MSG_TXID_LEN]; /* for WATCH_EVENT and WATCH_ENDED */
	/* This and the following fields are for WATCH_EVENT only. seq counts a subscription's
	 * events from 1. */
	uint32_t seq;
	enum msg_event_kind event;
	struct ip ip;
	uint16_t port;
	uint64_t expiry_ms;
	uint64_t version;
};

struct watch_usage {
	uint64_t watchers;
	uint64_t pending;
	uint64_t given_up; /* events dropped without SEEN, since the start */
};

/* secret: 16 random bytes. NULL when there is no memory. */
struct watch *watch_new(const uint8_t secret[static 16]);
void watch_free(struct watch *w);

/* Registers a WANT: the client flow->remote waits for a provider of the hash until until_ms, and
 * may be sent a HAVE of up to `room` bytes. Repeating a WANT updates its expiry. Returns 0,
 * DHT_EFULL or DHT_ENOMEM. */
int watch_want(struct watch *w, const struct table_key *key, const struct flow *flow, size_t room,
	uint64_t until_ms);

/* Cancels a client's WANT. Returns false if the WANT is gone already: a provider has appeared, and
 * the polling thread sends the HAVE. */
bool watch_unwant(struct watch *w, const struct table_key *key, const struct addr *remote);

/* Adds one hash to the subscription (flow.remote, txid) until until_ms, and creates the
 * subscription if needed. Adding the same hash again only updates its expiry. Returns 0, DHT_EFULL
 * or DHT_ENOMEM. */
int watch_subscribe(struct watch *w, const struct table_key *key, const struct flow *flow,
	const uint8_t txid[static MSG_TXID_LEN], uint64_t until_ms);

/* Like watch_subscribe(), for another server whose clients have only sent WANTs for the hash. It is
 * refused at the same lower limits as a WANT. */
int watch_subscribe_for_wants(struct watch *w, const struct table_key *key, const struct flow *flow,
	const uint8_t txid[static MSG_TXID_LEN], uint64_t until_ms);

/* Removes one hash from all subscriptions of the client `remote`, whatever their transaction id.
 * The request that cancels (a WATCH with DURATION 0) has a transaction id of its own. */
void watch_unsubscribe(struct watch *w, const struct table_key *key, const struct addr *remote);

/* Handles SEEN, the acknowledgement of event seq, and stops its retransmission. Returns false if no
 * such event was pending. */
bool watch_seen(struct watch *w, const struct addr *remote, const uint8_t txid[static MSG_TXID_LEN],
	uint32_t seq);

/* Whether any hash in this partition is watched. Costs one relaxed atomic load. */
bool watch_any(const struct watch *w, uint32_t partition);

/* Where this server has learned of a change. */
enum watch_origin {
	WATCH_OWN_TABLE,
	/* Another server has reported the change, and reports it to the remaining servers too. So
	 * this server notifies only clients. */
	WATCH_OTHER_SERVER,
	/* The record was read from an owner, and its age is unknown. This server notifies the
	 * clients that do not know it yet, unless it is older than their watch. */
	WATCH_COPY,
};

struct watch_change {
	enum msg_event_kind kind;
	enum watch_origin origin;
	bool again; /* a duplicate: sent only if the clients' known providers are tracked */
	const struct record *record;
	uint64_t now_ms;
};

/* Queues a change for the hash's subscribers. With EVENT_APPEARED, the clients that sent a WANT for
 * the hash get their HAVE, too. Does nothing if the hash is not watched. */
void watch_post(struct watch *w, const struct table_key *key, const struct watch_change *c);

/* Starts to track which providers the hash's subscribers know. The set begins empty: the caller
 * passes the existing providers to watch_post() as WATCH_COPY. Returns false if they are tracked
 * already, if no client subscribes, or if a client's WATCH was already confirmed
 * (watch_promise()). */
bool watch_know(struct watch *w, const struct table_key *key);

/* Stops tracking which providers the hash's subscribers know, because there are too many. */
void watch_know_not(struct watch *w, const struct table_key *key);

/* Records that a client's WATCH was confirmed, so that it expects every change from now on. */
void watch_promise(struct watch *w, const struct table_key *key, uint64_t wall_ms);

/* All records that an owner has of a hash. */
struct watch_page {
	const struct record *records;
	size_t count;
	uint64_t owner;   /* the bit that stands for this owner */
	bool is_complete; /* this owner's copy of the partition is complete */
	uint32_t enough;  /* a provider is gone when this many complete owners lack it */
	uint32_t owners;  /* or when all these owners lack it, complete or not */
	uint64_t now_ms;
};

/* Compares an owner's records with the providers that the subscribers know, and notifies them of
 * those that are gone. Returns false if a provider is missing from the page but not yet certainly
 * gone. */
bool watch_compare(struct watch *w, const struct table_key *key, const struct watch_page *page);

/* Queues a HAVE for each client that sent a WANT for the hash, because other servers report a
 * provider. */
void watch_fire(struct watch *w, const struct table_key *key);

/* How a hash is watched here. */
struct watch_look {
	bool by_client;   /* a client watches it, not only other servers */
	bool known;       /* the providers that its clients know are tracked */
	bool known_there; /* the clients know at least one provider */
};
struct watch_look watch_look(struct watch *w, const struct table_key *key);

/* Returns up to max datagrams that are due, in out, and expires watchers. The work per call is
 * bounded: if more is left, watch_deadline() stays in the past. */
size_t watch_poll(struct watch *w, struct watch_due *out, size_t max, uint64_t now_ms);

/* Call this when changes of the hash may have been missed. If the providers that its clients know
 * are tracked, watch_compare() catches up. Otherwise the clients' confirmed subscriptions end as in
 * watch_close(), and the clients have to subscribe again. */
void watch_missed(struct watch *w, const struct table_key *key);

/* Call this when the server stops. From now on watch_poll() ends all watchers, and returns a
 * WATCH_ENDED for each client's subscription. */
void watch_close(struct watch *w);

/* Returns when watch_poll() next has work; 0: now; UINT64_MAX: never. Costs one relaxed atomic
 * load. */
uint64_t watch_deadline(const struct watch *w);

struct watch_usage watch_usage(struct watch *w);

#endif
