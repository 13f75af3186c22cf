/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * bucket_split: sorts a bucket's providers by their provider hash, splits a full bucket, and
 * rebalances two buckets.
 *
 * Providers are *alike* when the first PROVIDER_HASH_BITS of their hashes are equal. They stay in
 * one bucket as long as there is another split point, because a paging cursor cannot tell them
 * apart.
 */
#ifndef DHT_CORE_TABLE_BUCKET_SPLIT_H
#define DHT_CORE_TABLE_BUCKET_SPLIT_H

#include "core/table/provset.h"

/* A provider in a bucket, with its provider hash. */
struct ranked {
	uint64_t hash;
	const struct packed *e;
};

uint64_t element_hash(const struct packed *e, enum family f);

/* Whether two provider hashes have the same first PROVIDER_HASH_BITS bits. */
static inline bool is_alike(uint64_t a, uint64_t b)
{
	return a >> PROVIDER_HASH_REST == b >> PROVIDER_HASH_REST;
}

/* Inserts `new` into a sorted array of n providers. The order is the same on every server. */
void rank_in(struct ranked *ranked, uint32_t n, struct ranked new, enum family f);

/* Fills out with the bucket's providers, sorted by provider hash. Returns the count. */
uint32_t bucket_rank(
	const struct bucket *bucket, enum family f, struct ranked out[static BUCKET_MAX]);

/* A temporary array of the providers of one or two buckets, while they are redistributed. Zero it
 * first. */
struct hand {
	uint32_t n;
	uint64_t hash[2 * BUCKET_MAX];
	struct element p[2 * BUCKET_MAX];
};

void hand_pick_up(struct hand *hand, const struct bucket *bucket, enum family f);

/* Refills two buckets from `hand`: providers whose hash is below `from` go into `low`, and the
 * others into `high`. */
void hand_deal(const struct hand *hand, struct bucket *low, struct bucket *high, enum family f,
	uint64_t from);

uint32_t hand_count_below(const struct hand *hand, uint64_t hash);

/* Returns the split point (`from` of hand_deal()) that divides the providers most evenly, or 0 if
 * all have the same hash. */
uint64_t hand_cut(const struct hand *hand);

/* Returns a split point between two different provider hashes. */
uint64_t cut_between(uint64_t a, uint64_t b);

#endif
