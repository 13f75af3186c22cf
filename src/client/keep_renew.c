/* SPDX-License-Identifier: BSD-2-Clause */
/* When the hashes of a set are renewed. A group is renewed at once, so that it fills datagrams, and
 * before the oldest of its announcements expires. */
#include <stdlib.h>

#include "client/keep_impl.h"

#define UNKNOWN_TTL_S 600              /* assumed when the server reports no TTL */
#define MARGIN_US     (10 * SECOND_US) /* renew at least this early, to leave time for retries */

/* After a loss one group is renewed every PACE_US, or more often if all would take over PACE_ALL_US
 * that way. */
#define PACE_US     (SECOND_US / 10)
#define PACE_ALL_US (30 * SECOND_US)

bool keep_reserve_group(struct dht_keep *k)
{
	size_t count = k->hashes.end / KEEP_GROUP + 1;

	if (count <= k->group_count)
		return true;
	struct group *groups = realloc(k->groups, count * sizeof(*groups));
	if (!groups)
		return false;
	k->groups = groups;
	while (k->group_count < count)
		groups[k->group_count++] = (struct group){.due_us = NEVER_US};
	return true;
}

uint64_t keep_interval_us(const struct dht_keep *k, uint32_t granted_s)
{
	uint32_t ttl_s = granted_s ? granted_s : k->places[0].options.ttl_s;
	uint64_t ttl_us = (ttl_s ? ttl_s : UNKNOWN_TTL_S) * SECOND_US;
	uint64_t margin_us = ttl_us / 10 > MARGIN_US ? ttl_us / 10 : MARGIN_US;

	return k->spread && margin_us < ttl_us / 2 ? ttl_us - margin_us : ttl_us / 2;
}

/* Returns the time until a group's first renewal, which is a fraction of the interval. The
 * fractions follow the golden ratio, which spreads any number of groups evenly over the
 * interval. */
static uint64_t stagger_us(uint32_t group, uint64_t interval_us)
{
	uint32_t part = group * UINT32_C(2654435769);

	return interval_us - (interval_us >> 16) * (part >> 16);
}

void keep_renew_in_time(struct dht_keep *k, uint32_t slot, uint64_t sent_us, uint32_t granted_s)
{
	struct group *g = &k->groups[slot / KEEP_GROUP];
	uint64_t us = keep_interval_us(k, granted_s);

	if (k->spread && !g->staggered)
		us = stagger_us(slot / KEEP_GROUP, us);
	not_after(&g->due_us, sent_us + us);
	not_after(&k->renew_us, g->due_us);
}

void keep_take_due_groups(struct dht_keep *k)
{
	k->renew_us = NEVER_US;
	for (struct group *g = k->groups; g < k->groups + k->group_count; g++) {
		g->renewing = g->due_us <= k->now_us;
		if (g->renewing)
			*g = (struct group){
				.due_us = NEVER_US, .renewing = true, .staggered = !g->lost};
		not_after(&k->renew_us, g->due_us);
	}
}

uint64_t keep_renew_all(struct dht_keep *k)
{
	uint64_t step_us = PACE_ALL_US / k->group_count;

	if (step_us > PACE_US)
		step_us = PACE_US;
	for (size_t i = 0; i < k->group_count; i++) {
		k->groups[i].lost = true;
		not_after(&k->groups[i].due_us, k->now_us + i * step_us);
	}
	not_after(&k->renew_us, k->now_us);
	return k->now_us + k->group_count * step_us;
}
