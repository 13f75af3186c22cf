/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/ranges.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "share/progress/trace.h"

#define SLOTS      ((size_t)2 * WIDTH_MAX)
#define SEAM       32
#define LEAST_RATE 1000 /* a range that hangs would stop all others */
#define SILENT_MS  50   /* after so long, and two round trips, a range stands in for the lead */

struct range {
	struct ranges *all;
	struct peer_request request;
	bool is_asked; /* `request` is in use */
	uint64_t first, end;
	uint64_t at; /* the next byte to arrive; before `first` it belongs to the seam */
	uint8_t seam[SEAM];
	bool fits; /* the seam has been compared */
};

struct ranges {
	const struct partial *file;
	struct width *width;
	struct peer_pool *pool;
	struct peer_ask ask;
	char header[sizeof("If-Range: ") + HEAD_VALIDATOR_MAX];
	uint8_t *window; /* a ring of WIDTH_WINDOW bytes, or NULL. Only touched pages use memory */
	bool has_worked; /* the server has sent bytes of a range */
	uint64_t grown_ms, grown_size;           /* when the file last grew, and to what */
	uint64_t begun_ms, got_bytes, waited_ms; /* the pool's, when the measurement began */
	struct range tail;
	size_t front, count;
	struct range slots[SLOTS]; /* a ring, in the file's order */
};

static struct range *slot(struct ranges *r, size_t i)
{
	return &r->slots[(r->front + i) % SLOTS];
}

struct ranges *ranges_new(const struct peer_request *lead, const struct partial *file,
	uint64_t total, struct width *width)
{
	struct ranges *r = calloc(1, sizeof(*r));

	if (!r)
		return NULL;
	r->file = file;
	r->width = width;
	r->pool = lead->pool;
	r->ask = lead->ask;
	r->ask.size = total;
	r->ask.continues = !r->ask.hop;
	r->ask.least_rate = r->ask.least_rate ? r->ask.least_rate : LEAST_RATE;
	snprintf(r->header, sizeof(r->header), "If-Range: %s", lead->head.validator);
	if (r->ask.hop && lead->head.validator[0])
		r->ask.header = r->header;
	return r;
}

static void end_request(struct range *one)
{
	peer_request_fini(&one->request);
	one->is_asked = false;
}

/* Handles the request if it has ended. */
static void judge(struct ranges *r, struct range *one, uint64_t now_ms)
{
	const struct peer_request *request = &one->request;

	if (!one->is_asked || peer_request_is_running(request))
		return;
	bool has_brought = one->at > request->ask.first && one->at > one->first;
	if (!has_brought || request->result == CURLE_OPERATION_TIMEDOUT)
		width_refused(r->width, now_ms);
	else
		r->width->trip_ms = MIN(r->width->trip_ms, peer_request_trip_ms(request));
	end_request(one);
}

static void drop_front(struct ranges *r)
{
	end_request(slot(r, 0));
	r->front++;
	r->count--;
}

void ranges_free(struct ranges *r)
{
	uint64_t unused = 0;

	if (!r)
		return;
	for (; r->count > 0; drop_front(r))
		unused += slot(r, 0)->at -
		          MIN(slot(r, 0)->at, MAX(slot(r, 0)->first, r->file->size));
	if (unused > 0)
		trace(&r->ask.to, "drops %" PRIu64 " kB that have arrived in ranges",
			unused / 1000);
	end_request(&r->tail);
	free(r->window);
	free(r);
}

/* ---- Bytes ---- */

static enum peer_take take_bytes(void *arg, const void *data, size_t len)
{
	struct range *one = arg;
	struct ranges *r = one->all;

	for (size_t done = 0, n; done < len; done += n, one->at += n) {
		const uint8_t *bytes = (const uint8_t *)data + done;
		if (one->at < one->first) {
			n = (size_t)MIN(len - done, one->first - one->at);
			memcpy(one->seam + (one->at + SEAM - one->first), bytes, n);
		} else if (one->at < r->file->size) { /* the lead has brought these */
			n = (size_t)MIN(len - done, r->file->size - one->at);
		} else {
			n = (size_t)MIN(len - done, WIDTH_WINDOW - one->at % WIDTH_WINDOW);
			memcpy(r->window + one->at % WIDTH_WINDOW, bytes, n);
		}
	}
	r->has_worked = true;
	return PEER_TAKEN;
}

size_t ranges_next(struct ranges *r, const uint8_t **data, uint64_t now_ms)
{
	uint64_t size = r->file->size;
	size_t i = 0;

	while (i < r->count && slot(r, i)->end <= size)
		i++;
	struct range *one = slot(r, i);
	if (i == r->count || one->at <= size)
		return 0;
	if (!one->fits && !(one->fits = partial_has(r->file, one->first - SEAM, one->seam, SEAM))) {
		end_request(one);
		one->at = one->first - SEAM;
		width_refused(r->width, now_ms);
		return 0;
	}
	*data = r->window + size % WIDTH_WINDOW;
	return (size_t)MIN(one->at - size, WIDTH_WINDOW - size % WIDTH_WINDOW);
}

