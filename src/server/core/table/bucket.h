/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * bucket: an unsorted array of one hash's providers of one address family, in one block.
 *
 * A block of 64, 128, 256 or 512 bytes holds 3, 6, 13 or 28 IPv4 providers, or 1, 4, 8 or 16 IPv6
 * ones.
 */
#ifndef DHT_CORE_TABLE_BUCKET_H
#define DHT_CORE_TABLE_BUCKET_H

#include <stdint.h>
#include <string.h>

#include "base/addr.h"
#include "core/table/version.h"

#define BUCKET_MAX  28  /* providers in the largest bucket */
#define TICK_MS     100 /* the table counts time in ticks since its creation */
#define EXPIRY_NONE UINT32_MAX

/* One provider of one hash, unpacked. */
struct element {
	struct ip ip;
	uint16_t port;
	uint32_t expiry; /* in ticks; less than EXPIRY_NONE */
	uint64_t version;
};

/* A provider as it is stored in a bucket. */
struct [[gnu::packed]] packed {
	uint32_t expiry;
	uint64_t version;
	uint16_t port;
	uint8_t ip[]; /* 4 or 16 bytes */
};

struct bucket {
	uint8_t count;
	/* How many providers are not withdrawn, including expired ones. Readers skip a bucket that
	 * has none, so they need not scan the tombstones of a large set. */
	uint8_t live;
	uint8_t leechers;  /* how many of the `live` ones are still downloading */
	uint32_t earliest; /* a lower bound of all expiries */
	uint8_t bytes[];   /* the providers: `count` times struct packed */
};

enum family { FAMILY_V4, FAMILY_V6, FAMILIES };

static inline enum family family_of(const struct ip *ip)
{
	return ip_is_v4(ip) ? FAMILY_V4 : FAMILY_V6;
}

static inline uint32_t family_ip_len(enum family f)
{
	return f == FAMILY_V4 ? 4 : 16;
}

static inline uint32_t packed_size(enum family f)
{
	return (uint32_t)sizeof(struct packed) + family_ip_len(f);
}

/* Whether the provider is not withdrawn. It may have expired. */
static inline bool packed_announced(const struct packed *p)
{
	return !version_is_withdrawal(p->version);
}

/* Whether the provider is a leecher (it is still downloading) and not withdrawn. */
static inline bool packed_leecher(const struct packed *p)
{
	return packed_announced(p) && version_is_leecher(p->version);
}

static inline bool packed_alive(const struct packed *p, uint32_t now)
{
	return p->expiry > now && packed_announced(p);
}

static inline struct ip packed_ip(const struct packed *p, enum family f)
{
	struct ip ip;

	if (f == FAMILY_V4)
		return ip_from_v4(p->ip);
	memcpy(ip.b, p->ip, sizeof(ip.b));
	return ip;
}

static inline struct element element_get(const struct packed *p, enum family f)
{
	return (struct element){packed_ip(p, f), p->port, p->expiry, p->version};
}

static inline void element_put(struct packed *p, enum family f, const struct element *e)
{
	*p = (struct packed){.expiry = e->expiry, .version = e->version, .port = e->port};
	memcpy(p->ip, e->ip.b + 16 - family_ip_len(f), family_ip_len(f));
}

static inline uint32_t bucket_room(uint32_t block_size, enum family f)
{
	return (block_size - (uint32_t)sizeof(struct bucket)) / packed_size(f);
}

static inline struct packed *bucket_at(const struct bucket *b, enum family f, uint32_t i)
{
	return (struct packed *)(uintptr_t)(b->bytes + i * packed_size(f));
}

/* Adds a provider. The bucket must have room. */
static inline void bucket_push(struct bucket *b, enum family f, const struct element *e)
{
	struct packed *p = bucket_at(b, f, b->count++);

	element_put(p, f, e);
	b->live += packed_announced(p);
	b->leechers += packed_leecher(p);
	if (e->expiry < b->earliest)
		b->earliest = e->expiry;
}

#endif
