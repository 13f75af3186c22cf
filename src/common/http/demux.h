/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * demux: accepts connections at a port that serves both TLS and plain HTTP, and tells them apart by
 * their first byte, which it leaves unread.
 *
 * One thread waits for all first bytes, so a silent connection costs only a descriptor. At most
 * DEMUX_WAITING wait at a time, and one more closes the oldest. A real client sends at once.
 */
#ifndef DHT_HTTP_DEMUX_H
#define DHT_HTTP_DEMUX_H

#include <stdint.h>

#include "base/addr.h"

#define DEMUX_WAITING 256

struct demux;

/* The callbacks run in the demux's thread, and must not block. */
struct demux_conf {
	int fd;           /* the listening socket, which does not block; borrowed */
	uint64_t idle_ms; /* a connection that is silent for so long is closed */
	bool (*allow)(void *arg, const struct addr *client); /* false: close it at once */
	/* Takes ownership of a connection, which does not block. */
	void (*take)(void *arg, int fd, const struct addr *client, bool is_tls);
	/* Reports a connection that is closed to make room. May be NULL. */
	void (*evicted)(void *arg, const struct ip *client);
	void *arg;
};

/* Copies conf. Returns NULL if it cannot get memory, a descriptor or a thread. */
struct demux *demux_start(const struct demux_conf *conf);

/* Accepts no more connections. Those that wait are still passed on. */
void demux_retire(struct demux *d);

/* Whether a connection waits for its first byte; false if d is NULL. */
bool demux_is_busy(const struct demux *d);

/* Closes the connections that wait. d may be NULL. */
void demux_stop(struct demux *d);

#endif
