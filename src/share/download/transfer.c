/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/transfer.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "sys/clock.h"
#include "cli/text.h"

#define LINE_STEP_MS 15 /* how often step() runs in a line, as it measures round trips */
/* A replaced request is read for WAKE_MS after each REST_MS. Socket buffers can hide a read from
 * the server, so this is enough only for an idle timeout of 20 s, such as that of S3. */
#define REST_MS    5000
#define WAKE_MS    200
#define WAKE_BYTES ((uint64_t)1 << 20) /* for a slow request; its server can then write again */
#define CATCH_UP_S 3 /* if it needs no longer to catch up, it goes on in place of a new request */

/* Writes the error message into t->text, after the provider's name. Returns false. */
__attribute__((format(printf, 2, 3))) static bool complain(
	struct transfer *t, const char *format, ...)
{
	va_list args;

	strcpy(t->text, t->name);
	size_t at = strlen(t->text);
	va_start(args, format);
	vsnprintf(t->text + at, sizeof(t->text) - at, format, args);
	va_end(args);
	return false;
}

/* Whether a new request has got the rest of the file that the fallback has begun. */
static bool continues_fallback(const struct transfer *t)
{
	return peer_request_status(t->request) == 206 &&
	       strcmp(t->request->head.validator, t->fallback->head.validator) == 0;
}

/* Whether the current request to a machine has got bytes of the file. */
static bool has_file(const struct transfer *t)
{
	return t->windows.coded ? t->request->head.is_coded : t->request->is_accepted;
}

/* Once the provider has accepted a request, it is busy with this transfer. */
static void write_claim(struct transfer *t, bool is_first)
{
	struct line_claim claim = t->claim ? *t->claim : (struct line_claim){0};

	claim.if_idle = claim.if_idle && is_first;
	line_write_header(&claim, t->header);
}

/* Checks the response, unless that has been done. Returns whether its body is added to the file. */
static bool accept_response(struct transfer *t)
{
	char size[TEXT_DURATION_MAX];

	if (t->accepted || t->refusal)
		return t->accepted;
	if (peer_request_is_running(t->fallback) && !continues_fallback(t))
		return false;
	if (t->url ? !url_request_accept(t->url, t->request) : !has_file(t))
		return false;
	uint64_t total = t->windows.coded ? t->windows.file.size : t->request->total;
	total = t->url ? t->url->reported : total;
	t->total = t->url ? t->url->total : total;
	t->refusal = verify_expect(t->verify, total);
	text_bytes(total, size);
	if (t->refusal)
		return complain(t, " reports a file size of %s, but %s", size, t->refusal);
	verify_begin(t->verify, &t->from);
	write_claim(t, false);
	t->behind = 0;
	return t->accepted = true;
}

/* Returns false if the transfer has to end. */
static bool goes_on(struct transfer *t, enum verify_result result)
{
	if (result == VERIFY_OK)
		return true;
	t->is_stopped = true;
	if (result == VERIFY_BROKEN) {
		t->error = errno;
		return false;
	}
	t->was_cut = result == VERIFY_RESUME;
	t->failure = (struct peer_error){t->from, t->was_cut ? PEER_ERR_STOPPED : PEER_ERR_LIED, 0};
	return complain(t, t->was_cut ? " sent bytes that do not fit the table of pieces"
				      : " sent damaged pieces");
}

/* Adds the collected bytes to the file. Returns false if the transfer has to end. */
static bool flush(struct transfer *t)
{
	size_t len = t->block_len;

	t->block_len = 0;
	return len == 0 || goes_on(t, verify_add(t->verify, t->block, len));
}

/* libcurl hands over 16 KiB at a time, however much it has received. Those are collected, because
 * each write to a file has a fixed cost. */
static enum peer_take take_bytes(void *arg, const void *data, size_t len)
{
	struct transfer *t = arg;
	size_t done = 0;

	if (t->url && url_request_drops(t->url, t->request, len))
		return PEER_TAKEN;
	if (!accept_response(t))
		return PEER_STOP;
	if (t->url && (done = url_request_skip(t->url, data, len)) == SIZE_MAX)
		return PEER_STOP;
	if (t->url)
		t->total = t->url->total;
	t->was_coded = t->was_coded || t->windows.coded;
	size_t skipped = (size_t)MIN(len - done, t->behind);
	t->behind -= skipped;
	t->to_read -= MIN(t->to_read, len);
	t->request->is_resting |= t->is_replaced && t->to_read == 0;
	done += skipped;
	while (done < len) {
		if (t->block_len == PEER_BUFFER && !flush(t))
			return PEER_STOP;
		size_t room = PEER_BUFFER - t->block_len, n = len - done < room ? len - done : room;
		memcpy(t->block + t->block_len, (const uint8_t *)data + done, n);
		t->block_len += n;
		done += n;
	}
	return PEER_TAKEN;
}

