/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * dest: the destination of a download. The file gets its final name only when it is complete.
 *
 * Until then it is the partial file HASH.part in the same folder. An interrupted fetch leaves that
 * behind, and the next fetch resumes it. One process at a time locks it, and others wait. If it
 * belongs to another user, HASH.1.part is used, and so on.
 *
 * An existing file is replaced, as by cp: it must be writable, and keeps its owner and mode. If it
 * is a symbolic link, the link's target is replaced; a dangling link is refused. Where rename()
 * cannot replace the file, as at a mount point, the partial file is copied into it. If its folder
 * is not writable, the partial file goes into $TMPDIR or /var/tmp.
 */
#ifndef DHT_SHARE_FETCH_DEST_H
#define DHT_SHARE_FETCH_DEST_H

#include <limits.h>
#include <stdbool.h>

#include "tools/common/fault.h"

struct dest {
	char name[PATH_MAX]; /* the destination as the user gave it */
	char path[PATH_MAX]; /* the same, with symbolic links resolved */
	char part[PATH_MAX];
	int fd;        /* of the partial file */
	bool is_busy;  /* another process has locked the partial file */
	bool is_apart; /* the partial file is in a temporary folder */
};

/* Whether the name is a folder. A file saved there is named by its hash. */
bool dest_is_folder(const char *name);

/* Fills in the paths. to: a file or folder; NULL: the current folder. Returns 0, or the exit status
 * of the error in *f. */
int dest_find(struct dest *p, const char *to, const char *hash, struct fault *f);

/* Opens and locks the partial file. Returns 0, or the exit status of the error in *f. If it sets
 * is_busy, the file must not be used: call dest_wait(). */
int dest_open(struct dest *p, struct fault *f);

/* Waits until the other process has released the partial file, and closes it. The destination may
 * be complete then; if not, call dest_find() and dest_open() again. */
void dest_wait(struct dest *p);

/* Syncs the partial file, renames it to the destination, and closes it. Returns 0, or the exit
 * status of the error in *f; the partial file then remains. */
int dest_finish(struct dest *p, struct fault *f);

/* Closes the partial file, and removes it if it is empty. */
void dest_leave(struct dest *p);

#endif
