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
#define USUAL_LINK    (CHOICE_FAST / 10)
#define GROWTH_MAX    800  /* percent; what a delta saves changes too much from window to window */
#define FAR_BYTES     8192 /* in each round trip */
/* From far away, in round trips: what a trial costs, and what it costs to stop ranges. A sample
 * costs that too, so it has to be worth more work. */
#define TRIAL_TRIPS 4
#define STOP_TRIPS  16
#define BUSY_TRIPS  32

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

/* Whether round trips are what holds one connection back, and not a slow link or a limit. */
static bool is_far(const struct choice *c, const struct choice_file *f)
{
	return f->connections > 1 && !c->is_limited && f->trip_ms >= CHOICE_FAR_MS &&
	       c->link * f->trip_ms / 1000 >= FAR_BYTES;
}

static uint64_t far_trips_us(const struct choice *c, const struct choice_file *f, uint64_t count)
{
	return is_far(c, f) ? count * f->trip_ms * 1000 : 0;
}

/* The plain bytes that have to come before the next trial. While windows pay, they make up for a
 * loss sooner than plain bytes would. */
static uint64_t rest_size(const struct choice *c, const struct choice_file *f, uint64_t at)
{
	int64_t allowed_us = CHOICE_LOSS_US + (int64_t)far_trips_us(c, f, TRIAL_TRIPS);
	uint64_t excess_us = c->has_paid ? 0 : (uint64_t)MAX(c->loss_us - allowed_us, 0);
	uint64_t bytes = excess_us * LOSS_SHARE / 1000 * c->link / 1000;

	bytes = MAX(bytes, MAX(f->coding.until, at) - at);
	return MAX(bytes, c->barred);
}

/* Only the first of several windows can be passed on, and a change of the source drops the others.
 * Behind a member of a line that happens too often. Without an old file, a peek comes first. */
static bool has_lanes(const struct choice *c, const struct choice_file *f)
{
	return is_far(c, f) && !f->is_from_member && (c->has_paid || f->has_old);
}

static uint64_t window_size(
	const struct choice *c, const struct choice_file *f, uint64_t at, bool has_names)
{
	uint64_t past = at % CODING_WINDOW;
	/* The machines of a line then pause for their scans at the same time. */
	uint64_t bytes = MAX(CODING_WINDOW - past, CODING_WINDOW / 2);
	unsigned lanes = has_lanes(c, f) ? CHOICE_LANES : 1;

	/* A far trial has to reach beyond what was inserted at the file's start. */
	if (is_far(c, f) && !c->has_paid)
		bytes = CHOICE_TRIAL * CHOICE_LANES;
	else if (lanes > 1)
		bytes = CODING_WINDOW;
	if (c->was_refused) /* it may be refused again, so its scan is kept short */
		bytes = CHOICE_TRIAL;
	if (has_names || lanes > 1)
		return MAX(MIN(bytes, c->link * WINDOW_S) / lanes, SAMPLE_MIN);
	if (c->has_paid)
		return bytes;
	return f->size > CHOICE_TRIAL ? CHOICE_PEEK : CHOICE_TRIAL;
}

static enum choice_reason why_no_names(
	const struct choice *c, const struct choice_file *f, uint64_t at)
{
	if (!f->has_old)
		return CHOICE_NO_OLD;
	if (c->names_loss_us > 0)
		return CHOICE_SLOW_UPLINK;
	return at < f->naming.until ? f->miss : CHOICE_NO_REASON;
}

static struct choice_plan plan_rest(
	const struct choice *c, const struct choice_file *f, uint64_t bytes)
{
	bool is_wide = is_far(c, f) && bytes > CHOICE_PEEK;
	enum choice_reason setback = c->names_loss_us > 0 ? CHOICE_SLOW_UPLINK : c->setback;

	return (struct choice_plan){is_wide ? CHOICE_RANGES : CHOICE_PLAIN, MAX(bytes, BAR_MIN),
		f->has_old ? setback : CHOICE_NO_OLD};
}

struct choice_plan choice_next(const struct choice *c, const struct choice_file *f, uint64_t at)
{
	struct choice_plan plan = {CHOICE_COMPRESS, 0, why_no_names(c, f, at)};
	bool has_names = plan.reason == CHOICE_NO_REASON;
	uint64_t rest = rest_size(c, f, at);

