/* SPDX-License-Identifier: BSD-2-Clause */
/* What a job may do about the unfinished release of another one. */
#include "share/publish/batch.h"
#include "share/publish/plan.h"

/* ---- --continue and --abort ---- */

/* A release may go on under a new number. Returns its last record. */
static const struct record *last_of(const struct history *h, const struct record *r)
{
	for (const struct record *next;
		(next = history_find(h, r->sequence + 1)) && record_has_list(next, r->list);)
		r = next;
	return r;
}

/* A machine that a revert has left alone keeps an earlier number for the same list. */
static bool may_run_record(const struct channel_state *s, const struct follower_status *f)
{
	return f->current > s->before.sequence && f->current <= s->record.sequence &&
	       f->refused.record != s->record.sequence;
}

/* Scripts rely on --abort to return to the release that followers run, even if it fails there. */
static enum plan_refusal check_abort(const struct fleet_view *v, const struct record *newest)
{
	if (!newest->is_staged)
		return PLAN_FINISHED;
	if (record_is_rollback(newest))
		return PLAN_ENDS_ROLLBACK;
	for (const struct verdict_machine *m = v->machines; m < v->machines + v->count; m++)
		if (may_run_record(&v->state, &m->status))
			return PLAN_ALLOWED;
	return plan_can_revert(v, newest->previous) ? PLAN_ALLOWED : PLAN_NO_FORMER;
}

static enum plan_refusal take_named(const struct fleet_view *v, const struct history *h,
	const struct record *r, bool aborts, struct plan_request *out)
{
	const struct record *last = last_of(h, r);

	memcpy(out->list, aborts ? last->previous : last->list, sizeof(out->list));
	out->is_rollback = aborts || record_is_rollback(last);
	out->aborted = aborts ? r->sequence : 0;
	out->aborted_tag = aborts ? record_files_tag(r) : 0;
	out->keeps_hold = !out->is_rollback;
	if (last == h->records)
		return aborts ? check_abort(v, last) : PLAN_ALLOWED;
	bool is_reverted = history_classify(h, h->records).replaces == last->sequence &&
	                   record_has_list(h->records, last->previous);
	return aborts && is_reverted ? PLAN_ALLOWED : PLAN_REPLACED;
}

static bool has_name(const struct record *r, const struct plan_name *name)
{
	return name->label ? strcmp(r->label.text, name->label) == 0
	                   : r->sequence == name->sequence;
}

/* A revert has the label of the former release, and that may be the label of the aborted one too.
 * So all releases with the name are tried, and the newest says why none is allowed. */
enum plan_refusal plan_find_named(const struct fleet_view *v, const struct history *h,
	const struct plan_name *name, struct plan_request *out)
{
	enum plan_refusal first = PLAN_UNKNOWN;

	for (const struct record *r = h->records; r < h->records + h->count; r++) {
		if (!has_name(r, name))
			continue;
		/* The history may be more recent than the state, by which the record is planned. */
		if (!record_is_release(h->records, channel_state_goal(&v->state)))
			return PLAN_REPLACED;
		enum plan_refusal refusal = take_named(v, h, r, name->aborts, out);
		if (refusal == PLAN_ALLOWED)
			return refusal;
		if (first == PLAN_UNKNOWN)
			first = refusal;
	}
	return first;
}

/* ---- Holds ---- */

/* A follower that does not answer may have switched. */
static bool may_have_switched(const struct fleet_view *v, const struct verdict_machine *m)
{
	enum verdict_state state = verdict_state(&v->question, m);

	if (state == VERDICT_OUT)
		return false;
	if (state == VERDICT_SILENT || m->status.current > v->state.record.sequence)
		return true;
	return addr_equal(&m->record.machine, &m->at) && m->status.is_ready;
}

/* A job that is retried late brings the former files too, and a running fix cannot be told from a
 * hold. So a hold takes back only as many machines as a hold would have switched. */
static bool takes_canaries_back(
	const struct fleet_view *v, const struct plan *plan, uint32_t stop_after)
{
	size_t switched = 0;

	if (plan->step != PLAN_STAGE_REVERT || channel_state_leaves_record(&v->state))
		return false;
	for (const struct verdict_machine *m = v->machines; m < v->machines + v->count; m++)
		switched += may_have_switched(v, m);
	return switched <= stop_after;
}

/* A rollback passes over machines that are gone, so a hold could not vouch for them. */
enum plan_refusal plan_check_hold(
	const struct fleet_view *v, const struct plan *plan, uint32_t stop_after)
{
	if (takes_canaries_back(v, plan, stop_after))
		return PLAN_ALLOWED;
	if (record_is_rollback(channel_state_goal(&v->state)))
		return PLAN_ENDS_ROLLBACK;
	return record_is_rollback(&plan->record) ? PLAN_HOLDS_REVERT : PLAN_ALLOWED;
}
