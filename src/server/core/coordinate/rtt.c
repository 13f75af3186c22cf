/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/coordinate/rtt.h"

#include <assert.h>

#define SMOOTHING      8
#define TIMEOUT_FACTOR 4
#define UNKNOWN_US     50000 /* assumed for a member of which nothing is known */
#define STEP_MIN_US    256   /* members that are quicker than this count as equal */

#define RANK_SUSPECT (UINT32_C(1) << 31)
#define RANK_SLOW    (UINT32_C(1) << 30)
#define SALT_BITS    16 /* a rank's lowest bits, which break ties */

/* Returns the entry of the member `id` at index `slot`, or NULL if that entry still belongs to an
 * earlier member with the same index. */
static const struct rtt_peer *known(const struct rtt *l, uint16_t slot, const struct addr *id)
{
	assert(slot < RING_SLOTS);
	return addr_equal(&l->peers[slot].id, id) ? &l->peers[slot] : NULL;
}

/* Returns the entry of the member `id` at index `slot`. Resets it first if it belonged to an
 * earlier member with the same index. */
static struct rtt_peer *place(struct rtt *l, uint16_t slot, const struct addr *id)
{
	struct rtt_peer *p = &l->peers[slot];

	assert(slot < RING_SLOTS);
	if (!addr_equal(&p->id, id))
		*p = (struct rtt_peer){.id = *id};
	return p;
}

void rtt_answered(struct rtt *l, uint16_t slot, const struct addr *id, uint64_t took_us)
{
	struct rtt_peer *p = place(l, slot, id);
	uint32_t took = took_us < RTT_SLOW_US ? (uint32_t)took_us : RTT_SLOW_US;

	p->slow_until_us = 0;
	if (p->usual_us == 0)
		p->usual_us = took;
	else
		p->usual_us = (p->usual_us * (SMOOTHING - 1) + took) / SMOOTHING;
	if (p->usual_us == 0)
		p->usual_us = 1;
}

void rtt_missed(struct rtt *l, uint16_t slot, const struct addr *id, uint64_t now_us)
{
	place(l, slot, id)->slow_until_us = now_us + RTT_SLOW_US;
}

uint64_t rtt_timeout_us(const struct rtt *l, uint16_t slot, const struct addr *id)
{
	const struct rtt_peer *p = known(l, slot, id);

	if (!p || p->usual_us == 0)
		return RTT_TIMEOUT_MAX_US;
	uint64_t us = UINT64_C(1) * TIMEOUT_FACTOR * p->usual_us;
	if (us < RTT_TIMEOUT_MIN_US)
		return RTT_TIMEOUT_MIN_US;
	return us < RTT_TIMEOUT_MAX_US ? us : RTT_TIMEOUT_MAX_US;
}

/* The number of doublings from STEP_MIN_US to us. */
static uint32_t step_of(uint32_t us)
{
	uint32_t step = 0;

	for (; us > STEP_MIN_US; us /= 2)
		step++;
	return step;
}

uint32_t rtt_rank(
	const struct rtt *l, const struct view *v, uint16_t slot, uint32_t salt, uint64_t now_us)
{
	const struct view_member *m = &v->members[slot];
	const struct rtt_peer *p = known(l, slot, &m->id);
	uint32_t us = m->rtt_us ? m->rtt_us : UNKNOWN_US;

	if (p && p->usual_us)
		us = p->usual_us;
	uint32_t rank = step_of(us) << SALT_BITS;
	rank |= (slot * UINT32_C(0x9e3779b1) ^ salt) * UINT32_C(0x85ebca6b) >> (32 - SALT_BITS);
	if (p && p->slow_until_us > now_us)
		rank |= RANK_SLOW;
	if (m->state == PEER_SUSPECT)
		rank |= RANK_SUSPECT;
	return rank;
}
