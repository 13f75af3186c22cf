/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/pace.h"

void pace_note(struct pace *p, uint64_t bytes, uint64_t took_ms, uint64_t now_ms)
{
	*p = (struct pace){bytes * 1000 / (took_ms ? took_ms : 1), now_ms + PACE_MEMORY_MS};
}

bool pace_is_known(const struct pace *p, uint64_t now_ms)
{
	return now_ms < p->until_ms;
}

size_t pace_choose(const struct pace *current, const struct pace *others, size_t count,
	uint64_t left, uint32_t worth_ms, uint64_t now_ms)
{
	uint64_t best_rate = current->rate, tried = 1;
	size_t best = count, unknown = count;

	for (size_t i = count; i-- > 0;) {
		if (!pace_is_known(&others[i], now_ms)) {
			unknown = i;
			continue;
		}
		tried++;
		if (others[i].rate > best_rate) {
			best_rate = others[i].rate;
			best = i;
		}
	}
	if (unknown < count && left / (best_rate / 1000 + 1) > tried * worth_ms)
		return unknown;
	return 2 * best_rate > 3 * current->rate ? best : count;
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
