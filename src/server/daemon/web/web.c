/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/web/web.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>

#include "base/err.h"
#include "daemon/web/own_name.h"
#include "http/csrf.h"
#include "sys/fd.h"

#define TEXT_TYPE "text/plain; charset=utf-8"

/* The state changes all the time, so replies must not be cached. */
static const struct http_header fresh = {"Cache-Control", "no-store"};

struct waiting {
	struct http_request *request;
	const struct web_route *route;
};

struct web {
	const struct web_route *routes;
	size_t route_count;
	void *owner;
	struct http_server *http; /* NULL: not listening */
	struct addr at;
	sd_event_source *source;
	int wake_fd; /* an eventfd semaphore that counts the queued requests */
	pthread_mutex_t lock;
	struct waiting queue[WEB_QUEUE]; /* a ring buffer, guarded by the lock */
	size_t first, count;
	_Atomic(uint64_t) requests, refused;
};

/* ---- Answers ---- */

static void answer(struct http_request *r, unsigned status, const struct http_header *header,
	const char *type, const void *body, size_t length)
{
	http_answer(r, &(struct http_answer){.status = status,
			       .type = type,
			       .headers = header,
			       .header_count = 1,
			       .body = body,
			       .length = length});
}

void web_text(struct http_request *r, unsigned status, const char *line)
{
	answer(r, status, &fresh, TEXT_TYPE, line, strlen(line));
}

void web_body(struct http_request *r, const char *type, const char *text, size_t length)
{
	answer(r, 200, &fresh, type, text, length);
}

void web_json(struct http_request *r, json_t *document)
{
	char *text = document ? json_dumps(document, JSON_COMPACT) : NULL;

	json_decref(document);
	if (text)
		web_body(r, "application/json", text, strlen(text));
	else
		web_text(r, 500, "There is not enough memory.\n");
	free(text);
}

/* Answers with a line of text, and a header that tells the client what to do. */
static void refuse(
	struct http_request *r, unsigned status, const struct http_header *header, const char *line)
{
	answer(r, status, header, TEXT_TYPE, line, strlen(line));
}

static void refuse_for_now(struct http_request *r)
{
	refuse(r, 503, &(struct http_header){"Retry-After", "1"},
		"Too many requests are queued. Try again later.\n");
}

/* ---- In each connection's thread ---- */

/* Returns the part of the path after the route's prefix, or NULL if the route does not match. */
static const char *rest_of(const struct web_route *route, const char *path)
{
	size_t len = strlen(route->path);
	bool whole = len == 1 || route->path[len - 1] != '/';

	if (strncmp(path, route->path, len) != 0 || (whole && path[len]))
		return NULL;
	return path + len;
}

static const struct web_route *find_route(const struct web *w, const char *path)
{
	for (size_t i = 0; i < w->route_count; i++)
		if (rest_of(&w->routes[i], path))
			return &w->routes[i];
	return NULL;
}

static bool hand_over(struct web *w, struct http_request *r, const struct web_route *route)
{
	pthread_mutex_lock(&w->lock);
	bool fits = w->count < WEB_QUEUE;
	if (fits)
		w->queue[(w->first + w->count++) % WEB_QUEUE] = (struct waiting){r, route};
	pthread_mutex_unlock(&w->lock);
	if (fits)
		eventfd_write(w->wake_fd, 1);
	return fits;
}

static bool is_foreign(const struct http_request *r)
{
	const char *host = http_host(r);

	return http_is_foreign(r) && (csrf_foreign_origin(http_header(r, "Origin"), host) ||
					     !own_name_is(host, OWN_NAME_HOSTS));
}

static void handle(void *arg, struct http_request *r)
{
	const char *method = http_method(r);
	struct web *w = arg;

	if (is_foreign(r)) {
		web_text(r, 403, HTTP_FOREIGN);
		return;
	}
	const struct web_route *route = find_route(w, http_path(r));
	if (!route) {
		web_text(r, 404, "Not found. Try /metrics.\n");
		return;
	}
	if (strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0) {
		refuse(r, 405, &(struct http_header){"Allow", "GET, HEAD"},
			"Only GET and HEAD work here.\n");
		return;
	}
	if (hand_over(w, r, route)) {
		atomic_fetch_add(&w->requests, 1);
		return;
	}
	atomic_fetch_add(&w->refused, 1);
	refuse_for_now(r);
}

/* ---- The main thread ---- */

