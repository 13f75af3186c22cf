/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/member/member_impl.h"

#include "base/err.h"

#define YES_US       (10 * SECOND_US) /* a YES must come within this time */
#define RETRY_US     (SECOND_US / 4)
#define LOOK_US      (SECOND_US / 50) /* how often to poll whether the handshake is done */
#define RETRY_EVEN   10               /* tries before the backoff begins */
#define RETRY_MAX_US (30 * SECOND_US)
#define HINT_TRIES   5
#define ADDED_TRIES  16
#define SERVERS_TOLD 48 /* how many members a newcomer is told of */
#define BASE_TOLD    8  /* a newcomer is announced to this many base-protocol members */

static bool is_member(const struct members *m, const struct addr *id)
{
	const struct member *x = id->port ? member_find(m, id) : NULL;

	return x && x->state != PEER_LEFT && !x->recalled;
}

/* Whether a member was ever met at this address. A server that left before it sent the id of its
 * run does not count, unless it is known to speak only the base protocol. */
static bool was_member(const struct members *m, const struct addr *id)
{
	const struct member *x = id->port ? member_find(m, id) : NULL;

	return x && (x->state != PEER_LEFT || x->start != 0 || !member_may_speak(x));
}

static bool contact_is_member(const struct members *m, const struct contact *c)
{
	return is_member(m, &c->to) || is_member(m, &c->member);
}

static struct contact *contact_find(struct members *m, const struct addr *to)
{
	for (size_t i = 0; i < 2 * MEMBER_HINTS; i++)
		if (m->contacts[i].to.port != 0 && addr_equal(&m->contacts[i].to, to))
			return &m->contacts[i];
	return NULL;
}

/* Adds an address to send join requests to. Seeds use the first half of the array, and addresses
 * that other servers have named (hints) the second. Returns NULL if that half is full. */
static struct contact *contact_add(
	struct members *m, const struct addr *to, bool seed, uint8_t tries_max)
{
	struct contact *first = &m->contacts[seed ? 0 : MEMBER_HINTS];

	for (struct contact *c = first; c < first + MEMBER_HINTS; c++) {
		if (c->to.port != 0)
			continue;
		*c = (struct contact){
			.to = *to,
			.seed = seed,
			.tries_max = tries_max,
			.silent_us = m->now.mono_us,
			.next_us = m->now.mono_us,
		};
		m->join_us = m->now.mono_us < m->join_us ? m->now.mono_us : m->join_us;
		return c;
	}
	return NULL;
}

void members_set_seeds(struct members *m, const struct addr *seeds, size_t n)
{
	struct contact old[MEMBER_HINTS];
	uint16_t unmet = members_unmet_seeds(m);

	memcpy(old, m->contacts, sizeof(old));
	memset(m->contacts, 0, sizeof(old));
	for (size_t i = 0; i < n; i++) {
		struct contact *same = contact_find(m, &seeds[i]);
		if (!members_id_ok(m, &seeds[i]) || (same && same->seed))
			continue;
		if (same)
			*same = (struct contact){}; /* a seed replaces an equal hint */
		struct contact *c = contact_add(m, &seeds[i], true, 0);
		for (size_t k = 0; c && k < MEMBER_HINTS; k++)
			if (old[k].to.port != 0 && addr_equal(&old[k].to, &seeds[i]))
				*c = old[k];
	}
	m->awaits_seeds &= n == 0;
	m->view_changed |= members_unmet_seeds(m) != unmet;
}

void members_set_first_seeds(struct members *m, const struct addr *seeds, size_t n)
{
	bool changed = m->view_changed;
	uint16_t unmet = members_unmet_seeds(m);

	members_set_seeds(m, seeds, n);
	m->awaits_seeds = true;
	m->view_changed = changed || members_unmet_seeds(m) != unmet;
}

bool members_is_seed(const struct members *m, const struct addr *id)
{
	for (size_t i = 0; i < MEMBER_HINTS; i++)
		if (addr_equal(&m->contacts[i].to, id) || addr_equal(&m->contacts[i].member, id))
			return true;
	return false;
}

