/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/partial.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "sys/clock.h"
#include "sys/thread.h"

#define RING_PIECES 4
#define COMPARED    ((size_t)16 << 10) /* bytes that partial_has() reads at a time */

void partial_init(struct partial *p, int fd, uint64_t size)
{
	*p = (struct partial){.fd = fd, .size = size, .ring_size = fd < 0 ? PARTIAL_RING : 0};
	pthread_mutex_init(&p->lock, NULL);
	thread_cond_init(&p->changed);
}

void partial_fini(struct partial *p)
{
	free(p->ring);
	pthread_cond_destroy(&p->changed);
	pthread_mutex_destroy(&p->lock);
}

/* Where the bytes begin that are held back. */
static uint64_t held_from(const struct partial *p)
{
	return p->end - MIN(PARTIAL_HELD, p->end - p->first);
}

/* The place of the byte `at` in the ring. Shortens *len to the end of the ring. */
static uint8_t *ring_at(const struct partial *p, uint64_t at, size_t *len)
{
	size_t offset = (size_t)(at % p->ring_size);

	*len = (size_t)MIN(*len, p->ring_size - offset);
	return p->ring + offset;
}

/* ---- The writer ---- */

bool partial_fit(struct partial *p, uint64_t piece)
{
	if (p->ring_size == 0)
		return true;
	if (p->ring || piece > PARTIAL_RING_MAX / RING_PIECES)
		return false;
	if (p->ring_size < piece * RING_PIECES)
		p->ring_size = (size_t)piece * RING_PIECES;
	return true;
}

uint64_t partial_room(const struct partial *p)
{
	uint64_t kept = p->taken < held_from(p) ? MIN(p->taken, p->checked) : p->checked;

	return p->ring_size > 0 ? kept + p->ring_size - p->size : UINT64_MAX;
}

/* Gives up the ring's bytes before `until`. Those that are held back move behind the ring. */
static void lose(struct partial *p, uint64_t until)
{
	uint64_t held = held_from(p), end = MIN(until, p->end);

	for (uint64_t at = MAX(p->lost, held); at < end;) {
		size_t n = (size_t)(end - at);
		const uint8_t *from = ring_at(p, at, &n);
		memcpy(p->ring + p->ring_size + (at - held), from, n);
		at += n;
	}
	p->lost = until;
}

static int write_file(int fd, uint64_t at, const uint8_t *data, size_t len)
{
	for (size_t done = 0; done < len;) {
		ssize_t n = pwrite(fd, data + done, len - done, (off_t)(at + done));
		if (n < 0 && errno != EINTR)
			return -1;
		done += n > 0 ? (size_t)n : 0;
	}
	return 0;
}

/* No reader looks at these bytes meanwhile, so this needs no lock. */
static int store(struct partial *p, uint64_t at, const uint8_t *data, size_t len)
{
	if (p->ring_size == 0)
		return write_file(p->fd, at, data, len);
	for (size_t done = 0, n; done < len; done += n) {
		n = len - done;
		uint8_t *to = ring_at(p, at + done, &n);
		memcpy(to, data + done, n);
	}
	return 0;
}

/* Whether somebody has truncated the file. Appending would leave zeros where checked bytes were. */
static bool was_truncated(const struct partial *p)
{
	struct stat st;

	return p->ring_size == 0 && fstat(p->fd, &st) == 0 && (uint64_t)st.st_size < p->size;
}

ssize_t partial_append(struct partial *p, const void *data, size_t len)
{
	/* Only the pages that are touched use memory. */
	if (p->ring_size > 0 && !p->ring && !(p->ring = malloc(p->ring_size + PARTIAL_HELD)))
		return -1;
	pthread_mutex_lock(&p->lock);
	bool is_closed = p->is_closed;
	len = (size_t)MIN(len, partial_room(p));
	if (p->ring_size > 0 && p->size + len > p->lost + p->ring_size)
		lose(p, p->size + len - p->ring_size);
	pthread_mutex_unlock(&p->lock);
	errno = is_closed ? EPIPE : ENODATA;
	if (is_closed || was_truncated(p) || store(p, p->size, data, len) != 0)
		return -1;
	pthread_mutex_lock(&p->lock);
	p->size += len;
	bool is_news = !p->has_table && p->ring_size > 0;
	pthread_mutex_unlock(&p->lock);
	if (is_news)
		pthread_cond_broadcast(&p->changed);
	return (ssize_t)len;
}

