/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * undo: remembers files before they change, so that all changes can be taken back.
 *
 * The backup of a file is a hard link, FILE.old. So the file is restored with its owner, mode and
 * times, and the backup needs no space on a full disk. The caller must change the file by renaming
 * another file over it. Writing to it would change the backup too. For a symbolic link, the link
 * itself is backed up, not its target.
 */
#ifndef DHT_SETUP_UNDO_H
#define DHT_SETUP_UNDO_H

#include <jansson.h>

#include "cli/fault.h"

/* A list of changes. Initialize it with zeros. */
struct undo {
	json_t *files; /* [{"path", "old", "stays"}]; "old" is "" if there was no such file */
};

/* Backs up a file as FILE.old, or records that it does not exist. With `stays`, undo_forget() keeps
 * the backup. Returns 0, or an exit status with f set. */
int undo_remember(struct undo *u, const char *path, bool stays, struct fault *f);

/* Like undo_remember(), for a file that will be modified in place. The original becomes the backup,
 * and a copy of it is put at `path`. No process may have the file open. */
int undo_remember_copy(struct undo *u, const char *path, struct fault *f);

/* Records that a folder was just created. Returns 0, or an exit status with f set. */
int undo_made(struct undo *u, const char *path, struct fault *f);

/* Rolls all changes back, in reverse order. Returns false if any step failed. */
bool undo_all(struct undo *u);

/* Commits the changes. Returns a new list with the names of the backups that are kept. */
json_t *undo_forget(struct undo *u);

#endif
