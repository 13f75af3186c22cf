/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/table/provset.h"

#include <assert.h>
#include <string.h>

#include "base/err.h"
#include "core/table/bucket_split.h"

/* Marks a block handle as pointing to a struct head, by a size code that no real block has. The
 * other bits locate the struct in the pool of 64-byte blocks. */
#define HEAD_MARK (UINT32_C(5) << POOL_REF_BITS)

#define DIRECTORY_MIN 4 /* entries */

/* A full bucket is rebalanced with a neighbour that has at most this many providers. So adding
 * providers in the order of their hashes leaves buckets three quarters full, not half full. */
#define SHARE_MAX(room) ((room) * 9 / 16)

/*
 * A cached count of the providers that have expired, but are neither withdrawn nor removed yet. It
 * is valid from the tick dead_from until before dead_until. So a set of 50,000 that is read all the
 * time is recounted at most ten times a second.
 */
struct dead {
	uint32_t all, leechers;
};

struct head {
	struct stretch *dir;
	uint32_t buckets;
	uint32_t places; /* capacity of dir */
	uint32_t count;
	uint32_t leechers; /* sum of the leecher counts of all buckets */
	struct dead dead;
	uint32_t dead_from, dead_until;
};

static_assert(sizeof(struct head) <= BLOCK_MIN, "the header must fit the smallest block");

static bool is_head(uint32_t half)
{
	return half >> POOL_REF_BITS == HEAD_MARK >> POOL_REF_BITS;
}

static uint32_t head_block(uint32_t half)
{
	return (half & BLOCK_REF_MASK) | UINT32_C(1) << POOL_REF_BITS;
}

static struct head *head_at(const struct blocks *b, uint32_t half)
{
	return blocks_at(b, head_block(half));
}

static size_t dir_bytes(uint32_t places)
{
	return sizeof(struct stretch) * places;
}

/* Binary search: returns the index of the directory entry whose range contains the hash. */
static uint32_t find_stretch(const struct stretch *dir, uint32_t n, uint64_t hash)
{
	uint32_t at = 0;

	while (n > 1) {
		uint32_t half = n / 2;
		at += dir[at + half].from <= hash ? half : 0;
		n -= half;
	}
	return at;
}

uint32_t half_place(const struct half *h, uint64_t hash)
{
	return h->dir ? find_stretch(h->dir, h->buckets, hash) : 0;
}

static struct bucket *bucket_in(const struct blocks *b, uint32_t block)
{
	return blocks_at(b, block);
}

/* Copies a changed bucket's counts to its directory entry. */
static void note_bucket(struct stretch *stretch, const struct bucket *bucket)
{
	stretch->live = bucket->live;
	stretch->leechers = bucket->leechers;
}

static uint32_t half_count(const struct blocks *b, uint32_t half)
{
	if (!half)
		return 0;
	return is_head(half) ? head_at(b, half)->count : bucket_in(b, half)->count;
}

uint32_t provset_count(const struct blocks *b, const struct provset *s)
{
	return half_count(b, s->half[FAMILY_V4]) + half_count(b, s->half[FAMILY_V6]);
}

struct half provset_half(const struct blocks *b, const struct provset *s, enum family f)
{
	uint32_t half = s->half[f];

	if (!half)
		return (struct half){};
	if (!is_head(half))
		return (struct half){.block = blocks_at(b, half),
			.buckets = 1,
			.room = bucket_room(blocks_size(half), f)};
	const struct head *head = head_at(b, half);
	return (struct half){.dir = head->dir,
		.buckets = head->buckets,
		.room = bucket_room(BLOCK_MAX, f),
		.leechers = head->leechers,
		.dead_leechers = head->dead.leechers};
}