/* Removes the oldest request from the queue. Returns false if the queue is empty. */
static bool take(struct web *w, struct waiting *out)
{
	pthread_mutex_lock(&w->lock);
	bool found = w->count > 0;
	if (found) {
		*out = w->queue[w->first];
		w->first = (w->first + 1) % WEB_QUEUE;
		w->count--;
	}
	pthread_mutex_unlock(&w->lock);
	return found;
}

/* Answers one request. If more are queued, the event loop calls this again after all work of higher
 * priority. */
static int on_wake(sd_event_source *, int fd, uint32_t, void *arg)
{
	struct web *w = arg;
	struct waiting next;
	eventfd_t one;

	if (eventfd_read(fd, &one) == 0 && take(w, &next))
		next.route->answer(
			w->owner, next.request, rest_of(next.route, http_path(next.request)));
	return 0;
}

/* Empties the queue without running the routes. Its requests may belong to an HTTP server that was
 * stopped, so their contents cannot be read any more. */
static void drop_all(struct web *w)
{
	struct waiting next;

	while (take(w, &next))
		refuse_for_now(next.request);
}

/* ---- The listening address ---- */

static bool nobody(void *, const struct addr *, const struct addr *)
{
	return false;
}

/* Starts an HTTP server. If `try` is true, the server only tests the address and refuses all
 * clients, because their requests could still be queued after it is stopped. */
static int start(struct web *w, const struct addr *at, bool try, struct http_server **out,
	char reason[static HTTP_REASON])
{
	const struct http_conf conf = {
		.listen = at,
		.listen_count = 1,
		.may_come_later = true,
		.allow = try ? nobody : NULL,
		.handle = handle,
		.arg = w,
		.connections = WEB_CONNECTIONS,
		.connections_each = WEB_CONNECTIONS_EACH,
	};

	*out = NULL;
	return at->port ? http_start(out, &conf, reason) : 0;
}

static void stop(struct web *w)
{
	http_stop(w->http);
	w->http = NULL;
	drop_all(w);
}

/* Stops the old listener before starting the new one, and restores it on failure. This is needed if
 * both have the same port and one is a wildcard address. */
static int replace(struct web *w, const struct addr *at, struct http_server **out,
	char reason[static HTTP_REASON])
{
	char again[HTTP_REASON];

	stop(w);
	int err = start(w, at, false, out, reason);
	if (err && start(w, &w->at, false, &w->http, again) != 0)
		w->at = (struct addr){};
	return err;
}

int web_listen(struct web *w, const struct addr *at, bool try, char reason[static HTTP_REASON])
{
	struct http_server *next;

	if (addr_equal(at, &w->at))
		return 0;
	int err = start(w, at, try, &next, reason);
	if (err == DHT_EBUSY && w->http && w->at.port == at->port)
		err = try ? 0 : replace(w, at, &next, reason);
	if (err)
		return err;
	if (try) {
		http_stop(next);
		return 0;
	}
	stop(w);
	w->http = next;
	w->at = *at;
	return 0;
}

struct addr web_address(const struct web *w)
{
	return w->at;
}

/* ---- Start and end ---- */

static int add_source(struct web *w, sd_event *event)
{
	if (w->wake_fd < 0)
		return -errno;
	int err = sd_event_add_io(event, &w->source, w->wake_fd, EPOLLIN, on_wake, w);
	return err < 0 ? err : sd_event_source_set_priority(w->source, SD_EVENT_PRIORITY_IDLE);
}

struct web *web_new(
	sd_event *event, const struct web_route *routes, size_t route_count, void *owner)
{
	struct web *w = calloc(1, sizeof(*w));

	if (!w)
		return NULL;
	w->routes = routes;
	w->route_count = route_count;
	w->owner = owner;
	pthread_mutex_init(&w->lock, NULL);
	w->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK | EFD_SEMAPHORE);
	int err = add_source(w, event);
	if (err >= 0)
		return w;
	web_free(w);
	errno = -err;
	return NULL;
}

void web_free(struct web *w)
{
	if (!w)
		return;
	stop(w);
	sd_event_source_disable_unref(w->source);
	fd_close(w->wake_fd);
	pthread_mutex_destroy(&w->lock);
	free(w);
}

struct web_counts web_counts(const struct web *w)
{
	return (struct web_counts){atomic_load(&w->requests), atomic_load(&w->refused)};
}
