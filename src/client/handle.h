/* SPDX-License-Identifier: BSD-2-Clause */
/* handle: the definition of struct dht, shared by the files that implement dht.h. */
#ifndef DHT_CLIENT_HANDLE_H
#define DHT_CLIENT_HANDLE_H

#include "base/link.h"
#include "client/dht.h"
#include "client/requester.h"
#include "client/resolve.h"
#include "client/sockets.h"

struct dht_request;

/* Called for each result or event of a request. After OUTCOME_END the requester does not use q, and
 * the callback may free it. */
typedef void request_outcome(struct dht_request *q, const struct outcome *o);

struct dht_request {
	struct link link;        /* in dht.started, if dht_start_…() made it */
	struct request *request; /* the same request inside d->requester */
	request_outcome *outcome;
	dht_done *done;
	dht_event *event;
	void *arg;
};

struct dht {
	struct requester *requester;
	struct resolved servers[REQUESTER_SERVERS_MAX];
	size_t server_count;
	char *names;       /* the list of servers, as the caller gave it */
	uint64_t named_us; /* when the names were last resolved */
	uint32_t changes;  /* requester_changes() when servers was last updated */
	struct sockets sockets;
	bool base_only;
	bool finds_local; /* our source address must be looked up, for a PUT of the base protocol */
	bool closing;
	bool has_waited; /* a dht_want() has found no provider at first */
	bool lacks_key;  /* client.ini names a key that this user may not read */
	dht_progress *progress;
	void *progress_arg;
	struct link started;
	struct link keeps;      /* the sets from dht_keep_open() */
	uint32_t granted_ttl_s; /* the TTL granted to the put that has just ended */
};

/* Starts q, which the caller owns; its results go to q->outcome. Sets spec->user. Returns 0 or
 * DHT_ERR_MEMORY. */
int handle_start(struct dht *d, struct dht_request *q, struct request_spec *spec);

uint64_t handle_now_us(void);

/* Waits until dht_process() has something to do, for at most wait_us, then calls it. */
int handle_wait(struct dht *d, uint64_t wait_us);

/* Whether each of n hashes has a valid length. */
static inline bool handle_hashes_ok(const struct dht_hash *hashes, size_t n)
{
	if (!hashes)
		return n == 0;
	for (size_t i = 0; i < n; i++)
		if (hashes[i].len < 1 || hashes[i].len > DHT_HASH_MAX)
			return false;
	return true;
}

#endif