void members_without_seeds(struct members *m)
{
	m->view_changed |= m->awaits_seeds;
	m->awaits_seeds = false;
}

static bool is_unmet(const struct members *m, const struct contact *c)
{
	return c->to.port != 0 && !was_member(m, &c->to) && !was_member(m, &c->member);
}

uint16_t members_unmet_seeds(const struct members *m)
{
	uint16_t n = m->awaits_seeds;

	for (size_t i = 0; i < MEMBER_HINTS; i++)
		n += is_unmet(m, &m->contacts[i]);
	return n;
}

size_t members_list_unmet(const struct members *m, struct addr out[static MEMBER_HINTS])
{
	size_t n = 0;

	for (size_t i = 0; i < MEMBER_HINTS; i++)
		if (is_unmet(m, &m->contacts[i]))
			out[n++] = m->contacts[i].to;
	return n;
}

/* Resets the contact's backoff, so that the next NEW is sent at once. */
static void contact_hurry(struct members *m, struct contact *c)
{
	c->next_us = c->again_us = m->join_us = m->now.mono_us;
	c->tries = 0;
}

void members_hurry_seeds(struct members *m)
{
	for (struct contact *c = m->contacts; c < m->contacts + MEMBER_HINTS; c++)
		if (c->to.port != 0 && !contact_is_member(m, c))
			contact_hurry(m, c);
}

size_t members_silent_seeds(
	const struct members *m, const struct now *now, struct member_seed out[static MEMBER_HINTS])
{
	size_t n = 0;

	for (size_t i = 0; i < MEMBER_HINTS; i++) {
		const struct contact *c = &m->contacts[i];
		if (c->to.port == 0 || contact_is_member(m, c))
			continue;
		uint64_t silent_ms = (now->mono_us - c->silent_us) / 1000;
		if (silent_ms >= MEMBER_SEED_MS)
			out[n++] = (struct member_seed){c->to, silent_ms};
	}
	return n;
}

void members_hint(struct members *m, const struct addr *id, const struct ip *teller)
{
	const struct member *x = member_find(m, id);
	/* Gossip never reports the return of a member that speaks only the base protocol. So accept
	 * a hint about such a member even if it has left. */
	bool back = x && x->state == PEER_LEFT && x->start == 0;

	if (!members_hint_ok(m, id, teller) || (x && !back) || contact_find(m, id))
		return;
	if (!contact_add(m, id, false, HINT_TRIES))
		stats_inc(m->stats, STATS_HINTS_DROPPED);
}

void members_seek(struct members *m, const struct addr *id)
{
	if (!contact_find(m, id))
		(void)contact_add(m, id, false, HINT_TRIES);
}

void members_drop_hint(struct members *m, const struct addr *id)
{
	struct contact *c = contact_find(m, id);

	if (c && !c->seed)
		c->tries = c->tries_max; /* send no more join requests, but accept a reply */
}

int members_add(struct members *m, const struct addr *id)
{
	struct member *x = member_find(m, id);
	struct contact *c = contact_find(m, id);

	if (!members_id_ok(m, id))
		return DHT_EINVAL;
	if (x && x->state != PEER_LEFT) {
		x->asked_us = 0; /* if it is dead, it is probed next */
		return 0;
	}
	if (c) {
		contact_hurry(m, c);
		return 0;
	}
	return contact_add(m, id, false, ADDED_TRIES) ? 0 : DHT_EFULL;
}

static struct msg server_msg(enum msg_type type, const struct addr *id, const struct addr *to)
{
	struct msg msg = {.type = type};

	msg.new_server.ip = id->ip;
	msg.new_server.has_port = id->port != to->port;
	msg.new_server.port = id->port;
	return msg;
}

static uint64_t backoff_us(const struct contact *c)
{
	uint64_t wait = RETRY_US;

	for (uint8_t i = RETRY_EVEN; i < c->tries && wait < RETRY_MAX_US; i++)
		wait *= 2;
	return wait < RETRY_MAX_US ? wait : RETRY_MAX_US;
}

static bool has_session(const struct members *m, const struct contact *c)
{
	uint64_t start;

	return seal_session(m->seal, &c->to, &start);
}

