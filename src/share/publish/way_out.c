/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/publish/way_out.h"

static bool is_list(const uint8_t list[static 32])
{
	return memcmp(list, (uint8_t[32]){}, 32) != 0;
}

/* Goes on from a revert to the release before. One that has the aborted files is no way out. */
static struct way go_further_back(
	const struct record *back, const struct record *aborted, const struct history *h)
{
	if (!record_has_previous(back) || record_has_list(aborted, back->previous))
		return (struct way){WAY_CORRECT, 0};
	for (const struct record *r = h->records; r < h->records + h->count; r++)
		if (!r->is_staged && record_has_list(r, back->previous))
			return (struct way){WAY_UNDO, r->sequence};
	return (struct way){WAY_CANCEL, 0}; /* it asks the caller for the history */
}

/* Cancels the revert of the unfinished release with this number, which may be 0. A follower takes
 * any rollback, even to files that it has refused. After an --abort to a release that has never
 * worked, only the one before is known to be good. */
static struct way cancel_revert(
	const struct fleet_view *v, const struct history *h, uint32_t number)
{
	if (number != 0 && verdict_has_never_worked(v, &v->state.record))
		return go_further_back(&v->state.record, history_find(h, number), h);
	for (const struct verdict_machine *m = v->machines; m < v->machines + v->count; m++)
		if (number != 0 && m->status.refused.staged == number)
			return (struct way){WAY_CORRECT, number};
	return (struct way){WAY_CANCEL, number};
}

static struct way find_way_from_staged(const struct fleet_view *v, const struct history *h)
{
	const struct channel_state *s = &v->state;

	if (!record_is_rollback(&s->staged)) {
		if (plan_can_revert(v, s->staged.previous))
			return (struct way){WAY_ABORT, s->staged.sequence};
		return (struct way){
			is_list(plan_fallback(s)) ? WAY_UNDO : WAY_CORRECT, s->before.sequence};
	}
	if (!channel_state_leaves_record(s))
		return cancel_revert(v, h, history_classify(h, &s->staged).undoes);
	return (struct way){
		plan_can_revert(v, s->record.list) ? WAY_CANCEL : WAY_CORRECT, s->record.sequence};
}

struct way_out way_out_of_fleet(const struct fleet_view *v, const struct history *h)
{
	const struct record *staged = &v->state.staged;
	enum way_kind on = record_is_rollback(staged) ? WAY_FINISH_ROLLBACK : WAY_CONTINUE;

	return (struct way_out){{on, staged->sequence}, find_way_from_staged(v, h)};
}

uint32_t way_out_previous(const struct lead *l, const struct fleet_view *v)
{
	return (l->plan.step == PLAN_NOTHING ? &v->state : &l->plan.release)->before.sequence;
}

/* The command line says what a job means by its files, unless it continues another job. */
static bool leads_back(const struct lead *l, const struct history *h)
{
	if (l->own.is_staged || l->plan.request.keeps_hold)
		return history_classify(h, &l->own).kind != CHANGE_RELEASE;
	return l->plan.request.is_rollback;
}

/* A revert goes on with --abort. If a machine is not back, --continue would report the outcome
 * "incomplete" instead of "split". And the revert's number may not be signed yet, so another
 * release could take it. */
static struct way find_way_on(const struct lead *l, const struct history *h)
{
	if (l->plan.request.aborted != 0)
		return (struct way){WAY_FINISH_ABORT, l->plan.request.aborted};
	if (!lead_is_reverting(l))
		return (struct way){leads_back(l, h) ? WAY_FINISH_ROLLBACK : WAY_CONTINUE,
			l->plan.record.sequence};
	/* A release that was promoted cannot be aborted. */
	if (l->has_promoted)
		return (struct way){WAY_FINISH_ROLLBACK, l->own.sequence};
	return (struct way){WAY_FINISH_ABORT, l->plan.record.sequence};
}

/* The record of a rollback does not name the release that it leaves if that has never worked. */
static struct way find_cancellation(
	const struct lead *l, const struct fleet_view *v, const struct history *h)
{
	uint32_t number = history_classify(h, &l->own).undoes;
	const struct record *left = history_find(h, number);

	if (!left || left->is_staged)
		return cancel_revert(v, h, number);
	bool is_passed_over = !record_has_list(left, l->own.previous) && !lead_is_reverting(l);
	return (struct way){is_passed_over ? WAY_CORRECT : WAY_CANCEL, number};
}

/* For a publisher whose last record is an ordinary one. A rollback can be cancelled if a follower
 * fails with it. Any other release can be undone if some machine is not done. */
static struct way find_way_back(
	const struct lead *l, const struct fleet_view *v, const struct history *h, bool is_rollback)
{
	bool is_complete = true, has_failure = false;

	for (const struct verdict_machine *m = v->machines; m < v->machines + v->count; m++) {
		enum verdict_state state = verdict_state(&v->question, m);
		if (state != VERDICT_COMPLETE && state != VERDICT_OUT)
			is_complete = false;
		if (state == VERDICT_AT_WORK && follower_is_failing(&m->status))
			has_failure = true;
	}
	if (is_rollback)
		return has_failure ? find_cancellation(l, v, h) : (struct way){};
	if (is_complete)
		return (struct way){};
	return (struct way){
		record_has_previous(&l->own) ? WAY_UNDO : WAY_CORRECT, way_out_previous(l, v)};
}

struct way_out way_out_of_lead(
	const struct lead *l, const struct fleet_view *v, const struct history *h)
{
	const struct way on = find_way_on(l, h);
	struct fleet_view own = *v;

	if (!l->own.is_staged)
		return (struct way_out){on, find_way_back(l, v, h, on.kind != WAY_CONTINUE)};
	own.state.staged = l->own;
	return (struct way_out){on, find_way_from_staged(&own, h)};
}
