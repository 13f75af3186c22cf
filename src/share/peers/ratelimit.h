/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * ratelimit: spreads bytes over time, so that they flow at a given rate. Pure.
 *
 * A transfer moves up to ratelimit_chunk() bytes, pays for them, and waits until the time that
 * ratelimit_pay() returns. In this way, transfers that share a limit take turns. After an idle
 * time, a burst may use up to RATELIMIT_BURST_MS of the unused rate. The caller does any locking.
 */
#ifndef DHT_SHARE_PEERS_RATELIMIT_H
#define DHT_SHARE_PEERS_RATELIMIT_H

#include <stddef.h>
#include <stdint.h>

#define RATELIMIT_MIN      1024 /* bytes per second */
#define RATELIMIT_MAX      (UINT64_C(1) << 50)
#define RATELIMIT_BURST_MS 50

/* Initialize it with zeros, and set `rate`. */
struct ratelimit {
	uint64_t rate;    /* bytes per second, from RATELIMIT_MIN to RATELIMIT_MAX; 0: no limit */
	uint64_t paid_ns; /* when the bytes so far would have been moved at exactly `rate` */
};

/* Parses a rate as curl does: bytes per second, with an optional fraction, and K, M, G or T in
 * either case for powers of 1024. Returns false unless it is 0 or a valid rate. */
[[nodiscard]] bool ratelimit_parse(const char *text, uint64_t *out);

/* How many bytes to move at a time, up to `most`. */
size_t ratelimit_chunk(const struct ratelimit *l, size_t most);

/* Counts bytes that were moved. Returns the time at which more bytes may be moved. */
uint64_t ratelimit_pay(struct ratelimit *l, size_t bytes, uint64_t now_ms);

/* The time at which more bytes may be moved, as ratelimit_pay() has last returned it. */
uint64_t ratelimit_due_ms(const struct ratelimit *l);

#endif
