/* SPDX-License-Identifier: BSD-2-Clause */
/* What BitTorrent clients need of a hash's providers: the counts, a random selection of peers, and
 * a limit on the peers of one source. */
#include "core/table/provread.h"

#include <assert.h>
#include <string.h>

#include "base/bytes.h"

/* The most random tries to find a starting provider. A try costs about as much as scanning one
 * bucket. */
#define START_DARTS 16

#define BUCKETS_AHEAD 8 /* the most buckets that are prefetched */

/* The most further providers that a selection examines to find peers of other sources. */
#define SPREAD_LOOK  4096
#define SPREAD_SLOTS 512

static_assert(SPREAD_SLOTS >= 2 * TABLE_SWARM_MAX, "the set of sources must never be full");

/* The count of one source's peers stops after CROWD_LOOK × max providers of other sources, where
 * max is the limit per source. */
#define CROWD_LOOK 16

uint32_t provread_leechers(const struct provread *r, enum family f)
{
	const struct half *h = &r->half[f];
	uint32_t leechers = 0;

	if (r->alive[f] == 0)
		return 0;
	if (h->dir)
		return h->leechers - (r->dead[f] ? h->dead_leechers : 0);
	if (r->dead[f] == 0)
		return h->block->leechers;
	for (uint32_t i = 0; i < h->block->count; i++) {
		const struct packed *e = bucket_at(h->block, f, i);
		leechers += packed_alive(e, r->now) && packed_leecher(e);
	}
	return leechers;
}

/* A provider without a port was announced with PUT, and no client can connect to it. */
bool table_swarm_takes(const struct table_swarm *asker, const struct record *r)
{
	return r->port != 0 && (!asker->leechers_only || version_is_leecher(r->version)) &&
	       ip_is_v4(&r->ip) == asker->v4 && ip_scope(&r->ip) >= asker->scope &&
	       !(r->port == asker->port && ip_equal(&r->ip, &asker->ip));
}

/* Returns the source of an address as a number: a whole IPv4 address, or the /64 of an IPv6 one. */
static uint64_t source_of(const uint8_t *ip, enum family f)
{
	return f == FAMILY_V4 ? load_be32(ip) : load_be64(ip);
}

/* An iterator over all providers of one family. It starts at any of them and wraps around. */
struct round {
	const struct provread *r;
	const struct table_swarm *asker;
	enum family f;
	uint32_t place, slot; /* bucket and index of the next provider */
	uint32_t first_slot;
	uint32_t buckets_left; /* the first bucket is visited again at the end */
};

/* How many providers in bucket number `place` are of the kind that the client wants (all, or only
 * leechers), expired or not. */
static uint32_t wanted_in(const struct round *w, uint32_t place)
{
	const struct half *h = &w->r->half[w->f];

	return w->asker->leechers_only ? half_leechers(h, place) : half_live(h, place);
}

/* Picks one of the wanted providers uniformly at random. Sets w->place to its bucket, and returns
 * its index among that bucket's wanted providers. */
static uint32_t draw_start(struct round *w, struct rng *rng, uint32_t wanted)
{
	const struct half *h = &w->r->half[w->f];

	for (int i = 0; h->buckets > START_DARTS && i < START_DARTS; i++) {
		uint32_t dart = rng_below(rng, h->room * h->buckets);
		w->place = dart / h->room;
		if (dart % h->room < wanted_in(w, w->place))
			return dart % h->room;
	}
	uint32_t nth = rng_below(rng, wanted);
	for (w->place = 0; nth >= wanted_in(w, w->place); w->place++)
		nth -= wanted_in(w, w->place);
	return nth;
}

/* Returns the index in the bucket of its nth provider of the kind that the client wants. */
static uint32_t slot_of_wanted(const struct round *w, const struct bucket *bucket, uint32_t nth)
{
	if (wanted_in(w, w->place) == bucket->count)
		return nth;
	for (uint32_t slot = 0;; slot++) {
		const struct packed *e = bucket_at(bucket, w->f, slot);
		if ((w->asker->leechers_only ? packed_leecher(e) : packed_announced(e)) &&
			nth-- == 0)
			return slot;
	}
}

