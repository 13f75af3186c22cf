/* SPDX-License-Identifier: BSD-2-Clause */
/* walk: visits all that is in a folder, by descriptors. It follows no link, whatever other users
 * rename meanwhile. It neither visits nor enters a mount point, because dht must not touch a file
 * system that is mounted inside a release. */
#ifndef DHT_SHARE_FOLLOW_WALK_H
#define DHT_SHARE_FOLLOW_WALK_H

#include <sys/stat.h>

struct walk_entry {
	int folder; /* the open folder that contains it */
	const char *name;
	const char *path; /* relative to the walk's top folder; "" for the top itself */
	struct stat st;
	/* Whether the kernel reports mount points, as Linux 5.8 and later do. If this is not set,
	 * the entry may be at or below a bind mount of the same file system. */
	bool knows_mounts;
};

struct walk {
	/* Called for each entry; for a folder, after its contents. May be NULL. */
	void (*visit)(void *arg, const struct walk_entry *e);
	/* Whether to look into a folder. NULL: into all. */
	bool (*enters)(void *arg, const struct walk_entry *e);
	void *arg;
	/* Whether a regular file needs no visit, which saves its stat(). May be NULL. */
	bool (*skips)(void *arg, const char *path);
	const _Atomic(bool) *stops; /* once it is set, the walk ends with ECANCELED; or NULL */
	/* Called in place of visit() for a mount point, which can be a file too. Its server is not
	 * asked, so the entry's stat may be stale, or zeros. May be NULL. */
	void (*meets_mount)(void *arg, const struct walk_entry *e);
	bool enters_mounted_top; /* the folder where the walk begins does not count as a mount */
};

/* Visits the folder with this name, and all below it. Returns 0, or the first errno. */
int walk_folder(const struct walk *w, int above, const char *name);

/* Whether two open folders are known to be on different mounts. */
bool walk_is_other_mount(int folder, int other);

#endif
