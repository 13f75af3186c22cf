/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * keep: a set of hashes that stays announced (dht_keep_… in dht.h), on top of a requester.
 *
 *     dht_keep_add(), _remove() ─▶ the queue of changes ─┬─▶ requests ─▶ each hash's status
 *     a timer ─▶ a sweep over all hashes ────────────────┘                 └─▶ sets the timers
 *
 * Additions and removals are sent first. One timer renews the hashes, a group at a time
 * (keep_renew.c); a second one retries those that failed; a third one checks that the servers still
 * have them (keep_check.c). A hash never has a put and a drop in flight together, as they might be
 * reordered. A removed hash keeps its entry until it is withdrawn.
 *
 * At most KEEP_REQUESTS requests are in flight, however large the set is. When one of them ends
 * without a reply from any server, all that wait behind it fail too, and are retried later. Like
 * the requester, a set is given the time and makes no system call.
 */
#ifndef DHT_CLIENT_KEEP_H
#define DHT_CLIENT_KEEP_H

#include "base/link.h"
#include "client/dht.h"
#include "client/requester.h"

#define KEEP_REQUESTS 6144
#define KEEP_GROUP    1008 /* hashes that are renewed together: 28 datagrams of 36 SHA-256 */
#define KEEP_SAMPLE   72   /* hashes that a check looks up: two datagrams */

/* Creates a set and appends it to the list `sets`. Returns NULL when out of memory. Copies
 * `places`: the 1 to DHT_KEEP_PLACES_MAX addresses that each hash is announced for. In the outcomes
 * of the set's requests, `user` is a struct dht_request. */
struct dht_keep *keep_new(struct link *sets, struct requester *r, bool can_withdraw,
	const struct dht_put_options *places, size_t place_count);

/* Starts the requests of all sets that are due, and returns whether there were any. */
bool keeps_run(struct link *sets, uint64_t now_us);

/* When to call keeps_run() next; 0: at once; UINT64_MAX: after a change or an outcome. */
uint64_t keeps_deadline(const struct link *sets);

/* Closes all sets. */
void keeps_close(struct link *sets);

#endif
