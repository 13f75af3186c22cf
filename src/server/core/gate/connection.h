/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * connection: the connection ids of BitTorrent's UDP trackers (BEP 15). With an id a client proves
 * that its source address is not spoofed, as with a cookie (proof.h).
 *
 *     ID (8) = TIME u16 (UNIX time in steps of 16 s) ‖ 6 bytes of SipHash(secret, IP ‖ TIME)
 *
 * The server keeps no state for an id. Every server with the same master key accepts it, and so
 * does this one after a restart. Clients cache ids by address, not by port, so the servers at one
 * address should have the same master key. When the key changes, ids made with the previous one
 * stay valid until they expire.
 *
 * BEP 15 lets a client use its id for a minute, but real clients do so for hours. An old id helps
 * an attacker no more than a new one, because both are valid for one address only. So the caller
 * can accept ids for a long time.
 */
#ifndef DHT_CORE_GATE_CONNECTION_H
#define DHT_CORE_GATE_CONNECTION_H

#include "core/gate/proof.h"
#include "wire/tracker.h"

/* The maximum of life_s. TIME wraps around after 12 days. */
#define CONNECTION_LIFE_MAX_S (24 * 3600)

void connection_make(struct proof_tokens *t, struct proof_secrets *s, const struct ip *ip,
	const struct now *now, uint8_t id[static TRACKER_CONNECTION_LEN]);

/* Whether the connection id is valid for this IP. life_s: how long an id stays valid, and also how
 * far its timestamp may lie in the future. */
[[nodiscard]] bool connection_check(struct proof_tokens *t, struct proof_secrets *s,
	const struct ip *ip, const struct now *now, uint32_t life_s,
	const uint8_t id[static TRACKER_CONNECTION_LEN]);

#endif
