/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/table/provread.h"

#include <assert.h>

#include "core/table/bucket_split.h"
#include "core/table/page.h"

/* Rejection sampling is used for samples of up to DRAW_MAX providers, if the hash has at least
 * DRAW_RATIO times as many providers as the sample needs. */
#define DRAW_MAX   128
#define DRAW_RATIO 4

void provread_set(struct provread *r, const struct blocks *b, const struct provset *s, uint32_t now,
	uint64_t epoch_ms)
{
	r->blocks = b;
	r->graves = false;
	r->now = now;
	r->epoch_ms = epoch_ms;
	for (enum family f = 0; f < FAMILIES; f++) {
		r->alive[f] = provset_alive(b, s, f, now);
		r->half[f] = provset_half(b, s, f);
		r->dead[f] = s->live[f] - r->alive[f];
	}
}

void provread_lone(struct provread *r, const struct element *p, uint32_t now, uint64_t epoch_ms)
{
	r->blocks = NULL;
	r->graves = false;
	r->now = now;
	r->epoch_ms = epoch_ms;
	r->lone.bucket = (struct bucket){.earliest = EXPIRY_NONE};
	bucket_push(&r->lone.bucket, FAMILY_V4, p);
	r->half[FAMILY_V4] = (struct half){.block = &r->lone.bucket,
		.buckets = 1,
		.room = bucket_room(sizeof(r->lone), FAMILY_V4)};
	r->half[FAMILY_V6] = (struct half){};
	r->alive[FAMILY_V4] = p->expiry > now && !version_is_withdrawal(p->version);
	r->alive[FAMILY_V6] = 0;
	r->dead[FAMILY_V4] = r->dead[FAMILY_V6] = 0;
}

static struct record read_record(const struct provread *r, const struct packed *e, enum family f)
{
	struct element p = element_get(e, f);

	return element_record(&p, r->epoch_ms);
}

/* The position of a walk through all live providers. */
struct provider_walk {
	enum family f;
	uint32_t place, slot;
};

/* The next live provider; NULL at the end. Its family is w->f. */
static const struct packed *walk_next(const struct provread *r, struct provider_walk *w)
{
	for (; w->f < FAMILIES; w->f++, w->place = 0) {
		const struct half *h = &r->half[w->f];
		while (w->place < h->buckets) {
			const struct bucket *bucket = half_bucket(r->blocks, h, w->place);
			while (half_live(h, w->place) && w->slot < bucket->count) {
				const struct packed *e = bucket_at(bucket, w->f, w->slot++);
				if (packed_alive(e, r->now))
					return e;
			}
			w->place++;
			w->slot = 0;
		}
	}
	return NULL;
}

/* Selection sampling (Knuth, The Art of Computer Programming 2, 3.4.2, algorithm S): takes each
 * provider with the probability (still needed) / (still to come). The result is in the order of the
 * walk. */
static size_t select_walking(
	const struct provread *r, struct rng *rng, size_t max, struct record *out)
{
	uint32_t left = provread_total(r);
	struct provider_walk w = {};
	size_t n = 0;

	while (n < max && left > 0) {
		const struct packed *e = walk_next(r, &w);
		assert(e);
		if (left <= max - n || rng_below(rng, left) < max - n)
			out[n++] = read_record(r, e, w.f);
		left--;
	}
	return n;
}

/* The providers that a sample already has: a small hash set of their positions (address family,
 * bucket, index in the bucket). */
struct drawn {
	uint32_t ids[2 * DRAW_MAX];
};

/* Adds id to the set. Returns false if it was already there. */
static bool drawn_add(struct drawn *d, uint32_t id)
{
	uint32_t i = id * UINT32_C(0x9e3779b1) >> 24;

	static_assert(
		2 * DRAW_MAX == 1 << (32 - 24), "the shift must yield an index below 2 * DRAW_MAX");
	for (; d->ids[i]; i = (i + 1) % (2 * DRAW_MAX))
		if (d->ids[i] == id)
			return false;
	d->ids[i] = id;
	return true;
}

/* Returns the index of the bucket's nth provider that is not withdrawn. */
static uint32_t slot_of_announced(const struct bucket *bucket, enum family f, uint32_t nth)
{
	uint32_t slot = 0;

	while (!packed_announced(bucket_at(bucket, f, slot)) || nth-- > 0)
		slot++;
	return slot;
}

/* One try of rejection sampling: picks a random position in a random bucket. Returns NULL if no
 * live provider is there, or one that was already drawn. A miss among tombstones reads only the
 * directory, not the bucket. */
static const struct packed *throw_dart(
	const struct provread *r, enum family f, struct rng *rng, struct drawn *d)
{
	const struct half *h = &r->half[f];
	uint32_t dart = rng_below(rng, h->room * h->buckets);
	uint32_t place = dart / h->room, nth = dart % h->room;

	if (nth >= half_live(h, place))
		return NULL;
	const struct bucket *bucket = half_bucket(r->blocks, h, place);
	uint32_t slot = slot_of_announced(bucket, f, nth);
	const struct packed *e = bucket_at(bucket, f, slot);
	uint32_t id = (uint32_t)f << 31 | place << 5 | slot;
	if (!packed_alive(e, r->now) || !drawn_add(d, id + 1))
		return NULL;
	return e;
}

/* Draws max providers by rejection sampling. Returns false after too many misses, as in a set full
 * of tombstones. Failing does not depend on which providers were drawn, so the caller can fall back
 * to select_walking() without biasing the sample. */
