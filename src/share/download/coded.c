/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/coded.h"

#include <assert.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/bytes.h"
#include "share/coding/decoder.h"
#include "share/line/bulk.h"
#include "share/line/protocol.h"
#include "sys/clock.h"

#define SLICE_US   10000
#define LONG_MATCH 8 /* so many chunks in a row show where the old file has the window */
#define LINES_MAX  (BULK_FILES_MAX * BULK_LINE_MAX)

static_assert(BULK_FILES_MAX == CODING_FILES_MAX, "each file has its bit in the request");
static_assert(CODING_HEAD_LEN + CODING_NAMES_MAX * CODING_NAME_LEN + LINES_MAX <= CODING_BODY_MAX,
	"the largest request fits");

enum coded_state {
	CODED_SCANNING,
	CODED_ASKING,
	CODED_WAITING, /* all that has arrived is decoded */
	CODED_DECODING,
	CODED_COMPLETE,
	CODED_GIVEN_UP, /* the sender is too busy */
	CODED_FAILED,
};

struct coded {
	struct coded_conf conf;
	enum coded_state state;
	struct peer_ask plain;
	uint8_t sha256[32];
	char header[LINE_HEADER_MAX], lines[LINES_MAX];
	struct coding_request head;
	size_t file_count;
	uint64_t size; /* of the window, or about that of the files */

	uint64_t asked_us;
	struct choice_window window;
	struct old_chunks old;
	struct decoder *decoder;
	uint32_t copy_first, copy_count; /* what is left of a DECODER_COPY */
	/* The request's body; then what has arrived of the response, and is not decoded yet. */
	size_t queue_len;
	uint8_t queue[CODING_BODY_MAX];
};

static bool is_range(const struct coded *c)
{
	return c->plain.end > 0;
}

struct coded *coded_new(const struct coded_conf *conf, const struct peer_ask *plain)
{
	struct coded *c = calloc(1, sizeof(*c));

	if (!c || !peer_pool_open(conf->pool)) {
		free(c);
		return NULL;
	}
	c->conf = *conf;
	c->plain = *plain;
	memcpy(c->sha256, plain->sha256, sizeof(c->sha256));
	snprintf(c->header, sizeof(c->header), "%s", plain->header ? plain->header : "");
	snprintf(c->lines, sizeof(c->lines), "%s", plain->post ? plain->post : "");
	randombytes_buf(&c->old.seed, sizeof(c->old.seed));
	c->head = (struct coding_request){plain->first, plain->end, .seed = c->old.seed};
	c->window = (struct choice_window){.first = plain->first, .shift = conf->file->shift};
	return c;
}

void coded_add(struct coded *c, uint64_t size, bool is_private, const struct old_file *old,
	struct choice_range old_range)
{
	c->size += size;
	c->head.is_private[c->file_count++] = is_private;
	if (!old)
		return;
	c->window.has_names = true;
	old_chunks_add(&c->old, old, old_range);
}

void coded_free(struct coded *c)
{
	if (!c)
		return;
	old_chunks_fini(&c->old);
	decoder_free(c->decoder);
	free(c);
}

/* ---- The request ---- */

static bool is_accepted(const struct coded *c)
{
	return peer_request_status(c->conf.request) == 200 && c->conf.request->head.is_coded;
}

static enum peer_take take_response(void *arg, const void *data, size_t len)
{
	struct coded *c = arg;

	if (!is_accepted(c))
		return PEER_STOP;
	if (len > sizeof(c->queue) - c->queue_len)
		return PEER_NO_ROOM;
	memcpy(c->queue + c->queue_len, data, len);
	c->queue_len += len;
	return PEER_TAKEN;
}

