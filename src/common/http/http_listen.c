/* SPDX-License-Identifier: BSD-2-Clause */
/* A server's listening sockets, its start and stop, and its replacement by another. */
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/err.h"
#include "http/http_impl.h"
#include "sys/clock.h"
#include "sys/thread.h"

#define BACKLOG 1024
#define CHECK_S 1

/* Lets bind() succeed for an address that the machine does not have yet. On a kernel without this
 * option, bind() fails as usual. */
static void let_come_later(int fd, bool v4)
{
	int on = 1;

	setsockopt(fd, v4 ? IPPROTO_IP : IPPROTO_IPV6, v4 ? IP_FREEBIND : IPV6_FREEBIND, &on,
		sizeof(on));
}

/* Returns the i-th listener of these servers, or NULL after the last. */
static const struct listener *nth_listener(
	struct http_server *const *servers, size_t count, size_t i)
{
	for (size_t k = 0; k < count; k++) {
		const struct http_server *s = servers[k];
		if (s && i < s->count)
			return &s->listeners[i];
		i -= s ? s->count : 0;
	}
	return NULL;
}

static const struct listener *listener_at(
	struct http_server *const *servers, size_t count, const struct addr *at)
{
	const struct listener *l;
	size_t i = 0;

	do
		l = nth_listener(servers, count, i++);
	while (l && !addr_equal(&l->addr, at));
	return l;
}

/* A wildcard cannot be bound beside another address with its port. Turns that on or off between the
 * new socket fd and those that it replaces. */
static void share_port(const struct http_conf *conf, int fd, uint16_t port, int on)
{
	const struct listener *old;

	for (size_t i = 0; (old = nth_listener(conf->replaces, conf->replaces_count, i)); i++)
		if (old->addr.port == port) {
			setsockopt(old->fd, SOL_SOCKET, SO_REUSEPORT, &on, sizeof(on));
			setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &on, sizeof(on));
		}
}

static int listen_at(struct addr *a, const struct http_conf *conf)
{
	struct sockaddr_storage ss;
	bool v4 = ip_is_v4(&a->ip);
	socklen_t len = addr_to_sockaddr(a, v4, &ss);
	int fd = socket(v4 ? AF_INET : AF_INET6, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	int on = 1;

	if (fd < 0)
		return -1;
	if (conf->may_come_later)
		let_come_later(fd, v4);
	/* Connections inherit this. Without it, the last messages of a TLS handshake wait for the
	 * acknowledgement of the first, which costs a round trip. */
	(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
	share_port(conf, fd, a->port, 1);
	bool listens = setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) == 0 &&
	               (v4 || setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof(on)) == 0) &&
	               bind(fd, (struct sockaddr *)&ss, len) == 0 && listen(fd, BACKLOG) == 0 &&
	               getsockname(fd, (struct sockaddr *)&ss, &len) == 0;
	int saved = errno;
	share_port(conf, fd, a->port, 0);
	if (listens)
		addr_from_sockaddr(&ss, a);
	else
		close(fd);
	errno = saved;
	return listens ? fd : -1;
}

/* Opens the socket for one more address, or takes it over. Returns 0, or -1 with errno. */
static int listener_open(struct http_server *s, const struct addr *at)
{
	struct listener *l = &s->listeners[s->count];

	l->server = s;
	l->addr = *at;
	const struct listener *old = listener_at(s->conf.replaces, s->conf.replaces_count, at);
	l->fd = old ? fcntl(old->fd, F_DUPFD_CLOEXEC, 0) : listen_at(&l->addr, &s->conf);
	s->count += l->fd >= 0;
	return l->fd >= 0 ? 0 : -1;
}

/* The thread that checks the connections, about once a second while there are any. */
static void *check(void *arg)
{
	struct http_server *s = arg;
	struct timespec next;

	pthread_mutex_lock(&s->lock);
	while (!s->stopping) {
		if (s->connections == 0) {
			pthread_cond_wait(&s->wake, &s->lock);
			continue;
		}
		next = clock_deadline(CLOCK_MONOTONIC, CHECK_S * UINT64_C(1000));
		pthread_cond_timedwait(&s->wake, &s->lock, &next);
		pthread_mutex_unlock(&s->lock);
		for (size_t i = 0; i < s->count; i++) {
			conns_check(&s->listeners[i].conns, conns_now_ms());
			conns_check(&s->listeners[i].unproved, conns_now_ms());
		}
		pthread_mutex_lock(&s->lock);
	}
	pthread_mutex_unlock(&s->lock);
	return NULL;
}

static struct http_server *server_new(const struct http_conf *conf)
{
	struct http_server *s = calloc(1, sizeof(*s));

