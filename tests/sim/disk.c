/* SPDX-License-Identifier: BSD-2-Clause */
#include "disk.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "wire/saved.h"

/* A key and, after it, its value. */
struct pair {
	uint32_t users; /* reference count */
	uint16_t key_len, value_len;
	uint8_t bytes[];
};

static struct pair *pair_new(struct span key, struct span value)
{
	struct pair *p = malloc(sizeof(*p) + key.len + value.len);

	assert(p);
	*p = (struct pair){
		.users = 1, .key_len = (uint16_t)key.len, .value_len = (uint16_t)value.len};
	memcpy(p->bytes, key.p, key.len);
	memcpy(p->bytes + key.len, value.p, value.len);
	return p;
}

static void pair_drop(struct pair *p)
{
	if (--p->users == 0)
		free(p);
}

static struct span key_of(const struct pair *p)
{
	return (struct span){.p = p->bytes, .len = p->key_len};
}

static struct span value_of(const struct pair *p)
{
	return (struct span){.p = p->bytes + p->key_len, .len = p->value_len};
}

static int compare(struct span a, struct span b)
{
	int order = memcmp(a.p, b.p, a.len < b.len ? a.len : b.len);

	if (order == 0 && a.len != b.len)
		return a.len < b.len ? -1 : 1;
	return order;
}

/* Binary search: the index of the first pair whose key is not less than this one. */
static size_t find(const struct disk *d, struct span key, bool *there)
{
	size_t low = 0, high = d->count;

	while (low < high) {
		size_t mid = low + (high - low) / 2;
		if (compare(key_of(d->pairs[mid]), key) < 0)
			low = mid + 1;
		else
			high = mid;
	}
	*there = low < d->count && compare(key_of(d->pairs[low]), key) == 0;
	return low;
}

static void reserve(struct disk *d, size_t count)
{
	if (count <= d->capacity)
		return;
	d->capacity = count < 64 ? 64 : 2 * count;
	d->pairs = realloc(d->pairs, d->capacity * sizeof(struct pair *));
	assert(d->pairs);
}

static void take_out(struct disk *d, size_t at)
{
	pair_drop(d->pairs[at]);
	d->count--;
	memmove(d->pairs + at, d->pairs + at + 1, (d->count - at) * sizeof(struct pair *));
}

static void put_in(struct disk *d, size_t at, struct pair *p)
{
	reserve(d, d->count + 1);
	memmove(d->pairs + at + 1, d->pairs + at, (d->count - at) * sizeof(struct pair *));
	d->pairs[at] = p;
	d->count++;
}

static void apply(struct disk *d, const struct checkpoint_op *op)
{
	struct span key = {.p = op->key, .len = op->key_len};
	bool there;
	size_t at = find(d, key, &there);

	if (op->value.len == 0) {
		if (there)
			take_out(d, at);
		return;
	}
	if (there) {
		pair_drop(d->pairs[at]);
		d->pairs[at] = pair_new(key, op->value);
	} else {
		put_in(d, at, pair_new(key, op->value));
	}
}

void disk_apply(struct disk *d, const struct checkpoint_batch *b)
{
	for (size_t i = 0; i < b->count; i++)
		apply(d, &b->ops[i]);
}

void disk_clear(struct disk *d)
{
	for (size_t i = 0; i < d->count; i++)
		pair_drop(d->pairs[i]);
	free(d->pairs);
	*d = (struct disk){};
}

void disk_copy(struct disk *to, const struct disk *from)
{
	disk_clear(to);
	reserve(to, from->count);
	for (size_t i = 0; i < from->count; i++) {
		to->pairs[i] = from->pairs[i];
		to->pairs[i]->users++;
	}
	to->count = from->count;
	to->whole_us = from->whole_us;
	to->clock_us = from->clock_us;
	to->boot = from->boot;
	to->harmed = from->harmed;
}

static uint64_t sum_of(struct span bytes)
{
	uint64_t sum = bytes.len;

	for (size_t i = 0; i < bytes.len; i++)
		sum = rng_mix(sum ^ bytes.p[i]);
	return sum;
}

/* The key is a checksum of the value. */
void disk_put_one(struct disk *d, struct span bytes)
{
	uint8_t key[8];

	assert(bytes.len <= DISK_ONE_MAX);
	store_be64(key, sum_of(bytes));
	disk_clear(d);
	put_in(d, 0, pair_new((struct span){key, sizeof(key)}, bytes));
}

struct span disk_one(const struct disk *d)
{
	if (d->count == 0)
		return (struct span){};
	struct span bytes = value_of(d->pairs[0]);
	return load_be64(d->pairs[0]->bytes) == sum_of(bytes) ? bytes : (struct span){};
}

/* Corrupts one pair. It works on a copy, because other maps may share the pair. */
static void harm_one(struct disk *d, size_t at, struct rng *rng)
{
	struct pair *old = d->pairs[at];
	struct span value = value_of(old);
	uint8_t what = (uint8_t)rng_below(rng, 3);

	if (what == 0) {
		take_out(d, at);
		return;
	}
	if (what == 1)
		value.len = rng_below(rng, (uint32_t)value.len + 1);
	struct pair *p = pair_new(key_of(old), value);
	if (what == 2 && value.len)
		p->bytes[p->key_len + rng_below(rng, (uint32_t)value.len)] ^=
			(uint8_t)(1u << rng_below(rng, 8));
	pair_drop(old);
	d->pairs[at] = p;
}

void disk_harm(struct disk *d, struct rng *rng)
{
	uint32_t times = 1 + rng_below(rng, 8);

	d->harmed = true;
	while (times-- > 0 && d->count)
		harm_one(d, rng_below(rng, (uint32_t)d->count), rng);
}

struct span disk_get(const struct disk *d, struct span key)
{
	bool there;
	size_t at = find(d, key, &there);

	return there ? value_of(d->pairs[at]) : (struct span){};
}

size_t disk_find(const struct disk *d, struct span key)
{
	bool there;

	return find(d, key, &there);
}

struct span disk_key(const struct disk *d, size_t i)
{
	return key_of(d->pairs[i]);
}

struct span disk_value(const struct disk *d, size_t i)
{
	return value_of(d->pairs[i]);
}

static bool page_has(const struct pair *p, const struct hash *hash, const struct addr *provider)
{
	struct saved_reader page;
	struct span found;
	struct record r;

	if (saved_open(&page, value_of(p)) != 0)
		return false;
	while (saved_next(&page, &found, &r))
		if (found.len == hash->len && memcmp(found.p, hash->b, found.len) == 0 &&
			ip_equal(&r.ip, &provider->ip) && r.port == provider->port)
			return true;
	return false;
}

/* Searches the journal first, from its newest page, and then the partition's snapshot. The
 * journal's keys sort last, in the order in which they were written. */
bool disk_has(const struct disk *d, const struct hash *hash, const struct addr *provider)
{
	uint8_t key[3] = {CHECKPOINT_SNAPSHOT};
	bool there;

	for (size_t i = d->count; i > 0 && d->pairs[i - 1]->bytes[0] == CHECKPOINT_JOURNAL; i--)
		if (page_has(d->pairs[i - 1], hash, provider))
			return true;
	store_be16(key + 1, (uint16_t)table_key_of(hash_span(hash)).partition);
	size_t at = find(d, (struct span){.p = key, .len = sizeof(key)}, &there);
	for (; at < d->count && d->pairs[at]->key_len >= sizeof(key) &&
		memcmp(d->pairs[at]->bytes, key, sizeof(key)) == 0;
		at++)
		if (page_has(d->pairs[at], hash, provider))
			return true;
	return false;
}
