/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Gossip: updates about members.
 *
 * An update has a member's state, incarnation and start. Of two updates the one with the higher
 * incarnation wins, then the one with the worse state, and then, as a tie-break, the one with the
 * larger start. So servers that have received the same updates agree, whatever the order was.
 *
 * An update that calls a member dead or forgotten is doubted in two cases: if it has replied to
 * this server recently, and if the update comes from a ROSTER, which may be the view of a cut-off
 * part of the cluster. The member then only becomes suspect, and can refute. Updates about the
 * state of a member that speaks only the base protocol are ignored: each server probes such a
 * member itself.
 */
#include "core/member/member_impl.h"

#define INCARNATION_LEAP (UINT32_C(1) << 31) /* no incarnation can be so far ahead */

#define TELL_MAX       600 /* the most bytes of gossip in one datagram */
#define TELL_MAX_LARGE 300 /* that limit when more than LARGE other members are up */
#define LARGE          32
#define TELL_ENTRIES   (TELL_MAX / PEER_ENTRY_MIN)
#define TELL_LOG_TIMES 3
#define OWN_TIMES      3
#define OWN_EVERY_US   (30 * SECOND_US)

static int rank(uint8_t state)
{
	switch (state) {
	case PEER_SUSPECT: return 1;
	case PEER_DEAD: return 2;
	case PEER_LEFT: return 3;
	default: return 0;
	}
}

/* Compares an update with what is known of x. Returns a positive number if the update wins. */
static int update_order(const struct peer_entry *e, const struct member *x)
{
	int order = rank(e->state) - rank(x->state);

	/* Any update wins over a state that was restored from the disk, except a "dead" or "left"
	 * with an older incarnation. */
	if (x->recalled)
		return rank(e->state) >= rank(PEER_DEAD) && e->incarnation < x->incarnation ? -1
		                                                                            : 1;
	if (e->incarnation != x->incarnation)
		return e->incarnation > x->incarnation ? 1 : -1;
	if (order != 0)
		return order;
	return (e->start > x->start) - (e->start < x->start);
}

/* Whether the update raises the incarnation further than the member itself could have. */
static bool is_implausible(const struct peer_entry *e, const struct member *x)
{
	uint32_t ahead = e->incarnation - x->incarnation;

	if (e->incarnation <= x->incarnation || x->incarnation == 0 || x->recalled)
		return false;
	if (e->incarnation > MEMBER_INCARNATION_MAX || ahead > INCARNATION_LEAP)
		return true;
	return e->start == x->start && ahead > MEMBER_LEAP;
}

static bool heard_lately(const struct members *m, const struct member *x)
{
	return x->answered_us != 0 && m->now.mono_us - x->answered_us < m->conf.suspect_after_us;
}

static void set_profile(struct member *x, const struct peer_entry *e)
{
	x->has_profile = true;
	x->profile = e->profile;
	x->profile_incarnation = e->incarnation;
}

/* Applies an update that has won over what was known of x, and gossips it on. */
static void apply(struct members *m, struct member *x, const struct peer_entry *e)
{
	uint8_t state = member_state_of(x, e->state);

	if (x->state == PEER_DEAD && e->state == PEER_ALIVE && e->start == x->start)
		stats_inc(m->stats, STATS_RETURNS);
	if (x->start != 0 && x->start != e->start)
		m->restarts++;
	x->stopped &= state == PEER_DEAD && x->start == e->start;
	x->incarnation = e->incarnation;
	x->start = e->start;
	if (e->has_profile)
		set_profile(x, e);
	if (state != x->state)
		x->since_us = m->now.mono_us;
	x->state = state;
	x->recalled = false;
	x->dropped &= state == PEER_SUSPECT;
	if (state == PEER_ALIVE)
		x->unanswered_us = 0;
	member_changed(m, x);
	member_news(m, x);
	if (e->state == PEER_SUSPECT)
		member_ask_soon(m, x);
}

/* Even an update that is not newer than what we know may carry the member's settings (its profile)
 * for the current incarnation. Takes them if we lack them. */
static void take_profile(struct members *m, struct member *x, const struct peer_entry *e)
{
	if (!e->has_profile || member_has_current_profile(x) || e->start != x->start ||
		e->incarnation != x->incarnation)
		return;
	set_profile(x, e);
	member_changed(m, x);
	member_news(m, x);
}

