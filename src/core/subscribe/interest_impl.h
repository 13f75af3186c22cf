/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * interest_impl: what the files behind interest.h share; no other part of the server includes it.
 *
 *     interest.c        the watched hashes, who owns them now, and when owners are asked
 *     interest_ask.c    questions to owners, and their answers
 *     interest_wait.c   WATCHes whose DONE waits for the owners
 *     peer_subscribe.c  the owner's side
 */
#ifndef DHT_CORE_SUBSCRIBE_INTEREST_IMPL_H
#define DHT_CORE_SUBSCRIBE_INTEREST_IMPL_H

#include "base/heap.h"
#include "base/hmap.h"
#include "base/link.h"
#include "core/subscribe/interest.h"
#include "core/reply/request.h"

#define INTEREST_CHAINS 16384
#define INTEREST_OWNERS RING_REPLICAS

/* Questions that wait for room in a datagram. */
#define INTEREST_ASKS 512

/* A hash that a client of this lane wants or watches. */
struct entry {
	struct hmap_node by_id;
	struct heap_node due; /* milliseconds */
	uint64_t renew_ms;    /* when to subscribe anew at all owners */
	struct hash hash;
	uint32_t partition;
	uint8_t tries; /* tries since an owner was newly to be asked */
	uint8_t owners;
	uint16_t row[INTEREST_OWNERS];   /* slots of the owners that are to notify this server */
	uint64_t start[INTEREST_OWNERS]; /* their starts; 0: dead */
	uint16_t to_ask;                 /* where to subscribe: a bit for each place in row */
	uint16_t noted;                  /* which of them have noted the subscription */
	uint16_t to_look; /* which of them to compare with, as events may be missing */
	uint8_t turn;     /* the next to compare with though nothing may be missing */
	bool watched;     /* by a WATCH, and not only a WANT */
	bool doubt;       /* not all owners have what clients know: compare with all */
};

/* A question: about which entry, and to which owner in its row. */
struct ask {
	uint64_t entry; /* its id */
	uint16_t slot;
	uint8_t place;
};

/* A WATCH that has not been answered yet. */
struct waiting {
	struct link link; /* in interest.waiting */
	uint64_t end_ms;
	struct client client;
	uint32_t ttl_s;
	uint8_t count, ready; /* hashes; how many of them, from the first on, are ready */
	uint8_t statuses[UINT8_MAX];
	uint64_t entries[UINT8_MAX]; /* their ids */
};

struct interest {
	struct lane *lane;
	struct rng rng;
	uint64_t epoch; /* of the view that the entries' rows were made from */
	struct hmap map;
	struct heap heap;

	size_t ask_count;
	struct ask asks[INTEREST_ASKS];

	bool heard;          /* an owner has answered: a WATCH may be ready now */
	struct link waiting; /* ordered by end_ms */
	size_t waiting_count;

	struct hmap_node *chains[INTEREST_CHAINS];
	struct heap_node *slots[INTEREST_MAX];
};

static inline const struct view *interest_view(const struct interest *i)
{
	return atomic_load(&i->lane->server->view);
}

/* An entry's id is a keyed hash of its hash. Owners repeat it in their answers. NULL: there is no
 * such entry any more. */
struct entry *entry_find(const struct interest *i, uint64_t id);
uint64_t entry_id_of(const struct interest *i, const struct table_key *key);

static inline struct table_key entry_key(const struct entry *e)
{
	return table_key_of(hash_span(&e->hash));
}

/* Whether enough owners notify this server: any change that is acknowledged then reaches at least
 * one of them. */
bool entry_is_told(const struct entry *e, const struct view *v);

/* Adapts the rows to this view. Lets owners be asked that are new to a hash, or have restarted. */
void interest_follow(struct interest *i, const struct view *v, uint64_t now_ms);

/* Sends the questions in asks, as many as there is room for. */
void interest_send(struct interest *i, const struct view *v, struct mail *mail);

/* An owner has answered about this entry; a WATCH may be ready now. */
void entry_answered(struct interest *i, struct entry *e);

/* Asks the owner at this place of the row with the next interest_send(), if there is room. */
void entry_ask(struct interest *i, const struct entry *e, uint32_t place);

/* Compares what an owner (this server or another) has of a hash with what clients know, and tells
 * them the difference. count records are in the lane's records; next: 0, or the owner has more than
 * those. False when this owner alone cannot settle it: then compare with all owners. */
bool entry_compare(struct interest *i, const struct entry *e, uint16_t owner, size_t count,
	uint32_t next, bool is_complete, uint64_t now_ms);

/* How many owners it takes to have one in every write quorum. */
uint32_t interest_enough(const struct view *v, uint32_t partition);

/* Answers the WATCHes that need not wait any longer. */
void interest_answer(
	struct interest *i, const struct view *v, const struct now *now, struct mail *mail);

#endif