	if (!c->is_offered)
		return (struct choice_plan){CHOICE_PLAIN, UINT64_MAX, CHOICE_NOT_OFFERED};
	if (c->link >= CHOICE_FAST)
		return (struct choice_plan){CHOICE_PLAIN, UINT64_MAX, CHOICE_FAST_LINK};
	if (f->size != 0 && f->size < at + CHOICE_FILE_MIN)
		return (struct choice_plan){CHOICE_PLAIN, UINT64_MAX, CHOICE_NO_REASON};
	if (rest > 0)
		return plan_rest(c, f, rest);
	if (c->is_sampled)
		plan.bytes = window_size(c, f, at, has_names);
	else if (f->is_list && !is_far(c, f))
		plan.bytes = CODING_WINDOW;
	else if (has_names && c->coded + f->size <= CHOICE_TRIAL)
		plan.bytes = CHOICE_TRIAL - c->coded; /* a sample would be much of a small update */
	if (plan.bytes == 0 && f->size != 0 && is_far(c, f))
		return (struct choice_plan){CHOICE_RANGES, sample_size(c), CHOICE_SLOW_WORK};
	if (plan.bytes == 0 || f->size == 0)
		return (struct choice_plan){CHOICE_SAMPLE, sample_size(c), CHOICE_FAST_LINK};
	plan.kind = has_names ? CHOICE_DELTA : CHOICE_COMPRESS;
	return plan;
}

/* There is only one after a window that has not paid, and after a failure. */
unsigned choice_lanes(const struct choice *c, const struct choice_file *f)
{
	if (!has_lanes(c, f) || f->coding.next > 0 || c->bar > 0)
		return 1;
	return MIN(f->connections, CHOICE_LANES);
}

static uint64_t clamp_offset(int64_t offset, uint64_t size)
{
	return MIN((uint64_t)MAX(offset, 0), size);
}

/* From far away a miss is costly, so a trial or a scout names as much as a whole window does. */
struct choice_range choice_old_range(const struct choice *c, const struct choice_file *f,
	struct choice_range window, uint64_t old_size)
{
	uint64_t size = window.end - window.first;
	uint64_t shift = f->aligns_ends ? old_size - f->size : (uint64_t)f->shift;
	uint64_t margin = MIN(MAX(size / 2, MIN(size, CHOICE_TRIAL)), MARGIN);
	uint64_t whole = is_far(c, f) ? MIN(CODING_WINDOW, c->link * WINDOW_S) / CHOICE_LANES : 0;

	margin = MAX(margin, whole - MIN(whole, size / 2));
	return (struct choice_range){
		clamp_offset((int64_t)(window.first + shift - margin), old_size),
		clamp_offset((int64_t)(window.end + shift + margin), old_size)};
}

uint64_t choice_file_bytes(const struct choice *c, uint64_t transferred)
{
	return c->has_paid ? transferred * c->growth / 100 : transferred;
}

uint64_t choice_link_to_tell(const struct choice *c)
{
	return c->is_sampled && !c->is_sender_slow ? c->link : 0;
}

uint32_t choice_upload_ms(const struct choice *c, uint32_t names)
{
	uint64_t rate = MAX(c->link / UPLINK_SHARE, UPLINK_MIN);

	return (uint32_t)MIN((uint64_t)names * CODING_NAME_LEN * 1000 / rate, UPLOAD_MAX_MS);
}

/* How long the work before a window may take. */
static uint64_t preparing_us(const struct choice *c, uint64_t bytes)
{
	return link_us(c, bytes) / (c->has_found ? 1 : LOSS_SHARE) + CHOICE_LOSS_US;
}

bool choice_ends_scan(const struct choice *c, uint64_t bytes, uint64_t us)
{
	return c->link != 0 && us > preparing_us(c, bytes);
}

/* Plain bytes would take the link from the coders, which would then stay taken for longer. */
bool choice_ends_wait(const struct choice *c, uint64_t bytes, uint64_t us)
{
	return c->was_refused || us > preparing_us(c, bytes);
}

/* Whether other lanes have worked meanwhile, and go on. */
static bool is_shared(const struct choice_window *w)
{
	return w->is_lane && !w->is_given_up;
}

