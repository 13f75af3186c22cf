/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What the files of a set share; nothing else includes it.
 *
 *     keep.c         changes, requests, and their outcomes
 *     keep_renew.c   when each group of hashes is renewed
 *     keep_check.c   finds out that the servers have lost the announcements
 */
#ifndef DHT_CLIENT_KEEP_IMPL_H
#define DHT_CLIENT_KEEP_IMPL_H

#include <string.h>

#include "base/rng.h"
#include "client/handle.h"
#include "client/hashset.h"
#include "client/keep.h"

#define NEVER_US  UINT64_MAX
#define SECOND_US UINT64_C(1000000)

/* The flags of an entry. */
enum {
	WANTED = 1,  /* it was added, and not removed since */
	CHANGED = 2, /* the flag WANTED has changed since its last requests were started */
	QUEUED = 4,
	FLYING = 8,
	FAILED = 16, /* its last requests failed, and will be tried again */
};

struct place {
	struct dht_put_options options;
	uint8_t ip[16];
};

/* KEEP_GROUP neighbouring slots, which are renewed together. */
struct group {
	uint64_t due_us; /* NEVER_US: none of its hashes was announced since the last renewal */
	bool renewing;   /* the running sweep renews it */
	bool staggered;  /* it had the early renewal that sets it apart from the other groups */
	bool lost;       /* it is due because of a loss, so it has to be staggered anew */
};

/* The lookups of a sample of the set. */
struct check {
	uint64_t due_us; /* NEVER_US: lookups are in flight, or there is nothing to look up */
	uint32_t slot;   /* where the last sample has ended */
	uint32_t left;   /* lookups in flight */
	uint32_t losses; /* checks in a row that have found a loss */
	bool lost;       /* this one has */
	struct dht_request requests[KEEP_SAMPLE];
	const struct dht_request *chosen; /* the one that may go on to fetch all providers */
};

struct dht_keep {
	struct link link; /* in the handle's list of sets */
	struct requester *requester;
	bool can_withdraw;
	bool spread; /* dht_keep_spread() */
	dht_keep_callback *callback;
	void *callback_arg;
	struct rng rng;
	struct hashset hashes;
	struct group *groups;
	size_t group_count;
	struct check check;
	uint32_t first, last; /* the queue of changes */
	uint32_t sweep;       /* the next slot to scan; 0: no scan is running */
	bool retrying;        /* the running sweep retries what has failed */
	uint64_t now_us;      /* the time of the last keeps_run() */
	uint64_t renew_us;    /* when the first group is due */
	uint64_t retry_us;
	struct link flights;
	size_t flying; /* number of requests in flight */
	bool outage;   /* a request has found that no server answers */
	size_t wanted, pending, failed;
	uint32_t ttl_s;
	int error;
	size_t place_count;
	struct place places[];
};

/* ---- keep_renew.c ---- */

/* Makes sure that one more hash will have a group. Returns false when out of memory. */
bool keep_reserve_group(struct dht_keep *k);

/* The time from an announcement to its renewal. granted_s is 0 if the server did not say. */
uint64_t keep_interval_us(const struct dht_keep *k, uint32_t granted_s);

/* The hash in this slot was announced at sent_us: makes its group due in time. */
void keep_renew_in_time(struct dht_keep *k, uint32_t slot, uint64_t sent_us, uint32_t granted_s);

/* Marks the groups that are due, for the sweep that starts now. */
void keep_take_due_groups(struct dht_keep *k);

/* Makes all groups due soon, one after the other. Returns when the last one is. */
uint64_t keep_renew_all(struct dht_keep *k);

/* ---- keep_check.c ---- */

/* A hash was announced with this lifetime: starts the checks, unless they are running. */
void keep_check_start(struct dht_keep *k, uint32_t granted_s);

/* Looks up a sample, if that is due. */
void keep_check_run(struct dht_keep *k);

/* Cancels the lookups in flight. */
void keep_check_stop(struct dht_keep *k);

static inline void not_after(uint64_t *timer_us, uint64_t us)
{
	if (us < *timer_us)
		*timer_us = us;
}

static inline struct dht_hash entry_hash(const struct hashset_entry *e)
{
	struct dht_hash hash = {.len = e->len};

	memcpy(hash.bytes, e->bytes, e->len);
	return hash;
}

#endif
