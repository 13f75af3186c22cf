/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * secret: reads files that only the daemon and its operator may read. A file whose mode gives other
 * users access (base/secretfile.h) is refused.
 */
#ifndef DHT_CONF_SECRET_H
#define DHT_CONF_SECRET_H

#include <sys/types.h>

#include "conf/faults.h"

#define SECRET_PASSWORD_MAX 512
#define SECRET_FIX_MAX      210 /* length of a suggested command, so that it fits into a message */

/* Whether a password is written as an Argon2 hash. */
bool secret_is_hash(const char *password);

/* Whether a file of this mode is safe enough for a secret. A file that others can read is accepted
 * if it is on a read-only mount, where chmod fails; a warning is then added to f. */
bool secret_is_kept(const char *file, mode_t mode, bool read_only_mount, struct faults *f);

/* Reads a text file that contains a secret. The caller frees the text with secret_free(). On
 * failure *text is NULL, and an error is added to f. The error names `setting`, and `at`, the file
 * and line where it was set. */
int secret_read(
	const char *file, struct place at, const char *setting, char **text, struct faults *f);

/* Wipes and frees text, which may be NULL. */
void secret_free(char *text);

/* Like secret_read(), but passes each line to the callback `take`. That returns NULL, or an error
 * message for the line, which is added to f. */
int secret_read_lines(const char *file, struct place at, const char *setting,
	const char *(*take)(const char *line, void *user), void *user, struct faults *f);

#endif
