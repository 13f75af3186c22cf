/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/ratelimit.h"

#include <ctype.h>
#include <string.h>

#define NS_PER_MS    1000000
#define CHUNKS_PER_S 200 /* short bursts keep the queues of the network short */
#define CHUNK_MIN    1024

bool ratelimit_parse(const char *text, uint64_t *out)
{
	static const char suffixes[] = "BKMGT";
	const char *at = text, *suffix;
	double rate = 0, place = 1;

	for (; isdigit((unsigned char)*at); at++)
		rate = 10 * rate + (*at - '0');
	if (at == text)
		return false;
	if (*at == '.' && isdigit((unsigned char)at[1]))
		while (isdigit((unsigned char)*++at))
			rate += (*at - '0') * (place /= 10);
	if (*at && (suffix = strchr(suffixes, toupper((unsigned char)*at)))) {
		rate *= (double)(UINT64_C(1) << 10 * (suffix - suffixes));
		at++;
	}
	if (*at || (rate > 0 && rate < RATELIMIT_MIN) || rate > (double)RATELIMIT_MAX)
		return false;
	*out = (uint64_t)rate;
	return true;
}

size_t ratelimit_chunk(const struct ratelimit *l, size_t most)
{
	uint64_t chunk = l->rate / CHUNKS_PER_S > CHUNK_MIN ? l->rate / CHUNKS_PER_S : CHUNK_MIN;

	return l->rate != 0 && chunk < most ? (size_t)chunk : most;
}

uint64_t ratelimit_pay(struct ratelimit *l, size_t bytes, uint64_t now_ms)
{
	uint64_t saved_ms = now_ms > RATELIMIT_BURST_MS ? now_ms - RATELIMIT_BURST_MS : 0;

	if (l->rate == 0)
		return 0;
	if (l->paid_ns < saved_ms * NS_PER_MS)
		l->paid_ns = saved_ms * NS_PER_MS;
	l->paid_ns += (uint64_t)((double)bytes * 1e9 / (double)l->rate);
	return ratelimit_due_ms(l);
}

uint64_t ratelimit_due_ms(const struct ratelimit *l)
{
	return l->rate ? l->paid_ns / NS_PER_MS : 0;
}
