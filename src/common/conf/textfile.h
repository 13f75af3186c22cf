/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * textfile: reads a whole text file, tolerating what editors on other systems add.
 *
 * A byte order mark is dropped, and a lone CR becomes LF. UTF-16 is rejected.
 */
#ifndef DHT_CONF_TEXTFILE_H
#define DHT_CONF_TEXTFILE_H

#include <sys/types.h>

#include "sys/readable.h"

#define TEXTFILE_MAX (1u << 20) /* the limit for settings and secrets, in bytes */

struct textfile {
	char *text; /* the caller frees it, with secret_free() if it may have a secret */
	mode_t mode;
	bool read_only_mount; /* readable_is_mounted() */
};

/* Reads a regular file of at most max bytes, or /dev/null. On failure returns false, writes the
 * reason to why, and sets t->text to NULL. */
bool textfile_read(
	struct textfile *t, const char *file, size_t max, char why[static READABLE_TEXT_MAX]);

#endif
