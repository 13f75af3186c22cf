/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * width: decides how many connections a download uses, and how large their ranges are. Pure.
 *
 * Only a probe shows whether a connection is slow, or the link. So when the speed has stopped
 * growing, the number is doubled. If that is soon a quarter faster it stays, and is doubled again.
 * Otherwise it goes back, until the speed changes or a long time has passed. Each refusal by the
 * server takes one connection away. If all together stay slower than one was, only one is kept.
 *
 * There is no probe while a queue shows that the link is full. Bytes come in bursts there, which
 * look like a gain, and the next machine of a line would take the ranges' holes for a slow source.
 *
 * A large download from a far dht share begins with all connections. That is a probe too: it is
 * compared with the least that one connection carries with the default buffers of Linux. If it
 * fails, the link is narrow, and the download begins anew with one connection.
 */
#ifndef DHT_SHARE_PEERS_WIDTH_H
#define DHT_SHARE_PEERS_WIDTH_H

#include <stdbool.h>
#include <stdint.h>

#define WIDTH_USUAL  8
#define WIDTH_MAX    32
#define WIDTH_WINDOW ((uint64_t)32 << 20) /* the bytes of all ranges at a time */

/* For one server. The caller sets the first three, and zeros the rest. */
struct width {
	unsigned most;
	unsigned count;   /* connections to use now; 1 at first */
	uint64_t trip_ms; /* from a request to its first byte, at best */

	uint64_t rate;        /* bytes per second, before a probe */
	uint64_t last_rate;   /* in the latest measurement */
	bool is_warm;         /* the first connection has stopped gaining speed */
	bool is_narrow;       /* it has begun wide in vain */
	unsigned before;      /* `count` before the current probe; 0: there is none */
	unsigned misses;      /* measurements of that probe that were not faster */
	unsigned failures;    /* probes that have brought nothing */
	uint64_t single_rate; /* of one connection, before the others came */
	uint64_t worse_ms;    /* for how long all have been slower than that */
	/* No probe before early_ms; nor before late_ms, if the speed is still about futile_rate. */
	uint64_t early_ms, late_ms, futile_rate;
};

struct width_sample {
	uint64_t ms, bytes; /* its duration, and what all connections have received */
	uint64_t waited_ms; /* for the network: not for the CPU, the disk or a rate limit */
	uint64_t left;      /* bytes of the file that are still to come */
	uint64_t trip_ms;   /* the round trip now, with queues; 0: not known */
};

/* Begins with all connections, unless something has been measured, or few bytes are left.
 * trip_ms must not be 0. */
void width_begin_wide(struct width *w, uint64_t left);

/* How long to measure for each width_judge(). */
uint64_t width_period_ms(const struct width *w);

void width_judge(struct width *w, const struct width_sample *s, uint64_t now_ms);

/* A request for a range has brought nothing usable. */
void width_refused(struct width *w, uint64_t now_ms);

/* How many bytes to ask for in the next range. */
uint64_t width_range(const struct width *w);

#endif
