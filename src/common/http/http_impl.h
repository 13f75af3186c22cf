/* SPDX-License-Identifier: BSD-2-Clause */
/* What http.c (connections and requests), http_listen.c (sockets, start and stop) and http_tls.c
 * share. */
#ifndef DHT_HTTP_HTTP_IMPL_H
#define DHT_HTTP_HTTP_IMPL_H

#include <microhttpd.h>
#include <pthread.h>
#include <stdatomic.h>

#include "http/conns.h"
#include "http/demux.h"
#include "http/http.h"

#define HTTP_TLS_OPTIONS 4

/* One address that the server listens at. */
struct listener {
	struct http_server *server;
	struct addr addr;
	/* The listening socket. Without TLS, libmicrohttpd owns it until it is retired. */
	int fd;
	struct MHD_Daemon *daemon;
	bool is_started; /* both struct conns are initialised */
	struct conns conns;
	/* With TLS the demux accepts the connections, and gives each to one of two daemons. */
	struct demux *demux;
	struct MHD_Daemon *tls_daemon;
	struct conns unproved; /* TLS connections before their first request */
};

struct connection {
	struct conn conn;
	struct conns *conns; /* the listener's `conns` or `unproved`, whichever has it */
	bool is_tls;
	char identity[HTTP_IDENTITY_MAX]; /* the one that has a secret, or "" */
	bool is_refused;                  /* its ClientHello was not accepted */
	enum http_refusal failure;        /* the reason for that */
	bool knows_user;
	uid_t user;
	bool (*find_certificate)(char pem[static HTTP_PEM_MAX]); /* NULL: it is shown none */
	struct gnutls_certificate_credentials_st *certificate;   /* NULL: none was found */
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

/* Returns NULL if there was no memory for it. */
struct connection *http_connection_of(struct MHD_Connection *connection);

/* Writes the options that make a daemon speak TLS, and their end. */
void http_tls_options(struct listener *l, struct MHD_OptionItem out[static HTTP_TLS_OPTIONS]);

/* Keeps c->is_refused current. Call it before the handshake. */
void http_tls_watch(struct MHD_Connection *connection, struct connection *c);

/* Frees what the handshake has left in c. */
void http_tls_forget(struct connection *c);

/* Whether the finished handshake was made with the secret of c->identity, or with c->certificate.
 */
[[nodiscard]] bool http_tls_is_proved(
	struct MHD_Connection *connection, const struct connection *c);

/* The take() callback for struct demux_conf. */
void http_tls_take(void *listener, int fd, const struct addr *client, bool is_tls);

/* Wakes the requests that wait for their answer. The caller holds the lock. */
void http_wake_requests(struct http_server *s);

/* Drops a reference to the server, and frees it with the last. */
void http_server_release(struct http_server *s);

#endif