/* The part of a time that counts for this window. */
static uint64_t own_us(const struct choice_window *w, uint64_t us)
{
	return is_shared(w) ? us / CHOICE_LANES : us;
}

static uint64_t sender_us_of(const struct choice_window *w)
{
	return MIN(w->sender_us, w->all_us);
}

/* Until ranges have run, a far link may be many times faster than it seems. So the speed of a busy
 * sender is compared with that of an ordinary link. */
static bool is_starved(const struct choice *c, const struct choice_window *w)
{
	uint64_t usual_us = CHOICE_LANES * w->bytes * SECOND_US / USUAL_LINK;

	return w->is_lane && c->resamples == 0 && sender_us_of(w) > usual_us + BUSY_US;
}

bool choice_ends_window(const struct choice *c, const struct choice_window *w)
{
	uint64_t plain_us = link_us(c, w->bytes) * (w->is_lane ? CHOICE_LANES : 1);

	return c->link != 0 && (sender_us_of(w) > plain_us + CHOICE_LOSS_US || is_starved(c, w));
}

/* ---- Learning ---- */

/* A gain makes up for later losses, but only for a second of them. */
static void add_loss(struct choice *c, int64_t loss_us, uint64_t bytes)
{
	uint64_t budget_us = link_us(c, bytes) / LOSS_SHARE;

	c->names_loss_us -= MIN(c->names_loss_us, budget_us);
	c->loss_us += loss_us - (int64_t)budget_us;
	c->loss_us = MAX(c->loss_us, -SECOND_US);
}

void choice_plain(struct choice *c, uint64_t bytes, uint64_t trip_us, uint64_t body_us)
{
	/* The first request may have waited until the upstream machine had begun. */
	bool is_first = c->sample_bytes == 0 && !c->is_sampled;

	c->barred -= MIN(c->barred, bytes);
	c->sample_us += is_first ? body_us : trip_us + body_us;
	c->sample_bytes += bytes;
	if (c->sample_bytes >= (c->sample_us < SAMPLE_US ? SAMPLE_MAX : SAMPLE_MIN)) {
		c->link = MAX(c->link, rate_of(c->sample_bytes, c->sample_us));
		c->is_sampled = true;
		c->sample_bytes = c->sample_us = 0;
	}
	add_loss(c, 0, bytes);
}

enum choice_reason choice_miss(const struct choice_window *w)
{
	if (w->copied * MATCH_SHARE >= w->bytes)
		return CHOICE_NO_REASON;
	return w->is_scan_cut ? CHOICE_SLOW_WORK : CHOICE_DIFFERENT;
}

static bool has_saved(const struct choice_window *w)
{
	return 10 * w->transferred <= 9 * w->bytes;
}

/* Windows that were under way together are one trial. Returns whether a new trial has failed. */
static bool note_trial(struct choice_rest *r, const struct choice_file *f, bool has_paid,
	const struct choice_window *w)
{
	uint64_t end = is_shared(w) ? f->asked : w->first + w->bytes;
	bool has_failed = !has_paid && w->first >= r->tried;

	if (has_paid)
		*r = (struct choice_rest){};
	if (has_failed)
		*r = (struct choice_rest){
			end + r->next, 2 * r->next + MAX(w->bytes, CHOICE_TRIAL), end};
	return has_failed;
}

static void note_naming(struct choice *c, struct choice_file *f, const struct choice_window *w)
{
	f->miss = choice_miss(w);
	c->has_found = f->miss == CHOICE_NO_REASON;
	if (note_trial(&f->naming, f, c->has_found, w))
		f->aligns_ends = !f->aligns_ends;
	if (c->has_found) {
		f->aligns_ends = false;
		f->shift = w->shift;
	}
}

/* Notes what windows and scouts have in common. */
static void note_window(struct choice *c, struct choice_file *f, const struct choice_window *w)
{
	c->coded += w->bytes;
	c->bar = 0;
	c->has_timed_out = false;
	if (w->has_names)
		note_naming(c, f, w);
}

