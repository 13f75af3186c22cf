/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/steps/steps_impl.h"

void steps_note(const struct steps_call *at, enum course_event event)
{
	struct course *c = &at->view->course;

	c->probation = course_after(c, event);
	at->steps->has_note = true;
}

bool steps_may_try(const struct steps_call *at, const struct steps_attempt *a)
{
	return !a->is_running && at->now_ms >= a->retry_ms;
}

void steps_end_attempt(const struct steps_call *at, struct steps_attempt *a, bool has_failed)
{
	a->is_running = false;
	a->has_failed = has_failed;
	if (!has_failed) {
		a->pause_ms = 0;
		return;
	}
	a->pause_ms = steps_least(
		a->pause_ms ? 2 * a->pause_ms : STEPS_RETRY_MS, STEPS_RETRY_MAX_MS);
	a->retry_ms = at->view->is_once ? STEPS_NEVER : at->now_ms + a->pause_ms;
}

static bool is_deletion_due(const struct steps *s, const struct steps_view *v)
{
	return v->has_leaving && !s->has_tried_deletion;
}

/* ---- The link ---- */

static enum steps_action begin_switch(const struct steps_call *at, enum steps_action action)
{
	struct steps *s = at->steps;
	bool is_verified = s->current.fingerprint != 0 && !s->current.is_damaged;

	s->leaves_suspect = at->view->course.current.sequence != 0 && !is_verified;
	return action;
}

/* Releases share their files by hard links. So if the release that is left may have been changed,
 * the new one is checked before its command runs. Otherwise the command goes first. */
static void settle(const struct steps_call *at, uint64_t fingerprint)
{
	struct steps *s = at->steps;

	s->current = (struct steps_current){
		fingerprint, .check_ms = s->leaves_suspect ? 0 : at->now_ms + STEPS_CHECK_MS};
	s->command = (struct steps_command){};
	steps_want_cleaning(s);
}

/* A command that hangs must not hold up the release that would fix it. */
static enum steps_action decide_switch(const struct steps_call *at)
{
	struct steps_command *command = &at->steps->command;

	command->stop_ms = steps_least(command->stop_ms, at->now_ms + STEPS_PATIENCE_MS);
	if (command->attempt.is_running && at->now_ms < command->stop_ms)
		return STEPS_WAIT;
	if (command->attempt.is_running)
		at->steps->current.fingerprint = 0; /* nobody will see what it has changed */
	command->attempt.is_running = false;
	at->steps->decision = DECIDE_TARGET;
	return begin_switch(at, STEPS_SWITCH);
}

static enum steps_action end_switch(const struct steps_call *at)
{
	struct steps *s = at->steps;

	steps_end_attempt(at, &s->attempt, at->event->has_failed);
	if (at->event->has_failed) {
		if (is_deletion_due(s, at->view))
			s->attempt.retry_ms = 0; /* the deletion makes room, also with --once */
		return STEPS_WAIT;
	}
	settle(at, s->ready.fingerprint);
	s->ready = (struct steps_ready){};
	s->takes_second = false;
	return at->view->course.has_command ? STEPS_WAIT : steps_end_command(at);
}

static enum steps_action decide_going_back(const struct steps_call *at)
{
	const struct course *c = &at->view->course;

	if (course_must_go_back(c) && c->probation.former.sequence != 0)
		return begin_switch(at, STEPS_GO_BACK);
	return STEPS_WAIT;
}

/* The program is down meanwhile, so the former release is verified only after the switch. */
static enum steps_action end_going_back(const struct steps_call *at)
{
	settle(at, 0);
	if (at->steps->step == STEP_FETCH)
		return STEPS_WAIT;
	at->steps->attempt = (struct steps_attempt){};
	return STEPS_STOP_JOB;
}

/* ---- The steps ---- */

static enum step choose_step(const struct steps_call *at)
{
	const struct steps *s = at->steps;
	const struct steps_view *v = at->view;
	bool is_verified = steps_is_ready(s, &s->target) && s->ready.may_switch;

