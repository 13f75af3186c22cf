/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * http: a small HTTP server over libmicrohttpd, for responses that are short texts, files or
 * streams.
 *
 *     client ─▶ its connection's thread ─▶ handle() ─▶ http_answer(), at once or later
 *
 * The caller decides what to answer. This module does what all responses have in common: ranges,
 * conditional requests (If-Range, If-None-Match, If-Match), HEAD, keep-alive, and these limits:
 * - Each listening address allows `connections` connections, and `connections_each` from one
 *   client. Further ones get 503 with Retry-After, or in a flood are just closed. A loopback
 *   address has no limit per client, because all local programs share one address.
 * - When most connections are in use, a new one evicts the one that has been idle longest. When all
 *   are in use and none is idle, it evicts one of the IPv4 address or IPv6 /64 that has the most. A
 *   client at its own limit loses one of its idle connections.
 * - A client must send its whole request within `idle_s` of the previous response. It must read a
 *   response at HTTP_SLOWEST bytes per second or more, averaged over `idle_s`. So neither slow
 *   senders nor slow readers keep a connection for long.
 * - A request's headers may have HTTP_HEAD_MAX bytes (up to four times as many with libmicrohttpd
 *   0.9.72), and its body usually HTTP_BODY_MAX.
 *
 * Each connection has its own thread, so the limit of connections also limits threads. A file on a
 * slow disk then delays no other client. libmicrohttpd also sends large files in chunks of 2 MB in
 * this mode, which takes a sixth less CPU time than the 128 KB of its thread pools.
 *
 * Files are sent with sendfile(). If a file shrinks meanwhile, the connection is closed, so that
 * the client sees that the response is incomplete.
 *
 * With `tls`, each port also serves TLS 1.3 with a pre-shared key, and no certificate. A connection
 * counts against the limits above only from its first request on. Until then it waits with others
 * that have proved nothing, where newer ones evict the oldest. So those who lack a key cannot use
 * up the limits, even from the address of one who has it. A client at a loopback address that
 * offers no key can be shown a certificate instead, and then counts as a plain client.
 */
#ifndef DHT_HTTP_HTTP_H
#define DHT_HTTP_HTTP_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/addr.h"
#include "http/range.h"

#define HTTP_CONNECTIONS      512
#define HTTP_CONNECTIONS_EACH 64
#define HTTP_IDLE_S           30
#define HTTP_SLOWEST          1024
#define HTTP_HEAD_MAX         16384
#define HTTP_BODY_MAX         65536
#define HTTP_LISTEN_MAX       16
#define HTTP_REASON           200
#define HTTP_SECRET_LEN       32
#define HTTP_IDENTITY_MAX     64 /* with the NUL */
#define HTTP_PEM_MAX          4096

struct http_server;
struct http_request;

enum http_refusal {
	HTTP_NOT_ALLOWED,
	HTTP_FULL,        /* all `connections` are in use */
	HTTP_CLIENT_FULL, /* the client is at its limit, connections_each */
	HTTP_PLAIN,       /* it does not use TLS */
	HTTP_NO_IDENTITY, /* its handshake offers no pre-shared key that could be ours */
	HTTP_UNKNOWN_KEY, /* this and the next are for find_secret() */
	HTTP_EXPIRED,
	HTTP_WRONG_SECRET, /* it does not have the secret of its identity */
	HTTP_UNPROVED,     /* newer connections have evicted it before it had proved anything */
	HTTP_OTHER_USER,   /* for handle(): its user on this machine may not ask */
	HTTP_REFUSALS
};

struct http_tls {
	/* Finds the pre-shared key for an identity, which may be any text. If there is none, it
	 * sets *why and returns false. Several threads call it. NULL: there are no keys. */
	bool (*find_secret)(void *arg, const char *identity, uint8_t secret[static HTTP_SECRET_LEN],
		enum http_refusal *why);
	/* The whole response to a plain connection that is not from a loopback address; borrowed.
	 * NULL: such connections are served. */
	const char *plain_refusal;
	/* Writes a private key and its certificate, for a client at a loopback address. Several
	 * threads call it. NULL, or a result of false: there is none. */
	bool (*find_certificate)(char pem[static HTTP_PEM_MAX]);
};

struct http_conf {
	const struct addr *listen; /* port 0: any free one */
	size_t listen_count;       /* 1 to HTTP_LISTEN_MAX */
	/* Running servers that this one is to replace; entries may be NULL. It takes over their
	 * sockets where the address is the same, so no client is refused meanwhile. */
	struct http_server *const *replaces;
	size_t replaces_count;
	bool may_come_later; /* also listen at addresses that this machine does not have yet */
	/* Returns whether this client may connect; if not, its connection is closed. local: the
	 * address from `listen` that it connected to. NULL: all clients may. */
	bool (*allow)(void *arg, const struct addr *client, const struct addr *local);
	/* Handles a request. It calls http_answer(), before it returns or later. Several threads
	 * call it at the same time. It must not block, except on the disk. */
	void (*handle)(void *arg, struct http_request *r);
	/* Reports a refused connection. It may be called very often. May be NULL. */
	void (*turned_away)(void *arg, const struct addr *client, enum http_refusal why);
	/* Returns how many bytes the body of a request may have, up to 1 MiB. NULL: HTTP_BODY_MAX.
	 */
	size_t (*body_max)(const char *path);
	struct http_tls tls;
	void *arg;                 /* passed to the callbacks */
	unsigned connections;      /* 0: HTTP_CONNECTIONS */
	unsigned connections_each; /* 0: HTTP_CONNECTIONS_EACH */
	uint32_t idle_s;           /* 0: HTTP_IDLE_S */
};

