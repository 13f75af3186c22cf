/* SPDX-License-Identifier: BSD-2-Clause */
/* summary: what `dht fetch --list` prints at its end. Both functions return the exit status. */
#ifndef DHT_SHARE_FETCH_LIST_SUMMARY_H
#define DHT_SHARE_FETCH_LIST_SUMMARY_H

#include "share/fetch_list/saved_lists.h"

/* Prints what the update has done, and what is missing. */
int summary_of_update(const struct update *u, const struct leftovers *l);

/* Prints how the folder differs from the list. */
int summary_of_dry_run(
	struct update *u, const struct leftovers *l, const struct saved_lists *saved);

#endif
