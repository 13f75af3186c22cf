/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * user_cache: the user's hash cache (folder/hash_cache.h), for a command that runs once.
 *
 * A file is identified by its stamp. In three cases a write may leave the stamp unchanged: within
 * one tick of the kernel's clock, through a memory mapping that is still open, and on a file system
 * with coarse or fixed timestamps. The hashes of such files are not cached.
 *
 * The cache is only an aid, so its errors are ignored.
 */
#ifndef DHT_LIST_USER_CACHE_H
#define DHT_LIST_USER_CACHE_H

#include "folder/hash_cache.h"

/* For a smaller file, reading it again is faster than waiting for a clock tick or saving the
 * cache. */
#define USER_CACHE_MIN (1 << 20)

#define USER_CACHE_LISTED UINT64_MAX /* the selection of the files that a fetched list names */

/* Initialize it with zeros. The cache file is opened on demand. */
struct user_cache {
	bool is_distrusted; /* the caller may set this: lookups fail, but new hashes are stored */
	bool is_open;
	bool has_news;   /* the notes have to be saved */
	uint32_t folder; /* from hash_cache_folder(), or 0 */
	size_t lookups;
	struct hash_cache cache;
	struct user_cache_note {
		struct stamp stamp;
		uint8_t sha256[32];
		uint16_t group;
	} *notes;
	size_t count, capacity;
};

struct user_cache_key {
	struct stamp stamp;
	struct volume volume; /* from beneath_volume() */
	uint64_t size;
	bool may_find, may_keep;
	bool is_going; /* the caller may set this: a lookup marks the file as deleted */
};

/* Returns the key of an open file, whose fstat() is st. Call it before reading the file. If the
 * file has just changed, this sleeps until the clock's next tick. */
struct user_cache_key user_cache_key(int fd, const struct stat *st);

/* Like user_cache_key() for a file on a local disk, but without a system call. It cannot detect a
 * writer that has the file mapped. So the caller may store a hash under this key only if it knows
 * that a write would have changed the mtime. */
struct user_cache_key user_cache_quick_key(const struct stat *st, struct volume volume);

/* Sleeps until a write would give a file a later timestamp than t. Returns false if t is in the
 * future. */
bool user_cache_settle(const struct timespec *t);

/* Returns the stamp of a file that has just been written. It first sleeps until the clock's next
 * tick, so that any further write changes the stamp. Returns zeros if that cannot be ensured, or if
 * the file is too small for the cache. */
struct stamp user_cache_stamp(const struct stat *st);

/* Like user_cache_stamp(), but for a small file, and without sleeping. It sets the file's mtime
 * back by a nanosecond, so that even a write in the same tick of the clock changes the stamp. *st
 * is the file's stat, and is updated. */
struct stamp user_cache_seal(int fd, struct stat *st);

/* Says that all files of this folder, and no others, will be looked up or recorded. The cache
 * can then forget those that were deleted. selection is as for hash_cache_folder(). */
void user_cache_cover(struct user_cache *c, const char *folder, uint64_t selection);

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
