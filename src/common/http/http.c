/* SPDX-License-Identifier: BSD-2-Clause */
#include "http/http.h"

#include <errno.h>
#include <fcntl.h>
#include <microhttpd.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#include "http/conns.h"
#include "http/csrf.h"
#include "http/http_impl.h"
#include "http/range.h"
#include "http/response.h"
#include "sys/local_user.h"

#define DRAIN_MAX (1 << 20) /* most bytes of an oversized body to read before refusing it */
#define TOO_LONG  "The request is too long.\n"
/* libmicrohttpd's buffer for one connection. It holds the request's headers, a copy of their
 * cookies, and the response's headers. */
#define CONNECTION_MEMORY ((size_t)4 * HTTP_HEAD_MAX)
#define STACK             (1 << 20) /* per thread; parsing nested JSON needs the most */
/* most unsent bytes of a stream in the kernel, so that a client sees an abort quickly */
#define UNSENT_MAX   131072
#define SPARE        8    /* connections beyond a limit, while they are being refused */
#define UNPROVED_MIN 256U /* the limit of unproved connections, if `connections` is lower */
#define REFUSAL                                                                                    \
	"HTTP/1.1 503 Service Unavailable\r\nRetry-After: 1\r\nContent-Length: 0\r\n"              \
	"Connection: close\r\n\r\n"

struct http_request {
	struct listener *listener;
	/* reference count: libmicrohttpd, and the caller from handle() until http_answer() */
	atomic_uint owners;
	const char *method, *path;
	/* host and port, if the request target is an absolute URL; otherwise NULL */
	char *authority;
	char *body;
	size_t length, body_max;
	/* Guarded by the server's lock: */
	struct MHD_Connection *connection; /* NULL: it was closed */
	struct link link;                  /* in server.waiting until it is answered */
	pthread_cond_t wake;
	bool answered, ignores_range;
	struct MHD_Response *response; /* NULL: not answered yet, or out of memory */
	unsigned status;
	int file;                    /* descriptor that the response sends; -1: none */
	bool streams;                /* the body is produced while it is sent */
	struct http_stream follower; /* close() is due when the file is sent; or zeros */
	struct conn *conn;
	bool is_tls;
};

/* ---- Reference counting ---- */

void http_server_release(struct http_server *s)
{
	if (atomic_fetch_sub(&s->owners, 1) != 1)
		return;
	pthread_cond_destroy(&s->wake);
	pthread_mutex_destroy(&s->lock);
	free(s);
}

static void request_release(struct http_request *r)
{
	if (atomic_fetch_sub(&r->owners, 1) != 1)
		return;
	if (r->response)
		MHD_destroy_response(r->response);
	if (r->follower.close)
		r->follower.close(r->follower.arg);
	http_server_release(r->listener->server);
	pthread_cond_destroy(&r->wake);
	free(r->authority);
	free(r->body);
	free(r);
}

static struct http_request *request_new(
	struct listener *l, struct MHD_Connection *connection, const char *method, const char *path)
{
	struct http_request *r = calloc(1, sizeof(*r));

	if (!r)
		return NULL;
	r->listener = l;
	atomic_fetch_add(&l->server->owners, 1);
	r->owners = 1;
	r->connection = connection;
	r->method = method;
	r->path = path;
	r->file = -1;
	link_init(&r->link);
	pthread_cond_init(&r->wake, NULL);
	return r;
}

/* ---- Responses ---- */

static const char *header_of(struct MHD_Connection *connection, const char *name)
{
	return MHD_lookup_connection_value(connection, MHD_HEADER_KIND, name);
}

/* Returns which part of the file the request gets. If the connection is closed, the status is 304,
 * so that no body is prepared. */
static struct range part_of(struct http_request *r, const struct http_file *file)
{
	struct http_server *s = r->listener->server;
	struct range part = {.status = 304};

	pthread_mutex_lock(&s->lock);
	if (r->connection) {
		bool has_range = strcmp(r->method, "GET") == 0 && !r->ignores_range;
		struct range_asked asked = {
			.range = has_range ? header_of(r->connection, "Range") : NULL,
			.if_range = header_of(r->connection, "If-Range"),
			.if_match = header_of(r->connection, "If-Match"),
			.if_none_match = header_of(r->connection, "If-None-Match"),
		};
		part = range_find(&asked, file->etag, file->size);
	}
	pthread_mutex_unlock(&s->lock);
	return part;
}

void http_ignore_range(struct http_request *r)
{
	r->ignores_range = true;
}

