/* SPDX-License-Identifier: BSD-2-Clause */
#include "client/hashset.h"

#include <stdlib.h>
#include <string.h>

#define CAPACITY_FIRST 64

void hashset_init(struct hashset *s, const uint8_t key[static KEYED_KEY_LEN])
{
	*s = (struct hashset){.end = 1};
	memcpy(s->key, key, sizeof(s->key));
}

void hashset_fini(struct hashset *s)
{
	free(s->entries);
	free(s->buckets);
}

static uint32_t *bucket_of(const struct hashset *s, const uint8_t *bytes, size_t len)
{
	return &s->buckets[keyed_hash64(s->key, bytes, len) & (s->capacity - 1)];
}

static uint32_t find_from(const struct hashset *s, uint32_t slot, const struct dht_hash *h)
{
	while (slot != 0) {
		const struct hashset_entry *e = hashset_at(s, slot);
		if (e->len == h->len && memcmp(e->bytes, h->bytes, h->len) == 0)
			break;
		slot = e->chain;
	}
	return slot;
}

uint32_t hashset_find(const struct hashset *s, const struct dht_hash *h)
{
	return s->count > 0 ? find_from(s, *bucket_of(s, h->bytes, h->len), h) : 0;
}

/* Doubles the capacity of a set that has no free slot. */
static bool grow(struct hashset *s, size_t stride)
{
	uint32_t capacity = s->capacity ? 2 * s->capacity : CAPACITY_FIRST;
	void *entries = reallocarray(s->entries, capacity, stride);

	if (!entries)
		return false;
	s->entries = entries;
	uint32_t *buckets = calloc(capacity, sizeof(*buckets));
	if (!buckets)
		return false;
	free(s->buckets);
	s->buckets = buckets;
	s->capacity = capacity;
	for (uint32_t slot = 1; slot < s->end; slot++) {
		struct hashset_entry *e = hashset_at(s, slot);
		uint32_t *bucket = bucket_of(s, e->bytes, e->len);
		e->chain = *bucket;
		*bucket = slot;
	}
	return true;
}

/* Makes the entries wide enough for a hash of len bytes. */
static bool widen(struct hashset *s, size_t len)
{
	size_t align = alignof(struct hashset_entry);
	size_t stride = (offsetof(struct hashset_entry, bytes) + len + align - 1) / align * align;

	if (stride <= s->stride)
		return true;
	if (s->capacity == 0 && !grow(s, stride))
		return false;
	uint8_t *entries = reallocarray(s->entries, s->capacity, stride);
	if (!entries)
		return false;
	for (uint32_t slot = s->end - 1; slot > 0; slot--)
		memmove(entries + slot * stride, entries + slot * s->stride, s->stride);
	s->entries = entries;
	s->stride = stride;
	return true;
}

uint32_t hashset_insert(struct hashset *s, const struct dht_hash *h)
{
	if (!widen(s, h->len))
		return 0;
	uint32_t *bucket = bucket_of(s, h->bytes, h->len), slot = find_from(s, *bucket, h);
	if (slot != 0)
		return slot;
	if (s->count + 1 == s->capacity) {
		if (s->count == HASHSET_MAX || !grow(s, s->stride))
			return 0;
		bucket = bucket_of(s, h->bytes, h->len);
	}
	slot = s->free ? s->free : s->end++;
	struct hashset_entry *e = hashset_at(s, slot);
	if (s->free)
		s->free = e->chain;
	*e = (struct hashset_entry){.chain = *bucket, .len = h->len};
	memcpy(e->bytes, h->bytes, h->len);
	*bucket = slot;
	s->count++;
	return slot;
}

void hashset_remove(struct hashset *s, uint32_t slot)
{
	struct hashset_entry *e = hashset_at(s, slot);
	uint32_t *at = bucket_of(s, e->bytes, e->len);

	while (*at != slot)
		at = &hashset_at(s, *at)->chain;
	*at = e->chain;
	*e = (struct hashset_entry){.chain = s->free};
	s->free = slot;
	s->count--;
}
