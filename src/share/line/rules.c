/* SPDX-License-Identifier: BSD-2-Clause */
/* The downstream side: watching the upstream machine. */
#include "share/line/rules.h"

#include <sys/param.h>

#include "share/coding/choice.h"

/* In a long line the delays of all faults add up, and a needless move costs little. So from
 * QUICK_NUMBER on, members with fast links poll more often, and decide sooner. */
#define QUICK_NUMBER   32
#define QUICK_RATE     25000000
#define QUICK_CHECK_MS 125
#define METER_MS       500
#define TOP_PERCENT    97    /* of a best speed is left after that time, as links may slow down */
#define SILENT_MS      3000  /* a download that has not reported for so long is stopped */
#define BUSY_MS        30000 /* the same, if it has said that it may be busy */
#define GUESS_FACTOR   4     /* against a former speed, because all links may have become slower */
#define FAR_FACTOR     3     /* a probe gets half a link, and has to be 1.5 times as fast */
/* a longer gap between steps means that this machine stalled */
#define PAUSE_MS 500
/* A machine is not keeping up if it is LAG bytes behind its source, and one in LAG_SHARE of all. */
#define LAG_SHARE      250
#define LAG            ((uint64_t)512 << 10)
#define PACE_PERCENT   80   /* of the source's speed; with less, a machine loses time */
#define FAR_PERCENT    60   /* the same for a distant link, which is often a bit narrow */
#define SLOWED_PERCENT 60   /* of its former speed; with less, a near front is tested again */
#define LOST_MS        1000 /* a machine lags if it has lost more */
#define HEAD_LAGS      3    /* measurements in a row, if the source is a head */
#define QUEUE_MS       50   /* extra round-trip time that jitter does not explain */
#define QUEUE_FACTOR   4    /* two polls through the same queue may differ by this much */
#define PASSES_MAX     3  /* a machine that was overtaken this often is probably at fault itself */
#define PROBE_S        10 /* with more download time left, overtaking as a test is worth its cost */
#define PEAK_DECAY     8  /* a recent best speed loses 1/PEAK_DECAY with each measurement */
/* The first and the longest pause after a probe that has failed. */
#define REPROBE_MS     4000
#define REPROBE_MAX_MS 64000
#define OUTAGE_MS      120000 /* an entrance waits so long for its link */
#define RETRY_MS       300    /* for a new connection to the source, if the head answers at once */
#define LEAF_S         3
/* Round trips: until a new connection has its first response, until the first member has its first
 * bytes, and until its speed means something. */
#define ANSWER_TRIPS 3
#define BEGIN_TRIPS  10
#define WARM_TRIPS   25
#define STALL_BYTES  50000 /* fewer bytes in STALL_MS are no progress */
#define STALL_MS     5000
/* Added to the timeout for each position in the line: bytes reach later members later, and only
 * one member should switch its source. */
#define STAGGER_MS  100
#define STAGGER_MAX 1024
#define NO_BYTE_MS  1800000 /* move up after so long without a byte, whatever the source reports */

static struct line_sample sample_at(const struct line_watch *w, uint64_t ms)
{
	return (struct line_sample){
		ms, w->size, w->source.size, w->transferred, w->source.transferred, w->prepared_ms};
}

void line_begin_watch(struct line_watch *w, uint64_t now_ms)
{
	w->step_ms = w->heard_ms = w->byte_ms = now_ms;
	w->source_ms = w->window.ms = 0;
	w->lost_ms = w->doubts = w->lags = 0;
	w->own_peak = w->source_peak = 0;
	w->source = (struct line_status){0};
	w->begun = w->grown = sample_at(w, now_ms);
}

static bool was_skipped(const struct line_watch *w, const struct addr *machine)
{
	return addrs_contain(w->skipped, w->skipped_count, machine);
}

static void skip(struct line_watch *w, size_t at)
{
	if (at < w->ticket.count && w->skipped_count < LINE_BEFORE)
		w->skipped[w->skipped_count++] = w->ticket.before[at];
}

