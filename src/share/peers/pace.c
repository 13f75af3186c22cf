/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/pace.h"

#include <sys/param.h>

#define COST_SHARE   10 /* tests may cost 1/COST_SHARE of the remaining time */
#define DRAIN_MAX_MS 10000
/* Assume that a provider whose speed is unknown is this many times faster than the current one. */
#define HOPE 2

void pace_note(struct pace *p, uint64_t bytes, uint64_t took_ms, uint64_t now_ms)
{
	p->rate = bytes * 1000 / (took_ms ? took_ms : 1);
	p->until_ms = now_ms + PACE_MEMORY_MS;
}

bool pace_is_known(const struct pace *p, uint64_t now_ms)
{
	return now_ms < p->until_ms;
}

static uint64_t ms_for(uint64_t bytes, uint64_t rate)
{
	return bytes / (rate / 1000 + 1);
}

static uint64_t start_ms(const struct pace *p)
{
	return PACE_START_TRIPS * (uint64_t)p->trip_ms;
}

size_t pace_choose(const struct pace *current, const struct pace *others, size_t count,
	uint64_t left, uint32_t worth_ms, uint64_t now_ms)
{
	uint64_t best_rate = current->rate, tried = 1;
	size_t best = count;

	for (size_t i = count; i-- > 0;) {
		if (!pace_is_known(&others[i], now_ms))
			continue;
		tried++;
		if (others[i].rate > best_rate) {
			best_rate = others[i].rate;
			best = i;
		}
	}
	for (size_t i = 0; i < count; i++)
		if (!pace_is_known(&others[i], now_ms) &&
			ms_for(left, best_rate) >
				tried * (worth_ms + COST_SHARE * start_ms(&others[i])))
			return i;
	if (2 * best_rate <= 3 * current->rate)
		return count;
	return ms_for(left, current->rate) >= ms_for(left, best_rate) + start_ms(&others[best])
	               ? best
	               : count;
}

uint64_t pace_drain_ms(const struct pace *current, const struct pace *next, uint64_t asked,
	uint64_t missing, uint64_t now_ms)
{
	uint64_t elsewhere_ms = ms_for(
		asked, pace_is_known(next, now_ms) ? next->rate : HOPE * current->rate);
	uint64_t most_ms = MIN(elsewhere_ms, DRAIN_MAX_MS);

	return ms_for(missing, current->rate) <= most_ms ? most_ms : 0;
}

bool pace_gives_up(struct pace *link, uint64_t rate, uint64_t now_ms)
{
	if (rate < PACE_LINK_MIN)
		return true;
	if (pace_is_known(link, now_ms) && rate >= link->rate / 2)
		return false;
	pace_note(link, rate, 1000, now_ms);
	return true;
}
