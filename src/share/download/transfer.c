/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/transfer.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sys/clock.h"
#include "tools/common/text.h"

#define CONNECT_MS    3000L
#define LINE_STEP_MS  15  /* how often step() runs in a line, as it measures round trips */
#define LIMITED_BYTES 200 /* per second, from a provider that shares a rate limit among many */
#define BUFFER        ((size_t)512 * 1024)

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

/* Like complain(), for a request that failed before any byte of the file arrived. */
static bool complain_of(struct transfer *t, CURLcode result)
{
	t->failure = peer_request_error(&t->request, result);
	peer_error_format(&t->failure, t->text);
	return false;
}

/* Checks the file size that the response reports. */
static bool accept_size(struct transfer *t, uint64_t total)
{
	struct verify *a = t->verify;
	char size[TEXT_DURATION_MAX];

	t->refusal = verify_expect(a, total);
	text_bytes(total, size);
	if (t->refusal)
		return complain(t, " reports a file size of %s, but %s", size, t->refusal);
	verify_begin(a, &t->from);
	return t->accepted = true;
}

/* Validates the response's status and headers: is the body the file, or its missing range? */
static bool accept_answer(struct transfer *t)
{
	struct verify *a = t->verify;
	const struct head *head = &t->request.head;
	long status = peer_request_status(&t->request);
	uint64_t length = peer_request_length(&t->request);

	if (t->url)
		return url_request_accept(t->url, &t->request) && accept_size(t, t->url->reported);
	if (status != 200 && (status != 206 || a->size == 0))
		return complain_of(t, CURLE_OK);
	if (t->client && !head->admits)
		return complain(
			t, " did not confirm that the requesting machine may read the file");
	if (status == 206 && (!head->has_range || head->first != a->size))
		return complain(t, " sent a different byte range than requested");
	if (head->encoded)
		return complain(t, " sent the file compressed, which is not supported");
	if (length == UINT64_MAX)
		return complain(t, " sent no Content-Length");
	t->skip = status == 200 ? a->size : 0;
	t->total = length + (status == 206 ? a->size : 0);
	if (t->expected != 0 && t->total != t->expected)
		return complain(t, " reports a different file size than expected");
	return accept_size(t, t->total);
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
	uint64_t begun_ms = clock_ms();
	size_t len = t->block_len;

	t->block_len = 0;
	if (len > 0 && !goes_on(t, verify_add(t->verify, t->block, len)))
		return false;
	t->since_ms += clock_ms() - begun_ms;
	return true;
}

static int step_ms(const struct transfer *t)
{
	return t->claim ? LINE_STEP_MS : TRANSFER_STEP_MS;
}

/* Waits until the rate limit allows `len` more bytes. That has to happen within libcurl's callback,
 * because libcurl reads on for as long as bytes come. Returns false if the transfer has to end. */
static bool keep_to_limit(struct transfer *t, size_t len)
{
	for (int left; (left = clock_left_ms(ratelimit_due_ms(t->limit))) > 0;) {
		int pause = left < step_ms(t) ? left : step_ms(t);
		if (!flush(t))
			return false;
		t->is_left = !t->step(t->arg, t);
		if (t->is_left)
			return false;
		poll(NULL, 0, pause);
		t->since_ms += (unsigned)pause;
	}
	ratelimit_pay(t->limit, len, clock_ms());
	return true;
}

/* libcurl hands over 16 KiB at a time, however much it has received. Those are collected, because
 * each write to a file has a fixed cost. */
static size_t on_body(char *data, size_t one, size_t len, void *arg)
{
	struct transfer *t = arg;

	(void)one;
	if (!keep_to_limit(t, len))
		return 0;
	if (t->url && url_request_drops(t->url, &t->request, len))
		return len;
	if (!t->accepted && !accept_answer(t))
		return 0;
	size_t done = t->skip < len ? (size_t)t->skip : len;
	t->skip -= done;
	if (t->url && (done = url_request_skip(t->url, data, len)) == SIZE_MAX)
		return 0;
	if (t->url)
		t->total = t->url->total;
	while (done < len) {
		if (t->block_len == BUFFER && !flush(t))
			return 0;
		size_t n = len - done < BUFFER - t->block_len ? len - done : BUFFER - t->block_len;
		memcpy(t->block + t->block_len, data + done, n);
		t->block_len += n;
		done += n;
	}
	t->came_bytes += len;
	return len;
}

static bool add_claim(struct transfer *t)
{
	char line[LINE_HEADER_MAX];

	line_write_header(t->claim, line);
	t->headers = curl_slist_append(NULL, line);
	return t->headers &&
	       curl_easy_setopt(t->request.curl, CURLOPT_HTTPHEADER, t->headers) == CURLE_OK;
}

