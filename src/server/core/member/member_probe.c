/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/member/member_impl.h"

#define ROUND_ALL  8 /* with up to this many members, each round probes all */
#define ROUND_SOME 4 /* probes per round in larger clusters */
/* a member that left is kept this long, so that stale gossip cannot revive it */
#define LEFT_FOR_US    (30 * 86400 * SECOND_US)
#define LATE_US        (SECOND_US / 2)
#define QUIET_AFTER_US (5 * SECOND_US)
#define LATE_HEALTH    2

/* Returns the probe interval with a random jitter of up to a tenth. */
static uint64_t jittered_us(struct members *m)
{
	uint64_t tenth = m->conf.interval_us / 10;

	return m->conf.interval_us - tenth + rng_below(&m->rng, (uint32_t)(2 * tenth + 1));
}

static uint64_t max_u64(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/* How long a member stays suspect before it counts as dead. */
static uint64_t grace_us(const struct members *m)
{
	return m->conf.drop_after_us > m->conf.suspect_after_us
	               ? m->conf.drop_after_us - m->conf.suspect_after_us
	               : m->conf.interval_us;
}

/* Returns when a silent member becomes suspect, or a suspect one dead. The worse this server's own
 * health score, the longer it waits before it suspects others (Lifeguard). */
static uint64_t judged_us(const struct members *m, const struct member *x)
{
	uint64_t due = x->unanswered_us + m->conf.suspect_after_us / MEMBER_HEALTH_MAX *
	                                          (MEMBER_HEALTH_MAX + m->health);

	if (x->state == PEER_SUSPECT)
		due = max_u64(x->unanswered_us, x->since_us) + grace_us(m);
	return max_u64(due, max_u64(m->quiet_until_us, x->excused_us));
}

/* Returns the earliest time to which the member's timer may be set: now, or its old time if it is
 * overdue already. Moving a timer into the past would make members_check_late() think that this
 * server had stalled. */
static uint64_t earliest_us(const struct members *m, const struct member *x)
{
	return x->timer.at && x->timer.key < m->now.mono_us ? x->timer.key : m->now.mono_us;
}

void member_arm(struct members *m, struct member *x)
{
	uint64_t due = UINT64_MAX;

	if (x->slot != 0 && x->state == PEER_LEFT)
		due = x->since_us + LEFT_FOR_US;
	if (x->up && x->unanswered_us) {
		due = judged_us(m, x);
		due = x->help_us < due ? x->help_us : due;
	}
	if (x->up && x->ask_now && x->ask_us < due)
		due = x->ask_us;
	if (due == UINT64_MAX)
		heap_remove(&m->timers, &x->timer);
	else
		heap_set(&m->timers, &x->timer, max_u64(due, earliest_us(m, x)));
}

void member_ask_at(struct members *m, struct member *x, uint64_t at_us)
{
	x->ask_now = true;
	x->ask_us = at_us;
	member_arm(m, x);
}

void member_ask_soon(struct members *m, struct member *x)
{
	member_ask_at(m, x, m->now.mono_us);
}

void member_suspect(struct members *m, struct member *x)
{
	stats_inc(m->stats, STATS_SUSPICIONS);
	member_set_state(m, x, PEER_SUSPECT);
	member_news(m, x);
	/* In a small cluster, tell the others at once: their reads wait for x until they know. */
	if (m->up <= MEMBER_ASKS) {
		m->hails = MEMBER_ASKS;
		m->urgent = true;
	}
}

static void judge_member(struct members *m, struct member *x)
{
	if (x->state == PEER_ALIVE) {
		member_suspect(m, x);
		return;
	}
	stats_inc(m->stats, STATS_DEATHS);
	member_set_state(m, x, PEER_DEAD);
	member_news(m, x);
}

/* Handles a member's expired timer. Returns false if the send batch is full. */
static bool run_timer(struct members *m, struct mail *mail, struct member *x)
{
	uint64_t now = m->now.mono_us;

	if (x->state == PEER_LEFT) {
		/* Never forget a seed: it would then count as never found, and this server would
		 * wait for it. */
		x->since_us = now;
		if (members_is_seed(m, &x->id))
			member_arm(m, x);
		else
			member_forget(m, x);
		return true;
	}
	if (x->ask_now && x->ask_us <= now) {
		if (m->asks_left == 0)
			x->ask_us = m->round_us;
		else if (!member_ask(m, mail, x, true))
			return false;
		else
			m->asks_left--;
	} else if (now >= judged_us(m, x)) {
		judge_member(m, x);
	} else if (now >= x->help_us) {
		x->help_us = now + m->conf.interval_us;
		if (m->helps_left > 0) {
			m->helps_left--;
			member_ask_others(m, mail, x);
		}
	}
	member_arm(m, x);
	return true;
}

static void run_timers(struct members *m, struct mail *mail)
{
	struct heap_node *n = heap_first(&m->timers);

	while (n && n->key <= m->now.mono_us &&
		run_timer(m, mail, container_of(n, struct member, timer)))
		n = heap_first(&m->timers);
}

/* Probes the member, unless this tick has already done so. Returns false if the send batch is
 * full. */
static bool ask_in_round(struct members *m, struct mail *mail, struct member *x)
{
	return x->asked_us == m->now.mono_us || member_ask(m, mail, x, true);
}

static void ask_all(struct members *m, struct mail *mail)
{
	for (uint16_t i = 0; i < m->count; i++) {
		struct member *x = &m->all[m->sorted[i]];
		if (member_is_up(x) && !ask_in_round(m, mail, x))
			member_ask_soon(m, x);
	}
}

static void shuffle(struct members *m)
{
	m->order_at = m->order_count = 0;
	for (uint16_t i = 0; i < m->count; i++) {
		if (!member_is_up(&m->all[m->sorted[i]]))
			continue;
		uint16_t at = m->order_count++;
		uint16_t other = (uint16_t)rng_below(&m->rng, m->order_count);
		m->order[at] = m->order[other];
		m->order[other] = m->sorted[i];
	}
}

/* Probes the next few members of a shuffled order, so that each is probed once before any is probed
 * twice. */
static void ask_some(struct members *m, struct mail *mail)
{
	unsigned asked = 0;

	for (uint32_t steps = 0; asked < ROUND_SOME && steps < 2 * RING_SLOTS; steps++) {
		if (m->order_at >= m->order_count)
			shuffle(m);
		if (m->order_count == 0)
			return;
		struct member *x = &m->all[m->order[m->order_at++]];
		if (!member_is_up(x) || x->asked_us == m->now.mono_us)
			continue;
		if (!member_ask(m, mail, x, true))
			return;
		asked++;
	}
}

/* Probes members whose reply is outstanding, beginning at a random one. */
static void ask_unanswered(struct members *m, struct mail *mail)
{
	uint32_t start = rng_below(&m->rng, m->count), asked = 0;

	for (uint32_t i = 0; i < m->count && asked < MEMBER_ASKS; i++) {
		struct member *x = &m->all[m->sorted[(start + i) % m->count]];
		if (!x->up || !x->unanswered_us)
			continue;
		asked++;
		if (!ask_in_round(m, mail, x))
			return;
	}
}

/* Whether a dead member has restarted: a new run of it has completed the handshake, but has sent
 * nothing else yet. */
static bool has_come_back(const struct members *m, const struct member *x)
{
	uint64_t start;

	return seal_session(m->seal, &x->id, &start) && start != x->start;
}

/* Probes the dead member whose last probe is the oldest. Also probes the dead members that have
 * restarted, which need one more probe to count as alive. */
static void ask_dead(struct members *m, struct mail *mail)
{
	struct member *first = NULL;
	unsigned asked = 0;

	for (uint16_t i = 0; i < m->count; i++) {
		struct member *x = &m->all[m->sorted[i]];
		if (x->state != PEER_DEAD)
			continue;
		if (!first || x->asked_us < first->asked_us)
			first = x;
		if (m->now.mono_us - x->asked_us < MEMBER_DEAD_EVERY_US && has_come_back(m, x) &&
			asked++ < MEMBER_ASKS)
			member_ask(m, mail, x, false);
	}
	if (first && m->now.mono_us - first->asked_us >= MEMBER_DEAD_EVERY_US)
		member_ask(m, mail, first, false);
}

/* Whether this server seems to be cut off from most others. In a network split both sides declare
 * each other dead, but only the servers of the smaller side count this as an outage of their own
 * (members_count_death()). */
static bool is_lonely(const struct members *m)
{
	uint32_t silent = 0, others = 0;

	for (uint16_t i = 0; i < m->count; i++) {
		const struct member *x = &m->all[m->sorted[i]];
		/* Leave out dead members that this server has not heard since it started. */
		bool was_away = x->state == PEER_DEAD && x->heard_us == 0;
		if (x->slot == 0 || x->state == PEER_LEFT || was_away || x->recalled || x->stopped)
			continue;
		others++;
		silent += x->state == PEER_DEAD ||
		          (x->silent_us && m->now.mono_us - x->silent_us >= m->conf.drop_after_us);
	}
	return others - silent + 1 < silent;
}

static void run_round(struct members *m, struct mail *mail)
{
	m->round_us = m->now.mono_us + jittered_us(m);
	m->asks_left = m->helps_left = MEMBER_ASKS;
	if (m->health > 0)
		m->health--;
	if (is_lonely(m)) {
		m->lonely = true;
		m->few_since_us = 0;
	} else {
		members_not_lonely(m);
		members_end_hold(m);
	}
	if (m->up <= ROUND_ALL) {
		ask_all(m, mail);
	} else {
		ask_unanswered(m, mail);
		ask_some(m, mail);
	}
	ask_dead(m, mail);
	members_forget_dead(m);
	members_call_forgotten(m, mail);
	members_sync_again(m, mail);
	members_say(m);
}

/* Probes some members at once, to show them that this server is alive and to spread its latest
 * update. */
static void hail(struct members *m, struct mail *mail)
{
	struct member *others[MEMBER_ASKS];
	size_t n = members_pick(m, NULL, true, others, m->hails);

	m->hails = 0;
	for (size_t i = 0; i < n; i++)
		member_ask(m, mail, others[i], true);
}

uint64_t members_probe_due(const struct members *m)
{
	const struct heap_node *first = heap_first(&m->timers);

	return first && first->key < m->round_us ? first->key : m->round_us;
}

/* Restarts the members' timeouts after this server has stalled, because it could not receive their
 * replies meanwhile. */
static void forgive(struct members *m)
{
	uint64_t now = m->now.mono_us;

	m->quiet_until_us = now + QUIET_AFTER_US;
	for (uint16_t i = 0; i < m->count; i++) {
		struct member *x = &m->all[m->sorted[i]];
		if (!x->up)
			continue;
		x->waiting = false;
		if (x->unanswered_us)
			x->unanswered_us = now;
		if (x->state == PEER_SUSPECT)
			x->since_us = now;
		x->help_us = max_u64(x->help_us, now + m->conf.interval_us / 2);
		member_arm(m, x);
	}
}

/* After a long stall, others may have declared this server suspect or dead. Refutes that in
 * advance, with a higher incarnation. */
static void wake(struct members *m, uint64_t late_us)
{
	if (late_us >= m->conf.drop_after_us)
		members_count_death(m);
	members_raise(m, members_self(m)->incarnation);
	m->hails = MEMBER_ASKS;
	m->sync.active = false;
	m->synced = false;
}

void members_check_late(struct members *m)
{
	uint64_t due = members_probe_due(m), now = m->now.mono_us;

	if (now < due + LATE_US)
		return;
	stats_inc(m->stats, STATS_LATE_TICKS);
	m->health += LATE_HEALTH;
	if (m->health > MEMBER_HEALTH_MAX)
		m->health = MEMBER_HEALTH_MAX;
	forgive(m);
	if (now >= due + m->conf.suspect_after_us)
		wake(m, now - due);
}

void members_probe(struct members *m, struct mail *mail)
{
	if (m->hails > 0)
		hail(m, mail);
	if (m->now.mono_us >= m->round_us)
		run_round(m, mail);
	run_timers(m, mail);
}
