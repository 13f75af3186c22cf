/* SPDX-License-Identifier: BSD-2-Clause */
/* finder_parts: internal declarations that the finder*.c files share. */
#ifndef DHT_SHARE_FINDER_PARTS_H
#define DHT_SHARE_FINDER_PARTS_H

#include <curl/curl.h>
#include <pthread.h>

#include "base/link.h"
#include "share/known.h"
#include "share/neighbours.h"

struct finder {
	struct dht *dht;
	CURLM *multi;
	bool by_default; /* `neighbours` has the default networks, which are refreshed */
	uint32_t patience_ms, directory_ms;
	pthread_t thread;

	/* Used only by the finder's thread. */
	struct link searches; /* the oldest first */
	size_t search_count;
	struct link checks; /* running HEAD requests of all searches */
	size_t check_count;
	int unanswered;    /* the enum dht_error of a lookup that has just failed, or 0 */
	uint64_t heard_ms; /* when the directory last answered */
	uint64_t learn_ms; /* when to do the next dummy lookup, to learn servers */

	pthread_mutex_t lock; /* guards what follows; never held during a callback */
	struct link calls;    /* queued by other threads, not started yet */
	bool stopping;
	struct neighbours neighbours;
	struct known known;
	int silence;              /* nonzero: queries fail at once with this enum dht_error */
	uint64_t silent_until_ms; /* when `silence` ends */
};

/* A piece of work that another thread queues for the finder's thread. */
struct call {
	struct link link;
	void (*start)(struct finder *f, struct call *c);
};

/* A pending query for the providers of a hash. */
struct question {
	struct call call;
	uint8_t sha256[32];
	const struct finder_wish *wish; /* NULL: from finder_ask() */
	finder_done *done;
	void *arg;
};

/* finder.c: queues a call for the finder's thread, and wakes it. */
void finder_hand_over(struct finder *f, struct call *c);

/* ---- finder_search.c, for the finder's thread ---- */

/* Takes ownership of the query, which is answered and freed later. False if out of memory. */
bool searches_add(struct finder *f, struct question *q);

/* Whether another search can start. At the limit of searches, it first ends one that no query waits
 * for. */
bool searches_make_room(struct finder *f);

/* Handles the providers' responses and timeouts. Returns the latest time for the next call, on
 * clock_ms(). */
uint64_t searches_process(struct finder *f);

/* Ends all searches with DHT_ERR_CANCELLED. The libdht handle must be closed first. */
void searches_cancel(struct finder *f);

#endif