void provset_prefetch(const struct blocks *b, const struct provset *s, enum provset_depth depth)
{
	for (enum family f = 0; f < FAMILIES; f++) {
		uint32_t half = s->half[f];
		if (half && depth == PROVSET_HALVES)
			blocks_prefetch(b, is_head(half) ? head_block(half) : half);
		if (!is_head(half) || depth != PROVSET_DIRECTORIES)
			continue;
		/* This covers all of a small directory, and the start of the binary search in a
		 * large one. */
		const struct head *head = head_at(b, half);
		__builtin_prefetch(head->dir);
		__builtin_prefetch(head->dir + head->buckets / 2);
		__builtin_prefetch(head->dir + head->buckets - 1);
	}
}

static struct packed *find_in_bucket(
	const struct bucket *bucket, enum family f, const struct ip *ip, uint16_t port)
{
	uint32_t n = bucket->count, len = family_ip_len(f);
	const uint8_t *bytes = ip->b + 16 - len;

	for (uint32_t i = 0; i < n; i++) {
		struct packed *e = bucket_at(bucket, f, i);
		if (load_be32(e->ip) == load_be32(bytes) && e->port == port &&
			memcmp(e->ip, bytes, len) == 0)
			return e;
	}
	return NULL;
}

bool provset_find(const struct blocks *b, const struct provset *s, const struct ip *ip,
	uint16_t port, struct provpos *out)
{
	enum family f = family_of(ip);
	uint32_t half = s->half[f];

	if (!half)
		return false;
	out->stretch = NULL;
	if (is_head(half)) {
		const struct head *head = head_at(b, half);
		uint64_t hash = provider_hash64(ip, port);
		out->stretch = &head->dir[find_stretch(head->dir, head->buckets, hash)];
		half = out->stretch->block;
		blocks_prefetch(b, half);
	}
	out->family = f;
	out->bucket = blocks_at(b, half);
	out->element = find_in_bucket(out->bucket, f, ip, port);
	return out->element != NULL;
}

/* Allocates a bucket without providers. */
static int make_bucket(struct blocks *b, uint32_t bytes, uint32_t *block)
{
	int err = blocks_alloc(b, bytes, block);

	if (!err)
		*bucket_in(b, *block) = (struct bucket){.earliest = EXPIRY_NONE};
	return err;
}

/* Moves the single bucket *half to a block of another size. Its providers must fit. */
static int resize_block(struct blocks *b, uint32_t *half, uint32_t bytes)
{
	uint32_t was = *half, used = bytes < blocks_size(was) ? bytes : blocks_size(was);
	int err = blocks_alloc(b, bytes, half);

	if (err)
		return err;
	memcpy(blocks_at(b, *half), blocks_at(b, was), used);
	blocks_free(b, was);
	return 0;
}

/* Replaces the single full bucket *half with a directory (struct head) whose only entry is that
 * bucket. */
static int make_head(struct blocks *b, uint32_t *half)
{
	uint32_t handle;
	int err = blocks_alloc(b, sizeof(struct head), &handle);

	if (err)
		return err;
	struct stretch *dir = blocks_calloc(b, dir_bytes(DIRECTORY_MIN), &err);
	if (!dir) {
		blocks_free(b, handle);
		return err;
	}
	dir[0].block = *half;
	note_bucket(&dir[0], bucket_in(b, *half));
	*half = HEAD_MARK | (handle & BLOCK_REF_MASK);
	*head_at(b, *half) = (struct head){.dir = dir,
		.buckets = 1,
		.places = DIRECTORY_MIN,
		.count = bucket_in(b, dir[0].block)->count,
		.leechers = dir[0].leechers};
	return 0;
}

/* Gives the directory another size. Its buckets must fit. */
static int resize_directory(struct blocks *b, struct head *head, uint32_t places)
{
	int err;
	struct stretch *dir = blocks_calloc(b, dir_bytes(places), &err);

	if (!dir)
		return err;
	memcpy(dir, head->dir, dir_bytes(head->buckets));
	blocks_cfree(b, head->dir, dir_bytes(head->places));
	head->dir = dir;
	head->places = places;
	return 0;
}

