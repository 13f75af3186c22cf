/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * subscriptions_impl: what the files behind subscriptions.h share; no other part of the server
 * includes it.
 *
 *     subscriptions.c        the watched hashes, their current owners, and when to ask those
 *     subscriptions_ask.c    requests to owners, and their replies
 *     subscriptions_wait.c   WATCHes whose DONE waits for the owners
 *     peer_subscribe.c       the owner's side
 */
#ifndef DHT_CORE_SUBSCRIBE_SUBSCRIPTIONS_IMPL_H
#define DHT_CORE_SUBSCRIBE_SUBSCRIPTIONS_IMPL_H

#include "base/heap.h"
#include "base/hmap.h"
#include "base/link.h"
#include "core/subscribe/subscriptions.h"
#include "core/reply/request.h"

#define SUBSCRIPTION_CHAINS 16384
#define SUBSCRIPTION_OWNERS RING_REPLICAS

/* The most requests to owners that are queued for sending. */
#define SUBSCRIPTION_ASKS 512

/* A hash that a client of this lane wants or watches. */
struct entry {
	struct hmap_node by_id;
	struct heap_node due; /* when it is next due, in milliseconds */
	uint64_t renew_ms;    /* when to subscribe anew at all owners */
	struct hash hash;
	uint32_t partition;
	uint8_t tries; /* attempts so far, for the backoff */
	uint8_t owners;
	uint16_t row[SUBSCRIPTION_OWNERS];   /* the owners to be notified by, as member indexes */
	uint64_t start[SUBSCRIPTION_OWNERS]; /* each owner's id, new at each restart; 0: dead */
	uint16_t to_ask;                     /* owners to subscribe at: a bit per entry of row */
	uint16_t noted;                      /* owners that have confirmed the subscription */
	uint16_t to_look; /* owners to fetch from, as events may have been missed */
	uint8_t turn;     /* the next owner for the routine comparison */
	bool watched;     /* a client has sent a WATCH, not only a WANT */
	bool doubt;       /* an owner differs from what clients know: compare with all */
};

/* A queued request to one owner about one entry. */
struct ask {
	uint64_t entry; /* the entry's id */
	uint16_t slot;
	uint8_t place;
};

/* A WATCH that has not been answered yet. */
struct waiting {
	struct link link; /* in subscriptions.waiting */
	uint64_t end_ms;
	struct client client;
	uint32_t ttl_s;
	uint8_t count, ready; /* `count` hashes, of which the first `ready` are subscribed */
	uint8_t statuses[UINT8_MAX];
	uint64_t entries[UINT8_MAX]; /* the id of each hash's entry */
};

struct subscriptions {
	struct lane *lane;
	struct rng rng;
	uint64_t epoch; /* the epoch of the view from which the entries' owners were taken */
	struct hmap map;
	struct heap heap;

	size_t ask_count;
	struct ask asks[SUBSCRIPTION_ASKS];

	bool heard;          /* an owner has answered: a WATCH may be ready now */
	struct link waiting; /* ordered by end_ms */
	size_t waiting_count;

	struct hmap_node *chains[SUBSCRIPTION_CHAINS];
	struct heap_node *slots[SUBSCRIPTION_MAX];
};

static inline const struct view *subscriptions_view(const struct subscriptions *i)
{
	return atomic_load(&i->lane->server->view);
}

/* An entry's id is a keyed hash of the watched hash, and owners repeat it in their replies.
 * entry_find() returns NULL if the entry no longer exists. */
struct entry *entry_find(const struct subscriptions *i, uint64_t id);
uint64_t entry_id_of(const struct subscriptions *i, const struct table_key *key);

static inline struct table_key entry_key(const struct entry *e)
{
	return table_key_of(hash_span(&e->hash));
}

/* Whether so many owners have confirmed the subscription that every acknowledged write reaches at
 * least one of them. */
bool entry_is_told(const struct entry *e, const struct view *v);

/* Updates each entry's owners from this view, and schedules a subscription at owners that are new
 * or have restarted. */
void subscriptions_follow(struct subscriptions *i, const struct view *v, uint64_t now_ms);

/* Sends the queued requests, as many as fit in the batch of datagrams `mail`. */
void subscriptions_send(struct subscriptions *i, const struct view *v, struct mail *mail);

/* An owner has answered about this entry; a WATCH may be ready now. */
void entry_answered(struct subscriptions *i, struct entry *e);

/* Queues a request to the entry's owner number `place`, unless the queue is full. */
void entry_ask(struct subscriptions *i, const struct entry *e, uint32_t place);

/* Compares one owner's providers of a hash with those that the watching clients know, and sends
 * events for the differences. The `count` records are in lane->records; `next` is not 0 if the
 * owner has more. Returns false if this owner alone cannot decide: then compare with all owners. */
bool entry_compare(struct subscriptions *i, const struct entry *e, uint16_t owner, size_t count,
	uint32_t next, bool is_complete, uint64_t now_ms);

/* Answers the WATCHes that need not wait any longer. */
void subscriptions_answer(
	struct subscriptions *i, const struct view *v, const struct now *now, struct mail *mail);

#endif
