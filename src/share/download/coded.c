/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/coded.h"

#include <assert.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/bytes.h"
#include "share/coding/decoder.h"
#include "share/progress/trace.h"
#include "share/line/bulk.h"
#include "share/line/protocol.h"
#include "share/peers/distance.h"
#include "sys/clock.h"

#define SLICE_US   10000
#define PAUSE_US   50000 /* before it asks again for a coder; the pauses double */
#define LONG_MATCH 8     /* so many chunks in a row show where the old file has the window */
#define LINES_MAX  (BULK_FILES_MAX * BULK_LINE_MAX)

static_assert(BULK_FILES_MAX == CODING_FILES_MAX, "each file has its bit in the request");
static_assert(CODING_HEAD_LEN + CODING_NAMES_MAX * CODING_NAME_LEN + LINES_MAX <= CODING_BODY_MAX,
	"the largest request fits");

enum coded_state {
	CODED_SCANNING,
	CODED_PAUSED, /* the sender has no free coder */
	CODED_ASKING,
	CODED_WAITING, /* all that has arrived is decoded */
	CODED_DECODING,
	CODED_COMPLETE,
	CODED_GIVEN_UP, /* the sender is too busy */
	CODED_REFUSED,  /* it has not got a coder in time */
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

	bool has_turn;
	uint64_t scanned_us, hiccup_us; /* its scan's last step, and the longest time between two */
	uint64_t asked_us, waited_us;   /* for the response's headers */
	uint64_t paused_us, again_us;   /* all its pauses, and when the last one ends */
	struct choice_window window;
	struct old_chunks old;
	struct decoder *decoder;
	uint32_t copy_first, copy_count; /* what is left of a DECODER_COPY */
	/* The request's body; then what has arrived of the response, and is not decoded yet. */
	size_t queue_at, queue_end, queue_size;
	uint8_t queue[];
};

static bool is_range(const struct coded *c)
{
	return c->plain.end > 0;
}

struct coded *coded_new(const struct coded_conf *conf, const struct peer_ask *plain)
{
	/* Bytes that do not shrink grow a little. */
	size_t size = CODING_BODY_MAX + (conf->is_ahead ? (size_t)(plain->end - plain->first) : 0);
	struct coded *c = calloc(1, sizeof(*c) + size);

	if (!c || !peer_pool_open(conf->pool)) {
		free(c);
		return NULL;
	}
	c->conf = *conf;
	c->plain = *plain;
	c->queue_size = size;
	c->scanned_us = conf->begun_us;
	memcpy(c->sha256, plain->sha256, sizeof(c->sha256));
	snprintf(c->header, sizeof(c->header), "%s", plain->header ? plain->header : "");
	snprintf(c->lines, sizeof(c->lines), "%s", plain->post ? plain->post : "");
	randombytes_buf(&c->old.seed, sizeof(c->old.seed));
	c->head = (struct coding_request){plain->first, plain->end, .seed = c->old.seed};
	c->window = (struct choice_window){
		.first = plain->first, .shift = conf->file->shift, .is_lane = conf->is_lane};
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
	if (coded_kept(c) > 0)
		trace(&c->plain.to,
			"drops %zu kB that have arrived for the bytes from %" PRIu64 " kB on",
			coded_kept(c) / 1000, c->window.first / 1000);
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
	if (len > c->queue_size - c->queue_end)
		return c->has_turn ? PEER_NO_ROOM : PEER_STOP;
	memcpy(c->queue + c->queue_end, data, len);
	c->queue_end += len;
	return PEER_TAKEN;
}

static enum coded_state send_request(struct coded *c)
{
	uint8_t *at = c->queue + CODING_HEAD_LEN;

