/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * textfile: reads a whole text file, however an editor or Windows has saved it.
 *
 * A byte order mark is dropped, and lines that end in CR alone end in LF. UTF-16 is refused.
 */
#ifndef DHT_CONF_TEXTFILE_H
#define DHT_CONF_TEXTFILE_H

#include <stdbool.h>
#include <sys/types.h>

#include "sys/readable.h"

#define TEXTFILE_MAX (1u << 20) /* bytes */

struct textfile {
	char *text; /* the caller frees it, with secret_free() if it may have a secret */
	mode_t mode;
	bool read_only_mount; /* it can only change where it was mounted from */
};

/* Reads a regular file or /dev/null. False: why says what is wrong, and text is NULL. */
bool textfile_read(struct textfile *t, const char *file, char why[static READABLE_TEXT_MAX]);

/* The same for a file of up to max bytes. */
bool textfile_read_up_to(
	struct textfile *t, const char *file, size_t max, char why[static READABLE_TEXT_MAX]);

#endif
