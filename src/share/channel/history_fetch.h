/* SPDX-License-Identifier: BSD-2-Clause */
/* history_fetch: collects a channel's history (history.h) from the machines that hold its records.
 * No single machine needs to have the whole history. The calling thread blocks. */
#ifndef DHT_SHARE_CHANNEL_HISTORY_FETCH_H
#define DHT_SHARE_CHANNEL_HISTORY_FETCH_H

#include "share/channel/history.h"
#include "share/channel/verdict.h"
#include "share/peers/neighbours.h"

#define HISTORY_FETCH_MACHINES 32 /* the most machines to ask, however large the fleet */

struct history_fetch {
	const struct channel *channel;
	const struct neighbours *near;
	struct history history; /* the result is added to it */
	size_t silent;          /* machines that could not be asked */
	bool was_answered;      /* a machine has sent its history */
	const uint8_t *wanted;  /* a signer's public key; or NULL */
};

/* Asks `at_once` machines, and then further ones while the history has a gap, because some may be
 * off, or new. Returns 0 or an enum dht_error. */
int history_fetch(struct history_fetch *f, struct dht *dht, size_t at_once);

/* Like history_fetch(), for use after a round of fleet.h. It first asks only the machines that have
 * answered in that round, so as not to wait for the silent ones again. It asks others only if the
 * history still has a gap. */
int history_fetch_from(struct history_fetch *f, struct dht *dht, const struct fleet_view *v);

/* Adds only the grants of the newest term in f->history. It asks all machines that have answered in
 * a round of fleet.h, or until it has the grant of the key f->wanted. */
void history_fetch_signers(struct history_fetch *f, const struct fleet_view *v);

/* Sends the history to one machine's dht share. */
void history_fetch_hand_over(const struct history_fetch *f, const struct addr *to);

/* Sends it to all machines that have answered in a round of fleet.h. */
void history_fetch_spread(const struct history_fetch *f, const struct fleet_view *v);

#endif
