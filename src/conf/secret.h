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
#define SECRET_FIX_MAX      210 /* length of a suggested command, so that it fits into a message */

/* Whether a password is written as an Argon2 hash. */
bool secret_is_hash(const char *password);

/* Whether a file of this mode is safe enough for a secret. If others can read it but the mode
 * cannot be changed (secretfile_care()), it is accepted, and a note is added to f. */
bool secret_is_kept(const char *file, mode_t mode, bool read_only_mount, struct faults *f);

/* Reads a file with a secret (textfile.h). The caller frees the text with secret_free(). On failure
 * *text is NULL, and an error is added to f for `setting`, which was written at `at`. */
int secret_read(
	const char *file, struct place at, const char *setting, char **text, struct faults *f);

/* Wipes and frees text, which may be NULL. */
void secret_free(char *text);

/* Reads such a file line by line. The callback `take` returns NULL, or an error message for the
 * line, which is added to f. */
int secret_read_lines(const char *file, struct place at, const char *setting,
	const char *(*take)(const char *line, void *user), void *user, struct faults *f);

#endif
