/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/publish/plan.h"

#include "share/publish/batch.h"

#define LIST_LEN sizeof(((struct record *)NULL)->list)

/* A staged release is reverted, unless it is this very rollback in batches, which then goes on. */
const uint8_t *plan_rollback_list(const struct channel_state *s, bool in_batches)
{
	if (!channel_state_is_staged(s))
		return s->record.previous;
	if (in_batches && record_has_list(&s->staged, s->record.previous))
		return s->record.previous;
	return s->staged.previous;
}

struct record plan_stage(const struct channel_state *s, const struct record *release,
	const struct record *former, const struct ip *id, uint64_t now_s)
{
	struct record r = {release->sequence, now_s, .is_staged = true, .machine.ip = *id};

	if (r.time_s <= s->staged.time_s)
		r.time_s = s->staged.time_s + 1;
	memcpy(r.list, release->list, LIST_LEN);
	memcpy(r.previous, former->list, LIST_LEN);
	return r;
}

struct record plan_revert(
	const struct channel_state *s, const struct record *former, uint64_t now_s)
{
	struct record r = {channel_state_goal(s)->sequence + 1, .time_s = now_s};

	memcpy(r.list, former->list, LIST_LEN);
	memcpy(r.previous, former->previous, LIST_LEN);
	return r;
}

/* A later rollback leads to the last release that has worked somewhere. A new machine may take that
 * one meanwhile, unless this release is a rollback from it. */
static struct channel_state plan_ordinary(
	const struct fleet_view *v, const struct plan_request *r, uint32_t sequence, uint64_t now_s)
{
	const struct channel_state *last = &v->state;
	bool passes_over = record_has_list(&last->record, r->list) ||
	                   verdict_has_never_worked(v, &last->record);
	struct channel_state next = {.record = {sequence, .time_s = now_s}};

	memcpy(next.record.list, r->list, LIST_LEN);
	memcpy(next.record.previous, passes_over ? last->record.previous : last->record.list,
		LIST_LEN);
	if (!r->is_rollback)
		next.before = passes_over ? last->before : last->record;
	return next;
}

/* The revert leads beyond the ordinary record if that has failed after the last batch. */
static struct record find_former(const struct channel_state *s, const uint8_t list[static 32])
{
	struct record former = {0};

	if (record_has_list(&s->record, list))
		return s->record;
	if (record_has_list(&s->before, list))
		return s->before;
	memcpy(former.list, list, LIST_LEN);
	return former;
}

static bool leads_back(const struct channel_state *s, const struct plan_request *r)
{
	if (!channel_state_is_staged(s))
		return false;
	if (record_is_rollback(&s->staged) && record_has_list(&s->staged, r->list))
		return true;
	return r->in_batches && record_has_list(&s->record, r->list);
}

/* A machine takes no second turn for one number. So a staged release that has failed, and has no
 * revert, is tried again under the next number. */
static bool is_dead_end(const struct fleet_view *v)
{
	const struct record *staged = &v->state.staged;

	if (v->state.record.sequence != 0 && !record_is_rollback(staged))
		return false;
	for (size_t i = 0; i < v->count; i++)
		if (batch_has_failed(&v->machines[i], staged))
			return true;
	return false;
}

/* Only a higher number settles a tie for a machine of dht 0.5.0. */
static bool needs_number(const struct fleet_view *v, const struct plan_request *r)
{
	const struct record *goal = channel_state_goal(&v->state);

	if (!record_has_list(goal, r->list) || v->has_tie)
		return true;
	return r->in_batches ? is_dead_end(v) : record_is_rollback(goal);
}

static enum plan_step choose_step(
	const struct channel_state *s, const struct plan_request *r, bool is_new)
{
	if (r->in_batches && leads_back(s, r))
		return PLAN_STAGE_REVERT;
	if (r->in_batches && !record_has_list(&s->record, r->list))
		return PLAN_STAGE;
	return is_new || channel_state_is_staged(s) ? PLAN_RELEASE : PLAN_NOTHING;
}

struct plan plan_release(const struct fleet_view *v, const struct plan_request *r, uint64_t now_s)
{
	const struct channel_state *s = &v->state;
	struct plan p = {.is_new = needs_number(v, r), .former = s->record};
	uint32_t sequence = channel_state_goal(s)->sequence;

	if (p.is_new)
		sequence++;
	p.step = choose_step(s, r, p.is_new);
	p.release = plan_ordinary(v, r, sequence, now_s);
	if (leads_back(s, r)) {
		p.former = find_former(s, r->list);
		p.release.before = (struct record){0};
		memcpy(p.release.record.previous, p.former.previous, LIST_LEN);
	}
	switch (p.step) {
	case PLAN_NOTHING: p.record = s->record; break;
	case PLAN_RELEASE: p.record = p.release.record; break;
	default: p.record = plan_stage(s, &p.release.record, &p.former, &r->id, now_s);
	}
	return p;
}
