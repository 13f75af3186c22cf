/* SPDX-License-Identifier: BSD-2-Clause */
#include "daemon/store/waiters.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

struct waiter {
	int fd;
	_Atomic(bool) waits;
};

bool waiters_init(struct waiters *w, uint32_t count)
{
	*w = (struct waiters){.v = calloc(count, sizeof(w->v[0]))};
	if (!w->v)
		return false;
	for (; w->count < count; w->count++) {
		int fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
		if (fd < 0)
			return false;
		w->v[w->count].fd = fd;
	}
	return true;
}

void waiters_fini(struct waiters *w)
{
	for (uint32_t i = 0; i < w->count; i++)
		close(w->v[i].fd);
	free(w->v);
	*w = (struct waiters){};
}

int waiters_fd(const struct waiters *w, uint32_t index)
{
	return index < w->count ? w->v[index].fd : -1;
}

void waiters_add(struct waiters *w, uint32_t index)
{
	atomic_store(&w->v[index].waits, true);
}

void waiters_wake(struct waiters *w)
{
	for (uint32_t i = 0; i < w->count; i++)
		if (atomic_exchange(&w->v[i].waits, false))
			eventfd_write(w->v[i].fd, 1);
}
