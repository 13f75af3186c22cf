/* SPDX-License-Identifier: BSD-2-Clause */
#include "http/demux.h"

#include <errno.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "sys/clock.h"
#include "sys/fd.h"
#include "sys/thread.h"

#define TLS_HANDSHAKE 0x16 /* the content type of a client's first record (RFC 8446, 5.1) */
#define BATCH         32   /* most connections to accept between two looks at those that wait */
#define PAUSE_MS      10

struct waiting {
	int fd;
	struct addr client;
	uint64_t end_ms;
};

struct demux {
	struct demux_conf conf;
	pthread_t thread;
	int wake_fd;
	atomic_bool retired, stopping;
	atomic_size_t count;
	struct waiting waiting[DEMUX_WAITING]; /* the oldest first */
};

/* Passes the connection on, or closes it. Returns false if it has to wait for its first byte. */
static bool settle(const struct demux *d, const struct waiting *w)
{
	uint8_t first;
	ssize_t n = recv(w->fd, &first, 1, MSG_PEEK);

	if (n < 0 && errno == EAGAIN)
		return false;
	if (n == 1)
		d->conf.take(d->conf.arg, w->fd, &w->client, first == TLS_HANDSHAKE);
	else
		close(w->fd);
	return true;
}

static void drop_oldest(struct demux *d, bool for_room)
{
	if (!settle(d, &d->waiting[0])) {
		if (for_room && d->conf.evicted)
			d->conf.evicted(d->conf.arg, &d->waiting[0].client.ip);
		close(d->waiting[0].fd);
	}
	memmove(d->waiting, d->waiting + 1, --d->count * sizeof(*d->waiting));
}

/* Returns false if there is no further connection to accept now. */
static bool accept_one(struct demux *d)
{
	struct sockaddr_storage from = {};
	struct waiting w = {.end_ms = clock_ms() + d->conf.idle_ms};

	w.fd = accept4(d->conf.fd, (struct sockaddr *)&from, &(socklen_t){sizeof(from)},
		SOCK_NONBLOCK | SOCK_CLOEXEC);
	if (w.fd < 0) {
		/* Without free descriptors the socket stays readable: avoid a busy loop. */
		if (errno != EAGAIN && errno != ECONNABORTED)
			poll(NULL, 0, PAUSE_MS);
		return false;
	}
	addr_from_sockaddr(&from, &w.client);
	if (!d->conf.allow(d->conf.arg, &w.client)) {
		close(w.fd);
	} else if (!settle(d, &w)) {
		if (d->count == DEMUX_WAITING)
			drop_oldest(d, true);
		d->waiting[d->count++] = w;
	}
	return true;
}

static void poll_once(struct demux *d)
{
	struct pollfd fds[2 + DEMUX_WAITING] = {{.fd = d->wake_fd, .events = POLLIN},
		{.fd = d->retired ? -1 : d->conf.fd, .events = POLLIN}};
	size_t count = d->count, kept = 0;

	for (size_t i = 0; i < count; i++)
		fds[2 + i] = (struct pollfd){.fd = d->waiting[i].fd, .events = POLLIN};
	if (poll(fds, 2 + count, count > 0 ? clock_left_ms(d->waiting[0].end_ms) : -1) < 0)
		return;
	if (fds[0].revents)
		eventfd_read(d->wake_fd, &(eventfd_t){});
	for (size_t i = 0; i < count; i++)
		if (!fds[2 + i].revents || !settle(d, &d->waiting[i]))
			d->waiting[kept++] = d->waiting[i];
	d->count = kept;
	while (d->count > 0 && clock_left_ms(d->waiting[0].end_ms) == 0)
		drop_oldest(d, false);
	for (int i = 0; i < BATCH && fds[1].revents && !d->retired && accept_one(d); i++)
		;
}

static void *run_demux(void *arg)
{
	struct demux *d = arg;

	thread_name("demux");
	while (!d->stopping)
		poll_once(d);
	return NULL;
}

struct demux *demux_start(const struct demux_conf *conf)
{
	struct demux *d = calloc(1, sizeof(*d));

	if (!d)
		return NULL;
	d->conf = *conf;
	d->wake_fd = eventfd(0, EFD_CLOEXEC);
	if (d->wake_fd >= 0 && thread_start(&d->thread, run_demux, d) == 0)
		return d;
	fd_close(d->wake_fd);
	free(d);
	return NULL;
}

void demux_retire(struct demux *d)
{
	d->retired = true;
	eventfd_write(d->wake_fd, 1);
}

bool demux_is_busy(const struct demux *d)
{
	return d && d->count > 0;
}

void demux_stop(struct demux *d)
{
	if (!d)
		return;
	d->stopping = true;
	eventfd_write(d->wake_fd, 1);
	pthread_join(d->thread, NULL);
	for (size_t i = 0; i < d->count; i++)
		close(d->waiting[i].fd);
	close(d->wake_fd);
	free(d);
}
