/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/ranges.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define SLOTS      ((size_t)2 * WIDTH_MAX)
#define SEAM       32
#define LEAST_RATE 1000  /* a range that hangs would stop all others */
#define SILENT_MS  50    /* after so long, and two round trips, a range stands in for the lead */
#define SPARE_MS   10000 /* how often the spare is replaced: S3 closes an idle one after 20 s */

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
	bool has_probed;
	struct range probe;
	struct range spares[2], *spare, *next_spare; /* the second waits for its response */
	uint64_t spare_ms;                           /* when that was asked for */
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
	r->lead = lead;
	r->file = file;
	r->width = width;
	r->pool = lead->pool;
	r->ask = lead->ask;
	r->spare = &r->spares[0];
	r->next_spare = &r->spares[1];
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
	if (!r)
		return;
	while (r->count > 0)
		drop_front(r);
	end_request(&r->probe);
	end_request(r->spare);
	end_request(r->next_spare);
	free(r->window);
	free(r);
}

/* ---- Bytes ---- */

/* A range whose seam will not fit must not overwrite the bytes that a spare has brought. */
static enum peer_take take_bytes(void *arg, const void *data, size_t len)
{
	struct range *one = arg;
	const struct ranges *r = one->all;
	bool is_spare = one == r->spare || one == r->next_spare;
	uint64_t kept_end = is_spare ? 0 : MAX(r->spare->at, r->next_spare->at);

	for (size_t done = 0, n; done < len; done += n, one->at += n) {
		bool is_seam = one->at < one->first;
		uint64_t offset = is_seam ? one->at + SEAM - one->first : one->at % WIDTH_WINDOW;
		n = (size_t)MIN(len - done, (is_seam ? SEAM : WIDTH_WINDOW) - offset);
		if (!is_seam && one->at < kept_end) {
			n = (size_t)MIN(n, kept_end - one->at);
			continue;
		}
		memcpy((is_seam ? one->seam : one->all->window) + offset,
			(const uint8_t *)data + done, n);
	}
	one->all->has_worked = true;
	return PEER_TAKEN;
}

/* Keeps the bytes that the file lacks. A spare that is not needed rests after its first ones. */
static enum peer_take take_spare(void *arg, const void *data, size_t len)
{
	struct range *one = arg;
	struct ranges *r = one->all;
	uint64_t size = r->file->size;
	size_t known = one->at < size ? (size_t)MIN(len, size - one->at) : 0;

	if (peer_request_status(&one->request) != 206)
		return PEER_STOP;
	if (one->at + len > size + WIDTH_WINDOW / 2)
		return PEER_NO_ROOM;
	one->at += known;
	one->request.is_resting = one == r->next_spare;
	return take_bytes(one, (const uint8_t *)data + known, len - known);
}

/* The bytes in the window from the file's end to `end`, as far as they are in one piece. */
static size_t view(const struct ranges *r, uint64_t end, const uint8_t **data)
{
	uint64_t size = r->file->size;

	*data = r->window + size % WIDTH_WINDOW;
	return (size_t)MIN(end - size, WIDTH_WINDOW - size % WIDTH_WINDOW);
}

size_t ranges_next(struct ranges *r, const uint8_t **data, uint64_t now_ms)
{
	uint64_t size = r->file->size;

	while (r->count > 0 && slot(r, 0)->end <= size) {
		judge(r, slot(r, 0), now_ms);
		drop_front(r);
	}
	if (r->spare->at > size && !peer_request_is_running(r->lead))
		return view(r, r->spare->at, data);
	struct range *one = slot(r, 0);
	if (r->count == 0 || one->at <= size)
		return 0;
	if (!one->fits && !(one->fits = partial_has(r->file, one->first - SEAM, one->seam, SEAM))) {
		end_request(one);
		one->at = one->first - SEAM;
		width_refused(r->width, now_ms);
		return 0;
	}
	return view(r, one->at, data);
}

/* ---- Requests ---- */