	c->head.count = c->old.count;
	coding_write_head(&c->head, c->queue);
	for (size_t i = 0; i < c->old.count; i++, at += CODING_NAME_LEN)
		store_be64(at, c->old.chunks[i].name);
	at = mempcpy(at, c->lines, strlen(c->lines));
	peer_request_fini(c->conf.request);
	peer_request_start(c->conf.request, c->conf.pool,
		&(struct peer_ask){.to = c->plain.to,
			.sha256 = c->sha256,
			.route = is_range(c) ? "coded" : "coded-files",
			.post = (const char *)c->queue,
			.post_len = (size_t)(at - c->queue),
			.header = c->header[0] ? c->header : NULL,
			.continues = c->plain.continues,
			.link = choice_link_to_tell(c->conf.choice),
			.least_rate = c->has_turn ? c->plain.least_rate : 0,
			.upload_ms = choice_upload_ms(c->conf.choice, c->old.count),
			.doubts_limit = c->plain.doubts_limit,
			.is_bulky = true,
			.take = take_response,
			.arg = c});
	if (c->conf.pool->transferred)
		*c->conf.pool->transferred += (uint64_t)c->old.count * CODING_NAME_LEN;
	c->asked_us = clock_monotonic_us();
	return CODED_ASKING;
}

/* After an incomplete scan, the next window gets the rest of the old file. */
static void shorten_window(struct coded *c)
{
	c->size = MIN(c->size, MAX(c->old.bytes, CHOICE_TRIAL));
	c->head.end = c->head.first + c->size;
}

/* One stall does not end the scan: the next read shows whether the disk is slow. */
static enum coded_state scan(struct coded *c)
{
	uint64_t end_us = clock_monotonic_us() + SLICE_US, now_us;
	bool has_more;

	do {
		has_more = old_chunks_scan(&c->old);
		now_us = clock_monotonic_us();
		c->hiccup_us = MAX(c->hiccup_us, now_us - c->scanned_us);
		c->scanned_us = now_us;
	} while (has_more && now_us < end_us);
	c->window.prepare_us = c->window.has_names ? now_us - c->conf.begun_us : 0;
	uint64_t steady_us = now_us - c->conf.begun_us - c->hiccup_us;
	if (has_more && !choice_ends_scan(c->conf.choice, c->size, steady_us))
		return CODED_SCANNING;
	c->window.is_scan_cut = has_more;
	if (has_more && is_range(c))
		shorten_window(c);
	return (c->decoder = decoder_new(c->old.count)) ? send_request(c) : CODED_FAILED;
}

/* Only a delta is worth a wait. A window that is ahead asks again in its turn, when the one before
 * it has freed a coder. */
static enum coded_state take_refusal(struct coded *c)
{
	uint64_t pause_us = MAX(c->paused_us, PAUSE_US);

	if (!c->has_turn)
		return CODED_PAUSED;
	c->paused_us += pause_us + c->waited_us;
	c->again_us = clock_monotonic_us() + pause_us;
	if (c->old.count == 0 || choice_ends_wait(c->conf.choice, c->size, c->paused_us))
		return CODED_REFUSED;
	return CODED_PAUSED;
}

/* Only the response shows when the names have arrived. A plain request would have needed the round
 * trip too, and the sender's wait for the file. */
static enum coded_state await_response(struct coded *c)
{
	const struct peer_request *r = c->conf.request;
	uint64_t us = c->waited_us = clock_monotonic_us() - c->asked_us;

	if (!is_accepted(c) && peer_request_is_running(r))
		return CODED_ASKING;
	if (!is_accepted(c))
		return peer_request_status(r) == 503 ? take_refusal(c) : CODED_FAILED;
	c->window.trip_us = UINT64_C(1000) * distance_ms(&c->plain.to.ip);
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
	const uint8_t *first = c->queue + c->queue_at, *bytes = first;
	size_t len = c->queue_end - c->queue_at;
	enum coded_state state;

	do {
		state = take_step(c, &bytes, &len);
		now_us = clock_monotonic_us();
	} while (state == CODED_DECODING && now_us < begun_us + SLICE_US);
	uint64_t used = (uint64_t)(bytes - first), decoded = c->window.bytes - before;
	c->queue_at += used;
	if (len <= CODING_BODY_MAX) { /* a longer queue is not worth moving */
		memmove(c->queue, bytes, len);
		c->queue_at = 0;
		c->queue_end = len;
	}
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
	if (w->transferred > 2 * w->bytes + CODING_BODY_MAX)
		return CODED_FAILED;
	if (peer_request_is_running(r))
		return choice_ends_window(c->conf.choice, w) ? CODED_GIVEN_UP : CODED_WAITING;
	return r->result != CURLE_OK || lacks_bytes ? CODED_FAILED : CODED_COMPLETE;
}

