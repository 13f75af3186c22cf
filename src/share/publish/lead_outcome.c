/* SPDX-License-Identifier: BSD-2-Clause */
/* Judges which machines are back after a revert, and in which state the publisher leaves the fleet.
 */
#include "share/publish/lead.h"

/* Whether the follower is away, and may have had a turn from another publisher. Its last number
 * does not help, because that may be of a release that an earlier job has aborted. */
static bool is_unaccounted(
	const struct lead *l, enum verdict_state state, const struct verdict_machine *m)
{
	bool is_away = state == VERDICT_SILENT || state == VERDICT_STOPPED;
	bool is_away_since_start = m->status.record_s < l->plan.record.time_s;

	return is_away && (l->has_successor || (l->has_predecessor && is_away_since_start));
}

/* The release may have killed a silent machine, so --ignore unreachable does not excuse it. */
bool lead_is_returning(
	const struct lead *l, const struct fleet_view *v, const struct verdict_machine *m)
{
	enum verdict_state state = batch_state(&v->question, m);

	if (state == VERDICT_COMPLETE || state == VERDICT_OUT)
		return false;
	if (is_unaccounted(l, state, m) || m->is_away)
		return true;
	/* A machine that has served is out of service while its command runs, for whatever cause.
	 */
	if (m->status.command == COMMAND_RUNNING && (m->status.worked != 0 || m->past.has_served))
		return true;
	return m->past.has_switched || batch_is_down(&v->state, m);
}

bool lead_awaits_recovery(
	const struct lead *l, const struct fleet_view *v, const struct verdict_machine *m)
{
	if (!record_is_release(v->question.goal, &l->own) ||
		verdict_state(&v->question, m) != VERDICT_AT_WORK || m->status.is_ready)
		return false;
	if (record_is_rollback(&l->own))
		return batch_is_down(&v->state, m) && m->turn != TURN_DEFERRED;
	return l->phase == LEAD_RETURNING && batch_may_recover(&v->state, m);
}

/* --abort has not seen the turns, so any machine that is not done may still run the release. */
static bool abort_has_left_machines(const struct lead *l, const struct fleet_view *v)
{
	for (const struct verdict_machine *m = v->machines; m < v->machines + v->count; m++) {
		enum verdict_state state = verdict_state(&v->question, m);
		if (l->plan.request.aborted != 0 && state != VERDICT_COMPLETE &&
			state != VERDICT_OUT)
			return true;
	}
	return false;
}

enum lead_outcome lead_outcome(const struct lead *l, const struct fleet_view *v)
{
	switch (l->end) {
	case LEAD_DONE: return OUTCOME_RELEASED;
	case LEAD_HELD: return OUTCOME_HELD;
	case LEAD_NOT_DONE:
		return abort_has_left_machines(l, v) ? OUTCOME_SPLIT : OUTCOME_INCOMPLETE;
	case LEAD_NOT_HELD: return OUTCOME_INCOMPLETE;
	case LEAD_REVERTED: break;
	default: return OUTCOME_SPLIT;
	}
	for (const struct verdict_machine *m = v->machines; m < v->machines + v->count; m++)
		if (lead_is_returning(l, v, m))
			return OUTCOME_SPLIT;
	return OUTCOME_REVERTED;
}

/* A follower that is ready for a held release may still fail to get an earlier one, which the held
 * one is to replace. But if its command fails, the machine is out of service. */
size_t lead_count_failing(const struct lead *l, const struct fleet_view *v)
{
	size_t count = 0;

	for (const struct verdict_machine *m = v->machines; m < v->machines + v->count; m++) {
		if (m->is_silent || verdict_state(&v->question, m) == VERDICT_OUT)
			continue;
		bool waits = l->end == LEAD_HELD && m->status.is_ready;
		count += waits ? m->command == COMMAND_FAILED : follower_is_failing(&m->status);
	}
	return count;
}

/* A follower that refuses the release has got its list. */
bool lead_has_reached_nobody(
	const struct lead *l, const struct fleet_view *v, const struct addr *own)
{
	bool is_awaited = false;

	for (const struct verdict_machine *m = v->machines; m < v->machines + v->count; m++) {
		enum verdict_state state = verdict_state(&v->question, m);
		if (addr_equal(&m->at, own))
			continue;
		if (m->past.has_switched || m->status.is_ready || m->status.has_failed_turn ||
			m->status.refuses || m->status.current == l->plan.record.sequence ||
			m->status.report.is_hindered)
			return false;
		is_awaited = is_awaited || state == VERDICT_AT_WORK || state == VERDICT_UNSERVED;
	}
	return is_awaited;
}

/* If the replaced release had replaced a rollback, machines may also stay on the release that the
 * fleet was leaving. */
bool lead_leaves_behind(const struct lead *l, const struct channel_state *s, uint32_t release)
{
	uint32_t last_good = channel_state_leaves_record(s) ? 0 : s->record.sequence;

	return release > last_good && release < l->own.sequence;
}
