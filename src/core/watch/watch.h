/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * watch: remembers who wants to be told when a hash gets a provider, and what to send them.
 *
 * There are two kinds of watcher. A *want* (WANT) gets one HAVE as soon as somebody puts the hash;
 * then it is over. A *subscription* (WATCH) gets an EVENT for each change, each repeated until
 * SEEN, up to 3 times. The thread that changes the table posts the change. Threads that have time
 * poll for what is to be sent. Posting only queues: however many wait for one hash, one PUT costs
 * one queue entry, and a poller gets no more at once than it asks for.
 *
 *     topic ─┬─ wants    ──(a post)──▶ fired ──▶ one HAVE each
 *            └─ members  ◀── posts, one walked at a time ──▶ events ──▶ sent[0 … 3] ──▶ given up
 *                 └ subscription ── its events
 *
 * A topic is a hash that is watched, and its members are the subscriptions to it. A post moves all
 * of a topic's wants to the fired ones in one step, and queues itself when the topic has members.
 * Polling then goes through the members of the oldest post, and makes one event for each. Events
 * that were sent i + 1 times wait in sent[i]. All in one queue wait for the same time, so the queue
 * is in the order in which they are due. The last queue that is not empty starts with the oldest
 * event.
 *
 * Limits: WATCH_MAX watchers in all, WATCH_MAX_SOURCE for one IPv4 address or IPv6 /64 (counted in
 * 65536 slots by a keyed hash: two in one slot share it) and WATCH_MAX_SAME subscriptions of one
 * client to one hash. Beyond these: DHT_EFULL. A want is refused at three quarters of the first
 * two, because anybody can forge the address of a WANT, but not that of a WATCH. The same holds for
 * another server's subscription that is only for wants. WATCH_EVENTS_MAX events can wait for SEEN,
 * and as many posts can be queued. Beyond that the oldest is given up and counted. A subscription
 * ends when its last three events were all given up without SEEN, or when it has no hashes left.
 * Memory is proportional to what is watched now. There are also tables of fixed size, of which only
 * the parts in use take memory. With all limits reached, everything together takes up to 200 MB,
 * which records.max_memory does not count.
 *
 * In a cluster, a server hears of a change from several others, late or twice, or sees only its
 * outcome. So it remembers which providers the clients that watch a hash know (up to
 * WATCH_KNOWN_HASH of them), and tells them what differs from that, wherever it learns it. For a
 * hash with more providers, or beyond WATCH_KNOWN_MAX in all, it tells them what other servers
 * report as news.
 *
 * Other servers watch too (interest.h): their flow.socket is FLOW_PEER or above. The limit of one
 * address does not hold for them, and events from before their last SUBSCRIBE do not end their
 * subscription. Changes that another server has reported are not told to servers again.
 *
 * One lock guards everything, because watching is rare compared with asking. Nothing is allocated
 * or freed while it is held. Each PUT only calls watch_any(), which reads one number, unless the
 * partition is watched. All functions but watch_new() and watch_free() may be called from several
 * threads.
 */
#ifndef DHT_CORE_WATCH_WATCH_H
#define DHT_CORE_WATCH_WATCH_H

#include <stdbool.h>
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
#define WATCH_EVENT_TRIES    4      /* the first and three more */
#define WATCH_EVENT_RETRY_MS 1000   /* then twice, then four times as long */

struct watch;

enum watch_kind {
	WATCH_HAVE,  /* send one HAVE; the want is over */
	WATCH_EVENT, /* send one EVENT */
	WATCH_ENDED, /* say that the subscription has ended: only flow and txid are set */
};

/* Something to be sent. */
struct watch_due {
	enum watch_kind kind;
	struct flow flow;
	struct hash hash;
	size_t room;                /* WATCH_HAVE: the HAVE's largest size, bytes */
	uint64_t until_ms;          /* WATCH_HAVE: when the want would have ended */
	uint8_t txid[MSG_TXID_LEN]; /* WATCH_ENDED too */
	uint32_t seq;  /* WATCH_EVENT, as all below: counts from 1 in each subscription */
	uint8_t event; /* enum msg_event_kind */
	struct ip ip;
	uint16_t port;
	uint64_t expiry_ms;
	uint64_t version;
};

struct watch_usage {
	uint64_t watchers;
	uint64_t pending;
	uint64_t given_up; /* events, since the start */
};

/* secret: 16 random bytes. NULL when there is no memory. */
struct watch *watch_new(const uint8_t secret[static 16]);
void watch_free(struct watch *w);

/* Remembers, up to until_ms, that flow.remote wants the hash, and that a HAVE of up to room bytes
 * may go there. The same want again changes its end. DHT_EFULL, DHT_ENOMEM. */