static void send_new(struct members *m, struct mail *mail, struct contact *c)
{
	const struct member *x = member_find(m, &c->to);
	struct flow flow = {
		.remote = c->to, .socket = FLOW_ASK, .may_fail = x && x->state == PEER_LEFT};
	struct msg msg = server_msg(MSG_NEW, &m->conf.self, &c->to);

	mail_put_base(mail, &flow, &msg, false);
	c->tries = c->tries < UINT8_MAX ? (uint8_t)(c->tries + 1) : c->tries;
	c->waiting = true;
	c->met = has_session(m, c);
	c->asked_us = m->now.mono_us;
	c->again_us = m->now.mono_us + backoff_us(c);
	c->next_us = m->now.mono_us + LOOK_US;
	m->new_count++;
}

bool members_awaits_yes(const struct members *m)
{
	for (size_t i = 0; i < 2 * MEMBER_HINTS; i++) {
		const struct contact *c = &m->contacts[i];
		if (c->to.port != 0 && !contact_is_member(m, c) && has_session(m, c))
			return true;
	}
	return false;
}

/* Whether the last join request (NEW) only triggered the handshake (seal.h). The other server did
 * not process the request then, so it must be sent again. */
static bool has_just_met(const struct members *m, const struct contact *c)
{
	return c->waiting && !c->met && has_session(m, c);
}

/* Whether to stop contacting this address: it has no tries left, and no reply (YES) can still come.
 * Never true for a seed. */
static bool contact_is_over(const struct members *m, const struct contact *c)
{
	if (c->seed || c->tries < c->tries_max)
		return false;
	return !c->waiting || m->now.mono_us - c->asked_us >= YES_US;
}

/* Does what is due for one address that we try to join. Returns false if the rate limit or a full
 * outbox prevents sending its join request (NEW) now. */
static bool run_contact(struct members *m, struct mail *mail, struct contact *c)
{
	if (contact_is_over(m, c)) {
		*c = (struct contact){};
		return true;
	}
	if (c->seed && contact_is_member(m, c)) {
		c->tries = 0;
		c->silent_us = m->now.mono_us;
		c->next_us = m->now.mono_us + RETRY_MAX_US;
		return true;
	}
	if (!c->seed && c->tries >= c->tries_max) {
		c->next_us = c->asked_us + YES_US;
		return true;
	}
	if (has_just_met(m, c)) {
		c->tries = 0;
	} else if (m->now.mono_us < c->again_us) {
		c->next_us = m->now.mono_us - c->asked_us < RETRY_US && !c->met
		                     ? m->now.mono_us + LOOK_US
		                     : c->again_us;
		return true;
	}
	if (m->new_count >= MEMBER_HINTS_S)
		return false;
	if (mail_room(mail) < 1) {
		m->urgent = true;
		return false;
	}
	send_new(m, mail, c);
	return true;
}

static void run_contacts(struct members *m, struct mail *mail)
{
	uint64_t now = m->now.mono_us;

	if (now - m->new_from_us >= SECOND_US) {
		m->new_from_us = now;
		m->new_count = 0;
	}
	m->join_us = UINT64_MAX;
	for (uint16_t i = 0; i < 2 * MEMBER_HINTS; i++) {
		uint16_t at = (uint16_t)((m->contact_at + i) % (2 * MEMBER_HINTS));
		struct contact *c = &m->contacts[at];
		if (c->to.port != 0 && c->next_us <= now && !run_contact(m, mail, c)) {
			m->contact_at = at; /* the next call begins with this contact */
			m->join_us = m->new_from_us + SECOND_US;
			return;
		}
		if (c->to.port != 0 && c->next_us < m->join_us)
			m->join_us = c->next_us;
	}
}

void member_tell_of(struct mail *mail, const struct member *x, const struct member *to)
{
	struct flow flow = {.remote = to->id, .socket = FLOW_PEER};
	struct msg msg = server_msg(MSG_NEW_SERV, &x->id, &to->id);

	mail_put_base(mail, &flow, &msg, to->start != 0);
}

/* Announces a new member (NEW_SERV) to some of the members that speak only the base protocol, which
 * get no gossip. */
