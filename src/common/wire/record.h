/* SPDX-License-Identifier: BSD-2-Clause */
/* record: says that a provider has a hash. This is its form in memory; saved.h has its form in a
 * file, and peer.h its form between servers. */
#ifndef DHT_WIRE_RECORD_H
#define DHT_WIRE_RECORD_H

#include <stdint.h>

#include "base/addr.h"
#include "wire/hash.h"

struct record {
	struct ip ip;
	uint16_t port;
	uint64_t version;
	uint64_t expiry_ms; /* absolute, in the caller's monotonic clock */
};

/* A record with its hash. */
struct record_item {
	uint8_t hash_len;
	uint8_t hash[HASH_MAX];
	struct record record;
};

#endif
