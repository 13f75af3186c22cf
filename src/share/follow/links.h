/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * links: makes and removes the hard links by which releases share their files.
 *
 * That changes a file's ctime, so the hash cache would forget it, and each release would read all
 * unchanged files again. So if the cache has the file's hash just before the change, this module
 * stores the hash again under the new ctime. It does the same when it changes a mode.
 *
 * dht share recognizes a new hard link by itself, but would hash a file again after a change of its
 * mode. So before the mode of a large file changes, this module sends the hash to the dht share
 * that shares the working folder (struct agent_mode).
 */
#ifndef DHT_SHARE_FOLLOW_LINKS_H
#define DHT_SHARE_FOLLOW_LINKS_H

#include "list/user_cache.h"
#include "share/follow/modes.h"

/* Initialize it with zeros. */
struct links {
	struct user_cache cache;
	bool is_unheard;
	dev_t device;         /* of the last file */
	struct volume volume; /* of that device */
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

/* For each file in the list of `to`, makes a hard link to a file of `from` with the same contents
 * and mode, whatever its name. It never links one file under two names in `to`, and never links a
 * file that another user could change. If somebody has added an execute bit to a file, the file is
 * linked only from the current release, because a later list may have changed that bit. has[i] says
 * that entry i needs no download, and is updated. A link that cannot be made is skipped, and so
 * is a file below a mount point. */
void links_make(struct links *l, struct links_folder from, struct links_folder to, bool *has);

/* Removes the file or symbolic link `name`, whose stat is *st, from the open folder. Returns 0 or
 * an errno. */
int links_remove(struct links *l, int folder, const char *name, const struct stat *st);

/* Gives `name` in the open folder the permissions that the entry e calls for. Returns 0 or an
 * errno, which is ESTALE if `name` is no longer the file with the stat *st. */
int links_set_mode(struct links *l, const struct modes *m, const struct sums_entry *e, int folder,
	const char *name, const struct stat *st);

/* Counts the hard links that the caller has seen of a file. Returns how often it has been called
 * for this inode, including this call. */
nlink_t links_count(struct links *l, const struct stat *st);

/* Saves the cache. */
void links_fini(struct links *l);

#endif
