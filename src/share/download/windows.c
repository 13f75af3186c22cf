/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/windows.h"

#include <sys/param.h>

#include "share/progress/trace.h"
#include "sys/clock.h"

#define RESTRAINT 4 /* a refusal or a failure takes a lane away for so many windows */

static struct lane *lane_at(struct windows *w, size_t i)
{
	return &w->lanes[(w->front + i) % CHOICE_LANES];
}

struct choice_plan windows_plan(struct windows *w, uint64_t at)
{
	if (!w->choice)
		return (struct choice_plan){CHOICE_PLAIN, UINT64_MAX, CHOICE_FAILED};
	const struct choice_plan plan = choice_next(w->choice, &w->file, at);
	if (plan.kind != CHOICE_DELTA || w->old_size > 0)
		return plan;
	w->old_size = old_file_size(&w->old);
	w->file.has_old = w->old_size > 0;
	return choice_next(w->choice, &w->file, at);
}

/* ---- Starting ---- */

static bool start_lane(struct windows *w, struct lane *l, const struct choice_plan *plan,
	const struct peer_ask *ask)
{
	const struct choice_range window = {ask->first, ask->end};
	const struct coded_conf conf = {w->pool, &l->request, w->choice, &w->file,
		clock_monotonic_us(), choice_lanes(w->choice, &w->file) > 1, w->count > 0};

	w->file.asked = ask->end;
	*l = (struct lane){coded_new(&conf, ask), .reason = plan->reason};
	if (l->coded)
		coded_add(l->coded, ask->end - ask->first, false,
			plan->kind == CHOICE_DELTA ? &w->old : NULL,
			choice_old_range(w->choice, &w->file, window, w->old_size));
	return l->coded != NULL;
}

bool windows_add(struct windows *w, const struct choice_plan *plan, const struct peer_ask *rest)
{
	struct peer_ask ask = *rest;

	ask.end = MIN(ask.first + plan->bytes, w->file.size);
	if (!start_lane(w, lane_at(w, w->count), plan, &ask))
		return false;
	w->count++;
	return true;
}

void windows_ask_ahead(struct windows *w, struct peer_ask rest)
{
	if (w->is_closing ||
		w->count + howmany(w->restraint, RESTRAINT) >= choice_lanes(w->choice, &w->file))
		return;
	rest.first = coded_range_end(lane_at(w, w->count - 1)->coded);
	rest.continues = true;
	if (rest.first == 0)
		return;
	const struct choice_plan plan = windows_plan(w, rest.first);
	if (!choice_is_coded(&plan))
		return;
	trace_plan(&rest.to, &plan, rest.first, w->choice, &w->file);
	(void)windows_add(w, &plan, &rest);
}

static enum peer_take drop_bytes(void *, const void *, size_t)
{
	return PEER_TAKEN;
}

void windows_scout(struct windows *w, const struct choice_plan *plan, struct peer_ask rest)
{
	rest.end = MIN(rest.first + CHOICE_SCOUT, w->file.size);
	rest.take = drop_bytes;
	(void)start_lane(w, &w->scout, plan, &rest);
}

/* ---- Running ---- */

static void restrain(struct windows *w)
{
	w->restraint = MIN(w->restraint + RESTRAINT, RESTRAINT * CHOICE_LANES);
}

void windows_advance(struct windows *w)
{
	if (w->scout.coded)
		coded_advance(w->scout.coded);
	for (size_t i = 0; i < w->count; i++) {
		struct lane *l = lane_at(w, i);
		if (i == 0)
			coded_advance(l->coded);
		else
			coded_prepare(l->coded);
		if (coded_is_refused(l->coded) && !l->was_refused) {
			l->was_refused = true;
			restrain(w);
		}
	}
}

bool windows_are_busy(const struct windows *w)
{
	const struct lane *last = &w->lanes[(w->front + w->count - 1) % CHOICE_LANES];
	bool is_scanning = w->count > 0 && coded_range_end(last->coded) == 0;

	return is_scanning || coded_is_busy(windows_front(w)->coded) ||
	       coded_is_busy(w->scout.coded);
}

uint64_t windows_kept(const struct windows *w)
{
	uint64_t bytes = 0;

	for (size_t i = 1; i < w->count; i++)
		bytes += choice_file_bytes(
			w->choice, coded_kept(w->lanes[(w->front + i) % CHOICE_LANES].coded));
	return bytes;
}

/* ---- Ending ---- */

static void free_lane(struct lane *l)
{
	peer_request_fini(&l->request);
	coded_free(l->coded);
	l->coded = NULL;
}

enum choice_reason windows_end_front(struct windows *w)
{
	const struct lane *l = lane_at(w, 0);

	coded_end(l->coded, true);
	return l->reason != CHOICE_NO_REASON ? l->reason : coded_miss(l->coded);
}

bool windows_shift(struct windows *w, uint64_t size)
{
	bool is_complete = coded_range_end(lane_at(w, 0)->coded) == size;

	free_lane(lane_at(w, 0));
	w->front = (w->front + 1) % CHOICE_LANES;
	w->restraint -= w->restraint > 0;
	if (--w->count == 0 || !is_complete)
		return false;
	if (!coded_is_running(lane_at(w, 0)->coded))
		restrain(w);
	return coded_is_running(lane_at(w, 0)->coded);
}

bool windows_end_scout(struct windows *w)
{
	if (!w->scout.coded || coded_is_running(w->scout.coded))
		return false;
	bool has_paid = coded_end_scout(w->scout.coded);
	free_lane(&w->scout);
	return has_paid;
}

void windows_drop(struct windows *w)
{
	free_lane(&w->scout);
	while (w->count > 0)
		free_lane(lane_at(w, --w->count));
}