	if (steps_awaits_records(s, v))
		return STEP_NONE;
	/* A switch that has failed may need the room. */
	if (s->step == STEP_SWITCH && s->attempt.has_failed && is_deletion_due(s, v))
		return STEP_DELETE;
	if (s->target.sequence != 0)
		return is_verified ? STEP_SWITCH : STEP_FETCH;
	if (v->course.current.sequence == 0)
		return STEP_NONE;
	if (s->current.is_damaged)
		return STEP_REPAIR;
	if (!s->is_clean && !steps_awaits_command(s, v) &&
		!channel_state_is_staged(v->course.state))
		return STEP_CLEAN;
	if (is_deletion_due(s, v) && !steps_awaits_command(s, v))
		return STEP_DELETE;
	return at->now_ms >= s->current.check_ms ? STEP_CHECK : STEP_NONE;
}

static enum steps_action decide_step(const struct steps_call *at)
{
	struct steps *s = at->steps;
	enum step step = choose_step(at);

	if (step != s->step)
		s->attempt = (struct steps_attempt){};
	s->step = step;
	if (step == STEP_NONE || (step == STEP_REPAIR && s->command.attempt.is_running))
		return STEPS_WAIT;
	if (step == STEP_SWITCH && at->view->has_target)
		return decide_switch(at);
	s->decision = DECIDE_TARGET;
	if (step == STEP_SWITCH) { /* somebody has deleted the folder meanwhile */
		s->ready = (struct steps_ready){};
		return STEPS_WAIT;
	}
	if (step == STEP_CLEAN)
		s->is_clean = true;
	if (step == STEP_DELETE)
		s->has_tried_deletion = true;
	s->begin_ms = at->now_ms;
	s->attempt.is_running = true;
	return STEPS_START_JOB;
}

/* What cleaning, deleting and checking have found is no reason to try them again. */
static enum steps_action end_step(const struct steps_call *at)
{
	struct steps *s = at->steps;
	const struct steps_event *e = at->event;

	if (s->step == STEP_FETCH)
		return steps_end_fetch(at);
	if (s->step == STEP_SWITCH)
		return end_switch(at);
	if (s->step == STEP_CHECK || s->step == STEP_REPAIR)
		s->current = (struct steps_current){e->fingerprint,
			at->now_ms + STEPS_CHECK_MS + e->list_bytes / STEPS_CHECK_BYTES_MS,
			.is_damaged = e->has_failed};
	steps_end_attempt(at, &s->attempt, e->has_failed && s->step == STEP_REPAIR);
	return STEPS_WAIT;
}

/* The release did fit when its download began, but other programs write to the disk too. */
static enum steps_action decide_reserve(const struct steps_call *at)
{
	if (!steps_is_fetching(at->steps) || !at->view->lacks_reserve)
		return STEPS_WAIT;
	steps_end_attempt(at, &at->steps->attempt, true);
	return STEPS_KEEP_RESERVE;
}

/* The verdict waits for cleaning, so cleaning must not wait for a deletion. */
static enum steps_action decide_deletion(const struct steps_call *at)
{
	struct steps *s = at->steps;

	if (s->step != STEP_DELETE || choose_step(at) != STEP_CLEAN)
		return STEPS_WAIT;
	s->attempt.is_running = false;
	return STEPS_STOP_JOB;
}

/* ---- The records ---- */

static enum steps_action decide_records(const struct steps_call *at)
{
	struct steps *s = at->steps;
	const struct channel_state *now = at->view->course.state;
	bool has_new_goal = !record_equal(&now->record, &s->seen.record) ||
	                    !record_equal(&now->staged, &s->seen.staged);

	if (!at->view->is_looking_up)
		s->ready.awaits_finder = false;
	if (has_new_goal) {
		s->takes_second = false;
		steps_want_cleaning(s);
		s->wait_ms = STEPS_WAIT_MS;
		s->attempt.retry_ms = s->attempt.pause_ms = 0;
	} else if (!steps_is_fetching(s) || !steps_has_old_target(s, at->view)) {
		s->decision = DECIDE_GOING_BACK;
	}
	if (channel_state_equal(now, &s->seen))
		return STEPS_WAIT;
	s->seen = *now;
	history_add_state(&s->overtaken.history, now);
	return STEPS_SAVE_RECORDS;
}

