/* SPDX-License-Identifier: BSD-2-Clause */
#include "server.h"
#include "unit/unit.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "unit/test_seed.h"
#include "share/coding/encoder.h"
#include "sys/clock.h"

struct server server;

void server_begin(const uint8_t *content, uint64_t size, uint64_t each)
{
	server = (struct server){content, size, TRIP_MS, TRIP_MS, each, .link = NEVER, .cold = each,
		.idle_ms = NEVER, .quota_at = NEVER, .ranges_at = NEVER, .overtaken_at = NEVER,
		.coders = CALLS};
	rng_init(&server.rng, test_seed());
}

static struct call *call_of(const struct peer_request *r)
{
	for (size_t i = 0; i < CALLS; i++)
		if (server.calls[i].request == r)
			return &server.calls[i];
	return NULL;
}

static bool is_open(const struct call *c)
{
	return c->request && peer_request_is_running(c->request);
}

/* ---- Coded responses ---- */

static unsigned count_coders(void)
{
	unsigned count = 0;

	for (const struct call *c = server.calls; c < server.calls + CALLS; c++)
		count += is_open(c) && c->coded;
	return count;
}

static void add_output(struct call *c, struct encoder *e)
{
	const uint8_t *data;
	ssize_t len = encoder_take(e, &data);

	assert_true(len >= 0);
	memcpy(c->coded + c->end, data, (size_t)len);
	c->end += (uint64_t)len;
}

static void encode(struct call *c, const struct coding_request *request)
{
	struct encoder *e = encoder_new(request, 1);

	c->coded = malloc(2 * (request->end - request->first) + 1024);
	assert_true(e && c->coded);
	c->at = c->end = 0;
	for (uint64_t at = request->first, len; at < request->end; at += len) {
		len = MIN(request->end - at, ENCODER_ROOM);
		memcpy(encoder_room(e), server.content + at, len);
		encoder_add(e, len, at + len == request->end);
		encoder_flush(e, 0);
		add_output(c, e);
	}
	encoder_end_frame(e);
	add_output(c, e);
	encoder_free(e);
}

static void take_coded_request(struct call *c, const struct peer_ask *ask)
{
	struct coding_request request;

	assert_true(coding_read_request(ask->post, ask->post_len, true, &request));
	assert_true(request.end <= server.size);
	server.names += ask->post_len;
	server.told_link = ask->link;
	for (uint64_t sent = server.cold; sent < ask->post_len; sent = 2 * sent + server.cold)
		c->trips++;
	if (count_coders() >= server.coders) {
		c->status = 503;
		server.refusals++;
		return;
	}
	if (++server.windows >= server.failing_window &&
		server.windows < server.failing_window + server.silent_windows) {
		c->status = 0;
		return;
	}
	if (server.windows == server.failing_window) {
		c->status = 500;
		return;
	}
	encode(c, &request);
	server.peak_coders = MAX(server.peak_coders, count_coders());
}

/* ---- In place of request.c ---- */

void __wrap_peer_request_start(
	struct peer_request *r, struct peer_pool *pool, const struct peer_ask *ask);
void __wrap_peer_request_fini(struct peer_request *r);
long __wrap_peer_request_status(const struct peer_request *r);
uint64_t __wrap_peer_request_length(const struct peer_request *r);
uint64_t __wrap_peer_request_trip_ms(const struct peer_request *r);
struct peer_error __wrap_peer_request_error(const struct peer_request *r);
void __wrap_peer_request_lock_buffer(struct peer_request *r, bool is_locked);
uint64_t __wrap_peer_pool_trip_ms(const struct peer_pool *pool);
uint32_t __wrap_distance_ms(const struct ip *machine);
void __wrap_peer_pool_run(struct peer_pool *pool, int wait_ms);
CURLcode __wrap_curl_easy_getinfo(CURL *curl, CURLINFO info, ...);

static void take_plain_request(struct call *c, const struct peer_ask *ask)
{
	bool is_tail = ask->end == server.size - 32;
	bool is_range = ask->size != 0 && ask->end != 0 && !is_tail;

	c->status = ask->first || ask->end ? 206 : 200;
	server.ranges += is_range;
	server.rests += !is_range && !is_tail;
	server.is_over_quota |= is_range && ask->first > server.quota_at;
	if (server.is_over_quota || (is_range && ask->first > server.ranges_at))
		c->status = 429;
}

void __wrap_peer_request_start(
	struct peer_request *r, struct peer_pool *pool, const struct peer_ask *ask)
{
	struct call *c = call_of(NULL);
	bool is_new = server.unused_count == 0;

	assert_null(call_of(r));
	*r = (struct peer_request){.ask = *ask, .curl = (CURL *)c, .pool = pool};
	*c = (struct call){r, 200, .at = ask->first, .end = ask->end ? ask->end : server.size,
		.window = is_new ? server.cold : server.unused[--server.unused_count],
		.trips = is_new ? 2 : 1, .asked_ms = clock_ms(), .sent_ms = clock_ms(),
		.is_first = server.requests++ == 0};
	pool->count++;
	if (ask->route)
		take_coded_request(c, ask);
	else
		take_plain_request(c, ask);
	if (server.sent >= server.overtaken_at)
		c->status = LINE_HTTP_PASSED;
}

void __wrap_peer_request_fini(struct peer_request *r)
{
	struct call *c = call_of(r);

	if (peer_request_is_running(r))
		r->pool->count--;
	if (c) {
		free(c->coded);
		*c = (struct call){};
	}
	*r = (struct peer_request){};
}

long __wrap_peer_request_status(const struct peer_request *r)
{
	const struct call *c = call_of(r);

	return !c || c->trips > 0 || (c->status == 429 && server.delays) ? 0 : c->status;
}

