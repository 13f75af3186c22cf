/* SPDX-License-Identifier: BSD-2-Clause */
/* sums_readers: works out who may read a saved list. Anybody who knows a file's hash can fetch that
 * file. So a list may be readable only for the users who may read all of its files. */
#ifndef DHT_LIST_SUMS_READERS_H
#define DHT_LIST_SUMS_READERS_H

#include <sys/types.h>

#include "list/sums.h"

struct sums_readers {
	mode_t mode; /* with which to create the list: 0666 if all users may read all files */
	/* The owner, group and ACL that all private files and folders of the list have in
	 * common. */
	uid_t uid; /* -1: they have several owners */
	gid_t gid; /* -1: no group may read all of them */
	ssize_t acl_len;
	char acl[4096];
};

/* Who may read the file, or enter the folder, that has this st_mode. */
enum sums_access sums_access_of(mode_t mode);

/* Fills in r from the permissions of the list's files below the open folder, and of the subfolders
 * that they are in. Set with_top to include the folder itself, which is needed if the list is saved
 * outside it. is_public is NULL, or says for each entry whether the caller has just seen that all
 * users may read the file; that saves a stat(). */
void sums_readers_find(struct sums_readers *r, const struct sums *s, int folder, bool with_top,
	const bool *is_public);

/* Sets the permissions of an open list so that only these readers can read it. It also sets the
 * list's owner and group to theirs, if this process may. Does nothing if all users may read the
 * files, or if the list has several hard links, because its other names may be anywhere. */
void sums_readers_apply(const struct sums_readers *r, int fd);

#endif
