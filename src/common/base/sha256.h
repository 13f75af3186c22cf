/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * sha256: SHA-256 from Nettle, which uses the processor's SHA instructions.
 *
 *     struct sha256_ctx state;
 *     sha256_init(&state);
 *     sha256_update(&state, len, bytes);
 *     sha256_result(&state, hash);
 *
 * A state is a plain value: it may be copied, and needs no clean-up. This module is only a header,
 * so that dhtd, which hashes no files, does not need the library. folder/sha256_lanes.h is faster
 * for the contents of files.
 */
#ifndef DHT_BASE_SHA256_H
#define DHT_BASE_SHA256_H

#include <nettle/sha2.h>
#include <nettle/version.h>

/* The hash of the bytes so far. More may be added afterwards. */
static inline void sha256_result(
	const struct sha256_ctx *state, uint8_t out[static SHA256_DIGEST_SIZE])
{
	struct sha256_ctx copy = *state;

#if NETTLE_VERSION_MAJOR >= 4
	sha256_digest(&copy, out);
#else
	sha256_digest(&copy, SHA256_DIGEST_SIZE, out);
#endif
}

#endif
