/* SPDX-License-Identifier: BSD-2-Clause */
/* Judges what a job does about the release of another one. It goes by the letters of the lists and
 * by the machines, and not by the numbers on which the publisher decides. */
#include "sim.h"

/* Whether only records with the named list, and then with the former one, have followed the named
 * release. *is_reverted says whether there were any of the second kind. */
static bool is_unreplaced(const struct world *w, const struct record *named, bool *is_reverted)
{
	*is_reverted = false;
	for (size_t i = w->history.count; i-- > 0;) {
		const struct record *r = &w->history.records[i];
		if (r->sequence <= named->sequence ||
			(!*is_reverted && r->list[0] == named->list[0]))
			continue;
		if (r->list[0] != named->previous[0] || record_is_rollback(named))
			return false;
		*is_reverted = true;
	}
	return true;
}

static void judge_named(struct world *w, const struct job *j, const struct record *first)
{
	const struct record *own = history_find(&w->history, j->named.sequence);
	bool is_reverted;

	/* UNKNOWABLE: which release is meant, if two jobs have signed its number at one moment. */
	if (!own || own->list[0] != j->named.list[0])
		return;
	bool is_newest = is_unreplaced(w, &j->named, &is_reverted) && !is_reverted;
	bool has_heard_all = record_is_release(w->history.records, channel_state_goal(&j->heard));
	bool is_due = is_newest;
	if (j->kind == ABORTS)
		is_due = is_unreplaced(w, &j->named, &is_reverted) && own->is_staged &&
		         !record_is_rollback(own);
	oracle_expect(w, !first || is_due, "a saved command acts on another release");
	if (has_heard_all && !j->was_refused)
		oracle_expect(w, first || !is_due, "a saved command is refused without need");
	if (first)
		oracle_expect(w,
			first->list[0] ==
				(j->kind == ABORTS ? j->named.previous[0] : j->named.list[0]),
			"a saved command leads to other files");
}

/* Counts the machines that have told the job of a staged release. */
static size_t count_ahead(const struct world *w, const struct job *j)
{
	size_t count = 0;

	for (size_t i = 0; i < w->count; i++)
		count += j->heard_current[i] > j->heard.record.sequence &&
		         w->machines[i].power == UP;
	return count;
}

static void judge_hold(struct world *w, const struct job *j, const struct record *first)
{
	const struct channel_state *s = &j->heard;
	const struct job *hold = w->jobs;

	if (!channel_state_is_staged(s))
		return;
	bool leads_back = j->list == s->record.list[0];
	if (first && record_is_rollback(&s->staged))
		oracle_expect(
			w, j->list == s->staged.list[0] && leads_back, "a hold ends a rollback");
	if (first && leads_back)
		oracle_expect(w,
			count_ahead(w, j) <= w->stop_after && !channel_state_leaves_record(s),
			"a retried job reverts more than a hold");
	bool is_held = hold->has_concluded && hold->screen.end == LEAD_HELD &&
	               record_is_release(&s->staged, &hold->last) && j == hold + 1;
	if (is_held && leads_back && w->fault_count == 0)
		oracle_expect(w, first != NULL, "a reverted commit leaves the canary");
}

void oracle_job_plans(struct world *w, const struct job *j, const struct record *first)
{
	if (j->kind != PUBLISHES)
		judge_named(w, j, first);
	if (j->stops && (first || j->was_refused))
		judge_hold(w, j, first);
}

/* One machine at most is gone, so a rollback that has had its time must have cured all others. */
void oracle_jobs_end(struct world *w)
{
	const struct job *last = NULL;

	for (const struct job *j = w->jobs; w->has_other_jobs && j < w->jobs + w->job_count; j++)
		if (j->last.sequence != 0)
			last = j;
	if (!last || !last->has_concluded || !record_is_rollback(&last->first))
		return;
	if (last->screen.end == LEAD_OVERTAKEN)
		return;
	bool is_whole = true;
	for (const struct machine *m = w->machines; m < w->machines + w->count; m++) {
		/* UNKNOWABLE: whether these files have crashed it. */
		if (m->power == CRASHED && m->left_in_turn == last->list)
			return;
		is_whole = is_whole && (m->power == UP || (m->has_left_well && !m->left_in_turn &&
								  w->expected == 0));
	}
	for (const struct machine *m = w->machines; m < w->machines + w->count; m++)
		oracle_expect(w, m->power != UP || letter_of(m->current) == last->list,
			"the rollback does not cure a live machine");
	if (is_whole)
		oracle_expect(
			w, last->screen.end == LEAD_DONE, "a rollback does not end with status 0");
}
