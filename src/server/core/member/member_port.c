/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Detects blocked ports. Probes alternate between a member's keep-alive port and its peer port.
 * After a missed reply, the next probe goes to both at once. If only one of the two replies, again
 * and again, the other one is closed, by a firewall or by mistake.
 *
 *     keep-alive port ◀─▶ keep-alive port     both sides miss replies, whichever port is closed
 *     any port ──▶ peer port                  only the prober does, and reports it in its BEATs
 *
 * A server with both ports closed can still probe others from other ports, and gets replies. Its
 * probes show that it is alive. So the others flag in their BEATs that their probes go unanswered,
 * and the server then probes them more often.
 *
 * A server that is down replies at neither port, and a lossy network affects both ports. Neither
 * case makes a port count as closed.
 */
#include "core/member/member_impl.h"

#define BOTH  (MEMBER_PORT_KEEP_ALIVE | MEMBER_PORT_PEER)
#define TIMES 8 /* consecutive missed replies until a port counts as closed */

#define UNANSWERED_INTERVALS 2

static bool is_closed(const struct member_ports *p)
{
	return p->times == TIMES;
}

/* Evaluates the replies to the last probe: counts the consecutive probes in which the same one of
 * the two ports was silent. */
static void judge_ports(struct member_ports *p)
{
	uint8_t silent = BOTH & ~p->answered;

	if (p->asked != BOTH || silent == 0)
		return;
	if (silent != BOTH && silent != p->doubted) {
		p->doubted = silent;
		p->times = 0;
	}
	if (!is_closed(p))
		p->times = silent == BOTH ? 0 : (uint8_t)(p->times + 1);
}

uint8_t member_port_ask(struct members *m, struct member *x)
{
	struct member_ports *p = &x->ports;

	if (m->now.mono_us - x->asked_us >= m->conf.interval_us / 4) {
		judge_ports(p);
		p->answered = 0;
	}
	if (x->start == 0)
		return p->asked = MEMBER_PORT_KEEP_ALIVE; /* it speaks only base messages */
	if (x->up && p->times > 0 && !is_closed(p))
		member_ask_at(m, x, m->now.mono_us + m->conf.interval_us / 2);
	if (x->waiting || p->times > 0)
		return p->asked = BOTH;
	return p->asked = p->asked == MEMBER_PORT_PEER ? MEMBER_PORT_KEEP_ALIVE : MEMBER_PORT_PEER;
}

void member_port_answered(struct member *x, const struct flow *flow)
{
	struct member_ports *p = &x->ports;
	uint8_t port = flow->socket == FLOW_KEEP_ALIVE ? MEMBER_PORT_KEEP_ALIVE : MEMBER_PORT_PEER;

	p->answered |= port;
	if (port == p->doubted)
		p->times = 0;
}

uint8_t member_port_flags(const struct members *m, const struct member *x)
{
	uint64_t enough_us = UNANSWERED_INTERVALS * m->conf.interval_us;

	if (x->silent_us && m->now.mono_us - x->silent_us > enough_us)
		return PEER_BEAT_UNANSWERED;
	return member_port_closed(x) == MEMBER_CLOSED_PEER ? PEER_BEAT_PEER_CLOSED : 0;
}

void member_port_heard(struct members *m, struct member *x, uint8_t flags)
{
	x->ports.own_closed = flags & PEER_BEAT_PEER_CLOSED;
	if (flags & PEER_BEAT_UNANSWERED && x->up && !x->ask_now)
		member_ask_at(m, x, m->now.mono_us + m->conf.interval_us);
}

enum member_closed member_port_closed(const struct member *x)
{
	const struct member_ports *p = &x->ports;

	if (is_closed(p))
		return p->doubted == MEMBER_PORT_PEER ? MEMBER_CLOSED_PEER
		                                      : MEMBER_CLOSED_KEEP_ALIVE;
	return p->own_closed ? MEMBER_CLOSED_OWN_PEER : MEMBER_CLOSED_NONE;
}
