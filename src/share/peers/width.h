/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * width: decides how many connections a download uses, and how large their ranges are. Pure.
 *
 * The bottleneck may be the single connection, or the link. Only trying more connections shows
 * which, and that is called a probe. So when the speed has stopped growing, the number of
 * connections is doubled. If the download soon gets 25% faster, the number is kept, and then
 * doubled again. Otherwise the old number is restored, and there is no new probe until the speed
 * changes or a long time has passed. Each refusal by the server takes one connection away. If all
 * connections together stay slower than a single one was, only one is kept.
 *
 * There is no probe while queueing delay shows that the link is saturated. On such a link, bytes
 * come in bursts that look like a gain in speed. Also, this machine cannot pass bytes on while
 * there is a gap before them, so the next machine of a line would think that it is slow.
 *
 * A large download from a dht share with high latency begins with the maximum number of
 * connections. That is a probe too. Its speed is compared with what one connection can carry at
 * least, given Linux's default TCP buffers. If it is no faster, the link has little bandwidth, and
 * the download goes on with one connection.
 */
#ifndef DHT_SHARE_PEERS_WIDTH_H
#define DHT_SHARE_PEERS_WIDTH_H

#include <stdint.h>

#define WIDTH_USUAL  8
#define WIDTH_MAX    32
#define WIDTH_WINDOW ((uint64_t)32 << 20) /* the most bytes in all open ranges */

/* For one server. The caller sets the first three, and zeros the rest. */
struct width {
	unsigned most;
	unsigned count;   /* connections to use now; 1 at first */
	uint64_t trip_ms; /* the shortest time from a request to its first byte */

	uint64_t rate;        /* bytes per second, before a probe */
	uint64_t last_rate;   /* in the latest measurement */
	bool is_warm;         /* the first connection has stopped gaining speed */
	bool is_narrow;       /* beginning with all connections has brought no gain */
	unsigned before;      /* `count` before the current probe; 0: there is none */
	unsigned misses;      /* measurements of that probe that were not faster */
	unsigned failures;    /* failed probes; each doubles the pause before the next */
	uint64_t single_rate; /* the speed of one connection, before more were opened */
	/* How long single_rate has been over 25 % higher than the speed of all connections
	 * together, without a break. It is reset when the network is not the bottleneck. */
	uint64_t worse_ms;
	/* No probe starts before early_ms. If the speed is still about futile_rate, at which the
	 * last probe failed, no probe starts before late_ms. */
	uint64_t early_ms, late_ms, futile_rate;
};

struct width_sample {
	uint64_t ms, bytes; /* its duration, and what all connections have received */
	/* Time spent waiting for the network, and not for the CPU, the disk or a rate limit. */
	uint64_t waited_ms;
	uint64_t left;    /* bytes of the file that are still to come */
	uint64_t trip_ms; /* the current round trip, with queueing delay; 0: not known */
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
