/* SPDX-License-Identifier: BSD-2-Clause */
#include "client/sockets.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

/* The next header needs struct timespec, which musl declares only in time.h. */
#include <linux/errqueue.h>

#define RECEIVE_MAX  32    /* datagrams in one system call */
#define RECEIVE_SIZE 65536 /* any datagram fits; pages that are not touched cost nothing */
#define ROUNDS_MAX   16    /* system calls for one socket before the next one has its turn */
#define ERRORS_MAX   256   /* errors read from one queue before going on */
#define EVENTS_MAX   SOCKETS_MAX
#define BUFFER_IN    (4 << 20)
#define BUFFER_OUT   (1 << 20)

static void sock_close(struct sock *sock)
{
	if (sock->fd >= 0)
		close(sock->fd);
	sock->fd = -1;
}

static int set_option(int fd, int level, int name, int value)
{
	return setsockopt(fd, level, name, &value, sizeof(value));
}

/* Lets large datagrams be fragmented, as they could not travel otherwise, and asks for large
 * buffers; the system may grant less. Only IP_RECVERR must work. */
static int set_options(int fd, bool v6)
{
	(void)set_option(fd, SOL_SOCKET, SO_RCVBUF, BUFFER_IN);
	(void)set_option(fd, SOL_SOCKET, SO_SNDBUF, BUFFER_OUT);
	if (v6) {
		(void)set_option(fd, IPPROTO_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_DONT);
		(void)set_option(fd, IPPROTO_IPV6, IPV6_V6ONLY, 1);
		return set_option(fd, IPPROTO_IPV6, IPV6_RECVERR, 1);
	}
	(void)set_option(fd, IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_DONT);
	return set_option(fd, IPPROTO_IP, IP_RECVERR, 1);
}

