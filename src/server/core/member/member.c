/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/member/member.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "base/keyed.h"
#include "core/member/member_impl.h"

static_assert(SEAL_KEYS_MAX == PEER_KEYS_MAX, "a profile must hold the ids of all keys");
static_assert(RING_REPLICAS == PEER_REPLICAS_MAX, "a profile must allow the ring's replica count");
static_assert(sizeof(struct peer_profile) <= PEER_ENTRY_MAX - PEER_ENTRY_MIN + 1,
	"a profile has no gaps between its members");

#define WEIGHT_MAX      100
#define DEATHS_COUNT_US (600 * SECOND_US) /* window in which repeated deaths count as flapping */
#define HOLD_FIRST_US   (10 * SECOND_US)
#define HOLD_FEW_US     (3 * SECOND_US)
#define HOLD_DOUBLINGS  4

/* Copies at most max bytes, without a terminating NUL. Returns the length. */
static uint8_t copy_text(char *to, const char *text, size_t max)
{
	size_t len = strnlen(text, max);

	memcpy(to, text, len);
	return (uint8_t)len;
}

static struct peer_profile own_profile(const struct members *m)
{
	bool held = m->now.mono_us < m->held_until_us;
	struct peer_profile p = {
		.weight = held ? 0 : m->conf.weight,
		.flags = (uint8_t)((m->settled ? PEER_MEMBER_SETTLED : 0) |
				   (m->leaving ? PEER_MEMBER_LEAVING : 0) |
				   (m->for_good ? PEER_MEMBER_DRAINED : 0)),
		.replicas = m->conf.replicas,
		.quorum = m->conf.write_quorum,
		.client_port = m->conf.client_port,
		.keepalive_port = m->conf.keepalive_port,
	};

	p.zone_len = copy_text(p.zone, m->conf.zone, sizeof(p.zone));
	p.version_len = copy_text(p.version, m->conf.version, sizeof(p.version));
	p.key_count = seal_key_ids(m->seal, p.key_ids);
	return p;
}

/* memcmp() is safe here: the struct has no padding, and the unused bytes of its strings and key ids
 * are zero. */
static bool same_profile(const struct peer_profile *a, const struct peer_profile *b)
{
	return memcmp(a, b, offsetof(struct peer_profile, key_ids) + sizeof(a->key_ids)) == 0;
}

/* The first incarnation number is the Unix time in seconds, so that it is higher than any that an
 * earlier run of this server reached. */
static uint32_t first_incarnation(const struct now *now)
{
	uint32_t s = (uint32_t)(now->wall_ms / 1000);

	return s ? s : 1;
}

static void init_self(struct members *m)
{
	struct member *self = members_self(m);

	self->id = m->conf.self;
	self->state = PEER_ALIVE;
	self->start = seal_start(m->seal);
	self->incarnation = self->profile_incarnation = first_incarnation(&m->now);
	self->has_profile = true;
	self->profile = own_profile(m);
	link_init(&self->news);
	m->count = m->slots = 1; /* sorted[0] is slot 0 */
	member_changed(m, self);
}

struct members *members_new(const struct member_conf *conf, struct seal *seal, struct stats *stats,
	uint64_t random, bool has_seeds, const struct now *now)
{
	struct members *m = calloc(1, sizeof(*m));

	if (!m)
		return NULL;
	m->ring = ring_new(conf->replicas);
	if (!m->ring) {
		free(m);
		return NULL;
	}
	m->conf = *conf;
	m->replicas = conf->replicas;
	m->least_quorum = conf->write_quorum;
	m->seal = seal;
	m->stats = stats;
	m->now = *now;
	m->bootstrapped = m->settled = !has_seeds;
	m->awaits_seeds = has_seeds;
	m->agreed_us = m->round_us = now->mono_us;
	m->find_end_us = now->mono_us + MEMBER_FIND_MS * UINT64_C(1000);
	m->join_us = UINT64_MAX;
	rng_init(&m->rng, random);
	heap_init(&m->timers, m->timer_slots, RING_SLOTS);
	for (size_t i = 0; i < MEMBER_NEWS_MAX; i++)
		link_init(&m->news[i]);
	init_self(m);
	return m;
}

