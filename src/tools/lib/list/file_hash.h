/* SPDX-License-Identifier: BSD-2-Clause */
/* file_hash: the SHA-256 of one file on this machine, and copies that are verified by it. All
 * functions return 0 or an errno. */
#ifndef DHT_LIST_FILE_HASH_H
#define DHT_LIST_FILE_HASH_H

#include "list/user_cache.h"

/* Called while a file is read. */
struct file_reading {
	void (*show)(void *arg, uint64_t done, uint64_t total); /* may be NULL */
	void *arg;
};

/* Hashes an open file with the stat *st, or takes its hash from the cache. Also sets *stamp to the
 * file's stamp, but only if any later write is sure to change that stamp. stamp may be NULL. If
 * cache is NULL, st and stamp are not used. */
int file_hash(struct user_cache *cache, int fd, const struct stat *st,
	const struct file_reading *reading, uint8_t sha256[static 32], struct stamp *stamp);

/* Makes the file `to` a copy of `from`: a reflink if the file system can do that. The error is
 * ESTALE if `from` cannot be read or has not this hash. After an error, `to` is empty. `to` must be
 * open for reading and writing. */
int file_copy(
	int from, int to, const uint8_t sha256[static 32], const struct file_reading *reading);

int file_write(int fd, const void *data, size_t len);

#endif
