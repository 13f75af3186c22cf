/* SPDX-License-Identifier: BSD-2-Clause */
/* Decides by the tally whether the rollout goes on, and gives out the turns. */
#include "share/publish/batch_impl.h"

/* ---- Whether it goes on ---- */

static size_t count_open(const size_t by_turn[static TURN_KINDS])
{
	return by_turn[TURN_INHERITED] + by_turn[TURN_GIVEN];
}

/* One silent machine is more likely to be dead than to be all that this publisher could reach. */
static bool hears_most(const struct batch_tally *t)
{
	return t->silent + t->never_heard <= 1 || t->answering > t->silent;
}

bool batch_may_revert(const struct batch *b, const struct fleet_view *v)
{
	return v->question.has_lookup && hears_most(&b->tally);
}

bool batch_revert_needs_turns(const struct batch *b)
{
	return b->tally.restarting > b->size || !b->knows_fleet;
}

size_t batch_count_followers(const struct batch *b)
{
	return b->tally.counted +
	       (batch_rules[b->kind].expects == EXPECTS_ALL ? 0 : b->tally.passed_over);
}

/* A machine that has shut down is not even known any more. The verdict still demands all. */
static bool has_most_of_expected(const struct batch_tally *t, size_t expected)
{
	size_t answering = t->counted + t->passed_over - t->silent - t->never_heard;

	return 2 * answering > expected || answering + 1 >= expected;
}

static bool has_enough(const struct batch *b, const struct fleet_view *v)
{
	if (batch_rules[b->kind].expects == EXPECTS_NONE)
		return true;
	if (b->tally.counted == 0)
		return false;
	if (batch_rules[b->kind].expects == EXPECTS_MOST &&
		has_most_of_expected(&b->tally, v->question.expected))
		return true;
	return batch_count_followers(b) >= v->question.expected;
}

static bool may_be_cut_off(const struct batch *b)
{
	return !hears_most(&b->tally) || b->tally.lost_lately > b->size;
}

/* b->hold has what single machines cause. */
static enum batch_hold find_hold(const struct batch *b, const struct fleet_view *v)
{
	bool stands = b->is_through && !batch_rules[b->kind].trouble_delays_end && !b->stops;

	if (!v->question.has_lookup)
		return BATCH_NO_SERVER;
	if (!b->knows_fleet)
		return BATCH_IN_DOUBT;
	if (!has_enough(b, v))
		return BATCH_TOO_FEW;
	if (b->hold != BATCH_NO_HOLD && !stands)
		return b->hold;
	return may_be_cut_off(b) ? BATCH_CUT_OFF : BATCH_NO_HOLD;
}

/* A machine stays known when the directory forgets it, so a later restart of a server is no reason
 * for doubt. */
void batch_observe(struct batch *b, struct fleet_view *v, uint64_t now_ms)
{
	const struct batch_tally *t = &b->tally;
	size_t expected = v->question.expected;

	batch_count(b, v, now_ms);
	b->size = b->is_percent ? t->addresses * b->number / 100 : b->number;
	if (b->size == 0)
		b->size = 1;
	if (verdict_trusts_directory(&v->question) ||
		(expected > 0 && t->addresses + t->last >= expected))
		b->knows_fleet = true;
	if (b->failure == BATCH_NO_FAILURE && t->lost_switched > b->size)
		b->failure = BATCH_MANY_DIED;
	/* A machine that is back and fails for good stops a revert only if others still wait. */
	if (t->back_failing > 0 && t->by_turn[TURN_AWAITED] > 0)
		b->failure = BATCH_TURN_FAILED;
	/* The release also stands if an expected machine has shut down after its turn. */
	bool had_enough = has_enough(b, v) || (t->turns > 0 && t->turns >= expected);
	bool has_all = b->knows_fleet && had_enough && b->failure == BATCH_NO_FAILURE;
	size_t open = count_open(t->by_turn);
	/* The others may need this machine for the files, and a turn may yet fail or succeed. */
	if (has_all && t->refusing > 0 && t->loading + open == 0)
		b->failure = BATCH_REFUSED;
	b->is_through = has_all && t->unturned <= b->size &&
	                t->by_turn[TURN_AWAITED] + open + t->refusing == t->back_failing;
	b->hold = find_hold(b, v);
}

bool batch_awaits_only_joiners(const struct batch *b)
{
	const struct batch_tally *t = &b->tally;
	bool has_worked = t->by_turn[TURN_SUCCEEDED] + t->by_turn[TURN_CONFIRMED] > 0;

	if (b->kind != BATCH_ROLLOUT || b->failure != BATCH_NO_FAILURE || b->hold > BATCH_UNSURE)
		return false;
	return t->open_founders == 0 && t->open + t->unturned > 0 &&
	       (b->stops || b->is_overtime ? t->open_turns == 0 : has_worked);
}

