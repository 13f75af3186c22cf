/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * server: a model of a web server or a machine, and of its connections, in virtual time. It stands
 * in for request.c. Each run of the pool that may wait is one round trip. Its coded responses come
 * from the real encoder.
 */
#ifndef DHT_TESTS_DOWNLOAD_SERVER_H
#define DHT_TESTS_DOWNLOAD_SERVER_H

#include "base/rng.h"
#include "share/download/transfer.h"

#define TRIP_MS 30
#define CALLS   (2 * WIDTH_MAX)
#define NEVER   UINT64_MAX

/* A request at the server. */
struct call {
	struct peer_request *request; /* NULL: the entry is free */
	long status;
	uint8_t *coded;   /* the response, which `at` and `end` then refer to; or NULL */
	uint64_t at, end; /* in the file */
	uint64_t window;  /* bytes in the next round trip */
	unsigned trips;   /* until the response begins */
	uint64_t asked_ms, answered_ms, sent_ms;
	bool is_first, is_locked;
};

extern struct server {
	/* What kind it is. */
	const uint8_t *content;
	uint64_t size;
	uint64_t trip_ms;        /* the time of a round trip */
	uint64_t least_ms;       /* the same, as the kernel has measured it */
	uint64_t each, link;     /* bytes in a round trip: on a connection, and on all together */
	uint64_t cold;           /* on a new connection; it doubles with each round trip */
	uint64_t buffered;       /* to a request that has rested */
	uint64_t idle_ms;        /* it closes a connection that is not read for so long */
	uint64_t quota_at;       /* after a request from beyond this offset it refuses all */
	uint64_t ranges_at;      /* from beyond this one it serves only the whole rest */
	uint64_t overtaken_at;   /* after so many bytes it serves another machine of the line */
	unsigned coders;         /* it refuses further coded requests */
	unsigned failing_window; /* the coded request with this number, from 1 on, gets an error */
	unsigned silent_windows; /* so many from that one on get no answer instead */
	bool delays;             /* it does not answer what it would refuse */
	bool stalls;             /* the first request stops as soon as there is a range */
	bool is_limited;         /* it says that it has a rate limit */
	void (*each_trip)(void); /* or NULL */

	/* What has happened. */
	const struct partial *file; /* of the transfer */
	struct call calls[CALLS];
	uint64_t unused[CALLS]; /* the windows of idle connections */
	size_t unused_count;
	struct rng rng;
	bool is_over_quota;
	unsigned requests, rests, ranges, windows, refusals;
	unsigned peak, peak_coders; /* at a time */
	uint64_t told_link;         /* in the last coded request */
	uint64_t sent, names;       /* bytes in each direction */
} server;

/* Resets the server. It gives each connection so many bytes in a round trip, and has no other
 * limit. */
void server_begin(const uint8_t *content, uint64_t size, uint64_t each);

#endif
