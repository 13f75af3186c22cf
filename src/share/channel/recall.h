/* SPDX-License-Identifier: BSD-2-Clause */
/* recall: collects a channel's history (history.h) from the machines that hold its records. None
 * need have all of it. The calling thread blocks. */
#ifndef DHT_SHARE_CHANNEL_RECALL_H
#define DHT_SHARE_CHANNEL_RECALL_H

#include "share/channel/history.h"
#include "share/peers/neighbours.h"

#define RECALL_MACHINES 32 /* of a larger fleet, so many are drawn */

struct recall {
	const struct channel *channel;
	const struct neighbours *near;
	struct history history; /* the result is added to it */
	size_t silent;          /* machines that could not be asked */
};

/* Asks up to `most` machines. Returns 0 or an enum dht_error. */
int recall_collect(struct recall *r, struct dht *dht, size_t most);

/* Brings the history to one machine's dht share. */
void recall_hand_over(const struct recall *r, const struct addr *to);

#endif
