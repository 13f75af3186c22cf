/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/net/listeners.h"

#include <errno.h>
#include <stdlib.h>

#include "base/err.h"
#include "daemon/net/bind_fault.h"
#include "daemon/log/log.h"

static bool is_tracker(const struct listeners *l, size_t listener)
{
	return listener >= l->clients;
}

static const char *setting_of(const struct listeners *l, size_t listener)
{
	if (is_tracker(l, listener))
		return "tracker.port";
	return listener == 0 ? "listen.address" : "listen.client_addresses";
}

/* Whether another listener binds the wildcard address of the same family and port. */
static bool is_covered(const struct listeners *l, size_t listener)
{
	const struct addr *at = &l->addrs[listener];

	for (size_t i = 0; i < l->count; i++)
		if (i != listener && ip_is_unspecified(&l->addrs[i].ip) &&
			l->addrs[i].port == at->port &&
			ip_is_v4(&l->addrs[i].ip) == ip_is_v4(&at->ip))
			return true;
	return false;
}

static enum udp_claim first_claim(const struct listeners *l, size_t listener)
{
	return is_covered(l, listener) ? UDP_JOIN : UDP_FIRST;
}

/* Chooses whether a listener's first socket binds exclusively or shares its port. A new wildcard
 * socket has to share the port with sockets at specific addresses that systemd kept from the last
 * run. That is safe: they stayed bound all the time, so no other process can have bound the
 * wildcard. */
static enum udp_claim first_claim_in(
	const struct listeners *l, size_t listener, const struct inherited *inherited)
{
	const struct addr *at = &l->addrs[listener];

	if (ip_is_unspecified(&at->ip) && inherited_in_fdstore(inherited, FDSTORE_CLIENT, at))
		return UDP_JOIN;
	return first_claim(l, listener);
}

static void say_few(const struct listeners *l, const struct addr *at, size_t with)
{
	char text[ADDR_TEXT_MAX];

	addr_format(at, text);
	log_info("%s: systemd passed %zu socket%s, and dhtd's user cannot share the port: %zu of "
		 "%zu workers have no socket there (give the socket unit ReusePort=yes and one "
		 "ListenDatagram= for each worker)",
		text, with, with == 1 ? "" : "s", l->workers - with, l->workers);
}

/* Takes a client socket that systemd has passed, preferring one from socket activation. There may
 * be fewer of those than workers; sockets that systemd kept from the last run then fill the gap. */
static int take_inherited(struct inherited *inherited, const struct addr *at)
{
	int fd = inherited_take(inherited, FDSTORE_NONE, at);

	return fd < 0 ? inherited_take(inherited, FDSTORE_CLIENT, at) : fd;
}

/* Opens a listener's receiving sockets for all workers, in l->in. */
static int open_in(struct listeners *l, size_t listener, struct inherited *inherited)
{
	enum udp_claim claim = first_claim_in(l, listener, inherited);
	const struct addr *at = &l->addrs[listener];
	bool are_given = false;

	for (size_t w = 0; w < l->workers; w++) {
		struct udp_socket *s = &l->in[w * l->count + listener];
		int fd = take_inherited(inherited, at);
		are_given |= fd >= 0;
		int err = fd >= 0 ? udp_adopt(s, fd, at) : udp_open(s, at, claim);
		if (err && fd < 0 && are_given && errno == EADDRINUSE) {
			say_few(l, at, w);
			return 0;
		}
		if (err)
			return err;
		s->rests = fd >= 0;
		claim = UDP_JOIN;
		if (is_tracker(l, listener))
			/* Tracker replies need no fragmentation: they have at most 200 peers, or
			 * 100 scrape results. */
			udp_send_whole(s);
	}
	return 0;
}

/* Takes the sockets that systemd kept from the last run and that no worker needs, to drain them. */
static int open_surplus(struct listeners *l, size_t listener, struct inherited *inherited)
{
	const struct addr *at = &l->addrs[listener];
	int fd;

	while ((fd = inherited_take_surplus(inherited, FDSTORE_CLIENT, at)) >= 0) {
		struct surplus *s = &l->surplus[l->surplus_count++];
		s->listener = (uint32_t)listener;
		int err = udp_adopt(&s->socket, fd, at);
		if (err)
			return err;
	}
	return 0;
}

