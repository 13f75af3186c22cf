/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * provset: the set of providers of one hash. A hash with just one IPv4 provider has no set.
 *
 * IPv4 and IPv6 providers are in separate *halves*. A half is empty, or one block (bucket.h) that
 * grows from 64 to 512 bytes, or a *head* with a directory of 512-byte buckets. The directory is
 * sorted by a 64-bit hash of the provider, and a bucket's *place* is its index there:
 *
 *     directory: from           0     0x1a…        0x2f…      0x64…
 *                block          │       │            │          │
 *     buckets                  21      28           16         19 providers, in no order
 *
 * Pages follow this order, and their cursors have the first PROVIDER_HASH_BITS of a provider's
 * hash. Providers that have these bits in common are called *alike*. They are all in one bucket,
 * unless there are more than a bucket holds; then the lower bits of the next bucket's `from` are
 * not 0.
 *
 * As in a B-tree, a full bucket is rebalanced with a neighbour that has much free space, or else
 * split in the middle. So providers may be added in any order, even in that of their hashes, as
 * another server sends them. Two neighbours that together fill no more than three quarters of a
 * bucket are merged.
 *
 * The provider hash has a public key, because every server must get the same order. So an attacker
 * with many addresses can choose those whose hashes are near each other. They get buckets of their
 * own, which does not slow down the others. Of providers with the very same 64 bits, a set takes
 * only as many as fit one bucket; finding that many would take some 2^60 tries.
 *
 * Tombstones are stored among the providers. The caller does the locking.
 */
#ifndef DHT_CORE_TABLE_PROVSET_H
#define DHT_CORE_TABLE_PROVSET_H

#include <stdint.h>

#include "core/table/blocks.h"
#include "core/table/bucket.h"
#include "wire/list.h"

#define PROVIDER_HASH_BITS 31
#define PROVIDER_HASH_REST (64 - PROVIDER_HASH_BITS)

/* The most buckets in one half. Each holds 28 IPv4 or 16 IPv6 providers, and is usually at least
 * half full. */
#define PROVSET_BUCKETS_MAX 65536

/* A provider set, unpacked from its hash's entry. After a change the caller writes it back to the
 * entry. */
struct provset {
	uint32_t half[FAMILIES]; /* per family: 0, or the handle of a bucket or directory head */
	uint32_t live[FAMILIES]; /* providers not withdrawn, even if expired; below 2^24 */
	uint32_t earliest;       /* a lower bound of all expiries */
};

/* A directory entry: a bucket, and the lowest provider hash that belongs in it. */
struct stretch {
	uint64_t from;
	uint32_t block; /* handle */
	/* Copies of the bucket's counts, so that readers can skip buckets of tombstones without
	 * touching them. */
	uint8_t live, leechers;
};

/* Where a provider is; valid until the next change of the set. */
struct provpos {
	struct stretch *stretch; /* the bucket's directory entry; NULL: no directory */
	struct bucket *bucket;
	struct packed *element;
	enum family family;
};

/* What the callback in struct reaper decides about a provider that has expired. */
enum reaped {
	REAPED_STOP,    /* keep this one as it is, and all after it */
	REAPED_GONE,    /* remove it */
	REAPED_CHANGED, /* keep it, with the version and expiry that take() has given it */
};

/* A callback that decides what happens to each expired provider. */
struct reaper {
	uint32_t now; /* the current time, in ticks */
	enum reaped (*take)(struct reaper *r, struct element *p);
};

/* A read-only view of a set's providers of one address family: none, one bucket (`block`), or a
 * directory of buckets (`dir`). */
struct half {
	const struct stretch *dir;
	const struct bucket *block;
	uint32_t buckets;
	uint32_t room; /* capacity of each bucket */
	/* Only with a directory: the number of leechers, including expired ones; and how many of
	 * them the last provset_alive() found expired. The latter is valid only if that call found
	 * any expired provider. */
	uint32_t leechers, dead_leechers;
};

/* The number of providers, tombstones included. */
uint32_t provset_count(const struct blocks *b, const struct provset *s);

bool provset_find(const struct blocks *b, const struct provset *s, const struct ip *ip,
	uint16_t port, struct provpos *out);

enum provset_depth { PROVSET_HALVES, PROVSET_DIRECTORIES, PROVSET_DEPTHS };

/* Prefetches one level of a set: its top blocks, or the directories that they point to. The latter
 * reads the top blocks, so prefetch those first. */
void provset_prefetch(const struct blocks *b, const struct provset *s, enum provset_depth depth);

/* Adds a provider that is not in the set. After DHT_EFULL or DHT_ENOMEM the set has the same
 * providers as before, but its layout may have changed: the caller must still write it back. */
int provset_add(struct blocks *b, struct provset *s, const struct element *p);

/* Gives the provider at pos another expiry and version. */
void provset_update(
	struct blocks *b, struct provset *s, const struct provpos *pos, const struct element *p);

/* Removes or changes each expired provider, as the callback r->take() decides. Returns false if the
 * callback stopped the scan early. */
bool provset_reap(struct blocks *b, struct provset *s, struct reaper *r);

/* Moves the set's blocks to compact their pools, if these are fragmented (pool_move()). */
void provset_tidy(struct blocks *b, struct provset *s);

/* Returns the provider of a set that has exactly one. */
struct element provset_only(const struct blocks *b, const struct provset *s);

/* Frees all memory, and leaves a set without providers. */
void provset_free(struct blocks *b, struct provset *s);

/* Frees only what came from malloc, when the pools are about to be freed as a whole. */
void provset_free_index(struct blocks *b, const struct provset *s);

struct half provset_half(const struct blocks *b, const struct provset *s, enum family f);

/* Returns how many providers of the address family f are neither withdrawn nor expired. This is
 * cheap unless a provider has expired since the last call. */
uint32_t provset_alive(
	const struct blocks *b, const struct provset *s, enum family f, uint32_t now);

static inline const struct bucket *half_bucket(
	const struct blocks *b, const struct half *h, uint32_t place)
{
	return h->dir ? blocks_at(b, h->dir[place].block) : h->block;
}

/* How many providers in bucket number `place` are not withdrawn, expired or not. */
static inline uint32_t half_live(const struct half *h, uint32_t place)
{
	return h->dir ? h->dir[place].live : h->block->live;
}

/* How many providers in bucket number `place` are still downloading and not withdrawn. */
static inline uint32_t half_leechers(const struct half *h, uint32_t place)
{
	return h->dir ? h->dir[place].leechers : h->block->leechers;
}

/* The lowest provider hash that can be in bucket number `place`. */
static inline uint64_t half_from(const struct half *h, uint32_t place)
{
	return h->dir ? h->dir[place].from : 0;
}

/* Whether providers with the same paging cursor (the same first PROVIDER_HASH_BITS of their hash)
 * may be both in bucket number `place` and in the one before it. */
static inline bool half_goes_on(const struct half *h, uint32_t place)
{
	return (half_from(h, place) & ((UINT64_C(1) << PROVIDER_HASH_REST) - 1)) != 0;
}

/* Returns the index of the bucket for this provider hash. h must have at least one bucket. */
uint32_t half_place(const struct half *h, uint64_t hash);

#endif