static void send_request(struct coded *c)
{
	uint8_t *at = c->queue + CODING_HEAD_LEN;

	c->head.count = c->old.count;
	coding_write_head(&c->head, c->queue);
	for (size_t i = 0; i < c->old.count; i++, at += CODING_NAME_LEN)
		store_be64(at, c->old.chunks[i].name);
	at = mempcpy(at, c->lines, strlen(c->lines));
	peer_request_start(c->conf.request, c->conf.pool,
		&(struct peer_ask){.to = c->plain.to,
			.sha256 = c->sha256,
			.route = is_range(c) ? "coded" : "coded-files",
			.post = (const char *)c->queue,
			.post_len = (size_t)(at - c->queue),
			.header = c->header[0] ? c->header : NULL,
			.continues = c->plain.continues,
			.least_rate = c->plain.least_rate,
			.upload_ms = choice_upload_ms(c->conf.choice, c->old.count),
			.doubts_limit = c->plain.doubts_limit,
			.is_bulky = true,
			.take = take_response,
			.arg = c});
	if (c->conf.pool->transferred)
		*c->conf.pool->transferred += (uint64_t)c->old.count * CODING_NAME_LEN;
}

/* After an incomplete scan, the next window gets the rest of the old file. */
static void shorten_window(struct coded *c)
{
	c->size = MIN(c->size, MAX(c->old.bytes, CHOICE_TRIAL));
	c->head.end = c->head.first + c->size;
}

static enum coded_state scan(struct coded *c)
{
	uint64_t end_us = clock_monotonic_us() + SLICE_US, now_us;
	bool has_more;

	do {
		has_more = old_chunks_scan(&c->old);
		now_us = clock_monotonic_us();
	} while (has_more && now_us < end_us);
	c->window.prepare_us = c->window.has_names ? now_us - c->conf.begun_us : 0;
	if (has_more && !choice_ends_scan(c->conf.choice, c->size, c->window.prepare_us))
		return CODED_SCANNING;
	if (has_more && is_range(c))
		shorten_window(c);
	if (!(c->decoder = decoder_new(c->old.count)))
		return CODED_FAILED;
	send_request(c);
	c->asked_us = clock_monotonic_us();
	return CODED_ASKING;
}

/* Only the response shows when the names have arrived. A plain request would have needed the round
 * trip too, and the sender's wait for the file. */
static enum coded_state await_response(struct coded *c)
{
	const struct peer_request *r = c->conf.request;
	uint64_t us = clock_monotonic_us() - c->asked_us;

	if (peer_request_is_running(r))
		c->window.trip_us = 1000 * peer_pool_rtt(c->conf.pool).least_ms;
	if (!is_accepted(c))
		return peer_request_is_running(r) ? CODED_ASKING : CODED_FAILED;
	us -= MIN(us, r->head.waited_us);
	us -= MIN(us, c->window.trip_us);
	c->window.prepare_us += c->old.count > 0 ? us : 0;
	return CODED_DECODING;
}

/* ---- The response ---- */

static bool deliver(struct coded *c, const uint8_t *data, size_t len)
{
	if (is_range(c) && len > c->size - c->window.bytes)
		return false;
	c->window.bytes += len;
	uint64_t begun_us = clock_monotonic_us();
	bool is_taken = c->plain.take(c->plain.arg, data, len) == PEER_TAKEN;
	c->window.storing_us += clock_monotonic_us() - begun_us;
	return is_taken;
}

static bool copy_chunks(struct coded *c)
{
	const struct old_chunk *run = &c->old.chunks[c->copy_first];
	const uint8_t *data;

	/* Equal chunks, such as zeros, match anywhere. */
	if (c->copy_count >= LONG_MATCH && run[0].name != run[1].name)
		c->window.shift = (int64_t)(run->at - c->window.first - c->window.bytes);
	size_t len = old_chunks_read(&c->old, &c->copy_first, &c->copy_count, &data);
	c->window.copied += len;
	return len > 0 && deliver(c, data, len);
}

static enum coded_state take_step(struct coded *c, const uint8_t **bytes, size_t *len)
{
	if (c->copy_count > 0)
		return copy_chunks(c) ? CODED_DECODING : CODED_FAILED;
	const struct decoder_step step = decoder_next(c->decoder, bytes, len);

	switch (step.kind) {
	case DECODER_EMPTY: return CODED_WAITING;
	case DECODER_DATA: return deliver(c, step.data, step.count) ? CODED_DECODING : CODED_FAILED;
	case DECODER_WORK: c->window.sender_us = step.value; return CODED_DECODING;
	case DECODER_COPY:
		c->copy_first = step.value;
		c->copy_count = step.count;
		return CODED_DECODING;
	default: return CODED_FAILED;
	}
}

