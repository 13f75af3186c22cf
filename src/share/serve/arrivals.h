/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * arrivals: where the latest small files of a release are, so that the next machine of the line can
 * have them before the shared folders have found them.
 *
 * Any local program may name a path. So a file is opened only if it has the hash that was asked
 * for, or the stamp that a fetch has vouched for. The caller does the locking.
 */
#ifndef DHT_SHARE_SERVE_ARRIVALS_H
#define DHT_SHARE_SERVE_ARRIVALS_H

#include <sys/stat.h>

#include "folder/beneath.h"
#include "share/line/rules.h"

#define ARRIVALS_MAX 8192 /* a further one replaces the oldest */

struct arrivals;
struct folders;

struct arrival {
	uint8_t sha256[32];
	size_t top;         /* the index of a shared folder */
	char *path;         /* below that */
	struct stamp stamp; /* zeros: nobody has vouched for the file */
};

/* Records a copy. *a may be NULL at first. Without memory nothing is recorded. */
void arrivals_add(struct arrivals **a, const struct arrival *one);

/* out->path has room for PATH_MAX bytes. a may be NULL for both. */
bool arrivals_find(struct arrivals *a, const uint8_t sha256[static 32], struct arrival *out);
void arrivals_free(struct arrivals *a);

/* Returns a descriptor, or -1 unless the file has less than LINE_FILE_MIN bytes, and its hash. */
int arrivals_open(struct folders *folders, const struct arrival *one, struct stat *st);

#endif
