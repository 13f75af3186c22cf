/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * metrics: GET /metrics of `dht share`, for Prometheus.
 *
 * The metrics have their own listening addresses, which serve nothing else except the routes of
 * checkup.h. So a machine that scrapes them needs no access to the files. The metrics name no file
 * and no machine.
 */
#ifndef DHT_SHARE_SERVE_METRICS_H
#define DHT_SHARE_SERVE_METRICS_H

#include <stdatomic.h>

#include "http/http.h"

struct channels;
struct checkup;
struct encryption;
struct folders;

/* How a GET for a file has ended. */
enum metrics_result {
	METRICS_HERE,
	METRICS_REDIRECTED,
	METRICS_RELAYED,
	METRICS_MISSED,
	METRICS_RESULTS
};

/* Counters, which any thread may increment. */
struct metrics_counts {
	_Atomic(uint64_t) requests[METRICS_RESULTS];
	_Atomic(uint64_t) refusals[HTTP_REFUSALS];
	_Atomic(uint64_t) relayed_bytes;     /* downloaded by the relay */
	_Atomic(uint64_t) fetched_bytes;     /* downloaded by dht fetch as a member of a line */
	_Atomic(uint64_t) transferred_bytes; /* on the wire, for fetched_bytes */
};

struct metrics {
	struct metrics_counts counts;
	_Atomic(bool) needs_address;
	struct channels *channels;
	struct checkup *checkup;
	struct folders *folders;
	struct encryption *encryption;
	uint64_t (*sent)(void *arg); /* returns the total bytes sent to clients, with headers */
	void *arg;
};

/* Serves the metrics until http_stop(). Only the fields `listen` and `replaces` of `where` are
 * used, with their counts. Borrows m. Returns 0, DHT_EBUSY if an address is in use, DHT_ESYSTEM or
 * DHT_ENOMEM. On an error `reason` gets a message. */
int metrics_start(struct http_server **out, struct metrics *m, const struct http_conf *where,
	char reason[static HTTP_REASON]);

#endif