/* Redistributes the providers in `hand` over the buckets number `place` and place + 1. The second
 * one gets those whose hash is at least `from`. */
static void deal(struct blocks *b, struct head *head, enum family f, uint32_t place, uint64_t from,
	const struct hand *hand)
{
	struct stretch *low = &head->dir[place], *high = low + 1;

	hand_deal(hand, bucket_in(b, low->block), bucket_in(b, high->block), f, from);
	high->from = from;
	note_bucket(low, bucket_in(b, low->block));
	note_bucket(high, bucket_in(b, high->block));
}

/* Rebalances the buckets number `place` and place + 1, of which one is full. Returns false if the
 * other has too little free space to make that worthwhile. */
static bool share(struct blocks *b, struct head *head, enum family f, uint32_t place)
{
	const struct bucket *low = blocks_at(b, head->dir[place].block);
	const struct bucket *high = blocks_at(b, head->dir[place + 1].block);
	uint32_t room = bucket_room(BLOCK_MAX, f);
	struct hand hand = {};

	if (low->count + high->count > room + SHARE_MAX(room))
		return false;
	hand_pick_up(&hand, low, f);
	hand_pick_up(&hand, high, f);
	uint64_t from = hand_cut(&hand);
	uint32_t below = hand_count_below(&hand, from);
	if (below == 0 || below >= room || hand.n - below >= room)
		return false;
	deal(b, head, f, place, from, &hand);
	return true;
}

/* Inserts an empty bucket after bucket number `place`, for provider hashes from `from` on. */
static int insert_bucket(struct blocks *b, struct head *head, uint32_t place, uint64_t from)
{
	uint32_t block, places = head->places + head->places / 2;
	int err = head->buckets < PROVSET_BUCKETS_MAX ? 0 : DHT_EFULL;

	if (!err && head->buckets == head->places)
		err = resize_directory(b, head, places);
	if (!err)
		err = make_bucket(b, BLOCK_MAX, &block);
	if (err)
		return err;
	struct stretch *at = &head->dir[place + 1];
	memmove(at + 1, at, dir_bytes(head->buckets - place - 1));
	*at = (struct stretch){.from = from, .block = block};
	head->buckets++;
	return 0;
}

/* Splits the full bucket number `place` in two, to make space for a provider with this hash. */
static int split(struct blocks *b, struct head *head, enum family f, uint32_t place, uint64_t hash)
{
	struct hand hand = {};

	hand_pick_up(&hand, blocks_at(b, head->dir[place].block), f);
	uint64_t from = hand_cut(&hand);
	if (from == 0 && hash == hand.hash[0])
		return DHT_EFULL;
	if (from == 0) /* all have one hash: the new provider gets its own bucket */
		from = cut_between(hash, hand.hash[0]);
	int err = insert_bucket(b, head, place, from);
	if (err)
		return err;
	deal(b, head, f, place, from, &hand);
	return 0;
}

/* Finds the bucket for a new provider with this hash, and rebalances or splits it if it is full.
 * Sets *at to the bucket. */
static int room_in_directory(
	struct blocks *b, struct head *head, enum family f, uint64_t hash, struct provpos *at)
{
	uint32_t place = find_stretch(head->dir, head->buckets, hash);
	int err = 0;

	if (bucket_in(b, head->dir[place].block)->count == bucket_room(BLOCK_MAX, f)) {
		if (!(place > 0 && share(b, head, f, place - 1)) &&
			!(place + 1 < head->buckets && share(b, head, f, place)))
			err = split(b, head, f, place, hash);
		place = find_stretch(head->dir, head->buckets, hash);
	}
	at->stretch = &head->dir[place];
	at->bucket = bucket_in(b, at->stretch->block);
	return err;
}

/* Finds or makes space for p among the set's providers of its address family, and sets *at to the
 * bucket. *half may grow from nothing to one bucket, and from that to a directory of buckets. */
