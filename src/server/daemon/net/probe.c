/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/net/probe.h"

#include <poll.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "daemon/net/udp.h"
#include "sys/fd.h"
#include "wire/msg.h"

struct probes *probes_new(const struct addr *to, size_t workers)
{
	struct probes *p = calloc(1, sizeof(*p));

	if (!p)
		return NULL;
	p->to = *to;
	p->count = workers < PROBES_MAX / PROBES_EACH ? workers * PROBES_EACH : PROBES_MAX;
	for (size_t i = 0; i < PROBES_MAX; i++)
		p->fds[i] = -1;
	for (size_t i = 0; i < SERVER_LANES_MAX; i++)
		p->sockets[i] = -1;
	return p;
}

/* Clears the port bitmap before closing the sockets, so that another process that gets such a port
 * is not mistaken for a probe. */
static void close_all(struct probes *p)
{
	for (size_t i = 0; i < countof(p->ports); i++)
		atomic_store_explicit(&p->ports[i], 0, memory_order_relaxed);
	for (size_t i = 0; i < p->count; i++)
		fd_clear(&p->fds[i]);
}

void probes_free(struct probes *p)
{
	if (p)
		close_all(p);
	free(p);
}

/* Opens a socket at the workers' address, and marks its port in the bitmap, so that they recognise
 * its datagrams as probes. Returns the descriptor, or -1. */
static int open_known(struct probes *p)
{
	int fd = udp_open_asker(&p->to.ip);
	struct sockaddr_storage ss;
	socklen_t len = sizeof(ss);
	struct addr at;

	if (fd < 0 || getsockname(fd, (struct sockaddr *)&ss, &len) != 0 ||
		addr_from_sockaddr(&ss, &at) != 0)
		return fd;
	atomic_fetch_or_explicit(
		&p->ports[at.port / 64], UINT64_C(1) << (at.port % 64), memory_order_relaxed);
	return fd;
}

/* Sends one probe. Returns its socket, which stays open for the reply, or -1. */
static int ask(struct probes *p)
{
	static const uint8_t hash[32];
	struct msg m = {.type = MSG_GET, .get.hash = {.p = hash, .len = sizeof(hash)}};
	uint8_t bytes[MSG_HEADER_LEN + sizeof(hash)];
	struct sockaddr_storage ss;
	socklen_t ss_len = addr_to_sockaddr(&p->to, ip_is_v4(&p->to.ip), &ss);
	int len = msg_encode(&m, bytes, sizeof(bytes));
	int fd = open_known(p);

	if (fd >= 0)
		sendto(fd, bytes, (size_t)len, 0, (const struct sockaddr *)&ss, ss_len);
	return fd;
}

void probes_begin(struct probes *p)
{
	close_all(p);
	for (size_t i = 0; i < SERVER_LANES_MAX; i++)
		atomic_store_explicit(&p->answers[i], false, memory_order_relaxed);
	for (size_t i = 0; i < p->count; i++)
		p->fds[i] = ask(p);
}

bool probes_ignored(const struct probes *p, size_t worker)
{
	struct pollfd in = {.fd = p->sockets[worker], .events = POLLIN};

	return !atomic_load_explicit(&p->answers[worker], memory_order_relaxed) &&
	       poll(&in, 1, 0) == 1 && (in.revents & POLLIN);
}
