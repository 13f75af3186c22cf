/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/serve/throttle.h"

#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include "sys/clock.h"
#include "sys/fd.h"

#define WAIT_MS 100 /* most time in one read, as struct http_stream asks */

struct paced {
	struct throttle *throttle;
	int fd;
	struct http_stream inner; /* zeros: none */
	uint64_t due_ms;          /* this stream's next turn */
};

void throttle_init(struct throttle *t, uint64_t rate)
{
	*t = (struct throttle){.limit.rate = rate};
	pthread_mutex_init(&t->lock, NULL);
}

void throttle_fini(struct throttle *t)
{
	pthread_mutex_destroy(&t->lock);
}

static struct ratelimit limit_of(struct throttle *t)
{
	pthread_mutex_lock(&t->lock);
	struct ratelimit limit = t->limit;
	pthread_mutex_unlock(&t->lock);
	return limit;
}

void throttle_set_rate(struct throttle *t, uint64_t rate)
{
	pthread_mutex_lock(&t->lock);
	if (rate != t->limit.rate)
		t->limit = (struct ratelimit){.rate = rate};
	pthread_mutex_unlock(&t->lock);
}

uint64_t throttle_rate(struct throttle *t)
{
	return t ? limit_of(t).rate : 0;
}

static ssize_t paced_read(void *arg, uint64_t at, void *buffer, size_t max)
{
	struct paced *p = arg;
	int left_ms = clock_left_ms(p->due_ms);

	if (left_ms > 0)
		poll(NULL, 0, left_ms < WAIT_MS ? left_ms : WAIT_MS);
	if (left_ms > WAIT_MS)
		return 0;
	const struct ratelimit limit = limit_of(p->throttle);
	size_t chunk = ratelimit_chunk(&limit, max);
	ssize_t n = p->fd >= 0 ? pread(p->fd, buffer, chunk, (off_t)at)
	                       : p->inner.read(p->inner.arg, at, buffer, chunk);
	if (n <= 0)
		return p->fd >= 0 ? -1 : n;
	pthread_mutex_lock(&p->throttle->lock);
	p->due_ms = ratelimit_pay(&p->throttle->limit, (size_t)n, clock_ms());
	pthread_mutex_unlock(&p->throttle->lock);
	return n;
}

static void paced_close(void *arg)
{
	struct paced *p = arg;

	if (p->inner.close)
		p->inner.close(p->inner.arg);
	fd_close(p->fd);
	free(p);
}

bool throttle_wrap(
	struct throttle *t, int fd, const struct http_stream *inner, struct http_stream *out)
{
	const struct ratelimit limit = limit_of(t);
	struct paced *p = malloc(sizeof(*p));

	if (!p)
		return false;
	/* A new stream queues behind the others. Otherwise small files would have no limit. */
	*p = (struct paced){
		t, fd, inner ? *inner : (struct http_stream){}, ratelimit_due_ms(&limit)};
	*out = (struct http_stream){paced_read, paced_close, p};
	return true;
}