static int room_for(struct blocks *b, uint32_t *half, enum family f, const struct element *p,
	struct provpos *at)
{
	int err = 0;

	if (!*half) {
		err = make_bucket(b, sizeof(struct bucket) + packed_size(f), half);
		if (err)
			return err;
	}
	if (!is_head(*half)) {
		at->bucket = blocks_at(b, *half);
		if (at->bucket->count < bucket_room(blocks_size(*half), f))
			return 0;
		if (blocks_size(*half) == BLOCK_MAX)
			err = make_head(b, half);
		else
			err = resize_block(b, half, blocks_size(*half) * 2);
		at->bucket = err || is_head(*half) ? NULL : blocks_at(b, *half);
	}
	if (err || !is_head(*half))
		return err;
	return room_in_directory(b, head_at(b, *half), f, provider_hash64(&p->ip, p->port), at);
}

int provset_add(struct blocks *b, struct provset *s, const struct element *p)
{
	enum family f = family_of(&p->ip);
	struct provpos at = {};
	int err = room_for(b, &s->half[f], f, p, &at);

	if (err)
		return err;
	bucket_push(at.bucket, f, p);
	if (at.stretch)
		note_bucket(at.stretch, at.bucket);
	if (is_head(s->half[f])) {
		struct head *head = head_at(b, s->half[f]);
		head->count++;
		head->leechers += version_is_leecher(p->version) &&
		                  !version_is_withdrawal(p->version);
		if (p->expiry < head->dead_until)
			head->dead_until = p->expiry;
	}
	if (p->expiry < s->earliest)
		s->earliest = p->expiry;
	s->live[f] += !version_is_withdrawal(p->version);
	return 0;
}

/* Call this when a provider's expiry changes. Invalidates the cached count of expired providers
 * (head->dead), or shortens its validity. */
static void note_expiry(struct head *head, uint32_t was, uint32_t will_be)
{
	if (was < head->dead_until)
		head->dead_until = 0;
	if (will_be < head->dead_until)
		head->dead_until = will_be;
}

void provset_update(
	struct blocks *b, struct provset *s, const struct provpos *pos, const struct element *p)
{
	enum family f = pos->family;
	int more = !version_is_withdrawal(p->version) - packed_announced(pos->element);
	int leechers = -packed_leecher(pos->element);

	if (is_head(s->half[f]))
		note_expiry(head_at(b, s->half[f]), pos->element->expiry, p->expiry);
	element_put(pos->element, f, p);
	s->live[f] += (uint32_t)more;
	pos->bucket->live = (uint8_t)(pos->bucket->live + more);
	leechers += packed_leecher(pos->element);
	pos->bucket->leechers = (uint8_t)(pos->bucket->leechers + leechers);
	if (pos->stretch) {
		note_bucket(pos->stretch, pos->bucket);
		head_at(b, s->half[f])->leechers += (uint32_t)leechers;
	}
	if (p->expiry < pos->bucket->earliest)
		pos->bucket->earliest = p->expiry;
	if (p->expiry < s->earliest)
		s->earliest = p->expiry;
}

/* Removes or changes the expired providers of one bucket, as the callback r->take() decides.
 * Returns false if the callback stopped early. */
static bool reap_bucket(
	struct bucket *bucket, enum family f, struct reaper *r, uint32_t *live, uint32_t *gone)
{
	uint32_t n = bucket->count, i = 0, earliest = EXPIRY_NONE;
	uint8_t is_live = 0, leechers = 0;
	bool all = true;