void coded_prepare(struct coded *c)
{
	if (c->state == CODED_SCANNING)
		c->state = scan(c);
	if (c->state == CODED_ASKING)
		c->state = await_response(c);
}

void coded_advance(struct coded *c)
{
	/* Until now it may have waited for the upstream machine, so it could not be slow. */
	if (!c->has_turn)
		peer_request_demand(c->conf.request, c->plain.least_rate);
	c->has_turn = true;
	if (c->state == CODED_PAUSED && clock_monotonic_us() >= c->again_us)
		c->state = send_request(c);
	coded_prepare(c);
	if (c->state == CODED_WAITING || c->state == CODED_DECODING)
		c->state = decode(c);
	if (c->state == CODED_WAITING)
		c->state = judge_response(c);
	c->window.is_given_up = c->state == CODED_GIVEN_UP;
}

/* ---- Its state ---- */

uint64_t coded_range_end(const struct coded *c)
{
	return c->state == CODED_SCANNING ? 0 : c->head.end;
}

size_t coded_kept(const struct coded *c)
{
	return c->queue_end - c->queue_at;
}

bool coded_is_refused(const struct coded *c)
{
	return c && c->state == CODED_PAUSED;
}

enum choice_reason coded_miss(const struct coded *c)
{
	if (c->conf.choice->names_loss_us > 0)
		return CHOICE_SLOW_UPLINK;
	return !is_range(c) && c->old.count == 0 ? CHOICE_NO_OLD : choice_miss(&c->window);
}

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

/* Tells the choice if the request has not worked. Returns whether it has. */
static bool check_end(struct coded *c, bool is_right)
{
	const struct peer_request *r = c->conf.request;

	if (c->state == CODED_REFUSED) {
		choice_refused(c->conf.choice);
		trace_window(&c->plain.to, &c->window, "was refused by the busy sender");
		return false;
	}
	c->window.is_sending_names = c->old.count > 0 && peer_request_status(r) == 0 &&
	                             c->waited_us / 1000 >= PEER_SLOW_MS;
	if (c->window.is_sending_names ||
		(r->result == CURLE_OPERATION_TIMEDOUT && !coded_has_stalled(c)))
		c->window.futile_us = clock_monotonic_us() - c->asked_us;
	bool has_worked = c->state == CODED_GIVEN_UP || (c->state != CODED_FAILED && is_right);
	if (!has_worked || c->window.bytes == 0) {
		choice_failed(c->conf.choice, &c->window);
		trace_window(&c->plain.to, &c->window, "has failed");
		return false;
	}
	c->conf.choice->is_limited = r->head.is_limited;
	return true;
}

void coded_end(struct coded *c, bool is_right)
{
	if (!check_end(c, is_right))
		return;
	choice_coded(c->conf.choice, c->conf.file, &c->window);
	trace_window(&c->plain.to, &c->window,
		c->conf.choice->has_paid ? "has saved time" : "has saved no time");
}

bool coded_end_scout(struct coded *c)
{
	if (!check_end(c, true))
		return false;
	bool has_paid = choice_scouted(c->conf.choice, c->conf.file, &c->window);
	trace_window(&c->plain.to, &c->window,
		has_paid ? "was a test, and replaces the ranges"
			 : "was a test, and has saved too little");
	return has_paid;
}

void coded_note_plain(struct choice *choice, const struct peer_request *r)
{
	curl_off_t bytes = 0, sent_us = 0, answered_us = 0, ended_us = 0;

	choice->is_offered = r->head.has_coding;
	choice->is_limited = r->head.is_limited;
	curl_easy_getinfo(r->curl, CURLINFO_SIZE_DOWNLOAD_T, &bytes);
	curl_easy_getinfo(r->curl, CURLINFO_PRETRANSFER_TIME_T, &sent_us);
	curl_easy_getinfo(r->curl, CURLINFO_STARTTRANSFER_TIME_T, &answered_us);
	curl_easy_getinfo(r->curl, CURLINFO_TOTAL_TIME_T, &ended_us);
	choice_plain(choice, (uint64_t)bytes, (uint64_t)MAX(answered_us - sent_us, 0),
		(uint64_t)MAX(ended_us - answered_us, 0));
}
