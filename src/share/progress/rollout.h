/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * rollout: collects the report (report.h) of each machine that has a file or a list, or fetches it.
 *
 * The directory names the machines, and peers/fanout.h asks them. The calling thread blocks.
 */
#ifndef DHT_SHARE_PROGRESS_ROLLOUT_H
#define DHT_SHARE_PROGRESS_ROLLOUT_H

#include "share/progress/report.h"
#include "share/peers/neighbours.h"

/* What a machine says about itself, for people. "": it has not said. */
struct rollout_names {
	char host[64 + 1];  /* its host name, with '?' for all but visible ASCII characters */
	char label[64 + 1]; /* the label of the release that it has switched to */
};

struct rollout_machine {
	struct addr at;   /* its dht share; port 0: it has none, and only `percent` is known */
	bool is_provider; /* it has announced the hash itself */
	int percent;      /* -1: not known */
	struct report report;
	uint32_t release; /* for a channel: the release that it has switched to; 0: none */
	bool has_failed;  /* its command has, for that release; the report may be about the next */
	struct rollout_names names; /* for a channel */
};

/* Initialize it with zeros. */
struct rollout {
	struct rollout_machine *machines; /* sorted by state, zone and address */
	size_t count;
};

/* Replaces the machines. Returns 0, or an enum dht_error. */
int rollout_collect(struct rollout *r, struct dht *dht, const struct dht_hash *hash,
	const struct neighbours *near);

void rollout_fini(struct rollout *r);

/* Sorts the machines, and drops those with REPORT_NONE. */
void rollout_sort(struct rollout *r);

size_t rollout_count(const struct rollout *r, enum report_state state);

#endif