static void start(struct transfer *t)
{
	struct peer_ask ask = {.to = t->from,
		.sha256 = t->verify->sha256,
		.header = t->claim ? t->header : NULL,
		.continues = t->accepted,
		.first = t->verify->size,
		.size = t->accepted ? t->total : t->size,
		.size_max = t->size_max,
		.client = t->client,
		.least_rate = t->url || t->may_wait ? 0 : PEER_SLOW_RATE,
		.doubts_limit = t->doubts_limit,
		.is_bulky = true,
		.take = take_bytes,
		.arg = t};

	if (t->url)
		url_request_aim(t->url, &ask);
	/* The fallback is not read meanwhile, so its server would close it. */
	if (peer_request_is_running(t->fallback))
		ask.least_rate = 1;
	peer_request_fini(t->request);
	windows_start(&t->windows, t->request, t->pool, &ask, t->width);
}

static bool has_own_limit(const struct transfer *t)
{
	return t->pool->limit && t->pool->limit->rate != 0;
}

/* Prepares for ranges, if they may help. A provider's rate limit is for all its connections. */
static void consider_ranges(struct transfer *t)
{
	const struct peer_request *r = t->request;

	t->is_considered = true;
	if (t->width->most <= 1 || t->total < LINE_FILE_MIN || r->head.is_limited)
		return;
	t->width->trip_ms = t->url ? peer_request_trip_ms(r) : peer_pool_rtt(t->pool).least_ms;
	if (!t->url && t->width->trip_ms < WIDTH_FAR_MS)
		return;
	/* A cold cache would load a copy for each connection, and a member of a line sends no
	 * faster than it receives. */
	if (!t->url && !t->may_wait && !has_own_limit(t))
		width_begin_wide(t->width, t->total - t->verify->size);
	t->ranges = ranges_new(r, t->verify->file, t->total, t->width);
}

static void swap_requests(struct transfer *t)
{
	struct peer_request *former = t->request;

	t->request = t->fallback;
	t->fallback = former;
}

static void drop_ranges(struct transfer *t)
{
	ranges_free(t->ranges);
	t->ranges = NULL;
	t->is_replaced = t->is_considered = false;
}

/* Leaves the rest of the file to one request. */
static void end_ranges(struct transfer *t)
{
	drop_ranges(t);
	peer_request_lock_buffer(t->request, false);
	bool is_alive = peer_request_is_running(t->request) && t->request->is_paused;
	t->request->is_resting = !is_alive || t->behind > CATCH_UP_S * t->width->single_rate;
	if (!t->request->is_resting)
		return;
	if (t->url)
		url_request_replace(t->url);
	t->accepted = false;
	swap_requests(t);
	start(t);
}

/* Adds what the ranges have brought. Returns false if the transfer has to end. */
static bool run_ranges(struct transfer *t)
{
	const uint8_t *data;

	for (size_t len; (len = ranges_next(t->ranges, &data, clock_ms())) > 0;) {
		if (!t->url)
			peer_request_fini(t->request);
		if (!t->is_replaced) {
			t->woken_ms = clock_ms();
			t->to_read = 0;
			peer_request_lock_buffer(t->request, true);
		}
		t->is_replaced = true;
		t->behind += len;
		if (!goes_on(t, verify_add(t->verify, data, len)))
			return false;
	}
	bool are_enough = ranges_advance(t->ranges, !t->is_replaced, clock_ms());
	if (!t->is_replaced || t->verify->size == t->total)
		return true;
	if (clock_ms() >= t->woken_ms + REST_MS) {
		t->woken_ms = clock_ms();
		t->to_read = MAX(WAKE_BYTES, t->width->single_rate * WAKE_MS / 1000);
	}
	t->request->is_resting = t->to_read == 0 || clock_ms() >= t->woken_ms + WAKE_MS;
	if (!are_enough)
		end_ranges(t);
	return true;
}

static bool is_running(const struct transfer *t)
{
	if (t->windows.coded)
		return coded_is_running(t->windows.coded);
	return t->is_replaced ? t->verify->size < t->total : peer_request_is_running(t->request);
}

/* Handles a request to a URL that has ended without a byte of the file: follows its redirect, or
 * turns to the fallback. Returns false if there is neither. */
static bool carry_on(struct transfer *t)
{
	if (!t->url || t->accepted || t->refusal)
		return false;
	if (url_request_follow(t->url, t->request)) {
		start(t);
		return true;
	}
	if (!peer_request_is_running(t->fallback))
		return false;
	url_request_resume(t->url);
	swap_requests(t);
	t->request->is_resting = false;
	return t->accepted = true;
}