static void hear_of_stranger(
	struct members *m, const struct peer_entry *e, const struct addr *teller)
{
	/* A seed that has left is noted, or this server would wait for it for ever. */
	if (!members_hint_ok(m, &e->id, &teller->ip) ||
		(e->state == PEER_LEFT && !members_is_seed(m, &e->id)))
		return;
	if (e->start == 0) {
		if (e->state == PEER_ALIVE)
			members_hint(m, &e->id, &teller->ip);
		return;
	}
	if (e->incarnation == 0 || e->incarnation > MEMBER_INCARNATION_MAX)
		return;
	struct member *x = member_add(m, &e->id);
	if (!x)
		return;
	apply(m, x, e);
	if (e->state == PEER_DEAD)
		x->asked_us = m->now.mono_us; /* others have just probed it */
}

/* Whether an update says something wrong about this server, which it has to refute. */
static bool is_accusation(const struct member *self, const struct peer_entry *e)
{
	if (e->start == 0 || e->incarnation < self->incarnation)
		return false;
	return e->state != PEER_ALIVE || e->incarnation > self->incarnation ||
	       e->start != self->start;
}

/* Handles an update about this server. Only the server itself says that it is alive, and with which
 * incarnation, so it refutes anything else. */
static bool hear_of_self(struct members *m, const struct peer_entry *e)
{
	struct member *self = members_self(m);

	if (m->parted || !is_accusation(self, e))
		return false;
	if (e->incarnation - self->incarnation > INCARNATION_LEAP ||
		e->incarnation > MEMBER_INCARNATION_MAX) {
		stats_inc(m->stats, STATS_IMPLAUSIBLE_GOSSIP);
		return false;
	}
	if (e->start == self->start && e->state == PEER_DEAD)
		members_not_lonely(m);
	if (e->start == self->start && m->health < MEMBER_HEALTH_MAX)
		m->health++;
	stats_inc(m->stats, STATS_REFUTATIONS);
	members_raise(m, e->incarnation);
	return true;
}

/* An update that calls a member dead or forgotten is weakened to suspect when there is reason to
 * doubt it. */
static struct peer_entry doubted(
	const struct members *m, const struct member *x, const struct peer_entry *e, bool roster)
{
	struct peer_entry update = *e;
	bool is_down = e->state == PEER_DEAD || (e->state == PEER_LEFT && !member_is_drained(x));

	if (is_down && x->up && (roster || heard_lately(m, x)))
		update.state = PEER_SUSPECT;
	return update;
}

static void hear_of_member(struct members *m, struct member *x, const struct peer_entry *e,
	const struct addr *teller, bool roster)
{
	struct peer_entry update = doubted(m, x, e, roster);

	if (e->start == 0)
		return;
	if (!addr_equal(teller, &x->id) && is_implausible(e, x)) {
		stats_inc(m->stats, STATS_IMPLAUSIBLE_GOSSIP);
		return;
	}
	if (update_order(&update, x) > 0) {
		apply(m, x, &update);
		return;
	}
	if (e->incarnation < x->incarnation)
		stats_inc(m->stats, STATS_STALE_GOSSIP);
	take_profile(m, x, e);
}

bool members_hear(
	struct members *m, const struct peer_entry *e, const struct addr *teller, bool roster)
{
	struct peer_entry update = *e;
	struct member *x = member_find(m, &e->id);

	if (update.state == PEER_LEAVING)
		update.state = PEER_ALIVE; /* leaving is only a flag in its settings */
	if (addr_equal(&e->id, &m->conf.self))
		return hear_of_self(m, &update);
	if (x)
		hear_of_member(m, x, &update, teller, roster);
	else
		hear_of_stranger(m, &update, teller);
	return false;
}

void member_hear_itself(struct members *m, struct member *x, uint64_t start, uint32_t incarnation)
{
	struct peer_entry e = {
		.id = x->id,
		.state = PEER_ALIVE,
		.incarnation = incarnation,
		.start = start,
	};

	if (incarnation != 0 && update_order(&e, x) > 0)
		apply(m, x, &e);
	x->behind = x->incarnation != incarnation || x->start != start;
}

void members_send_own_update(struct members *m, struct mail *mail, const struct flow *flow)
{
	uint8_t bytes[PEER_ENTRY_MAX];
	struct writer w = writer_of(bytes, sizeof(bytes));
	struct peer_entry e = member_entry(members_self(m), true);
	struct peer_msg msg = {.type = PEER_GOSSIP};

	peer_write_entry(&w, &e);
	msg.gossip.entries = (struct span){bytes, writer_used(&w)};
	if (mail_fits(mail, flow) > 0)
		mail_put(mail, flow, &msg);
}

