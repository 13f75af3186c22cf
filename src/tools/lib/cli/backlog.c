/* SPDX-License-Identifier: BSD-2-Clause */
#include "cli/backlog.h"

#include <errno.h>
#include <limits.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "sys/nowait.h"

#define STALL_MS 1000

static size_t waiting(const struct backlog_queue *q)
{
	return q->end - q->start;
}

static struct pollfd poll_of(const struct backlog_queue *q)
{
	return (struct pollfd){.fd = waiting(q) > 0 ? q->fd : -1, .events = POLLOUT};
}

/* A pipe takes up to PIPE_BUF bytes as a whole. A piece ends with a line, because the other stream
 * may go to the same reader. */
static void write_queue(struct backlog_queue *q)
{
	while (waiting(q) > 0) {
		const char *piece = q->bytes + q->start;
		size_t len = waiting(q) < PIPE_BUF ? waiting(q) : PIPE_BUF;
		const char *line_end = len < waiting(q) ? memrchr(piece, '\n', len) : NULL;
		if (line_end)
			len = (size_t)(line_end - piece) + 1;
		size_t taken = nowait_write(q->fd, piece, len);
		q->start += taken;
		if (taken == len)
			continue;
		if (errno == EAGAIN || errno == EINTR)
			return;
		q->error = errno;
		q->start = q->end;
	}
}

static bool make_room(struct backlog_queue *q, size_t len)
{
	size_t capacity = 2 * (waiting(q) + len);

	if (q->end + len <= q->capacity)
		return true;
	if (q->start > 0)
		memmove(q->bytes, q->bytes + q->start, waiting(q));
	q->end -= q->start;
	q->start = 0;
	if (capacity <= q->capacity)
		return true;
	char *bytes = realloc(q->bytes, capacity);
	if (!bytes)
		return false;
	q->bytes = bytes;
	q->capacity = capacity;
	return true;
}

/* The write function of the console's streams. An error is reported by backlog_end(). */
static ssize_t append(void *queue, const char *bytes, size_t len)
{
	struct backlog_queue *q = queue;

	if (q->error || len == 0)
		return (ssize_t)len;
	if (waiting(q) > q->limit) {
		q->dropped++;
	} else if (make_room(q, len)) {
		memcpy(q->bytes + q->end, bytes, len);
		q->end += len;
		write_queue(q);
	} else {
		q->error = ENOMEM;
	}
	return (ssize_t)len;
}

/* Puts the queue behind *stream. Returns false when out of memory. */
static bool open_queue(struct backlog_queue *q, FILE **stream, size_t limit)
{
	FILE *queued = fopencookie(q, "w", (cookie_io_functions_t){.write = append});

	if (!queued)
		return false;
	*q = (struct backlog_queue){
		.direct = *stream, .fd = nowait_open(fileno(*stream)), .limit = limit};
	*stream = queued;
	return true;
}

static void close_queue(struct backlog_queue *q, FILE **stream)
{
	if (!q->direct)
		return;
	fclose(*stream);
	*stream = q->direct;
	if (q->fd != fileno(q->direct))
		close(q->fd);
	free(q->bytes);
}

int backlog_start_output(struct backlog *b, struct console *c)
{
	*b = (struct backlog){};
	if (!open_queue(&b->out, &c->out, SIZE_MAX))
		return fault_no_memory(&c->fault);
	b->console = c;
	return 0;
}

int backlog_start(struct backlog *b, struct console *c)
{
	if (backlog_start_output(b, c) != 0)
		return c->fault.status;
	if (!open_queue(&b->err, &c->err, BACKLOG_BYTES))
		return backlog_end(b, -1, fault_no_memory(&c->fault));
	setvbuf(c->err, NULL, _IOLBF, BUFSIZ);
	return 0;
}

void backlog_fds(const struct backlog *b, struct pollfd fds[static BACKLOG_FDS])
{
	fds[0] = poll_of(&b->out);
	fds[1] = poll_of(&b->err);
}

void backlog_write(struct backlog *b)
{
	size_t dropped = b->err.dropped;

	write_queue(&b->out);
	write_queue(&b->err);
	if (dropped == 0 || waiting(&b->err) > 0)
		return;
	b->err.dropped = 0;
	console_warn(
		b->console, "%zu messages were left out, as standard error was not read", dropped);
}

bool backlog_is_full(const struct backlog *b)
{
	return waiting(&b->out) > BACKLOG_BYTES;
}

static void write_rest(struct backlog *b, int signals)
{
	struct pollfd fds[BACKLOG_FDS + 1] = {[BACKLOG_FDS] = {.fd = signals, .events = POLLIN}};
	int wait_ms = -1;

	while (waiting(&b->out) + waiting(&b->err) > 0) {
		backlog_fds(b, fds);
		if (poll(fds, BACKLOG_FDS + 1, wait_ms) == 0)
			return;
		if (fds[BACKLOG_FDS].revents) {
			fds[BACKLOG_FDS].fd = -1;
			wait_ms = STALL_MS;
		}
		backlog_write(b);
	}
}

int backlog_end(struct backlog *b, int signals, int status)
{
	struct console *c = b->console;

	if (!c)
		return status;
	fflush(c->out);
	write_rest(b, signals);
	close_queue(&b->out, &c->out);
	close_queue(&b->err, &c->err);
	if (b->out.error)
		status = console_output_fault(c, b->out.error);
	*b = (struct backlog){};
	return status;
}
