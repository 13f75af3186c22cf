/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * auth: option 130 (AUTH), which proves who made a request.
 *
 * The MAC is a BLAKE2b-128 hash of the whole datagram, with the MAC's own 16 bytes taken as zero.
 * The option names the 32-byte key. A request is refused when its time is off by more than 60 s or
 * its MAC was seen before, so a recorded request cannot be sent again.
 */
#ifndef DHT_CORE_GATE_AUTH_H
#define DHT_CORE_GATE_AUTH_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "core/io/now.h"
#include "core/gate/recent.h"
#include "wire/option.h"

#define AUTH_KEY_LEN  32
#define AUTH_NAME_MAX 64
#define AUTH_SEEN_MS  125000 /* how long MACs are remembered: over twice AUTH_SKEW_S */
#define AUTH_SKEW_S   60

struct auth_key {
	uint8_t name_len;
	char name[AUTH_NAME_MAX];
	uint8_t key[AUTH_KEY_LEN];
};

/* Computes the MAC of a datagram. mac points to the MAC's 16 bytes inside the datagram, which are
 * hashed as zeros. */
void auth_mac(const uint8_t key[static AUTH_KEY_LEN], struct span datagram, const uint8_t *mac,
	uint8_t out[static OPTION_MAC_LEN]);

/* Verifies a request's AUTH option. Returns 0; DHT_EAUTH for an unknown key, a wrong MAC or a time
 * too far off; DHT_ESTALE for a replay. seen is the set of recent MACs, and must be used for
 * nothing else. */
[[nodiscard]] int auth_check(const struct auth_key *keys, size_t n, struct span datagram,
	const struct options *o, struct recent *seen, const struct now *now);

#endif
