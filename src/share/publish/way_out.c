/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/publish/way_out.h"

/* Returns the number of the release that the record `back` leaves; or 0. For a rollback that is the
 * last ordinary release. A revert has the files of that release, and leaves the newest unfinished
 * release that has other files. */
static uint32_t find_left(const struct history *h, const struct record *back)
{
	const struct record *r;
	uint32_t unfinished = 0;

	for (uint32_t number = back->sequence - 1; (r = history_find(h, number)); number--) {
		bool has_other_files = !record_has_list(r, back->list);
		if (!r->is_staged)
			return has_other_files ? number : unfinished;
		if (has_other_files && unfinished == 0)
			unfinished = number;
	}
	return unfinished;
}

struct way_out way_out_of_fleet(const struct fleet_view *v, const struct history *h)
{
	const struct channel_state *s = &v->state;
	uint32_t sequence = s->staged.sequence;

	if (record_is_rollback(&s->staged)) {
		uint32_t left = channel_state_leaves_record(s) ? s->record.sequence
		                                               : find_left(h, &s->staged);
		return (struct way_out){{WAY_FINISH_ROLLBACK, sequence}, {WAY_CANCEL, left}};
	}
	enum way_kind back = plan_can_revert(v, s->staged.previous) ? WAY_ABORT : WAY_CORRECT;
	return (struct way_out){{WAY_CONTINUE, sequence}, {back, sequence}};
}

uint32_t way_out_previous(const struct lead *l, const struct fleet_view *v)
{
	return (l->plan.step == PLAN_NOTHING ? &v->state : &l->plan.release)->before.sequence;
}

static bool has_previous(const struct record *r)
{
	return !record_has_list(r, r->previous) &&
	       memcmp(r->previous, (uint8_t[32]){0}, sizeof(r->previous)) != 0;
}

/* An ordinary record does not say that it is a rollback, but it then has no release before. */
static bool leads_back(const struct lead *l, const struct fleet_view *v)
{
	if (l->own.is_staged)
		return record_is_rollback(&l->own);
	if (l->plan.request.is_rollback)
		return true;
	return l->plan.request.keeps_hold && has_previous(&l->own) && way_out_previous(l, v) == 0;
}

/* A revert goes on with --abort. If a machine is not back, --continue would report the outcome
 * "incomplete" instead of "split". And the revert's number may not be signed yet, so another
 * release could take it. */
static struct way find_way_on(const struct lead *l, const struct fleet_view *v)
{
	if (l->plan.request.aborted != 0)
		return (struct way){WAY_FINISH_ABORT, l->plan.request.aborted};
	if (!lead_is_reverting(l))
		return (struct way){leads_back(l, v) ? WAY_FINISH_ROLLBACK : WAY_CONTINUE,
			l->plan.record.sequence};
	/* A release that was promoted cannot be aborted. */
	if (l->has_promoted)
		return (struct way){WAY_FINISH_ROLLBACK, l->own.sequence};
	return (struct way){WAY_FINISH_ABORT, l->plan.record.sequence};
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
		return has_failure ? (struct way){WAY_CANCEL, find_left(h, &l->own)}
		                   : (struct way){0};
	if (is_complete)
		return (struct way){0};
	return (struct way){has_previous(&l->own) ? WAY_UNDO : WAY_CORRECT, way_out_previous(l, v)};
}

struct way_out way_out_of_lead(
	const struct lead *l, const struct fleet_view *v, const struct history *h)
{
	const struct way on = find_way_on(l, v);
	struct fleet_view own = *v;

	if (!l->own.is_staged)
		return (struct way_out){on, find_way_back(l, v, h, on.kind != WAY_CONTINUE)};
	own.state.staged = l->own;
	return (struct way_out){on, way_out_of_fleet(&own, h).back};
}