/* ---- Turns ---- */

struct places {
	size_t limit;
	size_t taken; /* by turns */
	size_t busy;  /* by commands without a turn, which run or have failed */
	size_t left;  /* turns that --stop-after allows */
	bool needs_command;
};

static size_t turns_left(const struct batch *b)
{
	if (!b->stops)
		return b->is_closed ? 0 : SIZE_MAX;
	return b->stop_after > b->tally.turns ? b->stop_after - b->tally.turns : 0;
}

/* A success frees its place only when all machines have been asked after it. Anybody can say that
 * it is complete, so a success stands for a canary only after a turn. */
static struct places find_places(const struct batch *b)
{
	const struct batch_tally *t = &b->tally;
	struct places p = {b->size, count_open(t->by_turn), t->busy, .left = turns_left(b)};
	bool has_check = t->checking[TURN_AWAITED] + count_open(t->checking) > 0;
	const size_t *proofs = has_check ? t->checking : t->by_turn;

	if (b->is_checked)
		p.taken += t->by_turn[TURN_SUCCEEDED];
	if (batch_rules[b->kind].has_canary &&
		proofs[TURN_SUCCEEDED] + proofs[TURN_CONFIRMED] == 0) {
		p.limit = 1;
		p.needs_command = has_check;
	}
	return p;
}

static bool may_have_turn(const struct batch *b, const struct fleet_view *v, const struct places *p,
	const struct verdict_machine *m)
{
	bool is_reserved = p->left <= b->tally.ahead;

	if (m->turn != TURN_AWAITED || !m->status.is_ready || m->is_passed_over)
		return false;
	if (verdict_state(&v->question, m) != VERDICT_AT_WORK)
		return false;
	if (p->taken >= p->limit || p->left == 0)
		return false;
	if (is_reserved && !batch_is_ahead(&v->state, m))
		return false;
	if (m->command == COMMAND_FAILED)
		return true;
	if (b->tally.broken > 0 && !is_reserved)
		return false;
	if (m->command == COMMAND_RUNNING)
		return true;
	if (m->command == COMMAND_NONE && p->needs_command)
		return false;
	if (batch_rules[b->kind].unfit_go_last && b->tally.fit > 0 && !batch_is_fit(&v->state, m))
		return false;
	return p->taken + p->busy < p->limit;
}

static bool has_turn_to_give(const struct batch *b, const struct fleet_view *v)
{
	const struct places p = find_places(b);

	for (const struct verdict_machine *m = v->machines; m < v->machines + v->count; m++)
		if (may_have_turn(b, v, &p, m))
			return true;
	return false;
}

void batch_give_turns(struct batch *b, struct fleet_view *v)
{
	struct places p = find_places(b);

	for (struct verdict_machine *m = v->machines; m < v->machines + v->count; m++) {
		if (!may_have_turn(b, v, &p, m))
			continue;
		m->turn = TURN_GIVEN;
		m->past.was_broken = m->command == COMMAND_FAILED;
		p.taken++;
		p.left--;
		if (m->command == COMMAND_RUNNING)
			p.busy--;
	}
	b->is_checked = false;
	b->has_begun = b->has_given = true;
}

static bool has_reached_stop(const struct batch *b)
{
	const struct batch_tally *t = &b->tally;

	return (turns_left(b) == 0 || t->by_turn[TURN_AWAITED] == 0) &&
	       t->open_turns + t->loading == 0;
}

/* Returns the step that is due if all machines still answer like this. */
static enum batch_step find_step(const struct batch *b, const struct fleet_view *v)
{
	if (b->stops ? has_reached_stop(b) : b->is_through)
		return b->stops ? BATCH_STOP : BATCH_FINISH;
	return has_turn_to_give(b, v) ? BATCH_TURNS : BATCH_WAIT;
}

/* A check holds for BATCH_SILENT_MS, so it need not be a round in which all machines answer. */
enum batch_step batch_next(struct batch *b, struct fleet_view *v, uint64_t now_ms)
{
	/* In a large fleet some place is always free, and one check would follow the other. */
	if (b->has_given) {
		b->has_given = false;
		return BATCH_WAIT;
	}
	if (b->hold != BATCH_NO_HOLD) {
		if (now_ms - b->checked_ms >= BATCH_SILENT_MS)
			b->is_checked = false;
		return BATCH_WAIT;
	}
	enum batch_step step = find_step(b, v);
	if (step == BATCH_WAIT) {
		b->is_checked = false;
		return BATCH_WAIT;
	}
	if (b->is_checked)
		return step;
	for (struct verdict_machine *m = v->machines; m < v->machines + v->count; m++)
		if (m->turn == TURN_SUCCEEDED)
			m->turn = TURN_CONFIRMED;
	b->is_checked = true;
	b->checked_ms = now_ms;
	return BATCH_CHECK;
}