void line_follow(struct line_watch *w, const struct line_ticket *t, uint64_t size, uint64_t now_ms)
{
	if (!line_is_same_place(&w->ticket.place, &t->place)) {
		/* The first member may have been overtaken only as a test. */
		w->passes += w->reason == LINE_OVERTAKEN && w->at < w->ticket.count &&
		             w->ticket.place.line == t->place.line;
		w->has_tried = false;
		w->skipped_count = 0;
	}
	if (w->lost_ms > 0)
		w->lagged = *line_source(w);
	w->ticket = *t;
	w->ticket.count = 0;
	for (size_t i = 0; i < t->count; i++)
		if (!was_skipped(w, &t->before[i]))
			w->ticket.before[w->ticket.count++] = t->before[i];
	w->at = 0;
	w->link = w->silences = LINK_UNKNOWN;
	w->size = size;
	w->fed_ms = now_ms;
	w->reason = LINE_OVERTAKEN;
	w->depth = t->place.number;
	line_begin_watch(w, now_ms);
}

const struct addr *line_source(const struct line_watch *w)
{
	if (w->at < w->ticket.count)
		return &w->ticket.before[w->at];
	return w->ticket.place.is_probe ? &w->head : NULL;
}

/* A probe that has failed says nothing about another source. */
static bool was_probed(const struct line_watch *w)
{
	return addr_equal(line_source(w), &w->probed);
}

/* Ends a probe that has found no faster source. */
static void return_from_probe(struct line_watch *w)
{
	w->ticket.place.is_probe = false;
	w->at = w->probe_from;
	if (!w->is_near_probe)
		w->narrow_rate = w->probe_rate;
	if (!w->is_slow) /* this machine may have become slow meanwhile */
		w->narrow_rate = MIN(w->narrow_rate, 2 * w->judged_rate + 1);
	w->pause_ms = was_probed(w) ? MIN(2 * w->pause_ms, REPROBE_MAX_MS) : REPROBE_MS;
	w->probed = *line_source(w);
	w->probed_ms = w->step_ms;
	w->top_pace -= w->top_pace / 4; /* all links may have become slower */
}

void line_move_up(struct line_watch *w, uint64_t now_ms)
{
	/* A machine that served a probe is lost if the probe has slowed its reader, and that reader
	 * has overtaken it. Following that reader would slow it down again. */
	bool was_served = w->at > w->probe_from && w->size > w->begun.own && !w->source.is_slow;
	bool is_last = w->at++ == w->ticket.count;

	/* If it leaves a live machine, it may take over as the entrance. The next status tells. */
	w->is_entrance |= w->source_ms != 0 && now_ms < w->heard_ms + LINE_DEAD_MS / 2;
	if (w->ticket.place.is_probe && (is_last || was_served))
		return_from_probe(w);
	while (w->at < w->ticket.count && was_skipped(w, &w->ticket.before[w->at]))
		w->at++;
	line_begin_watch(w, now_ms);
}

static bool is_quick(const struct line_watch *w)
{
	return w->ticket.place.number >= QUICK_NUMBER &&
	       (w->top_wire_rate >= QUICK_RATE || w->source.top_wire_rate >= QUICK_RATE);
}

uint32_t line_check_ms(const struct line_watch *w)
{
	return is_quick(w) ? QUICK_CHECK_MS : LINE_CHECK_MS;
}

static bool is_far(const struct line_watch *w)
{
	return w->source.zone[0] != '\0' && strcmp(w->source.zone, w->zone) != 0;
}

static void learn_next(struct line_watch *w, const struct addr *next)
{
	struct line_ticket *t = &w->ticket;

	/* The source names the head only while it probes it, or the ticket lists the head. */
	if (addrs_contain(t->before, t->count, next) || addr_equal(next, &w->head))
		return;
	if (w->at >= t->count || t->count > LINE_BEFORE || t->place.is_probe ||
		was_skipped(w, next))
		return;
	struct addr *slot = &t->before[w->at + 1];
	memmove(slot + 1, slot, (t->count++ - w->at - 1) * sizeof(*slot));
	*slot = *next;
}