void member_take_gossip(struct members *m, const struct source *from, const struct peer_msg *msg)
{
	struct span rest = msg->gossip.entries;
	struct peer_entry e;
	bool accused = false;

	if (!from->member)
		return;
	while (peer_entry_next(&rest, &e))
		accused |= members_hear(m, &e, &from->packet->id, false);
	if (accused)
		members_send_own_update(m, from->mail, from->flow);
}

/* Queues the update about x for gossip. Does nothing if x is this server: write_own() sends that
 * update. */
void member_news(struct members *m, struct member *x)
{
	if (x->slot == 0)
		return;
	link_remove(&x->news);
	if (x->recalled || (x->start == 0 ? x->state != PEER_ALIVE : x->incarnation == 0))
		return;
	x->told = 0;
	link_append(&m->news[0], &x->news);
}

/* Returns how often to send an update so that all members are likely to receive it. */
static uint8_t times_to_tell(const struct members *m)
{
	uint8_t log = 0;

	while ((1u << log) < m->up + 2u)
		log++;
	return (uint8_t)(TELL_LOG_TIMES * log);
}

struct peer_entry member_entry(const struct member *x, bool with_profile)
{
	struct peer_entry e = {
		.id = x->id,
		.state = x->state,
		.incarnation = x->incarnation,
		.start = x->start,
	};

	if (with_profile && member_has_current_profile(x)) {
		e.has_profile = true;
		e.profile = x->profile;
	}
	return e;
}

size_t member_entry_size(const struct peer_entry *e)
{
	if (!e->has_profile)
		return PEER_ENTRY_MIN;
	return (size_t)PEER_ENTRY_MIN + PEER_PROFILE_MIN + e->profile.zone_len +
	       e->profile.version_len + e->profile.key_count;
}

/* Appends the update about x. Returns false if it does not fit. */
static bool write_update(struct writer *w, const struct member *x)
{
	struct peer_entry e = member_entry(x, x->state == PEER_ALIVE);

	if (writer_left(w) < member_entry_size(&e))
		return false;
	peer_write_entry(w, &e);
	return true;
}

/* If we consider the receiver x suspect or dead, or know a newer incarnation of it, tells it so at
 * once, so that it can refute. */
static void write_accusation(struct writer *w, const struct member *x)
{
	if (x->start && x->incarnation && !x->recalled && (x->state != PEER_ALIVE || x->behind))
		write_update(w, x);
}

static void write_own(struct members *m, struct writer *w, struct member *x)
{
	const struct member *self = members_self(m);
	uint64_t now = m->now.mono_us;

	/* If our incarnation has changed or the member has restarted, it needs our update again. */
	if (x->own_incarnation != self->incarnation || x->own_to != x->start)
		x->own_told = 0;
	if (x->own_told >= OWN_TIMES && now - x->own_told_us < OWN_EVERY_US)
		return;
	if (!write_update(w, self))
		return;
	x->own_incarnation = self->incarnation;
	x->own_to = x->start;
	x->own_told = x->own_told < OWN_TIMES ? (uint8_t)(x->own_told + 1) : OWN_TIMES;
	x->own_told_us = now;
}

static void count_told(struct members *m, struct member *x)
{
	link_remove(&x->news);
	x->told++;
	if (x->told < times_to_tell(m))
		link_append(&m->news[x->told], &x->news);
}

/* Writes updates about others, those that were sent least often first. */
static void write_news(struct members *m, struct writer *w, const struct member *to)
{
	struct member *told[TELL_ENTRIES];
	size_t n = 0;
	bool fits = true;

	for (size_t i = 0; i < MEMBER_NEWS_MAX && fits; i++) {
		for (struct link *l = m->news[i].next; l != &m->news[i] && fits; l = l->next) {
			struct member *x = container_of(l, struct member, news);
			if (x == to)
				continue;
			fits = write_update(w, x);
			if (fits)
				told[n++] = x;
		}
	}
	while (n > 0)
		count_told(m, told[--n]);
}

void members_tell(struct members *m, struct mail *mail, const struct flow *flow, struct member *x)
{
	uint8_t bytes[TELL_MAX];
	size_t fits = mail_fits(mail, flow), max = m->up > LARGE ? TELL_MAX_LARGE : TELL_MAX;
	struct peer_msg msg = {.type = PEER_GOSSIP};

	if (fits <= MSG_HEADER_LEN)
		return;
	fits -= MSG_HEADER_LEN;
	struct writer w = writer_of(bytes, fits < max ? fits : max);
	write_accusation(&w, x);
	write_own(m, &w, x);
	if (x->up)
		write_news(m, &w, x);
	msg.gossip.entries = (struct span){bytes, writer_used(&w)};
	if (msg.gossip.entries.len > 0)
		mail_put(mail, flow, &msg);
}
