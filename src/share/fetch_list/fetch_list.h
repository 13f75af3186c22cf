/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * fetch_list: the command `dht fetch --list`.
 *
 *     fetch/list_file.h  gets the list
 *     saved_lists.h      reads the folder's former lists
 *     update/update.h    makes the folder match the list
 *     leftovers.h        removes what only the former lists have
 *     saved_lists.h      saves the list
 *     summary.h          prints the result
 */
#ifndef DHT_SHARE_FETCH_LIST_FETCH_LIST_H
#define DHT_SHARE_FETCH_LIST_FETCH_LIST_H

#include "share/update/update.h"

struct fetch_list_conf {
	const char *list;             /* the list's path, or "-" for standard input */
	const struct dht_hash *hash;  /* fetch the list by this hash instead; or NULL */
	const struct origin_url *url; /* fallback URL for the list with that hash; or NULL */
	const char *folder;
	struct fetcher_conf fetch;
	enum update_in_place in_place;
	bool deletes; /* remove what only the folder's former lists name */
	bool is_dry;  /* change nothing, and print the differences */
};

/* Fetches the list's files, and prints the result. Returns the exit status. */
int fetch_list_run(struct session *s, const struct fetch_list_conf *conf);

#endif