bool partial_has(const struct partial *p, uint64_t at, const void *data, size_t len)
{
	uint8_t buffer[COMPARED];

	for (size_t done = 0, n; done < len; done += n) {
		n = (size_t)MIN(len - done, sizeof(buffer));
		const uint8_t *old = partial_view(p, at + done, &n, buffer);
		if (!old || memcmp(old, (const uint8_t *)data + done, n) != 0)
			return false;
	}
	return true;
}

int partial_rewrite(struct partial *p, uint64_t at, const void *data, size_t len)
{
	if (partial_has(p, at, data, len))
		return 0;
	return store(p, at, data, len) == 0 ? 1 : -1;
}

int partial_cut(struct partial *p, uint64_t at)
{
	if (p->ring_size == 0 && ftruncate(p->fd, (off_t)at) != 0)
		return -1;
	pthread_mutex_lock(&p->lock);
	bool may = p->taken == p->first || at >= p->taken;
	if (may) {
		p->size = at;
		p->checked = MIN(p->checked, at);
		p->lost = MIN(p->lost, at);
	}
	pthread_mutex_unlock(&p->lock);
	errno = ESPIPE;
	return may ? 0 : -1;
}

/* ---- The readers ---- */

const uint8_t *partial_view(const struct partial *p, uint64_t at, size_t *len, uint8_t *buffer)
{
	if (p->ring_size > 0)
		return ring_at(p, at, len);
	for (size_t done = 0; done < *len;) {
		ssize_t n = pread(p->fd, buffer + done, *len - done, (off_t)(at + done));
		if (n == 0)
			errno = ENODATA; /* somebody has truncated the file */
		if (n <= 0 && errno != EINTR)
			return NULL;
		done += n > 0 ? (size_t)n : 0;
	}
	return buffer;
}

bool partial_want(struct partial *p, uint64_t first, uint64_t end)
{
	pthread_mutex_lock(&p->lock);
	bool may = first == end || first >= p->lost || (first == p->first && end == p->end);
	if (may) {
		p->first = p->taken = first;
		p->end = end;
	}
	pthread_mutex_unlock(&p->lock);
	return may;
}

/* The offset up to which the client may read now. */
static uint64_t ready_until(const struct partial *p)
{
	return MIN(p->has_table ? p->checked : p->size, p->is_right ? p->end : held_from(p));
}

bool partial_is_ready(struct partial *p)
{
	pthread_mutex_lock(&p->lock);
	bool is_ready = ready_until(p) > p->taken;
	pthread_mutex_unlock(&p->lock);
	return is_ready;
}

ssize_t partial_take(struct partial *p, uint64_t at, void *buffer, size_t max, unsigned wait_ms)
{
	struct timespec deadline = clock_deadline(CLOCK_MONOTONIC, wait_ms);
	size_t n = 0;

	pthread_mutex_lock(&p->lock);
	while (ready_until(p) <= at && !p->is_ended &&
		pthread_cond_timedwait(&p->changed, &p->lock, &deadline) == 0)
		;
	if (at >= p->taken && at < ready_until(p)) {
		n = (size_t)MIN(max, ready_until(p) - at);
		if (at < p->lost)
			n = (size_t)MIN(n, p->lost - at);
		const uint8_t *from = at < p->lost ? p->ring + p->ring_size + (at - held_from(p))
		                                   : ring_at(p, at, &n);
		memcpy(buffer, from, n);
		p->taken = at + n;
	}
	bool is_over = n == 0 && p->is_ended;
	pthread_mutex_unlock(&p->lock);
	pthread_cond_broadcast(&p->changed);
	return is_over ? -1 : (ssize_t)n;
}