void members_free(struct members *m)
{
	if (!m)
		return;
	ring_free(m->ring);
	free(m);
}

/* Binary search: returns the first index in `sorted` whose id is not lower than id. */
static uint16_t lower_bound(const struct members *m, const struct addr *id)
{
	uint16_t low = 0, high = m->count;

	while (low < high) {
		uint16_t mid = (uint16_t)((low + high) / 2);
		if (addr_cmp(&m->all[m->sorted[mid]].id, id) < 0)
			low = (uint16_t)(mid + 1);
		else
			high = mid;
	}
	return low;
}

uint16_t members_at_ip(const struct members *m, const struct ip *ip)
{
	struct addr first = {.ip = *ip, .port = 0};

	return lower_bound(m, &first);
}

struct member *member_find(const struct members *m, const struct addr *id)
{
	uint16_t at = lower_bound(m, id);
	const struct member *x = at < m->count ? &m->all[m->sorted[at]] : NULL;

	return x && addr_equal(&x->id, id) ? (struct member *)(uintptr_t)x : NULL;
}

/* The eviction order: members that left go before dead ones. Within a state, the member that has
 * been in it for the longest goes first. */
static bool goes_before(const struct member *a, const struct member *b)
{
	if (a->state != b->state)
		return a->state == PEER_LEFT;
	return a->since_us < b->since_us;
}

static void forget_dead_member(struct members *m)
{
	struct member *oldest = NULL;

	for (uint16_t i = 0; i < m->count; i++) {
		struct member *x = &m->all[m->sorted[i]];
		if (x->state != PEER_DEAD && x->state != PEER_LEFT)
			continue;
		if (!oldest || goes_before(x, oldest))
			oldest = x;
	}
	if (!oldest)
		return;
	stats_inc(m->stats, STATS_MEMBERS_FORGOTTEN);
	member_forget(m, oldest);
}

static uint16_t free_slot(const struct members *m)
{
	uint16_t slot = 1;

	while (slot < m->slots && m->all[slot].id.port != 0)
		slot++;
	return slot;
}

struct member *member_add(struct members *m, const struct addr *id)
{
	if (m->count == RING_SLOTS)
		forget_dead_member(m);
	if (m->count == RING_SLOTS) {
		stats_inc(m->stats, STATS_MEMBERS_REFUSED);
		return NULL;
	}
	uint16_t at = lower_bound(m, id), slot = free_slot(m);
	struct member *x = &m->all[slot];

	memmove(&m->sorted[at + 1], &m->sorted[at], (m->count - at) * sizeof(m->sorted[0]));
	m->sorted[at] = slot;
	m->count++;
	if (slot == m->slots)
		m->slots++;
	*x = (struct member){
		.id = *id, .slot = slot, .state = PEER_ALIVE, .since_us = m->now.mono_us};
	link_init(&x->news);
	members_drop_hint(m, id);
	return x;
}

void member_forget(struct members *m, struct member *x)
{
	uint16_t at = lower_bound(m, &x->id);

	assert(x->slot != 0 && m->sorted[at] == x->slot);
	x->state = PEER_LEFT;
	x->recalled = false;
	member_changed(m, x);
	heap_remove(&m->timers, &x->timer);
	link_remove(&x->news);
	m->count--;
	memmove(&m->sorted[at], &m->sorted[at + 1], (m->count - at) * sizeof(m->sorted[0]));
	*x = (struct member){.slot = x->slot};
	m->view_changed = true;
	m->memory_epoch++;
}

/* Returns the member's contribution to the membership digest, or 0 if it is left out. Servers that
 * agree on the member's state compute the same value. */
