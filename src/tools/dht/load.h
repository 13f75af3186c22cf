/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * load: one connection that keeps a server busy, for dht bench.
 *
 * It is a closed loop: `depth` requests are always in flight, and each completion starts the next
 * request until the time is up. Each load has its own libdht handle, thread and histograms, and
 * shares nothing.
 */
#ifndef DHT_TOOLS_DHT_LOAD_H
#define DHT_TOOLS_DHT_LOAD_H

#include <stddef.h>

#include "base/rng.h"
#include "client/dht.h"
#include "tools/dht/histogram.h"

enum load_operation {
	LOAD_GET,
	LOAD_PUT,
	LOAD_OPERATIONS,
};

struct load_plan {
	const struct dht_hash *hashes;
	uint32_t hash_count;
	uint32_t get_percent;
	uint32_t depth;
	uint32_t duration_ms;
	uint32_t ttl_s; /* the TTL that puts ask for */
};

struct load {
	const struct load_plan *plan;
	struct dht *dht; /* from the caller; load_run() closes it */
	struct rng rng;
	uint64_t end_ns;
	size_t in_flight;

	/* Results. */
	struct histogram latency_ns[LOAD_OPERATIONS];
	uint64_t errors;
	int first_error; /* enum dht_error */
	uint64_t run_ns;
};

/* The start function of a load's thread. arg is a zeroed struct load in which plan, dht and a
 * seeded rng are set. Requests that are still unanswered 2 s after the end of the run are
 * cancelled, and count as errors. */
void *load_run(void *arg);

#endif
