/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/coding/choice.h"

#include <sys/param.h>

#define SECOND_US  1000000
#define SAMPLE_US  50000
#define SAMPLE_MIN ((uint64_t)64 << 10)
#define SAMPLE_MAX ((uint64_t)CHOICE_FAST / (SECOND_US / SAMPLE_US))
#define GROWTH     4 /* a sample's next request has at most so many times its bytes so far */
#define MARGIN     ((uint64_t)8 << 20)
/* A window is at most so many seconds of the link, so that its names take about one second. */
#define WINDOW_S      128
#define LOSS_SHARE    33 /* one part in so many of the plain time may be lost */
#define MATCH_SHARE   50 /* naming is in vain unless it finds one part in so many */
#define BUSY_US       ((uint64_t)500000)
#define UPLINK_SHARE  64
#define UPLINK_MIN    1000  /* bytes per second */
#define UPLOAD_MAX_MS 25000 /* dht share does not wait much longer for a request */
#define BAR_MIN       ((uint64_t)16 << 10)
#define BAR_MAX       ((uint64_t)256 << 20)
#define BAR_GROWTH    16

static uint64_t rate_of(uint64_t bytes, uint64_t us)
{
	return MAX(bytes * SECOND_US / MAX(us, 1), 1);
}

/* How long the bytes take on the link; 0 if that is not known. */
static uint64_t link_us(const struct choice *c, uint64_t bytes)
{
	return c->link == 0 ? 0 : bytes * SECOND_US / c->link;
}

/* ---- Deciding ---- */

static uint64_t sample_size(const struct choice *c)
{
	uint64_t rate = rate_of(c->sample_bytes, c->sample_us);
	uint64_t missing = rate * (SAMPLE_US - MIN(c->sample_us, SAMPLE_US)) / SECOND_US;

	return MAX(MIN(missing, GROWTH * c->sample_bytes), SAMPLE_MIN);
}

/* The plain bytes that have to come before the next trial. */
static uint64_t rest_size(const struct choice *c, const struct choice_file *f, uint64_t at)
{
	uint64_t excess_us = (uint64_t)MAX(c->loss_us - CHOICE_LOSS_US, 0);
	uint64_t bytes = excess_us * LOSS_SHARE / 1000 * c->link / 1000;

	bytes = MAX(bytes, MAX(f->coding.until, at) - at);
	return MAX(bytes, c->barred);
}

static uint64_t window_size(
	const struct choice *c, const struct choice_file *f, uint64_t at, bool has_names)
{
	uint64_t past = at % CODING_WINDOW;
	/* The machines of a line then pause for their scans at the same time. */
	uint64_t bytes = MAX(CODING_WINDOW - past, CODING_WINDOW / 2);

	if (has_names)
		return MIN(bytes, MAX(c->link * WINDOW_S, SAMPLE_MIN));
	if (c->has_paid)
		return bytes;
	return f->size > CHOICE_TRIAL ? CHOICE_PEEK : CHOICE_TRIAL;
}

struct choice_plan choice_next(const struct choice *c, const struct choice_file *f, uint64_t at)
{
	bool has_names = f->has_old && !c->shuns_names && at >= f->naming.until;
	struct choice_plan plan = {has_names ? CHOICE_DELTA : CHOICE_COMPRESS, 0};
	bool is_short = f->size != 0 && f->size < at + CHOICE_FILE_MIN;
	uint64_t rest = rest_size(c, f, at);

	if (!c->is_offered || c->link >= CHOICE_FAST || is_short)
		return (struct choice_plan){CHOICE_PLAIN, UINT64_MAX};
	if (rest > 0)
		return (struct choice_plan){CHOICE_PLAIN, MAX(rest, BAR_MIN)};
	if (c->is_sampled)
		plan.bytes = window_size(c, f, at, has_names);
	else if (f->is_list)
		plan.bytes = CODING_WINDOW;
	else if (has_names && c->coded + f->size <= CHOICE_TRIAL)
		plan.bytes = CHOICE_TRIAL - c->coded; /* a sample would be much of a small update */
	if (plan.bytes == 0 || f->size == 0)
		return (struct choice_plan){CHOICE_SAMPLE, sample_size(c)};
	return plan;
}

static uint64_t clamp_offset(int64_t offset, uint64_t size)
{
	return MIN((uint64_t)MAX(offset, 0), size);
}

struct choice_range choice_old_range(
	const struct choice_file *f, struct choice_range window, uint64_t old_size)
{
	uint64_t size = window.end - window.first;
	uint64_t shift = f->aligns_ends ? old_size - f->size : (uint64_t)f->shift;
	uint64_t margin = MIN(MAX(size / 2, MIN(size, CHOICE_TRIAL)), MARGIN);

	return (struct choice_range){
		clamp_offset((int64_t)(window.first + shift - margin), old_size),
		clamp_offset((int64_t)(window.end + shift + margin), old_size)};
}

