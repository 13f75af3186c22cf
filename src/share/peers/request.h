/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * request: an HTTP request to another machine, or to a web server. It never blocks.
 *
 * Requests run side by side in a pool, which keeps their connections for later ones:
 *
 *     peer_request_start() ─▶ peer_pool_run(), until it has ended ─▶ peer_request_fini()
 *
 * A request to a machine connects to that address and to nothing else: it follows no redirect, uses
 * no proxy, and sends no credential. It uses TLS if the process does (peer_tls.h). If the process
 * needs a pass for TLS and has none, the request fails before it connects. The bytes of a file
 * reach the caller only if the response has the range and the size that were asked for.
 *
 * The minimum speed: a request fails if fewer than least_rate bytes per second arrive during
 * PEER_SLOW_MS. The requests of a pool share that minimum, as they share this machine's link. Only
 * the time in which the pool waits for the network counts, so the caller may take as long as it
 * likes for the disk or for a client. A provider that has a rate limit only has to keep sending. If
 * the pool has `link` set, a slow request goes on when this machine's own link seems to be the
 * cause (pace.h).
 *
 * The timeout for connecting to a machine grows with its distance (distance.h). So does timeout_ms,
 * even if the distance is measured only during that request.
 *
 * One thread uses a pool and its requests.
 */
#ifndef DHT_SHARE_PEERS_REQUEST_H
#define DHT_SHARE_PEERS_REQUEST_H

#include <curl/curl.h>

#include "base/link.h"
#include "share/peers/head.h"
#include "share/peers/origin_url.h"
#include "share/peers/pace.h"
#include "share/peers/peer_error.h"
#include "share/peers/ratelimit.h"
#include "share/local/pass_client.h"

#define PEER_SLOW_RATE 100000 /* the usual least_rate */
#define PEER_SLOW_MS   5000
#define PEER_BUFFER    ((size_t)512 << 10) /* most bytes that are received at once */

/* The caller sets the first seven, and zeros the rest. It must not move once it is used. */
struct peer_pool {
	long connections;        /* how many to keep open; 0: libcurl decides */
	struct ratelimit *limit; /* for all that its requests receive; NULL: none */
	/* peer_pool_run() returns after this many bytes; 0: half of PEER_BUFFER. */
	size_t run_bytes;
	struct pace *link;     /* for pace_gives_up(); NULL: a slow request always fails */
	uint64_t *transferred; /* the bytes that its requests receive are added to it; or NULL */
	/* Its connections to machines stay open after peer_pool_fini(), for other pools of this
	 * thread that have this flag. They are closed only when the process ends, so this is for
	 * short-lived commands. */
	bool shares_connections;
	bool is_for_guest; /* its requests to machines ask only for public copies */

	CURLM *multi;
	struct link running; /* the oldest first */
	size_t count;
	/* Totals so far: bytes received, and time spent waiting for the network. Waits for the rate
	 * limit do not count. */
	uint64_t got_bytes, waited_ms;
};

enum peer_take {
	PEER_TAKEN,
	PEER_NO_ROOM, /* offer the same bytes again in the next peer_pool_run() */
	PEER_STOP,    /* end the request */
};

/* What to ask for. Nothing is borrowed but `hop`, `arg` and the body. */
struct peer_ask {
	struct addr to;
	/* If not NULL, ask this web server instead of `to`. Its response is checked for the right
	 * range and size only if `size` is set. */
	const struct origin_hop *hop;

	const uint8_t *sha256; /* may be NULL for a route without a hash */
	const char *route;     /* ask for /v1/ROUTE/HASH; NULL: for the file */
	const char *post;      /* the body of a POST, or NULL */
	size_t post_len;       /* 0: it is a string */
	const char *header;    /* a further header line, or NULL */
	bool is_head;          /* send HEAD */
	bool closes;           /* do not keep the connection */
	/* It continues an earlier request, so the provider does not count it in its metrics. */
	bool continues;
	uint64_t link; /* for HEAD_LINK; 0: none is sent */

	/* For the file. */
	uint64_t first, end;     /* the range; end 0: up to the file's end */
	uint64_t size;           /* refuse a file of another size; 0: any */
	uint64_t size_max;       /* refuse a larger one; 0: any */
	bool may_lack_length;    /* accept no Content-Length; take() must then limit the size */
	const struct ip *client; /* the provider must confirm that this machine may read it */

