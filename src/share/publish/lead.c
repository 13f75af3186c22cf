/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/publish/lead.h"

#define PAUSE_MIN_MS 8   /* at first, and after a turn was given */
#define PAUSE_MS     200 /* the longest between two rounds */
#define SWEEP_MS     2000

struct moment {
	struct lead *lead;
	struct fleet_view *view;
	uint64_t now_ms, now_s;
};

static uint64_t later(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

static bool is_in_batches(const struct lead *l)
{
	return l->phase == LEAD_FORWARD || l->phase == LEAD_REVERTING;
}

bool lead_gives_turn(const struct lead *l, const struct verdict_machine *m)
{
	return is_in_batches(l) && m->turn == TURN_GIVEN;
}

bool lead_is_reverting(const struct lead *l)
{
	return !record_has_list(&l->own, l->plan.record.list);
}

/* ---- Rounds ---- */

/* Whether the machine has nothing to tell until it gets its turn. */
static bool is_idle(const struct verdict_machine *m)
{
	return m->status.is_ready && !turn_is_given(m->turn) && m->trouble == TROUBLE_NONE &&
	       m->status.command != COMMAND_RUNNING;
}

/* Whether --ignore unreachable leaves the machine out, and it has not answered this command yet. */
static bool is_presumed_dead(const struct fleet_view *v, const struct verdict_machine *m)
{
	return m->is_silent && !m->has_answered && v->question.ignores_unreachable;
}

/* A round lasts as long as its slowest request, so a silent machine that is not waited for is asked
 * only once in BATCH_SILENT_MS. A follower with --once may have gone with its machine, and its
 * success still counts. */
static bool may_skip(const struct moment *at, const struct verdict_machine *m, bool asks_all)
{
	const struct lead *l = at->lead;
	bool is_left_out = l->phase == LEAD_VERDICT ? is_presumed_dead(at->view, m)
	                                            : m->is_passed_over;

	if (m->is_silent)
		return is_left_out && !at->view->is_last_call &&
		       at->now_ms - m->asked_ms < BATCH_SILENT_MS;
	if (verdict_state(&at->view->question, m) == VERDICT_COMPLETE)
		return !asks_all || !m->is_follower;
	return !asks_all && is_in_batches(l) && is_idle(m);
}

/* After its batches, --abort does not vouch for a machine that the aborted files may keep down. */
static uint32_t suspect_files(const struct lead *l)
{
	return is_in_batches(l) ? record_files_tag(&l->own) : l->plan.request.aborted_tag;
}

static void plan_round(const struct moment *at, uint64_t poll_ms, bool asks_all)
{
	struct lead *l = at->lead;
	struct fleet_view *v = at->view;

	v->files_tag = suspect_files(l);
	l->poll_ms = poll_ms;
	l->paid_ms = later(l->paid_ms, poll_ms);
	for (struct verdict_machine *m = v->machines; m < v->machines + v->count; m++) {
		m->is_skipped = may_skip(at, m, asks_all);
		if (verdict_is_to_be_asked(m))
			l->paid_ms += LEAD_REQUEST_MS;
	}
	if (asks_all)
		l->sweep_ms = l->paid_ms + SWEEP_MS + LEAD_REQUEST_MS * v->count;
}

static enum lead_step poll_now(const struct moment *at, bool asks_all)
{
	plan_round(at, at->now_ms, asks_all);
	return LEAD_POLL;
}

/* Without batches the pause is about an eighth of the time so far. The verdict is late by half a
 * pause on average, but the polls share the publisher's link with the release. */
static uint64_t next_pause_ms(const struct lead *l, uint64_t poll_ms)
{
	uint64_t pause_ms = l->plan.record.is_staged ? 2 * l->pause_ms
	                                             : PAUSE_MIN_MS + (poll_ms - l->began_ms) / 8;

	return pause_ms < PAUSE_MS ? pause_ms : PAUSE_MS;
}

static enum lead_step poll_later(const struct moment *at, bool asks_all)
{
	struct lead *l = at->lead;
	uint64_t poll_ms = later(at->now_ms + l->pause_ms, l->paid_ms);

	if (poll_ms > l->end_ms)
		poll_ms = l->end_ms;
	l->pause_ms = next_pause_ms(l, poll_ms);
	plan_round(at, poll_ms, asks_all || poll_ms >= l->sweep_ms);
	return LEAD_POLL;
}

/* ---- Steps ---- */

static enum lead_step end(struct lead *l, enum lead_end how)
{
	l->end = how;
	return LEAD_END;
}

/* A silent follower that the last round has skipped may be back, and failing. */
static enum lead_step succeed(const struct moment *at, enum lead_end how)
{
	struct fleet_view *v = at->view;

	for (const struct verdict_machine *m = v->machines; m < v->machines + v->count; m++)
		if (m->is_silent && m->is_skipped && m->is_follower)
			v->is_last_call = true;
	return v->is_last_call ? poll_now(at, true) : end(at->lead, how);
}

static bool is_late(const struct moment *at)
{
	return at->now_ms >= at->lead->end_ms;
}

static void renew_time(const struct moment *at)
{
	at->lead->end_ms = at->now_ms + later(at->lead->wait_ms, LEAD_STEP_MS);
}

static enum lead_step sign(const struct moment *at, enum lead_step step, struct channel_state next)
{
	struct lead *l = at->lead;

	l->next = next;
	l->own = step == LEAD_STAGE ? next.staged : next.record;
	l->pause_ms = PAUSE_MIN_MS;
	plan_round(at, at->now_ms, true);
	return step;
}

static enum lead_step stage(const struct moment *at, const struct record *release, uint64_t time_s)
{
	struct lead *l = at->lead;
	const struct record staged = plan_stage(
		&at->view->state, release, &l->plan.former, &l->id, time_s);

	batch_begin(&l->batch, at->view, &staged, l->phase == LEAD_REVERTING);
	return sign(at, LEAD_STAGE, (struct channel_state){.staged = staged});
}

/* Enters the phase that follows the ordinary record, also if another publisher has signed it. */
static void leave_batches(const struct moment *at)
{
	struct lead *l = at->lead;

	if (l->phase == LEAD_REVERTING && l->plan.step != PLAN_STAGE_REVERT) {
		l->phase = LEAD_RETURNING;
		renew_time(at);
		return;
	}
	l->phase = LEAD_VERDICT;
	l->end_ms = later(l->batch.is_overtime ? 0 : l->end_ms, at->now_ms + LEAD_LAST_MS);
}

static enum lead_step promote(const struct moment *at)
{
	struct channel_state release = at->lead->plan.release;

	release.record.time_s = at->now_s;
	at->lead->has_promoted = true;
	at->lead->could_revert = plan_can_revert(at->view, at->lead->plan.former.list);
	leave_batches(at);
	return sign(at, LEAD_PROMOTE, release);
}

static enum lead_step revert(const struct moment *at)
{
	const struct record back = plan_revert(&at->view->state, &at->lead->plan.former, at->now_s);

	at->lead->phase = LEAD_REVERTING;
	leave_batches(at);
	return sign(at, LEAD_REVERT, (struct channel_state){.record = back});
}

/* Nothing is signed before all machines have been asked once more. */
static enum lead_step abort_release(const struct moment *at)
{
	at->lead->phase = LEAD_ABORTING;
	at->lead->end_ms = at->now_ms + BATCH_SILENT_MS;
	return poll_now(at, true);
}

/* ---- Phases ---- */

/* Returns the index of a follower that is hopeless. There must be one. */
static size_t find_refuser(const struct fleet_view *v)
{
	const struct verdict_machine *m = v->machines;

	while (!verdict_is_hopeless(&v->question, m))
		m++;
	return (size_t)(m - v->machines);
}

static enum lead_step stop_batches(const struct moment *at)
{
	struct lead *l = at->lead;
	const struct batch *b = &l->batch;
	bool has_only_waited = l->phase == LEAD_FORWARD && !b->has_begun &&
	                       b->tally.open_turns == 0;

	l->culprit = b->failure == BATCH_REFUSED ? find_refuser(at->view) : b->failed;
	l->cause = b->failure == BATCH_NO_FAILURE ? BATCH_TIMED_OUT : b->failure;
	bool is_time_out = l->cause == BATCH_TIMED_OUT || l->cause == BATCH_REFUSED;
	if ((b->stops || l->plan.request.keeps_hold) && is_time_out && has_only_waited)
		return end(l, LEAD_NOT_HELD);
	if (!batch_rules[b->kind].is_reverted)
		return end(l, LEAD_ROLLBACK_STOPPED);
	return l->stands ? end(l, LEAD_NOT_PROMOTED) : abort_release(at);
}

/* Machines that have joined meanwhile say nothing against a release by being slow. */
static enum lead_step time_out(const struct moment *at)
{
	struct lead *l = at->lead;

	if (!batch_awaits_only_joiners(&l->batch))
		return stop_batches(at);
	if (l->batch.stops || l->batch.is_overtime) {
		l->cause = BATCH_TIMED_OUT;
		return end(l, LEAD_NOT_HELD);
	}
	l->batch.is_overtime = true;
	renew_time(at);
	l->close_ms = l->end_ms;
	return poll_now(at, true);
}

static enum lead_step lead_batches(const struct moment *at)
{
	struct lead *l = at->lead;
	struct batch *b = &l->batch;

	if (b->failure != BATCH_NO_FAILURE)
		return stop_batches(at);
	b->is_closed = b->is_overtime && at->now_ms >= l->close_ms;
	enum batch_step step = batch_next(b, at->view, at->now_ms);
	if (step == BATCH_STOP)
		return succeed(at, LEAD_HELD);
	if (step == BATCH_FINISH)
		return l->phase == LEAD_REVERTING ? revert(at) : promote(at);
	bool is_last_check = step == BATCH_CHECK && b->is_through;
	bool is_over = is_late(at) || (b->is_closed && b->tally.open_turns == 0);
	if (is_over && !is_last_check)
		return time_out(at);
	if (step == BATCH_WAIT)
		return poll_later(at, false);
	if (step == BATCH_CHECK)
		return poll_now(at, true);
	batch_give_turns(b, at->view);
	l->pause_ms = PAUSE_MIN_MS;
	if (l->phase == LEAD_REVERTING || b->is_overtime)
		renew_time(at);
	return poll_now(at, false);
}

static enum lead_step begin_revert(const struct moment *at)
{
	struct lead *l = at->lead;

	if (l->has_promoted ? !l->could_revert : !plan_can_revert(at->view, l->plan.former.list))
		return end(l, LEAD_NO_FORMER);
	if (!batch_may_revert(&l->batch, at->view))
		return is_late(at) ? end(l, LEAD_CUT_OFF) : poll_later(at, true);
	if (!batch_revert_needs_turns(&l->batch))
		return revert(at);
	const struct record back = plan_revert(&at->view->state, &l->plan.former, at->now_s);
	l->phase = LEAD_REVERTING;
	renew_time(at);
	return stage(at, &back, at->now_s);
}

/* Returns a follower that takes no turns, and has failed after the promotion; or NULL. */
static const struct verdict_machine *find_last_failure(const struct moment *at)
{
	const struct lead *l = at->lead;
	const struct fleet_view *v = at->view;

	if (!l->has_promoted || !batch_rules[l->batch.kind].is_reverted)
		return NULL;
	for (const struct verdict_machine *m = v->machines; m < v->machines + v->count; m++)
		if (batch_goes_last(&v->question, m) && m->status.report.state == REPORT_FAILED &&
			m->status.current == l->own.sequence)
			return m;
	return NULL;
}

/* --ignore unreachable must not pass over a machine that is not done for one lost request. */
static bool has_just_fallen_silent(const struct moment *at)
{
	const struct fleet_view *v = at->view;

	for (const struct verdict_machine *m = v->machines; m < v->machines + v->count; m++)
		if (m->is_silent && m->has_status && !follower_has(&m->status, v->question.goal) &&
			at->now_ms - m->heard_ms < BATCH_SILENT_MS)
			return true;
	return false;
}

static enum lead_step await_verdict(const struct moment *at)
{
	struct lead *l = at->lead;
	const struct fleet_view *v = at->view;
	enum verdict verdict = verdict_judge(&v->question, v->machines, v->count);

	if (verdict == VERDICT_DONE && (is_late(at) || !has_just_fallen_silent(at)))
		return succeed(at, LEAD_DONE);
	const struct verdict_machine *failed = find_last_failure(at);
	if (failed) {
		l->culprit = (size_t)(failed - v->machines);
		l->cause = BATCH_LAST_FAILED;
		return abort_release(at);
	}
	if (verdict == VERDICT_REFUSED && !has_just_fallen_silent(at)) {
		l->cause = BATCH_REFUSED;
		l->culprit = find_refuser(v);
		return end(l, LEAD_NOT_DONE);
	}
	if (verdict == VERDICT_UNCONFIRMED)
		return poll_now(at, true);
	return is_late(at) ? end(l, LEAD_NOT_DONE) : poll_later(at, verdict != VERDICT_OPEN);
}

static bool is_stuck(const struct fleet_view *v, const struct verdict_machine *m)
{
	enum verdict_state state = batch_state(&v->question, m);

	if (state != VERDICT_AT_WORK)
		return !m->is_away && (state == VERDICT_SILENT || state == VERDICT_STOPPED);
	if (m->status.refuses)
		return true;
	return m->status.report.state == REPORT_FAILED && !batch_may_recover(&v->state, m);
}

static enum lead_step await_return(const struct moment *at)
{
	const struct fleet_view *v = at->view;
	bool waits = has_just_fallen_silent(at);

	for (const struct verdict_machine *m = v->machines; m < v->machines + v->count; m++)
		if (lead_is_returning(at->lead, v, m) && !is_stuck(v, m))
			waits = true;
	return waits && !is_late(at) ? poll_later(at, false) : end(at->lead, LEAD_REVERTED);
}

/* ---- Other publishers ---- */

bool lead_is_overtaken(const struct lead *l, const struct channel_state *s)
{
	const struct record *goal = channel_state_goal(s), *own = &l->own;

	if (!record_has_list(goal, own->list))
		return true;
	if (!goal->is_staged)
		return false;
	if (goal->sequence != own->sequence || goal->time_s != own->time_s)
		return true;
	/* Another publisher has finished the release that this one is aborting. */
	return !l->has_promoted && s->record.sequence == l->plan.record.sequence;
}

/* Two publishers that have begun in the same second have records of equal rank, and each machine
 * keeps the one that came first. Returns the other publisher's, or NULL. */
static const struct record *find_twin(const struct lead *l, const struct fleet_view *v)
{
	for (const struct verdict_machine *m = v->machines; m < v->machines + v->count; m++) {
		const struct record *r = &m->record;
		if (record_is_release(r, &l->own) && r->time_s == l->own.time_s &&
			r->machine.port == 0 && !ip_equal(&r->machine.ip, &l->id))
			return r;
	}
	return NULL;
}

/* If each has seen the other, the two must not choose the same time again. */
static enum lead_step outrank(const struct moment *at, const struct record *twin)
{
	struct lead *l = at->lead;
	bool is_greater = memcmp(l->id.b, twin->machine.ip.b, sizeof(l->id.b)) > 0;

	l->has_predecessor = true;
	return stage(at, &l->own, l->own.time_s + (is_greater ? 2 : 1));
}

void lead_begin(struct lead *l, struct fleet_view *v, const struct plan *plan)
{
	l->plan = *plan;
	l->own = plan->record;
	l->pause_ms = PAUSE_MIN_MS;
	l->phase = LEAD_VERDICT;
	v->has_turns = l->batch.number != 0 || plan->request.aborted != 0;
	v->files_tag = suspect_files(l);
	for (struct verdict_machine *m = v->machines; m < v->machines + v->count; m++)
		m->is_skipped = !plan->record.is_staged && is_presumed_dead(v, m);
	if (!plan->record.is_staged)
		return;
	l->pause_ms = PAUSE_MS;
	l->has_predecessor = v->state.staged.sequence != 0;
	if (channel_state_is_staged(&v->state) && !plan->is_new)
		l->batch.inherited_s = v->state.staged.time_s;
	l->phase = plan->step == PLAN_STAGE_REVERT ? LEAD_REVERTING : LEAD_FORWARD;
	v->files_tag = suspect_files(l);
	l->batch.former = record_is_rollback(&plan->record) ? v->state.record.sequence
	                                                    : plan->former.sequence;
	batch_begin(&l->batch, v, &plan->record, l->phase == LEAD_REVERTING);
}

/* Takes the round's answers. The last machine may succeed while the release is being aborted. */
static void observe(const struct moment *at)
{
	struct lead *l = at->lead;

	for (size_t i = 0; at->view->has_turns && i < at->view->count; i++)
		batch_note_absence(&at->view->machines[i], l->wait_ms / 2, at->now_ms);
	if (l->phase == LEAD_VERDICT || l->phase == LEAD_RETURNING)
		return;
	if (l->own.is_staged && !channel_state_is_staged(&at->view->state)) {
		l->has_successor = true;
		leave_batches(at);
		return;
	}
	batch_observe(&l->batch, at->view, at->now_ms);
	/* The machines that knew of that publisher may all have been silent at first. */
	const size_t *by_turn = l->batch.tally.by_turn;
	if (l->phase == LEAD_FORWARD && by_turn[TURN_INHERITED] + by_turn[TURN_UNSEEN] > 0)
		l->has_predecessor = true;
	if (l->phase != LEAD_REVERTING && !l->has_promoted && l->batch.is_through) {
		l->stands = true;
		l->phase = LEAD_FORWARD;
	}
}

enum lead_step lead_next(struct lead *l, struct fleet_view *v, uint64_t now_ms, uint64_t now_s)
{
	const struct moment at = {l, v, now_ms, now_s};

	v->is_last_call = false;
	if (l->end_ms == 0) {
		l->began_ms = now_ms;
		l->end_ms = now_ms + l->wait_ms;
	}
	if (lead_is_overtaken(l, &v->state))
		return end(l, LEAD_OVERTAKEN);
	observe(&at);
	const struct record *twin = is_in_batches(l) ? find_twin(l, v) : NULL;
	if (twin)
		return outrank(&at, twin);
	switch (l->phase) {
	case LEAD_VERDICT: return await_verdict(&at);
	case LEAD_ABORTING: return begin_revert(&at);
	case LEAD_RETURNING: return await_return(&at);
	default: return lead_batches(&at);
	}
}
