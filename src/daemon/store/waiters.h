/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * waiters: lets workers wait for another thread, each on an eventfd among its other descriptors.
 *
 * A worker says that it waits (waiters_add()) and goes on with its loop. The other thread makes the
 * descriptors of all waiting workers readable (waiters_wake()). A worker that is woken checks
 * whether what it waited for is there, and may wait again.
 */
#ifndef DHT_DAEMON_STORE_WAITERS_H
#define DHT_DAEMON_STORE_WAITERS_H

#include <stdbool.h>
#include <stdint.h>

struct waiter;

/* All zero: nobody can wait. */
struct waiters {
	struct waiter *v;
	uint32_t count;
};

/* False when there is no memory or no descriptor. The caller calls waiters_fini() in any case. */
bool waiters_init(struct waiters *w, uint32_t count);
void waiters_fini(struct waiters *w);

/* The worker's eventfd, or -1. */
int waiters_fd(const struct waiters *w, uint32_t index);

void waiters_add(struct waiters *w, uint32_t index);
void waiters_wake(struct waiters *w);

#endif
