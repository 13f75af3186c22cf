/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/windows.h"

#include <sys/param.h>

/* Returns a plain plan for all the rest, if ranges may do better than this plan. */
static struct choice_plan leave_to_ranges(
	struct windows *w, struct choice_plan plan, const struct width *width, uint64_t at)
{
	bool is_long_rest = plan.kind == CHOICE_PLAIN && plan.bytes >= CHOICE_TRIAL;

	if (w->file.is_list || !width_may_help(width, w->file.size - MIN(w->file.size, at)))
		return plan;
	if (width->is_single && !is_long_rest)
		return plan;
	w->awaits_width = !is_long_rest;
	return (struct choice_plan){CHOICE_PLAIN, UINT64_MAX};
}

static void add_window(struct windows *w, struct choice_range window, bool has_names)
{
	uint64_t old_size = has_names ? old_file_size(&w->old) : 0;

	coded_add(w->coded, window.end - window.first, false, has_names ? &w->old : NULL,
		choice_old_range(&w->file, window, old_size));
}

void windows_start(struct windows *w, struct peer_request *r, struct peer_pool *pool,
	struct peer_ask *ask, const struct width *width)
{
	struct choice_plan plan = {CHOICE_PLAIN, UINT64_MAX};
	uint64_t at = ask->first, size = w->file.size != 0 ? w->file.size : UINT64_MAX;
	uint64_t left = size - MIN(size, at);

	windows_fini(w);
	w->awaits_width = false;
	if (w->choice)
		plan = leave_to_ranges(w, choice_next(w->choice, &w->file, at), width, at);
	w->is_bounded = plan.bytes < left || choice_is_coded(&plan);
	ask->end = w->is_bounded ? at + MIN(plan.bytes, left) : 0;
	if (choice_is_coded(&plan))
		w->coded = coded_new(&(struct coded_conf){pool, r, w->choice, &w->file}, ask);
	if (w->coded)
		add_window(w, (struct choice_range){at, ask->end}, plan.kind == CHOICE_DELTA);
	else
		peer_request_start(r, pool, ask);
}

bool windows_end(struct windows *w, const struct peer_request *r, uint64_t size)
{
	if (w->coded) {
		coded_end(w->coded, true);
		return size < w->file.size && !coded_has_stalled(w->coded);
	}
	if (!w->choice || !r->is_accepted || r->result != CURLE_OK)
		return false;
	coded_note_plain(w->choice, r);
	w->file.size = r->total;
	return w->is_bounded && size == r->ask.end && size < r->total;
}

void windows_fini(struct windows *w)
{
	coded_free(w->coded);
	w->coded = NULL;
}
