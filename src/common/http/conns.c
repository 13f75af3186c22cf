/* SPDX-License-Identifier: BSD-2-Clause */
#include "http/conns.h"

#include <linux/sockios.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <poll.h>
#include <sodium.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "sys/clock.h"
#include "sys/fd.h"

#define SOURCES 4096

void conns_init(struct conns *c, unsigned limit, uint64_t idle_ms, uint32_t slowest)
{
	*c = (struct conns){.limit = limit, .idle_ms = idle_ms, .slowest = slowest};
	randombytes_buf(c->key, sizeof(c->key));
	pthread_mutex_init(&c->lock, NULL);
	link_init(&c->idle);
	link_init(&c->sending);
	link_init(&c->open);
}

void conns_fini(struct conns *c)
{
	pthread_mutex_destroy(&c->lock);
}

static struct conn *conn_of(struct link *link)
{
	return container_of(link, struct conn, link);
}

/* The number of bytes that the client's machine has acknowledged, plus 1 so that it is never 0. */
static uint64_t taken(int fd)
{
	struct tcp_info info = {};
	socklen_t len = sizeof(info);

	getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len);
	return info.tcpi_bytes_acked + 1;
}

/* The kernel still sends what a closed socket has queued, unless a reset has taken its peer. */
static uint64_t sent_in_all(int fd)
{
	struct sockaddr_storage peer;
	socklen_t len = sizeof(peer);
	uint64_t before = 0;
	int queued = 0;

	if (getpeername(fd, (struct sockaddr *)&peer, &len) != 0)
		return taken(fd) - 1;
	/* The two numbers fit only if nothing was acknowledged in between. */
	for (uint64_t now; (now = taken(fd)) != before; before = now)
		(void)ioctl(fd, SIOCOUTQ, &queued);
	return before - 1 + (uint64_t)queued;
}

static void forget(struct conns *c, struct conn *one)
{
	if (!link_alone(&one->member))
		c->sent += sent_in_all(one->fd);
	link_remove(&one->link);
	link_remove(&one->member);
}

static void end(struct conns *c, struct conn *one)
{
	forget(c, one);
	shutdown(one->fd, SHUT_RDWR);
}

/* Picks the connection to evict: one from the client address that has the most responses in
 * progress. Returns `new` if no address has many more than the address of `new`. The margin allows
 * for different addresses with the same hash. */
static struct conn *find_greedy(const struct conns *c, struct conn *new)
{
	uint16_t held[SOURCES] = {}, most = 0;
	struct conn *found = new;

	for (struct link *l = c->sending.next; l != &c->sending; l = l->next)
		if (++held[conn_of(l)->source] > most) {
			found = conn_of(l);
			most = held[found->source];
		}
	return most > held[new->source] + 1 + c->limit / 64 ? found : new;
}

/* Whether the new connection's client stays within its limit, if necessary by ending one of its
 * idle connections. Only a connection that has had a response is ended: a client expects that a
 * kept-alive connection may close, and retries. */
static bool fits_client(struct conns *c, const struct conn *new)
{
	unsigned held = 0;

	if (c->each == 0 || c->count <= c->each)
		return true;
	for (struct link *l = c->open.next; l != &c->open; l = l->next)
		held += ip_equal(&container_of(l, struct conn, member)->client, &new->client);
	if (held <= c->each)
		return true;
	for (struct link *l = c->idle.next; l != &c->idle; l = l->next)
		if (conn_of(l)->served && ip_equal(&conn_of(l)->client, &new->client)) {
			end(c, conn_of(l));
			return true;
		}
	return false;
}

/* Whether the new connection fits within the total limit, if necessary by evicting another. */
static bool fits_all(struct conns *c, struct conn *new)
{
	struct conn *loser = NULL;

	if (c->count > c->limit - c->limit / 4 && conn_of(c->idle.next) != new)
		loser = conn_of(c->idle.next);
	else if (c->count > c->limit)
		loser = find_greedy(c, new);
	if (loser && loser != new && c->evicted)
		c->evicted(c->arg, &loser->client);
	if (loser && loser != new)
		end(c, loser);
	return loser != new;
}

enum conns_verdict conns_offer(
	struct conns *c, struct conn *one, int fd, const struct ip *client, uint64_t now_ms)
{
	struct ip source = ip_source(client);
	enum conns_verdict verdict = CONNS_TAKEN;