static void note_verdict(
	struct choice *c, struct choice_file *f, const struct choice_window *w, bool has_paid)
{
	c->has_paid = has_paid;
	c->growth = MIN(100 * w->bytes / MAX(w->transferred, 1), GROWTH_MAX);
	(void)note_trial(&f->coding, f, has_paid, w);
	if (has_paid) {
		c->was_refused = false;
		return;
	}
	c->setback = has_saved(w) || w->is_scan_cut ? CHOICE_SLOW_WORK : CHOICE_DIFFERENT;
	if (is_far(c, f)) /* the next trial is a scout, which needs ranges beside it */
		f->coding.until = MAX(f->coding.until, f->coding.tried + CHOICE_TRIAL);
}

/* While the work sets the pace, the link may have become faster unnoticed. */
static void note_work(struct choice *c, const struct choice_file *f, const struct choice_window *w)
{
	uint64_t work_us = w->prepare_us + sender_us_of(w);

	if (2 * work_us > w->all_us)
		c->busy_us += own_us(w, work_us);
	uint64_t due_us = (BUSY_US + far_trips_us(c, f, BUSY_TRIPS)) << c->resamples;
	if (c->busy_us >= due_us || is_starved(c, w)) {
		c->resamples++;
		c->is_sampled = false;
	}
}

void choice_coded(struct choice *c, struct choice_file *f, const struct choice_window *w)
{
	uint64_t prepare_us = own_us(w, w->prepare_us);
	uint64_t sender_us = own_us(w, sender_us_of(w));

	note_window(c, f, w);
	if (c->link == 0)
		return;
	c->link = MAX(c->link, rate_of(w->transferred, MAX(w->all_us, SAMPLE_US)));
	if (sender_us > link_us(c, w->transferred + w->copied) + CHOICE_LOSS_US)
		c->is_sender_slow = true;
	/* The sender, the link and the receiver work at the same time. */
	uint64_t plain_us = MAX(link_us(c, w->bytes), w->storing_us);
	uint64_t stream_us = MAX(link_us(c, w->transferred), w->receiver_us);
	uint64_t coded_us = prepare_us + MAX(stream_us, sender_us);
	bool is_slow = coded_us > plain_us, is_half = 2 * w->transferred <= w->bytes;
	bool is_hiccup = is_slow && is_half && c->loss_us <= CHOICE_LOSS_US;
	note_verdict(c, f, w, has_saved(w) && (!is_slow || is_hiccup));
	/* A trial cuts one plain request into three. */
	uint64_t wasted_us = prepare_us + sender_us + own_us(w, 2 * w->trip_us);
	add_loss(c, (int64_t)(has_saved(w) ? coded_us - plain_us : wasted_us), w->bytes);
	if (!is_hiccup)
		note_work(c, f, w);
}

/* A scout is too short to show how long the work takes. */
bool choice_scouted(struct choice *c, struct choice_file *f, const struct choice_window *w)
{
	note_window(c, f, w);
	note_verdict(c, f, w, has_saved(w));
	uint64_t stopping_us = c->has_paid ? far_trips_us(c, f, STOP_TRIPS) : 0;
	add_loss(c, (int64_t)(link_us(c, 2 * w->bytes) + stopping_us), 0); /* with its names */
	return c->has_paid;
}

static void bar(struct choice *c, uint64_t bytes, enum choice_reason why)
{
	c->barred = c->bar = MIN(bytes, BAR_MAX);
	c->setback = why;
}

void choice_failed(struct choice *c, const struct choice_window *w)
{
	uint64_t coded_us = own_us(w, w->prepare_us) + link_us(c, w->transferred);

	/* Compression needs no uplink, so it goes on. */
	if (c->has_timed_out && w->is_sending_names)
		c->names_loss_us = UINT64_C(2000) * UPLOAD_MAX_MS; /* two timeouts, at worst */
	else if (c->has_timed_out)
		coded_us += own_us(w, w->futile_us);
	c->has_timed_out = c->has_timed_out || w->futile_us > 0;
	bar(c, MAX(BAR_GROWTH * c->bar, BAR_MIN), CHOICE_FAILED);
	add_loss(c, (int64_t)(coded_us - link_us(c, w->bytes)), w->bytes);
}

void choice_refused(struct choice *c)
{
	bar(c, MAX(2 * c->bar, CHOICE_PEEK), CHOICE_REFUSED);
	c->was_refused = true;
}
