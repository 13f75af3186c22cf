/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * modes: the permissions of a release's files and folders.
 *
 * They follow from the list and from this run's umask. The user of this machine's dht share is
 * called the reader. An entry that is private in the list gets an ACL entry for the reader, so that
 * dht share can pass it on. stat() shows an ACL's mask as the group's bits, and ssh or libpq refuse
 * a key that seems readable by its group. So a small file gets no ACL if that would change its
 * mode, and the reader gets a copy (assemble_copies.c).
 *
 * An execute bit that somebody has added to a file stays, because dht share can still pass that
 * file on. Owner and group are left alone too, and so are other entries of an ACL: the operator
 * uses such entries to let his own program read private files.
 */
#ifndef DHT_SHARE_FOLLOW_MODES_H
#define DHT_SHARE_FOLLOW_MODES_H

#include <sys/stat.h>

#include "list/sums.h"

#define MODES_EXECUTE (S_IXUSR | S_IXGRP | S_IXOTH)
#define MODES_SMALL   (1 << 20) /* a private file below this size keeps its exact mode */

struct modes {
	mode_t umask;
	bool has_private; /* the list has something private */
	/* The caller sets it while the folder is still being downloaded. The operator cannot have
	 * changed any permissions in it yet. */
	bool is_arriving;
	uid_t reader;         /* 0 if the reader needs no ACL, or is not known */
	uid_t former;         /* an earlier reader, whose ACL entries are removed; or 0 */
	const char *withheld; /* why a dht share that runs cannot read private files; or NULL */
};

/* Determines the permissions for a release. list: the name of the list's file. That file and the
 * release's folder must be in the working folder. The ACL of the list's file records who the reader
 * has been so far, so change that ACL last. */
struct modes modes_for(const struct sums *sums, const char *list);

mode_t modes_umask(void);

/* Whether this is a private file that gets no entry for the reader. mask: the umask. */
bool modes_is_exact(mode_t mask, const struct sums_entry *e);

/* Whether a file or folder has the rights that this entry of a list calls for. A public folder may
 * have more, as the operator may have opened it for a program that writes there. */
bool modes_are_right(const struct modes *m, const struct sums_entry *e, int folder,
	const char *name, const struct stat *st);

/* Gives those rights to an open file or folder. Returns 0 or an errno. */
int modes_set(const struct modes *m, const struct sums_entry *e, int fd);

#endif
