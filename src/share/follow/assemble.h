/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * assemble: makes the folder of a release in a store (store.h), and deletes old ones. Both change
 * the working folder and take long, so they run as jobs (job.h), and may be killed at any point.
 *
 * A new folder begins as hard links to the files that the kept releases have too. `dht fetch
 * --list` then verifies those, and gets the rest. It never changes a linked file, and replaces one
 * that is wrong. What an overtaken release has got so far is taken over.
 */
#ifndef DHT_SHARE_FOLLOW_ASSEMBLE_H
#define DHT_SHARE_FOLLOW_ASSEMBLE_H

#include "share/follow/store.h"

#define ASSEMBLE_OPTIONS_MAX 300

/* Makes the release whole. options: for dht fetch, with absolute paths; NULL ends them. Returns 0,
 * or the exit status of the error in f. */
int assemble_release(
	const struct store *s, const struct record *r, const char *const *options, struct fault *f);

/* Looks for a file of a whole release that is missing, has another size, or was written since the
 * release was verified. It reads none. Returns 0, or the exit status of the error that names it. */
int assemble_check(const struct store *s, const struct store_name *name, struct fault *f);

/* Replaces such files, and leaves those that others have added. As assemble_release(). */
int assemble_repair(const struct store *s, const struct store_name *name,
	const char *const *options, struct fault *f);

/* Deletes all but the current release and the latest others, `keep` in all. Only the names of a
 * release's list, and what dht fetch has left, are deleted. Returns as above. */
int assemble_clean(const struct store *s, size_t keep, struct fault *f);

#endif
