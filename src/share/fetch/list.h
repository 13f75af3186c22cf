/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * list: `dht fetch --list`. Fills a folder with everything that a list (tools/dht/sums.h) names.
 *
 *     the list ─▶ skip what is already right ─▶ small files (small_files.h) ─▶ large ones
 * (fetch_file.h) ─▶ copies of identical files ─▶ folders and links ─▶ one sync ─▶ SHA256SUMS
 *
 * All machines fetch the large files in the same order, so that they form a line for each file
 * (line/rules.h). Each machine starts the small files at a different point of the list, so that
 * they soon get them from each other.
 */
#ifndef DHT_SHARE_FETCH_LIST_H
#define DHT_SHARE_FETCH_LIST_H

#include "share/peers/neighbours.h"

struct dht_hash;
struct origin_url;
struct session;

struct list_conf {
	const char *list;             /* the list's path, or "-" for standard input */
	const struct dht_hash *hash;  /* fetch the list by this hash instead; or NULL */
	const struct origin_url *url; /* fallback URL for the list with that hash; or NULL */
	const char *folder;
	const struct neighbours *near;
	uint64_t wait_ms; /* see wait.h */
	uint64_t rate;    /* bytes per second; 0: no limit */
};

/* Fetches the list's files, and prints the result. Returns the exit status. */
int list_fetch(struct session *s, const struct list_conf *conf);

#endif
