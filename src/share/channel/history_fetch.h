/* SPDX-License-Identifier: BSD-2-Clause */
/* history_fetch: collects a channel's history (history.h) from the machines that hold its records.
 * None need have all of it. The calling thread blocks. */
#ifndef DHT_SHARE_CHANNEL_HISTORY_FETCH_H
#define DHT_SHARE_CHANNEL_HISTORY_FETCH_H

#include "share/channel/history.h"
#include "share/channel/verdict.h"
#include "share/peers/neighbours.h"

#define HISTORY_FETCH_MACHINES 32 /* of a larger fleet, so many are drawn */

struct history_fetch {
	const struct channel *channel;
	const struct neighbours *near;
	struct history history; /* the result is added to it */
	size_t silent;          /* machines that could not be asked */
	bool was_answered;      /* a machine has sent its history */
};

/* Asks `at_once` machines, and then further ones while the history has a gap, because some may be
 * off, or new. Returns 0 or an enum dht_error. */
int history_fetch(struct history_fetch *f, struct dht *dht, size_t at_once);

/* The same after a round (fleet.h), in which silent machines have cost enough time. They are asked
 * only if the history of those that have answered has a gap. */
int history_fetch_from(struct history_fetch *f, struct dht *dht, const struct fleet_view *v);

/* Brings the history to one machine's dht share. */
void history_fetch_hand_over(const struct history_fetch *f, const struct addr *to);

#endif
