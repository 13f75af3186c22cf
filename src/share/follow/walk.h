/* SPDX-License-Identifier: BSD-2-Clause */
/* walk: visits all that is in a folder, by descriptors. It follows no link, whatever other users
 * rename meanwhile. */
#ifndef DHT_SHARE_FOLLOW_WALK_H
#define DHT_SHARE_FOLLOW_WALK_H

#include <stdbool.h>
#include <sys/stat.h>

struct walk_entry {
	int folder; /* it has this name in this open folder */
	const char *name;
	const char *path; /* below the top; "" for that itself */
	struct stat st;
};

struct walk {
	/* Called for each entry; for a folder, after its contents. */
	void (*visit)(void *arg, const struct walk_entry *e);
	/* Whether to look into a folder. NULL: into all but mount points. */
	bool (*enters)(void *arg, const struct walk_entry *e);
	void *arg;
	/* Whether a regular file needs no visit, which saves its stat(). May be NULL. */
	bool (*skips)(void *arg, const char *path);
	const _Atomic(bool) *stops; /* once it is set, the walk ends with ECANCELED; or NULL */
};

/* Visits the folder with this name, and all below it. Returns 0, or the first errno. */
int walk_folder(const struct walk *w, int above, const char *name);

#endif
