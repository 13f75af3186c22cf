/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * hash_cache: keeps the hashes of files over a restart, so that unchanged files need not be
 * read again.
 *
 * The cache is a file of records sorted by stamp, each with a checksum. All stamps here come from
 * stamp_to_save(). The file is only ever replaced as a whole. If it is corrupt, or belongs to
 * another user, it counts as empty. The records of dht 0.6.0 and before match no file.
 *
 * Several processes may share one cache, and each preserves the records of the others. Records that
 * nobody has used for 30 days are dropped, and so are those of a file that has a new ctime.
 */
#ifndef DHT_FOLDER_HASH_CACHE_H
#define DHT_FOLDER_HASH_CACHE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "folder/beneath.h"

/* A file's stamp and hash, for hash_cache_save(). The hash is borrowed. */
struct hash_cache_item {
	struct stamp stamp;
	const uint8_t *sha256;
};

struct hash_cache {
	char *path;           /* NULL: there is no cache */
	int fd;               /* -1: there is no file yet */
	size_t count;         /* the number of records in the file */
	struct stamp *starts; /* the stamp of the first record in each block */
};

/* Opens the cache file if it exists. path may be NULL. Returns false when out of memory. */
bool hash_cache_init(struct hash_cache *c, const char *path);
void hash_cache_fini(struct hash_cache *c);

enum hash_cache_found {
	HASH_CACHE_MISSING,
	HASH_CACHE_FRESH,
	HASH_CACHE_AGING, /* it was last saved before today, and expires unless it is saved again */
};

/* Looks up the hash of the file with this stamp. */
enum hash_cache_found hash_cache_find(
	const struct hash_cache *c, const struct stamp *stamp, uint8_t sha256[static 32]);

/* Replaces the cache file with a merge of these items and its present records. Sorts items. Returns
 * 0 or an errno, which is EWOULDBLOCK while another process is saving. */
int hash_cache_save(struct hash_cache *c, struct hash_cache_item *items, size_t count);

#endif