static int sock_open(struct sockets *s, uint32_t tag, bool v6)
{
	struct sock *sock = &s->all[tag];
	struct epoll_event event = {.events = EPOLLIN, .data.u32 = tag};

	sock->fd = socket(v6 ? AF_INET6 : AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (sock->fd < 0)
		return DHT_ERR_SYSTEM;
	if (set_options(sock->fd, v6) || epoll_ctl(s->epoll_fd, EPOLL_CTL_ADD, sock->fd, &event)) {
		int saved = errno;
		sock_close(sock);
		errno = saved;
		return DHT_ERR_SYSTEM;
	}
	return 0;
}

/* Replaces a socket by a new one, on another port. Returns it, or NULL with errno set. */
static struct sock *sock_renew(struct sockets *s, struct sock *sock, uint32_t generation, bool v6)
{
	/* After a fork another process may share the socket, and then close() would leave it in the
	 * epoll set. */
	if (sock->fd >= 0)
		(void)epoll_ctl(s->epoll_fd, EPOLL_CTL_DEL, sock->fd, NULL);
	sock_close(sock);
	sock->since = sock->generation = generation;
	return sock_open(s, (uint32_t)(sock - s->all), v6) == 0 ? sock : NULL;
}

static bool sock_serves(const struct sock *sock, uint32_t generation)
{
	return sock->fd >= 0 && sock->since <= generation && generation <= sock->generation;
}

/* The socket for a datagram, opened if necessary; NULL with errno. */
static struct sock *sock_for(struct sockets *s, const struct requester_datagram *d)
{
	bool v6 = s->servers[d->server].to.ss_family == AF_INET6;
	uint32_t generation = d->path.generation;

	if (d->path.slot != 0) {
		struct sock *own = &s->all[d->path.slot - 1];
		return sock_serves(own, generation) ? own : sock_renew(s, own, generation, v6);
	}
	struct sock *pair = &s->all[SOCKETS_OWN + 2 * v6];
	bool is_second = pair[1].fd >= 0 && (pair[0].fd < 0 || pair[1].since > pair[0].since);
	struct sock *newer = &pair[is_second], *older = &pair[!is_second];

	if (sock_serves(newer, generation))
		return newer;
	if (sock_serves(older, generation) || sock_renew(s, older, generation, v6))
		return older;
	if (generation > newer->generation)
		newer->generation = generation;
	return newer->fd >= 0 ? newer : NULL;
}

int sockets_init(
	struct sockets *s, const struct resolved *servers, size_t server_count, size_t max_datagram)
{
	*s = (struct sockets){
		.servers = servers,
		.server_count = server_count,
		.max_datagram = max_datagram,
	};
	for (size_t i = 0; i < SOCKETS_MAX; i++)
		s->all[i].fd = -1;
	s->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	s->out = malloc(SOCKETS_SEND_MAX * max_datagram);
	s->in = malloc((size_t)RECEIVE_MAX * RECEIVE_SIZE);
	if (s->epoll_fd >= 0 && s->out && s->in)
		return 0;
	int err = s->epoll_fd < 0 ? DHT_ERR_SYSTEM : DHT_ERR_MEMORY;
	int saved = errno;
	sockets_fini(s);
	errno = saved;
	return err;
}

void sockets_fini(struct sockets *s)
{
	for (size_t i = 0; i < SOCKETS_MAX; i++)
		sock_close(&s->all[i]);
	if (s->epoll_fd >= 0)
		close(s->epoll_fd);
	s->epoll_fd = -1;
	free(s->out);
	free(s->in);
	s->out = s->in = NULL;
}

/* ---- Datagrams that could not be delivered ---- */

/* Whether this error means that the server cannot be reached. Others, such as 'datagram too large',
 * say nothing about the server. */
static bool means_unreachable(const struct sock_extended_err *e)
{
	if (e->ee_origin != SO_EE_ORIGIN_ICMP && e->ee_origin != SO_EE_ORIGIN_ICMP6)
		return false;
	return e->ee_errno == ECONNREFUSED || e->ee_errno == EHOSTUNREACH ||
	       e->ee_errno == ENETUNREACH || e->ee_errno == EACCES;
}

static bool error_of(struct msghdr *m)
{
	for (struct cmsghdr *c = CMSG_FIRSTHDR(m); c; c = CMSG_NXTHDR(m, c)) {
		struct sock_extended_err e;
		bool v4 = c->cmsg_level == IPPROTO_IP && c->cmsg_type == IP_RECVERR;
		bool v6 = c->cmsg_level == IPPROTO_IPV6 && c->cmsg_type == IPV6_RECVERR;
		if ((v4 || v6) && c->cmsg_len >= CMSG_LEN(sizeof(e))) {
			memcpy(&e, CMSG_DATA(c), sizeof(e));
			return means_unreachable(&e);
		}
	}
	return false;
}

static void tell_unreachable(struct sockets *s, struct requester *r,
	const struct requester_time *now, struct requester_path path,
	const struct sockaddr_storage *to)
{
	struct addr addr;

	if (addr_from_sockaddr(to, &addr))
		return;
	for (size_t i = 0; i < s->server_count; i++)
		if (addr_equal(&s->servers[i].addr, &addr))
			requester_unreachable(r, now, path, i);
}

/* Drains a socket's error queue. Returns whether it had any entries. */
static bool read_errors(struct sockets *s, struct sock *sock, struct requester_path path,
	struct requester *r, const struct requester_time *now)
{
	for (int i = 0; i < ERRORS_MAX; i++) {
		union {
			struct cmsghdr align;
			uint8_t bytes[256];
		} control;
		struct sockaddr_storage to = {};
		uint8_t byte;
		struct iovec iov = {.iov_base = &byte, .iov_len = 1};
		struct msghdr m = {
			.msg_name = &to,
			.msg_namelen = sizeof(to),
			.msg_iov = &iov,
			.msg_iovlen = 1,
			.msg_control = &control,
			.msg_controllen = sizeof(control),
		};
		if (recvmsg(sock->fd, &m, MSG_ERRQUEUE | MSG_DONTWAIT) < 0)
			return i > 0;
		if (error_of(&m))
			tell_unreachable(s, r, now, path, &to);
	}
	return true;
}

static struct requester_path path_of(const struct sock *sock, uint32_t tag)
{
	return (struct requester_path){
		.slot = (uint16_t)(tag < SOCKETS_OWN ? tag + 1 : 0),
		.generation = sock->generation,
	};
}

/* ---- Sending ---- */

/* Turns EPOLLOUT on or off. While blocked, datagrams wait until the socket is writable. */
static int set_blocked(struct sockets *s, const struct sock *sock, bool blocked)
{
	struct epoll_event event = {.events = EPOLLIN, .data.u32 = (uint32_t)(sock - s->all)};

	if (blocked)
		event.events |= EPOLLOUT;
	if (epoll_ctl(s->epoll_fd, EPOLL_CTL_MOD, sock->fd, &event))
		return DHT_ERR_SYSTEM;
	s->blocked = blocked;
	return 0;
}

/* How many of the waiting datagrams, from the first on, go through the same socket. */
static size_t run_length(const struct sockets *s)
{
	const struct requester_datagram *d = &s->waiting[s->first];
	sa_family_t family = s->servers[d->server].to.ss_family;
	size_t n = 1;

	while (s->first + n < s->end && d[n].path.slot == d->path.slot &&
		d[n].path.generation == d->path.generation &&
		s->servers[d[n].server].to.ss_family == family)
		n++;
	return n;
}

/* Sends n datagrams with one system call. Returns how many were sent, or -1 with errno set. */
static int send_run(struct sockets *s, const struct sock *sock, size_t n)
{
	struct mmsghdr messages[SOCKETS_SEND_MAX] = {};
	struct iovec iov[SOCKETS_SEND_MAX];

	for (size_t i = 0; i < n; i++) {
		const struct requester_datagram *d = &s->waiting[s->first + i];
		const struct resolved *server = &s->servers[d->server];
		iov[i].iov_base = s->out + (s->first + i) * s->max_datagram;
		iov[i].iov_len = d->len;
		messages[i].msg_hdr.msg_name = (void *)&server->to;
		messages[i].msg_hdr.msg_namelen = server->to_len;
		messages[i].msg_hdr.msg_iov = &iov[i];
		messages[i].msg_hdr.msg_iovlen = 1;
	}
	return sendmmsg(sock->fd, messages, (unsigned)n, MSG_DONTWAIT);
}

/* Sends the leading queued datagrams that share a socket, and returns like send_run(). The socket
 * may report an error of an earlier datagram; then this drains the error queue and retries. */
static int try_run(
	struct sockets *s, struct sock *sock, struct requester *r, const struct requester_time *now)
{
	struct requester_path path = s->waiting[s->first].path;

	for (int i = 0;; i++) {
		int sent = send_run(s, sock, run_length(s));
		if (sent > 0 || errno == EAGAIN || errno == ENOBUFS || i == ERRORS_MAX)
			return sent;
		int error = errno;
		/* Even with an empty error queue, the error may belong to an earlier datagram, so
		 * retry once. */
		if (error != EINTR && !read_errors(s, sock, path, r, now) && i > 0) {
			errno = error;
			return -1;
		}
	}
}

/* Whether this process lacks a resource, as opposed to a route to the server. */
static bool is_shortage(int error)
{
	return error == EMFILE || error == ENFILE || error == ENOMEM;
}

/* Sends the leading queued datagrams that share a socket. If that fails, drops the first one.
 * Returns 0, or DHT_ERR_SYSTEM with errno set. */
static int send_first(struct sockets *s, struct requester *r, const struct requester_time *now)
{
	const struct requester_datagram *d = &s->waiting[s->first];
	struct sock *sock = sock_for(s, d);
	int sent = sock ? try_run(s, sock, r, now) : -1;

	if (sent > 0) {
		s->first += (size_t)sent;
		return 0;
	}
	if (is_shortage(errno))
		return DHT_ERR_SYSTEM;
	if (sock && errno == EAGAIN)
		return set_blocked(s, sock, true);
	/* ENOBUFS means that the device's queue is full. Treat it as packet loss. */
	if (errno != ENOBUFS)
		requester_unreachable(r, now, d->path, d->server);
	s->first++;
	return 0;
}

int sockets_send(struct sockets *s, struct requester *r, const struct requester_time *now)
{
	for (;;) {
		while (s->first < s->end && !s->blocked) {
			int err = send_first(s, r, now);
			if (err)
				return err;
		}
		if (s->blocked)
			return 0;
		s->first = s->end = 0;
		while (s->end < SOCKETS_SEND_MAX &&
			requester_output(
				r, now, s->out + s->end * s->max_datagram, &s->waiting[s->end]))
			s->end++;
		if (s->end == 0)
			return 0;
	}
}

/* ---- Receiving ---- */

static int receive_some(struct sockets *s, const struct sock *sock, struct mmsghdr *messages,
	struct sockaddr_storage *from)
{
	struct iovec iov[RECEIVE_MAX];

	for (size_t i = 0; i < RECEIVE_MAX; i++) {
		iov[i].iov_base = s->in + i * RECEIVE_SIZE;
		iov[i].iov_len = RECEIVE_SIZE;
		messages[i] = (struct mmsghdr){
			.msg_hdr.msg_name = &from[i],
			.msg_hdr.msg_namelen = sizeof(from[i]),
			.msg_hdr.msg_iov = &iov[i],
			.msg_hdr.msg_iovlen = 1,
		};
	}
	return recvmmsg(sock->fd, messages, RECEIVE_MAX, MSG_DONTWAIT, NULL);
}

static void receive_all(struct sockets *s, struct sock *sock, struct requester_path path,
	struct requester *r, const struct requester_time *now)
{
	struct mmsghdr messages[RECEIVE_MAX];
	struct sockaddr_storage from[RECEIVE_MAX];

	for (int round = 0; round < ROUNDS_MAX; round++) {
		int n = receive_some(s, sock, messages, from);
		if (n < 0 && errno != EAGAIN && errno != EWOULDBLOCK && errno != EINTR)
			(void)read_errors(s, sock, path, r, now);
		for (int i = 0; i < n; i++) {
			struct addr addr;
			if (addr_from_sockaddr(&from[i], &addr) == 0)
				requester_input(r, now, path, &addr,
					s->in + (size_t)i * RECEIVE_SIZE, messages[i].msg_len);
		}
		if (n < RECEIVE_MAX)
			return;
	}
}

int sockets_receive(struct sockets *s, struct requester *r, const struct requester_time *now)
{
	struct epoll_event events[EVENTS_MAX];
	int n = epoll_wait(s->epoll_fd, events, EVENTS_MAX, 0);

	if (n < 0)
		return errno == EINTR ? 0 : DHT_ERR_SYSTEM;
	for (int i = 0; i < n; i++) {
		uint32_t tag = events[i].data.u32;
		struct sock *sock = &s->all[tag];
		struct requester_path path = path_of(sock, tag);
		if (events[i].events & EPOLLERR)
			(void)read_errors(s, sock, path, r, now);
		/* Also receive after EPOLLERR: an error without an entry in the error queue is
		 * cleared only by receiving. */
		if (events[i].events & (EPOLLIN | EPOLLERR))
			receive_all(s, sock, path, r, now);
		if (events[i].events & EPOLLOUT)
			(void)set_blocked(s, sock, false);
	}
	return 0;
}
