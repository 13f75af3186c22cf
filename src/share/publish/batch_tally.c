/* SPDX-License-Identifier: BSD-2-Clause */
/* Follows each machine through a rollout in batches, and counts the machines. */
#include "share/publish/batch_impl.h"

enum verdict_state batch_state(const struct verdict_question *q, const struct verdict_machine *m)
{
	struct verdict_question strict = *q;

	strict.ignores_unreachable = false;
	return verdict_state(&strict, m);
}

bool batch_goes_last(const struct verdict_question *q, const struct verdict_machine *m)
{
	enum verdict_state state = batch_state(q, m);

	if (state == VERDICT_OUT || state == VERDICT_SILENT || state == VERDICT_STOPPED)
		return false;
	return !m->status.takes_turns;
}

/* A follower of dht 0.6.0 does not say so itself, and stays on the release that has failed. */
bool batch_has_failed(const struct verdict_machine *m, const struct record *staged)
{
	const struct follower_status *s = &m->status;

	if (!follower_heads_for(s, staged))
		return false;
	if (s->has_failed_turn)
		return true;
	/* The failure of a machine that is still ready is one with the release before. */
	if (!s->is_failing || s->is_ready || m->turn.has_succeeded)
		return false;
	return m->turn.is_given || s->current == staged->sequence;
}

/* Whether the list of the ordinary record has worked there. */
static bool has_worked(const struct channel_state *s, const struct verdict_machine *m)
{
	return m->status.worked == s->record.sequence;
}

bool batch_is_ahead(const struct channel_state *s, const struct verdict_machine *m)
{
	return m->status.current > s->record.sequence;
}

/* A command runs only after a switch. So if it fails for a list that has worked, the machine has
 * left that list, and has come back. */
bool batch_is_down(const struct channel_state *s, const struct verdict_machine *m)
{
	return m->status.command == COMMAND_FAILED && (has_worked(s, m) || batch_is_ahead(s, m));
}

bool batch_is_fit(const struct channel_state *s, const struct verdict_machine *m)
{
	return has_worked(s, m) && !m->turn.failed_before;
}

static bool retries_command(const struct follower_status *s)
{
	return s->command == COMMAND_FAILED && !s->has_failed_turn && !s->has_given_up;
}

bool batch_may_recover(const struct channel_state *s, const struct verdict_machine *m)
{
	return retries_command(&m->status) && batch_is_fit(s, m);
}

/* ---- One machine ---- */

static bool shows_turn(const struct verdict_machine *m, const struct record *staged)
{
	return record_is_release(&m->record, staged) && addr_equal(&m->record.machine, &m->at);
}

void batch_begin(struct batch *b, struct fleet_view *v, const struct record *staged, bool is_revert)
{
	b->kind = record_is_rollback(staged) ? BATCH_ROLLBACK : BATCH_ROLLOUT;
	if (is_revert) {
		b->kind = BATCH_REVERT;
		b->stops = false;
	}
	for (struct verdict_machine *m = v->machines; m < v->machines + v->count; m++) {
		m->turn.is_given = shows_turn(m, staged);
		m->turn.has_succeeded = follower_has(&m->status, staged);
		m->turn.is_confirmed = m->turn.was_broken = false;
	}
	b->is_checked = false;
}

/* A status from before the follower heard of this publisher says nothing of the turns that another
 * one has given. Followers of dht 0.6.0 do not say which record they mean. */
static bool is_outdated(const struct follower_status *s, const struct record *goal)
{
	return s->command != COMMAND_UNKNOWN && s->record_s != goal->time_s;
}

static enum machine_trouble find_trouble(
	const struct verdict_question *q, const struct verdict_machine *m)
{
	switch (batch_state(q, m)) {
	case VERDICT_SILENT: return m->is_leaving ? TROUBLE_LEAVING : TROUBLE_SILENT;
	case VERDICT_STOPPED: return TROUBLE_STOPPED;
	case VERDICT_NOT_BEGUN: return m->status.takes_turns ? TROUBLE_NOT_BEGUN : TROUBLE_NONE;
	case VERDICT_AT_WORK: break;
	default: return TROUBLE_NONE;
	}
	if (is_outdated(&m->status, q->goal))
		return TROUBLE_NOT_BEGUN;
	return m->status.is_failing && !m->status.is_ready ? TROUBLE_FAILING : TROUBLE_NONE;
}

