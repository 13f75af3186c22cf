/* SPDX-License-Identifier: BSD-2-Clause */
/* What http.c (connections and requests) and http_listen.c (sockets, start and stop) share. */
#ifndef DHT_HTTP_HTTP_IMPL_H
#define DHT_HTTP_HTTP_IMPL_H

#include <microhttpd.h>
#include <pthread.h>
#include <stdatomic.h>

#include "http/conns.h"
#include "http/http.h"

/* One address that the server listens at. */
struct listener {
	struct http_server *server;
	struct addr addr;
	int fd; /* the listening socket; libmicrohttpd owns it from its start until it is retired */
	struct MHD_Daemon *daemon;
	struct conns conns;
};

struct http_server {
	struct http_conf conf;
	atomic_uint owners;   /* reference count: the caller until http_stop(), and each request */
	pthread_mutex_t lock; /* guards the fields below, and the marked fields of each request */
	pthread_cond_t wake;  /* wakes the thread that checks the connections */
	bool stopping, retired;
	unsigned connections;
	struct link waiting; /* requests that have no answer yet */
	pthread_t checker;
	bool checks; /* the checker thread is running */
	size_t count;
	struct listener listeners[HTTP_LISTEN_MAX];
};

/* Starts to accept connections at the listener's socket. Returns 0, or -1 with errno. */
int http_listener_start(struct listener *l);

/* Wakes the requests that wait for their answer. The caller holds the lock. */
void http_wake_requests(struct http_server *s);

/* Drops a reference to the server, and frees it with the last. */
void http_server_release(struct http_server *s);

#endif
