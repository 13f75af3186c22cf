/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/steps/keep.h"

#include <stdlib.h>
#include <string.h>

#define LEFT   1        /* the worth of the release that the last rollback has left */
#define SPARED SIZE_MAX /* the worth of a release that may not go */

/* Returns w->count if the list has not worked. */
static size_t position_of(const struct keep_worked *w, uint64_t list)
{
	size_t at = 0;

	while (at < w->count && w->lists[at] != list)
		at++;
	return at;
}

bool keep_has_worked(const struct keep_worked *w, uint64_t list)
{
	return position_of(w, list) < w->count;
}

bool keep_has_ordinary_worked(const struct keep_worked *w, uint64_t list)
{
	return list == w->ordinary || keep_has_worked(w, list);
}

void keep_note_ordinary(struct keep_worked *w, uint64_t list)
{
	w->ordinary = keep_has_ordinary_worked(w, list) ? list : 0;
}

void keep_note_success(struct keep_worked *w, uint64_t list)
{
	size_t at = position_of(w, list);

	if (at < w->count) {
		w->left = at > 0 ? w->lists[0] : w->left;
		w->count -= at;
		memmove(w->lists, w->lists + at, w->count * sizeof(*w->lists));
		return;
	}
	w->left = 0;
	if (w->count < KEEP_WORKED_MAX)
		w->count++;
	memmove(w->lists + 1, w->lists, (w->count - 1) * sizeof(*w->lists));
	w->lists[0] = list;
}

/* Whether the release has worked just before the current one, or a rollback has left it. */
static bool is_previous(const struct keep_rules *rules, uint64_t list)
{
	const struct keep_worked *w = rules->worked;

	if (list == w->left)
		return true;
	return w->count > 1 && w->lists[0] == rules->current && w->lists[1] == list;
}

static size_t worth_of(const struct keep_rules *rules, uint64_t list)
{
	size_t at = position_of(rules->worked, list);

	if (list == rules->current || list == rules->arriving || list == rules->former)
		return SPARED;
	if (rules->spares_previous && is_previous(rules, list))
		return SPARED;
	if (at == rules->worked->count)
		return list == rules->worked->left ? LEFT : 0;
	if (at == 0)
		return SPARED;
	return LEFT + rules->worked->count - (list == rules->before ? 0 : at);
}

enum rank { RANK_FREE, RANK_PARTLY_HELD, RANK_MOSTLY_HELD, RANK_SPARED };

static enum rank rank_of(const struct keep_release *r)
{
	if (r->worth == SPARED)
		return RANK_SPARED;
	if (r->held == 0)
		return RANK_FREE;
	return keep_is_worth_deleting(r) ? RANK_PARTLY_HELD : RANK_MOSTLY_HELD;
}

static int by_worth(const void *a, const void *b)
{
	const struct keep_release *x = a, *y = b;

	if (rank_of(x) != rank_of(y))
		return rank_of(x) < rank_of(y) ? -1 : 1;
	if (x->worth != y->worth)
		return x->worth < y->worth ? -1 : 1;
	return (x->sequence > y->sequence) - (x->sequence < y->sequence);
}

size_t keep_sort(const struct keep_rules *rules, struct keep_release *releases, size_t count)
{
	size_t may_go = 0;

	for (size_t i = 0; i < count; i++) {
		releases[i].worth = worth_of(rules, releases[i].list);
		may_go += releases[i].worth != SPARED;
	}
	qsort(releases, count, sizeof(*releases), by_worth);
	return may_go;
}

static bool is_among(const struct keep_release *releases, size_t count, uint64_t list)
{
	for (size_t i = 0; i < count; i++)
		if (releases[i].list == list)
			return true;
	return false;
}

size_t keep_surplus(const struct keep_release *releases, size_t count, size_t may_go, size_t keep)
{
	size_t lists = 0;

	for (size_t i = count; i-- > 0;) {
		lists += !is_among(releases + i + 1, count - i - 1, releases[i].list);
		if (lists > keep && i < may_go)
			return i + 1;
	}
	return 0;
}

static bool fits(const struct keep_space *space, uint64_t free)
{
	return free >= space->reserve && free - space->reserve >= space->needed;
}

bool keep_make_room(const struct keep_space *space, const struct keep_release *releases,
	size_t may_go, size_t *to_delete)
{
	uint64_t free = space->free;

	for (*to_delete = 0; !fits(space, free); free += releases[(*to_delete)++].bytes)
		if (*to_delete == may_go) {
			*to_delete = 0;
			return false;
		}
	return true;
}

bool keep_is_worth_deleting(const struct keep_release *r)
{
	return r->bytes >= r->held;
}