static uint64_t mix_of(const struct member *x)
{
	static const uint8_t key[KEYED_KEY_LEN];
	uint8_t bytes[sizeof(x->id.ip.b) + 2 + 1 + 4 + 8];
	bool dead = x->state == PEER_DEAD;

	if (x->state == PEER_LEFT || x->start == 0 || x->incarnation == 0 || x->recalled)
		return 0;
	memcpy(bytes, x->id.ip.b, 16);
	store_be16(bytes + 16, x->id.port);
	bytes[18] = dead ? 2 : member_has_current_profile(x);
	store_be32(bytes + 19, x->incarnation);
	store_be64(bytes + 23, x->start);
	return keyed_hash64(key, bytes, sizeof(bytes));
}

static bool is_candidate(const struct member *x)
{
	bool up = x->state == PEER_ALIVE || x->state == PEER_SUSPECT;

	return up && x->start && x->has_profile;
}

static void set_candidate(struct members *m, const struct member *x)
{
	const struct peer_profile *p = &x->profile;
	struct ring_member r = {.id = x->id};

	if (is_candidate(x) && p->weight > 0) {
		r.weight = p->weight < WEIGHT_MAX ? p->weight : WEIGHT_MAX;
		r.zone = ring_zone(p->zone, p->zone_len);
		r.leaving = p->flags & PEER_MEMBER_LEAVING;
	}
	m->ring_changed |= ring_set(m->ring, x->slot, &r);
}

static void recount(uint16_t *count, bool *was, bool is)
{
	*count = (uint16_t)(*count - *was + is);
	*was = is;
}

/* Packs a member's configured replica count and write quorum into one number, to detect changes.
 * Returns 0 for this server, and for a member that is down or has not sent its settings yet. */
static uint16_t terms_of(const struct member *x)
{
	if (x->slot == 0 || !member_is_up(x) || !x->has_profile)
		return 0;
	return (uint16_t)(x->profile.replicas << 8 | x->profile.quorum);
}

void member_changed(struct members *m, struct member *x)
{
	bool up = member_is_up(x);

	if (up && !x->up && m->base_up > 0)
		m->newcomers = m->urgent = x->newcomer = true;
	/* In a small cluster, tell the others at once when a member comes or goes. */
	if (up != x->up && x->start && m->up <= MEMBER_ASKS) {
		m->hails = MEMBER_ASKS;
		m->urgent = true;
	}
	/* The member is back up. Resend it the gossip about ourselves, and forget the probes that
	 * it missed while it was down. */
	if (up && !x->up) {
		x->own_told = 0;
		x->silent_us = x->unanswered_us = 0;
	}
	recount(&m->up, &x->up, up);
	recount(&m->base_up, &x->base_up, up && x->start == 0);
	m->digest -= x->mix;
	x->mix = mix_of(x);
	m->digest += x->mix;
	set_candidate(m, x);
	m->terms_changed |= x->terms != terms_of(x);
	x->terms = terms_of(x);
	m->view_changed |= x->look != member_look(m, x);
	x->look = member_look(m, x);
	m->memory_epoch += x->memo != member_memo(x);
	x->memo = member_memo(x);
	member_arm(m, x);
}

void member_set_state(struct members *m, struct member *x, enum peer_state state)
{
	x->state = member_state_of(x, (uint8_t)state);
	x->since_us = m->now.mono_us;
	x->stopped &= x->state == PEER_DEAD;
	member_changed(m, x);
}

/* Link-local addresses are refused: they need an interface, which a member's id does not have. */
bool members_id_ok(const struct members *m, const struct addr *id)
{
	return id->port != 0 && ip_is_unicast(&id->ip) && !ip_needs_interface(&id->ip) &&
	       !addr_equal(id, &m->conf.self);
}

bool members_hint_ok(const struct members *m, const struct addr *id, const struct ip *teller)
{
	return members_id_ok(m, id) && (!ip_is_loopback(&id->ip) || ip_is_loopback(teller));
}

