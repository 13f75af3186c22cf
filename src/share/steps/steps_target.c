/* SPDX-License-Identifier: BSD-2-Clause */
/* Chooses the release that a follower fetches, and takes the result of its download. */
#include "share/steps/steps_impl.h"

bool steps_has_old_target(const struct steps *s, const struct steps_view *v)
{
	return s->target.sequence != 0 && s->target.sequence < v->course.state->record.sequence;
}

bool steps_only_prefetches(const struct steps *s, const struct steps_view *v)
{
	const struct record *to_run = course_to_run(&v->course);

	return s->target.is_staged && !(to_run && to_run->is_staged);
}

static bool targets_goal(const struct steps *s, const struct steps_view *v)
{
	return record_is_release(&s->target, course_goal(&v->course));
}

/* A fetch for another release must not hold up the goal. */
uint64_t steps_patience_ms(const struct steps *s, const struct steps_view *v)
{
	return targets_goal(s, v) ? s->wait_ms : STEPS_WAIT_MS;
}

bool steps_is_ready(const struct steps *s, const struct record *r)
{
	return course_is_same(s->ready.release, course_release_of(r));
}

/* ---- The history ---- */

void steps_want_history(struct steps *s)
{
	if (s->history_state == HISTORY_IDLE)
		s->history_state = HISTORY_DUE;
}

/* Whether only the history can tell if the target was rolled back. */
static bool needs_history(const struct steps *s)
{
	return s->overtaken.has_abandoned && overtaken_needs_history(&s->overtaken);
}

static bool old_target_needs_history(const struct steps *s, const struct steps_view *v)
{
	return needs_history(s) && steps_has_old_target(s, v);
}

bool steps_awaits_records(const struct steps *s, const struct steps_view *v)
{
	bool awaits_history = s->history_state != HISTORY_IDLE && old_target_needs_history(s, v);

	return steps_is_ready(s, &s->target) && (awaits_history || s->ready.awaits_finder);
}

/* ---- Which release ---- */

/* Returns the release to prefetch, unless that is done; or NULL. */
static const struct record *second_choice(const struct steps *s, const struct steps_view *v)
{
	const struct record *r = course_to_prefetch(&v->course);

	return r && r->is_staged && steps_is_ready(s, r) ? NULL : r;
}

static bool finishes_target(const struct steps *s, const struct steps_view *v)
{
	enum overtaken_phase phase = OVERTAKEN_IDLE;

	if (steps_is_fetching(s) ? !v->is_stalled : steps_awaits_records(s, v))
		phase = OVERTAKEN_ADVANCING;
	else if (steps_is_ready(s, &s->target) && !s->attempt.has_failed)
		phase = OVERTAKEN_WHOLE;
	return overtaken_goes_on(
		&s->overtaken, &s->target, phase, v->is_withheld || v->has_lookup_error);
}

static enum steps_action leave_target(struct steps *s, const struct steps_view *v)
{
	bool abandons = steps_is_fetching(s);

	s->attempt.is_running = s->attempt.has_failed = false;
	s->overtaken.has_abandoned = abandons;
	s->abandoned = s->target.sequence;
	steps_want_cleaning(s);
	if (needs_history(s))
		steps_want_history(s);
	return abandons && steps_has_old_target(s, v) ? STEPS_ABANDON : STEPS_STOP_JOB;
}

enum steps_action steps_choose_target(const struct steps_call *at)
{
	struct steps *s = at->steps;
	const struct steps_view *v = at->view;
	const struct record *to_run = course_to_run(&v->course), *second = second_choice(s, v);
	const struct record *r = second && (!to_run || s->takes_second) ? second : to_run;
	const struct record target = r ? *r : (struct record){};
	enum steps_action action = STEPS_WAIT;

	if (!course_is_same(course_release_of(&target), course_release_of(&s->target))) {
		if (finishes_target(s, v))
			return STEPS_WAIT;
		action = leave_target(s, v);
	}
	s->target = target;
	return action;
}

/* Stops a stalled download in favour of the staged release. The stalled one might wait for ten
 * minutes, and no machine would get a turn meanwhile. */
enum steps_action steps_decide_stall(const struct steps_call *at)
{
	struct steps *s = at->steps;
	const struct record *second = second_choice(s, at->view);

	if (!at->view->is_stalled || !second || !second->is_staged)
		return STEPS_WAIT;
	s->takes_second = true;
	return steps_choose_target(at);
}

/* ---- The end of a download ---- */

/* Requests for records may have timed out because the download filled the link. */
static enum steps_action take_success(const struct steps_call *at)
{
	struct steps *s = at->steps;
	const struct steps_view *v = at->view;

	s->ready = (struct steps_ready){course_release_of(&s->target), at->event->fingerprint,
		.awaits_finder = v->is_withheld, .may_switch = !steps_only_prefetches(s, v)};
	s->wait_ms = STEPS_WAIT_MS;
	if (old_target_needs_history(s, v))
		steps_want_history(s);
	return v->is_withheld ? STEPS_LOOK_UP : STEPS_WAIT;
}

/* A fetch gives up soon at first, so that the log says what is missing. Having waited, it needs no
 * further pause. If there is a second choice, the two take turns. */
static enum steps_action take_failure(const struct steps_call *at)
{
	struct steps *s = at->steps;
	const struct steps_view *v = at->view;
	bool has_waited = at->now_ms >= s->begin_ms + steps_patience_ms(s, v);

	s->takes_second = !s->takes_second && second_choice(s, v);
	if (v->is_once ? s->takes_second : has_waited)
		s->attempt.retry_ms = 0;
	if (has_waited && targets_goal(s, v))
		s->wait_ms = steps_least(2 * s->wait_ms, STEPS_WAIT_MAX_MS);
	return STEPS_REPORT;
}

enum steps_action steps_end_fetch(const struct steps_call *at)
{
	struct steps *s = at->steps;
	uint32_t *newest = s->target.is_staged ? &s->refusals.staged : &s->refusals.record;

	/* A machine without a release also fetches the one before the newest. A revert must not
	 * hide the refusal of the release that it leaves. */
	if (at->event->is_refusal && s->target.sequence > *newest &&
		!record_is_rollback(&s->target))
		*newest = s->target.sequence;
	else if (!at->event->has_failed && s->target.sequence == *newest)
		*newest = 0;
	if (at->event->is_refusal && targets_goal(s, at->view))
		s->refused = course_release_of(&s->target);
	else if (course_is_same(s->refused, course_release_of(&s->target)))
		s->refused = (struct course_release){};
	steps_end_attempt(at, &s->attempt, at->event->has_failed);
	return at->event->has_failed ? take_failure(at) : take_success(at);
}
