/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/serve/coder.h"

#include <fcntl.h>
#include <poll.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>

#include "share/coding/chunk.h"
#include "share/coding/encoder.h"
#include "sys/clock.h"
#include "sys/fd.h"
#include "sys/thread.h"

#define WAIT_MS 100 /* most time in one read, as struct http_stream asks */
/* Under a rate limit the source is still read so often, because the line's rules apply then. */
#define READS_PER_S 4

enum { OUTPUT, INPUT };

struct coder {
	struct coders *all;
	struct ip client;
	pthread_t thread;
	int sockets[2];
	_Atomic(bool) is_closed, is_complete;

	/* Only the coder's thread uses these. */
	struct coder_source source;
	struct encoder *encoder;
	bool is_private[CODING_FILES_MAX];
	size_t file, read_max;
	size_t unflushed; /* bytes of the source */
	uint64_t work_us; /* in encode() */
	int schedstat;    /* or -1 */
};

static bool take_seat(struct coders *all, const struct ip *client)
{
	unsigned own = 0;

	pthread_mutex_lock(&all->lock);
	for (size_t i = 0; i < all->count; i++)
		own += ip_equal(&all->clients[i], client);
	bool has_room = all->count < CODERS_MAX && own < CODERS_EACH;
	if (has_room)
		all->clients[all->count++] = *client;
	pthread_mutex_unlock(&all->lock);
	return has_room;
}

static void leave_seat(struct coders *all, const struct ip *client)
{
	size_t i = 0;

	pthread_mutex_lock(&all->lock);
	while (!ip_equal(&all->clients[i], client))
		i++;
	all->clients[i] = all->clients[--all->count];
	pthread_mutex_unlock(&all->lock);
}

/* How long this thread has run, or has waited for a CPU; 0 if the kernel does not tell. On a busy
 * machine it also waits each time that it wakes up, which no clock can tell from its sleep. */
static uint64_t runnable_us(const struct coder *c)
{
	char text[64] = "", *rest;

	if (c->schedstat < 0 || pread(c->schedstat, text, sizeof(text) - 1, 0) < 0)
		return 0;
	uint64_t running_ns = strtoull(text, &rest, 10);
	return (running_ns + strtoull(rest, NULL, 10)) / 1000;
}

static void encode(struct coder *c, size_t len, const struct coder_part *part)
{
	uint64_t begun_us = clock_monotonic_us();

	if (part->file != c->file && (c->is_private[c->file] || c->is_private[part->file]))
		encoder_end_frame(c->encoder);
	c->file = part->file;
	encoder_add(c->encoder, len, part->is_last);
	c->unflushed += len;
	/* In the middle of a file, the next read may wait. */
	if (!part->is_last || c->unflushed >= c->read_max) {
		uint64_t all_us = runnable_us(c);
		encoder_flush(c->encoder, MAX(all_us, c->work_us));
		c->unflushed = 0;
	}
	c->work_us += clock_monotonic_us() - begun_us;
}

static bool hand_over(struct coder *c)
{
	const uint8_t *data;
	ssize_t len = encoder_take(c->encoder, &data), n;

	while (len > 0 && (n = send(c->sockets[INPUT], data, (size_t)len, MSG_NOSIGNAL)) > 0) {
		data += n;
		len -= n;
	}
	return len == 0;
}

static void *code_response(void *arg)
{
	struct coder *c = arg;
	ssize_t n;

	thread_name("coder");
	thread_lower_priority();
	c->schedstat = open("/proc/thread-self/schedstat", O_RDONLY | O_CLOEXEC);
	do {
		struct coder_part part = {c->file, false};
		n = c->source.read(c->source.arg, encoder_room(c->encoder), c->read_max,
			c->unflushed == 0, &part);
		encode(c, (size_t)MAX(n, 0), &part);
	} while (hand_over(c) && n >= 0 && !c->is_closed);
	encoder_end_frame(c->encoder);
	c->is_complete = n == HTTP_STREAM_END && hand_over(c);
	shutdown(c->sockets[INPUT], SHUT_WR);
	fd_close(c->schedstat);
	return NULL;
}

static ssize_t read_coded(void *arg, uint64_t, void *buffer, size_t max)
{
	struct coder *c = arg;

	if (poll(&(struct pollfd){c->sockets[OUTPUT], POLLIN, 0}, 1, WAIT_MS) != 1)
		return 0;
	ssize_t n = read(c->sockets[OUTPUT], buffer, max);
	if (n != 0)
		return n;
	return c->is_complete ? HTTP_STREAM_END : -1;
}

static void free_coder(struct coder *c)
{
	fd_close(c->sockets[OUTPUT]);
	fd_close(c->sockets[INPUT]);
	encoder_free(c->encoder);
	leave_seat(c->all, &c->client);
	free(c);
}

static void close_coded(void *arg)
{
	struct coder *c = arg;

	c->is_closed = true;
	fd_clear(&c->sockets[OUTPUT]);
	pthread_join(c->thread, NULL);
	c->source.close(c->source.arg);
	free_coder(c);
}

static bool open_sockets(struct coder *c)
{
	int pair[2], size = (int)c->read_max;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) != 0)
		return false;
	memcpy(c->sockets, pair, sizeof(pair));
	(void)setsockopt(c->sockets[INPUT], SOL_SOCKET, SO_SNDBUF, &size, sizeof(size));
	return true;
}

bool coder_start(struct coders *all, const struct ip *client, const struct coding_request *request,
	const struct coder_source *source, uint64_t rate, struct http_stream *out)
{
	uint64_t read_max = rate == 0 ? ENCODER_ROOM : MAX(rate / READS_PER_S, CHUNK_MAX), secret;
	struct coder *c = malloc(sizeof(*c));

	if (!c || !take_seat(all, client)) {
		free(c);
		return false;
	}
	*c = (struct coder){all, *client, .sockets = {-1, -1}, .source = *source,
		.read_max = (size_t)MIN(read_max, ENCODER_ROOM)};
	memcpy(c->is_private, request->is_private, sizeof(c->is_private));
	randombytes_buf(&secret, sizeof(secret));
	if (!(c->encoder = encoder_new(request, secret)) || !open_sockets(c) ||
		thread_start(&c->thread, code_response, c) != 0) {
		free_coder(c);
		return false;
	}
	*out = (struct http_stream){read_coded, close_coded, c};
	return true;
}
