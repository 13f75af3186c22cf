/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The loop of a transfer from a web server.
 *
 *     ASKING ─▶ ACCEPTED ─▶ LEADING ─▶ RANGES
 *        ▲          ▲                    │
 *        └──────────┴────────────────────┘  when one connection is left
 *
 * After the ranges a new request loads the rest. The server may refuse that, because of a quota or
 * because the URL has expired. So the first request stays open beside the ranges, as the fallback,
 * and is read just enough that the server does not close it. If it has to go on, it skips what the
 * ranges have brought. It also goes on if it is only a little behind, because a proxy may load all
 * the rest anew for each request.
 *
 * The fallback wastes some traffic: one socket buffer at the start, and usually a megabyte every
 * five seconds. A proxy may read further ahead for it, as nginx does by up to 1 GiB. Because of the
 * socket buffers a server does not notice each read, so an idle timeout below 20 s may still close
 * it.
 */
#include <errno.h>
#include <string.h>
#include <sys/param.h>

#include "share/download/transfer_impl.h"
#include "sys/clock.h"

/* A replaced request is read for WAKE_MS after each REST_MS. Socket buffers can hide a read from
 * the server, so this is enough only for an idle timeout of 20 s, such as that of S3. */
#define REST_MS    5000
#define WAKE_MS    200
#define WAKE_BYTES ((uint64_t)1 << 20) /* for a slow request; its server can then write again */
#define CATCH_UP_S 3 /* if it needs no longer to catch up, it goes on in place of a new request */

enum web_state {
	WEB_ASKING,   /* the request has no usable response yet; a fallback may wait meanwhile */
	WEB_ACCEPTED, /* its response may still have to prove equal to the partial file */
	WEB_LEADING,  /* it brings the file, and ranges may run beside it */
	WEB_RANGES,   /* they have taken its place, and it rests */
};

struct web {
	struct transfer *transfer;
	enum web_state state;
	struct peer_request requests[2], *request;
	struct peer_request *fallback; /* the former `request`, until the new one is accepted */
	struct ranges *ranges;         /* NULL: it keeps to one connection */
	uint64_t woken_ms;             /* when `request` last stopped resting, or was replaced */
	uint64_t to_read;              /* at most, until it rests again */
	uint64_t behind; /* bytes that the ranges have brought, and the first request has yet to
	                    skip */
};

static void enter(struct web *w, enum web_state state)
{
	w->state = state;
	w->transfer->accepted = state != WEB_ASKING;
}

/* ---- One request ---- */

/* Whether a new request has got the rest of the file that the fallback has begun. */
static bool continues_fallback(const struct web *w)
{
	return peer_request_status(w->request) == 206 &&
	       strcmp(w->request->head.validator, w->fallback->head.validator) == 0;
}

/* Checks the response, unless that has been done. Returns whether its body is added to the file. */
static bool accept_response(struct web *w)
{
	struct transfer *t = w->transfer;

	if (w->state != WEB_ASKING || t->refusal)
		return w->state != WEB_ASKING;
	if (peer_request_is_running(w->fallback) && !continues_fallback(w))
		return false;
	if (!url_request_accept(t->url, w->request))
		return false;
	t->total = t->url->total;
	if (!transfer_accept(t, t->url->reported))
		return false;
	w->behind = 0;
	enter(w, WEB_ACCEPTED);
	return true;
}

static enum peer_take take_bytes(void *arg, const void *data, size_t len)
{
	struct web *w = arg;
	struct transfer *t = w->transfer;
	size_t known;

	if (url_request_drops(t->url, w->request, len))
		return PEER_TAKEN;
	if (!accept_response(w) || (known = url_request_skip(t->url, data, len)) == SIZE_MAX)
		return PEER_STOP;
	t->total = t->url->total;
	size_t skipped = (size_t)MIN(len - known, w->behind);
	w->behind -= skipped;
	w->to_read -= MIN(w->to_read, len);
	w->request->is_resting |= w->state == WEB_RANGES && w->to_read == 0;
	return transfer_collect(t, (const uint8_t *)data + known + skipped, len - known - skipped);
}

static void start_request(struct web *w)
{
	struct transfer *t = w->transfer;
	struct peer_ask ask = transfer_ask(t);

	url_request_aim(t->url, &ask);
	ask.take = take_bytes;
	ask.arg = w;
	/* The fallback is not read meanwhile, so its server would close it. */
	ask.least_rate = peer_request_is_running(w->fallback) ? 1 : 0;
	peer_request_fini(w->request);
	peer_request_start(w->request, t->pool, &ask);
}

static void swap_requests(struct web *w)
{
	struct peer_request *former = w->request;

	w->request = w->fallback;
	w->fallback = former;
}

/* Handles a request that has ended without a byte of the file: follows its redirect, or turns to
 * the fallback. Returns false if there is neither. */
