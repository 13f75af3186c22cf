/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * arrivals: where the latest small files of a release are, so that the next machine of the line can
 * have them before the shared folders have found them.
 *
 * Any local program may name a path. So a file is opened only if it has the hash that was asked
 * for. The caller does the locking.
 */
#ifndef DHT_SHARE_SERVE_ARRIVALS_H
#define DHT_SHARE_SERVE_ARRIVALS_H

#include <limits.h>
#include <sys/stat.h>

#include "share/line/rules.h"

#define ARRIVALS_MAX 1024 /* a further one replaces the oldest */

struct arrivals;
struct folders;

/* Records that the file is at `path` below the shared folder with the index `top`. *a may be NULL
 * at first. Without memory nothing is recorded. */
void arrivals_add(
	struct arrivals **a, const uint8_t sha256[static 32], size_t top, const char *path);

/* a may be NULL for both. */
bool arrivals_find(const struct arrivals *a, const uint8_t sha256[static 32], size_t *top,
	char path[static PATH_MAX]);
void arrivals_free(struct arrivals *a);

/* Returns a descriptor, or -1 unless the file has less than LINE_FILE_MIN bytes, and this hash. */
int arrivals_open(struct folders *folders, size_t top, const char *path,
	const uint8_t sha256[static 32], struct stat *st);

#endif
