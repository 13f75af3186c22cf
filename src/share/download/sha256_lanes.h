/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * sha256_lanes: advances several independent SHA-256 computations at once.
 *
 * Each SHA instruction waits for the result of the one before, so one computation leaves the CPU's
 * SHA unit idle about half of the time. A second one fills the gaps. A CPU without those
 * instructions runs eight computations side by side in its vector registers. Nettle has no call for
 * either.
 */
#ifndef DHT_SHARE_DOWNLOAD_SHA256_LANES_H
#define DHT_SHARE_DOWNLOAD_SHA256_LANES_H

#include "base/sha256.h"

#define SHA256_LANES_MAX 8

/* How many computations this CPU advances best at once: 1, 2 or 8. Asking is slow in a virtual
 * machine: keep the answer. */
size_t sha256_lanes_count(void);

/* Like sha256_update() for each of `lanes` states and its data. `lanes` is 1,
 * sha256_lanes_count(), or 8 with AVX2. If it is not 1, `len` and the bytes that each state has
 * taken so far are multiples of SHA256_BLOCK_SIZE. */
void sha256_lanes_update(
	size_t lanes, struct sha256_ctx *states, const uint8_t *const *data, size_t len);

#endif
