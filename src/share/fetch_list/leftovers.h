/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * leftovers: what only the former lists of a folder name, and the partial files of earlier fetches.
 * `dht fetch --list --delete` removes them, unless somebody has changed them.
 */
#ifndef DHT_SHARE_FETCH_LIST_LEFTOVERS_H
#define DHT_SHARE_FETCH_LIST_LEFTOVERS_H

#include "share/update/update.h"

struct leftovers {
	struct update *update; /* it has made its plan */
	const char *download;  /* the path of the list's own download, which is no leftover */
	bool deletes;          /* --delete was given */
	/* In a dry run nothing is removed, and this gets each name instead. */
	void (*would_delete)(void *arg, const char *path);
	void *arg;
};

/* Whether the former entry is not in the list, and something of its kind still has its name. */
bool leftovers_has(const struct leftovers *l, const struct sums_entry *e);

/* Removes the leftovers that are unchanged, and the folders that this empties. warns: of each
 * changed one, which stays. */
void leftovers_delete(const struct leftovers *l, bool warns);

/* Removes the partial files that the finished list makes useless (`spent`), or the others, unless a
 * running fetch has them. */
void leftovers_delete_partial(const struct leftovers *l, bool spent);

/* Calls update_plan_space(). With --delete, that may remove the leftovers to make room. */
bool leftovers_plan_space(struct leftovers *l);

/* Prints one line with the leftovers, if there are any. Returns their number. */
size_t leftovers_tell(const struct leftovers *l);

#endif
