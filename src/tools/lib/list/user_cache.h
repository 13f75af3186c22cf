/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * user_cache: the user's hash cache (folder/hash_cache.h), for a command that runs once.
 *
 * A file is known by its stamp. A stamp proves nothing if a write may leave it as it is: within one
 * tick of the kernel's clock, through a mapping that is still open, or on a file system with coarse
 * or fixed times. Such files are not kept.
 *
 * The cache is only an aid, so its errors are ignored.
 */
#ifndef DHT_LIST_USER_CACHE_H
#define DHT_LIST_USER_CACHE_H

#include "folder/hash_cache.h"

/* A smaller file is quicker to read than to wait a tick for, or to save the cache for. */
#define USER_CACHE_MIN (1 << 20)

/* Initialize it with zeros. The cache file is opened on demand. */
struct user_cache {
	bool is_distrusted; /* the caller may set this: nothing is found, but hashes are kept */
	bool is_open;
	size_t lookups;
	struct hash_cache cache;
	struct user_cache_note {
		struct stamp stamp;
		uint8_t sha256[32];
	} * notes;
	size_t count, capacity;
};

struct user_cache_key {
	struct stamp stamp;
	struct volume volume; /* from beneath_volume() */
	uint64_t size;
	bool may_find, may_keep;
};

/* Returns the key of an open file, whose fstat() is st. Call it before reading the file. If the
 * file has just changed, this sleeps until the clock's next tick. */
struct user_cache_key user_cache_key(int fd, const struct stat *st);

/* The same without a system call, for a file on a local disk. It does not see an open mapping. To
 * keep a hash with it, the caller has to know that a write would have changed the mtime. */
struct user_cache_key user_cache_quick_key(const struct stat *st, struct volume volume);

/* Sleeps until a write would give a file a later timestamp than t. Returns false if t is in the
 * future. */
bool user_cache_settle(const struct timespec *t);

/* Returns the stamp of a file that has just been written, once a further write would change it.
 * Returns zeros if it would not, or if the file is too small for the cache. */
struct stamp user_cache_stamp(const struct stat *st);

/* The same without a wait, for a small file: sets its mtime back by a nanosecond, so that even a
 * write in this tick of the clock changes the stamp. *st is the file's stat, and is brought up to
 * date. */
struct stamp user_cache_seal(int fd, struct stat *st);

/* Looks up a file's hash. Returns false if the cache does not have it. */
bool user_cache_find(
	struct user_cache *c, const struct user_cache_key *key, uint8_t sha256[static 32]);

/* Records a file's hash. The caller has made sure that the file did not change while it was read.
 */
void user_cache_keep(
	struct user_cache *c, const struct user_cache_key *key, const uint8_t sha256[static 32]);

/* Saves what was recorded, and frees the cache. */
void user_cache_fini(struct user_cache *c);

#endif
