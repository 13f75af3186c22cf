/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/control/control.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "daemon/control/control_client.h"
#include "daemon/control/control_service.h"
#include "daemon/log/log.h"
#include "sys/clock.h"

#define SWEEP_US 500000
#define QUIET_MS 1000 /* a client that has been idle this long may be evicted */

struct connection {
	struct control *control; /* NULL: this entry is unused */
	struct control_client client;
	sd_event_source *io;
	/* A timer whose deadline is always in the past, so it fires as soon as it is enabled. It is
	 * enabled when the client's next step can run at once. Unlike a source of
	 * sd_event_add_defer(), it lets other ready sources run first. */
	sd_event_source *turn;
};

struct control {
	sd_event *event;
	const struct control_socket *socket;
	struct control_service service;
	struct control_counts counts;
	struct log_gate accept_gate, size_gate;

	sd_event_source *listen;
	sd_event_source *sweep;

	struct connection places[CONTROL_CLIENTS_MAX];
};

/* ---- Connections ---- */

static bool is_taken(const struct connection *n)
{
	return n->control != NULL;
}

static void disconnect(struct connection *n)
{
	/* Remove the event sources before the socket is closed, because epoll still watches it. */
	sd_event_source_disable_unref(n->io);
	sd_event_source_disable_unref(n->turn);
	control_client_fini(&n->client);
	*n = (struct connection){.control = NULL};
}

static void cut_off(struct connection *n)
{
	char who[CONTROL_PEER_TEXT];
	uint32_t held;

	control_peer_format(&n->client.peer, who);
	if (n->client.in_seen - n->client.in_at >= CONTROL_MESSAGE_MAX &&
		log_gate_pass(&n->control->size_gate, clock_ms(), &held))
		log_warning("control: disconnected %s, whose call is larger than %d bytes", who,
			CONTROL_MESSAGE_MAX);
	n->control->counts.cut_off++;
	disconnect(n);
}

/* Lets the client do one thing: read, answer one call, or send. Then all others get their turn. */
static void step(struct connection *n)
{
	int err = 0;

	switch (control_client_step(&n->client, &n->control->service, clock_ms())) {
	case CLIENT_AGAIN: err = sd_event_source_set_enabled(n->turn, SD_EVENT_ONESHOT); break;
	case CLIENT_READS: err = sd_event_source_set_io_events(n->io, EPOLLIN); break;
	case CLIENT_WRITES: err = sd_event_source_set_io_events(n->io, EPOLLOUT); break;
	/* epoll reports a hang-up in any case. */
	case CLIENT_WAKES: err = sd_event_source_set_io_events(n->io, 0); break;
	case CLIENT_GONE: disconnect(n); return;
	case CLIENT_CUT: cut_off(n); return;
	}
	if (err < 0)
		cut_off(n);
}

static int on_io(sd_event_source *, int, uint32_t events, void *arg)
{
	struct connection *n = arg;

	if (events & (EPOLLHUP | EPOLLERR))
		n->client.hung_up = true;
	step(n);
	return 0;
}

static int on_turn(sd_event_source *, uint64_t, void *arg)
{
	step(arg);
	return 0;
}

static bool is_stream(const struct connection *n)
{
	return n->client.stream.next != NULL;
}

void control_wake(struct control *c)
{
	for (size_t i = 0; i < CONTROL_CLIENTS_MAX; i++)
		if (is_stream(&c->places[i]))
			sd_event_source_set_enabled(c->places[i].turn, SD_EVENT_ONESHOT);
}

/* ---- Connecting ---- */

/* Whether the connection may be evicted for a new one. A connection that receives a stream always
 * may, because a busy stream could otherwise stay for ever. */
static bool may_go(const struct connection *n)
{
	return is_stream(n) || n->client.active_ms + QUIET_MS <= clock_ms();
}

/* Returns an unused connection entry, if necessary by evicting the client that has been idle
 * longest. Returns NULL if all clients are busy. */
static struct connection *find_place(struct control *c)
{
	struct connection *quiet = NULL;

	for (size_t i = 0; i < CONTROL_CLIENTS_MAX; i++) {
		struct connection *n = &c->places[i];
		if (!is_taken(n))
			return n;
		if (may_go(n) && (!quiet || n->client.active_ms < quiet->client.active_ms))
			quiet = n;
	}
	if (quiet)
		cut_off(quiet);
	return quiet;
}

