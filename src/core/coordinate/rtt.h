/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * rtt: how long other servers lately took to answer this lane. It decides which server to ask
 * first, and when to ask another one.
 *
 * There is a smoothed time for each slot of the view (view.h), from questions that were answered at
 * their first try. A server that let a question go unanswered for longer than usual ranks behind
 * the others for RTT_SLOW_US. After that it is asked again, so that one bad moment does not
 * exclude it for ever.
 */
#ifndef DHT_CORE_COORDINATE_RTT_H
#define DHT_CORE_COORDINATE_RTT_H

#include <stdint.h>

#include "core/member/view.h"

#define RTT_TIMEOUT_MIN_US 20000
#define RTT_TIMEOUT_MAX_US 200000
#define RTT_SLOW_US        2000000

struct rtt_peer {
	struct addr id;
	uint32_t usual_us; /* 0: not known */
	uint64_t slow_until_us;
};

struct rtt {
	struct rtt_peer peers[RING_SLOTS];
};

/* A member took this long to answer. A struct rtt starts as all zero. */
void rtt_answered(struct rtt *l, uint16_t slot, const struct addr *id, uint64_t took_us);

/* A member has not answered in time. */
void rtt_missed(struct rtt *l, uint16_t slot, const struct addr *id, uint64_t now_us);

/* How long to wait for a member's answer before asking another one. */
uint64_t rtt_timeout_us(const struct rtt *l, uint16_t slot, const struct addr *id);

/* Added to a rank, puts a member behind all others that are neither slow nor suspect. */
#define RTT_RANK_LESSER (UINT32_C(1) << 29)

/* Ranks a member: ask the lowest first. Members that are about equally quick are ordered by salt
 * alone, so that they get equal load. A suspect comes last. */
uint32_t rtt_rank(
	const struct rtt *l, const struct view *v, uint16_t slot, uint32_t salt, uint64_t now_us);

#endif
