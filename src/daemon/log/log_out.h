/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * log_out: writes log lines without waiting for their reader.
 *
 * The journal gets lines in its native protocol (systemd.io/JOURNAL_NATIVE_PROTOCOL): one datagram
 * of "NAME=value\n" for each line. libsystemd's call does the same, but blocks while the journal's
 * queue is full. A worker that logs must not hang because the journal does.
 */
#ifndef DHT_DAEMON_LOG_LOG_OUT_H
#define DHT_DAEMON_LOG_LOG_OUT_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/uio.h>

#define LOG_OUT_JOURNAL "/run/systemd/journal/socket"

/* Concatenates the pieces into one entry, and sends it over the datagram socket fd to the journal
 * that listens at `path`. Returns false if the journal does not accept it at once. */
bool log_out_journal(int fd, const char *path, struct iovec *pieces, size_t count);

/* Returns a non-blocking descriptor for the same pipe or terminal as fd. It reopens the file,
 * because setting O_NONBLOCK on fd would affect all processes that share it, such as a shell.
 * Returns fd itself if that is neither a pipe nor a terminal, or cannot be reopened (it belongs to
 * another user). */
int log_out_own(int fd);

/* Writes as much as fd accepts without blocking, and returns the number of bytes. One thread at a
 * time may call it. It can still block if log_out_own() could not reopen the file: on a terminal
 * whose buffer is nearly full, or on a pipe that another process also writes to. */
size_t log_out_write(int fd, const char *bytes, size_t len);

#endif
