/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * catalog: lets any machine find the fleet's channels, and count their followers by state, without
 * asking all machines.
 *
 * Each channel has up to CATALOG_SPEAKERS speakers among its followers, and as many among its
 * publishers, which are elected apart because they often vanish. A machine becomes a speaker if the
 * directory lists too few under the channel's RECORD_SPEAKER. If too many have done so at once,
 * those with the lowest addresses stay. Only speakers announce themselves under the fleet's one
 * common key, so that key is no hot spot, and a channel of one machine is found beside a channel of
 * thousands. A speaker names its channels only over TLS, because without a share key a name is
 * enough to read a release.
 *
 * The dht share of each follower also announces its catalog_standing(). That spares a request to
 * the machine, but may be CATALOG_TTL_S out of date. So no verdict depends on it.
 */
#ifndef DHT_SHARE_CHANNEL_CATALOG_H
#define DHT_SHARE_CHANNEL_CATALOG_H

#include "share/channel/verdict.h"
#include "share/peers/neighbours.h"

#define CATALOG_SPEAKERS 4
#define CATALOG_TTL_S    360    /* of a standing */
#define CATALOG_RENEW_MS 270000 /* a standing is renewed with every fifth RECORD_RENEW_MS */
#define CATALOG_PAGE     60     /* channels in one response */
#define CATALOG_PAGES    5
#define CATALOG_MACHINES 256 /* the most speakers to ask */

/* Returns RECORD_COMPLETE, RECORD_BEHIND or RECORD_FAILING. A follower that has stopped fails. */
enum record_role catalog_standing(const struct follower_status *f, const struct record *goal);

/* Whether the machine is to be a speaker, if the directory lists these. */
bool catalog_is_elected(const struct addr *self, const struct dht_answer *speakers);

/* Makes the machine a speaker of the channel, if that needs one. It does not block. Once the
 * directory has answered, *due_ms gets the time for the next call; it must outlast `lookup`. */
struct lookup;
void catalog_offer(struct lookup *lookup, const struct channel *c, const struct addr *self,
	bool follows, _Atomic(uint64_t) *due_ms);

struct catalog_query {
	const struct neighbours *near;
	/* Gets each channel that a speaker names, so it gets most of them several times. */
	void (*take)(void *arg, const struct channel *c);
	void *arg;
	size_t silent; /* the result: speakers that have not named their channels */
};

/* Asks the speakers, and blocks. Returns 0 or an enum dht_error. */
int catalog_ask(struct catalog_query *q, struct dht *dht);

#endif