static void tell_base(struct members *m, struct mail *mail, struct member *newcomer)
{
	unsigned told = 0;

	newcomer->newcomer = false;
	for (uint16_t i = 0; i < m->count && told < BASE_TOLD; i++) {
		const struct member *x = &m->all[m->sorted[i]];
		if (!x->base_up || x == newcomer)
			continue;
		member_tell_of(mail, newcomer, x);
		told++;
	}
}

static void tell_newcomers(struct members *m, struct mail *mail)
{
	m->newcomers = false;
	for (uint16_t i = 0; i < m->count && m->base_up > 0; i++) {
		struct member *x = &m->all[m->sorted[i]];
		if (!x->newcomer || !x->up)
			continue;
		if (mail_room(mail) < BASE_TOLD) {
			m->newcomers = m->urgent = true;
			return;
		}
		tell_base(m, mail, x);
	}
}

void members_join(struct members *m, struct mail *mail)
{
	if (m->now.mono_us >= m->join_us)
		run_contacts(m, mail);
	if (m->newcomers)
		tell_newcomers(m, mail);
}

/* The address that a NEW or NEW_SERV names. When it names no port, our own peer port is assumed. */
static struct addr said_id(const struct members *m, const struct msg_server *said)
{
	return (struct addr){
		.ip = said->ip, .port = said->has_port ? said->port : m->conf.self.port};
}

/* Finds or adds the member that sent a NEW or YES. Returns NULL if the list is full. */
static struct member *member_meet(
	struct members *m, const struct addr *id, const struct packet *packet)
{
	struct member *x = member_find(m, id);

	if (!x) {
		x = member_add(m, id);
		if (!x)
			return NULL;
		x->start = packet ? packet->start : 0;
		member_changed(m, x);
		member_news(m, x);
		return x;
	}
	/* Without encryption, a restarted server first sends a plain NEW or YES, which has no id of
	 * its run. Forget what we knew of its previous run. */
	if (!packet && !x->up) {
		if (x->start != 0) {
			x->last_start = x->start;
			x->last_incarnation = x->incarnation;
		}
		x->start = 0;
		x->incarnation = 0;
		x->recalled = false;
		x->has_profile = false;
		x->profile = (struct peer_profile){};
		x->openings = 0;
		member_set_state(m, x, PEER_ALIVE);
		member_news(m, x);
	}
	return x;
}

static void welcome(struct members *m, const struct source *from, const struct member *x)
{
	struct msg yes = {.type = MSG_YES};
	struct member *others[SERVERS_TOLD];
	size_t n = members_pick(m, x, false, others, SERVERS_TOLD);
	bool in_envelope = from->packet != NULL;

	mail_put_base(from->mail, from->flow, &yes, in_envelope);
	for (size_t i = 0; i < n && mail_fits(from->mail, from->flow) > 0; i++) {
		struct msg msg = server_msg(MSG_NEW_SERV, &others[i]->id, &x->id);
		mail_put_base(from->mail, from->flow, &msg, in_envelope);
	}
}

void member_take_new(struct members *m, const struct source *from, const struct msg *msg)
{
	struct addr id = said_id(m, &msg->new_server);
	bool from_itself = from->packet ? addr_equal(&from->packet->id, &id)
	                                : ip_equal(&from->flow->remote.ip, &id.ip);
	struct member *x = from_itself && members_id_ok(m, &id) && !m->parted
	                           ? member_meet(m, &id, from->packet)
	                           : NULL;

	if (!x) {
		stats_inc(m->stats, STATS_NEW_REFUSED);
		return;
	}
	welcome(m, from, x);
	member_ask(m, from->mail, x, true);
}

static bool may_answer(const struct members *m, const struct contact *c)
{
	return c->to.port != 0 && c->waiting && m->now.mono_us - c->asked_us < YES_US;
}

/* Finds the contact to which a YES replies. If the YES came in an envelope, the sender's id may
 * differ from the address that NEW was sent to. Without an envelope, the reply may come from
 * another port. */