static bool carry_on(struct web *w)
{
	struct transfer *t = w->transfer;

	if (w->state != WEB_ASKING || t->refusal)
		return false;
	if (url_request_follow(t->url, w->request)) {
		start_request(w);
		return true;
	}
	if (!peer_request_is_running(w->fallback))
		return false;
	url_request_resume(t->url);
	swap_requests(w);
	w->request->is_resting = false;
	enter(w, WEB_ACCEPTED);
	return true;
}

/* ---- Ranges ---- */

static void begin_leading(struct web *w)
{
	struct transfer *t = w->transfer;

	enter(w, WEB_LEADING);
	if (!transfer_may_widen(t, w->request))
		return;
	t->width->trip_ms = peer_request_trip_ms(w->request);
	w->ranges = ranges_new(w->request, t->verify->file, t->total, t->width);
}

static void begin_resting(struct web *w)
{
	w->woken_ms = clock_ms();
	w->to_read = 0;
	peer_request_lock_buffer(w->request, true);
	enter(w, WEB_RANGES);
}

static void wake_now_and_then(struct web *w)
{
	if (clock_ms() >= w->woken_ms + REST_MS) {
		w->woken_ms = clock_ms();
		w->to_read = MAX(WAKE_BYTES, w->transfer->width->single_rate * WAKE_MS / 1000);
	}
	w->request->is_resting = w->to_read == 0 || clock_ms() >= w->woken_ms + WAKE_MS;
}

/* Leaves the rest of the file to one request. */
static void end_ranges(struct web *w)
{
	struct transfer *t = w->transfer;

	ranges_free(w->ranges);
	w->ranges = NULL;
	peer_request_lock_buffer(w->request, false);
	bool is_alive = peer_request_is_running(w->request) && w->request->is_paused;
	bool may_catch_up = is_alive && w->behind <= CATCH_UP_S * t->width->single_rate;
	w->request->is_resting = !may_catch_up;
	enter(w, may_catch_up ? WEB_ACCEPTED : WEB_ASKING);
	if (may_catch_up)
		return;
	url_request_replace(t->url);
	swap_requests(w);
	start_request(w);
}

/* Adds what the ranges have brought. Returns false if the transfer has to end. */
static bool run_ranges(struct web *w)
{
	struct transfer *t = w->transfer;
	const uint8_t *data;

	for (size_t len; (len = ranges_next(w->ranges, &data, clock_ms())) > 0;) {
		if (w->state == WEB_LEADING)
			begin_resting(w);
		w->behind += len;
		if (!transfer_add(t, data, len))
			return false;
	}
	bool are_enough = ranges_advance(w->ranges, w->state == WEB_LEADING, false, clock_ms());
	if (w->state == WEB_LEADING || t->verify->size == t->total)
		return true;
	wake_now_and_then(w);
	if (!are_enough)
		end_ranges(w);
	return true;
}

/* ---- The loop ---- */

static bool is_running(const struct web *w)
{
	if (w->state == WEB_RANGES)
		return w->transfer->verify->size < w->transfer->total;
	return peer_request_is_running(w->request);
}

/* Waits for the network once. Returns false if the transfer has to end. */
static bool advance(struct web *w)
{
	struct transfer *t = w->transfer;

	peer_pool_run(t->pool, TRANSFER_STEP_MS);
	/* A server that ignores the range sends much before the first byte that is new. */
	if (w->request->is_accepted)
		(void)accept_response(w);
	if (w->state != WEB_ASKING) {
		peer_request_fini(w->fallback);
		w->request->ask.least_rate = 0;
	}
	if (!transfer_flush(t))
		return false;
	bool is_proved = !t->url->is_compared || t->verify->size > t->url->had;
	if (w->state == WEB_ACCEPTED && is_proved && is_running(w))
		begin_leading(w);
	return !w->ranges || !is_running(w) || run_ranges(w);
}

/* Whether the server has sent all that it has. */
static bool is_whole(struct web *w)
{
	struct transfer *t = w->transfer;

	if (w->state == WEB_RANGES) {
		url_request_replace(t->url);
		return true;
	}
	if (w->request->result == CURLE_OK)
		(void)accept_response(w);
	return !t->refusal && url_request_end(t->url, w->request);
}

static enum transfer_end run_loop(struct web *w)
{
	struct transfer *t = w->transfer;

	start_request(w);
	while ((is_running(w) || carry_on(w)) && advance(w))
		if (is_running(w) && !t->step(t->arg, t))
			return TRANSFER_LEFT;
	if (!peer_request_is_running(w->request) && w->request->result == CURLE_OUT_OF_MEMORY)
		t->error = ENOMEM;
	return t->error == 0 && !t->is_stopped && is_whole(w) ? TRANSFER_WHOLE : TRANSFER_FAILED;
}

enum transfer_end transfer_from_url(struct transfer *t)
{
	struct web w = {t, WEB_ASKING, .request = &w.requests[0], .fallback = &w.requests[1]};
	enum transfer_end end = run_loop(&w);

	ranges_free(w.ranges);
	peer_request_fini(w.request);
	peer_request_fini(w.fallback);
	return end;
}