void members_raise(struct members *m, uint32_t above)
{
	struct member *self = members_self(m);

	/* Saturate at the maximum: wrapping around would give 0, which means 'unknown'. */
	self->incarnation = above < MEMBER_INCARNATION_MAX ? above + 1 : MEMBER_INCARNATION_MAX;
	self->profile_incarnation = self->incarnation;
	self->profile = own_profile(m);
	member_changed(m, self);
	member_news(m, self);
}

void members_say(struct members *m)
{
	struct member *self = members_self(m);
	struct peer_profile p = own_profile(m);

	if (!same_profile(&p, &self->profile))
		members_raise(m, self->incarnation);
}

/* Flap damping. The first time that others declare this server dead has no effect. From the second
 * time within DEATHS_COUNT_US, the server is held down (it owns no partitions), each time for twice
 * as long. */
void members_count_death(struct members *m)
{
	uint32_t lately = 0, doublings;
	uint64_t last_us = m->deaths_us[(m->death_count + MEMBER_DEATHS - 1) % MEMBER_DEATHS];

	/* The other servers report the same outage one after the other. Count it only once. */
	if (m->death_count && m->now.mono_us - last_us < m->conf.drop_after_us)
		return;
	m->deaths_us[m->death_count++ % MEMBER_DEATHS] = m->now.mono_us;
	for (size_t i = 0; i < MEMBER_DEATHS && i < m->death_count; i++)
		lately += m->now.mono_us - m->deaths_us[i] < DEATHS_COUNT_US;
	if (lately < 2)
		return;
	doublings = lately - 2 < HOLD_DOUBLINGS ? lately - 2 : HOLD_DOUBLINGS;
	m->held_until_us = m->now.mono_us + (HOLD_FIRST_US << doublings);
}

/* Ends the hold-down (the time in which this flapping server owns nothing) early if fewer than
 * `replicas` other servers can own partitions. Otherwise records would have too few copies, or none
 * if all servers were held down. The hold-down does not resume until this server is declared dead
 * again, or the servers would take turns. The shortage must last for HOLD_FEW_US, because a server
 * that has just come back hears the others one by one. */
void members_end_hold(struct members *m)
{
	uint32_t others = 0;

	if (m->now.mono_us >= m->held_until_us) {
		m->few_since_us = 0;
		return;
	}
	for (uint16_t i = 0; i < m->count; i++) {
		const struct member *x = &m->all[m->sorted[i]];
		others += x->slot != 0 && is_candidate(x) && member_may_own(x);
	}
	if (others >= m->replicas)
		m->few_since_us = 0;
	else if (m->few_since_us == 0)
		m->few_since_us = m->now.mono_us;
	else if (m->now.mono_us - m->few_since_us >= HOLD_FEW_US)
		m->held_until_us = 0;
}

void members_not_lonely(struct members *m)
{
	if (m->lonely)
		members_count_death(m);
	m->lonely = false;
}

size_t members_pick(
	struct members *m, const struct member *but, bool speaking, struct member **out, size_t n)
{
	uint16_t slots[RING_SLOTS];
	uint32_t count = 0;
	size_t picked = 0;

	for (uint16_t i = 0; i < m->count; i++) {
		const struct member *x = &m->all[m->sorted[i]];
		if (member_is_up(x) && x->state == PEER_ALIVE && x != but &&
			(x->start || !speaking))
			slots[count++] = x->slot;
	}
	while (picked < n && count > 0) {
		uint32_t i = rng_below(&m->rng, count);
		out[picked++] = &m->all[slots[i]];
		slots[i] = slots[--count];
	}
	return picked;
}

