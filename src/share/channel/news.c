/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/channel/news.h"

bool news_equal(const struct news *a, const struct news *b)
{
	return record_equal(&a->record, &b->record) && record_equal(&a->before, &b->before) &&
	       record_equal(&a->trial, &b->trial);
}

/* `before` is not signed for this use, so anybody can offer any old record. A rollback leads to a
 * list that the release which it leaves has as its previous one. */
static bool may_stand_in(const struct record *before, const struct record *r)
{
	bool is_rollback = record_has_list(r, before->previous) || record_has_list(r, r->previous);

	return before->sequence < r->sequence && record_has_list(before, r->previous) &&
	       !is_rollback;
}

static bool is_one_trial(const struct record *a, const struct record *b)
{
	return a->sequence == b->sequence && a->time_s == b->time_s && record_has_list(a, b->list);
}

/* Two trials of one second differ in their lists. Their hashes would also depend on the machine. */
static bool wins(const struct record *trial, const struct record *own, const struct addr *self)
{
	if (is_one_trial(trial, own))
		return self && addr_equal(&trial->machine, self);
	if (trial->sequence != own->sequence)
		return trial->sequence > own->sequence;
	if (trial->time_s != own->time_s)
		return trial->time_s > own->time_s;
	return memcmp(trial->list, own->list, sizeof(own->list)) > 0;
}

bool news_take(struct news *own, const struct news *other, const struct addr *self)
{
	const struct news old = *own;

	record_take(&own->record, &other->record);
	if (!may_stand_in(&own->before, &own->record))
		own->before = (struct record){0};
	if (may_stand_in(&other->before, &own->record))
		record_take(&own->before, &other->before);
	if (wins(&other->trial, &own->trial, self))
		own->trial = other->trial;
	bool is_given_up = own->trial.sequence + 1 == own->record.sequence;
	if (!news_is_open(own) && !is_given_up)
		own->trial = (struct record){0};
	return !news_equal(own, &old);
}

bool news_admits(const struct news *n, const struct addr *machine)
{
	return news_is_open(n) && machine->port != 0 && addr_equal(&n->trial.machine, machine);
}

const struct record *news_to_run(
	const struct news *n, const struct addr *self, struct news_current current)
{
	/* It has had its turn in this trial, or in one that this trial has replaced. */
	bool is_ahead = current.sequence > n->record.sequence &&
	                current.sequence <= n->trial.sequence;
	bool is_untouched = n->trial.sequence != 0 && current.has_own_list;

	if (news_admits(n, self))
		return &n->trial;
	return is_ahead || is_untouched || n->record.sequence == 0 ? NULL : &n->record;
}