static void follow_machine(
	const struct batch *b, const struct verdict_question *q, struct verdict_machine *m)
{
	struct machine_turn *turn = &m->turn;
	enum machine_trouble trouble = find_trouble(q, m);

	if (trouble != turn->trouble)
		turn->trouble_ms = m->asked_ms;
	turn->trouble = trouble;
	/* A publisher of dht 0.6.0 gives turns beside this one. */
	if (shows_turn(m, q->goal))
		turn->is_given = true;
	if (batch_state(q, m) == VERDICT_COMPLETE)
		turn->has_succeeded = true;
	else if (m->status.is_ready) /* it has lost its folder */
		turn->has_succeeded = turn->is_confirmed = false;
	if (turn->is_given || m->status.current > b->former)
		turn->has_switched = true;
	if (m->has_status && !b->has_begun)
		turn->is_early = true;
	if (m->command == COMMAND_SUCCEEDED && m->status.current != 0)
		turn->has_served = true;
	if (m->status.is_ready && !batch_rules(b)->unfit_go_last)
		turn->failed_before = m->command == COMMAND_FAILED;
}

/* ---- The tally ---- */

struct observer {
	struct batch *batch;
	const struct fleet_view *view;
	uint64_t now_ms;
	const struct batch_rules *rules;
	bool has_passed;     /* some machine has succeeded in its turn, */
	bool has_fit_passed; /* and one that was healthy before */
};

static bool has_lasted(const struct observer *o, const struct verdict_machine *m, uint64_t ms)
{
	return o->now_ms - m->turn.trouble_ms >= ms;
}

static bool is_lost(const struct observer *o, const struct verdict_machine *m)
{
	return m->turn.trouble == TROUBLE_SILENT && has_lasted(o, m, BATCH_SILENT_MS);
}

static bool runs_goal(const struct observer *o, const struct verdict_machine *m)
{
	return m->status.current == o->view->question.goal->sequence && !m->status.is_ready;
}

/* The turn may be from an earlier publisher. */
static bool has_had_turn(const struct observer *o, const struct verdict_machine *m)
{
	return m->turn.is_given || (runs_goal(o, m) && !m->turn.is_newcomer);
}

static bool is_in_turn(const struct observer *o, const struct verdict_machine *m)
{
	return has_had_turn(o, m) && !m->turn.has_succeeded;
}

/* Whether the batches go on without the machine if it is gone, although nobody has said so. In a
 * rollback, the earlier release may be what has killed a machine in its turn. */
static bool is_dispensable(const struct observer *o, const struct verdict_machine *m)
{
	if (o->rules->awaits_gone == AWAITS_IN_TURN)
		return !is_in_turn(o, m);
	return o->rules->awaits_gone == AWAITS_NONE;
}

static bool is_passed_over(const struct observer *o, const struct verdict_machine *m)
{
	if (!is_dispensable(o, m))
		return o->view->question.ignores_unreachable && is_lost(o, m);
	if (m->turn.trouble == TROUBLE_NONE || m->turn.trouble == TROUBLE_FAILING)
		return false;
	return has_lasted(o, m, BATCH_SILENT_MS);
}

/* In a revert, a machine that is not beyond the ordinary record needs no turn. It has that
 * record's list, or will get it. */
bool batch_needs_turn(const struct channel_state *s, const struct verdict_machine *m)
{
	if (m->turn.has_succeeded)
		return false;
	if (!record_has_list(&s->record, s->staged.list))
		return true;
	return batch_is_ahead(s, m);
}

/* A publisher that takes over has not seen who came late. But broken machines go first, so one that
 * is still there after a healthy machine's turn has come late. */