static enum coded_state decode(struct coded *c)
{
	uint64_t begun_us = clock_monotonic_us(), before = c->window.bytes, now_us;
	const uint8_t *bytes = c->queue;
	enum coded_state state;

	do {
		state = take_step(c, &bytes, &c->queue_len);
		now_us = clock_monotonic_us();
	} while (state == CODED_DECODING && now_us < begun_us + SLICE_US);
	uint64_t used = (uint64_t)(bytes - c->queue), decoded = c->window.bytes - before;
	memmove(c->queue, bytes, c->queue_len);
	c->window.transferred += used;
	c->window.receiver_us += now_us - begun_us;
	c->window.all_us = now_us - c->conf.begun_us;
	peer_request_credit(c->conf.request, decoded - MIN(decoded, used));
	return state;
}

/* All that has arrived is decoded. */
static enum coded_state judge_response(const struct coded *c)
{
	const struct peer_request *r = c->conf.request;
	const struct choice_window *w = &c->window;
	bool lacks_bytes = is_range(c) && w->bytes < c->size;

	/* A response that brings nothing could go on forever. */
	if (w->transferred > 2 * w->bytes + sizeof(c->queue))
		return CODED_FAILED;
	if (peer_request_is_running(r))
		return choice_ends_window(c->conf.choice, w) ? CODED_GIVEN_UP : CODED_WAITING;
	return r->result != CURLE_OK || lacks_bytes ? CODED_FAILED : CODED_COMPLETE;
}

void coded_advance(struct coded *c)
{
	if (c->state == CODED_SCANNING)
		c->state = scan(c);
	if (c->state == CODED_ASKING)
		c->state = await_response(c);
	if (c->state == CODED_WAITING || c->state == CODED_DECODING)
		c->state = decode(c);
	if (c->state == CODED_WAITING)
		c->state = judge_response(c);
}

/* ---- Its state ---- */

bool coded_is_running(const struct coded *c)
{
	return c && c->state < CODED_COMPLETE;
}

bool coded_is_busy(const struct coded *c)
{
	return c && (c->state == CODED_SCANNING || c->state == CODED_DECODING);
}

bool coded_is_preparing(const struct coded *c)
{
	return c && c->window.has_names && c->state <= CODED_ASKING;
}

bool coded_has_stalled(const struct coded *c)
{
	if (!c || c->conf.request->result != CURLE_OPERATION_TIMEDOUT)
		return false;
	return is_accepted(c) ? c->window.bytes > 0 : c->old.count == 0;
}

void coded_end(struct coded *c, bool is_right)
{
	const struct peer_request *r = c->conf.request;
	uint64_t waited_us = clock_monotonic_us() - c->asked_us;

	/* Compression needs no uplink, so it goes on. */
	if (c->old.count > 0 && peer_request_status(r) == 0 && waited_us / 1000 >= PEER_SLOW_MS)
		c->conf.choice->shuns_names = true;
	else if (r->result == CURLE_OPERATION_TIMEDOUT && !coded_has_stalled(c))
		c->window.prepare_us += waited_us;
	bool has_worked = c->state == CODED_GIVEN_UP || (c->state != CODED_FAILED && is_right);
	if (!has_worked || c->window.bytes == 0)
		choice_failed(c->conf.choice, &c->window);
	else
		choice_coded(c->conf.choice, c->conf.file, &c->window);
}

void coded_note_plain(struct choice *choice, const struct peer_request *r)
{
	curl_off_t bytes = 0, sent_us = 0, answered_us = 0, ended_us = 0;

	choice->is_offered = r->head.has_coding;
	curl_easy_getinfo(r->curl, CURLINFO_SIZE_DOWNLOAD_T, &bytes);
	curl_easy_getinfo(r->curl, CURLINFO_PRETRANSFER_TIME_T, &sent_us);
	curl_easy_getinfo(r->curl, CURLINFO_STARTTRANSFER_TIME_T, &answered_us);
	curl_easy_getinfo(r->curl, CURLINFO_TOTAL_TIME_T, &ended_us);
	choice_plain(choice, (uint64_t)bytes, (uint64_t)MAX(answered_us - sent_us, 0),
		(uint64_t)MAX(ended_us - answered_us, 0));
}
