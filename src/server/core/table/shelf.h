/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * shelf: the entries of one partition for one class of hash lengths.
 *
 *     index                    chunks: 512-byte blocks      the last one: as small as will do
 *     tags  | . a . f 3 . |    ┌───┬───┬───┬───┬───┐        ┌───┬───┐
 *     pos   | . 4 . 0 6 . |    │ 0 │ 1 │ 2 │ 3 │ 4 │        │ 5 │ 6 │
 *                              └───┴───┴───┴───┴───┘        └───┴───┘
 *
 * Entries stand without gaps: the last one takes the place of one that is removed. The index is a
 * hash table with linear probing. Each slot has an entry's position (2 bytes) and a tag (1 byte:
 * free, deleted, or some bits of the hash). The index is at most 4/5 full, and grows by a quarter.
 * It can have any size, because the slot is the hash scaled to the size, not a remainder. The index
 * and the handles of the chunks are one malloc, which exists as long as there is an entry.
 *
 * Anybody can choose hashes that all come to one partition, so a shelf may become very large. An
 * index with more than SLOTS_NARROW slots has positions of 4 bytes, and beside each the bits of the
 * hash from which its slot is computed. So it grows without reading the entries, going through the
 * old and the new index from the first slot to the last. For a million entries this takes some
 * milliseconds, during which the partition is locked. A shelf with SHELF_MAX entries refuses more
 * with DHT_EFULL, as if a limit of the configuration were reached.
 *
 * Each chunk's earliest expiry (a lower bound) stands beside its handle. So a sweep reads 8 bytes
 * for some ten entries, and touches only chunks that may have expired ones.
 *
 * The index's hash is keyed with a secret of the process, so nobody outside can aim at one slot. It
 * is a folded multiply (Wang Yi's wyhash) of the key with secret words.
 */
#ifndef DHT_CORE_TABLE_SHELF_H
#define DHT_CORE_TABLE_SHELF_H

#include <stdatomic.h>
#include <stdint.h>

#include "base/bytes.h"
#include "core/table/blocks.h"
#include "core/table/bucket.h"
#include "core/table/provset.h"

#define SHELF_TYPES 3
#define SHELF_BITS  28
/* the most entries in one shelf; that many would take at least 11 GB */
#define SHELF_MAX  ((UINT32_C(1) << SHELF_BITS) - 1)
#define SHELF_NONE UINT32_MAX

/* The largest index with 2-byte positions. 4/5 of its slots may be in use, which is 65534. */
#define SLOTS_NARROW 81918

/* A hash, and either its one IPv4 provider or its provider set. */
struct [[gnu::packed]] entry {
	uint8_t key_len : 7;
	uint8_t is_set : 1;
	/* The expiry of the single provider, which is stored from here on as a struct packed. For a
	 * set: the earliest expiry in it. */
	uint32_t expiry;
	uint32_t half[FAMILIES];
	uint64_t live_v4 : 24, live_v6 : 24;
	uint8_t key[]; /* 20, 32 or 64 bytes, filled up with zeros */
};

/* What all shelves of a table share. */
struct stock {
	struct blocks blocks;
	uint64_t secret[10];
};

struct shelf_type {
	uint8_t key_size;
	uint8_t entry_size;
	uint8_t per_chunk;
	uint32_t per_chunk_inverse; /* 2^INVERSE_BITS / per_chunk, rounded up */
};

#define INVERSE_BITS 34

extern const struct shelf_type shelf_types[SHELF_TYPES];

struct chunk {
	uint32_t block;    /* handle */
	uint32_t earliest; /* a lower bound of the expiries in the chunk */
};

struct shelf {
	/* memory and slots are atomic only because shelf_prefetch_slot() reads them without the
	 * lock. */
	_Atomic(uint8_t *) memory; /* positions, tags, chunks; NULL when there are no entries */
	_Atomic(uint32_t) slots;
	uint32_t deleted; /* slots whose tag says 'deleted' */
	uint32_t earliest;
	uint32_t entries : SHELF_BITS;
	uint32_t type : 2;
	bool sets : 1; /* some entries may have sets */
};

/* A hash that is prepared for a lookup in a shelf. It borrows the hash's bytes. */
struct shelf_key {
	const uint8_t *b;
	uint64_t hash;
	uint8_t len;
	uint8_t type;
};

void shelf_init(struct shelf *s, uint8_t type);
struct shelf_key shelf_key_of(const struct stock *st, struct span hash);

/* A lookup's prefetching, in three stages. Each prefetches the memory that the next one reads. The
 * first needs no lock. The others need the partition's lock, which may be released between them.
 * The second returns the entry's probable position, or SHELF_NONE; the third accepts any
 * position. */
void shelf_prefetch_slot(const struct shelf *s, uint64_t hash);
uint32_t shelf_prefetch_chunk(const struct shelf *s, uint64_t hash);
void shelf_prefetch_entry(const struct stock *st, const struct shelf *s, uint32_t pos);

/* Prefetches what a sweep reads first. Needs no lock. */
void shelf_prefetch_chunks(const struct shelf *s);

/* The position of key's entry, or SHELF_NONE. */
uint32_t shelf_find(const struct stock *st, const struct shelf *s, const struct shelf_key *key);

/* Adds an entry with this key and no providers, and sets *pos. The key must not be in the shelf
 * yet. expected: how many entries the shelf will soon have, to preallocate for them; 0: not known.
 * Returns 0, DHT_EFULL or DHT_ENOMEM. */
int shelf_add(struct stock *st, struct shelf *s, const struct shelf_key *key, uint32_t expected,
	uint32_t *pos);

/* Removes the entry at pos. The last entry takes its place. */
void shelf_remove(struct stock *st, struct shelf *s, uint32_t pos);

struct entry *shelf_entry(const struct stock *st, const struct shelf *s, uint32_t pos);

/* Sets the expiry of e, the entry at pos. Also lowers the earliest expiry of its chunk and of the
 * shelf if needed. */
void shelf_set_expiry(struct shelf *s, uint32_t pos, struct entry *e, uint32_t expiry);

struct chunk *shelf_chunks(const struct shelf *s);
uint32_t shelf_chunk_count(const struct shelf *s);

/* The number of the chunk with the entry at pos: pos / per_chunk without a division, exact for
 * every pos. */
static inline uint32_t shelf_chunk_of(const struct shelf_type *type, uint32_t pos)
{
	return (uint32_t)((uint64_t)pos * type->per_chunk_inverse >> INVERSE_BITS);
}

/* Compacts fragmented pools (pool_move()) by moving the blocks of up to max entries, from position
 * `from` on, and of their sets. Returns false if more entries follow. */
bool shelf_tidy(struct stock *st, struct shelf *s, uint32_t from, uint32_t max);

/* Moves all entries from `from` to `to`, which need not be initialized. `from` is empty then. */
void shelf_take(struct shelf *to, struct shelf *from);

/* Frees only the shelf's index, which came from malloc. Use it when the pools that hold the entries
 * are about to be freed as a whole. */
void shelf_free_index(struct stock *st, struct shelf *s);

/* Frees the shelf's index and entries, but not the provider sets that the entries point to. */
void shelf_fini(struct stock *st, struct shelf *s);

static inline struct packed *entry_packed(const struct entry *e)
{
	return (struct packed *)((uintptr_t)e + offsetof(struct entry, expiry));
}

static inline struct element entry_provider(const struct entry *e)
{
	return element_get(entry_packed(e), FAMILY_V4);
}

/* Stores a single IPv4 provider in the entry. The caller must then call shelf_set_expiry(). */
static inline void entry_put_provider(struct entry *e, const struct element *p)
{
	e->is_set = false;
	element_put(entry_packed(e), FAMILY_V4, p);
}

static inline struct provset entry_set(const struct entry *e)
{
	return (struct provset){
		.half = {e->half[FAMILY_V4], e->half[FAMILY_V6]},
		.live = {(uint32_t)e->live_v4, (uint32_t)e->live_v6},
		.earliest = e->expiry,
	};
}

/* Stores a provider set in the entry. The caller must then call shelf_set_expiry(). */
static inline void entry_put_set(struct entry *e, const struct provset *s)
{
	e->is_set = true;
	e->half[FAMILY_V4] = s->half[FAMILY_V4];
	e->half[FAMILY_V6] = s->half[FAMILY_V6];
	e->live_v4 = s->live[FAMILY_V4] & 0xffffff;
	e->live_v6 = s->live[FAMILY_V6] & 0xffffff;
}

#endif