	*one = (struct conn){.client = *client, .fd = fd, .since_ms = now_ms, .file = -1};
	one->source = keyed_hash64(c->key, source.b, sizeof(source.b)) % SOURCES;
	pthread_mutex_lock(&c->lock);
	c->count++;
	link_append(&c->idle, &one->link);
	link_append(&c->open, &one->member);
	if (!fits_client(c, one))
		verdict = CONNS_CLIENT_FULL;
	else if (!fits_all(c, one))
		verdict = CONNS_FULL;
	if (verdict != CONNS_TAKEN)
		forget(c, one);
	pthread_mutex_unlock(&c->lock);
	return verdict;
}

enum conns_verdict conns_add(
	struct conns *c, struct conn *one, int fd, const struct ip *client, uint64_t now_ms)
{
	enum conns_verdict verdict = conns_offer(c, one, fd, client, now_ms);

	if (verdict != CONNS_TAKEN && c->refusal)
		(void)send(fd, c->refusal, strlen(c->refusal), MSG_DONTWAIT | MSG_NOSIGNAL);
	if (verdict != CONNS_TAKEN)
		shutdown(fd, SHUT_RDWR);
	return verdict;
}

void conns_remove(struct conns *c, struct conn *one)
{
	pthread_mutex_lock(&c->lock);
	c->count--;
	forget(c, one);
	pthread_mutex_unlock(&c->lock);
}

void conns_set_idle(struct conns *c, struct conn *one, uint64_t now_ms)
{
	pthread_mutex_lock(&c->lock);
	link_remove(&one->link);
	one->since_ms = now_ms;
	one->served = true;
	link_append(&c->idle, &one->link);
	pthread_mutex_unlock(&c->lock);
}

void conns_set_busy(struct conns *c, struct conn *one)
{
	pthread_mutex_lock(&c->lock);
	link_remove(&one->link);
	pthread_mutex_unlock(&c->lock);
}

void conns_set_sending(struct conns *c, struct conn *one, int file, uint64_t now_ms)
{
	struct stat st = {};

	if (file >= 0)
		fstat(file, &st);
	pthread_mutex_lock(&c->lock);
	link_remove(&one->link);
	one->since_ms = now_ms;
	one->taken = 0;
	one->file = file;
	one->size = st.st_size;
	one->changed = st.st_mtim;
	link_append(&c->sending, &one->link);
	pthread_mutex_unlock(&c->lock);
}

static bool file_changed(const struct conn *one)
{
	struct stat st;

	return one->file >= 0 && fstat(one->file, &st) == 0 &&
	       (st.st_size != one->size || st.st_mtim.tv_sec != one->changed.tv_sec ||
		       st.st_mtim.tv_nsec != one->changed.tv_nsec);
}

/* Measures the client's speed over consecutive periods of idle_ms. Most responses are complete
 * before the first sample is taken, so they cost nothing here. */
static bool too_slow(const struct conns *c, struct conn *one, uint64_t now_ms)
{
	uint64_t before = one->taken;

	if (before && now_ms - one->since_ms < c->idle_ms)
		return false;
	one->since_ms = now_ms;
	one->taken = taken(one->fd);
	return before && (one->taken - before) * 1000 < c->slowest * c->idle_ms;
}

void conns_check(struct conns *c, uint64_t now_ms)
{
	struct link *next;

	pthread_mutex_lock(&c->lock);
	/* A connection may have come after the caller read the clock. */
	while (!link_alone(&c->idle) && now_ms >= conn_of(c->idle.next)->since_ms + c->idle_ms)
		end(c, conn_of(c->idle.next));
	for (struct link *l = c->idle.next; c->retired && l != &c->idle; l = next) {
		next = l->next;
		if (conn_of(l)->served)
			end(c, conn_of(l));
	}
	for (struct link *l = c->sending.next; l != &c->sending; l = next) {
		next = l->next;
		if (file_changed(conn_of(l)) || too_slow(c, conn_of(l), now_ms))
			end(c, conn_of(l));
	}
	pthread_mutex_unlock(&c->lock);
}

void conns_retire(struct conns *c)
{
	pthread_mutex_lock(&c->lock);
	c->retired = true;
	pthread_mutex_unlock(&c->lock);
}

uint64_t conns_sent(struct conns *c)
{
	pthread_mutex_lock(&c->lock);
	uint64_t sent = c->sent;
	for (struct link *l = c->open.next; l != &c->open; l = l->next)
		sent += taken(container_of(l, struct conn, member)->fd) - 1;
	pthread_mutex_unlock(&c->lock);
	return sent;
}

bool conns_has_left(const struct conn *one)
{
	return fd_is_ready(one->fd, POLLRDHUP, 0);
}

uint64_t conns_now_ms(void)
{
	return clock_read_us(CLOCK_MONOTONIC_COARSE) / 1000;
}
