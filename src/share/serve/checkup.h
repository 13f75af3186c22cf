/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * checkup: the routes that say whether dht share works.
 *
 *     GET /v1/health   200, or 503 if the main thread or a relay is stuck; for a liveness probe
 *     GET /v1/mirror   JSON: what the mirror has done for containerd, and what is wrong (audit.h)
 *
 * If the client is on this machine, /v1/mirror also tests whether the dht servers answer. With
 * ?fetch=HASH it also downloads the beginning of that file from another machine, as a test.
 *
 * Health does not depend on the dht servers or on containerd, because a restart would not fix
 * those. Neither route names a file or a machine, so the metrics' addresses serve them too.
 */
#ifndef DHT_SHARE_SERVE_CHECKUP_H
#define DHT_SHARE_SERVE_CHECKUP_H

#include <stdatomic.h>

#include "http/http.h"

#define CHECKUP_STUCK_MS 60000 /* longer than a name server or a hung mount can delay a thread */

struct audit;
struct metrics_counts;
struct relays;

struct checkup {
	_Atomic(uint64_t) beat_ms; /* when the main thread last went through its loop */
	struct relays *relays;
	struct audit *audit;
	const struct metrics_counts *counts;
	/* containerd's GET requests by digest, and how many of them got no 404 */
	_Atomic(uint64_t) requests, hits;
	_Atomic(unsigned) containerd_major; /* by the User-Agent of its last request; 0: unknown */
};

/* Returns false, and does not answer, if the request is for neither route. */
bool checkup_answer(struct checkup *c, struct http_request *r);

#endif