void line_heard(
	struct line_watch *w, const struct line_status *source, uint32_t rtt_ms, uint64_t now_ms)
{
	w->rtt_ms[1] = w->rtt_ms[0];
	w->rtt_ms[0] = rtt_ms > 0 ? rtt_ms : 1;
	/* The source has just tested the front, so the line's former speed is out of reach. */
	if (w->source.role == LINE_MEMBER && source->role == LINE_FIRST && source->has_tried)
		w->top_pace = 0;
	w->source = *source;
	if (source->transferred == 0) {
		w->source.transferred = source->size;
		w->source.wire_rate = source->rate;
		w->source.top_wire_rate = source->top_rate;
	}
	w->is_entrance = w->link == LINK_ASKED || is_far(w);
	w->is_heir |= is_far(w) && w->least_rtt_ms == 0 && w->top_pace > 0;
	if (is_far(w))
		w->least_rtt_ms = (uint32_t)line_lower_limit(w->least_rtt_ms, w->rtt_ms[0]);
	bool is_ahead = source->place.line == w->ticket.place.line &&
	                line_is_behind(&w->ticket.place, &source->place);
	if (is_ahead && source->role == LINE_MEMBER && source->source.port != 0)
		learn_next(w, &source->source);
	w->source_ms = w->heard_ms = now_ms;
	if (source->depth > 0 && source->depth < UINT32_MAX)
		w->depth = source->depth + 1;
	if (w->ticket.total == 0)
		w->ticket.total = source->total;
}

static uint64_t beyond(uint64_t a, uint64_t b)
{
	return a > b ? a - b : 0;
}

static uint64_t per_second(uint64_t from, uint64_t to, uint64_t ms)
{
	return beyond(to, from) * 1000 / ms;
}

uint64_t line_lower_limit(uint64_t a, uint64_t b)
{
	return a != 0 && (b == 0 || a < b) ? a : b;
}

void line_describe(struct line_watch *w, struct line_status *out, uint64_t now_ms)
{
	if (w->metered.ms != 0 && now_ms >= w->metered.ms + METER_MS) {
		uint64_t ms = now_ms - w->metered.ms;
		w->rate = per_second(w->metered.own, out->size, ms);
		w->wire_rate = per_second(w->metered.own_wire, w->transferred, ms);
		w->top_rate = MAX(w->top_rate * TOP_PERCENT / 100, w->rate);
		w->top_wire_rate = MAX(w->top_wire_rate * TOP_PERCENT / 100, w->wire_rate);
		bool is_whole = out->role == LINE_FIRST || w->source.role == LINE_WHOLE;
		w->top_pace = MAX(w->top_pace,
			is_whole ? w->wire_rate : MIN(w->wire_rate, w->source.wire_rate));
		w->metered.ms = 0;
	}
	if (w->metered.ms == 0)
		w->metered = (struct line_sample){now_ms, out->size, .own_wire = w->transferred};
	out->rate = w->rate;
	out->top_rate = w->top_rate;
	out->transferred = w->transferred;
	out->wire_rate = w->wire_rate;
	out->top_wire_rate = w->top_wire_rate;
	out->rate_limit = line_lower_limit(w->limit, w->source.rate_limit);
	out->own_limit = w->limit;
	out->was_passed = w->passes > 0;
	out->is_narrow = is_far(w) && w->wire_rate < 2 * w->narrow_rate;
	out->depth = out->role == LINE_FIRST ? 1 : w->depth;
	out->is_slow = w->is_slow && out->role != LINE_HEAD &&
	               MAX(w->wire_rate, w->own_peak) < 2 * w->narrow_rate;
	out->has_tried = w->has_tried;
	bool awaits_source = w->wire_rate == 0 && w->source.wire_rate > 0 &&
	                     w->source.size < w->size;
	if (out->role != LINE_HEAD && out->role != LINE_FIRST)
		out->is_waiting = out->role == LINE_MEMBER &&
		                  (w->source.is_waiting || awaits_source);
	out->rtt_ms = w->rtt_ms[0] > w->rtt_ms[1] ? w->rtt_ms[0] : w->rtt_ms[1];
}

enum line_verdict line_decide(struct line_watch *w, enum line_verdict verdict, const char *why)
{
	const struct addr *source = line_source(w);

	w->judgement = (struct line_judgement){w->judgement.number + 1, verdict, why,
		source ? *source : w->head, w->judged_rate, w->source.wire_rate,
		beyond(w->source.size, w->size), {w->rtt_ms[0], w->rtt_ms[1]}, w->source.rtt_ms};
	return verdict;
}

/* Whether the upstream machine has stalled. It has not while it is itself receiving bytes, even if
 * it sends none. But if it does not know the file's size it cannot send, so its progress counts
 * only while no machine knows the size. Nor can it send while this machine prepares a request. */