/* Rebuilds the ring for a new replica count. If memory runs out, the old ring stays in use. */
static void set_replicas(struct members *m, uint8_t replicas)
{
	struct ring *old = m->ring, *ring = ring_new(replicas);

	if (!ring)
		return;
	m->replicas = replicas;
	m->ring = ring;
	for (uint16_t i = 0; i < m->count; i++)
		set_candidate(m, &m->all[m->sorted[i]]);
	ring_free(old);
	m->ring_changed = m->view_changed = true;
}

void members_agree(struct members *m)
{
	uint8_t replicas = m->conf.replicas, quorum = m->conf.write_quorum;

	if (!m->terms_changed)
		return;
	m->terms_changed = false;
	for (uint16_t i = 0; i < m->count; i++) {
		const struct member *x = &m->all[m->sorted[i]];
		if (!x->up || !x->has_profile)
			continue;
		replicas = x->profile.replicas > replicas ? x->profile.replicas : replicas;
		quorum = x->profile.quorum < quorum ? x->profile.quorum : quorum;
	}
	m->view_changed |= quorum != m->least_quorum;
	m->least_quorum = quorum;
	if (replicas != m->replicas)
		set_replicas(m, replicas);
}

void members_configure(struct members *m, const struct member_conf *conf)
{
	struct member_conf old = m->conf;

	m->conf = *conf;
	m->conf.self = old.self;
	m->conf.client_port = old.client_port;
	m->conf.keepalive_port = old.keepalive_port;
	if (m->conf.write_quorum > m->conf.replicas)
		m->conf.write_quorum = m->conf.replicas;
	m->view_changed = m->terms_changed = true;
	members_say(m);
	/* Spread the change at once: until they hear of it, the other members compute different
	 * owners. */
	m->hails = MEMBER_ASKS;
	m->urgent = true;
}

const struct member_conf *members_conf(const struct members *m)
{
	return &m->conf;
}

void members_keys_changed(struct members *m)
{
	members_say(m);
	members_hurry_seeds(m);
}

void members_tick(struct members *m, struct mail *mail)
{
	uint64_t due = members_deadline(m);

	m->now = *mail->now;
	if (m->parted || m->now.mono_us < due)
		return;
	/* If this tick is late, the server was not searching for members meanwhile. Extend the
	 * bootstrap deadline by the delay. */
	if (!m->bootstrapped)
		m->find_end_us += m->now.mono_us - due;
	m->urgent = false;
	members_check_late(m);
	members_probe(m, mail);
	members_join(m, mail);
	members_try_bootstrap(m);
	members_tell_recalled(m);
}

uint64_t members_deadline(const struct members *m)
{
	if (m->parted)
		return UINT64_MAX;
	if (m->urgent)
		return m->now.mono_us;
	uint64_t due = members_probe_due(m);
	uint64_t bootstrap_us = m->bootstrapped ? UINT64_MAX : members_bootstrap_due(m);
	if (bootstrap_us < due)
		due = bootstrap_us;
	return m->join_us < due ? m->join_us : due;
}

void members_settle(struct members *m, bool settled)
{
	m->settled = settled;
	/* Publish nothing after DECO (our goodbye): a higher incarnation would mark this server as
	 * alive again. */
	if (!m->parted)
		members_say(m);
}

bool members_settled(const struct members *m)
{
	return m->settled;
}

void members_set_leaving(struct members *m, bool leaving, bool for_good)
{
	m->leaving = leaving;
	m->for_good = leaving && for_good;
	members_say(m);
	m->hails = MEMBER_ASKS;
	m->urgent = true;
}

int members_drop(struct members *m, const struct addr *id, const struct now *now)
{
	struct member *x = member_find(m, id);

	if (addr_equal(id, &m->conf.self))
		return DHT_EINVAL;
	if (!x || x->state == PEER_LEFT)
		return DHT_ENOENT;
	m->now = *now;
	if (member_is_up(x)) {
		x->dropped = true;
		member_suspect(m, x);
		member_ask_soon(m, x);
	} else if (x->start == 0) {
		member_forget(m, x);
	} else {
		member_drop(m, x);
	}
	return 0;
}
