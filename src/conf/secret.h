/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * secret: reads files that only the daemon and its operator may read. A file whose mode lets others
 * in (base/secretfile.h) is refused.
 */
#ifndef DHT_CONF_SECRET_H
#define DHT_CONF_SECRET_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "conf/faults.h"

#define SECRET_PASSWORD_MAX 512
#define SECRET_FIX_MAX      210 /* of a command, so that a fault or a reason has room for it */

/* Whether a password is written as an Argon2 hash. */
bool secret_is_hash(const char *password);

/* Whether a file of this mode may have a secret in it. If others can read it and that cannot be
 * helped (secretfile_care()), a note is added to f. */
bool secret_is_kept(const char *file, mode_t mode, bool read_only_mount, struct faults *f);

/* Reads a file (textfile.h). The caller frees the text with secret_free(). On an error *text is
 * NULL, and a fault for setting at the place `at` was added. */
int secret_read(
	const char *file, struct place at, const char *setting, char **text, struct faults *f);

/* Wipes and frees text, which may be NULL. */
void secret_free(char *text);

/* Reads a file line by line. take gives NULL, or what is wrong with the line, which becomes a
 * fault. */
int secret_read_lines(const char *file, struct place at, const char *setting,
	const char *(*take)(const char *line, void *user), void *user, struct faults *f);

#endif
