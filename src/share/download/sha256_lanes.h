/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * sha256_lanes: advances two independent SHA-256 computations at once.
 *
 * Each SHA instruction waits for the result of the one before, so one computation leaves the CPU's
 * SHA unit idle about half of the time. A second one fills the gaps. Nettle has no call for that.
 */
#ifndef DHT_SHARE_DOWNLOAD_SHA256_LANES_H
#define DHT_SHARE_DOWNLOAD_SHA256_LANES_H

#include <stdbool.h>

#include "base/sha256.h"

/* Whether this CPU has the instructions. Asking is slow in a virtual machine: keep the answer. */
bool sha256_lanes_work(void);

/* Like sha256_update() for each state and its data, and only if sha256_lanes_work(). `len`, and the
 * bytes that each state has taken so far, are multiples of SHA256_BLOCK_SIZE. */
void sha256_lanes_update(
	struct sha256_ctx states[static 2], const uint8_t *const data[static 2], size_t len);

#endif