/* Prefetches the buckets from w->place on that a choice of max providers probably needs. */
static void prefetch_round(const struct round *w, size_t max)
{
	const struct half *h = &w->r->half[w->f];

	for (uint32_t i = 0, n = 0; h->dir && i < h->buckets && i < BUCKETS_AHEAD && n < max; i++) {
		uint32_t place = (w->place + i) % h->buckets;
		blocks_prefetch(w->r->blocks, h->dir[place].block);
		n += i ? wanted_in(w, place) : 0; /* we may start at the first bucket's end */
	}
}

/* Starts the iterator at a random provider. Returns false if there is none of the kind that the
 * client wants. */
static bool round_begin(struct round *w, struct rng *rng, size_t max)
{
	const struct half *h = &w->r->half[w->f];
	uint32_t wanted = w->r->alive[w->f] + w->r->dead[w->f];

	if (w->r->alive[w->f] == 0)
		return false;
	if (w->asker->leechers_only)
		wanted = h->dir ? h->leechers : h->block->leechers;
	if (wanted == 0)
		return false;
	/* Draw again if the starting provider has expired. Otherwise the providers after it would
	 * be chosen too often. */
	for (int i = 0; i < START_DARTS; i++) {
		uint32_t nth = draw_start(w, rng, wanted);
		prefetch_round(w, max);
		const struct bucket *bucket = half_bucket(w->r->blocks, h, w->place);
		w->slot = w->first_slot = slot_of_wanted(w, bucket, nth);
		if (packed_alive(bucket_at(bucket, w->f, w->slot), w->r->now))
			break;
	}
	w->buckets_left = h->buckets;
	return true;
}

/* Writes up to max further providers of the current bucket that the client can use, in the wire
 * format. Returns the count. This loop is most of an announce's cost, so it is inlined for each
 * family. */
[[gnu::always_inline]] static inline size_t take_from(
	struct round *w, enum family f, size_t max, uint8_t *peers)
{
	const struct bucket *bucket = half_bucket(w->r->blocks, &w->r->half[f], w->place);
	const struct table_swarm asker = *w->asker;
	uint32_t len = family_ip_len(f), now = w->r->now, slot = w->slot;
	uint32_t end = w->buckets_left ? bucket->count : w->first_slot;
	size_t n = 0;

	for (; slot < end && n < max; slot++) {
		const struct packed *e = bucket_at(bucket, f, slot);
		if (!packed_alive(e, now) || (asker.leechers_only && !packed_leecher(e)) ||
			e->port == 0)
			continue;
		if (asker.scope != IP_SCOPE_HOST &&
			ip_scope_of_bytes(e->ip, f == FAMILY_V4) < asker.scope)
			continue;
		if (e->port == asker.port && memcmp(e->ip, asker.ip.b + 16 - len, len) == 0)
			continue;
		uint8_t *to = peers + n++ * (len + 2);
		memcpy(to, e->ip, len);
		store_be16(to + len, e->port);
	}
	w->slot = slot;
	return n;
}

/* Like take_from(), across buckets. It returns fewer than max when all providers were visited. */
static size_t round_take(struct round *w, size_t max, uint8_t *peers)
{
	uint32_t buckets = w->r->half[w->f].buckets;
	size_t n = 0, size = family_ip_len(w->f) + 2;

	for (;;) {
		if (wanted_in(w, w->place) != 0)
			n += w->f == FAMILY_V4 ? take_from(w, FAMILY_V4, max - n, peers + n * size)
			                       : take_from(w, FAMILY_V6, max - n, peers + n * size);
		if (n == max || w->buckets_left == 0)
			return n;
		w->buckets_left--;
		w->place = w->place + 1 < buckets ? w->place + 1 : 0;
		w->slot = 0;
	}
}

/* Whether one untrusted source (IPv4 address or IPv6 /64) has a large part of these peers. Their
 * order is independent of their addresses, so it is enough to count neighbours with the same
 * source. */
