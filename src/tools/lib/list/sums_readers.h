/* SPDX-License-Identifier: BSD-2-Clause */
/* sums_readers: the users who may read a file with a list's hashes. A hash is enough to fetch its
 * file, so these are only the users who may read all files of the list. */
#ifndef DHT_LIST_SUMS_READERS_H
#define DHT_LIST_SUMS_READERS_H

#include <sys/types.h>

#include "list/sums.h"

struct sums_readers {
	mode_t mode; /* with which to create the list: 0666 if all users may read all files */
	/* What the files and folders that are closed to others have in common. */
	uid_t uid; /* -1: they have several owners */
	gid_t gid; /* -1: no group may read all of them */
	ssize_t acl_len;
	char acl[4096];
};

/* Looks at the list's files below the open folder, and at the folders on the way. with_top: at that
 * folder too, because the list is kept outside. is_public: NULL, or for each entry whether the
 * caller has just seen that all users may read its file. */
void sums_readers_find(struct sums_readers *r, const struct sums *s, int folder, bool with_top,
	const bool *is_public);

/* Closes an open list to all others, and gives it to these readers if that is allowed. */
void sums_readers_apply(const struct sums_readers *r, int fd);

#endif
