/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/line/rules.h"

#define WINDOW_MS 900 /* speeds are compared over two status polls */
/* a longer gap between steps means that this machine stalled */
#define PAUSE_MS 500
/* A machine that is this many bytes behind its source is not keeping up. */
#define LAG         ((uint64_t)512 << 10)
#define QUEUE_MS    50 /* extra round-trip time that jitter does not explain */
#define FUTILE_MAX  2
#define SLOW_MS     20000 /* how long a machine considers its own link slow */
#define TRIAL_S     10    /* with more download time left, overtaking as a test is worth its cost */
#define LEAF_S      3
#define STALL_BYTES 50000 /* fewer bytes in STALL_MS are no progress */
#define STALL_MS    5000
/* Added to the timeout for each position in the line: bytes reach later members later, and only
 * one member should switch its source. */
#define STAGGER_MS 100
#define NO_BYTE_MS 1800000 /* move up after so long without a byte, whatever the source reports */
#define JOINS_MAX  12      /* most joins without LINE_FILE_MIN bytes of progress */

/* ---- The head of the line ---- */

void line_enrol(struct line_roster *r, const struct addr *member, struct line_ticket *out)
{
	uint32_t known = r->last < LINE_ROSTER ? r->last : LINE_ROSTER;
	size_t distance = 0, next = 1;

	*out = (struct line_ticket){.place = {r->line, r->last + 1, member == NULL}};
	for (uint32_t i = 0; i < known; i++) {
		struct addr *one = &r->members[(r->last - i) % LINE_ROSTER];
		if (member && addr_equal(one, member))
			one->port = 0;
		if (one->port == 0 || ++distance < next || out->count == LINE_BEFORE)
			continue;
		out->before[out->count++] = *one;
		next = distance < LINE_NEAREST ? distance + 1 : 2 * distance - LINE_NEAREST + 2;
	}
	if (member)
		r->members[++r->last % LINE_ROSTER] = *member;
}

/* ---- Joining ---- */

bool line_may_join(struct line_joins *j, uint64_t size)
{
	if (size >= j->size + LINE_FILE_MIN)
		*j = (struct line_joins){.size = size};
	return ++j->count <= JOINS_MAX;
}

/* ---- The upstream side: serving a request for bytes ---- */

enum line_answer line_admit(
	const struct line_status *self, const struct line_place *asker, uint32_t rival)
{
	bool is_member = self->role == LINE_MEMBER || self->role == LINE_FIRST;

	if (self->role == LINE_JOINING)
		return LINE_LATER;
	if (is_member && (asker->line != self->place.line || asker->number <= self->place.number))
		return LINE_GONE;
	if (asker->line != 0 && rival > (asker->is_leaf ? 0 : asker->number))
		return LINE_PASSED;
	return self->total > 0 || self->role == LINE_WHOLE ? LINE_SERVE : LINE_LATER;
}

/* ---- The downstream side: watching the upstream machine ---- */

/* Restarts all timeouts and measurements for the upstream machine. */
static void begin_watch(struct line_watch *w, uint64_t now_ms)
{
	w->step_ms = w->heard_ms = w->byte_ms = now_ms;
	w->source_ms = w->window.ms = 0;
	w->doubts = 0;
	w->source = (struct line_status){0};
	w->grown = (struct line_sample){now_ms, w->size, 0};
}

void line_follow(struct line_watch *w, const struct line_ticket *t, uint64_t size, uint64_t now_ms)
{
	w->ticket = *t;
	w->at = 0;
	w->size = size;
	w->has_tried = false;
	w->left_rate = 0;
	begin_watch(w, now_ms);
}

const struct addr *line_source(const struct line_watch *w)
{
	return w->at < w->ticket.count ? &w->ticket.before[w->at] : NULL;
}

void line_move_up(struct line_watch *w, uint64_t now_ms)
{
	w->at++;
	begin_watch(w, now_ms);
}

void line_heard(
	struct line_watch *w, const struct line_status *source, uint32_t rtt_ms, uint64_t now_ms)
{
	w->rtt_ms[1] = w->rtt_ms[0];
	w->rtt_ms[0] = rtt_ms > 0 ? rtt_ms : 1;
	w->source = *source;
	w->source_ms = w->heard_ms = now_ms;
	if (w->ticket.total == 0)
		w->ticket.total = source->total;
}

void line_describe(const struct line_watch *w, struct line_status *out, uint64_t now_ms)
{
	out->is_slow = now_ms < w->slow_until_ms;
	out->has_tried = w->has_tried;
	if (out->role != LINE_HEAD)
		out->is_waiting = out->role == LINE_MEMBER && w->source.is_waiting;
	out->rtt_ms = w->rtt_ms[0] > w->rtt_ms[1] ? w->rtt_ms[0] : w->rtt_ms[1];
}

static uint64_t beyond(uint64_t a, uint64_t b)
{
	return a > b ? a - b : 0;
}

/* Whether the upstream machine has stalled. It has not while it is itself receiving bytes, even if
 * it sends none. But if it does not know the file's size it cannot send, so its progress counts
 * only while no machine knows the size. */
