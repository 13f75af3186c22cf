/* SPDX-License-Identifier: BSD-2-Clause */
/* Receives small files, verifies them, and hands them to the caller. */
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "share/download/small_files_impl.h"
#include "sys/clock.h"

#define LINE_POLL_MS 15 /* in a line, which measures round trips */
/* A file grows once it has been arriving for so long, and then at this interval. On a fast link
 * hardly any file does, which saves the work. Each machine of a line adds this delay. */
#define GROW_MS 2

/* ---- The file that grows ---- */

/* The size of the file that is arriving, as the response has it; 0: not known. */
static size_t arriving_size(const struct small_slot *s)
{
	if (!s->source || s->inbox->file.len == 0)
		return 0;
	return (size_t)(s->request.is_accepted ? s->request.total : load_be64(s->inbox->file.size));
}

/* The next machine asks for the files in their order, so the earliest one is picked. */
static const struct small_slot *pick_growing(const struct small_batch *b)
{
	const struct small_slot *best = NULL;

	for (const struct small_slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++)
		if (arriving_size(s) >= LINE_BYTES_MIN &&
			(!best || wish_first(&s->wishes)->job < wish_first(&best->wishes)->job))
			best = s;
	return best;
}

void small_grow(struct small_batch *b)
{
	const struct small_slot *s = b->growing;

	if (!b->download->release || !b->download->line.passes_on || (s && clock_ms() < b->grow_ms))
		return;
	if (s)
		b->conf->grow(b->conf->arg, wish_first(&s->wishes)->job, s->inbox->file.data,
			s->inbox->file.len, arriving_size(s));
	else
		b->growing = pick_growing(b);
	b->grow_ms = clock_ms() + GROW_MS;
}

void small_end_growth(struct small_batch *b, const struct small_slot *s)
{
	if (b->growing != s)
		return;
	b->conf->end_growth(b->conf->arg);
	b->growing = NULL;
}

/* ---- Receiving ---- */

void small_count_progress(struct small_batch *b)
{
	struct release_line *line = b->download->release;
	const struct wish *w = wish_first(&b->waiting);
	uint64_t step = w ? w->job->step : b->job_count > 0 ? b->jobs[0].step : UINT64_MAX;

	line->had = b->had;
	for (const struct small_slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++) {
		if (!(w = wish_first(&s->wishes)))
			continue;
		line->had += s->inbox->file.len;
		step = w->job->step < step ? w->job->step : step;
	}
	line->step = step == UINT64_MAX ? line->step : step;
	b->told_ms = clock_ms();
}

static void await_file(struct small_slot *s, struct wish *w)
{
	s->arriving = w;
	inbox_await(s->inbox, w ? w->job->size : 0);
}

/* Hands the slot's first file to the caller, if it is right. */
static void take_file(struct small_batch *b, struct small_slot *s, const struct inbox_file *file)
{
	struct wish *w = wish_first(&s->wishes);

	s->is_wrong = memcmp(file->sha256, w->job->sha256, sizeof(file->sha256)) != 0;
	if (s->is_wrong)
		return;
	w->job->result = SMALL_DONE;
	if (w->job->old.open && !w->job->old.is_doubtful)
		s->replacing += file->len;
	s->delivered++;
	b->lost = 0;
	b->had += file->len;
	b->largest = file->len > b->largest ? file->len : b->largest;
	if (s->has_claim)
		member_served(b->download->member);
	if (!b->is_ended &&
		!b->conf->take(b->conf->arg, w->job, file->data, file->len, &s->source->at))
		b->is_ended = true;
	small_end_growth(b, s);
	wish_end(b, w);
	/* On a slow disk, the files of one read from the socket take long. */
	if (b->download->release && clock_ms() >= b->told_ms + LINE_POLL_MS) {
		small_count_progress(b);
		from_line_tell(b->download, NULL);
	}
}

static void take_whole_files(struct small_batch *b, struct small_slot *s)
{
	inbox_hash(s->inbox);
	for (size_t i = 0; i < s->inbox->count && !s->is_wrong; i++)
		take_file(b, s, &s->inbox->whole[i]);
	inbox_clear(s->inbox);
}

static void end_file(struct small_slot *s)
{
	struct wish *next = wish_after(&s->wishes, &s->arriving->link);

	if (inbox_end_file(s->inbox))
		take_whole_files(s->batch, s);
	await_file(s, next);
}

static enum peer_take take_one(void *arg, const void *data, size_t len)
{
	struct bulk_reader *file = &((struct small_slot *)arg)->inbox->file;

	if (len > file->size_max - file->len)
		return PEER_STOP;
	memcpy(file->data + file->len, data, len);
	file->len += len;
	return PEER_TAKEN;
}

static enum peer_take take_many(void *arg, const void *data, size_t len)
{
	struct small_slot *s = arg;
	const uint8_t *bytes = data;

	if (peer_request_status(&s->request) != 200)
		return PEER_STOP;
	while (len > 0) {
		if (!s->arriving || s->is_wrong)
			return PEER_STOP;
		enum bulk_state state = bulk_read_file(&s->inbox->file, &bytes, &len);
		if (state == BULK_WHOLE)
			end_file(s);
		s->is_too_large = state == BULK_TOO_LARGE;
		if (s->is_too_large)
			return PEER_STOP;
	}
	return PEER_TAKEN;
}

void small_prepare(struct small_slot *s, struct peer_ask *ask)
{
	struct wish *w = wish_first(&s->wishes);

	await_file(s, w);
	if (w->start) {
		(void)take_one(s, w->start, w->start_len);
		ask->first = w->start_len;
		wish_drop_start(s->batch, w);
	}
	s->delivered = 0;
	s->is_wrong = s->is_too_large = false;
	ask->size_max = s->inbox->file.size_max;
	ask->may_lack_length = true;
	ask->take = ask->route ? take_many : take_one;
	ask->arg = s;
}

/* On a slow link, one file can take minutes. */
static void report_arriving(const struct small_batch *b)
{
	const struct addr *from = NULL;
	uint64_t bytes = 0;

	for (const struct small_slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++)
		if (s->source) {
			bytes += s->inbox->file.len;
			from = from ? from : &s->source->at;
		}
	if (from)
		b->conf->progress(b->conf->arg, bytes, from);
}

void small_receive(struct small_batch *b)
{
	int wait_ms = b->download->release ? LINE_POLL_MS : POLL_MS;

	if (b->growing)
		wait_ms = GROW_MS;
	for (const struct small_slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++)
		wait_ms = coded_is_busy(s->coded) ? 0 : wait_ms;
	peer_pool_run(&b->pool, wait_ms);
	b->download->is_preparing = false;
	for (struct small_slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++) {
		const struct peer_request *r = &s->request;
		if (s->coded)
			coded_advance(s->coded);
		b->download->is_preparing |= coded_is_preparing(s->coded);
		if (r->is_accepted && !peer_request_is_running(r) && r->result == CURLE_OK)
			end_file(s);
		if (s->source && s->inbox->count > 0)
			take_whole_files(b, s);
	}
	report_arriving(b);
}