int watch_want(struct watch *w, const struct table_key *key, const struct flow *flow, size_t room,
	uint64_t until_ms);

/* Forgets that want. False when it was not there: it has fired, and the polling thread answers. */
bool watch_unwant(struct watch *w, const struct table_key *key, const struct addr *remote);

/* Adds one hash to the subscription (flow.remote, txid) until until_ms, and makes the subscription
 * if need be. The same hash again only changes the end. DHT_EFULL, DHT_ENOMEM. */
int watch_subscribe(struct watch *w, const struct table_key *key, const struct flow *flow,
	const uint8_t txid[static MSG_TXID_LEN], uint64_t until_ms);

/* The same for another server where clients only want the hash. */
int watch_subscribe_for_wants(struct watch *w, const struct table_key *key, const struct flow *flow,
	const uint8_t txid[static MSG_TXID_LEN], uint64_t until_ms);

/* Takes one hash out of all subscriptions of remote, whatever their txid, because a WATCH with
 * DURATION 0 has a txid of its own. */
void watch_unsubscribe(struct watch *w, const struct table_key *key, const struct addr *remote);

/* SEEN: event seq need not be sent again. False when nothing waited for it. */
bool watch_seen(struct watch *w, const struct addr *remote, const uint8_t txid[static MSG_TXID_LEN],
	uint32_t seq);

/* Whether anybody watches anything in this partition. One relaxed load. */
bool watch_any(const struct watch *w, uint32_t partition);

/* Where this server has learned of a change. */
enum watch_origin {
	WATCH_OWN_TABLE,
	/* Another server has told of it, and tells the remaining servers too. So this server tells
	 * only clients. */
	WATCH_OTHER_SERVER,
	/* An owner has the record, but nobody knows since when. This server tells clients that have
	 * not heard of it yet, unless it is older than their watch. */
	WATCH_COPY,
};

struct watch_change {
	enum msg_event_kind kind;
	enum watch_origin origin;
	bool again; /* a repeat: skip clients for which nothing is remembered */
	const struct record *record;
	uint64_t now_ms;
};

/* Posts a change. EVENT_APPEARED also fires the hash's wants. Does nothing when nobody watches
 * it. */
void watch_post(struct watch *w, const struct table_key *key, const struct watch_change *c);

/* From now on remembers which providers the clients that watch the hash know. At first they know
 * none: the caller posts those that are there already, as WATCH_COPY. False when it was remembered
 * before, when no client watches, or after a watch_promise(). */
bool watch_know(struct watch *w, const struct table_key *key);

/* Stops remembering, because there are more providers than there is room for. */
void watch_know_not(struct watch *w, const struct table_key *key);

/* Notes that a client was promised to be told what changes from now on. */
void watch_promise(struct watch *w, const struct table_key *key, uint64_t wall_ms);

/* All records that an owner has of a hash. */
struct watch_page {
	const struct record *records;
	size_t count;
	uint64_t owner;   /* the bit that stands for this owner */
	bool is_complete; /* it has all there are, as far as it knows */
	uint32_t enough;  /* so many complete owners are right that a provider has gone */
	uint32_t owners;  /* the number of all owners: together they are right, complete or not */
	uint64_t now_ms;
};

/* Tells clients which providers have gone. False when one is missing from the page, but it is not
 * clear yet whether it has gone. */
bool watch_compare(struct watch *w, const struct table_key *key, const struct watch_page *page);

/* Fires the hash's wants, because other servers say that somebody has it. */
void watch_fire(struct watch *w, const struct table_key *key);

/* How a hash is watched here. */
struct watch_look {
	bool by_client;   /* and not only other servers */
	bool known;       /* it is remembered what its clients know */
	bool known_there; /* and they know a provider */
};
struct watch_look watch_look(struct watch *w, const struct table_key *key);

/* Gives up to max things that are to be sent now, and returns their number. Also ends watchers
 * whose time is over. Does a bounded amount of work: when there is more to do, watch_deadline() is
 * past. */
size_t watch_poll(struct watch *w, struct watch_due *out, size_t max, uint64_t now_ms);

/* Called when changes of this hash may have been missed. If it is remembered what clients know,
 * watch_compare() makes up for that. If not, the subscriptions of clients that were promised to be
 * told end as in watch_close(), and these clients have to ask anew. */
void watch_missed(struct watch *w, const struct table_key *key);

/* Called when the server stops. From now on watch_poll() ends all watchers, and gives a WATCH_ENDED
 * for each client's subscription. */
void watch_close(struct watch *w);

/* When watch_poll() is next worth calling; 0: now; UINT64_MAX: never. One relaxed load. */
uint64_t watch_deadline(const struct watch *w);

struct watch_usage watch_usage(struct watch *w);

#endif
