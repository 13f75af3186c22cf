/* SPDX-License-Identifier: BSD-2-Clause */
#include "tools/dht/backlog.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define STALL_MS 1000

static size_t waiting(const struct backlog_queue *q)
{
	return q->end - q->start;
}

static struct pollfd poll_of(const struct backlog_queue *q)
{
	return (struct pollfd){.fd = waiting(q) > 0 ? q->fd : -1, .events = POLLOUT};
}

/* Returns the descriptor to write to. poll() calls a terminal writable if it has any room, and a
 * longer write would block. After su, only /dev/tty may be open to us. The master side of a
 * pseudo-terminal cannot be opened again. */
static int open_output(FILE *stream)
{
	const int flags = O_WRONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC, fd = fileno(stream);
	char path[64];

	if (!isatty(fd) || ptsname_r(fd, path, sizeof(path)) == 0)
		return fd;
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	int own = open(path, flags);
	if (own < 0 && tcgetpgrp(fd) >= 0)
		own = open("/dev/tty", flags);
	return own < 0 ? fd : own;
}

static void close_queue(struct backlog_queue *q)
{
	if (q->fd != fileno(q->direct))
		close(q->fd);
	free(q->bytes);
}

/* A pipe that poll() calls writable takes PIPE_BUF bytes without blocking. A piece ends with a
 * line, because the other stream may go to the same reader. */
static void write_queue(struct backlog_queue *q)
{
	struct pollfd p = poll_of(q);

	while (waiting(q) > 0 && poll(&p, 1, 0) > 0) {
		const char *piece = q->bytes + q->start;
		size_t len = waiting(q) < PIPE_BUF ? waiting(q) : PIPE_BUF;
		const char *line_end = len < waiting(q) ? memrchr(piece, '\n', len) : NULL;
		ssize_t n = write(p.fd, piece, line_end ? (size_t)(line_end - piece) + 1 : len);
		if (n < 0 && (errno == EAGAIN || errno == EINTR))
			return;
		if (n < 0)
			q->error = errno;
		q->start = n < 0 ? q->end : q->start + (size_t)n;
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

int backlog_start(struct backlog *b, struct console *c)
{
	const cookie_io_functions_t functions = {.write = append};
	FILE *out = fopencookie(&b->out, "w", functions);
	FILE *err = out ? fopencookie(&b->err, "w", functions) : NULL;

	if (!err) {
		if (out)
			fclose(out);
		return fault_no_memory(&c->fault);
	}
	*b = (struct backlog){
		.console = c,
		.out = {.direct = c->out, .fd = open_output(c->out), .limit = SIZE_MAX},
		.err = {.direct = c->err, .fd = open_output(c->err), .limit = BACKLOG_BYTES},
	};
	setvbuf(err, NULL, _IOLBF, BUFSIZ);
	c->out = out;
	c->err = err;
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
	fclose(c->out);
	fclose(c->err);
	c->out = b->out.direct;
	c->err = b->err.direct;
	close_queue(&b->out);
	close_queue(&b->err);
	if (b->out.error)
		status = console_output_fault(c, b->out.error);
	*b = (struct backlog){0};
	return status;
}
