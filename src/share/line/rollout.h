/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * rollout: collects the report (report.h) of each machine that has a file or a list, or fetches it.
 *
 * The directory names the machines, and ROLLOUT_WIDTH of them are asked at a time. Only those in
 * the allowed networks are asked, because anybody may announce any address. The calling thread
 * blocks.
 */
#ifndef DHT_SHARE_LINE_ROLLOUT_H
#define DHT_SHARE_LINE_ROLLOUT_H

#include "share/line/report.h"
#include "share/peers/neighbours.h"

#define ROLLOUT_WIDTH 128
#define ROLLOUT_MS    2500 /* timeout for one machine */

struct rollout_machine {
	struct addr at;   /* port 0: no dht share serves its fetch, and `report` has no bytes */
	bool is_provider; /* it has announced the hash itself */
	int percent;      /* -1: not known */
	struct report report;
};

/* Initialize it with zeros. */
struct rollout {
	struct rollout_machine *machines; /* sorted by state, zone and address */
	size_t count;
};

/* Replaces the machines. Returns 0, or an enum dht_error. */
int rollout_collect(struct rollout *s, struct dht *dht, const struct dht_hash *hash,
	const struct neighbours *near);

void rollout_fini(struct rollout *s);

#endif