/* Takes ownership of fd, a new connection. Returns whether the client was accepted. */
static bool admit(struct control *c, int fd)
{
	struct connection *n = find_place(c);
	struct control_peer peer;

	if (!n || control_peer_of(c->socket, fd, &peer) != 0) {
		close(fd);
		return false;
	}
	n->control = c;
	control_client_init(&n->client, fd, &peer, clock_ms());
	if (sd_event_add_io(c->event, &n->io, fd, EPOLLIN, on_io, n) >= 0 &&
		sd_event_add_time(c->event, &n->turn, CLOCK_MONOTONIC, 0, 1, on_turn, n) >= 0 &&
		sd_event_source_set_priority(n->io, SD_EVENT_PRIORITY_IDLE) >= 0 &&
		sd_event_source_set_priority(n->turn, SD_EVENT_PRIORITY_IDLE) >= 0)
		return true;
	disconnect(n);
	return false;
}

/* Pauses accepting after an error, which is usually a lack of file descriptors. The listening
 * socket would otherwise keep the loop spinning. The timer on_sweep() enables it again. */
static void rest(struct control *c, int why)
{
	uint32_t held;

	sd_event_source_set_enabled(c->listen, SD_EVENT_OFF);
	if (log_gate_pass(&c->accept_gate, clock_ms(), &held))
		log_warning("control: cannot accept connections for now: %s (if file descriptors "
			    "ran out, raise LimitNOFILE=)",
			strerror(why));
}

static int on_listen(sd_event_source *, int fd, uint32_t, void *arg)
{
	struct control *c = arg;
	int client = accept4(fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);

	if (client < 0 && errno != EAGAIN)
		rest(c, errno);
	else if (client >= 0 && admit(c, client))
		c->counts.accepted++;
	else if (client >= 0)
		c->counts.refused++;
	return 0;
}

/* ---- Timeouts ---- */

static int on_sweep(sd_event_source *s, uint64_t, void *arg)
{
	struct control *c = arg;

	for (size_t i = 0; i < CONTROL_CLIENTS_MAX; i++) {
		struct connection *n = &c->places[i];
		if (is_taken(n) && control_client_deadline_ms(&n->client) <= clock_ms())
			cut_off(n);
	}
	sd_event_source_set_enabled(c->listen, SD_EVENT_ON);
	int err = sd_event_source_set_time_relative(s, SWEEP_US);
	return err < 0 ? err : sd_event_source_set_enabled(s, SD_EVENT_ONESHOT);
}

/* ---- Start and stop ---- */

static int add_sources(struct control *c)
{
	int err = sd_event_add_io(c->event, &c->listen, c->socket->fd, EPOLLIN, on_listen, c);

	if (err >= 0)
		err = sd_event_source_set_priority(c->listen, SD_EVENT_PRIORITY_IDLE);
	if (err >= 0)
		err = sd_event_add_time_relative(
			c->event, &c->sweep, CLOCK_MONOTONIC, SWEEP_US, SWEEP_US / 2, on_sweep, c);
	return err;
}

struct control *control_new(sd_event *event, const struct control_socket *socket,
	const struct control_interface *interface, void *owner)
{
	struct control *c = calloc(1, sizeof(*c));

	if (!c)
		return NULL;
	c->event = sd_event_ref(event);
	c->socket = socket;
	c->service = (struct control_service){.interface = interface, .owner = owner};
	int err = add_sources(c);
	if (err >= 0)
		return c;
	control_free(c);
	errno = -err;
	return NULL;
}

void control_free(struct control *c)
{
	if (!c)
		return;
	for (size_t i = 0; i < CONTROL_CLIENTS_MAX; i++)
		if (is_taken(&c->places[i]))
			disconnect(&c->places[i]);
	sd_event_source_disable_unref(c->listen);
	sd_event_source_disable_unref(c->sweep);
	sd_event_unref(c->event);
	free(c);
}

struct control_counts control_counts(const struct control *c)
{
	struct control_counts counts = c->counts;

	counts.calls = c->service.calls;
	counts.denied = c->service.denied;
	return counts;
}
