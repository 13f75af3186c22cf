/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * lines: reads lines from a descriptor as they arrive, without blocking.
 *
 * A line ends in LF, CR LF or CR alone. If the first line ends in a zero byte, as with sha256sum
 * -z, that is the terminator of all lines. The last line needs no terminator. The buffer has a
 * fixed size: a line of LINES_LEN_MAX bytes or more is reported and skipped.
 */
#ifndef DHT_LIST_LINES_H
#define DHT_LIST_LINES_H

#include <stddef.h>

#define LINES_LEN_MAX 16384 /* enough for a hash and a fully escaped path */
#define LINES_BUFFER  (4 * LINES_LEN_MAX)

struct lines {
	int fd;
	size_t number; /* number of the last line, from 1 */
	int ending;    /* the terminator, '\n' or '\0'; -1: not known yet */
	bool after_cr; /* the last line ended in CR, so skip a LF that follows */
	bool skipping; /* discarding the rest of a line that is too long */
	bool at_end;
	size_t start, end; /* the bytes in buffer that were not returned yet */
	char buffer[LINES_BUFFER + 1];
};

enum lines_result {
	LINES_LINE,
	LINES_TOO_LONG,
	LINES_NOT_YET, /* try again when fd is readable */
	LINES_END,
	LINES_ERROR, /* errno says why */
};

/* Borrows fd, and reads from its current offset. */
void lines_init(struct lines *l, int fd);

/* Gets the next line. With LINES_LINE, *line points to *len bytes and a NUL in l's buffer. They are
 * valid, and may be modified, until the next call. */
enum lines_result lines_next(struct lines *l, char **line, size_t *len);

#endif
