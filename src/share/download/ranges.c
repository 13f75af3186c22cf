/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/ranges.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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
	const struct peer_request *lead;
	const struct partial *file;
	struct width *width;
	struct peer_pool *pool;
	struct peer_ask ask;
	char header[sizeof("If-Range: ") + HEAD_VALIDATOR_MAX];
	uint8_t *window; /* a ring of WIDTH_WINDOW bytes, or NULL. Only touched pages use memory */
	bool has_worked; /* the server has sent bytes of a range */
	uint64_t grown_ms, grown_size;           /* when the file last grew, and to what */
	uint64_t begun_ms, got_bytes, waited_ms; /* the pool's, when the measurement began */
	size_t front, count;
	struct range slots[SLOTS]; /* a ring, in the file's order */
};

static uint64_t least(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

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
	r->lead = lead;
	r->file = file;
	r->width = width;
	r->pool = lead->pool;
	r->ask = lead->ask;
	r->ask.size = total;
	r->ask.web_error = NULL;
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

/* Handles the request if it has ended. Returns false if the URL of a redirect has expired. */
static bool judge(struct ranges *r, struct range *one, uint64_t now_ms)
{
	const struct peer_request *request = &one->request;

	if (!one->is_asked || peer_request_is_running(request))
		return true;
	long status = peer_request_status(request);
	bool is_denied = status / 100 == 4 && status != 429;
	bool has_brought = one->at > request->ask.first && one->at > one->first;
	if (is_denied && r->ask.hop && r->ask.hop->location && !peer_request_is_running(r->lead))
		return false;
	if (!has_brought || request->result == CURLE_OPERATION_TIMEDOUT)
		width_refused(r->width, now_ms);
	else
		r->width->trip_ms = least(r->width->trip_ms, peer_request_trip_ms(request));
	end_request(one);
	return true;
}

static void drop_front(struct ranges *r)
{
	end_request(slot(r, 0));
	r->front++;
	r->count--;
}

void ranges_free(struct ranges *r)
{
	while (r && r->count > 0)
		drop_front(r);
	free(r ? r->window : NULL);
	free(r);
}

/* ---- Bytes ---- */

static enum peer_take take_bytes(void *arg, const void *data, size_t len)
{
	struct range *one = arg;

	for (size_t done = 0, n; done < len; done += n, one->at += n) {
		bool is_seam = one->at < one->first;
		uint64_t offset = is_seam ? one->at + SEAM - one->first : one->at % WIDTH_WINDOW;
		n = (size_t)least(len - done, (is_seam ? SEAM : WIDTH_WINDOW) - offset);
		memcpy((is_seam ? one->seam : one->all->window) + offset,
			(const uint8_t *)data + done, n);
	}
	one->all->has_worked = true;
	return PEER_TAKEN;
}

static bool seam_fits(const struct ranges *r, const struct range *one)
{
	uint8_t buffer[SEAM];
	size_t len = SEAM;
	const uint8_t *there = partial_view(r->file, one->first - SEAM, &len, buffer);

	return there && memcmp(there, one->seam, SEAM) == 0;
}

size_t ranges_next(struct ranges *r, const uint8_t **data, uint64_t now_ms)
{
	uint64_t size = r->file->size;

	while (r->count > 0 && slot(r, 0)->end <= size) {
		(void)judge(r, slot(r, 0), now_ms);
		drop_front(r);
	}
	struct range *one = slot(r, 0);
	if (r->count == 0 || one->at <= size)
		return 0;
	if (!one->fits && !(one->fits = seam_fits(r, one))) {
		end_request(one);
		one->at = one->first - SEAM;
		width_refused(r->width, now_ms);
		return 0;
	}
	*data = r->window + size % WIDTH_WINDOW;
	return (size_t)least(one->at - size, WIDTH_WINDOW - size % WIDTH_WINDOW);
}

/* ---- Requests ---- */

/* Adds a range at the window's end. Returns false if there is no room, or no more to load. */
static bool extend(struct ranges *r)
{
	uint64_t first = r->count > 0 ? slot(r, r->count - 1)->end : r->file->size;
	uint64_t end = least(first + width_range(r->width), r->ask.size);

	if (first <= SEAM || first >= end || r->count == SLOTS)
		return false;
	if (r->count > 0 && end > slot(r, 0)->first + WIDTH_WINDOW)
		return false;
	if (!r->window && !(r->window = malloc(WIDTH_WINDOW))) {
		r->width->count = r->width->most = 1;
		return false;
	}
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

static void start_requests(struct ranges *r, uint64_t now_ms)
{
	/* The first range is left to the lead, unless the server makes that wait. */
	bool is_silent = r->has_worked && now_ms > r->grown_ms + SILENT_MS + 2 * r->width->trip_ms;
	size_t skipped = peer_request_is_running(r->lead) && !is_silent;

	for (size_t i = 0; r->pool->count < r->width->count && (i < r->count || extend(r)); i++)
		if (i >= skipped && !slot(r, i)->is_asked && slot(r, i)->at < slot(r, i)->end)
			ask_for(r, slot(r, i));
}

static void measure(struct ranges *r, uint64_t now_ms)
{
	const struct width_sample sample = {now_ms - r->begun_ms, r->pool->got_bytes - r->got_bytes,
		r->pool->waited_ms - r->waited_ms, r->ask.size - least(r->file->size, r->ask.size)};

	if (r->file->size != r->grown_size) {
		r->grown_size = r->file->size;
		r->grown_ms = now_ms;
	}
	if (sample.ms < width_period_ms(r->width))
		return;
	if (r->begun_ms != 0)
		width_judge(r->width, &sample, now_ms);
	r->begun_ms = now_ms;
	r->got_bytes = r->pool->got_bytes;
	r->waited_ms = r->pool->waited_ms;
}

bool ranges_advance(struct ranges *r, uint64_t now_ms)
{
	for (size_t i = 0; i < r->count; i++)
		if (!judge(r, slot(r, i), now_ms))
			return false;
	measure(r, now_ms);
	if (r->width->count > 1)
		start_requests(r, now_ms);
	return r->width->count > 1 || (r->count > 0 && slot(r, 0)->is_asked);
}