/* ---- Requests ---- */

/* Adds a range at the window's end. Returns false if there is no room, or no more to load. */
static bool extend(struct ranges *r)
{
	uint64_t first = MAX(r->count > 0 ? slot(r, r->count - 1)->end : 0, r->file->size);
	uint64_t end = MIN(first + width_range(r->width), r->ask.size);

	if (first <= SEAM || first >= end || r->count == SLOTS)
		return false;
	if (end > r->file->size + WIDTH_WINDOW)
		return false;
	*slot(r, r->count++) = (struct range){r, .first = first, .end = end, .at = first - SEAM};
	return true;
}

static void ask_for(struct ranges *r, struct range *one)
{
	r->ask.first = one->at;
	r->ask.end = one->end;
	r->ask.is_bulky = r->width->count <= WIDTH_USUAL; /* for the memory */
	r->ask.take = take_bytes;
	r->ask.arg = one;
	peer_request_start(&one->request, r->pool, &r->ask);
	one->is_asked = true;
}

static void keep_to_one(struct ranges *r)
{
	*r->width = (struct width){.most = 1, .count = 1};
}

/* Asks for the tail, once. Returns whether it has come. */
static bool has_tail(struct ranges *r)
{
	struct range *tail = &r->tail;
	uint64_t end = r->ask.size - SEAM;

	if (!tail->is_asked) {
		*tail = (struct range){r, .first = end, .end = end, .at = end - SEAM};
		ask_for(r, tail);
	}
	if (peer_request_is_running(&tail->request))
		r->begun_ms = 0; /* the wait is no part of the probe */
	else if (tail->request.result == CURLE_OK && tail->at == end)
		return true;
	else
		keep_to_one(r);
	return false;
}

static void start_requests(struct ranges *r, bool has_lead, bool has_scout, uint64_t now_ms)
{
	/* The range at the file's end is left to the lead, unless the server makes that wait. */
	bool is_silent = r->has_worked && now_ms > r->grown_ms + SILENT_MS + 2 * r->width->trip_ms;
	size_t running = has_lead, most = MIN(r->width->count, r->width->most - has_scout);

	for (size_t i = 0; i < r->count; i++)
		running += slot(r, i)->is_asked;
	for (size_t i = 0; running < most && (i < r->count || extend(r)); i++) {
		struct range *one = slot(r, i);
		bool is_done = one->at == one->end || one->end <= r->file->size;
		bool is_left = has_lead && !is_silent && one->first <= r->file->size;
		if (one->is_asked || is_done || is_left)
			continue;
		ask_for(r, one);
		running++;
	}
}

static void measure(struct ranges *r, uint64_t now_ms)
{
	struct width_sample sample = {now_ms - r->begun_ms, r->pool->got_bytes - r->got_bytes,
		r->pool->waited_ms - r->waited_ms,
		.left = r->ask.size - MIN(r->file->size, r->ask.size)};

	if (r->file->size != r->grown_size) {
		r->grown_size = r->file->size;
		r->grown_ms = now_ms;
	}
	if (sample.ms < width_period_ms(r->width))
		return;
	/* A web server's pauses would look like a queue. */
	sample.trip_ms = r->ask.hop ? 0 : peer_pool_trip_ms(r->pool);
	unsigned count = r->width->count;
	if (r->begun_ms != 0)
		width_judge(r->width, &sample, now_ms);
	if (r->width->count != count)
		trace(&r->ask.to, "goes from %u to %u connections, at %" PRIu64 " kB/s", count,
			r->width->count, sample.bytes / sample.ms);
	r->begun_ms = now_ms;
	r->got_bytes = r->pool->got_bytes;
	r->waited_ms = r->pool->waited_ms;
}

/* A range that the lead has passed is read to its end if there is room, so that its connection gets
 * up to speed. Otherwise a far lead would outrun one new connection after the other. */
static bool is_front_over(struct ranges *r)
{
	return slot(r, 0)->end <= r->file->size && (!slot(r, 0)->is_asked || r->count == SLOTS);
}

bool ranges_advance(struct ranges *r, bool has_lead, bool has_scout, uint64_t now_ms)
{
	for (size_t i = 0; i < r->count; i++)
		judge(r, slot(r, i), now_ms);
	measure(r, now_ms);
	if (r->width->count > 1 && !r->window && !(r->window = malloc(WIDTH_WINDOW)))
		keep_to_one(r);
	bool is_wide = r->width->count > 1;
	while (r->count > 0 && (is_front_over(r) || (has_lead && !is_wide)))
		drop_front(r);
	if (is_wide && (!r->ask.hop || has_tail(r)))
		start_requests(r, has_lead, has_scout, now_ms);
	return is_wide || (r->count > 0 && slot(r, 0)->is_asked);
}