	while (i < n) {
		struct packed *e = bucket_at(bucket, f, i);
		struct element p = element_get(e, f);
		enum reaped reaped = p.expiry <= r->now && all ? r->take(r, &p) : REAPED_STOP;
		if (reaped == REAPED_GONE) {
			memmove(e, bucket_at(bucket, f, --n), packed_size(f));
			(*gone)++;
			continue;
		}
		if (reaped == REAPED_CHANGED)
			element_put(e, f, &p);
		else if (p.expiry <= r->now)
			all = false;
		is_live += packed_announced(e);
		leechers += packed_leecher(e);
		if (p.expiry < earliest)
			earliest = p.expiry;
		i++;
	}
	*live -= bucket->live - is_live;
	*bucket = (struct bucket){(uint8_t)n, is_live, leechers, earliest};
	return all;
}

/* Merges the bucket at `from` into the one at `into`, if one is empty or together they fill at most
 * three quarters. The slack keeps the next few providers from splitting it again. */
static bool unite(struct blocks *b, struct head *head, enum family f, uint32_t into, uint32_t from)
{
	struct bucket *low = blocks_at(b, head->dir[into].block);
	const struct bucket *high = blocks_at(b, head->dir[from].block);
	uint32_t n = high->count, all = low->count + n;

	if (all > bucket_room(BLOCK_MAX, f) * 3 / 4 && n != 0 && n != all)
		return false;
	for (uint32_t i = 0; i < n; i++) {
		struct element p = element_get(bucket_at(high, f, i), f);
		bucket_push(low, f, &p);
	}
	note_bucket(&head->dir[into], low);
	blocks_free(b, head->dir[from].block);
	return true;
}

/* Called after providers were removed: merges buckets, and shrinks the directory when most of it is
 * not needed. When there is no memory for a smaller one, the larger one stays until next time. */
static void compact_directory(struct blocks *b, struct head *head, enum family f)
{
	uint32_t last = 0;

	for (uint32_t place = 1; place < head->buckets; place++)
		if (!unite(b, head, f, last, place))
			head->dir[++last] = head->dir[place];
	head->buckets = last + 1;
	if (head->buckets > 1 && head->buckets < head->places / 4)
		(void)resize_directory(b, head, head->places / 2);
}

static void free_directory(struct blocks *b, uint32_t half)
{
	const struct head *head = head_at(b, half);

	blocks_cfree(b, head->dir, dir_bytes(head->places));
}

static void free_head(struct blocks *b, uint32_t half)
{
	free_directory(b, half);
	blocks_free(b, head_block(half));
}

/* Call this after providers were removed. Shrinks the storage of one address family to the smallest
 * form that holds the rest: a directory, one bucket, or nothing. */
static void compact_half(struct blocks *b, uint32_t *half, enum family f)
{
	if (is_head(*half)) {
		struct head *head = head_at(b, *half);
		compact_directory(b, head, f);
		if (head->buckets > 1)
			return;
		uint32_t first = head->dir[0].block;
		free_head(b, *half);
		*half = first;
	}
	uint32_t n = bucket_in(b, *half)->count;
	uint32_t bytes = (uint32_t)sizeof(struct bucket) + n * packed_size(f);
	if (n == 0) {
		blocks_free(b, *half);
		*half = 0;
	} else if (bytes <= blocks_size(*half) / 2) {
		(void)resize_block(b, half, bytes);
	}
}

/* Removes or changes the expired providers of one address family. Lowers *earliest to the first
 * expiry of those that stay. */
static bool reap_half(
	struct blocks *b, struct provset *s, enum family f, struct reaper *r, uint32_t *earliest)
{
	struct half h = provset_half(b, s, f);
	struct head *head = h.dir ? head_at(b, s->half[f]) : NULL;
	uint32_t gone = 0, leechers = 0;
	bool all = true;

	for (uint32_t i = 0; i < h.buckets; i++) {
		struct bucket *bucket = (struct bucket *)(uintptr_t)half_bucket(b, &h, i);
		if (bucket->earliest <= r->now && all)
			all = reap_bucket(bucket, f, r, &s->live[f], &gone);
		if (head)
			note_bucket(&head->dir[i], bucket);
		leechers += bucket->leechers;
		if (bucket->earliest < *earliest)
			*earliest = bucket->earliest;
	}
	if (head) {
		head->count -= gone;
		head->leechers = leechers;
		head->dead_until = 0;
	}
	if (gone)
		compact_half(b, &s->half[f], f);
	return all;
}