static bool is_lopsided(const struct round *w, const uint8_t *peers, size_t n)
{
	size_t len = family_ip_len(w->f), size = len + 2, pairs = 0;

	for (const uint8_t *p = peers + size; p < peers + n * size; p += size) {
		if (source_of(p, w->f) != source_of(p - size, w->f) || ++pairs <= n / 32)
			continue;
		struct ip ip = ip_from_v4(p);
		memcpy(ip.b + 16 - len, p, len);
		return !prefixes_contain(w->asker->trusted, w->asker->trusted_count, &ip);
	}
	return false;
}

/* Adds a source to a set. False when it was in already. */
static bool source_add(uint64_t set[static SPREAD_SLOTS], uint64_t source)
{
	uint64_t mark = rng_mix(source) | 1;
	size_t i = (size_t)(mark >> 32) % SPREAD_SLOTS;

	for (; set[i]; i = (i + 1) % SPREAD_SLOTS)
		if (set[i] == mark)
			return false;
	set[i] = mark;
	return true;
}

/* Replaces peers whose source already appears in the selection with peers of other sources, as long
 * as there are any. */
static void spread(struct round *w, uint8_t *peers, size_t n)
{
	size_t size = family_ip_len(w->f) + 2, repeats = 0;
	uint8_t *repeated[TABLE_SWARM_MAX], next[sizeof(struct ip) + 2];
	uint64_t set[SPREAD_SLOTS] = {};

	for (size_t i = 0; i < n; i++)
		if (!source_add(set, source_of(peers + i * size, w->f)))
			repeated[repeats++] = peers + i * size;
	for (int i = 0; repeats > 0 && i < SPREAD_LOOK && round_take(w, 1, next) == 1; i++)
		if (source_add(set, source_of(next, w->f)))
			memcpy(repeated[--repeats], next, size);
}

size_t provread_swarm(const struct provread *r, struct rng *rng, size_t max, uint8_t *peers,
	struct table_swarm *swarm)
{
	struct round w = {.r = r, .asker = swarm, .f = swarm->v4 ? FAMILY_V4 : FAMILY_V6};

	assert(max <= TABLE_SWARM_MAX);
	swarm->total = provread_total(r);
	swarm->leechers = provread_leechers(r, FAMILY_V4) + provread_leechers(r, FAMILY_V6);
	if (max == 0 || !round_begin(&w, rng, max))
		return 0;
	size_t n = round_take(&w, max, peers);
	if (n == max && is_lopsided(&w, peers, n))
		spread(&w, peers, n);
	return n;
}

/* Whether the bucket has a provider of this source, or its tombstone. */
static bool has_source(const struct bucket *bucket, enum family f, uint64_t source)
{
	for (uint32_t i = 0; i < bucket->count; i++)
		if (source_of(bucket_at(bucket, f, i)->ip, f) == source)
			return true;
	return false;
}

bool provread_is_crowded(const struct provread *r, const struct element *p, uint32_t max)
{
	enum family f = family_of(&p->ip);
	const struct half *h = &r->half[f];
	uint64_t source = source_of(p->ip.b + 16 - family_ip_len(f), f);
	uint32_t own = 0, others = 0;

	if (r->alive[f] < max)
		return false;
	uint32_t first = half_place(h, provider_hash64(&p->ip, p->port));
	/* Fast path: nearly all sources have only one peer, so none is found in this bucket. */
	if (!has_source(half_bucket(r->blocks, h, first), f, source))
		return false;
	for (uint32_t i = 0; i < h->buckets && own < max && others < CROWD_LOOK * max; i++) {
		uint32_t place = (first + i) % h->buckets;
		if (half_live(h, place) == 0)
			continue;
		const struct bucket *bucket = half_bucket(r->blocks, h, place);
		for (uint32_t slot = 0; slot < bucket->count; slot++) {
			const struct packed *e = bucket_at(bucket, f, slot);
			bool alive = packed_alive(e, r->now), same = source_of(e->ip, f) == source;
			own += alive && same;
			others += alive && !same;
		}
	}
	return own >= max;
}
