/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * service_log: the output of a command that runs for months, and must go on if nobody reads it.
 *
 * Standard error is a log. A line waits a moment for a slow reader. If the reader has stalled,
 * lines are dropped, and a later line says how many. Any thread may write there, and so may a child
 * process, whose dropped lines count too.
 *
 * Standard output loses nothing, because scripts wait for its lines. Only the main thread writes
 * there, and what the reader does not take waits in memory (backlog.h). The command blocks only
 * when BACKLOG_BYTES are waiting, which is about ten thousand lines.
 *
 * A process has one such log.
 */
#ifndef DHT_CLI_SERVICE_LOG_H
#define DHT_CLI_SERVICE_LOG_H

#include "cli/console.h"

/* Replaces the console's two streams, and ignores SIGPIPE. Returns 0, or the exit status of the
 * error. The other functions need this call, except for service_log_stream(). */
int service_log_start(struct console *c);

/* Writes what is waiting, as far as the readers take it. Call it every few seconds. If too much is
 * waiting, it blocks until the reader takes some, or a signal comes (interrupt.h). */
void service_log_run(void);

/* Writes another program's output to standard error. That may be much at once, so this waits some
 * seconds for the reader before it drops anything. */
void service_log_pass(const char *bytes, size_t len);

/* Standard error, for code that has no console. */
FILE *service_log_stream(void);

/* Writes the rest of standard output and restores that stream, as backlog_end() does. Standard
 * error remains the log, so that a final error message can still be printed. */
int service_log_end(int status);

#endif