bool provset_reap(struct blocks *b, struct provset *s, struct reaper *r)
{
	uint32_t earliest = EXPIRY_NONE;
	bool all = true;

	for (enum family f = 0; f < FAMILIES; f++)
		all = reap_half(b, s, f, r, &earliest) && all;
	s->earliest = earliest;
	return all;
}

static void tidy_head(struct blocks *b, uint32_t *half)
{
	uint32_t block = head_block(*half);

	blocks_move(b, &block);
	*half = HEAD_MARK | (block & BLOCK_REF_MASK);
	struct head *head = head_at(b, *half);
	for (uint32_t i = 0; i < head->buckets; i++)
		blocks_move(b, &head->dir[i].block);
}

void provset_tidy(struct blocks *b, struct provset *s)
{
	for (enum family f = 0; f < FAMILIES; f++) {
		if (is_head(s->half[f]))
			tidy_head(b, &s->half[f]);
		else if (s->half[f])
			blocks_move(b, &s->half[f]);
	}
}

struct element provset_only(const struct blocks *b, const struct provset *s)
{
	enum family f = s->half[FAMILY_V4] ? FAMILY_V4 : FAMILY_V6;
	const struct bucket *bucket = blocks_at(b, s->half[f]);

	assert(provset_count(b, s) == 1);
	return element_get(bucket_at(bucket, f, 0), f);
}

void provset_free(struct blocks *b, struct provset *s)
{
	for (enum family f = 0; f < FAMILIES; f++) {
		uint32_t half = s->half[f];
		struct half h = provset_half(b, s, f);
		if (!is_head(half)) {
			blocks_free(b, half);
			continue;
		}
		for (uint32_t i = 0; i < h.buckets; i++)
			blocks_free(b, h.dir[i].block);
		free_head(b, half);
	}
	*s = (struct provset){.earliest = EXPIRY_NONE};
}

void provset_free_index(struct blocks *b, const struct provset *s)
{
	for (enum family f = 0; f < FAMILIES; f++)
		if (is_head(s->half[f]))
			free_directory(b, s->half[f]);
}

/* Counts in *dead the providers of a bucket that have expired but are not withdrawn. Lowers *until
 * to the next expiry. */
static void count_dead(const struct bucket *bucket, enum family f, uint32_t now, struct dead *dead,
	uint32_t *until)
{
	if (bucket->earliest > now) {
		if (bucket->earliest < *until)
			*until = bucket->earliest;
		return;
	}
	for (uint32_t i = 0; i < bucket->count; i++) {
		const struct packed *e = bucket_at(bucket, f, i);
		uint32_t expiry = e->expiry;
		if (expiry <= now) {
			dead->all += packed_announced(e);
			dead->leechers += packed_leecher(e);
		} else if (expiry < *until) {
			*until = expiry;
		}
	}
}

uint32_t provset_alive(const struct blocks *b, const struct provset *s, enum family f, uint32_t now)
{
	if (s->earliest > now || !s->half[f])
		return s->live[f];
	struct half h = provset_half(b, s, f);
	struct head *head = h.dir ? head_at(b, s->half[f]) : NULL;
	struct dead dead = {};
	uint32_t until = EXPIRY_NONE;

	if (head && now >= head->dead_from && now < head->dead_until)
		return s->live[f] - head->dead.all;
	for (uint32_t i = 0; i < h.buckets; i++)
		if (half_live(&h, i))
			count_dead(half_bucket(b, &h, i), f, now, &dead, &until);
	if (head) {
		head->dead = dead;
		head->dead_from = now;
		head->dead_until = until;
	}
	return s->live[f] - dead.all;
}
