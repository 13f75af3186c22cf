/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * outfile: writes a file whole or not at all.
 *
 * The text is written to FILE.new-XXXXXX in the same folder. Only this user can read that file.
 * Once all of it is on the disk, it is renamed to FILE, which is atomic. If FILE is a symbolic
 * link, the link stays, and its target is replaced or created. If FILE exists and is not a regular
 * file (a terminal, a pipe, /dev/null), the text is written to it directly.
 */
#ifndef DHT_CLI_OUTFILE_H
#define DHT_CLI_OUTFILE_H

#include <limits.h>
#include <stdio.h>

#include "cli/fault.h"

struct outfile {
	FILE *file;
	const char *name;    /* the file's name as the user gave it */
	char path[PATH_MAX]; /* the file to replace */
	char temp[PATH_MAX]; /* the temporary file; "" when writing directly */
};

/* Opens the temporary file. Borrows name. Returns 0, or an exit status with f set; then there is
 * nothing to close. */
int outfile_open(struct outfile *o, const char *name, struct fault *f);

/* Copies the old file's owner, mode and ACL to the new one, which is otherwise private to this
 * user. Returns 0, or an exit status with f set. */
int outfile_dress(struct outfile *o, struct fault *f);

/* Closes the new file and renames it over the old one. Returns 0, or an exit status with f set;
 * then the old file is unchanged. */
int outfile_finish(struct outfile *o, struct fault *f);

/* Closes and removes the new file. The old one is unchanged. */
void outfile_drop(struct outfile *o);

#endif
