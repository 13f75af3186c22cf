/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * notify: sends messages to systemd from a thread, because sd_notify() blocks while systemd does
 * not read them. Only the newest message of each kind is kept meanwhile. Without $NOTIFY_SOCKET
 * there is no thread. The child of a fork() must not send a message.
 */
#ifndef DHT_SYS_NOTIFY_H
#define DHT_SYS_NOTIFY_H

#include <stdint.h>

/* Messages that are due are sent in this order. */
enum notify_kind : uint8_t {
	NOTIFY_WATCHDOG,
	NOTIFY_STATUS, /* left out if it equals the last one */
	/* These wait up to a second until all is sent, as the caller's reply or exit comes next. */
	NOTIFY_RELOADING,
	NOTIFY_READY,
	NOTIFY_STOPPING,
	NOTIFY_KINDS,
};

/* The message is as for sd_notifyf(3), and is cut to 1,023 bytes. */
[[gnu::format(printf, 2, 3)]] void notify_send(enum notify_kind kind, const char *format, ...);

#endif
