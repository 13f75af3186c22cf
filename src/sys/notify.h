/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * notify: tells systemd about this process (sd_notify(3)) without ever waiting for systemd.
 *
 * libsystemd's call blocks while the queue of $NOTIFY_SOCKET is full. The process that reads there
 * may be slow or hang; then the main thread would answer no administrator, and not even SIGTERM.
 * Here a message that is not taken at once is kept and sent before the next one. Only messages that
 * are repeated anyway are dropped instead.
 *
 * Only one thread may call this. At most NOTIFY_KEPT messages are kept; then the oldest is dropped.
 */
#ifndef DHT_SYS_NOTIFY_H
#define DHT_SYS_NOTIFY_H

#include <stdbool.h>

#define NOTIFY_MAX  512 /* longer messages are cut */
#define NOTIFY_KEPT 8

/* Sends a change of state (READY=1, …). If it is not taken now it is kept, and sent in its
 * order. */
__attribute__((format(printf, 1, 2))) void notify_state(const char *format, ...);

/* Sends a message with a descriptor, which stays the caller's; -1: without one. False when it is
 * not taken now: the caller tries again. True also when it can never be sent. */
__attribute__((format(printf, 2, 3))) bool notify_with_fd(int fd, const char *format, ...);

/* Sends what is said again and again (STATUS=, WATCHDOG=1). Dropped when it is not taken now. */
#define notify_passing(...) (void)notify_with_fd(-1, __VA_ARGS__)

#endif
