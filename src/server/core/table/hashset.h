/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * hashset: an administrator's list of hashes, and the filter that a block list and an allow list
 * make.
 *
 * A set stores only the 64-bit hash that the table computes of each hash (struct table_key), with
 * open addressing and at most half full: a million hashes take 16 MB. With that many, the false
 * positive rate is one in 10^13.
 *
 * One thread fills a set. After that it never changes, and any thread may read it.
 */
#ifndef DHT_CORE_TABLE_HASHSET_H
#define DHT_CORE_TABLE_HASHSET_H

#include "core/table/table.h"

struct hashset;

/* NULL when there is no memory. */
struct hashset *hashset_new(void);
void hashset_free(struct hashset *s);

/* Adds a hash of 1 to 64 bytes to the set. Returns 0 or DHT_ENOMEM. */
int hashset_add(struct hashset *s, struct span hash);

/* Returns the number of distinct hashes in the set. s may be NULL, here and below. */
size_t hashset_count(const struct hashset *s);

/* Whether both have the same hashes, or both are NULL. */
bool hashset_equal(const struct hashset *a, const struct hashset *b);

/* A block list and an allow list. The filter borrows both. */
struct hash_filter {
	const struct hashset *blocked; /* NULL: no hash is blocked */
	const struct hashset *allowed; /* NULL: all hashes are allowed */
};

static inline bool hash_filter_is_set(const struct hash_filter *f)
{
	return f->blocked || f->allowed;
}

/* Whether a hash is on the block list, or missing from the allow list. The hash that counts a
 * torrent's completed downloads (wire/tracker.h) is treated like the torrent's own. */
bool hash_filter_blocks(const struct hash_filter *f, const struct table_key *key);

#endif
