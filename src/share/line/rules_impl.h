/* SPDX-License-Identifier: BSD-2-Clause */
/* rules_impl: what rules.c and rules_speed.c share. */
#ifndef DHT_SHARE_LINE_RULES_IMPL_H
#define DHT_SHARE_LINE_RULES_IMPL_H

#include "share/line/rules.h"

static inline uint64_t beyond(uint64_t a, uint64_t b)
{
	return a > b ? a - b : 0;
}

static inline uint64_t per_second(uint64_t from, uint64_t to, uint64_t ms)
{
	return beyond(to, from) * 1000 / ms;
}

static inline struct line_sample sample_at(const struct line_watch *w, uint64_t ms)
{
	return (struct line_sample){
		ms, w->size, w->source.size, w->transferred, w->source.transferred, w->prepared_ms};
}

bool line_is_far(const struct line_watch *w); /* whether its source is in another zone */
bool line_follows_head(const struct line_watch *w);

/* Leaves the ticket's machine `at` out of later tickets for this position. */
void line_skip(struct line_watch *w, size_t at);

/* Begins to watch the ticket's machine `at`, or the next one that this machine has not skipped. */
void line_turn_to(struct line_watch *w, size_t at, uint64_t now_ms);

enum line_verdict line_overtake(struct line_watch *w, const char *why);

/* Ends a probe that has found no faster source. */
void line_return_from_probe(struct line_watch *w);

/* Judges the source's speed, if the current measurement is long enough. */
enum line_verdict line_compare_speeds(struct line_watch *w);

#endif
