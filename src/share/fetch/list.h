/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * list: `dht fetch --list`. Makes a folder what a list (list/sums.h) says.
 *
 *     list_own.c     gets the list, and reads the folder's former lists
 *     list_plan.c    compares each entry with the folder
 *     list_space.c   compares the total with the free space
 *     list_reuse.c   copies the missing files that this machine has
 *     list_load.c    downloads the others
 *     list_stage.c   keeps what has arrived, and then gives it its names
 *     list_check.c   checks the files before that, and the names afterwards
 *     list_former.c  removes what only former releases had
 *     list_own.c     saves the list
 *
 * Each file arrives in a hidden folder, a stage (folder/hidden.h). An update is a fetch that
 * replaces something, or goes into a folder with another list. It changes no name until all files
 * are staged. Any other fetch names each file as it arrives, and so does an update in place.
 *
 * The folder may belong to another user, who may change it at any time. So all work goes through
 * the descriptor of the folder (dest.h), and only files that the fetch has made are written to.
 *
 * All machines fetch the large files in the same order, so that they form a line for each file
 * (line/rules.h). Each machine starts the small files at a different point of the list, so that
 * they soon get them from each other.
 */
#ifndef DHT_SHARE_FETCH_LIST_H
#define DHT_SHARE_FETCH_LIST_H

#include <sys/stat.h>

#include "share/peers/neighbours.h"

struct dht_hash;
struct origin_url;
struct session;

enum list_in_place {
	LIST_IN_PLACE_AUTO, /* if the new files fit only in place of the old ones */
	LIST_IN_PLACE_NEVER,
	LIST_IN_PLACE_ALWAYS,
};

struct list_conf {
	const char *list;             /* the list's path, or "-" for standard input */
	const struct dht_hash *hash;  /* fetch the list by this hash instead; or NULL */
	const struct origin_url *url; /* fallback URL for the list with that hash; or NULL */
	const char *folder;
	const struct neighbours *near;
	uint64_t wait_ms;     /* see wait.h */
	uint64_t rate;        /* bytes per second; 0: no limit */
	uint32_t connections; /* as in struct fetch */
	enum list_in_place in_place;
	bool deletes;  /* remove what only the folder's former lists name */
	bool is_dry;   /* change nothing, and print the differences */
	bool verifies; /* do not believe the hash cache */

	/* For dht follow, which keeps the list and sets the modes itself. */
	const int *list_fd; /* only copy the list with that hash into this file; or NULL */
	bool is_bare; /* print nothing, save no list, change no mode; a missing file is an error */
	bool is_closed; /* only dht share can enter the folder, so it may read private files too */
};

/* Fetches the list's files, and prints the result. Returns the exit status. */
int list_fetch(struct session *s, const struct list_conf *conf);

/* Returns the bytes of an open file that are known to stay in use if it is deleted: all of them if
 * another program has it open, or else those that it shares with snapshots or reflinks. */
uint64_t list_bytes_held(int fd, const struct stat *st);

#endif
