/* SPDX-License-Identifier: BSD-2-Clause */
/* The downstream side: whether a live upstream machine is fast enough, and who is to blame. */
#include <sys/param.h>

#include "share/coding/choice.h"
#include "share/line/rules_impl.h"

#define GUESS_FACTOR 4 /* against a former speed, because all links may have become slower */
#define FAR_FACTOR   3 /* a probe gets half a link, and has to be 1.5 times as fast */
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
#define PROBE_S        10 /* with more download time left, overtaking as a test is worth its cost */
#define PEAK_DECAY     8  /* a recent best speed loses 1/PEAK_DECAY with each measurement */
#define LEAF_S         3
#define WARM_TRIPS     25 /* round trips until the speed of a new connection means something */
/* The first and the longest pause after a probe that has failed. */
#define REPROBE_MS     4000
#define REPROBE_MAX_MS 64000

/* How many of the last two polls show that this machine's own link is congested. A saturated link
 * usually has a long queue, which delays our status polls. A slow uplink delays our TCP
 * acknowledgements in the same way, and so our download. If the upstream machine's polls are fast
 * while ours are slow, the queue is at our end. */
static int queued_polls(const struct line_watch *w)
{
	uint64_t distance_ms = line_is_far(w) ? w->least_rtt_ms : 0;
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

static bool follows_front(const struct line_watch *w)
{
	return w->source.role == LINE_FIRST || w->source.role == LINE_WHOLE;
}

/* A first member with a near head loses nothing if it is overtaken, and a probe would get only half
 * of the head's link. */
static bool is_cheap_to_test(const struct line_watch *w)
{
	return follows_front(w) && !line_is_far(w) && w->head_trip_ms < CHOICE_FAR_MS &&
	       !w->source.is_narrow;
}

/* Like the front, a machine behind a narrow link cannot tell whether it is the bottleneck itself.
 * Nor can one at the end of the line, once all before it have finished. */
static bool has_slowed(const struct line_watch *w)
{
	bool is_suspect = follows_front(w) || w->source.is_narrow || w->source.was_passed;
	uint64_t least = is_cheap_to_test(w) ? w->top_pace * SLOWED_PERCENT / 100
	                                     : w->top_pace / FAR_FACTOR;

	return is_suspect && MAX(w->own_peak, w->source_peak) < least;
}

/* The part of the measurement in which this machine was ready to receive. */
static uint64_t receiving_ms(const struct line_watch *w, const struct line_sample *now)
{
	return beyond(now->ms - w->window.ms, now->prepared_ms - w->window.prepared_ms);
}

/* This machine has had `percent` of its source's speed. A head may well download faster than it
 * sends. A distant link is probed only once for that, because a new connection starts slowly. */
static void add_lost_time(struct line_watch *w, uint64_t ms, uint64_t percent)
{
	bool is_distant = line_is_far(w) && w->trip_ms >= CHOICE_FAR_MS;
	uint64_t due_ms = ms * (is_distant ? FAR_PERCENT : PACE_PERCENT) / 100;

	if (!line_follows_head(w) && (!is_distant || w->narrow_rate == 0))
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
	uint64_t factor = line_is_far(w) && queued_polls(w) < 2 ? FAR_FACTOR : 2;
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

/* While the head loads from a URL, the ticket lists it. */
static bool head_has_all(const struct line_watch *w)
{
	return !addrs_contain(w->ticket.before, w->ticket.count, &w->head);
}

/* A machine of the head's zone that was moved behind a narrow link waits until the zone there has
 * caught up with it. But once it has waited as long as the rest would have taken, its neighbours
 * have the file and are idle. The wait starts anew with each source, so that several such machines
 * leave one after the other. */
static bool has_waited_out(const struct line_watch *w)
{
	return w->is_in_heads_zone && line_is_far(w) && head_has_all(w) && !w->lacks_total &&
	       (w->step_ms - w->byte_ms) * w->top_pace / 1000 > beyond(w->ticket.total, w->size);
}

/* A leaf cannot overtake, but it can turn to a machine with the whole file. */
static enum line_verdict judge_as_leaf(struct line_watch *w, bool is_held, uint64_t seconds_left)
{
	bool may_gain = w->source.role == LINE_WHOLE || (is_held && head_has_all(w));

	return line_decide(w, may_gain && seconds_left > LEAF_S ? LINE_LEAVE : LINE_STAY,
		"this machine passes nothing on, and cannot overtake");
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

/* A probe that has failed says nothing about another source. */
static bool was_probed(const struct line_watch *w)
{
	return addr_equal(line_source(w), &w->probed);
}

void line_return_from_probe(struct line_watch *w)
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

static enum line_verdict begin_probe(struct line_watch *w, uint64_t rate)
{
	/* Slow machines change places often, and their probes together would disturb the others. */
	uint64_t pause_ms = was_probed(w) ? w->pause_ms : w->is_slow ? REPROBE_MS : 0;

	if (w->step_ms < w->probed_ms + pause_ms)
		return line_decide(w, LINE_STAY, "a probe has found nothing faster");
	w->ticket.place.is_probe = true;
	w->is_near_probe = !line_is_far(w);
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
	/* At the end of a line, one probe after the other might stop at the same slow machine. */
	bool may_go_on = w->pause_ms > 0 && !w->is_slow && w->at < w->ticket.count;
	if (!is_faster && w->source.was_passed && may_go_on) {
		line_decide(w, LINE_AGAIN, "the probed machine may be slow itself");
		line_turn_to(w, w->at + 1, w->step_ms);
		return LINE_AGAIN;
	}
	const char *why = is_faster ? "the probed machine is faster"
	                            : "the probed machine was no faster";
	enum line_verdict verdict = is_faster || w->is_near_probe || w->is_slow
	                                    ? line_decide(w, LINE_AGAIN, why)
	                                    : step_back(w, LINE_FAR, why);
	for (size_t i = w->probe_from; is_faster && i < w->at; i++)
		line_skip(w, i);
	if (!is_faster)
		line_return_from_probe(w);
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
		return line_overtake(w, "it tests the front of the line");
	}
	w->probed.port = 0; /* there is only this one test, so it does not wait for a pause */
	return begin_probe(w, line_is_far(w) ? rate : MAX(rate, w->source_peak));
}

/* Without queueing delay, a slow sender and a slow receiver look the same. But it is the receiver
 * if it was as slow with the source that it has overtaken, or behind a link that seemed narrow. */
static bool is_own_fault(const struct line_watch *w, uint64_t rate)
{
	return queued_polls(w) == 2 || w->left_lags > 0 ||
	       (w->narrow_rate > 0 && FAR_FACTOR * rate >= w->narrow_rate);
}

/* Whether a probe may be compared with the last measurement: the source had something to send all
 * the time, and was not changing its own source. A new connection through a full link often loses
 * its first packets, so any probe would beat its first measurement. */
static bool is_fair_measurement(const struct line_watch *w)
{
	bool is_first = w->window.ms < w->begun.ms + line_check_ms(w);
	bool is_moving = w->source.size <= w->window.theirs && w->source.size < w->source.total;

	return beyond(w->window.theirs, w->window.own) > LAG && !is_moving &&
	       !(is_first && line_is_far(w));
}

static enum line_verdict judge_lag(struct line_watch *w, uint64_t rate)
{
	if (!line_is_far(w) && !w->is_slow && is_own_fault(w, rate))
		return step_back(w, LINE_SLOW, "it lags, and its own link seems slow");
	/* No other source would be faster through the same queue. */
	if (line_is_far(w) && w->narrow_rate == 0 && queued_polls(w) > 0)
		return step_back(w, LINE_FAR, "it lags, and the link into its zone is full");
	bool suspects_link = w->is_heir ||
	                     (w->lagged.port != 0 && !addr_equal(line_source(w), &w->lagged));
	/* A probe has to beat the best recent speed, or noise alone could make it win. */
	if (w->narrow_rate > 0 || (line_is_far(w) && (!w->source.was_passed || suspects_link)))
		return is_fair_measurement(w) ? begin_probe(w, w->own_peak)
		                              : line_decide(w, LINE_STAY, "its lag is new");
	/* A slow machine must not overtake its way to the front, where no lag shows. */
	if (queued_polls(w) > 0 && w->lags == 1 && !w->source.was_passed)
		return line_decide(w, LINE_STAY, "a queue may be building up");
	bool is_mild = w->lost_ms > LOST_MS && GUESS_FACTOR * rate > w->source_peak;
	w->left_lags = is_mild ? 2 : 1;
	return line_overtake(w, "the source passes the file on too slowly");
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
	bool lags = line_follows_head(w) ? w->lags >= HEAD_LAGS && !w->needs_head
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
		return line_overtake(w, "the source keeps to its own rate limit");
	if (is_slowed)
		return is_cheap_to_test(w) ? test_front(w, rate)
		                           : begin_probe(w, MAX(w->own_peak, w->source_peak));
	if (is_ahead)
		return has_waited_out(w)
		               ? line_decide(w, LINE_LEAVE, "the source is far behind")
		               : line_decide(w, LINE_STAY, "the source has nothing to send yet");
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

enum line_verdict line_compare_speeds(struct line_watch *w)
{
	uint64_t window_ms = line_check_ms(w) * 9 / 5; /* two polls, less their jitter */
	enum line_verdict verdict = LINE_STAY;
	/* A machine that has finished a release sends its files, but no status. */
	bool is_mute = w->ticket.place.is_probe && w->source_ms == 0 &&
	               w->step_ms > w->begun.ms + LINE_DEAD_MS;
	const struct line_sample now = sample_at(w, is_mute ? w->step_ms : w->source_ms);
	bool is_short = now.ms < w->window.ms + window_ms || receiving_ms(w, &now) < window_ms / 2;

	if (w->window.ms != 0 && is_short)
		return LINE_STAY;
	if (w->window.ms != 0)
		verdict = judge_speed(w, &now);
	if (verdict == LINE_STAY)
		w->window = now;
	return verdict;
}