struct range http_part(struct http_request *r, const char *etag, uint64_t size)
{
	struct range part = part_of(r, &(struct http_file){-1, size, etag});

	if (part.status == 206 && part.length == size)
		part.status = 200;
	return part;
}

void http_answer(struct http_request *r, const struct http_answer *a)
{
	struct http_server *s = r->listener->server;
	struct range part = {.status = a->status};

	if (a->file)
		part = a->stream ? http_part(r, a->file->etag, a->file->size) : part_of(r, a->file);
	struct MHD_Response *response = response_new(
		a, &part, &(struct response_way){&r->listener->conns, r->conn, r->is_tls});

	pthread_mutex_lock(&s->lock);
	r->answered = true;
	r->response = response;
	r->status = part.status;
	r->file = a->file && part.length ? a->file->fd : -1;
	r->streams = a->stream != NULL;
	if (a->stream && a->file && a->file->fd >= 0)
		r->follower = *a->stream;
	pthread_cond_signal(&r->wake);
	pthread_mutex_unlock(&s->lock);
	request_release(r);
}

void http_drop(struct http_request *r)
{
	struct http_server *s = r->listener->server;

	pthread_mutex_lock(&s->lock);
	r->answered = true;
	pthread_cond_signal(&r->wake);
	pthread_mutex_unlock(&s->lock);
	request_release(r);
}

int http_socket(const struct http_request *r)
{
	return fcntl(r->conn->fd, F_DUPFD_CLOEXEC, 0);
}

/* ---- libmicrohttpd's callbacks ---- */

struct connection *http_connection_of(struct MHD_Connection *connection)
{
	return MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)
	        ->socket_context;
}

static void turn_away(const struct listener *l, const struct addr *client, enum http_refusal why)
{
	const struct http_conf *conf = &l->server->conf;

	if (conf->turned_away)
		conf->turned_away(conf->arg, client, why);
}

static bool is_taken(
	const struct listener *l, const struct addr *client, enum conns_verdict verdict)
{
	if (verdict != CONNS_TAKEN)
		turn_away(l, client, verdict == CONNS_FULL ? HTTP_FULL : HTTP_CLIENT_FULL);
	return verdict == CONNS_TAKEN;
}

static void on_evicted(void *listener, const struct ip *client)
{
	turn_away(listener, &(struct addr){.ip = *client}, HTTP_UNPROVED);
}

static bool is_allowed(void *arg, const struct addr *client)
{
	struct listener *l = arg;
	const struct http_conf *conf = &l->server->conf;

	if (!conf->allow || conf->allow(conf->arg, client, &l->addr))
		return true;
	turn_away(l, client, HTTP_NOT_ALLOWED);
	return false;
}

static enum MHD_Result on_accept(void *arg, const struct sockaddr *sa, socklen_t)
{
	struct addr client = {};

	addr_from_sockaddr(sa, &client);
	return is_allowed(arg, &client) ? MHD_YES : MHD_NO;
}

/* Counts open connections. The first one wakes the thread that checks them. */
static void count_connection(struct http_server *s, bool opened)
{
	pthread_mutex_lock(&s->lock);
	s->connections += opened ? 1 : -1U;
	if (opened && s->connections == 1)
		pthread_cond_signal(&s->wake);
	pthread_mutex_unlock(&s->lock);
}

static struct addr client_of(struct MHD_Connection *connection)
{
	const union MHD_ConnectionInfo *info = MHD_get_connection_info(
		connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS);
	struct addr client = {};

	addr_from_sockaddr(info->client_addr, &client);
	return client;
}

/* Returns NULL if out of memory. on_request() then closes the connection. */
static struct connection *connection_new(struct listener *l, struct MHD_Connection *connection)
{
	int fd = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
	struct addr client = client_of(connection);
	struct connection *c = calloc(1, sizeof(*c));

	if (!c)
		return NULL;
	c->is_tls = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_DAEMON)->daemon ==
	            l->tls_daemon;
	c->conns = c->is_tls ? &l->unproved : &l->conns;
	c->failure = HTTP_NO_IDENTITY;
	if (ip_is_loopback(&client.ip))
		c->find_certificate = l->server->conf.tls.find_certificate;
	if (c->is_tls)
		http_tls_watch(connection, c);
	(void)is_taken(l, &client, conns_add(c->conns, &c->conn, fd, &client.ip, conns_now_ms()));
	return c;
}

static void on_connection(void *arg, struct MHD_Connection *connection, void **context,
	enum MHD_ConnectionNotificationCode what)
{
	struct listener *l = arg;
	struct connection *c = *context;