/* Makes a listener use its receiving sockets for sending replies too. */
static void share_in(struct listeners *l, size_t listener)
{
	for (size_t w = 0; w < l->workers; w++) {
		size_t i = w * l->count + listener;
		l->out[i] = l->in[i].fd >= 0 ? l->in[i] : l->in[listener];
	}
}

/* Opens all sockets of one listener, and reports in f what cannot be bound. */
static int open_listener(struct listeners *l, size_t listener, const struct conf *conf,
	struct inherited *inherited, struct faults *f)
{
	struct addr at = l->addrs[listener];

	if (open_in(l, listener, inherited) != 0 || open_surplus(l, listener, inherited) != 0)
		return bind_fault(conf, &at, setting_of(l, listener), f);
	if (!l->separate || is_tracker(l, listener)) {
		share_in(l, listener);
		return 0;
	}
	at.port = (uint16_t)conf->c.listen.client_reply_port;
	if (udp_open_deaf(&l->out[listener], l->workers, l->count, &at, first_claim(l, listener)) !=
		0)
		return bind_fault(conf, &at, "listen.ports.client_reply", f);
	return 0;
}

static int allocate_listeners(struct listeners *l, size_t surplus_max)
{
	size_t n = l->workers * l->count;

	l->addrs = calloc(l->count, sizeof(*l->addrs));
	l->in = calloc(n, sizeof(*l->in));
	l->out = calloc(n, sizeof(*l->out));
	l->surplus = calloc(surplus_max + 1, sizeof(*l->surplus));
	if (!l->addrs || !l->in || !l->out || !l->surplus)
		return DHT_ENOMEM;
	for (size_t i = 0; i < n; i++)
		l->in[i].fd = l->out[i].fd = -1;
	return 0;
}

static struct addr address_of(const struct listeners *l, size_t listener, const struct config *c)
{
	uint64_t port = is_tracker(l, listener) ? c->tracker.port : c->listen.client_port;
	size_t at = listener % l->clients;

	return (struct addr){at == 0 ? c->listen.address.ip : c->listen.client_addresses.v[at - 1],
		(uint16_t)port};
}

int listeners_open(struct listeners *l, const struct conf *conf, size_t workers,
	struct inherited *inherited, struct faults *f)
{
	const struct ip_list *more = &conf->c.listen.client_addresses;
	size_t clients = 1 + more->count;
	int result = 0;

	*l = (struct listeners){
		.clients = clients,
		.count = conf->c.tracker.enabled ? 2 * clients : clients,
		.workers = workers,
		.separate = conf->c.listen.client_reply_port != 0,
	};
	if (allocate_listeners(l, inherited->count) != 0) {
		errno = ENOMEM;
		return DHT_ESYSTEM;
	}
	for (size_t i = 0; i < l->count; i++)
		l->addrs[i] = address_of(l, i, &conf->c);
	/* Bind wildcard addresses first, so that sockets at specific addresses can share their
	 * port. */
	for (int wildcards = 1; wildcards >= 0; wildcards--)
		for (size_t i = 0; i < l->count; i++) {
			if (ip_is_unspecified(&l->addrs[i].ip) != (wildcards == 1))
				continue;
			int err = open_listener(l, i, conf, inherited, f);
			if (err == DHT_ESYSTEM)
				return err;
			result = err ? err : result;
		}
	return result;
}

void listeners_close(struct listeners *l)
{
	size_t n = l->workers * l->count;

	for (size_t i = 0; l->in && l->out && i < n; i++) {
		if (l->separate && !is_tracker(l, i % l->count))
			udp_close(&l->out[i]);
		udp_close(&l->in[i]);
	}
	for (size_t i = 0; i < l->surplus_count; i++)
		udp_close(&l->surplus[i].socket);
	free(l->surplus);
	free(l->out);
	free(l->in);
	free(l->addrs);
	*l = (struct listeners){};
}
