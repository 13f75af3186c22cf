/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * undo: remembers files before they change, so that all changes can be taken back.
 *
 * A file is remembered by a second name, FILE.old. So it comes back with its owner, mode and times,
 * and needs no room on a full disk. It must be changed by putting another file in its place, never
 * by writing to it. A symbolic link is remembered itself, and not followed.
 */
#ifndef DHT_SETUP_UNDO_H
#define DHT_SETUP_UNDO_H

#include <jansson.h>
#include <stdbool.h>

#include "cli/fault.h"

/* A list of changes. Initialize it with zeros. */
struct undo {
	json_t *files; /* [{"path", "old", "stays"}]; "old" is "" if there was no such file */
};

/* Backs up a file as FILE.old, or records that it does not exist. With `stays`, undo_forget() keeps
 * the backup. Returns 0, or an exit status with f set. */
int undo_remember(struct undo *u, const char *path, bool stays, struct fault *f);

/* Like undo_remember(), for a file that will be written to in place: a copy takes its name. Nobody
 * may have the file open. */
int undo_remember_copy(struct undo *u, const char *path, struct fault *f);

/* Records that a folder was just created. Returns 0, or an exit status with f set. */
int undo_made(struct undo *u, const char *path, struct fault *f);

/* Rolls all changes back, in reverse order. Returns false if any step failed. */
bool undo_all(struct undo *u);

/* Commits the changes. Returns a new list with the names of the backups that are kept. */
json_t *undo_forget(struct undo *u);

#endif