	if (what == MHD_CONNECTION_NOTIFY_STARTED) {
		*context = connection_new(l, connection);
	} else if (c) {
		struct addr client = client_of(connection);
		if (c->is_refused)
			turn_away(l, &client, c->failure);
		conns_remove(c->conns, &c->conn);
		http_tls_forget(c);
		free(c);
	}
	count_connection(l->server, what == MHD_CONNECTION_NOTIFY_STARTED);
}

/* Appends to the request's body. Bytes beyond body_max are counted, but not stored. */
static bool add_body(struct http_request *r, const char *data, size_t size)
{
	if (r->length + size <= r->body_max) {
		char *body = realloc(r->body, r->length + size);
		if (!body)
			return false;
		memcpy(body + r->length, data, size);
		r->body = body;
	}
	r->length += size;
	return true;
}

/* Waits until there is a response, and sends it. */
static enum MHD_Result send_response(struct http_request *r)
{
	struct http_server *s = r->listener->server;

	pthread_mutex_lock(&s->lock);
	link_append(&s->waiting, &r->link);
	while (!r->answered && !s->stopping)
		pthread_cond_wait(&r->wake, &s->lock);
	link_remove(&r->link);
	bool ok = r->answered && r->response, is_last = s->retired;
	pthread_mutex_unlock(&s->lock);
	if (!ok)
		return MHD_NO;
	if (is_last)
		MHD_add_response_header(r->response, "Connection", "close");
	/* A stream may stall without any fault of the client, so turn libmicrohttpd's timeout off.
	 * conns_check() still ends a client that does not read. */
	if (r->streams) {
		MHD_set_connection_option(r->connection, MHD_CONNECTION_OPTION_TIMEOUT, 0U);
		setsockopt(r->conn->fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &(int){UNSENT_MAX},
			sizeof(int));
	}
	conns_set_sending(&r->listener->conns, r->conn, r->file, conns_now_ms());
	return MHD_queue_response(r->connection, r->status, r->response);
}

static enum MHD_Result queue(struct MHD_Connection *connection, const struct http_answer *a)
{
	struct MHD_Response *response = response_new(a, NULL, NULL);
	enum MHD_Result result = MHD_NO;

	if (response) {
		result = MHD_queue_response(connection, a->status, response);
		MHD_destroy_response(response);
	}
	return result;
}

static enum MHD_Result refuse(struct MHD_Connection *connection, unsigned status, const char *text)
{
	const struct http_answer a = {
		.status = status, .type = "text/plain", .body = text, .length = strlen(text)};

	return queue(connection, &a);
}

/* Moves a TLS connection to the listener's `conns` at its first request, which shows that the
 * handshake has succeeded. Returns false if there is no room. */
static bool promote(struct listener *l, struct MHD_Connection *connection)
{
	struct connection *c = http_connection_of(connection);
	struct addr client = client_of(connection);

	conns_remove(c->conns, &c->conn);
	c->conns = &l->conns;
	return is_taken(l, &client,
		conns_offer(c->conns, &c->conn, c->conn.fd, &client.ip, conns_now_ms()));
}

/* Sends REFUSAL through TLS. */
static enum MHD_Result refuse_for_now(struct MHD_Connection *connection)
{
	static const struct http_header headers[] = {{"Retry-After", "1"}, {"Connection", "close"}};

	return queue(connection,
		&(struct http_answer){.status = 503, .headers = headers, .header_count = 2});
}

/* Decodes %XX. A text with %00 is left encoded, because the NUL would truncate it. */
static size_t unescape(void *, struct MHD_Connection *, char *text)
{
	return strstr(text, "%00") ? strlen(text) : MHD_http_unescape(text);
}

/* The request target may be an absolute URL, whose host then replaces the Host header (RFC 9112,
 * 3.2.2). Returns false if out of memory. */
static bool split_target(struct http_request *r)
{
	static const char scheme[] = "http://";

	if (strncasecmp(r->path, scheme, sizeof(scheme) - 1) != 0)
		return true;
	const char *authority = r->path + sizeof(scheme) - 1;
	size_t len = strcspn(authority, "/");
	r->authority = strndup(authority, len);
	r->path = authority[len] ? authority + len : "/";
	return r->authority;
}

static enum MHD_Result count_host(void *count, enum MHD_ValueKind, const char *name, const char *)
{
	*(unsigned *)count += strcasecmp(name, "Host") == 0;
	return MHD_YES;
}

/* Rejects a request with invalid headers before its body is read. A body that is only a little too
 * long, and already being sent, is read first: closing a socket with unread data resets the
 * connection, and the client might lose the response. */
