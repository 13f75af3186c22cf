/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * leftovers: files in a folder that an earlier list had and the new list lacks, and the partial
 * files of earlier fetches. `dht fetch --list --delete` removes them, unless somebody has changed
 * them.
 */
#ifndef DHT_SHARE_FETCH_LIST_LEFTOVERS_H
#define DHT_SHARE_FETCH_LIST_LEFTOVERS_H

#include "share/update/update.h"

struct leftovers {
	struct update *update; /* the update; update_plan() must have run */
	const char *download;  /* the path of the downloaded list, which is not a leftover */
	bool deletes;          /* --delete was given */
	/* In a dry run nothing is removed, and this gets each name instead. */
	void (*would_delete)(void *arg, const char *path);
	void *arg;
};

/* Whether this entry of a former list is a leftover. That is so if the new list lacks its name, and
 * the folder still has something of the same kind (file, link or empty folder) under that name. */
bool leftovers_has(const struct leftovers *l, const struct sums_entry *e);

/* Removes the leftovers that are unchanged, and the folders that become empty. A leftover that was
 * changed stays; if `warns` is set, a warning says so. */
void leftovers_delete(const struct leftovers *l, bool warns);

/* Removes partial files of earlier fetches, except those that a running fetch is using. If `spent`
 * is set, it removes those that are useless once the folder matches the list. Otherwise it removes
 * the others, which belong to other releases. */
void leftovers_delete_partial(const struct leftovers *l, bool spent);

/* Calls update_plan_space(). With --delete, that may remove the leftovers to make room. */
bool leftovers_plan_space(struct leftovers *l);

/* Prints one line with the leftovers, if there are any. Returns their number. */
size_t leftovers_tell(const struct leftovers *l);

#endif
