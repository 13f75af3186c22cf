/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/net/packet_queue.h"
#include "sys/fd.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <sys/eventfd.h>

struct ring {
	alignas(64) _Atomic(uint32_t) head; /* written by the worker */
	alignas(64) _Atomic(uint32_t) tail; /* written by the reader */
	struct queued_packet *slots;        /* PACKET_QUEUE_RING of them */
};

struct packet_queue {
	int fd;
	size_t count;
	size_t turn; /* the ring to look at next */
	struct ring rings[];
};

struct packet_queue *packet_queue_new(size_t workers)
{
	size_t size = sizeof(struct packet_queue) + workers * sizeof(struct ring);
	struct packet_queue *p = aligned_alloc(64, (size + 63) / 64 * 64);

	if (!p)
		return NULL;
	*p = (struct packet_queue){.fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
	for (; p->count < workers; p->count++) {
		struct ring *r = &p->rings[p->count];
		atomic_init(&r->head, 0);
		atomic_init(&r->tail, 0);
		r->slots = calloc(PACKET_QUEUE_RING, sizeof(*r->slots));
		if (!r->slots)
			break;
	}
	if (p->fd >= 0 && p->count == workers)
		return p;
	packet_queue_free(p);
	return NULL;
}

void packet_queue_free(struct packet_queue *p)
{
	if (!p)
		return;
	while (p->count > 0)
		free(p->rings[--p->count].slots);
	fd_close(p->fd);
	free(p);
}

struct queued_packet *packet_queue_room(struct packet_queue *p, size_t worker)
{
	struct ring *r = &p->rings[worker];
	uint32_t head = atomic_load_explicit(&r->head, memory_order_relaxed);

	if (head - atomic_load_explicit(&r->tail, memory_order_acquire) == PACKET_QUEUE_RING)
		return NULL;
	return &r->slots[head % PACKET_QUEUE_RING];
}

void packet_queue_send(struct packet_queue *p, size_t worker)
{
	struct ring *r = &p->rings[worker];
	uint32_t head = atomic_load_explicit(&r->head, memory_order_relaxed);

	atomic_store_explicit(&r->head, head + 1, memory_order_release);
	eventfd_write(p->fd, 1);
}

int packet_queue_fd(const struct packet_queue *p)
{
	return p->fd;
}

void packet_queue_clear(struct packet_queue *p)
{
	eventfd_t n;

	eventfd_read(p->fd, &n);
}

const struct queued_packet *packet_queue_next(struct packet_queue *p)
{
	for (size_t i = 0; i < p->count; i++) {
		struct ring *r = &p->rings[p->turn];
		uint32_t tail = atomic_load_explicit(&r->tail, memory_order_relaxed);
		if (tail != atomic_load_explicit(&r->head, memory_order_acquire))
			return &r->slots[tail % PACKET_QUEUE_RING];
		p->turn = (p->turn + 1) % p->count;
	}
	return NULL;
}

void packet_queue_done(struct packet_queue *p)
{
	struct ring *r = &p->rings[p->turn];
	uint32_t tail = atomic_load_explicit(&r->tail, memory_order_relaxed);

	atomic_store_explicit(&r->tail, tail + 1, memory_order_release);
	p->turn = (p->turn + 1) % p->count;
}
