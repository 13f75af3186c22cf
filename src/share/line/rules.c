/* SPDX-License-Identifier: BSD-2-Clause */
/* The downstream side: which upstream machine to watch, and whether it is alive. */
#include <sys/param.h>

#include "share/line/rules_impl.h"

/* In a long line the delays of all faults add up, and a needless move costs little. So from
 * QUICK_NUMBER on, members with fast links poll more often, and decide sooner. */
#define QUICK_NUMBER   32
#define QUICK_RATE     25000000
#define QUICK_CHECK_MS 125
#define METER_MS       500
#define TOP_PERCENT    97    /* of a best speed is left after that time, as links may slow down */
#define SILENT_MS      3000  /* a download that has not reported for so long is stopped */
#define BUSY_MS        30000 /* the same, if it has said that it may be busy */
/* a longer gap between steps means that this machine stalled */
#define PAUSE_MS   500
#define PASSES_MAX 3     /* a machine that was overtaken this often is probably at fault itself */
#define OUTAGE_MS  20000 /* an entrance waits so long for its link */
#define RETRY_MS   300   /* for a new connection to the source, if the head answers at once */
/* Round trips until a new connection has its first response, and until the first member has its
 * first bytes. */
#define ANSWER_TRIPS 3
#define BEGIN_TRIPS  10
#define STALL_BYTES  50000 /* fewer bytes in STALL_MS are no progress */
#define STALL_MS     5000
/* Added to the timeout for each position in the line: bytes reach later members later, and only
 * one member should switch its source. */
#define STAGGER_MS  100
#define STAGGER_MAX 1024
#define NO_BYTE_MS  1800000 /* move up after so long without a byte, whatever the source reports */

void line_begin_watch(struct line_watch *w, uint64_t now_ms)
{
	w->step_ms = w->heard_ms = w->byte_ms = now_ms;
	w->source_ms = w->window.ms = 0;
	w->lost_ms = w->doubts = w->lags = 0;
	w->own_peak = w->source_peak = 0;
	w->source = (struct line_status){};
	w->begun = w->grown = sample_at(w, now_ms);
}

static bool was_skipped(const struct line_watch *w, const struct addr *machine)
{
	return addrs_contain(w->skipped, w->skipped_count, machine);
}

void line_skip(struct line_watch *w, size_t at)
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
	w->is_in_heads_zone = t->place.group == LINE_HEADS_GROUP ||
	                      (w->is_in_heads_zone && w->ticket.place.line == t->place.line);
	if (w->lost_ms > 0)
		w->lagged = *line_source(w);
	w->ticket = *t;
	w->ticket.count = 0;
	for (size_t i = 0; i < t->count; i++)
		if (!was_skipped(w, &t->before[i]))
			w->ticket.before[w->ticket.count++] = t->before[i];
	w->at = 0;
	w->link = LINK_UNKNOWN;
	w->silences = 0;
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

void line_turn_to(struct line_watch *w, size_t at, uint64_t now_ms)
{
	w->at = at;
	while (w->at < w->ticket.count && was_skipped(w, &w->ticket.before[w->at]))
		w->at++;
	line_begin_watch(w, now_ms);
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
		line_return_from_probe(w);
	line_turn_to(w, w->at, now_ms);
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

bool line_is_far(const struct line_watch *w)
{
	return w->source.zone[0] != '\0' && strcmp(w->source.zone, w->zone) != 0;
}

bool line_follows_head(const struct line_watch *w)
{
	return w->source.role == LINE_HEAD || addr_equal(line_source(w), &w->head);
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
	w->is_entrance = w->link == LINK_ASKED || line_is_far(w);
	w->is_heir |= line_is_far(w) && w->least_rtt_ms == 0 && w->top_pace > 0;
	if (line_is_far(w))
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
	out->is_narrow = line_is_far(w) && w->wire_rate < 2 * w->narrow_rate;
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

enum line_verdict line_overtake(struct line_watch *w, const char *why)
{
	line_skip(w, w->at);
	return line_decide(w, LINE_MOVE_UP, why);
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
	bool may_ask = w->is_entrance && !w->ticket.place.is_probe && !line_follows_head(w);

	w->silences += may_ask;
	/* The head's zone has no such link, so a member there asks only once. */
	bool has_waited = w->step_ms > w->fed_ms + OUTAGE_MS ||
	                  (w->ticket.place.group == LINE_HEADS_GROUP && w->silences > 1);
	if (!may_ask || w->link == LINK_WORKS || has_waited)
		return line_overtake(w, "the source is silent");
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
	bool is_outside = w->at == w->ticket.count || line_is_far(w) || w->byte_ms > w->begun.ms;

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
	if (has_bytes) {
		w->link = LINK_UNKNOWN;
		w->silences = 0;
	}
	if (is_dead(w, now_ms))
		return judge_silence(w);
	/* Its 404 would come only after all that a slow source has in its socket's buffer. */
	if (w->source.place.line == w->ticket.place.line &&
		line_is_behind(&w->source.place, &w->ticket.place))
		return line_decide(w, LINE_MOVE_UP, "the source has stepped back");
	if (w->source.is_slow && may_pass(w))
		return line_decide(w, LINE_MOVE_UP, "the source is slow");
	if (is_stalled(w, now_ms))
		return line_overtake(w, "the source has stalled");
	return line_compare_speeds(w);
}
