/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * provread: reads one hash's providers: their count, a random sample, a page.
 *
 * The providers may be in a set, or a single one may be inline in the hash's entry; readers see no
 * difference. They get only live providers, except for pages of tombstones. Reading allocates
 * nothing.
 *
 * A sample is drawn by rejection sampling: a *dart* picks a random slot of a random bucket, until
 * it hits a live provider that was not drawn yet. The address family is drawn first, weighted by
 * how many providers each has left. If most darts would miss, the whole set is scanned instead
 * (Knuth's algorithm S), which is just as fair.
 *
 * A *swarm* is a selection of peers for one BitTorrent client, with the counts of all. It is
 * requested very often, so it touches as little memory as it can: it takes consecutive providers,
 * beginning at a random one. Each has the same chance to be chosen. Only if one source
 * (ip_source()) dominates the selection does it search on for peers of other sources.
 */
#ifndef DHT_CORE_TABLE_PROVREAD_H
#define DHT_CORE_TABLE_PROVREAD_H

#include "base/rng.h"
#include "core/table/provset.h"
#include "core/table/table.h"

struct provread {
	const struct blocks *blocks;
	struct half half[FAMILIES];
	uint32_t alive[FAMILIES];
	uint32_t dead[FAMILIES]; /* expired, but neither withdrawn nor removed yet */
	uint32_t now;            /* in ticks */
	uint64_t epoch_ms;       /* the time of tick 0 */
	bool graves;             /* pages list the tombstones instead of the live providers */
	union {
		struct bucket bucket;
		uint8_t room[BLOCK_MIN];
	} lone; /* a stand-in bucket for a hash that has a single provider and no set */
};

void provread_set(struct provread *r, const struct blocks *b, const struct provset *s, uint32_t now,
	uint64_t epoch_ms);

/* Prepares r for reading a hash with the single provider p. r then points into itself, so it must
 * not be moved or copied. */
void provread_lone(struct provread *r, const struct element *p, uint32_t now, uint64_t epoch_ms);

static inline struct record element_record(const struct element *p, uint64_t epoch_ms)
{
	return (struct record){
		.ip = p->ip,
		.port = p->port,
		.version = p->version,
		.expiry_ms = epoch_ms + (uint64_t)p->expiry * TICK_MS,
	};
}

static inline uint32_t provread_total(const struct provread *r)
{
	return r->alive[FAMILY_V4] + r->alive[FAMILY_V6];
}

/* Returns how many live providers of the address family f are still downloading. */
uint32_t provread_leechers(const struct provread *r, enum family f);

/* Whether the source of p (its IPv4 address or IPv6 /64) already has max providers of this hash.
 * Counters per source would take memory, so this only counts the source's providers that are stored
 * near p. In a large set a source can therefore exceed max, up to about one provider in 16. */
bool provread_is_crowded(const struct provread *r, const struct element *p, uint32_t max);

/* The cursor of a page that begins at this provider hash. */
static inline uint32_t provread_cursor(enum family f, uint32_t hash)
{
	return (uint32_t)f << PROVIDER_HASH_BITS | hash;
}

/* These implement table_sample(), table_swarm() and table_page(); see table.h. */
size_t provread_sample(const struct provread *r, struct rng *rng, size_t max, struct record *out);
size_t provread_swarm(const struct provread *r, struct rng *rng, size_t max, uint8_t *peers,
	struct table_swarm *swarm);
size_t provread_page(
	const struct provread *r, uint32_t cursor, size_t max, struct record *out, uint32_t *next);

#endif
