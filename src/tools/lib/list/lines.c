/* SPDX-License-Identifier: BSD-2-Clause */
#include "list/lines.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "sys/fd.h"

void lines_init(struct lines *l, int fd)
{
	*l = (struct lines){.fd = fd, .ending = -1};
}

/* Returns the byte that ends the next line, or NULL if the line is not complete yet. */
static char *find_ending(struct lines *l)
{
	char *start = l->buffer + l->start, *end = l->buffer + l->end;

	if (l->ending == '\0')
		return memchr(start, '\0', (size_t)(end - start));
	*end = '\0';
	for (char *at = start; (at += strcspn(at, "\r\n")) < end; at++) {
		/* The first line decides whether lines end in a newline or a zero byte. A zero
		 * among its first two bytes does not count: that is UTF-16. */
		bool decides = l->ending < 0 && at - start > 1;
		if (decides)
			l->ending = *at ? '\n' : '\0';
		if (*at || decides)
			return at;
	}
	return NULL;
}

/* Reads more bytes if some are available, and then returns LINES_LINE. It polls first and leaves
 * the descriptor in blocking mode, because other processes may share it. */
static enum lines_result fill(struct lines *l)
{
	if (!fd_is_ready(l->fd, POLLIN, 0))
		return LINES_NOT_YET;
	memmove(l->buffer, l->buffer + l->start, l->end - l->start);
	l->end -= l->start;
	l->start = 0;
	ssize_t n = read(l->fd, l->buffer + l->end, LINES_BUFFER - l->end);
	if (n < 0)
		return errno == EAGAIN || errno == EINTR ? LINES_NOT_YET : LINES_ERROR;
	l->end += (size_t)n;
	l->at_end = n == 0;
	return LINES_LINE;
}

/* Consumes the bytes up to ending as a line. Returns false if they are only the rest of a line that
 * was too long. */
static bool take_line(struct lines *l, char *ending, char **line, size_t *len)
{
	bool rest = l->skipping;

	*line = l->buffer + l->start;
	*len = (size_t)(ending - *line);
	l->start += *len;
	l->after_cr = l->start < l->end && *ending == '\r';
	l->start += l->start < l->end;
	l->skipping = false;
	l->number += !rest;
	*ending = '\0';
	return !rest;
}

enum lines_result lines_next(struct lines *l, char **line, size_t *len)
{
	enum lines_result result = LINES_LINE;

	while (result == LINES_LINE) {
		if (l->after_cr && l->start < l->end) {
			l->start += l->buffer[l->start] == '\n';
			l->after_cr = false;
		}
		char *ending = find_ending(l);
		if (!ending && l->at_end && l->start == l->end)
			return LINES_END;
		if (ending || l->at_end) {
			if (take_line(l, ending ? ending : l->buffer + l->end, line, len))
				return *len < LINES_LEN_MAX ? LINES_LINE : LINES_TOO_LONG;
		} else if (l->skipping) {
			l->start = l->end;
			result = fill(l);
		} else if (l->end - l->start >= LINES_LEN_MAX) {
			l->skipping = true;
			l->number++;
			return LINES_TOO_LONG;
		} else {
			result = fill(l);
		}
	}
	return result;
}
