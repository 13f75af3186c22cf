/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/transfer.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sys/clock.h"
#include "tools/common/text.h"

#define LINE_STEP_MS 15 /* how often step() runs in a line, as it measures round trips */
#define FAR_MS       3  /* with a shorter round trip to a machine, one connection fills the link */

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

/* Checks the response, unless that has been done. Returns whether its body is added to the file. */
static bool accept_response(struct transfer *t)
{
	char size[TEXT_DURATION_MAX];

	if (t->accepted || t->refusal)
		return t->accepted;
	if (t->url ? !url_request_accept(t->url, &t->request) : !t->request.is_accepted)
		return false;
	uint64_t total = t->url ? t->url->reported : t->request.total;
	t->total = t->url ? t->url->total : total;
	t->refusal = verify_expect(t->verify, total);
	text_bytes(total, size);
	if (t->refusal)
		return complain(t, " reports a file size of %s, but %s", size, t->refusal);
	verify_begin(t->verify, &t->from);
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

	if (t->url && url_request_drops(t->url, &t->request, len))
		return PEER_TAKEN;
	if (!accept_response(t))
		return PEER_STOP;
	if (t->url && (done = url_request_skip(t->url, data, len)) == SIZE_MAX)
		return PEER_STOP;
	if (t->url)
		t->total = t->url->total;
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
		.first = t->verify->size,
		.size = t->size,
		.size_max = t->size_max,
		.client = t->client,
		.least_rate = t->url || t->may_wait ? 0 : PEER_SLOW_RATE,
		.doubts_limit = t->doubts_limit,
		.is_bulky = true,
		.take = take_bytes,
		.arg = t};

	if (t->url)
		url_request_aim(t->url, &ask);
	peer_request_start(&t->request, t->pool, &ask);
}

/* Prepares for ranges, if they may help. A provider's rate limit is for all its connections. */
static void consider_ranges(struct transfer *t)
{
	const struct peer_request *r = &t->request;

	t->is_considered = true;
	if (t->width->most <= 1 || t->total < LINE_FILE_MIN || r->head.is_limited)
		return;
	t->width->trip_ms = t->url ? peer_request_trip_ms(r) : peer_pool_rtt_ms(t->pool);
	if (t->url ? t->url->is_compared : t->width->trip_ms < FAR_MS)
		return;
	t->ranges = ranges_new(r, t->verify->file, t->total, t->width);
}

/* Adds what the ranges have brought. Returns false if the transfer has to end. */
static bool run_ranges(struct transfer *t)
{
	const uint8_t *data;

	for (size_t len; (len = ranges_next(t->ranges, &data, clock_ms())) > 0;) {
		peer_request_fini(&t->request);
		t->is_replaced = true;
		if (!goes_on(t, verify_add(t->verify, data, len)))
			return false;
	}
	if (ranges_advance(t->ranges, clock_ms()) || !t->is_replaced)
		return true;
	ranges_free(t->ranges);
	t->ranges = NULL;
	if (t->verify->size == t->total)
		return true;
	if (t->url)
		url_request_replace(t->url);
	t->is_replaced = t->is_considered = t->accepted = false;
	start(t);
	return true;
}

static bool is_running(const struct transfer *t)
{
	return t->is_replaced ? t->verify->size < t->total : peer_request_is_running(&t->request);
}

/* Runs the request until it ends, or has to be ended. Returns false if step() has ended it. */
static bool run_request(struct transfer *t)
{
	while (is_running(t)) {
		peer_pool_run(t->pool, t->claim ? LINE_STEP_MS : TRANSFER_STEP_MS);
		/* A provider that ignores the range sends much before the first byte that is new.
		 */
		if (t->request.is_accepted)
			(void)accept_response(t);
		if (!flush(t) || t->refusal)
			break;
		if (t->accepted && !t->is_considered && is_running(t))
			consider_ranges(t);
		if (t->ranges && is_running(t) && !run_ranges(t))
			break;
		if (is_running(t) && !t->step(t->arg, t))
			return false;
	}
	if (!peer_request_is_running(&t->request) && t->request.result == CURLE_OUT_OF_MEMORY)
		t->error = ENOMEM;
	return true;
}

/* Whether the provider has sent all that it has. */
static bool is_whole(struct transfer *t)
{
	const struct peer_request *r = &t->request;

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
	if (r->result == CURLE_OK && t->accepted)
		return true;
	if (r->flaw)
		return complain(t, " %s", r->flaw);
	t->failure = peer_request_error(r);
	t->was_slow = r->result == CURLE_OPERATION_TIMEDOUT;
	t->was_cut = t->accepted && !t->was_slow;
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
	struct line_claim claim = t->claim ? *t->claim : (struct line_claim){0};
	line_write_header(&claim, t->header);
	t->begun_ms = clock_ms();
	start(t);
	/* For further requests the provider is busy, with this transfer. */
	claim.if_idle = false;
	line_write_header(&claim, t->header);
	if (!run_request(t))
		end = TRANSFER_LEFT;
	else if (t->error == 0 && !t->is_stopped && is_whole(t) &&
		 goes_on(t, verify_settle(t->verify)))
		end = TRANSFER_WHOLE;
	ranges_free(t->ranges);
	peer_request_fini(&t->request);
	free(t->block);
	return t->error != 0 ? TRANSFER_BROKEN : end;
}