static enum MHD_Result check_head(struct MHD_Connection *connection, size_t body_max)
{
	const char *length = header_of(connection, "Content-Length");
	unsigned long long most = header_of(connection, "Expect") ? body_max : DRAIN_MAX;
	const union MHD_ConnectionInfo *head = MHD_get_connection_info(
		connection, MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE);
	unsigned hosts = 0;

	MHD_get_connection_values(connection, MHD_HEADER_KIND, count_host, &hosts);
	/* libmicrohttpd 0.9.72 reports an impossible header size. With that version only
	 * CONNECTION_MEMORY limits the headers. */
	if (head && head->header_size > HTTP_HEAD_MAX && head->header_size <= CONNECTION_MEMORY)
		return refuse(connection, 431, TOO_LONG);
	if (hosts > 1)
		return refuse(connection, 400, "The request has more than one Host header.\n");
	if (length && strtoull(length, NULL, 10) > most)
		return refuse(connection, 413, TOO_LONG);
	return MHD_YES;
}

/* libmicrohttpd calls this with a request's headers, then with each chunk of its body, and once
 * more at its end. */
static enum MHD_Result on_request(void *arg, struct MHD_Connection *connection, const char *path,
	const char *method, const char *, const char *data, size_t *size, void **state)
{
	struct listener *l = arg;
	const struct http_conf *conf = &l->server->conf;
	struct connection *c = http_connection_of(connection);
	struct http_request *r = *state;

	if (!c || (c->conns == &l->unproved && !http_tls_is_proved(connection, c)))
		return MHD_NO;
	if (c->conns == &l->unproved && !promote(l, connection))
		return refuse_for_now(connection);
	if (!r) {
		*state = r = request_new(l, connection, method, path);
		if (!r || !split_target(r))
			return MHD_NO;
		r->body_max = conf->body_max ? conf->body_max(r->path) : HTTP_BODY_MAX;
		return check_head(connection, r->body_max);
	}
	if (*size) {
		bool ok = add_body(r, data, *size);
		*size = 0;
		return ok ? MHD_YES : MHD_NO;
	}
	if (r->length > r->body_max)
		return refuse(connection, 413, TOO_LONG);
	r->owners++;
	r->conn = &c->conn;
	r->is_tls = c->is_tls;
	conns_set_busy(&l->conns, r->conn);
	conf->handle(conf->arg, r);
	return send_response(r);
}

static void on_completed(
	void *arg, struct MHD_Connection *connection, void **state, enum MHD_RequestTerminationCode)
{
	struct listener *l = arg;
	struct http_request *r = *state;

	if (!r)
		return;
	conns_set_idle(&l->conns, &http_connection_of(connection)->conn, conns_now_ms());
	pthread_mutex_lock(&l->server->lock);
	r->connection = NULL;
	if (r->streams)
		MHD_set_connection_option(connection, MHD_CONNECTION_OPTION_TIMEOUT,
			(unsigned)l->server->conf.idle_s);
	pthread_mutex_unlock(&l->server->lock);
	request_release(r);
	*state = NULL;
}

/* ---- For http_listen.c ---- */

void http_wake_requests(struct http_server *s)
{
	for (struct link *l = s->waiting.next; l != &s->waiting; l = l->next)
		pthread_cond_signal(&container_of(l, struct http_request, link)->wake);
}

/* flags and `more` are added to what all daemons have. most: its limit of connections. */
static struct MHD_Daemon *start_daemon(
	struct listener *l, unsigned flags, unsigned most, const struct MHD_OptionItem *more)
{
	/* libmicrohttpd's limit is higher than ours, because it counts a connection that
	 * conns_add() has ended until its thread has closed it. */
	return MHD_start_daemon(
		MHD_USE_THREAD_PER_CONNECTION | MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_ITC | flags,
		0, flags & MHD_USE_NO_LISTEN_SOCKET ? NULL : on_accept, l, on_request, l,
		MHD_OPTION_ARRAY, more, MHD_OPTION_THREAD_STACK_SIZE, (size_t)STACK,
		MHD_OPTION_CONNECTION_LIMIT, most + most / 4 + SPARE, MHD_OPTION_CONNECTION_TIMEOUT,
		l->server->conf.idle_s, MHD_OPTION_CONNECTION_MEMORY_LIMIT, CONNECTION_MEMORY,
		MHD_OPTION_STRICT_FOR_CLIENT, 1, MHD_OPTION_NOTIFY_CONNECTION, on_connection, l,
		MHD_OPTION_NOTIFY_COMPLETED, on_completed, l, MHD_OPTION_UNESCAPE_CALLBACK,
		unescape, NULL, MHD_OPTION_END);
}

