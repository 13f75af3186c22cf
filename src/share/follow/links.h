/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * links: makes and removes the hard links by which releases share their files.
 *
 * That changes a file's ctime, so the hash cache would forget it, and each release would read all
 * unchanged files again. A hash that the cache has just before is therefore kept for the new ctime,
 * and vouched for to the dht share of the working folder.
 */
#ifndef DHT_SHARE_FOLLOW_LINKS_H
#define DHT_SHARE_FOLLOW_LINKS_H

#include "list/sums.h"
#include "list/user_cache.h"

/* Initialize it with zeros. */
struct links {
	struct user_cache cache;
	bool is_unheard;
};

/* The widest mode for a file or folder. */
static inline mode_t links_mode(enum sums_access access)
{
	return access == SUMS_PUBLIC ? 0777 : access == SUMS_GROUP ? 0770 : 0700;
}

/* Links each file of the list `wanted` into the folder `to`, if the folder `from` has it by its
 * list `had`, under any name, with the same mode. has[i] says that entry i is there, and is
 * updated. A link that cannot be made is left out. */
void links_make(struct links *l, const char *from, const struct sums *had, const char *to,
	const struct sums *wanted, bool *has);

/* As unlink(). Returns 0 or an errno. */
int links_remove(struct links *l, const char *path);

/* Saves the cache. */
void links_fini(struct links *l);

#endif