	if (!s)
		return NULL;
	s->conf = *conf;
	s->conf.connections = conf->connections ? conf->connections : HTTP_CONNECTIONS;
	s->conf.connections_each = conf->connections_each ? conf->connections_each
	                                                  : HTTP_CONNECTIONS_EACH;
	s->conf.idle_s = conf->idle_s ? conf->idle_s : HTTP_IDLE_S;
	s->owners = 1;
	pthread_mutex_init(&s->lock, NULL);
	thread_cond_init(&s->wake);
	link_init(&s->waiting);
	return s;
}

/* Describes errno as an error of this address, and returns its code. */
static int refusal_of(const struct addr *a, char reason[static HTTP_REASON])
{
	char at[ADDR_TEXT_MAX];
	int saved = errno;

	addr_format(a, at);
	snprintf(reason, HTTP_REASON, "%s: %s", at, strerror(saved));
	return saved == EADDRINUSE ? DHT_EBUSY : DHT_ESYSTEM;
}

/* Starts all threads. They inherit the calling thread's signal mask. No connection is accepted
 * before all addresses are bound, as a failure would cut it. */
static int start_all(struct http_server *s, char reason[static HTTP_REASON])
{
	for (size_t i = 0; i < s->conf.listen_count; i++)
		if (listener_open(s, &s->conf.listen[i]) != 0)
			return refusal_of(&s->conf.listen[i], reason);
	for (size_t i = 0; i < s->count; i++)
		if (http_listener_start(&s->listeners[i]) != 0)
			return refusal_of(&s->conf.listen[i], reason);
	s->checks = pthread_create(&s->checker, NULL, check, s) == 0;
	if (s->checks)
		return 0;
	snprintf(reason, HTTP_REASON, "cannot start a thread for the HTTP server");
	return DHT_ESYSTEM;
}

int http_start(
	struct http_server **out, const struct http_conf *conf, char reason[static HTTP_REASON])
{
	struct http_server *s = server_new(conf);
	sigset_t all, before;

	if (!s) {
		snprintf(reason, HTTP_REASON, "%s", err_text(DHT_ENOMEM));
		return DHT_ENOMEM;
	}
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	int err = start_all(s, reason);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	s->conf.listen = NULL;
	s->conf.replaces = NULL;
	if (err == 0)
		*out = s;
	else
		http_stop(s);
	return err;
}

struct addr http_address(const struct http_server *s, size_t i)
{
	return s->listeners[i].addr;
}

uint64_t http_sent(struct http_server *s)
{
	uint64_t sent = 0;

	for (size_t i = 0; s && i < s->count; i++)
		sent += conns_sent(&s->listeners[i].conns);
	return sent;
}

void http_retire(struct http_server *s, struct http_server *const *heirs, size_t count)
{
	if (!s)
		return;
	pthread_mutex_lock(&s->lock);
	s->retired = true;
	pthread_mutex_unlock(&s->lock);
	for (struct listener *l = s->listeners; l < s->listeners + s->count; l++) {
		if (l->demux)
			demux_retire(l->demux);
		else
			MHD_quiesce_daemon(l->daemon);
		/* The descriptor has to stay open until the daemon stops. */
		if (!listener_at(heirs, count, &l->addr))
			shutdown(l->fd, SHUT_RDWR);
		conns_retire(&l->conns);
	}
}

bool http_is_busy(struct http_server *s)
{
	if (!s)
		return false;
	pthread_mutex_lock(&s->lock);
	bool busy = s->connections > 0;
	pthread_mutex_unlock(&s->lock);
	for (size_t i = 0; i < s->count; i++)
		busy |= demux_is_busy(s->listeners[i].demux);
	return busy;
}

static void listener_stop(struct listener *l)
{
	const struct http_server *s = l->server;

	demux_stop(l->demux);
	if (l->tls_daemon)
		MHD_stop_daemon(l->tls_daemon);
	if (l->daemon)
		MHD_stop_daemon(l->daemon);
	if (l->is_started) {
		conns_fini(&l->conns);
		conns_fini(&l->unproved);
	}
	if (l->fd >= 0 && (!l->daemon || s->retired || l->tls_daemon))
		close(l->fd);
}

void http_stop(struct http_server *s)
{
	if (!s)
		return;
	pthread_mutex_lock(&s->lock);
	s->stopping = true;
	pthread_cond_signal(&s->wake);
	http_wake_requests(s);
	pthread_mutex_unlock(&s->lock);
	if (s->checks)
		pthread_join(s->checker, NULL);
	for (size_t i = 0; i < s->count; i++)
		listener_stop(&s->listeners[i]);
	http_server_release(s);
}
