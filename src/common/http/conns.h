/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * conns: tracks an HTTP server's open connections, and ends those that are idle, too slow or stuck.
 *
 *     idle ──▶ busy ──▶ sending ──▶ idle        idle also while a request is still coming in
 *
 * To end a connection, this module only calls shutdown() on its socket. libmicrohttpd, which owns
 * the socket, notices that and closes it. All functions are thread-safe.
 */
#ifndef DHT_HTTP_CONNS_H
#define DHT_HTTP_CONNS_H

#include <pthread.h>
#include <stdint.h>
#include <sys/types.h>
#include <time.h>

#include "base/addr.h"
#include "base/keyed.h"
#include "base/link.h"

struct conn {
	struct link link;   /* in conns.idle or conns.sending; in no list while busy */
	struct link member; /* in conns.open, until it is ended */
	struct ip client;
	bool served;       /* at least one response was sent on it */
	int fd;            /* the socket */
	uint16_t source;   /* a hash of the client's IPv4 address or IPv6 /64 */
	uint64_t since_ms; /* when it became idle, or its speed was last sampled */
	uint64_t taken;    /* bytes acknowledged at since_ms, plus 1; 0: no sample yet */
	int file;          /* descriptor of the file being sent; -1: none */
	off_t size;        /* the file's size and mtime when sending began */
	struct timespec changed;
};

struct conns {
	pthread_mutex_t lock;
	struct link idle;    /* longest idle first */
	struct link sending; /* in no order */
	struct link open;    /* all connections that were not ended */
	unsigned count, limit;
	bool retired;  /* conns_retire() was called */
	uint64_t sent; /* bytes sent on connections that have left `open` */
	/* The caller may set these four after conns_init(). */
	unsigned each;       /* most connections from one IP address; 0: no limit */
	const char *refusal; /* text sent to a refused connection; NULL: none */
	/* Reports an eviction by the total limit, with the lock held. May be NULL. */
	void (*evicted)(void *arg, const struct ip *client);
	void *arg;
	uint8_t key[KEYED_KEY_LEN]; /* random key for conn.source */
	uint64_t idle_ms;
	uint32_t slowest; /* the lowest speed allowed, in bytes per second */
};

/* Sets up the tracking of at most `limit` connections. Above three quarters of the limit, each new
 * connection evicts the one that has been idle longest. Above the limit, if none is idle, it evicts
 * a connection of the client address that has the most. If no address has many more connections
 * than the new client's, the new connection is refused. */
void conns_init(struct conns *c, unsigned limit, uint64_t idle_ms, uint32_t slowest);
void conns_fini(struct conns *c);

enum conns_verdict { CONNS_TAKEN, CONNS_FULL, CONNS_CLIENT_FULL };

/* Adds a new connection as idle. The caller keeps `one` valid until conns_remove(), even if the
 * connection is refused. If the client is at its limit (c->each), one of its idle keep-alive
 * connections is ended. If it has none, the new one is refused. */
enum conns_verdict conns_add(
	struct conns *c, struct conn *one, int fd, const struct ip *client, uint64_t now_ms);
/* The same, but a refused connection is left open, so that the caller can say why. */
enum conns_verdict conns_offer(
	struct conns *c, struct conn *one, int fd, const struct ip *client, uint64_t now_ms);
void conns_remove(struct conns *c, struct conn *one);

void conns_set_idle(struct conns *c, struct conn *one, uint64_t now_ms);
void conns_set_busy(struct conns *c, struct conn *one); /* the response is being prepared */
/* file: the descriptor being sent, which must stay open while sending; -1: the body is not a
 * file. */
void conns_set_sending(struct conns *c, struct conn *one, int file, uint64_t now_ms);

/* Ends each connection that has been idle for idle_ms, whose client has read less than `slowest`
 * bytes per second for idle_ms, or whose file has changed. Call it about once a second. */
void conns_check(struct conns *c, uint64_t now_ms);

/* From now on conns_check() also ends each connection that is idle after a response. */
void conns_retire(struct conns *c);

/* The bytes that all clients have acknowledged so far, or that closed sockets still send. */
uint64_t conns_sent(struct conns *c);

/* Whether the client has closed its side, or the connection was ended. */
bool conns_has_left(const struct conn *one);

/* The clock for these functions. */
uint64_t conns_now_ms(void);

#endif