static bool is_stalled(struct line_watch *w, uint64_t now_ms)
{
	uint64_t patience_ms = STALL_MS + BEGIN_TRIPS * (uint64_t)w->trip_ms +
	                       STAGGER_MS *
	                               (uint64_t)(w->depth < STAGGER_MAX ? w->depth : STAGGER_MAX);
	bool may_send = w->source.total != 0 || w->ticket.total == 0;
	uint64_t least = line_lower_limit(
		STALL_BYTES, line_lower_limit(w->limit, w->source.rate_limit));
	bool is_excused = w->source.is_waiting || w->prepared_ms > w->grown.prepared_ms;

	if (is_excused || beyond(w->size, w->grown.own) >= least ||
		(may_send && beyond(w->source.size, w->grown.theirs) >= least))
		w->grown = (struct line_sample){now_ms, w->size,
			w->source.size > w->grown.theirs ? w->source.size : w->grown.theirs,
			.prepared_ms = w->prepared_ms};
	return now_ms - w->grown.ms >= patience_ms || now_ms - w->byte_ms >= NO_BYTE_MS;
}

/* How many of the last two polls show that this machine's own link is congested. A saturated link
 * usually has a long queue, which delays our status polls. A slow uplink delays our TCP
 * acknowledgements in the same way, and so our download. If the upstream machine's polls are fast
 * while ours are slow, the queue is at our end. */
static int queued_polls(const struct line_watch *w)
{
	uint64_t distance_ms = is_far(w) ? w->least_rtt_ms : 0;
	uint64_t most_ms = distance_ms + QUEUE_FACTOR * (uint64_t)w->source.rtt_ms + QUEUE_MS;

	return w->source.rtt_ms > 0 ? (w->rtt_ms[0] > most_ms) + (w->rtt_ms[1] > most_ms) : 0;
}

static void note_peaks(struct line_watch *w, uint64_t rate)
{
	uint64_t kept = PEAK_DECAY - !w->source.is_waiting; /* a wait says nothing about a speed */
	uint64_t peak = MAX(w->source.wire_rate, w->source_peak * kept / PEAK_DECAY);

	/* What a machine with the whole file once got says nothing about what it can send. */
	w->source_peak = w->source.role == LINE_WHOLE ? 0 : peak;
	w->own_peak = MAX(rate, w->own_peak * kept / PEAK_DECAY);
}

/* From a far head the source gets several windows at once, and can pass on only the first. So its
 * recent best speed on the wire counts, for bytes that shrink as those so far. */
static uint64_t seconds_left_at(const struct line_watch *w, uint64_t file_rate)
{
	uint64_t percent = 100 * beyond(w->size, w->begun.own) /
	                   (beyond(w->transferred, w->begun.own_wire) + 1);
	uint64_t far_rate = w->head_trip_ms >= CHOICE_FAR_MS ? w->source_peak * percent / 100 : 0;

	return beyond(w->ticket.total, w->size) / (MAX(file_rate, far_rate) + 1);
}

/* Whether a test of the upstream machine is worth its cost. */
static bool may_test(const struct line_watch *w, uint64_t seconds_left)
{
	/* The head's limit would hold for this machine too. is_held_back() covers a member's own.
	 */
	bool is_paced = w->source.role == LINE_FIRST && w->source.rate_limit > 0 &&
	                2 * w->source.wire_rate > w->source.rate_limit;

	return !is_paced && !w->source.is_waiting && seconds_left > PROBE_S;
}

/* If the upstream machine has the whole file, or downloads from a machine that has, no lag shows
 * how fast it could be. So it is tested once, and again whenever the line has_slowed(). */
static bool is_untested(const struct line_watch *w)
{
	return !w->has_tried && (w->source.role == LINE_WHOLE ||
					(w->source.role == LINE_FIRST && !w->source.has_tried));
}

/* A first member with a near head loses nothing if it is overtaken, and a probe would get only half
 * of the head's link. */
static bool is_cheap_to_test(const struct line_watch *w)
{
	return !is_far(w) && w->head_trip_ms < CHOICE_FAR_MS && !w->source.is_narrow;
}

/* A machine behind a narrow link cannot tell either whether it is the bottleneck itself. */
static bool has_slowed(const struct line_watch *w)
{
	bool is_front = w->source.role == LINE_FIRST || w->source.role == LINE_WHOLE;
	uint64_t least = is_cheap_to_test(w) ? w->top_pace * SLOWED_PERCENT / 100
	                                     : w->top_pace / FAR_FACTOR;

	return (is_front || w->source.is_narrow) && MAX(w->own_peak, w->source_peak) < least;
}

