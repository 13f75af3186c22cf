/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/net/peer_sockets.h"

#include <errno.h>
#include <stdlib.h>

#include "base/err.h"
#include "daemon/net/bind_fault.h"

static int allocate_peer_sockets(struct peer_sockets *s, size_t workers)
{
	s->in = calloc(workers, sizeof(*s->in));
	s->out = calloc(workers, sizeof(*s->out));
	s->ask = calloc(workers + 1, sizeof(*s->ask));
	if (!s->in || !s->out || !s->ask) {
		errno = ENOMEM;
		return DHT_ESYSTEM;
	}
	for (size_t i = 0; i < workers; i++)
		s->in[i].fd = s->out[i].fd = -1;
	for (size_t i = 0; i <= workers; i++)
		s->ask[i].fd = -1;
	s->workers = workers;
	return 0;
}

/* Takes the socket from systemd's store, or opens a new one. */
static int open_in(struct udp_socket *s, const struct addr *at, enum udp_claim claim,
	struct inherited *inherited, enum fdstore_role role)
{
	int fd = inherited_take(inherited, role, at);
	int err = fd >= 0 ? udp_adopt(s, fd, at) : udp_open(s, at, claim);

	s->rests = err == 0 && fd >= 0;
	return err;
}

static int open_asked(struct peer_sockets *s, const struct addr *at, struct inherited *inherited)
{
	enum udp_claim claim = UDP_FIRST;

	for (size_t i = 0; i < s->workers; i++) {
		int err = open_in(&s->in[i], at, claim, inherited, FDSTORE_PEER);
		if (err)
			return err;
		claim = UDP_JOIN;
	}
	return 0;
}

/* Opens the sockets for requests to other servers, each on an ephemeral port. */
static int open_asking(struct peer_sockets *s, const struct ip *ip)
{
	struct addr any = {.ip = *ip};

	for (size_t i = 0; i <= s->workers; i++) {
		int err = udp_open(&s->ask[i], &any, UDP_FIRST);
		if (err)
			return err;
	}
	return 0;
}

static int open_answering(struct peer_sockets *s, const struct conf *conf)
{
	struct addr at = {
		.ip = conf->c.listen.address.ip, .port = (uint16_t)conf->c.listen.peer_reply_port};

	s->separate = at.port != 0;
	if (s->separate)
		return udp_open_deaf(s->out, s->workers, 1, &at, UDP_FIRST);
	for (size_t i = 0; i < s->workers; i++)
		s->out[i] = s->in[i];
	return 0;
}

int peer_sockets_open(struct peer_sockets *s, const struct conf *conf, size_t workers,
	struct inherited *inherited, struct faults *f)
{
	struct addr at = {
		.ip = conf->c.listen.address.ip, .port = (uint16_t)conf->c.listen.peer_port};

	*s = (struct peer_sockets){.keep_alive = {.fd = -1}};
	if (allocate_peer_sockets(s, workers) != 0)
		return DHT_ESYSTEM;
	if (open_asked(s, &at, inherited) != 0)
		return bind_fault(conf, &at, "listen.ports.peer", f);
	at.port = (uint16_t)conf->c.listen.peer_reply_port;
	if (open_answering(s, conf) != 0)
		return bind_fault(conf, &at, "listen.ports.peer_reply", f);
	at.port = 0;
	if (open_asking(s, &at.ip) != 0)
		return bind_fault(conf, &at, "listen.address", f);
	at.port = (uint16_t)conf->c.listen.keepalive_port;
	if (open_in(&s->keep_alive, &at, UDP_FIRST, inherited, FDSTORE_KEEP_ALIVE) != 0)
		return bind_fault(conf, &at, "listen.ports.keepalive", f);
	return 0;
}

void peer_sockets_close(struct peer_sockets *s)
{
	for (size_t i = 0; i < s->workers; i++) {
		if (s->separate)
			udp_close(&s->out[i]);
		udp_close(&s->in[i]);
		udp_close(&s->ask[i]);
	}
	if (s->workers != 0) {
		udp_close(&s->ask[s->workers]);
		udp_close(&s->keep_alive);
	}
	free(s->in);
	free(s->out);
	free(s->ask);
	*s = (struct peer_sockets){.keep_alive = {.fd = -1}};
}
