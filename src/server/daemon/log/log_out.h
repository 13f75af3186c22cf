/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * log_out: sends log lines to the journal without waiting for it.
 *
 * The journal gets lines in its native protocol (systemd.io/JOURNAL_NATIVE_PROTOCOL): one datagram
 * of "NAME=value\n" for each line. libsystemd's call does the same, but blocks while the journal's
 * queue is full. A worker that logs must not hang because the journal does.
 */
#ifndef DHT_DAEMON_LOG_LOG_OUT_H
#define DHT_DAEMON_LOG_LOG_OUT_H

#include <stddef.h>
#include <sys/uio.h>

#define LOG_OUT_JOURNAL "/run/systemd/journal/socket"

/* Concatenates the pieces into one entry, and sends it over the datagram socket fd to the journal
 * that listens at `path`. Returns false if the journal does not accept it at once. */
bool log_out_journal(int fd, const char *path, struct iovec *pieces, size_t count);

/* Waits, for at most about limit_ms, until the journal has handled the entries sent over fd. */
void log_out_wait(int fd, const char *path, unsigned limit_ms);

#endif