	uint32_t timeout_ms; /* for the whole request; 0: none */
	/* The minimum speed, in bytes per second. 0: the caller decides what is too slow. */
	uint32_t least_rate;
	/* Extra time for sending `post`. The minimum speed then applies only once the response
	 * begins. */
	uint32_t upload_ms;
	bool doubts_limit; /* apply least_rate even if the provider reports a rate limit */
	bool is_bulky;     /* receive up to PEER_BUFFER bytes at once */
	/* Receives the response's body. For a file it gets only the requested range. It may run
	 * other pools. Leave it NULL if is_head or `body` is set. */
	enum peer_take (*take)(void *arg, const void *data, size_t len);
	void *arg;

	/* For a route: append the body to this buffer. If it does not fit, the request ends. */
	void *body;
	size_t body_size, *body_len;
};

/* Initialize it with zeros. It must not move between its start and peer_request_fini(). */
struct peer_request {
	struct peer_ask ask; /* a copy; only its borrowed pointers are still valid */
	uint8_t sha256[32];
	enum pass_state pass;
	struct head head; /* the parsed response headers */
	bool is_accepted; /* the headers are valid, and the body is the requested file */
	uint64_t total;   /* the file's size; also set if it is refused for its size */

	/* When it has ended. */
	CURLcode result;  /* CURLE_WRITE_ERROR: take() has ended it, or the response was refused */
	const char *flaw; /* why it was refused, as words after the provider's name; or NULL */

	CURL *curl;      /* for details of the response */
	bool is_resting; /* while the caller has set this, the body is not read */
	bool is_paused;  /* bytes of the body have arrived, and wait to be read */

	/* Private to request.c. */
	struct peer_pool *pool; /* NULL: it is not running */
	struct link link;
	struct curl_slist *headers;
	bool needs_admission;
	bool is_uploading; /* it has upload_ms, and its response has not begun */
	unsigned patience; /* multiplies its timeout for connecting, and PEER_SLOW_MS */
	int locked_fd;     /* the socket plus 1, if its receive buffer is locked; or 0 */
	int new_fd;        /* a new socket plus 1, until its round trip is measured; or 0 */
	uint64_t begun_ms;
	uint64_t at;                   /* the offset in the file of the body's next byte */
	uint64_t waited_ms, got_bytes; /* the current measurement of its speed */
};

/* The flaw of a response with more than size_max bytes. */
extern const char peer_request_too_large[];

/* Starts a request in r, which is unused. Without memory it ends at once, with CURLE_OUT_OF_MEMORY.
 */
void peer_request_start(struct peer_request *r, struct peer_pool *pool, const struct peer_ask *ask);

/* Cancels the request if it is running, and makes r unused. Only `pass` stays. */
void peer_request_fini(struct peer_request *r);

static inline bool peer_request_is_running(const struct peer_request *r)
{
	return r->pool != NULL;
}

/* The HTTP status of the response; 0 if none arrived. */
long peer_request_status(const struct peer_request *r);

/* The response's Content-Length; UINT64_MAX if it has none. */
uint64_t peer_request_length(const struct peer_request *r);

/* The time from sending the request to the first byte of its response. */
uint64_t peer_request_trip_ms(const struct peer_request *r);

/* Turns the kernel's autotuning of the request's receive buffer off, or on again. A request that
 * has is_resting set, and is read only now and then, would grow the largest buffer. Each read would
 * then download a whole buffer of bytes that are not needed. It needs Linux 5.15. */
void peer_request_lock_buffer(struct peer_request *r, bool is_locked);

/* Counts extra bytes towards the minimum speed. A coded body is shorter than the part of the file
 * that it encodes, and the caller adds the difference here. */
static inline void peer_request_credit(struct peer_request *r, uint64_t bytes)
{
	r->got_bytes += bytes;
}

/* Sets the minimum speed, and restarts its measurement. */
static inline void peer_request_demand(struct peer_request *r, uint32_t least_rate)
{
	r->ask.least_rate = least_rate;
	r->got_bytes = r->waited_ms = 0;
}

/* Classifies why a request that has ended did not deliver the file. The kind is PEER_ERR_NONE if it
 * has a flaw. */
struct peer_error peer_request_error(const struct peer_request *r);

/* Prepares the pool. Returns false if out of memory. peer_request_start() does this itself. */
bool peer_pool_open(struct peer_pool *pool);

/* Waits up to wait_ms until something happens, and advances all requests. */
void peer_pool_run(struct peer_pool *pool, int wait_ms);

/* When the first of the requests times out, for a caller that waits by itself; or CLOCK_NEVER. */
uint64_t peer_pool_due_ms(const struct peer_pool *pool);

/* The kernel's current estimate of the round-trip time on one of the pool's connections, including
 * queueing delay; 0 if it has none. */
uint64_t peer_pool_trip_ms(const struct peer_pool *pool);

/* Closes its own connections. No request may be running. The pool may be used again. */
void peer_pool_fini(struct peer_pool *pool);

#endif