static bool has_come_late(const struct observer *o, const struct verdict_machine *m)
{
	const struct channel_state *s = &o->view->state;

	if (!o->rules->empty_needs_turn && channel_state_leaves_record(s) && runs_goal(o, m))
		return !m->turn.is_given;
	if (!o->rules->has_canary || m->turn.has_switched)
		return false;
	return m->turn.is_early ? o->has_fit_passed : o->has_passed;
}

static bool is_newcomer(const struct observer *o, const struct verdict_machine *m)
{
	if (!o->rules->empty_needs_turn && m->status.current == 0)
		return m->turn.trouble == TROUBLE_FAILING; /* it cannot get the files */
	if (!has_come_late(o, m) || m->turn.has_served || has_worked(&o->view->state, m))
		return false;
	return m->command == COMMAND_FAILED || m->command == COMMAND_RUNNING;
}

/* Whether the batches go on although the machine has failed. */
static bool tolerates_failure(const struct observer *o, const struct verdict_machine *m)
{
	if (o->rules->retries == RETRIES_NONE)
		return false;
	if (m->turn.is_newcomer)
		return true;
	if (o->rules->retries == RETRIES_FIT)
		return m->turn.is_passed_over || batch_may_recover(&o->view->state, m);
	return retries_command(&m->status) && !is_lost(o, m);
}

static void note_failure(const struct observer *o, const struct verdict_machine *m)
{
	bool has_died = is_in_turn(o, m) && is_lost(o, m);

	if (!has_died && !batch_has_failed(m, o->view->question.goal))
		return;
	if (tolerates_failure(o, m))
		return;
	o->batch->failed = (size_t)(m - o->view->machines);
	if (o->rules->unfit_go_last && m->status.current == o->view->question.goal->sequence)
		o->batch->tally.back_failing++;
	else
		o->batch->failure = BATCH_TURN_FAILED;
}

/* Whether the user should hear of the machine's trouble, because it will not pass by itself. */
static bool needs_help(const struct observer *o, const struct verdict_machine *m)
{
	switch (m->turn.trouble) {
	case TROUBLE_SILENT: return !o->view->question.ignores_unreachable && !is_in_turn(o, m);
	case TROUBLE_NOT_BEGUN: return has_lasted(o, m, BATCH_SILENT_MS);
	default: return m->turn.trouble != TROUBLE_LEAVING;
	}
}

static void note_hold(const struct observer *o, const struct verdict_machine *m)
{
	struct batch *b = o->batch;

	if (m->turn.trouble == TROUBLE_NONE || b->hold == BATCH_MACHINE)
		return;
	if (m->turn.trouble == TROUBLE_FAILING && !o->rules->download_holds)
		return;
	b->hold = !is_dispensable(o, m) && needs_help(o, m) ? BATCH_MACHINE : BATCH_UNSURE;
	b->held_by = (size_t)(m - o->view->machines);
}

static void count_silence(const struct observer *o, const struct verdict_machine *m)
{
	struct batch_tally *t = &o->batch->tally;
	bool is_ignored = o->view->question.ignores_unreachable;

	if (m->has_answered && !m->is_silent)
		t->answering++;
	if (m->turn.trouble != TROUBLE_SILENT)
		return;
	if (is_ignored && !m->has_answered) {
		t->never_heard++;
		return;
	}
	t->silent++;
	if (!m->turn.is_passed_over || o->rules->awaits_gone == AWAITS_NONE ||
		has_lasted(o, m, BATCH_LATELY_MS))
		return;
	/* The release that a rollback leaves may still be killing machines. */
	if (o->rules->awaits_gone == AWAITS_ALL)
		t->lost_lately++;
	if (m->turn.has_switched)
		t->lost_switched++;
}

/* A machine that has never answered may have had a turn from another publisher. */
static bool may_restart(const struct batch *b, const struct verdict_machine *m)
{
	if (m->status.current > b->former || m->status.command == COMMAND_RUNNING)
		return true;
	if (m->turn.is_given)
		return !m->status.has_failed_turn;
	return m->is_silent && !m->has_answered;
}

