/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * limit: a rate limiter per source, in memory of a fixed size.
 *
 * This is the generic cell rate algorithm (ITU-T I.371). Each source has one number, its due time,
 * which every request advances by 1/rate seconds. A request is allowed while the due time is less
 * than a second ahead of now. So a burst of one second's worth passes, or a larger one if the
 * caller allows it. A source is an IPv4 address or an IPv6 /64.
 *
 * There are 65536 slots of 8 bytes in rows of 4, found by a keyed hash. When a row is full, a new
 * source evicts the one with the earliest due time, which can only benefit the evicted source. Two
 * sources that share a slot (one in 16384 for sources of the same row) share a rate. The slots are
 * atomics, so workers share the table without a lock.
 */
#ifndef DHT_CORE_GATE_LIMIT_H
#define DHT_CORE_GATE_LIMIT_H

#include <stdint.h>

#include "base/addr.h"

#define LIMIT_BURST_MAX 1000000

struct limit;

/* A source has a separate rate limit for each kind of request. */
enum limit_kind {
	LIMIT_ANYBODY, /* requests from its address, which may be forged */
	LIMIT_PROVEN,  /* requests whose cookie proves the source address */
};

/* NULL when there is no memory. secret: 16 random bytes. */
struct limit *limit_new(const uint8_t secret[static 16]);
void limit_free(struct limit *l);

/* Counts one request from ip. Returns false if ip exceeds rate_per_s (at least 1). burst: how many
 * requests may come at once; it has an effect only above rate_per_s, and may be up to
 * LIMIT_BURST_MAX or a minute's worth of requests. */
[[nodiscard]] bool limit_allow(struct limit *l, const struct ip *ip, enum limit_kind kind,
	uint32_t rate_per_s, uint64_t burst, uint64_t mono_us);

#endif
