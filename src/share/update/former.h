/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * former: the old files in a folder, and the former lists: the lists of earlier fetches into that
 * folder.
 *
 * This module decides what dht may remove. That is only its own temporary files, and the entries of
 * a former list that nobody has changed since. Paths are relative to the folder.
 */
#ifndef DHT_SHARE_UPDATE_FORMER_H
#define DHT_SHARE_UPDATE_FORMER_H

#include "list/sums.h"
#include "share/fetch/fetcher.h"

/* The caller sets fetcher and folder, and zeros the rest. */
struct former {
	struct fetcher *fetcher;
	struct dest_folder *folder; /* where the old files are */
	struct sums sums;           /* what dht has written there; a name may repeat */
	uint8_t *verdicts;          /* for each entry, whether it is unchanged */
	size_t deleted;             /* names that this fetch has removed */
};

/* Adds the entries of the list in the open file fd. An invalid list adds none, and sets *error. */
void former_add(struct former *f, int fd, const char *source, struct fault *error);
void former_fini(struct former *f);

/* Returns the most private access that any entry of this name has. */
enum sums_access former_access(const struct sums *sums, const char *name);

/* Whether a former list has such a file. sha256: NULL for any contents. */
bool former_has_file(
	const struct former *f, const char *name, uint64_t size, const uint8_t *sha256);

/* Whether this file or link is still as a former list describes it. The result is cached, and
 * is_fresh bypasses the cache. Set it before a removal, because hours may have passed since the
 * last check. */
bool former_is_unchanged(struct former *f, const char *path, bool is_fresh);

/* Whether the path is named as dht names its partial and staged files. If so, sets sha256. */
bool former_is_partial(const char *path, uint8_t sha256[static 32]);

/* Whether a partial file is there, and no fetch is writing it. */
bool former_is_stale(const struct former *f, const char *path);

/* Whether dht may remove this file, link or whole folder. */
bool former_may_clear(struct former *f, const char *path);

/* Removes the file, link or whole folder. Returns 0 or an errno; ENOTEMPTY or ENOTDIR if dht may
 * not remove it. */
int former_clear(struct former *f, const char *path);

#endif
