/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/channel/channel_state.h"

#include <stdcountof.h>

static bool is_same(const struct record *a, const struct record *b)
{
	return record_equal(a, b) && strcmp(a->label.text, b->label.text) == 0;
}

bool channel_state_equal(const struct channel_state *a, const struct channel_state *b)
{
	return is_same(&a->record, &b->record) && is_same(&a->before, &b->before) &&
	       is_same(&a->staged, &b->staged);
}

/* `before` is not signed for this use, so anybody can offer any old record. A rollback leads to a
 * list that the release which it leaves has as its previous one. */
static bool may_stand_in(const struct record *before, const struct record *r)
{
	bool is_rollback = record_has_list(r, before->previous) || record_has_list(r, r->previous);

	return before->sequence < r->sequence && record_has_list(before, r->previous) &&
	       !is_rollback && !grant_has_ended(&before->grant, r->sequence);
}

static bool is_one_rollout(const struct record *a, const struct record *b)
{
	return record_is_release(a, b) && a->time_s == b->time_s;
}

/* Two staged records of one second differ in their lists. Their hashes would also depend on the
 * machine. */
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

/* The record that promotes a rollback has the staged record's own number. So has a revert, if two
 * publishers have chosen that number at once. */
static bool has_just_ended(const struct channel_state *s)
{
	if (grant_has_ended(&s->staged.grant, s->record.sequence))
		return false;
	if (s->record.sequence == s->staged.sequence)
		return record_has_list(&s->record, s->staged.previous);
	return s->record.sequence == s->staged.sequence + 1;
}

/* A label outlasts the record on which it came: a newer record of the same release, such as the one
 * that promotes a staged release, may arrive without it. */
static void take_labels(struct channel_state *own, const struct channel_state *other)
{
	struct record *const records[] = {&own->record, &own->before, &own->staged};

	for (size_t i = 0; i < countof(records); i++) {
		label_take(records[i], &other->record);
		label_take(records[i], &other->before);
		label_take(records[i], &other->staged);
	}
}

bool channel_state_merge(
	struct channel_state *own, const struct channel_state *other, const struct addr *self)
{
	const struct channel_state old = *own;

	record_take(&own->record, &other->record);
	if (!may_stand_in(&own->before, &own->record))
		own->before = (struct record){};
	if (may_stand_in(&other->before, &own->record))
		record_take(&own->before, &other->before);
	if (wins(&other->staged, &own->staged, self))
		own->staged = other->staged;
	if (!channel_state_is_staged(own) && !has_just_ended(own))
		own->staged = (struct record){};
	take_labels(own, &old);
	take_labels(own, other);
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
	/* It has had its turn in this rollout, or in one that this rollout has replaced. */
	bool is_ahead = current.sequence > n->record.sequence &&
	                current.sequence <= n->staged.sequence;
	bool keeps_list = n->staged.sequence != 0 || record_opens_term(&n->record);
	bool is_untouched = keeps_list && current.has_own_list;

	if (channel_state_has_turn(n, self))
		return &n->staged;
	return is_ahead || is_untouched || n->record.sequence == 0 ? NULL : &n->record;
}
