/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * hashset: a set of hashes that takes little memory, for millions of them.
 *
 * Each hash has a slot: a number from 1 on that stays the same until the hash is removed, and may
 * then be given to another. All entries are as wide as the longest hash that was ever added, so a
 * SHA-256 takes 44 bytes, and 4 to 8 more to be found. Memory is freed only with the whole set.
 * A set holds at most HASHSET_MAX hashes.
 */
#ifndef DHT_CLIENT_HASHSET_H
#define DHT_CLIENT_HASHSET_H

#include <stddef.h>
#include <stdint.h>

#include "base/keyed.h"
#include "client/dht.h"

#define HASHSET_MAX ((UINT32_C(1) << 30) - 1)

struct hashset_entry {
	uint32_t chain; /* the next slot in its bucket, or the next free one; 0: none */
	uint32_t next;  /* next, status and flags are the caller's to use; 0 at first */
	uint8_t status;
	uint8_t flags;
	uint8_t len; /* 0: the slot is free */
	uint8_t bytes[];
};

struct hashset {
	uint8_t key[KEYED_KEY_LEN];
	void *entries;
	size_t stride; /* bytes of one entry */
	uint32_t *buckets;
	uint32_t capacity; /* number of entries, and of buckets; 0, or a power of two */
	uint32_t end;      /* no slot from this one on was ever used */
	uint32_t free;     /* the first free slot below end; 0: none */
	uint32_t count;
};

/* key: random bytes for the hash function, as an attacker may choose the hashes. Allocates
 * nothing. */
void hashset_init(struct hashset *s, const uint8_t key[static KEYED_KEY_LEN]);
void hashset_fini(struct hashset *s);

/* The slot of the hash; 0 when it is not in the set. */
uint32_t hashset_find(const struct hashset *s, const struct dht_hash *h);

/* Adds the hash if it is missing, and returns its slot. Returns 0 when out of memory. */
uint32_t hashset_insert(struct hashset *s, const struct dht_hash *h);

void hashset_remove(struct hashset *s, uint32_t slot);

/* The entry of a slot from 1 to end - 1; valid until the next hashset_insert(). */
static inline struct hashset_entry *hashset_at(const struct hashset *s, uint32_t slot)
{
	return (void *)((uint8_t *)s->entries + slot * s->stride);
}

#endif