/* The part of the measurement in which this machine was ready to receive. */
static uint64_t receiving_ms(const struct line_watch *w, const struct line_sample *now)
{
	return beyond(now->ms - w->window.ms, now->prepared_ms - w->window.prepared_ms);
}

static bool is_behind_head(const struct line_watch *w)
{
	return w->source.role == LINE_HEAD || addr_equal(line_source(w), &w->head);
}

/* This machine has had `percent` of its source's speed. A head may well download faster than it
 * sends. A distant link is probed only once for that, because a new connection starts slowly. */
static void add_lost_time(struct line_watch *w, uint64_t ms, uint64_t percent)
{
	bool is_distant = is_far(w) && w->trip_ms >= CHOICE_FAR_MS;
	uint64_t due_ms = ms * (is_distant ? FAR_PERCENT : PACE_PERCENT) / 100;

	if (!is_behind_head(w) && (!is_distant || w->narrow_rate == 0))
		w->lost_ms = MIN(beyond(w->lost_ms + due_ms, ms * percent / 100), 2 * LOST_MS);
}

/* Whether the upstream machine gets bytes faster than it passes them on: much faster, or for long.
 * That must hold in the file and on the wire. Either alone may only mean that the bytes shrink more
 * for one of the two machines. */
static bool is_lagging(
	struct line_watch *w, const struct line_sample *now, uint64_t file_rate, uint64_t wire_rate)
{
	uint64_t ms = now->ms - w->window.ms, lag = beyond(now->theirs, now->own);
	uint64_t theirs = per_second(w->window.theirs, now->theirs, ms);
	uint64_t their_wire = per_second(w->window.their_wire, now->their_wire, ms);
	uint64_t stock = per_second(w->window.own, now->theirs, ms);

	/* A coded file grows in bursts, and so does a far one when the bytes that were kept back
	 * come free. Then only a lag of a whole measurement counts. */
	bool is_far_burst = w->trip_ms >= CHOICE_FAR_MS && theirs / 5 > their_wire / 4;
	bool is_burst = (theirs / 2 > their_wire || is_far_burst) && now->own >= w->window.theirs;
	bool is_behind = !is_burst && lag > LAG + w->slack;
	uint64_t percent = MAX(
		100 * (file_rate + 1) / (theirs + 1), 100 * (wire_rate + 1) / (their_wire + 1));
	add_lost_time(w, ms, is_behind ? percent : 100);
	uint64_t factor = is_far(w) && queued_polls(w) < 2 ? FAR_FACTOR : 2;
	/* A machine that gets much less than it did may be waiting for a new source, or its full
	 * uplink delays its acknowledgements. So it is measured by what it could have sent. */
	if (w->source.top_rate / 2 > theirs) {
		factor = GUESS_FACTOR;
		theirs = stock < w->source.top_rate ? stock : w->source.top_rate;
		their_wire = w->source.top_wire_rate;
	}
	/* Another machine's probe leaves this one half of its speed, which must not be enough. */
	bool is_slower = theirs - theirs / 8 > factor * file_rate &&
	                 their_wire > factor * wire_rate;
	return (is_slower || w->lost_ms > LOST_MS) && is_behind &&
	       lag > w->ticket.total / LAG_SHARE;
}

/* Whether the upstream member's own rate limit is what slows this machine down. No lag shows that,
 * because the member passes on all that it gets. */
static bool is_held_back(const struct line_watch *w, const struct line_sample *now, uint64_t rate)
{
	uint64_t limit = w->source.own_limit;
	bool is_member = w->source.role == LINE_MEMBER || w->source.role == LINE_FIRST;
	bool is_at_limit = limit > 0 && w->source.wire_rate > limit / 2;
	bool may_be_faster = w->limit == 0 || w->limit / 2 > limit;
	bool keeps_up = rate > limit / 2 || now->own >= now->theirs;

	return is_member && is_at_limit && may_be_faster && keeps_up;
}

/* A leaf cannot overtake, but it can turn to a machine with the whole file. There is none while the
 * head loads from a URL, and then the ticket lists the head. */
static enum line_verdict judge_as_leaf(struct line_watch *w, bool is_held, uint64_t seconds_left)
{
	bool head_has_all = !addrs_contain(w->ticket.before, w->ticket.count, &w->head);
	bool may_gain = w->source.role == LINE_WHOLE || (is_held && head_has_all);

