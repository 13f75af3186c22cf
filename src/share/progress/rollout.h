/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * rollout: collects the report (report.h) of each machine that has a file or a list, or fetches it.
 *
 * The directory names the machines, and ROLLOUT_WIDTH of them are asked at a time. Only those in
 * the allowed networks are asked, because anybody may announce any address. The calling thread
 * blocks.
 */
#ifndef DHT_SHARE_PROGRESS_ROLLOUT_H
#define DHT_SHARE_PROGRESS_ROLLOUT_H

#include "share/progress/report.h"
#include "share/peers/neighbours.h"

#define ROLLOUT_WIDTH 128
#define ROLLOUT_MS    2500 /* timeout for one machine */

struct rollout_machine {
	struct addr at;   /* port 0: no dht share serves its fetch, and `report` has no bytes */
	bool is_provider; /* it has announced the hash itself */
	int percent;      /* -1: not known */
	struct report report;
	uint32_t release; /* for a channel: the one that it has switched to; 0: none */
	const char *body; /* for rollout_ask(): replaces that of the question; or NULL */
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

/* ---- The parts, for other questions to many machines ---- */

struct rollout_question {
	const char *route; /* the path is /v1/ROUTE/KEY */
	const uint8_t *key;
	const char *body; /* for a POST; NULL: a GET */
	const struct neighbours *near;
	/* Gets each answer, with no text for a 404. Returns true if no more are needed. May be
	 * NULL. */
	bool (*take)(void *arg, struct rollout_machine *m, const char *text, size_t len);
	void *arg;
};

/* Asks the machines. Those that take() has not seen are REPORT_UNREACHABLE afterwards, with a
 * reason if they were tried. Returns 0 or DHT_ERR_MEMORY. */
int rollout_ask(struct rollout_machine *machines, size_t count, const struct rollout_question *q);

/* Sorts the machines, and drops those with REPORT_NONE. */
void rollout_sort(struct rollout *r);

size_t rollout_count(const struct rollout *r, enum report_state state);

#endif