uint64_t __wrap_peer_request_length(const struct peer_request *r)
{
	return call_of(r)->end - r->ask.first;
}

uint64_t __wrap_peer_request_trip_ms(const struct peer_request *)
{
	return server.trip_ms;
}

struct peer_error __wrap_peer_request_error(const struct peer_request *r)
{
	return (struct peer_error){r->ask.to, PEER_ERR_STATUS, (int)__wrap_peer_request_status(r)};
}

void __wrap_peer_request_lock_buffer(struct peer_request *r, bool is_locked)
{
	if (peer_request_is_running(r))
		call_of(r)->is_locked = is_locked;
}

uint64_t __wrap_peer_pool_trip_ms(const struct peer_pool *)
{
	return server.trip_ms;
}

uint32_t __wrap_distance_ms(const struct ip *)
{
	return server.requests > 0 ? (uint32_t)server.least_ms : 0;
}

/* Only what measures a plain request. */
CURLcode __wrap_curl_easy_getinfo(CURL *curl, CURLINFO info, ...)
{
	const struct call *c = (const struct call *)curl;
	va_list args;

	if (!c || (info & CURLINFO_TYPEMASK) != CURLINFO_OFF_T)
		return CURLE_UNKNOWN_OPTION;
	uint64_t value = info == CURLINFO_SIZE_DOWNLOAD_T ? c->at - c->request->ask.first
	                 : info == CURLINFO_STARTTRANSFER_TIME_T
	                         ? 1000 * (c->answered_ms - c->asked_ms)
	                 : info == CURLINFO_TOTAL_TIME_T ? 1000 * (c->sent_ms - c->asked_ms)
	                                                 : 0;
	va_start(args, info);
	*va_arg(args, curl_off_t *) = (curl_off_t)value;
	va_end(args);
	return CURLE_OK;
}

static void end_call(struct call *c, CURLcode result)
{
	c->request->result = result;
	c->request->pool->count--;
	c->request->pool = NULL;
	if (result == CURLE_OK)
		server.unused[server.unused_count++] = c->window;
}

static bool has_ranges(void)
{
	for (const struct call *c = server.calls; c < server.calls + CALLS; c++)
		if (c->request && !c->is_first && c->request->ask.end != 0)
			return true;
	return false;
}

/* The first request's buffer is locked while ranges bring the file, and only then. */
static void check_lock(const struct call *c)
{
	if (c->is_locked)
		assert_true(c->is_first && has_ranges());
	else if (c->is_first && c->at < server.file->size)
		assert_false(has_ranges() && server.peak > 1 && !server.is_over_quota);
}

static void send_body(struct call *c, uint64_t share)
{
	struct peer_request *r = c->request;
	uint64_t most = MAX(MIN(c->window, share), c->is_locked ? server.buffered : 0);
	/* Uneven steps, so that a request does not always arrive exactly at the start of a range.
	 */
	uint64_t step = most - rng_below(&server.rng, (uint32_t)(most / 4 + 1));
	uint64_t end = c->at + MIN(step, c->end - c->at);
	enum peer_take took = PEER_TAKEN;

	check_lock(c);
	r->head = (struct head){.is_limited = server.is_limited,
		.has_coding = true,
		.is_coded = c->coded != NULL,
		.has_range = true,
		.first = r->ask.first,
		.total = server.size};
	r->is_accepted = !c->coded && (!r->ask.hop || r->ask.size != 0);
	r->total = server.size;
	while (c->at < end && took == PEER_TAKEN) {
		size_t len = (size_t)MIN(end - c->at, c->coded ? CURL_MAX_WRITE_SIZE : NEVER);
		took = r->ask.take(r->ask.arg, (c->coded ? c->coded : server.content) + c->at, len);
		len = took == PEER_NO_ROOM ? 0 : len;
		r->pool->got_bytes += len;
		server.sent += len;
		c->at += len;
	}
	c->window = MIN(2 * c->window, server.each);
	c->sent_ms = clock_ms();
	if (took == PEER_STOP || c->at == c->end)
		end_call(c, took == PEER_STOP ? CURLE_WRITE_ERROR : CURLE_OK);
}

static void time_out_if_due(struct call *c)
{
	if (clock_ms() - c->sent_ms >= (c->request->ask.least_rate ? PEER_SLOW_MS : 60000))
		end_call(c, CURLE_OPERATION_TIMEDOUT);
}

static void respond(struct call *c, uint64_t share)
{
	if (c->answered_ms == 0)
		c->answered_ms = clock_ms();
	c->request->is_paused = c->request->is_resting;
	if (c->status == 0 || (c->status == 429 && server.delays))
		time_out_if_due(c);
	else if (c->status >= 400)
		end_call(c, CURLE_OK);
	else if (clock_ms() - c->sent_ms >= server.idle_ms || server.sent >= server.overtaken_at)
		end_call(c, CURLE_PARTIAL_FILE);
	else if (!c->request->is_resting)
		send_body(c, share);
}

void __wrap_peer_pool_run(struct peer_pool *pool, int wait_ms)
{
	unsigned reading = 0;

	if (wait_ms == 0)
		return;
	test_clock_advance(server.trip_ms * 1000);
	pool->waited_ms += server.trip_ms;
	if (server.each_trip)
		server.each_trip();
	for (struct call *c = server.calls; c < server.calls + CALLS; c++)
		reading += is_open(c) && !c->request->is_resting;
	server.peak = MAX(server.peak, reading);
	for (struct call *c = server.calls; c < server.calls + CALLS; c++) {
		if (!is_open(c) || (c->trips > 0 && --c->trips > 0))
			continue;
		if (!(c->is_first && server.stalls && server.ranges > 0))
			respond(c, server.link / MAX(reading, 1));
	}
}