static bool start(struct transfer *t)
{
	uint64_t size = t->verify->size;
	char range[32];

	if (!(t->block = malloc(BUFFER)) ||
		!(t->url ? peer_request_init_web(&t->request, t->verify->sha256)
			 : peer_request_init(&t->request, &t->from, t->verify->sha256)) ||
		(t->client && !peer_request_for(&t->request, t->client)))
		return false;
	CURL *curl = t->request.curl;
	snprintf(range, sizeof(range), "%" PRIu64 "-", size);
	t->since_ms = clock_ms();
	return curl_easy_setopt(curl, CURLOPT_RANGE, size > 0 ? range : NULL) == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_body) == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_WRITEDATA, t) == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_BUFFERSIZE,
		       (long)ratelimit_chunk(t->limit, BUFFER)) == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, CONNECT_MS) == CURLE_OK &&
	       (!t->claim || add_claim(t)) && (!t->url || url_request_aim(t->url, curl)) &&
	       curl_multi_add_handle(t->multi, curl) == CURLM_OK;
}

/* Whether TRANSFER_SLOW_MS have passed without the minimum of bytes. A new period begins as soon as
 * the minimum is reached. */
static bool is_slow(struct transfer *t)
{
	uint64_t now = clock_ms(),
		 rate = t->request.head.is_limited ? LIMITED_BYTES : TRANSFER_SLOW_BYTES;

	if (t->came_bytes >= rate * TRANSFER_SLOW_MS / 1000) {
		t->came_bytes = 0;
		t->since_ms = now;
	}
	return now >= t->since_ms + TRANSFER_SLOW_MS;
}

/* Runs libcurl until the request ends, and returns its result. CURLE_ABORTED_BY_CALLBACK means that
 * step() returned false. */
static CURLcode perform(struct transfer *t)
{
	int count;

	while (curl_multi_perform(t->multi, &count) == CURLM_OK) {
		const struct CURLMsg *m = curl_multi_info_read(t->multi, &count);
		if (!flush(t))
			return CURLE_WRITE_ERROR;
		if (m)
			return t->is_left ? CURLE_ABORTED_BY_CALLBACK : m->data.result;
		if (!t->step(t->arg, t))
			return CURLE_ABORTED_BY_CALLBACK;
		if (!t->url && !t->may_wait && is_slow(t))
			return CURLE_OPERATION_TIMEDOUT;
		curl_multi_poll(t->multi, NULL, 0, step_ms(t), NULL);
	}
	t->error = ENOMEM;
	return CURLE_OUT_OF_MEMORY;
}

/* Whether the provider has sent all that it has. */
static bool is_whole(struct transfer *t, CURLcode result)
{
	long status = peer_request_status(&t->request);

	if (t->url && result == CURLE_OK && !t->accepted)
		(void)accept_answer(t);
	if (t->url)
		return !t->refusal && url_request_end(t->url, &t->request, result);
	/* 416: the provider's file is no longer than what we have, so there is nothing more to get.
	 * on_body() rejects any error page that follows. */
	if (status == 416 && t->verify->size > 0) {
		verify_begin(t->verify, &t->from);
		return true;
	}
	if (result == CURLE_OK)
		return t->accepted || accept_answer(t);
	if (result == CURLE_WRITE_ERROR)
		return false;
	if (result != CURLE_OPERATION_TIMEDOUT && status != 200 && status != 206)
		return complain_of(t, result);
	t->was_cut = result != CURLE_OPERATION_TIMEDOUT;
	bool silent = result == CURLE_OPERATION_TIMEDOUT && !t->accepted;
	t->failure = (struct peer_error){t->from, silent ? PEER_ERR_SILENT : PEER_ERR_STOPPED, 0};
	return complain(t, " stopped: %s", curl_easy_strerror(result));
}

enum transfer_end transfer_run(struct transfer *t)
{
	enum transfer_end end = TRANSFER_BROKEN;

	if (t->url)
		strcpy(t->name, t->url->hop->origin->name);
	else
		addr_format(&t->from, t->name);
	if (start(t)) {
		CURLcode result = perform(t);
		if (result == CURLE_ABORTED_BY_CALLBACK)
			end = TRANSFER_LEFT;
		else if (t->error == 0 && !t->is_stopped && is_whole(t, result) &&
			 goes_on(t, verify_settle(t->verify)))
			end = TRANSFER_WHOLE;
		else if (t->error == 0)
			end = TRANSFER_FAILED;
		curl_multi_remove_handle(t->multi, t->request.curl);
	} else {
		t->error = ENOMEM;
	}
	peer_request_fini(&t->request);
	curl_slist_free_all(t->headers);
	free(t->block);
	return end;
}
