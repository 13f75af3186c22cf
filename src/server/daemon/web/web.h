/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * web: serves this server's state over HTTP, to Prometheus, browsers and programs. It is read-only.
 *
 *     client ─▶ its connection's thread ─▶ queue ─▶ main thread: a route's answer() ─▶ client
 *
 * The main thread owns the state, so the threads of http.h only validate a request and queue it.
 * The main thread answers one request at a time, at the lowest priority. The queue holds WEB_QUEUE
 * requests; more are refused at once (503). So a flood of requests delays only HTTP replies.
 *
 * Only GET and HEAD are allowed. Requests from a web page of another site are refused. The
 * exception is DNS rebinding against a browser on another machine, which cannot be detected
 * (http_is_foreign()). This machine's own names are always accepted (own_name.h).
 */
#ifndef DHT_DAEMON_WEB_WEB_H
#define DHT_DAEMON_WEB_WEB_H

#include <jansson.h>
#include <stdint.h>
#include <systemd/sd-event.h>

#include "base/addr.h"
#include "http/http.h"

#define WEB_QUEUE            32
#define WEB_CONNECTIONS      128
#define WEB_CONNECTIONS_EACH 64

struct web_route {
	const char *path; /* "/a/" matches as a prefix; "/a" and "/" match exactly */
	/* Replies with http_answer(), at once or later. rest is the part of the path after the
	 * prefix. */
	void (*answer)(void *owner, struct http_request *r, const char *rest);
};

struct web;

/* Creates the server, which does not listen until web_listen(). The routes are borrowed. Returns
 * NULL with errno on failure. */
struct web *web_new(
	sd_event *event, const struct web_route *routes, size_t route_count, void *owner);

/* Closes all connections and frees w, which may be NULL. No route's answer() is called
 * afterwards. */
void web_free(struct web *w);

/* Moves the listener to this address; port 0 stops listening. The machine need not have the address
 * yet. On failure the old listener stays, and it returns a negative enum dht_err with a message in
 * reason. With `try` it only tests whether this would work. */
int web_listen(struct web *w, const struct addr *at, bool try, char reason[static HTTP_REASON]);

/* Returns the address that it listens on; port 0 if there is none. */
struct addr web_address(const struct web *w);

/* Counted since web_new(). */
struct web_counts {
	uint64_t requests; /* requests passed to the main thread */
	uint64_t refused;  /* requests refused because the queue was full */
};
struct web_counts web_counts(const struct web *w);

/* ---- Helpers for a route's answer() ---- */

/* Answers with a line of text. */
void web_text(struct http_request *r, unsigned status, const char *line);

/* Replies with a body of this content type. */
void web_body(struct http_request *r, const char *type, const char *text, size_t length);

/* Replies with a JSON document, and takes ownership of it. NULL stands for out of memory, and gives
 * status 500. */
void web_json(struct http_request *r, json_t *document);

#endif