static bool select_drawing(
	const struct provread *r, struct rng *rng, size_t max, struct record *out)
{
	uint32_t left[FAMILIES] = {r->alive[FAMILY_V4], r->alive[FAMILY_V6]};
	size_t darts = 256 * max + 128;
	struct drawn d = {};

	for (size_t n = 0; n < max; n++) {
		enum family f = rng_below(rng, left[FAMILY_V4] + left[FAMILY_V6]) < left[FAMILY_V4]
		                        ? FAMILY_V4
		                        : FAMILY_V6;
		const struct packed *e = NULL;
		while (!e && darts-- > 0)
			e = throw_dart(r, f, rng, &d);
		if (!e)
			return false;
		out[n] = read_record(r, e, f);
		left[f]--;
	}
	return true;
}

size_t provread_sample(const struct provread *r, struct rng *rng, size_t max, struct record *out)
{
	uint32_t total = provread_total(r);

	if (max <= DRAW_MAX && total / DRAW_RATIO >= max && select_drawing(r, rng, max, out))
		return max;
	size_t n = select_walking(r, rng, max, out);
	page_shuffle(rng, out, n);
	return n;
}

/* The most buckets that one page may look into. Live providers fill a page with far fewer, and
 * buckets without any are skipped. The limit is for a set full of expired providers, and for pages
 * of tombstones. */
#define PAGE_BUCKETS 512

/* A page that is being filled. */
struct page {
	struct record *out;
	size_t max, n;
	uint32_t buckets; /* buckets read so far */
	uint32_t next;
	/* The current group of providers that have the same paging cursor. */
	uint64_t hash;  /* the provider hash of one of them */
	size_t first;   /* where they begin in out */
	uint32_t count; /* the group's size so far; 0: there is no group yet */
};

/* Whether the page shows this provider. */
static bool is_shown(const struct provread *r, const struct packed *e, enum family f)
{
	if (!r->graves)
		return packed_alive(e, r->now);
	struct element p = element_get(e, f);
	return p.expiry > r->now && version_is_withdrawal(p.version);
}

/* Gives the providers of a bucket that the page shows and whose hash is at least from, sorted by
 * their hashes. Returns their number. */
static uint32_t rank_shown(const struct provread *r, const struct bucket *bucket, enum family f,
	uint64_t from, struct ranked out[static BUCKET_MAX])
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < bucket->count; i++) {
		struct ranked new = {.e = bucket_at(bucket, f, i)};
		if (!is_shown(r, new.e, f))
			continue;
		new.hash = element_hash(new.e, f);
		if (new.hash < from)
			continue;
		rank_in(out, n++, new, f);
	}
	return n;
}

static uint32_t cursor_at(enum family f, uint64_t hash)
{
	return provread_cursor(f, (uint32_t)(hash >> PROVIDER_HASH_REST));
}

/* Called when more providers have the same paging cursor than fit into a page. The page then gets a
 * fair sample of them (reservoir sampling, Vitter's algorithm R). The sample depends only on their
 * versions, so all servers choose the same one, and each refresh changes it. */
static void choose(struct page *page, const struct record *r)
{
	uint64_t at = rng_mix(version_order(r->version)) % page->count;

	if (at < page->max)
		page->out[at] = *r;
}

/* Adds a provider to the page. Providers with the same paging cursor stay on one page: if they do
 * not all fit, this returns false and the next page begins with them. Among 50,000 providers some
 * pairs have the same cursor by chance, but hardly ever larger groups. */
static bool page_add(
	const struct provread *r, const struct ranked *ranked, enum family f, struct page *page)
{
	struct record record = read_record(r, ranked->e, f);

	if (page->count == 0 || !is_alike(page->hash, ranked->hash)) {
		page->hash = ranked->hash;
		page->first = page->n;
		page->count = 0;
	}
	page->count++;
	if (page->n < page->max) {
		page->out[page->n++] = record;
	} else if (page->first > 0) {
		page->n = page->first;
		page->next = cursor_at(f, ranked->hash);
		return false;
	} else {
		choose(page, &record);
	}
	return true;
}

static bool page_half(const struct provread *r, enum family f, uint64_t from, struct page *page)
{
	const struct half *h = &r->half[f];
	struct ranked ranked[BUCKET_MAX];

	if (h->buckets == 0 || (r->alive[f] == 0 && !r->graves))
		return true;
	page->count = 0;
	for (uint32_t place = half_place(h, from); place < h->buckets; place++) {
		if (half_live(h, place) == 0 && !r->graves)
			continue;
		const struct bucket *bucket = half_bucket(r->blocks, h, place);
		if (page->buckets++ >= PAGE_BUCKETS && !half_goes_on(h, place)) {
			page->next = cursor_at(f, half_from(h, place));
			return false;
		}
		uint32_t n = rank_shown(r, bucket, f, from, ranked);
		for (uint32_t i = 0; i < n; i++)
			if (!page_add(r, &ranked[i], f, page))
				return false;
	}
	return true;
}

size_t provread_page(
	const struct provread *r, uint32_t cursor, size_t max, struct record *out, uint32_t *next)
{
	struct page page = {.out = out, .max = max};
	uint64_t from = (uint64_t)cursor << PROVIDER_HASH_REST;

	assert(max > 0);
	for (enum family f = cursor >> PROVIDER_HASH_BITS; f < FAMILIES; f++, from = 0)
		if (!page_half(r, f, from, &page))
			break;
	*next = page.next;
	return page.n;
}
