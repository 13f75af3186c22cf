/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * waiters: lets another thread wake workers, each through an eventfd in its epoll set.
 *
 * A worker registers with waiters_add(), and continues its loop. waiters_wake() makes the eventfds
 * of all registered workers readable. A woken worker checks its condition, and may register again.
 */
#ifndef DHT_DAEMON_STORE_WAITERS_H
#define DHT_DAEMON_STORE_WAITERS_H

#include <stdint.h>

struct waiter;

/* If it is all zero, it has no waiters. */
struct waiters {
	struct waiter *v;
	uint32_t count;
};

/* Creates `count` eventfds. Returns false when out of memory or descriptors. Call waiters_fini() in
 * any case. */
bool waiters_init(struct waiters *w, uint32_t count);
void waiters_fini(struct waiters *w);

/* The worker's eventfd, or -1. */
int waiters_fd(const struct waiters *w, uint32_t index);

void waiters_add(struct waiters *w, uint32_t index);
void waiters_wake(struct waiters *w);

#endif
