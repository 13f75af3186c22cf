/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * backlog: standard output and error for a command that must never block on them. Such a command
 * has to keep renewing its records on the servers even while the reader of its output hangs.
 *
 *     console ─▶ a queue in memory for each stream ─▶ the descriptor, as far as that takes it
 *
 * No result is lost: the command stops reading input while backlog_is_full(). Messages beyond
 * BACKLOG_BYTES are dropped, and counted in a later message. Only one thread may use it.
 */
#ifndef DHT_CLI_BACKLOG_H
#define DHT_CLI_BACKLOG_H

#include <poll.h>
#include <stddef.h>

#include "cli/console.h"

#define BACKLOG_BYTES (1 << 20)
#define BACKLOG_FDS   2

struct backlog_queue {
	FILE *direct; /* the console's original stream, which backlog_end() restores */
	int fd;       /* the descriptor of `direct`, or a non-blocking one from nowait_open() */
	char *bytes;
	size_t start, end, capacity; /* bytes[start..end) are not written yet */
	size_t limit;
	size_t dropped; /* writes that were over the limit */
	int error;      /* the errno of a failed write; all that follows is discarded */
};

/* All zeros is a backlog that was not started, and with which all functions do nothing. */
struct backlog {
	struct console *console;
	struct backlog_queue out, err;
};

/* Replaces c's two streams by streams that write to the queues. b must not move in memory until
 * backlog_end(). Returns 0, or the exit status of the error. */
int backlog_start(struct backlog *b, struct console *c);

/* Like backlog_start(), but replaces only standard output. */
int backlog_start_output(struct backlog *b, struct console *c);

/* Fills in what poll() has to wait for before the next backlog_write(). */
void backlog_fds(const struct backlog *b, struct pollfd fds[static BACKLOG_FDS]);

/* Writes as much as is possible without blocking. */
void backlog_write(struct backlog *b);

/* Whether more than BACKLOG_BYTES wait for standard output. */
bool backlog_is_full(const struct backlog *b);

/* Waits until the queues are written, and restores the console's original streams. `signals` is a
 * signalfd, or -1. After a signal has arrived, the function gives up if the reader takes nothing
 * for a second. Returns `status`, or EXIT_FAILED if standard output has failed. */
int backlog_end(struct backlog *b, int signals, int status);

#endif
