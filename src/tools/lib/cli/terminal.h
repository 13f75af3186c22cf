/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * terminal: its colours and width, and a progress bar.
 *
 * The bar appears only on a terminal, and only when the work takes a while. It is redrawn in its
 * line a few times a second, and wiped at the end.
 */
#ifndef DHT_CLI_TERMINAL_H
#define DHT_CLI_TERMINAL_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/* Whether this is a terminal with colours, and nobody has set NO_COLOR (no-color.org). */
bool terminal_colour(int fd);

/* Returns the terminal's width in columns; 80 if it is not known. */
int terminal_width(int fd);

struct progress {
	FILE *file; /* NULL: there is no terminal */
	const char *label;
	uint64_t start_ms;
	uint64_t drawn_ms;
	bool visible;
	bool waiting; /* the caller has called waiting_start(); the bar ends that notice */
};

/* Borrows label. Shown on standard error. */
void progress_start(struct progress *p, const char *label);

/* progress is a struct progress; it is void * to fit libdht's callback. */
void progress_step(void *progress, size_t done, size_t total);
void progress_end(struct progress *p);

/* Like progress_step(), for a number of bytes: "1.5 GiB/4.0 GiB". */
void progress_bytes(void *progress, uint64_t done, uint64_t total);

/* For a custom progress line: check whether a redraw is due, and draw the line. */
bool progress_is_due(const struct progress *p);
void progress_draw(struct progress *p, const char *line);

/* Formats a progress bar of at most `width` columns as a string: "hashing  [####....]  12/24". */
void progress_format(
	const char *label, size_t done, size_t total, int width, char *out, size_t size);

#endif