	return line_decide(w, may_gain && seconds_left > LEAF_S ? LINE_LEAVE : LINE_STAY,
		"this machine passes nothing on, and cannot overtake");
}

static enum line_verdict overtake(struct line_watch *w, const char *why)
{
	skip(w, w->at);
	return line_decide(w, LINE_MOVE_UP, why);
}

/* Gives up the position: with LINE_FAR to the next machine of its zone, which then tries the link
 * that seems narrow, and with LINE_SLOW to all others. */
static enum line_verdict step_back(struct line_watch *w, enum line_reason reason, const char *why)
{
	w->narrow_rate = w->judged_rate + 1;
	w->reason = reason;
	w->is_slow = reason == LINE_SLOW;
	w->probed_ms = w->step_ms;
	return line_decide(w, LINE_TO_END, why);
}

static enum line_verdict begin_probe(struct line_watch *w, uint64_t rate)
{
	/* Slow machines change places often, and their probes together would disturb the others. */
	uint64_t pause_ms = was_probed(w) ? w->pause_ms : w->is_slow ? REPROBE_MS : 0;

	if (w->step_ms < w->probed_ms + pause_ms)
		return line_decide(w, LINE_STAY, "a probe has found nothing faster");
	w->ticket.place.is_probe = true;
	w->is_near_probe = !is_far(w);
	w->probe_from = w->at;
	w->probe_rate = rate + 1;
	return line_decide(w, LINE_MOVE_UP, "it probes whether the next machine is faster");
}

/* The round trip to the source does not count: the queue of a slow one would pass for distance. */
static unsigned warm_measurements(const struct line_watch *w)
{
	return WARM_TRIPS * w->head_trip_ms / 1000;
}

static enum line_verdict end_probe(struct line_watch *w, uint64_t rate)
{
	bool is_faster = 2 * rate >= 3 * w->probe_rate;

	/* A new connection to a distant head competes with the first member's, which has had time
	 * to gain speed. Any other probe may go through a full link, whose queue would count as
	 * distance, and the zone behind this machine waits meanwhile. */
	if (!is_faster && w->is_near_probe && w->doubts++ < warm_measurements(w))
		return line_decide(w, LINE_STAY, "the probe may still gain speed");
	const char *why = is_faster ? "the probed machine is faster"
	                            : "the probed machine was no faster";
	enum line_verdict verdict = is_faster || w->is_near_probe || w->is_slow
	                                    ? line_decide(w, LINE_AGAIN, why)
	                                    : step_back(w, LINE_FAR, why);
	for (size_t i = w->probe_from; is_faster && i < w->at; i++)
		skip(w, i);
	if (!is_faster)
		return_from_probe(w);
	w->ticket.place.is_probe = false;
	line_begin_watch(w, w->step_ms);
	return verdict;
}

static enum line_verdict test_front(struct line_watch *w, uint64_t rate)
{
	/* During the first measurement, the upstream machine may have fixed the bottleneck. */
	if (++w->doubts < 2 + warm_measurements(w))
		return line_decide(w, LINE_STAY, "it keeps up");
	w->has_tried = true;
	if (is_cheap_to_test(w)) {
		w->top_pace = 0;
		return overtake(w, "it tests the front of the line");
	}
	w->probed.port = 0; /* there is only this one test, so it does not wait for a pause */
	return begin_probe(w, is_far(w) ? rate : MAX(rate, w->source_peak));
}

/* Without queueing delay, a slow sender and a slow receiver look the same. But it is the receiver
 * if it was as slow with the source that it has overtaken, or behind a link that seemed narrow. */
static bool is_own_fault(const struct line_watch *w, uint64_t rate)
{
	return queued_polls(w) == 2 || w->left_lags > 0 ||
	       (w->narrow_rate > 0 && FAR_FACTOR * rate >= w->narrow_rate);
}

