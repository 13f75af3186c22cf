/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/table/table_walk.h"

#include <assert.h>

#include "core/table/bucket_split.h"

static void visit(struct table_walk *w, const struct element *p)
{
	w->given = true;
	w->room--;
	w->visit(w, p);
}

/* A position in a provider set at which the walk may pause. */
struct cut {
	const struct half *half;
	uint32_t place;
	const struct ranked *ranked; /* the sorted providers of bucket number `place` */
	uint32_t i;
};

static uint32_t count_before(const struct table_walk *w, const struct half *h, uint32_t place)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < place; i++)
		n += half_bucket(&w->table->stock.blocks, h, i)->count;
	return n;
}

/* Pauses the walk: saves c as the position at which it resumes. */
static void stop_at(struct table_walk *w, const struct cut *c)
{
	const struct ranked *next = &c->ranked[c->i];
	bool among = c->i ? is_alike(next[-1].hash, next->hash) : half_goes_on(c->half, c->place);

	w->at.hash = (uint32_t)(next->hash >> PROVIDER_HASH_REST);
	w->at.met = among ? count_before(w, c->half, c->place) + c->i : 0;
}

/* Counts the unexpired providers from ranked[i] on that have the same paging cursor as that one.
 * *end gets the index after the last of them. */
static uint32_t count_alike(const struct table_walk *w, const struct ranked *ranked, uint32_t i,
	uint32_t n, uint32_t *end)
{
	uint32_t count = 0;

	for (*end = i; *end < n && is_alike(ranked[i].hash, ranked[*end].hash); ++*end) {
		struct element p = element_get(ranked[*end].e, w->at.family);
		count += element_becomes(w->table, &p, w->now);
	}
	return count;
}

/* Visits a bucket's sorted providers from c->i on. If possible, the walk does not pause between
 * providers with the same paging cursor. Returns false if it has to pause before the end. */
static bool walk_ranked(struct table_walk *w, struct cut *c, uint32_t n)
{
	uint32_t end;

	for (; c->i < n; c->i = end) {
		if (count_alike(w, c->ranked, c->i, n, &end) > w->room && w->given) {
			stop_at(w, c);
			return false;
		}
		for (; c->i < end; c->i++) {
			struct element p = element_get(c->ranked[c->i].e, w->at.family);
			if (!element_becomes(w->table, &p, w->now))
				continue;
			if (w->room == 0) {
				stop_at(w, c);
				return false;
			}
			visit(w, &p);
		}
	}
	return true;
}

static void walk_whole(struct table_walk *w, const struct bucket *bucket)
{
	for (uint32_t i = 0; i < bucket->count; i++) {
		struct element p = element_get(bucket_at(bucket, w->at.family, i), w->at.family);
		if (element_becomes(w->table, &p, w->now))
			visit(w, &p);
	}
}

/* Visits the rest of bucket number `place`, without its first `skip` providers and those whose hash
 * is below `from`. Returns false if the walk has to pause inside the bucket. */
static bool walk_bucket(
	struct table_walk *w, const struct half *h, uint32_t place, uint32_t skip, uint64_t from)
{
	const struct bucket *bucket = half_bucket(&w->table->stock.blocks, h, place);
	struct ranked ranked[BUCKET_MAX];

	if (bucket->earliest > w->until)
		return true;
	w->places += bucket->count;
	if (skip == 0 && from <= half_from(h, place) && bucket->count <= w->room) {
		walk_whole(w, bucket);
		return true;
	}
	uint32_t n = bucket_rank(bucket, w->at.family, ranked);
	while (skip < n && ranked[skip].hash < from)
		skip++;
	return walk_ranked(
		w, &(struct cut){.half = h, .place = place, .ranked = ranked, .i = skip}, n);
}

/* Returns the bucket at which the walk resumes. *skip gets how many of its providers were already
 * visited. */
