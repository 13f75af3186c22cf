/* SPDX-License-Identifier: BSD-2-Clause */
/* Positions: how often a machine may join, and which positions a machine serves. */
#include "share/line/rules.h"

#define JOINS_MAX 12 /* most joins without LINE_FILE_MIN bytes of progress */

/* ---- Joining ---- */

bool line_may_join(struct line_joins *j, uint64_t size)
{
	if (size >= j->size + LINE_FILE_MIN)
		*j = (struct line_joins){.size = size};
	return ++j->count <= JOINS_MAX;
}

bool line_is_same_place(const struct line_place *a, const struct line_place *b)
{
	return a->line == b->line && a->number == b->number && a->is_leaf == b->is_leaf;
}

void line_joined(struct line_joins *j, const struct line_place *was, const struct line_place *is)
{
	if (j->count > 0 && line_is_same_place(was, is) && is->seen > was->seen)
		j->count--;
}

/* ---- The upstream side: serving a request for bytes ---- */

bool line_is_behind(const struct line_place *a, const struct line_place *b)
{
	uint64_t group_a = a->group ? a->group : (uint64_t)a->number + 1;
	uint64_t group_b = b->group ? b->group : (uint64_t)b->number + 1;

	return group_a != group_b ? group_a > group_b : a->number > b->number;
}

static bool knows_of(const struct line_place *a, const struct line_place *b)
{
	return a->seen >= b->number || a->number >= b->number;
}

bool line_beats(const struct line_place *rival, const struct line_place *asker)
{
	if (asker->line == 0 || rival->line != asker->line || rival->is_leaf || rival->is_probe ||
		asker->is_probe)
		return false;
	if (asker->is_leaf)
		return true;
	return line_is_behind(rival, asker) ? knows_of(rival, asker) : !knows_of(asker, rival);
}

void line_turn_take(struct line_turn *t, const struct line_place *asker, uint64_t now_ms)
{
	if (asker->line != 0 && !asker->is_probe && !asker->is_leaf)
		*t = (struct line_turn){*asker, now_ms};
}

bool line_turn_is_elsewhere(const struct line_turn *t, uint64_t line, uint64_t now_ms)
{
	return t->place.line != line && now_ms < t->ms + LINE_TURN_MS;
}

/* A leaf gets the same ticket again, so it would use up its joins if that member has gone. But in a
 * release all requests may be short, so that it would never be displaced. */
bool line_turn_beats(
	const struct line_turn *t, const struct line_place *asker, bool is_release, uint64_t now_ms)
{
	return (is_release || !asker->is_leaf) && now_ms < t->ms + LINE_TURN_MS &&
	       line_beats(&t->place, asker);
}

enum line_answer line_admit(
	const struct line_status *self, const struct line_place *asker, bool is_beaten)
{
	bool is_member = self->role == LINE_MEMBER || self->role == LINE_FIRST;

	if (self->role == LINE_JOINING)
		return LINE_LATER;
	if (is_member && (asker->line != self->place.line || !line_is_behind(asker, &self->place)))
		return LINE_GONE;
	if (is_beaten)
		return LINE_PASSED;
	return self->total > 0 || self->role == LINE_WHOLE ? LINE_SERVE : LINE_LATER;
}
