/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * disk: the contents of a simulated disk, as an ordered map from short keys to values. It is
 * changed in atomic batches.
 *
 * Pairs are immutable, and shared between maps. So a copy of an old state costs only an array of
 * pointers.
 */
#ifndef DHT_TESTS_SIM_DISK_H
#define DHT_TESTS_SIM_DISK_H

#include "base/addr.h"
#include "base/rng.h"
#include "core/keep/flusher.h"
#include "wire/hash.h"

struct pair;

struct disk {
	struct pair **pairs; /* sorted by key */
	size_t count, capacity;
	/* it has all records that the table had at this time, or newer versions */
	uint64_t whole_us;
	uint64_t clock_us; /* when the file's clock record was written */
	uint32_t boot;     /* the boot in which it was written */
	bool harmed;       /* disk_harm() may have damaged it; copies inherit this */
};

/* Writes a batch. */
void disk_apply(struct disk *d, const struct checkpoint_batch *b);

/* Replaces everything by one value of up to DISK_ONE_MAX bytes. disk_one() returns it as it was
 * written, or nothing (len 0) when it was damaged. */
#define DISK_ONE_MAX 65000
void disk_put_one(struct disk *d, struct span bytes);
struct span disk_one(const struct disk *d);

/* Gives `to` the state of `from`. */
void disk_copy(struct disk *to, const struct disk *from);

/* Empties the map and frees its memory. */
void disk_clear(struct disk *d);

/* Corrupts the disk: removes pairs, truncates values and flips bits. */
void disk_harm(struct disk *d, struct rng *rng);

/* The value of a key; empty when there is none. */
struct span disk_get(const struct disk *d, struct span key);

/* The index of the first pair whose key is not less than this one; d->count if there is none. */
size_t disk_find(const struct disk *d, struct span key);

/* The key and the value of pair i < count. */
struct span disk_key(const struct disk *d, size_t i);
struct span disk_value(const struct disk *d, size_t i);

/* Whether there is a record or a tombstone of a provider of a hash. */
bool disk_has(const struct disk *d, const struct hash *hash, const struct addr *provider);

#endif