static uint32_t first_place(const struct table_walk *w, const struct half *h, uint32_t *skip)
{
	uint32_t place = 0;

	*skip = w->at.met;
	if (w->at.met == 0)
		return half_place(h, (uint64_t)w->at.hash << PROVIDER_HASH_REST);
	for (; place < h->buckets; place++) {
		uint32_t n = half_bucket(&w->table->stock.blocks, h, place)->count;
		if (*skip < n)
			break;
		*skip -= n;
	}
	return place;
}

/* Visits one address family's providers in a set. Returns false if the walk has to pause before the
 * last one. */
static bool walk_half(struct table_walk *w, const struct half *h)
{
	uint64_t from = w->at.met ? 0 : (uint64_t)w->at.hash << PROVIDER_HASH_REST;
	uint32_t skip, place = h->buckets ? first_place(w, h, &skip) : 0;

	for (uint32_t i = place; i < h->buckets; i++) {
		if (w->places++ >= w->places_max) {
			if (i == place)
				return false;
			w->at.hash = (uint32_t)(half_from(h, i) >> PROVIDER_HASH_REST);
			w->at.met = half_goes_on(h, i) ? count_before(w, h, i) : 0;
			return false;
		}
		if (!walk_bucket(w, h, i, i == place ? skip : 0, from))
			return false;
	}
	return true;
}

static bool walk_entry(struct table_walk *w, const struct entry *e)
{
	struct blocks *b = &w->table->stock.blocks;

	w->entry = e;
	if (e->expiry > w->until) {
		w->places++;
		return true;
	}
	if (!e->is_set) {
		struct element p = entry_provider(e);
		w->places++;
		if (!element_becomes(w->table, &p, w->now))
			return true;
		if (w->room == 0)
			return false;
		visit(w, &p);
		return true;
	}
	struct provset set = entry_set(e);
	for (; w->at.family < FAMILIES; w->at.family++, w->at.hash = w->at.met = 0) {
		struct half h = provset_half(b, &set, w->at.family);
		if (!walk_half(w, &h))
			return false;
	}
	return true;
}

static bool walk_shelf(struct table_walk *w, const struct shelf *s)
{
	const struct shelf_type *type = &shelf_types[s->type];

	if (s->earliest > w->until || s->entries == 0)
		return true;
	const struct chunk *chunks = shelf_chunks(s);
	if (w->at.left > s->entries)
		w->at = (struct walk_at){.type = w->at.type, .left = s->entries};
	while (w->at.left > 0) {
		uint32_t next = w->at.left - 1, chunk = shelf_chunk_of(type, next);
		if (chunks[chunk].earliest > w->until)
			next = chunk * type->per_chunk;
		else if (w->places >= w->places_max ||
			 !walk_entry(w, shelf_entry(&w->table->stock, s, next)))
			return false;
		w->at = (struct walk_at){.type = w->at.type, .left = next};
	}
	return true;
}

/* Continues the walk for up to places_max steps. Returns false when it has reached the end. */
static bool walk_on(struct table_walk *w, uint32_t places_max)
{
	const struct partition *part = &w->table->partitions[w->partition];

	w->places = 0;
	w->places_max = places_max;
	w->given = false;
	w->changes = part->changes;
	w->stored = (struct table_digest){.sum = part->sum, .count = part->count};
	while (w->at.type < SHELF_TYPES && walk_shelf(w, &part->shelves[w->at.type]))
		w->at = (struct walk_at){.type = w->at.type + 1, .left = WALK_ALL};
	return w->at.type < SHELF_TYPES;
}

bool table_walk_piece(struct table_walk *w)
{
	struct partition *part = &w->table->partitions[w->partition];

	table_need(w->table, w->partition);
	spin_lock(&part->lock);
	bool more = walk_on(w, WALK_PLACES);
	spin_unlock(&part->lock);
	return more;
}

void table_walk_whole(struct table_walk *w)
{
	bool more = walk_on(w, UINT32_MAX);

	assert(!more);
}