/* Anybody can say that it is complete, so a success proves something only after a turn. */
static void count_success(struct batch_tally *t, const struct verdict_machine *m)
{
	if (!m->turn.is_given)
		return;
	t->proven++;
	if (m->command != COMMAND_NONE)
		t->proven_by_command++;
	if (!m->turn.is_confirmed)
		t->unconfirmed++;
}

static void count_progress(const struct observer *o, const struct verdict_machine *m)
{
	struct batch_tally *t = &o->batch->tally;

	if (!is_in_turn(o, m) && batch_is_down(&o->view->state, m))
		t->down++;
	if (is_in_turn(o, m)) {
		t->in_turn++;
	} else if (batch_needs_turn(&o->view->state, m)) {
		t->waiting++;
		if (batch_is_ahead(&o->view->state, m))
			t->ahead++;
		if (batch_is_fit(&o->view->state, m) && m->turn.trouble != TROUBLE_FAILING)
			t->waiting_fit++;
		if (m->command == COMMAND_RUNNING)
			t->busy++;
	} else {
		count_success(t, m);
		if (m->status.command == COMMAND_RUNNING)
			t->busy++;
		return;
	}
	/* In a revert, a broken machine that cannot get the files takes at most its own place. */
	bool is_broken = m->command == COMMAND_FAILED || m->turn.was_broken;
	if (is_broken && m->turn.trouble != TROUBLE_FAILING)
		t->broken++;
	if (m->command != COMMAND_NONE)
		t->checking++;
}

static void count_machine(const struct observer *o, struct verdict_machine *m)
{
	const struct verdict_question *q = &o->view->question;
	struct batch_tally *t = &o->batch->tally;

	m->turn.is_newcomer = is_newcomer(o, m);
	m->turn.is_passed_over = is_passed_over(o, m);
	bool is_out = batch_state(q, m) == VERDICT_OUT;
	/* A machine that has shut down is likely to come back with the release. */
	if (!is_out || m->is_silent) {
		t->turns += has_had_turn(o, m);
		t->open_turns += is_in_turn(o, m);
	}
	if (is_out)
		return;
	note_failure(o, m);
	count_silence(o, m);
	if (may_restart(o->batch, m) || batch_is_down(&o->view->state, m))
		t->restarting++;
	if (m->turn.is_passed_over) {
		t->passed_over++;
		return;
	}
	t->counted++;
	if (batch_goes_last(q, m)) {
		t->last++;
		return;
	}
	if (m->status.takes_turns && !m->turn.shares_address)
		t->addresses++;
	if (batch_needs_turn(&o->view->state, m) && !m->status.is_ready)
		t->loading++;
	note_hold(o, m);
	if (!m->turn.is_newcomer)
		count_progress(o, m);
}

static void compare_addresses(struct batch *b, struct fleet_view *v)
{
	for (; b->compared < v->count; b->compared++) {
		struct verdict_machine *m = &v->machines[b->compared];
		for (const struct verdict_machine *earlier = v->machines; earlier < m; earlier++)
			if (earlier->at.port != 0 && ip_equal(&earlier->at.ip, &m->at.ip))
				m->turn.shares_address = true;
	}
}

void batch_count(struct batch *b, struct fleet_view *v, uint64_t now_ms)
{
	struct observer o = {b, v, now_ms, .rules = batch_rules(b)};

	b->tally = (struct batch_tally){0};
	b->hold = BATCH_NO_HOLD;
	b->failure = BATCH_NO_FAILURE;
	compare_addresses(b, v);
	for (struct verdict_machine *m = v->machines; m < v->machines + v->count; m++) {
		follow_machine(b, &v->question, m);
		if (!m->turn.is_given || !m->turn.has_succeeded)
			continue;
		o.has_passed = true;
		if (batch_is_fit(&v->state, m))
			o.has_fit_passed = true;
	}
	for (struct verdict_machine *m = v->machines; m < v->machines + v->count; m++)
		count_machine(&o, m);
}
