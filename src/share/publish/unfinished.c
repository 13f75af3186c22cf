/* SPDX-License-Identifier: BSD-2-Clause */
/* --continue, --abort and --stop-after beside another job's release: asks plan.h, and explains a
 * refusal. */
#include "base/exitcode.h"
#include "share/channel/history_fetch.h"
#include "share/publish/publication.h"

static int refuse_replaced(struct publication *p, const struct record *newest)
{
	return fault_set(p->fault, EXIT_NOT_FOUND, "noRelease",
		"dht releases lists what has happened",
		"nothing is changed, because release %s has been replaced: the newest is release "
		"%u%s%s",
		p->named, newest->sequence, newest->label.text[0] ? ", " : "", newest->label.text);
}

static int refuse_finished(struct publication *p)
{
	uint32_t before = p->fleet.view.state.before.sequence;

	fault_set(p->fault, EXIT_NOT_FOUND, "noRelease",
		"to go back, use --rollback --to N, with N from dht releases",
		"nothing is changed, because release %s is finished", p->named);
	if (before != 0)
		advice_hint(p->fault, &p->advice, "to go back", "--rollback --to", before);
	return p->fault->status;
}

static int refuse_to_end_rollback(struct publication *p)
{
	uint32_t sequence = p->fleet.view.state.staged.sequence;

	fault_set(p->fault, EXIT_USAGE, "usage", NULL,
		"nothing is changed, because release %u is an unfinished rollback, which %s",
		sequence,
		p->name.aborts ? "cannot be aborted"
			       : "only a release without --stop-after may replace");
	advice_hint(p->fault, &p->advice, "to finish the rollback", "--continue", sequence);
	return p->fault->status;
}

static int refuse_to_hold_revert(struct publication *p)
{
	uint32_t sequence = p->fleet.view.state.staged.sequence;

	fault_set(p->fault, EXIT_USAGE, "usage", NULL,
		"nothing is changed, because these files would abort the unfinished release %u, "
		"and a hold takes back only the canaries of a hold",
		sequence);
	advice_hint(p->fault, &p->advice, "to abort it", "--abort", sequence);
	return p->fault->status;
}

static int refuse_without_former(struct publication *p)
{
	const struct way back = way_out_of_fleet(&p->fleet.view, &p->history).back;

	fault_set(p->fault, EXIT_NOT_FOUND, "noRelease",
		"publish a corrected release, or use --rollback --to N, with N from dht releases",
		"nothing is changed, because the release before %s has never worked, or there is "
		"none",
		p->named);
	if (back.kind == WAY_UNDO && back.sequence != 0)
		advice_hint(p->fault, &p->advice, "to roll back further", "--rollback --to",
			back.sequence);
	return p->fault->status;
}

static int explain(struct publication *p, enum plan_refusal refusal, const struct record *newest)
{
	switch (refusal) {
	case PLAN_ALLOWED: return 0;
	case PLAN_REPLACED: return refuse_replaced(p, newest);
	case PLAN_FINISHED: return refuse_finished(p);
	case PLAN_ENDS_ROLLBACK: return refuse_to_end_rollback(p);
	case PLAN_HOLDS_REVERT: return refuse_to_hold_revert(p);
	case PLAN_NO_FORMER: return refuse_without_former(p);
	default:
		return fault_set(p->fault, EXIT_NOT_FOUND, "noRelease", "dht releases lists them",
			"nothing is changed, because no machine knows a release %s of %s", p->named,
			p->channel.text);
	}
}

/* The usual case needs no history. Asking for it would give another job time to come between. */
int publication_choose_named(struct publication *p)
{
	struct history_fetch fetch = {&p->channel, .near = &p->near};
	const struct fleet_view *v = &p->fleet.view;

	history_add_state(&fetch.history, &v->state);
	enum plan_refusal refusal = plan_find_named(v, &fetch.history, &p->name, &p->request);
	if (refusal != PLAN_ALLOWED) {
		(void)history_fetch_from(&fetch, p->session->dht, v);
		refusal = plan_find_named(v, &fetch.history, &p->name, &p->request);
	}
	if (refusal == PLAN_UNKNOWN && fetch.history.count > 0 && !fetch.was_answered)
		return fault_set(p->fault, EXIT_NO_ANSWER, "noAnswer", "try again",
			"nothing is changed, because no machine has sent the channel's history");
	p->list.len = sizeof(p->request.list);
	memcpy(p->list.bytes, p->request.list, sizeof(p->request.list));
	return explain(p, refusal, fetch.history.records);
}

int publication_check_hold(struct publication *p, const struct plan *plan)
{
	const struct fleet_view *v = &p->fleet.view;

	if (!p->given->stop_after)
		return 0;
	return explain(p, plan_check_hold(v, plan, p->lead.batch.stop_after), v->question.goal);
}
