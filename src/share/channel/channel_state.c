/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/channel/channel_state.h"

bool channel_state_equal(const struct channel_state *a, const struct channel_state *b)
{
	return record_equal(&a->record, &b->record) && record_equal(&a->before, &b->before) &&
	       record_equal(&a->staged, &b->staged);
}

/* `before` is not signed for this use, so anybody can offer any old record. A rollback leads to a
 * list that the release which it leaves has as its previous one. */
static bool may_stand_in(const struct record *before, const struct record *r)
{
	bool is_rollback = record_has_list(r, before->previous) || record_has_list(r, r->previous);

	return before->sequence < r->sequence && record_has_list(before, r->previous) &&
	       !is_rollback;
}

static bool is_one_rollout(const struct record *a, const struct record *b)
{
	return a->sequence == b->sequence && a->time_s == b->time_s && record_has_list(a, b->list);
}

/* Two trials of one second differ in their lists. Their hashes would also depend on the machine. */
static bool wins(const struct record *staged, const struct record *own, const struct addr *self)
{
	if (is_one_rollout(staged, own))
		return self && addr_equal(&staged->machine, self);
	if (staged->sequence != own->sequence)
		return staged->sequence > own->sequence;
	if (staged->time_s != own->time_s)
		return staged->time_s > own->time_s;
	return memcmp(staged->list, own->list, sizeof(own->list)) > 0;
}

bool channel_state_merge(
	struct channel_state *own, const struct channel_state *other, const struct addr *self)
{
	const struct channel_state old = *own;

	record_take(&own->record, &other->record);
	if (!may_stand_in(&own->before, &own->record))
		own->before = (struct record){0};
	if (may_stand_in(&other->before, &own->record))
		record_take(&own->before, &other->before);
	if (wins(&other->staged, &own->staged, self))
		own->staged = other->staged;
	bool is_given_up = own->staged.sequence + 1 == own->record.sequence;
	if (!channel_state_is_staged(own) && !is_given_up)
		own->staged = (struct record){0};
	return !channel_state_equal(own, &old);
}

bool channel_state_has_turn(const struct channel_state *n, const struct addr *machine)
{
	return channel_state_is_staged(n) && machine->port != 0 &&
	       addr_equal(&n->staged.machine, machine);
}

const struct record *channel_state_to_run(
	const struct channel_state *n, const struct addr *self, struct channel_current current)
{
	/* It has had its turn in this trial, or in one that this trial has replaced. */
	bool is_ahead = current.sequence > n->record.sequence &&
	                current.sequence <= n->staged.sequence;
	bool is_untouched = n->staged.sequence != 0 && current.has_own_list;

	if (channel_state_has_turn(n, self))
		return &n->staged;
	return is_ahead || is_untouched || n->record.sequence == 0 ? NULL : &n->record;
}
