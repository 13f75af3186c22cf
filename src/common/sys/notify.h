/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * notify: sends sd_notify(3) messages to systemd without ever blocking.
 *
 * libsystemd's own call blocks while the queue of $NOTIFY_SOCKET is full. If the reader were slow
 * or hung, the main thread would stop answering dhtctl, and even SIGTERM. So a message that cannot
 * be sent at once is queued here, and sent before the next one. Periodic messages are dropped
 * instead.
 *
 * Only one thread may use this module. The queue holds NOTIFY_KEPT messages; when it is full, the
 * oldest is dropped.
 */
#ifndef DHT_SYS_NOTIFY_H
#define DHT_SYS_NOTIFY_H

#include <stdbool.h>

#define NOTIFY_MAX  512 /* longer messages are cut */
#define NOTIFY_KEPT 8

/* Sends a change of state, such as READY=1. If the socket is full, the message is queued and sent
 * later, in order. */
__attribute__((format(printf, 1, 2))) void notify_state(const char *format, ...);

/* Sends a message with the descriptor fd, or with none if fd is -1. The caller keeps fd. Returns
 * false if the caller should retry later, and true if the message was sent or can never be sent. */
__attribute__((format(printf, 2, 3))) bool notify_with_fd(int fd, const char *format, ...);

/* Sends a periodic message (STATUS=, WATCHDOG=1), which is dropped if the socket is full. */
#define notify_passing(...) (void)notify_with_fd(-1, __VA_ARGS__)

#endif