static bool start_plain(struct listener *l, bool listens)
{
	unsigned each = l->conns.each;
	const struct MHD_OptionItem options[] = {
		{MHD_OPTION_PER_IP_CONNECTION_LIMIT, each ? 2 * each + SPARE : 0, NULL},
		{listens ? MHD_OPTION_LISTEN_SOCKET : MHD_OPTION_END, l->fd, NULL},
		{MHD_OPTION_END, 0, NULL},
	};

	l->daemon = start_daemon(
		l, listens ? 0 : MHD_USE_NO_LISTEN_SOCKET, l->conns.limit, options);
	if (!l->daemon && listens)
		l->fd = -1; /* libmicrohttpd may have closed it */
	return l->daemon;
}

/* This daemon has no limit for each address, which a stranger at a member's address could use up.
 */
static bool start_tls(struct listener *l)
{
	struct MHD_OptionItem options[HTTP_TLS_OPTIONS];

	http_tls_options(l, options);
	l->tls_daemon = start_daemon(l, MHD_USE_NO_LISTEN_SOCKET | MHD_USE_TLS,
		l->conns.limit + 2 * l->unproved.limit, options);
	if (l->tls_daemon && start_plain(l, false))
		l->demux = demux_start(&(struct demux_conf){
			l->fd, l->conns.idle_ms, is_allowed, http_tls_take, on_evicted, l});
	return l->demux;
}

int http_listener_start(struct listener *l)
{
	const struct http_conf *conf = &l->server->conf;
	uint64_t idle_ms = conf->idle_s * UINT64_C(1000);
	bool has_tls = conf->tls.find_secret || conf->tls.find_certificate;

	conns_init(&l->conns, conf->connections, idle_ms, HTTP_SLOWEST);
	l->conns.each = ip_is_loopback(&l->addr.ip) ? 0 : conf->connections_each;
	l->conns.refusal = REFUSAL;
	conns_init(&l->unproved,
		conf->connections > UNPROVED_MIN ? conf->connections : UNPROVED_MIN, idle_ms, 0);
	l->unproved.evicted = on_evicted;
	l->unproved.arg = l;
	l->is_started = true;
	if (has_tls ? start_tls(l) : start_plain(l, true))
		return 0;
	/* Otherwise it is out of threads or memory. */
	errno = has_tls && !MHD_is_feature_supported(MHD_FEATURE_TLS) ? ENOTSUP : EAGAIN;
	return -1;
}

/* ---- The request ---- */

const char *http_method(const struct http_request *r)
{
	return r->method;
}

const char *http_path(const struct http_request *r)
{
	return r->path;
}

const char *http_query(const struct http_request *r, const char *name)
{
	return MHD_lookup_connection_value(r->connection, MHD_GET_ARGUMENT_KIND, name);
}

const char *http_header(const struct http_request *r, const char *name)
{
	return header_of(r->connection, name);
}

const char *http_body(const struct http_request *r, size_t *length)
{
	*length = r->length;
	return r->body;
}

struct addr http_client(const struct http_request *r)
{
	return client_of(r->connection);
}

struct addr http_local(const struct http_request *r)
{
	return r->listener->addr;
}

uid_t http_user(const struct http_request *r)
{
	struct connection *c = http_connection_of(r->connection);

	if (!c->knows_user)
		c->user = local_user_of(r->conn->fd);
	c->knows_user = true;
	return c->user;
}

const char *http_identity(const struct http_request *r)
{
	const char *identity = r->is_tls ? http_connection_of(r->connection)->identity : "";

	return *identity ? identity : NULL;
}

bool http_client_has_left(struct http_request *r)
{
	struct http_server *s = r->listener->server;

	pthread_mutex_lock(&s->lock);
	bool left = s->stopping || !r->connection || conns_has_left(r->conn);
	pthread_mutex_unlock(&s->lock);
	return left;
}

const char *http_host(const struct http_request *r)
{
	return r->authority ? r->authority : http_header(r, "Host");
}

bool http_is_foreign(const struct http_request *r)
{
	const char *host = http_host(r);
	struct addr client = http_client(r);
	bool reads = strcmp(r->method, "GET") == 0 || strcmp(r->method, "HEAD") == 0;

	return csrf_foreign_origin(http_header(r, "Origin"), host) ||
	       ((!reads || ip_is_loopback(&client.ip)) && csrf_foreign_host(host));
}
