/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * modes: the rights of a release's files and folders.
 *
 * They follow from the list and from this run's umask. What the list has private gets an ACL that
 * lets this machine's dht share read it, and pass it on. Owner and group are left alone, and so are
 * other entries of an ACL: by those the operator lets his program read private files.
 */
#ifndef DHT_SHARE_FOLLOW_MODES_H
#define DHT_SHARE_FOLLOW_MODES_H

#include <sys/stat.h>

#include "list/sums.h"

struct modes {
	mode_t umask;
	bool has_private; /* the list has something private */
	uid_t reader;     /* the user of dht share; 0 if he needs no ACL, or none runs */
	bool is_withheld; /* he needs one, and the file system has no ACLs */
};

/* For a list whose folder is below the working folder. */
struct modes modes_for(const struct sums *sums);

/* Whether a file or folder has the rights that this entry of a list calls for. A public folder may
 * have more, as the operator may have opened it for a program that writes there. */
bool modes_are_right(const struct modes *m, const struct sums_entry *e, int folder,
	const char *name, const struct stat *st);

/* Gives those rights to an open file or folder. Returns 0 or an errno. */
int modes_set(const struct modes *m, const struct sums_entry *e, int fd);

#endif
