/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/windows.h"

#include <sys/param.h>

#include "sys/clock.h"

/* Whether ranges may do better than this plan. They get another chance in each long rest. */
static bool prefers_ranges(const struct windows *w, const struct choice_plan *plan,
	const struct width *width, uint64_t at)
{
	bool is_long_rest = plan->kind == CHOICE_PLAIN && plan->bytes >= CODING_WINDOW;

	if (w->file.is_list || plan->bytes == UINT64_MAX)
		return false;
	return width_may_help(width, w->file.size - MIN(w->file.size, at)) &&
	       (!width->is_single || is_long_rest);
}

static struct choice_plan plan_request(struct windows *w, const struct width *width, uint64_t at)
{
	static const struct choice_plan all_plain = {CHOICE_PLAIN, UINT64_MAX};

	if (w->choice && w->wide.is_on)
		choice_plain(
			w->choice, at - w->wide.first, 0, clock_monotonic_us() - w->wide.begun_us);
	w->wide.is_on = false;
	if (!w->choice)
		return all_plain;
	const struct choice_plan plan = choice_next(w->choice, &w->file, at);
	if (prefers_ranges(w, &plan, width, at)) {
		uint64_t rest = plan.kind == CHOICE_PLAIN ? plan.bytes : 0;
		w->wide = (struct wide_request){true, at, at + rest, clock_monotonic_us()};
		return all_plain;
	}
	if (plan.kind == CHOICE_DELTA && w->old_size == 0) {
		w->old_size = old_file_size(&w->old);
		w->file.has_old = w->old_size > 0;
		return choice_next(w->choice, &w->file, at);
	}
	return plan;
}

void windows_start(struct windows *w, struct peer_request *r, struct peer_pool *pool,
	struct peer_ask *ask, const struct width *width)
{
	const struct coded_conf conf = {pool, r, w->choice, &w->file, clock_monotonic_us()};
	const struct choice_plan plan = plan_request(w, width, ask->first);
	uint64_t size = w->file.size != 0 ? w->file.size : UINT64_MAX;
	uint64_t left = size - MIN(size, ask->first);
	const struct choice_range window = {ask->first, ask->first + MIN(plan.bytes, left)};

	windows_fini(w);
	w->is_bounded = plan.bytes < left || choice_is_coded(&plan);
	if (w->is_bounded)
		ask->end = window.end;
	if (choice_is_coded(&plan) && (w->coded = coded_new(&conf, ask)))
		coded_add(w->coded, window.end - window.first, false,
			plan.kind == CHOICE_DELTA ? &w->old : NULL,
			choice_old_range(&w->file, window, w->old_size));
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
