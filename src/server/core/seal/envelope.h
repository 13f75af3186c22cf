/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * envelope: the checks that a datagram from another server must pass before its messages are
 * processed. Lanes and the cluster's thread both use them.
 *
 *     seal_open ─▶ known? ─▶ its messages are processed
 *                    └ no ─▶ with a PROOF: the sender becomes known; its messages are processed
 *                            without: the datagram is answered with one challenge (PROVE)
 *
 * The receiver replies to a PROVE in any packet with a PROOF. It adds a PROVE of its own if it does
 * not know the sender and the packet had no PROOF. So each side proves itself after at most one
 * more datagram, and the handshake always ends.
 */
#ifndef DHT_CORE_SEAL_ENVELOPE_H
#define DHT_CORE_SEAL_ENVELOPE_H

#include "core/io/flow.h"
#include "core/seal/mail.h"

/* Decrypts an envelope in place and replies to any challenge in it. Returns true if its sender has
 * proven itself: the caller then processes the messages in *out, except PROVE and PROOF. Otherwise
 * counts the reason for the drop in mail->stats and returns false. */
[[nodiscard]] bool envelope_open(struct seal *s, const struct now *now, const struct flow *flow,
	uint8_t *bytes, size_t len, struct mail *mail, struct packet *out);

#endif