static void receive(struct transfer *t)
{
	int wait_ms = t->claim ? LINE_STEP_MS : TRANSFER_STEP_MS;

	peer_pool_run(t->pool, coded_is_busy(t->windows.coded) ? 0 : wait_ms);
	if (t->windows.coded)
		coded_advance(t->windows.coded);
}

/* Finds out for the next window whether several connections may help. */
static void note_distance(struct transfer *t)
{
	const struct peer_request *r = t->request;

	if (!t->ranges && peer_request_is_running(r) && !r->is_paused)
		t->width->trip_ms = peer_pool_rtt(t->pool).least_ms;
	if (r->head.is_limited || has_own_limit(t) || (t->is_considered && !t->ranges))
		t->width->is_single = true;
}

/* Starts the next window, if it is due. */
static void advance_windows(struct transfer *t)
{
	struct windows *w = &t->windows;

	if (w->is_bounded || w->wide.is_on)
		note_distance(t);
	bool ends_wide = w->wide.is_on && t->verify->size > w->wide.until && t->width->is_single;
	if (is_running(t) ? !ends_wide : !windows_end(w, t->request, t->verify->size))
		return;
	if (t->was_coded && t->verify->repaired > t->repaired) /* the coding may be at fault */
		w->choice = NULL;
	drop_ranges(t);
	t->behind = 0;
	start(t);
}

/* Runs the request until it ends, or has to be ended. Returns false if step() has ended it. */
static bool run_request(struct transfer *t)
{
	while (is_running(t) || carry_on(t)) {
		receive(t);
		/* A provider that ignores the range sends much before the first byte that is new.
		 */
		if (t->request->is_accepted)
			(void)accept_response(t);
		if (t->accepted && t->url) {
			peer_request_fini(t->fallback);
			t->request->ask.least_rate = 0;
		}
		if (!flush(t) || t->refusal || t->is_stopped)
			break;
		/* A reply that is compared with the partial file has to prove equal first. */
		bool adds = t->url && t->url->is_compared ? t->verify->size > t->url->had
		                                          : t->accepted;
		if (adds && !t->is_considered && !t->windows.is_bounded && is_running(t))
			consider_ranges(t);
		if (t->ranges && is_running(t) && !run_ranges(t))
			break;
		advance_windows(t);
		if (is_running(t) && !t->step(t->arg, t))
			return false;
	}
	if (!peer_request_is_running(t->request) && t->request->result == CURLE_OUT_OF_MEMORY)
		t->error = ENOMEM;
	return true;
}

/* Whether the provider has sent all that it has. */
static bool is_whole(struct transfer *t)
{
	const struct peer_request *r = t->request;

	if (t->is_replaced && t->url)
		url_request_replace(t->url);
	if (t->is_replaced)
		return true;
	if (t->url && r->result == CURLE_OK)
		(void)accept_response(t);
	if (t->refusal)
		return false;
	if (t->url)
		return url_request_end(t->url, r);
	/* The provider's file is no longer than what we have, so there is nothing more to get. */
	if (peer_request_status(r) == 416 && t->verify->size > 0) {
		verify_begin(t->verify, &t->from);
		return true;
	}
	if (t->windows.coded ? t->verify->size == t->windows.file.size
			     : r->result == CURLE_OK && r->is_accepted)
		return true;
	if (r->flaw)
		return complain(t, " %s", r->flaw);
	t->failure = peer_request_error(r);
	if (has_file(t))
		t->failure = (struct peer_error){t->from, PEER_ERR_STOPPED, 0};
	t->was_slow = r->result == CURLE_OPERATION_TIMEDOUT;
	t->was_cut = has_file(t) && !t->was_slow;
	if (t->was_slow || t->was_cut)
		return complain(t, " stopped: %s", curl_easy_strerror(r->result));
	peer_error_format(&t->failure, t->text);
	return false;
}

enum transfer_end transfer_run(struct transfer *t)
{
	enum transfer_end end = TRANSFER_FAILED;

	if (t->url)
		strcpy(t->name, t->url->hop->origin->name);
	else
		addr_format(&t->from, t->name);
	if (!(t->block = malloc(PEER_BUFFER))) {
		t->error = ENOMEM;
		return TRANSFER_BROKEN;
	}
	write_claim(t, true);
	t->begun_ms = clock_ms();
	t->repaired = t->verify->repaired;
	t->request = &t->requests[0];
	t->fallback = &t->requests[1];
	start(t);
	if (!run_request(t))
		end = TRANSFER_LEFT;
	else if (t->error == 0 && !t->is_stopped && is_whole(t) &&
		 goes_on(t, verify_settle(t->verify)))
		end = TRANSFER_WHOLE;
	ranges_free(t->ranges);
	peer_request_fini(t->request);
	peer_request_fini(t->fallback);
	windows_fini(&t->windows);
	free(t->block);
	return t->error != 0 ? TRANSFER_BROKEN : end;
}