/* Each dht share keeps the records that it has seen. With those that this one has missed, the
 * history outlives the machines that were there at the time. */
static void decide_history(const struct steps_call *at)
{
	struct steps *s = at->steps;
	const struct channel_state *n = at->view->course.state;

	if (at->view->course.self.port == 0 || s->history_state != HISTORY_IDLE)
		return;
	if (n->record.sequence > s->history_known + 1 + (n->staged.sequence != 0))
		steps_want_history(s);
	s->history_known = n->record.sequence;
}

static void end_history(struct steps *s, const struct history *got)
{
	for (size_t i = 0; got && i < got->count; i++)
		history_add(&s->overtaken.history, &got->records[i]);
	s->history_state = HISTORY_IDLE;
}

/* ---- Events ---- */

/* A release that has crashed the machine is left at once, before its program can start again. */
static enum steps_action start(const struct steps_call *at)
{
	struct steps *s = at->steps;
	bool is_barred = at->event->has_changed_files;

	s->seen = (struct channel_state){};
	s->ready = (struct steps_ready){};
	s->current.fingerprint = 0;
	s->history_known = at->event->saved;
	s->refusals = at->event->refusals;
	s->command.awaits_lookup = true;
	s->command.has_changed_files = s->command.attempt.has_failed = is_barred;
	steps_note(at, COURSE_NEW_RECORDS);
	steps_note(at, COURSE_START);
	return decide_going_back(at);
}

static void stop(const struct steps_call *at)
{
	struct steps *s = at->steps;

	steps_note(at, COURSE_STOP);
	s->attempt = s->command.attempt = (struct steps_attempt){};
	s->history_state = HISTORY_IDLE;
}

static enum steps_action take_event(const struct steps_call *at)
{
	switch (at->event->kind) {
	case STEPS_GO_ON: break;
	case STEPS_WAKE: at->steps->decision = DECIDE_RECORDS; break;
	case STEPS_START: return start(at);
	case STEPS_STOP: stop(at); break;
	case STEPS_RECORDS_SAVED: steps_note(at, COURSE_NEW_RECORDS); break;
	case STEPS_STEP_ENDED: return end_step(at);
	case STEPS_WENT_BACK: return end_going_back(at);
	case STEPS_COMMAND_ENDED: return steps_end_command(at);
	case STEPS_HISTORY_ENDED: end_history(at->steps, at->event->history); break;
	}
	return STEPS_WAIT;
}

/* Takes one decision, which may choose another next one than the one that follows it. */
static enum steps_action decide(const struct steps_call *at)
{
	struct steps *s = at->steps;

	switch (s->decision++) {
	case DECIDE_RECORDS: return decide_records(at);
	case DECIDE_NEW_TARGET: return steps_choose_target(at);
	case DECIDE_GOING_BACK: return decide_going_back(at);
	case DECIDE_HISTORY: decide_history(at); return STEPS_WAIT;
	case DECIDE_RESERVE: return decide_reserve(at);
	case DECIDE_STALL: return steps_decide_stall(at);
	case DECIDE_DELETION: return decide_deletion(at);
	case DECIDE_TARGET:
		if (steps_may_try(at, &s->attempt))
			return steps_choose_target(at);
		s->decision = DECIDE_COMMAND;
		return STEPS_WAIT;
	case DECIDE_STEP: return decide_step(at);
	default: s->decision = DECIDE_NOTHING; return steps_decide_command(at);
	}
}

enum steps_action steps_next(
	struct steps *s, struct steps_view *v, const struct steps_event *event, uint64_t now_ms)
{
	const struct steps_call at = {s, v, event, now_ms};

	s->has_note = false;
	enum steps_action action = take_event(&at);
	while (action == STEPS_WAIT) {
		if (s->history_state == HISTORY_DUE) {
			s->history_state = HISTORY_ARRIVING;
			return STEPS_GET_HISTORY;
		}
		if (s->decision == DECIDE_NOTHING)
			break;
		action = decide(&at);
	}
	return action;
}
