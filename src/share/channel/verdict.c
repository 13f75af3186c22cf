/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/channel/verdict.h"

bool follower_has(const struct follower_status *f, const struct record *r)
{
	return f->report.state == REPORT_COMPLETE && f->sequence == r->sequence &&
	       record_has_list(r, f->list);
}

/* ---- One machine ---- */

void verdict_note_lookup(struct verdict_machine *m, bool is_named, uint32_t ttl_s)
{
	m->is_fresh = false;
	m->is_named = is_named;
	if (!is_named)
		return;
	m->is_follower = true;
	m->is_leaving = ttl_s <= RECORD_LEAVING_S;
}

void verdict_note_answer(struct verdict_machine *m, const struct follower_status *status)
{
	m->is_silent = false;
	m->has_answered = m->is_fresh = true;
	m->has_status = status != NULL;
	m->status = status ? *status : (struct follower_status){0};
	m->is_follower = m->is_named || (status && !status->is_once);
	if (!m->is_named)
		m->is_leaving = false;
}

static bool counts(const struct verdict_question *q, const struct verdict_machine *m)
{
	bool has_left = m->is_leaving && !m->is_named;
	bool has_begun = m->status.is_once && m->status.sequence == q->goal->sequence;

	if (m->is_ignored || (m->is_silent && (has_left || q->ignores_unreachable)))
		return false;
	return m->is_follower || has_begun;
}

enum verdict_state verdict_state(const struct verdict_question *q, const struct verdict_machine *m)
{
	const struct follower_status *s = &m->status;
	/* A machine that counts and is not set to follow has run --once, which leaves its result
	 * behind. Any other follower is meant to go on running. */
	bool has_result = !m->is_follower;

	if (!counts(q, m))
		return VERDICT_OUT;
	if (m->is_silent)
		return VERDICT_SILENT;
	if (follower_has(s, q->goal) && (has_result || !s->is_gone))
		return VERDICT_COMPLETE;
	if (m->at.port == 0)
		return VERDICT_UNSERVED;
	if (!m->has_status || (s->is_gone && !(has_result && s->report.state == REPORT_FAILED)))
		return VERDICT_STOPPED;
	bool has_begun = s->sequence == q->goal->sequence && record_has_list(q->goal, s->list);
	return has_begun ? VERDICT_AT_WORK : VERDICT_NOT_BEGUN;
}

/* ---- The fleet ---- */

bool verdict_trusts_directory(const struct verdict_question *q)
{
	bool has_restarted = q->channel_age_s > (uint64_t)q->uptime_s + VERDICT_SLACK_S;

	return q->has_lookup && (!has_restarted || q->uptime_s >= VERDICT_DOUBT_S);
}

enum verdict verdict_judge(
	const struct verdict_question *q, const struct verdict_machine *machines, size_t count)
{
	size_t complete = 0, unconfirmed = 0;

	for (const struct verdict_machine *m = machines; m < machines + count; m++) {
		enum verdict_state state = verdict_state(q, m);
		if (state == VERDICT_OUT)
			continue;
		if (state != VERDICT_COMPLETE)
			return VERDICT_OPEN;
		complete++;
		unconfirmed += m->is_follower && !m->is_fresh;
	}
	if (complete == 0 || complete < q->expected)
		return VERDICT_TOO_FEW;
	if (!verdict_trusts_directory(q))
		return VERDICT_IN_DOUBT;
	return unconfirmed > 0 ? VERDICT_UNCONFIRMED : VERDICT_DONE;
}

struct verdict_past verdict_look_back(
	const struct record *r, const struct verdict_machine *machines, size_t count)
{
	size_t older = 0, switched = 0, worked = 0;

	for (const struct verdict_machine *m = machines; m < machines + count; m++) {
		const struct follower_status *s = &m->status;
		worked += s->worked == r->sequence || follower_has(s, r);
		switched += s->current == r->sequence;
		older += !s->is_gone && s->current != 0;
	}
	bool has_not_worked = worked == 0 && switched + older > 0;
	return (struct verdict_past){has_not_worked && switched == 0, has_not_worked};
}
