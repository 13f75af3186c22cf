/* SPDX-License-Identifier: BSD-2-Clause */
/* What the files of steps.h share. */
#ifndef DHT_SHARE_STEPS_STEPS_IMPL_H
#define DHT_SHARE_STEPS_STEPS_IMPL_H

#include "share/steps/steps.h"

#define STEPS_NEVER UINT64_MAX

/* The arguments of steps_next(). */
struct steps_call {
	struct steps *steps;
	struct steps_view *view;
	const struct steps_event *event;
	uint64_t now_ms;
};

static inline uint64_t steps_least(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* Call it when something has changed that decides which releases stay (keep.h): the goal, the
 * target, the current release, or what has worked. */
static inline void steps_want_cleaning(struct steps *s)
{
	s->is_clean = s->has_tried_deletion = false;
}

/* ---- steps.c ---- */

void steps_note(const struct steps_call *at, enum course_event event);
bool steps_may_try(const struct steps_call *at, const struct steps_attempt *a);
void steps_end_attempt(const struct steps_call *at, struct steps_attempt *a, bool has_failed);

/* ---- steps_target.c ---- */

bool steps_is_ready(const struct steps *s, const struct record *r);

/* Whether the target is complete, but the switch waits for other machines to send the history or a
 * newer record. */
bool steps_awaits_records(const struct steps *s, const struct steps_view *v);

enum steps_action steps_choose_target(const struct steps_call *at);
enum steps_action steps_decide_stall(const struct steps_call *at);
enum steps_action steps_end_fetch(const struct steps_call *at);
void steps_want_history(struct steps *s);

/* ---- steps_command.c ---- */

enum steps_action steps_decide_command(const struct steps_call *at);
enum steps_action steps_end_command(const struct steps_call *at);

#endif
