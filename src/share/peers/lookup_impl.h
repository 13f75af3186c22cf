/* SPDX-License-Identifier: BSD-2-Clause */
/* lookup_impl: internal declarations that the lookup*.c files share. */
#ifndef DHT_SHARE_PEERS_LOOKUP_IMPL_H
#define DHT_SHARE_PEERS_LOOKUP_IMPL_H

#include <pthread.h>

#include "base/link.h"
#include "share/peers/peer_table.h"
#include "share/peers/neighbours.h"
#include "share/peers/request.h"

struct lookup {
	struct dht *dht;
	struct peer_pool pool;
	_Atomic(uint32_t) patience_ms, directory_ms;
	pthread_t thread;

	/* Used only by the lookup thread. */
	struct link searches; /* the oldest first */
	size_t search_count;
	struct link checks; /* running HEAD requests of all searches */
	int unanswered;     /* the enum dht_error of a lookup that has just failed, or 0 */
	uint64_t heard_ms;  /* when the directory last answered */
	uint64_t learn_ms;  /* when to do the next dummy lookup, to learn servers */

	pthread_mutex_t lock; /* guards what follows; never held during a callback */
	struct link calls;    /* queued by other threads, not started yet */
	bool stopping, is_corked;
	struct neighbours neighbours;
	char zone[ZONE_MAX]; /* this machine's zone label, or "" */
	bool by_default;     /* `neighbours` has the default networks, which are refreshed */
	struct peer_table known;
	uint64_t era;             /* how often `known` was cleared */
	int silence;              /* nonzero: queries fail at once with this enum dht_error */
	uint64_t silent_until_ms; /* when `silence` ends */
};

/* A piece of work that another thread queues for the lookup thread. */
struct call {
	struct link link;
	void (*start)(struct lookup *l, struct call *c);
};

/* A pending query for the providers of a hash. */
struct question {
	struct call call;
	uint8_t sha256[32];
	const struct lookup_wish *wish; /* NULL: from lookup_ask() */
	bool is_for_guest;
	lookup_done *done;
	void *arg;
};

/* lookup.c: queues a call for the lookup thread, and wakes it. */
void lookup_hand_over(struct lookup *l, struct call *c);

/* ---- lookup_search.c, for the lookup thread ---- */

/* Takes ownership of the query, which is answered and freed later. False if out of memory. */
bool searches_add(struct lookup *l, struct question *q);

/* Whether another search can start. If LOOKUP_SEARCHES are running, it first ends a search for
 * which no query is waiting. */
bool searches_make_room(struct lookup *l);

/* Handles the providers' responses and timeouts. Returns the latest time for the next call, on
 * clock_ms(). */
uint64_t searches_process(struct lookup *l);

/* Ends all searches with DHT_ERR_CANCELLED. The libdht handle must be closed first. */
void searches_cancel(struct lookup *l);

#endif
