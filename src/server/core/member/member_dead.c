/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/member/member_impl.h"

#define FIND_DROPS 2 /* a server finds the live members within this many times drop_after */

void member_drop(struct members *m, struct member *x)
{
	x->recalled = false;
	member_set_state(m, x, PEER_LEFT);
	member_news(m, x);
}

/* Whether enough servers are alive to store all replicas, and have been for a while. A server that
 * was cut off hears the others one by one, and must not forget those that it has not heard yet. */
static bool has_enough(struct members *m)
{
	uint64_t now = m->now.mono_us, wait_us = FIND_DROPS * m->conf.drop_after_us;
	uint32_t owners = 0;

	for (uint16_t i = 0; i < m->count; i++) {
		const struct member *x = &m->all[m->sorted[i]];
		owners += x->state == PEER_ALIVE && member_may_own(x);
	}
	if (owners < m->replicas)
		m->enough_us = 0;
	else if (m->enough_us == 0)
		m->enough_us = now;
	if (wait_us > m->conf.forget_after_us)
		wait_us = m->conf.forget_after_us;
	return m->enough_us != 0 && now - m->enough_us >= wait_us;
}

/* Removes the member that left first, if more than MEMBER_LEFT_MAX have left. Seeds stay. */
static void trim_left(struct members *m)
{
	struct member *first = NULL;
	uint32_t count = 0;

	for (uint16_t i = 0; i < m->count; i++) {
		struct member *x = &m->all[m->sorted[i]];
		if (x->state != PEER_LEFT || members_is_seed(m, &x->id))
			continue;
		count++;
		if (!first || x->since_us < first->since_us)
			first = x;
	}
	if (count <= MEMBER_LEFT_MAX)
		return;
	stats_inc(m->stats, STATS_MEMBERS_FORGOTTEN);
	member_forget(m, first);
}

void members_forget_dead(struct members *m)
{
	trim_left(m);
	if (!has_enough(m) || m->conf.forget_after_us == 0)
		return;
	for (uint16_t i = 0; i < m->count; i++) {
		struct member *x = &m->all[m->sorted[i]];
		if (x->state == PEER_DEAD && x->start != 0 &&
			m->now.mono_us - x->since_us >= m->conf.forget_after_us)
			member_drop(m, x);
	}
}

/* Calls the forgotten member whose last call is the oldest. Returns false if none is due. The
 * message is a GOSSIP and no probe, because only a server that knows this one acts on it. A new
 * server at the same address is not drawn into the cluster. */
static bool call_next(struct members *m, struct mail *mail)
{
	struct member *first = NULL;

	for (uint16_t i = 0; i < m->count; i++) {
		struct member *x = &m->all[m->sorted[i]];
		if (x->state == PEER_LEFT && x->start != 0 && !member_is_drained(x) &&
			(!first || x->asked_us < first->asked_us))
			first = x;
	}
	if (!first || m->now.mono_us - first->asked_us < MEMBER_DEAD_EVERY_US)
		return false;
	struct flow flow = {.remote = first->id, .socket = FLOW_ASK, .may_fail = true};
	first->asked_us = m->now.mono_us;
	first->own_told = 0;
	members_tell(m, mail, &flow, first);
	return true;
}

void members_call_forgotten(struct members *m, struct mail *mail)
{
	for (unsigned i = 0; i < MEMBER_ASKS && call_next(m, mail); i++)
		;
}