/* Adds a range at the window's end. Returns false if there is no room, or no more to load. */
static bool extend(struct ranges *r)
{
	uint64_t first = r->count > 0 ? slot(r, r->count - 1)->end : r->file->size;
	uint64_t end = MIN(first + width_range(r->width), r->ask.size);

	if (first <= SEAM || first >= end || r->count == SLOTS)
		return false;
	if (r->count > 0 && end > slot(r, 0)->first + WIDTH_WINDOW)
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

static void ask_for_spare(struct ranges *r, uint64_t now_ms)
{
	struct range *one = r->next_spare;
	struct peer_ask ask = r->ask;

	*one = (struct range){r, .is_asked = true, .first = r->file->size, .at = r->file->size};
	ask.first = one->first;
	ask.end = 0;
	ask.least_rate = 0;
	ask.take = take_spare;
	ask.arg = one;
	peer_request_start(&one->request, r->pool, &ask);
	r->spare_ms = now_ms;
}

/* The spare is ended only when the server has accepted the next one. */
static void tend_spare(struct ranges *r, uint64_t now_ms)
{
	struct range *next = r->next_spare;
	bool is_needed = r->width->count == 1 && !peer_request_is_running(r->lead);

	if (next->is_asked && next->at > next->first) {
		end_request(r->spare);
		r->next_spare = r->spare;
		r->spare = next;
	} else if (!peer_request_is_running(&next->request)) {
		end_request(next);
		if (r->has_probed && r->width->count > 1 && now_ms >= r->spare_ms + SPARE_MS)
			ask_for_spare(r, now_ms);
	}
	r->spare->request.is_resting = !is_needed;
}

static void keep_to_one(struct ranges *r)
{
	*r->width = (struct width){.most = 1, .count = 1};
}

/* Sends the probe, and then the first spare. Returns whether both have been answered. */
static bool is_safe(struct ranges *r, uint64_t now_ms)
{
	struct range *probe = &r->probe;
	uint64_t end = r->ask.size - SEAM;

	if (r->spare->is_asked)
		return true;
	r->begun_ms = 0; /* the wait is no part of the trial */
	if (!probe->is_asked) {
		*probe = (struct range){r, .first = end, .end = end, .at = end - SEAM};
		ask_for(r, probe);
	}
	if (peer_request_is_running(&probe->request) || r->next_spare->is_asked)
		return false;
	bool is_answered = probe->request.result == CURLE_OK && probe->at == end;
	if (is_answered && !r->has_probed)
		ask_for_spare(r, now_ms);
	else
		keep_to_one(r);
	r->has_probed = true;
	return false;
}

static void start_requests(struct ranges *r, uint64_t now_ms)
{
	/* The first range is left to the lead, unless the server makes that wait. */
	bool is_silent = r->has_worked && now_ms > r->grown_ms + SILENT_MS + 2 * r->width->trip_ms;
	size_t skipped = peer_request_is_running(r->lead) && !is_silent;
	size_t most = r->width->count + peer_request_is_running(&r->spare->request) +
	              peer_request_is_running(&r->next_spare->request);

	for (size_t i = 0; r->pool->count < most && (i < r->count || extend(r)); i++)
		if (i >= skipped && !slot(r, i)->is_asked && slot(r, i)->at < slot(r, i)->end)
			ask_for(r, slot(r, i));
}

static void measure(struct ranges *r, uint64_t now_ms)
{
	const struct width_sample sample = {now_ms - r->begun_ms, r->pool->got_bytes - r->got_bytes,
		r->pool->waited_ms - r->waited_ms, r->ask.size - MIN(r->file->size, r->ask.size)};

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
		judge(r, slot(r, i), now_ms);
	measure(r, now_ms);
	if (r->width->count > 1 && !r->window && !(r->window = malloc(WIDTH_WINDOW)))
		keep_to_one(r);
	tend_spare(r, now_ms);
	if (r->width->count > 1 && (!r->ask.hop || is_safe(r, now_ms)))
		start_requests(r, now_ms);
	if (r->width->count > 1 || peer_request_is_running(&r->spare->request))
		return true;
	return r->count > 0 && slot(r, 0)->is_asked;
}