/* Copies conf. Returns 0, DHT_EBUSY if one of the addresses is in use, DHT_ESYSTEM or DHT_ENOMEM.
 * On an error `reason` gets a message, such as "192.0.2.7:8480: Address already in use". */
int http_start(
	struct http_server **out, const struct http_conf *conf, char reason[static HTTP_REASON]);

/* Returns conf.listen[i], with the port that was actually bound. */
struct addr http_address(const struct http_server *s, size_t i);

/* The bytes that clients have received, including headers; 0 if s is NULL. Thread-safe. */
uint64_t http_sent(struct http_server *s);

/* Stops accepting connections, after the servers `heirs` have replaced this one. Responses in
 * progress go on, and each connection is closed after its current or next response. s may be NULL.
 */
void http_retire(struct http_server *s, struct http_server *const *heirs, size_t count);

/* Whether the server has open connections; false if s is NULL. */
bool http_is_busy(struct http_server *s);

/* Closes all connections, and returns when no thread is in handle() any more. Pending requests may
 * still be answered afterwards, with no effect. s may be NULL. */
void http_stop(struct http_server *s);

/*
 * ---- The request ----
 *
 * These functions may be called until the request is answered or the server is stopped. The strings
 * that they return are valid for as long.
 */

const char *http_method(const struct http_request *r); /* "GET" */
/* The path without the query. %XX is decoded, unless the path contains %00. */
const char *http_path(const struct http_request *r);
/* Returns a decoded query parameter: "" for "?name=", and NULL for "?name" or if it is absent. */
const char *http_query(const struct http_request *r, const char *name);
const char *http_header(const struct http_request *r, const char *name); /* NULL if absent */
const char *http_host(const struct http_request *r); /* the Host, with any port; or NULL */
/* Returns NULL if the body is empty. */
const char *http_body(const struct http_request *r, size_t *length);
struct addr http_client(const struct http_request *r);
struct addr http_local(const struct http_request *r); /* the address in conf.listen */

/* The identity whose secret the client has proved; NULL if it has proved none. */
const char *http_identity(const struct http_request *r);

/* The client's user, as local_user_of() tells it. Only handle() may call this. */
uid_t http_user(const struct http_request *r);

/* Returns a duplicate of the connection's socket, which the caller closes; or -1. It is for
 * TCP_INFO and shutdown() while the response is sent. Only handle() may call this. */
int http_socket(const struct http_request *r);

/* Whether a web page of another site may have made this request through a user's browser
 * (csrf.h). A host name in the Host header counts as foreign only where it could do harm: in
 * requests from loopback, and in requests other than GET and HEAD. */
bool http_is_foreign(const struct http_request *r);

/* The body of the response to a request that http_is_foreign() flags. An administrator may see it
 * too, for example behind a reverse proxy that passes on the original Host header. */
#define HTTP_FOREIGN                                                                               \
	"Requests from web pages of other sites are refused. A program on this machine must use "  \
	"an IP address or localhost in the URL, not another host name.\n"

/* Whether the response is no longer wanted: the client has closed its side, or the server is
 * stopped. May be called until the request is answered, even after http_stop(). */
bool http_client_has_left(struct http_request *r);

/* ---- The response ---- */

struct http_header {
	const char *name, *value;
};

/* A file as the body of a response. The caller sets the status 200; the client gets 206, 304, 412
 * or 416 instead if its headers call for that. A request with several ranges gets the whole file,
 * as RFC 9110 allows. */
struct http_file {
	int fd; /* the server closes it, also after errors */
	uint64_t size;
	const char *etag; /* with its quotes */
};

#define HTTP_STREAM_END (-2)

/* The bytes of a file that is still arriving, or of a body whose size is not known. */
struct http_stream {
	/* Copies up to max bytes from offset `at` of the file, and returns how many. Calls are
	 * sequential, starting at the offset that http_part() returns. It may block briefly, about
	 * 100 ms. 0: no data yet; it is called again unless the client has left. -1: no more data
	 * will come; the connection is closed, so that the client sees that the response is
	 * incomplete. HTTP_STREAM_END: the body of unknown size is complete. */
	ssize_t (*read)(void *arg, uint64_t at, void *buffer, size_t max);
	/* Called once, as the last call, from any thread, possibly before http_answer() returns. */
	void (*close)(void *arg);
	void *arg;
};

/* Makes the response have the whole file, whatever range the request names. */
void http_ignore_range(struct http_request *r);

/* Returns which part of a streamed file the request gets. A range that covers the whole file is
 * treated as no range. May be called until the request is answered, even after http_stop(). */
struct range http_part(struct http_request *r, const char *etag, uint64_t size);

struct http_answer {
	unsigned status;
	const char *type;                  /* Content-Type; NULL: there is no content */
	const struct http_header *headers; /* additional headers */
	size_t header_count;
	const void *body; /* length bytes */
	size_t length;
	const struct http_file *file; /* in place of a body; NULL: none */
	/* Supplies the file's bytes if its fd is -1. Otherwise the file is sent from fd, and only
	 * close() is called, when that has ended. Without a file it supplies the body. May be NULL.
	 */
	const struct http_stream *stream;
};

/* Answers the request. Call it exactly once, from any thread; r is invalid afterwards. Everything
 * in `a` is copied. If memory runs out, the connection is closed. */
void http_answer(struct http_request *r, const struct http_answer *a);

/* In place of http_answer(): closes the connection without a response. A client that has used the
 * connection before then repeats its request on a new one. */
void http_drop(struct http_request *r);

#endif
