/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * links: makes and removes the hard links by which releases share their files.
 *
 * That changes a file's ctime, so the hash cache would forget it, and each release would read all
 * unchanged files again. A hash that the cache has just before is therefore kept for the new ctime.
 * The same holds for a change of the mode. dht share sees links for itself; before a new mode, the
 * one of the working folder gets a vouch for a large file.
 */
#ifndef DHT_SHARE_FOLLOW_LINKS_H
#define DHT_SHARE_FOLLOW_LINKS_H

#include "list/user_cache.h"
#include "share/follow/modes.h"

/* Initialize it with zeros. */
struct links {
	struct user_cache cache;
	bool is_unheard;
	dev_t device;         /* of the last file, */
	struct volume volume; /* and its volume */
	void *counts;         /* for links_count() */
};

/* A release's folder, opened, and its list. */
struct links_folder {
	int fd;
	const struct sums *sums;
	bool is_current;
	/* For the folder that gets the links; or NULL. If the hash cache says that a small linked
	 * file has the hash of its entry, the file's new stamp is written at the entry's index. */
	struct stamp *verified;
};

/* Links each file of `to` that `from` has too, under any name, with the same mode. No file gets two
 * names in `to`, and none is taken that another user could change. A file with an added
 * execute bit is taken only from the current release, because a list since then may have changed
 * that bit. has[i] says that entry i needs no download, and is updated. A link that cannot be made
 * is left out. */
void links_make(struct links *l, struct links_folder from, struct links_folder to, bool *has);

/* As unlinkat(), for a file or link with the stat *st. Returns 0 or an errno. */
int links_remove(struct links *l, int folder, const char *name, const struct stat *st);

/* As modes_set(). */
int links_set_mode(struct links *l, const struct modes *m, const struct sums_entry *e, int folder,
	const char *name, const struct stat *st);

/* Returns how often it has been called for this file, this time included. */
nlink_t links_count(struct links *l, const struct stat *st);

/* Saves the cache. */
void links_fini(struct links *l);

#endif