uint32_t choice_upload_ms(const struct choice *c, uint32_t names)
{
	uint64_t rate = MAX(c->link / UPLINK_SHARE, UPLINK_MIN);

	return (uint32_t)MIN((uint64_t)names * CODING_NAME_LEN * 1000 / rate, UPLOAD_MAX_MS);
}

bool choice_ends_scan(const struct choice *c, uint64_t bytes, uint64_t us)
{
	uint64_t worth_us = link_us(c, bytes) / (c->has_found ? 1 : LOSS_SHARE);

	return c->link != 0 && us > worth_us + CHOICE_LOSS_US;
}

bool choice_ends_window(const struct choice *c, const struct choice_window *w)
{
	return c->link != 0 && MIN(w->sender_us, w->all_us) > link_us(c, w->bytes) + CHOICE_LOSS_US;
}

/* ---- Learning ---- */

/* A gain makes up for later losses, but only for a second of them. */
static void add_loss(struct choice *c, int64_t loss_us, uint64_t bytes)
{
	c->loss_us += loss_us - (int64_t)(link_us(c, bytes) / LOSS_SHARE);
	c->loss_us = MAX(c->loss_us, -SECOND_US);
}

void choice_plain(struct choice *c, uint64_t bytes, uint64_t trip_us, uint64_t body_us)
{
	c->barred -= MIN(c->barred, bytes);
	add_loss(c, 0, bytes);
	/* The first request may have waited until the upstream machine had begun. */
	bool is_first = c->sample_bytes == 0 && !c->is_sampled;
	c->sample_us += is_first ? body_us : trip_us + body_us;
	c->sample_bytes += bytes;
	if (c->sample_bytes < (c->sample_us < SAMPLE_US ? SAMPLE_MAX : SAMPLE_MIN))
		return;
	c->link = MAX(c->link, rate_of(c->sample_bytes, c->sample_us));
	c->is_sampled = true;
	c->sample_bytes = c->sample_us = 0;
}

static void note_trial(struct choice_rest *r, bool has_paid, const struct choice_window *w)
{
	if (has_paid)
		*r = (struct choice_rest){0};
	else
		*r = (struct choice_rest){
			w->first + w->bytes + r->next, 2 * r->next + MAX(w->bytes, CHOICE_TRIAL)};
}

static void note_naming(struct choice *c, struct choice_file *f, const struct choice_window *w)
{
	bool has_found = w->copied * MATCH_SHARE >= w->bytes;

	c->has_found = has_found;
	note_trial(&f->naming, has_found, w);
	f->aligns_ends = !has_found && !f->aligns_ends;
	if (has_found)
		f->shift = w->shift;
}

/* While the work sets the pace, the link may have become faster unnoticed. */
static void note_work(struct choice *c, uint64_t work_us, uint64_t all_us)
{
	if (2 * work_us > all_us)
		c->busy_us += work_us;
	if (c->busy_us >= BUSY_US << c->resamples) {
		c->resamples++;
		c->is_sampled = false;
	}
}

void choice_coded(struct choice *c, struct choice_file *f, const struct choice_window *w)
{
	uint64_t sender_us = MIN(w->sender_us, w->all_us), work_us = w->prepare_us + sender_us;
	bool has_saved = 10 * w->transferred <= 9 * w->bytes;

	c->coded += w->bytes;
	c->bar = 0;
	if (w->has_names)
		note_naming(c, f, w);
	if (c->link == 0)
		return;
	c->link = MAX(c->link, rate_of(w->transferred, MAX(w->all_us, SAMPLE_US)));
	/* The sender, the link and the receiver work at the same time. */
	uint64_t plain_us = MAX(link_us(c, w->bytes), w->storing_us);
	uint64_t stream_us = MAX(link_us(c, w->transferred), w->receiver_us);
	uint64_t coded_us = w->prepare_us + MAX(stream_us, sender_us);
	c->has_paid = has_saved && coded_us <= plain_us;
	note_trial(&f->coding, c->has_paid, w);
	/* A trial cuts one plain request into three. */
	uint64_t wasted_us = work_us + 2 * w->trip_us;
	add_loss(c, (int64_t)(has_saved ? coded_us - plain_us : wasted_us), w->bytes);
	note_work(c, work_us, w->all_us);
}

void choice_failed(struct choice *c, const struct choice_window *w)
{
	c->bar = MIN(MAX(BAR_GROWTH * c->bar, BAR_MIN), BAR_MAX);
	c->barred = c->bar;
	uint64_t coded_us = w->prepare_us + link_us(c, w->transferred);
	add_loss(c, (int64_t)(coded_us - link_us(c, w->bytes)), w->bytes);
}