static struct contact *contact_of(struct members *m, const struct source *from)
{
	const struct addr *remote = &from->flow->remote;
	const struct addr *id = from->packet ? &from->packet->id : remote;
	struct contact *near = NULL;

	for (size_t i = 0; i < 2 * MEMBER_HINTS; i++) {
		struct contact *c = &m->contacts[i];
		if (!may_answer(m, c))
			continue;
		if (addr_equal(&c->to, id) || addr_equal(&c->to, remote))
			return c;
		if (!near && ip_equal(&c->to.ip, &remote->ip))
			near = c;
	}
	return near;
}

void member_take_yes(struct members *m, const struct source *from, const struct msg *)
{
	struct contact *c = contact_of(m, from);
	struct addr id;

	if (!c) {
		stats_inc(m->stats, STATS_YES_UNEXPECTED);
		return;
	}
	id = from->packet ? from->packet->id : c->to;
	c->waiting = false;
	c->member = id;
	m->view_changed = true;
	if (!c->seed)
		c->tries = c->tries_max;
	struct member *x = member_meet(m, &id, from->packet);
	if (!x)
		return;
	member_ask(m, from->mail, x, true);
	if (from->packet && !m->synced)
		members_sync(m, from->mail, x);
}

void member_take_new_serv(struct members *m, const struct source *from, const struct msg *msg)
{
	struct addr id = said_id(m, &msg->new_serv);
	const struct ip *teller = from->packet ? &from->packet->id.ip : &from->flow->remote.ip;
	uint16_t at = members_at_ip(m, teller);

	/* Without encryption, accept hints only from the IP of a member. */
	if (!from->packet && (at == m->count || !ip_equal(&m->all[m->sorted[at]].id.ip, teller)))
		stats_inc(m->stats, STATS_HINTS_DROPPED);
	else
		members_hint(m, &id, teller);
}

void member_take_deco(struct members *m, const struct source *from, const struct msg *)
{
	struct member *x = from->packet ? from->member : member_find(m, &from->flow->remote);

	if (!x || x->slot == 0 || x->state == PEER_LEFT || x->stopped) {
		stats_inc(m->stats, STATS_DECO_REFUSED);
		return;
	}
	/* A member that was not drained will come back with the records on its disk, so it only
	 * counts as dead. One that speaks only the base protocol owns no records, so it has
	 * left. */
	bool for_good = x->start == 0 || member_is_drained(x);
	x->stopped = !for_good;
	member_set_state(m, x, for_good ? PEER_LEFT : PEER_DEAD);
	member_news(m, x);
}

/* Sends DECO (goodbye) to x. A plain DECO is accepted only from the peer port, but we may send from
 * another port. So a member that has a session with us gets it in an envelope (seal.h). Our latest
 * gossip about ourselves goes first: if that arrived later through other members, it would mark
 * this server as alive again. */
static void say_bye(struct members *m, struct mail *mail, const struct member *x)
{
	static const struct msg bye = {.type = MSG_DECO};
	struct flow flow = {.remote = x->id, .socket = FLOW_PEER};
	uint64_t start;
	bool in_envelope = seal_session(m->seal, &x->id, &start);

	if (in_envelope)
		members_send_own_update(m, mail, &flow);
	mail_put_base(mail, &flow, &bye, in_envelope);
}

/* Sends DECO (goodbye) to all members that are up, or, if deco is false, a probe with the
 * 'restarting' flag. Returns true if the send batch filled up before all were sent. */
static bool say_to_all(struct members *m, struct mail *mail, bool deco)
{
	m->now = *mail->now;
	for (; m->part_at < m->count; m->part_at++) {
		struct member *x = &m->all[m->sorted[m->part_at]];
		if (!x->up)
			continue;
		if (mail_room(mail) < MEMBER_ASK_ROOM)
			return true;
		if (deco)
			say_bye(m, mail, x);
		else
			member_ask(m, mail, x, false);
	}
	m->part_at = 0;
	return false;
}

bool members_part(struct members *m, struct mail *mail)
{
	m->parted = true;
	return say_to_all(m, mail, true);
}

bool members_announce_restart(struct members *m, struct mail *mail)
{
	m->restarting = true;
	return say_to_all(m, mail, false);
}
