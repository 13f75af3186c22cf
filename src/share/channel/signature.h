/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * signature: verifies the Ed25519 signatures of records, grants and labels.
 *
 * Each message of a rollout repeats the same few, and verifying them costs more than the rest of
 * the message. So each thread remembers its last SIGNATURE_RECENT successes, as BLAKE2b hashes of
 * the key, the signature and the whole text. That changes no result. It says nothing about whether
 * the key may sign the text, which the caller has to check each time.
 */
#ifndef DHT_SHARE_CHANNEL_SIGNATURE_H
#define DHT_SHARE_CHANNEL_SIGNATURE_H

#include <stddef.h>
#include <stdint.h>

#define SIGNATURE_RECENT 32 /* a message has up to three records, each with a grant and a label */

[[nodiscard]] bool signature_is_valid(const uint8_t signature[static 64], const uint8_t *text,
	size_t len, const uint8_t key[static 32]);

#endif