static enum line_verdict judge_lag(struct line_watch *w, uint64_t rate)
{
	if (!is_far(w) && !w->is_slow && is_own_fault(w, rate))
		return step_back(w, LINE_SLOW, "it lags, and its own link seems slow");
	/* No other source would be faster through the same queue. */
	if (is_far(w) && w->narrow_rate == 0 && queued_polls(w) > 0)
		return step_back(w, LINE_FAR, "it lags, and the link into its zone is full");
	bool suspects_link = w->is_heir ||
	                     (w->lagged.port != 0 && !addr_equal(line_source(w), &w->lagged));
	/* A probe is compared with a whole measurement in which there was something to send. It has
	 * to beat the best recent speed, or noise alone could make it win. */
	if (w->narrow_rate > 0 || (is_far(w) && (!w->source.was_passed || suspects_link)))
		return beyond(w->window.theirs, w->window.own) > LAG &&
		                       w->source.size > w->window.theirs
		               ? begin_probe(w, w->own_peak)
		               : line_decide(w, LINE_STAY, "its lag is new");
	/* A slow machine must not overtake its way to the front, where no lag shows. */
	if (queued_polls(w) > 0 && w->lags == 1 && !w->source.was_passed)
		return line_decide(w, LINE_STAY, "a queue may be building up");
	w->left_lags = w->lost_ms > LOST_MS ? 2 : 1;
	return overtake(w, "the source passes the file on too slowly");
}

/* Compares the progress of the upstream machine with ours since the measurement began, and takes
 * the first exit of the table in rules.h that applies. */
static enum line_verdict judge_speed(struct line_watch *w, const struct line_sample *now)
{
	const struct line_status *source = &w->source;
	uint64_t file_rate = per_second(w->window.own, now->own, receiving_ms(w, now));
	uint64_t rate = per_second(w->window.own_wire, now->own_wire, receiving_ms(w, now));

	note_peaks(w, rate);
	w->judged_rate = rate;
	w->lags = is_lagging(w, now, file_rate, rate) ? w->lags + 1 : 0;
	if (w->lags == 0 && w->lost_ms == 0)
		w->left_lags = 0;
	uint64_t seconds_left = seconds_left_at(w, file_rate);
	/* A head's file grows in bursts if it loads ranges, and the last burst makes it whole. To
	 * leave it costs a second download. */
	bool lags = is_behind_head(w) ? w->lags >= HEAD_LAGS && !w->needs_head
	                              : w->lags >= MAX(w->left_lags, 1);
	bool is_held = is_held_back(w, now, rate);
	bool is_slowed = !lags && has_slowed(w) && may_test(w, seconds_left);
	bool is_ahead = source->total == 0 || (now->theirs < w->window.own && !source->is_slow);
	bool is_limited = w->limit > 0 && 2 * rate > w->limit;
	bool are_limited = w->is_sender_limited && source->rate_limit > 0 &&
	                   2 * rate > source->rate_limit;
	bool is_narrowed = source->is_narrow && source->place.group != w->ticket.place.group;
	bool is_due = w->lost_ms == 0 && is_untested(w) && may_test(w, seconds_left);

	if (w->ticket.place.is_leaf)
		return judge_as_leaf(w, is_held, seconds_left);
	if (w->ticket.place.is_probe)
		return end_probe(w, rate);
	if (is_held)
		return overtake(w, "the source keeps to its own rate limit");
	if (is_slowed)
		return is_cheap_to_test(w) ? test_front(w, rate)
		                           : begin_probe(w, MAX(w->own_peak, w->source_peak));
	if (is_ahead)
		return line_decide(w, LINE_STAY, "the source has nothing to send yet");
	if (is_limited)
		return lags && !w->is_slow
		               ? step_back(w, LINE_SLOW, "its own rate limit makes it lag")
		               : line_decide(w, LINE_STAY, "it keeps to its own rate limit");
	if (are_limited)
		return line_decide(w, LINE_STAY, "both machines have a limit for sending");
	if (source->is_slow)
		return begin_probe(w, rate);
	if (lags)
		return judge_lag(w, rate);
	if (is_narrowed)
		return rate <= 2 * source->wire_rate
		               ? begin_probe(w, rate)
		               : line_decide(w, LINE_STAY, "it is catching up");
	if (is_due)
		return test_front(w, rate);
	w->doubts = 0;
	return line_decide(w, LINE_STAY, "it keeps up");
}

/* Whether the upstream machine does not answer, or its dht share answers for a download that has
 * stopped. Only the machine right behind it sees that, so the line needs no stagger for it. */
static bool is_dead(const struct line_watch *w, uint64_t now_ms)
{
	unsigned haste = is_quick(w) ? 2 : 1;
	unsigned dead_ms = LINE_DEAD_MS / haste + ANSWER_TRIPS * w->trip_ms;
	unsigned silent_ms = w->source.is_waiting ? BUSY_MS : SILENT_MS / haste;

	/* A head goes on reporting while it waits for its web server. */
	if (w->source.role == LINE_HEAD)
		silent_ms = STALL_MS;
	if (w->link == LINK_WORKS && w->silences == 1 && w->source_ms == 0)
		dead_ms = RETRY_MS / haste + ANSWER_TRIPS * w->head_trip_ms;
	return now_ms - w->heard_ms >= dead_ms ||
	       (w->source.silent_ms >= silent_ms && now_ms - w->byte_ms >= dead_ms);
}

