/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * arrivals: the paths of the small files that a fetch of a release has just written. With these,
 * dht share can send the files to the next machine of the line before its scan of the shared
 * folders has found them.
 *
 * Any local program may name a path. So a file is opened only if it has the hash that was asked
 * for, or the stamp that a fetch has vouched for. The caller does the locking.
 */
#ifndef DHT_SHARE_UPLOAD_ARRIVALS_H
#define DHT_SHARE_UPLOAD_ARRIVALS_H

#include <sys/stat.h>

#include "folder/beneath.h"
#include "share/line/rules.h"

#define ARRIVALS_MAX 8192 /* when full, a new entry replaces the oldest */

struct arrivals;
struct folders;

struct arrival {
	uint8_t sha256[32];
	size_t top;         /* the index of a shared folder */
	char *path;         /* relative to that folder */
	struct stamp stamp; /* zeros: nobody has vouched for the file */
};

/* Records a copy. *a may be NULL at first. Without memory nothing is recorded. */
void arrivals_add(struct arrivals **a, const struct arrival *one);

/* Finds a file by its hash. out->path must have room for PATH_MAX bytes. This function and
 * arrivals_free() accept NULL for `a`. */
bool arrivals_find(struct arrivals *a, const uint8_t sha256[static 32], struct arrival *out);
void arrivals_free(struct arrivals *a);

/* Opens the file, and returns its descriptor. Returns -1 if the file has LINE_FILE_MIN bytes or
 * more, or does not have the recorded hash. */
int arrivals_open(struct folders *folders, const struct arrival *one, struct stat *st);

/* Whether this open file has been deleted, and had the name of a downloaded list (PART_LIST). */
bool arrivals_is_deleted_list(int fd);

#endif