static bool is_stalled(struct line_watch *w, uint64_t now_ms)
{
	uint32_t number = w->ticket.place.number;
	uint64_t patience_ms = STALL_MS +
	                       STAGGER_MS * (uint64_t)(number < LINE_ROSTER ? number : LINE_ROSTER);
	bool may_send = w->source.total != 0 || w->ticket.total == 0;

	if (w->source.is_waiting || beyond(w->size, w->grown.own) >= STALL_BYTES ||
		(may_send && beyond(w->source.size, w->grown.theirs) >= STALL_BYTES))
		w->grown = (struct line_sample){now_ms, w->size,
			w->source.size > w->grown.theirs ? w->source.size : w->grown.theirs};
	return now_ms - w->grown.ms >= patience_ms || now_ms - w->byte_ms >= NO_BYTE_MS;
}

/* Whether this machine's own link is congested. A saturated link usually has a long queue, which
 * delays our status polls. A slow uplink delays our TCP acknowledgements in the same way, and so
 * our download. If the upstream machine's polls are fast while ours are slow, the queue is at our
 * end. */
static bool has_own_queue(const struct line_watch *w)
{
	uint64_t most_ms = 2 * (uint64_t)w->source.rtt_ms + QUEUE_MS;

	return w->source.rtt_ms > 0 && w->rtt_ms[0] > most_ms && w->rtt_ms[1] > most_ms;
}

/* Whether this machine is the slow one. Without queueing delay, a slow sender and a slow receiver
 * look the same. But if FUTILE_MAX consecutive other sources were not much faster, the receiver is
 * slow. */
static bool has_proved_slow(struct line_watch *w, uint64_t rate)
{
	if (w->left_rate == 0)
		return false;
	w->futile = 2 * rate < 3 * w->left_rate ? w->futile + 1 : 0;
	w->left_rate = 0;
	return w->futile >= FUTILE_MAX;
}

/* Whether to overtake the upstream machine as a test. If it has the whole file, or downloads from a
 * machine that has, our lag behind it does not show how fast it could send. Only a test shows
 * whether it is the bottleneck. One test at the front of the line is enough. */
static bool is_worth_a_trial(const struct line_watch *w, uint64_t seconds_left)
{
	return !w->has_tried && seconds_left > TRIAL_S &&
	       (w->source.role == LINE_WHOLE ||
		       (w->source.role == LINE_FIRST && !w->source.has_tried));
}

/* Compares the progress of the upstream machine with ours since the measurement began, and decides
 * whether to stay. */
static enum line_verdict judge_speed(struct line_watch *w, const struct line_sample *now)
{
	uint64_t got = beyond(now->own, w->window.own),
		 rate = got * 1000 / (now->ms - w->window.ms);
	uint64_t seconds_left = beyond(w->ticket.total, now->own) / (rate + 1);
	bool lags = beyond(now->theirs, w->window.theirs) > 2 * got &&
	            beyond(now->theirs, now->own) > LAG;

	if (w->ticket.place.is_leaf)
		return w->source.role == LINE_WHOLE && seconds_left > LEAF_S ? LINE_LEAVE
		                                                             : LINE_STAY;
	/* The upstream machine is not at fault if it does not know the size yet, or has fewer bytes
	 * than we have. */
	if (w->source.total == 0 || (now->theirs < w->window.own && !w->source.is_slow) ||
		now->ms < w->slow_until_ms)
		return LINE_STAY;
	if (has_proved_slow(w, rate) || (lags && has_own_queue(w))) {
		w->futile = 0;
		w->slow_until_ms = now->ms + SLOW_MS;
		return LINE_TO_END;
	}
	if (lags || w->source.is_slow) {
		w->left_rate = rate + 1;
		return LINE_MOVE_UP;
	}
	/* Wait for a second such measurement: during the first, the upstream machine may have fixed
	 * the bottleneck itself. */
	w->doubts = is_worth_a_trial(w, seconds_left) ? w->doubts + 1 : 0;
	if (w->doubts < 2)
		return LINE_STAY;
	w->has_tried = true;
	return LINE_MOVE_UP;
}

enum line_verdict line_step(struct line_watch *w, uint64_t size, uint64_t now_ms)
{
	enum line_verdict verdict = LINE_STAY;

	if (size != w->size)
		w->heard_ms = w->byte_ms = now_ms;
	w->size = size;
	if (now_ms - w->step_ms > PAUSE_MS)
		begin_watch(w, now_ms);
	w->step_ms = now_ms;
	if (now_ms - w->heard_ms >= LINE_DEAD_MS || is_stalled(w, now_ms))
		return LINE_MOVE_UP;
	if (w->source_ms == 0 || (w->window.ms != 0 && w->source_ms < w->window.ms + WINDOW_MS))
		return LINE_STAY;
	const struct line_sample now = {w->source_ms, size, w->source.size};
	if (w->window.ms != 0)
		verdict = judge_speed(w, &now);
	w->window = now;
	return verdict;
}