/* Whether to pass a machine that calls itself slow, without measuring it. Faulty machines only
 * probe, or they would overtake each other until they may join no more. */
static bool may_pass(const struct line_watch *w)
{
	bool is_sound = !w->is_slow && w->passes < PASSES_MAX;

	return w->ticket.place.is_probe || (is_sound && !w->ticket.place.is_leaf);
}

/* A source in another zone may be silent because the link into this zone is down. So an entrance
 * first asks the head, and next time the machine before its source, in case the head is dead. */
static enum line_verdict judge_silence(struct line_watch *w)
{
	bool may_ask = w->is_entrance && !w->ticket.place.is_probe && !is_behind_head(w);

	w->silences += may_ask;
	/* The head's zone has no such link, so a member there asks only once. */
	bool has_waited = w->step_ms > w->fed_ms + OUTAGE_MS ||
	                  (w->ticket.place.group == LINE_HEADS_GROUP && w->silences > 1);
	if (!may_ask || w->link == LINK_WORKS || has_waited)
		return overtake(w, "the source is silent");
	w->link = LINK_ASKED;
	w->ticket.place.is_probe = true;
	w->probe_from = w->at;
	w->at = w->silences % 2 ? w->ticket.count : w->at + 1;
	line_begin_watch(w, w->step_ms);
	return line_decide(w, LINE_AGAIN, "the source is silent, or the link into this zone");
}

enum line_verdict line_return(struct line_watch *w, bool has_answer, uint64_t now_ms)
{
	/* An old ticket may list a machine of this zone, whose answer proves nothing. */
	bool is_outside = w->at == w->ticket.count || is_far(w) || w->byte_ms > w->begun.ms;

	has_answer = has_answer && is_outside;
	w->link = has_answer ? LINK_WORKS : LINK_UNKNOWN;
	w->ticket.place.is_probe = false;
	w->at = w->probe_from;
	line_begin_watch(w, now_ms);
	w->own_peak = w->judged_rate; /* or TCP's slow start would make a probe look fast */
	return line_decide(w, LINE_AGAIN, has_answer ? "the link works" : "the link is down");
}

enum line_verdict line_step(struct line_watch *w, uint64_t size, uint64_t now_ms)
{
	uint64_t window_ms = line_check_ms(w) * 9 / 5; /* two polls, less their jitter */
	enum line_verdict verdict = LINE_STAY;

	if (size != w->size)
		w->heard_ms = w->byte_ms = w->fed_ms = now_ms;
	w->size = size;
	if (now_ms - w->step_ms > PAUSE_MS)
		line_begin_watch(w, now_ms);
	w->step_ms = now_ms;
	bool has_bytes = w->byte_ms > w->begun.ms, has_answer = has_bytes || w->source_ms != 0;
	if (w->link == LINK_ASKED)
		return has_answer || is_dead(w, now_ms) ? line_return(w, has_answer, now_ms)
		                                        : LINE_STAY;
	if (has_bytes)
		w->link = w->silences = LINK_UNKNOWN;
	if (is_dead(w, now_ms))
		return judge_silence(w);
	/* Its 404 would come only after all that a slow source has in its socket's buffer. */
	if (w->source.place.line == w->ticket.place.line &&
		line_is_behind(&w->source.place, &w->ticket.place))
		return line_decide(w, LINE_MOVE_UP, "the source has stepped back");
	if (w->source.is_slow && may_pass(w))
		return line_decide(w, LINE_MOVE_UP, "the source is slow");
	if (is_stalled(w, now_ms))
		return overtake(w, "the source has stalled");
	const struct line_sample now = sample_at(w, w->source_ms);
	bool is_short = now.ms < w->window.ms + window_ms || receiving_ms(w, &now) < window_ms / 2;
	if (w->window.ms != 0 && is_short)
		return LINE_STAY;
	if (w->window.ms != 0)
		verdict = judge_speed(w, &now);
	if (verdict == LINE_STAY)
		w->window = now;
	return verdict;
}
