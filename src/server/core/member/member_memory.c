/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Saves the member list for the next run of the server, and restores it. The format:
 *
 *     FORMAT u8 (1) | 0 u8 | COUNT u16 | COUNT × ENTRY without a profile (wire/peer.h)
 *
 * The first entry is the server's own. The state "leaving" marks a member that announced its stop;
 * it has no other use here. Releases that do not know this count such a member as dead.
 */
#include "core/member/member_impl.h"

#include <assert.h>

#define FORMAT           1
#define STOPPED          PEER_LEAVING
#define MEMBER_LEAP_SELF (UINT32_C(1) << 30) /* no incarnation can be so far ahead */
/* members restored from the disk are gossiped about after TELL_AFTER × drop_after_us */
#define TELL_AFTER 2

static uint8_t stored_state(const struct member *x)
{
	return x->stopped ? STOPPED : x->state;
}

uint64_t member_memo(const struct member *x)
{
	if (x->start == 0 || x->incarnation == 0)
		return 0;
	/* Changes with the member's run id, incarnation or state, except for rare collisions. */
	return (x->start ^ x->incarnation * UINT64_C(0x9e3779b97f4a7c15)) + stored_state(x);
}

/* Fills in the entry to save for a member. Returns false if there is none: members that speak only
 * the base protocol announce themselves, so they are not saved. A member that has just rejoined
 * without encryption looks like one of those, so the id of its last known run is saved. */
static bool find_entry(const struct members *m, const struct member *x, struct peer_entry *e)
{
	*e = member_entry(x, false);
	e->state = stored_state(x);
	if (x->start == 0 && m->now.mono_us - x->since_us < m->conf.suspect_after_us) {
		e->start = x->last_start;
		e->incarnation = x->last_incarnation;
	}
	return e->start != 0 && e->incarnation != 0;
}

size_t members_memory(const struct members *m, uint8_t to[static MEMBER_MEMORY])
{
	struct writer w = writer_of(to, MEMBER_MEMORY);
	struct peer_entry self = member_entry(&m->all[0], false);
	uint16_t count = 1;

	write_u8(&w, FORMAT);
	write_u8(&w, 0);
	write_u16(&w, 0);
	peer_write_entry(&w, &self);
	for (uint16_t i = 0; i < m->count; i++) {
		const struct member *x = &m->all[m->sorted[i]];
		struct peer_entry e;
		if (x->slot == 0 || !find_entry(m, x, &e))
			continue;
		peer_write_entry(&w, &e);
		count++;
	}
	assert(!w.failed);
	store_be16(to + 2, count);
	return writer_used(&w);
}

uint64_t members_memory_epoch(const struct members *m)
{
	return m->memory_epoch;
}

/* Restores the saved entry about this server itself. If this server had another address then, the
 * member at that address is marked as left. If another server runs there by now, perhaps with a
 * copy of this disk, it will refute that. If the disk was read late, gossip may already have named
 * that address: the member is then marked only if its run id is the saved one. */
static void recall_self(struct members *m, const struct peer_entry *e)
{
	uint32_t ahead = e->incarnation - members_self(m)->incarnation;

	/* If the clock was set back, or the restart took less than a second, the new incarnation
	 * must be raised above the saved one. */
	if (addr_equal(&e->id, &m->conf.self)) {
		if (ahead < MEMBER_LEAP_SELF)
			members_raise(m, e->incarnation);
		return;
	}
	struct member *x = member_find(m, &e->id);
	if (!x)
		x = member_add(m, &e->id);
	else if (x->start != e->start)
		return;
	if (!x)
		return;
	x->start = e->start;
	if (x->incarnation < e->incarnation)
		x->incarnation = e->incarnation;
	member_set_state(m, x, PEER_LEFT);
	member_news(m, x);
}

static void recall(struct members *m, const struct peer_entry *e)
{
	struct member *x = members_id_ok(m, &e->id) && !member_find(m, &e->id)
	                           ? member_add(m, &e->id)
	                           : NULL;

	if (!x)
		return;
	x->start = e->start;
	x->incarnation = e->incarnation;
	x->recalled = e->state != PEER_LEFT;
	x->awaited = e->state == PEER_ALIVE || e->state == PEER_SUSPECT;
	x->stopped = e->state == STOPPED;
	m->recalling |= x->recalled;
	member_set_state(m, x, x->recalled ? PEER_DEAD : PEER_LEFT);
	if (x->recalled)
		members_seek(m, &x->id);
}

static bool is_good(struct span entries, uint16_t count)
{
	struct peer_entry e;
	uint16_t n = 0;

	while (peer_entry_next(&entries, &e)) {
		if (e.start == 0 || e.incarnation == 0 || !ip_is_unicast(&e.id.ip))
			return false;
		n++;
	}
	return entries.len == 0 && n == count && n > 0;
}

uint16_t members_memory_entries(struct span memory, struct span *entries)
{
	struct reader r = reader_of(memory.p, memory.len);
	bool known = read_u8(&r) == FORMAT && read_u8(&r) == 0;
	uint16_t count = read_u16(&r);

	*entries = read_rest(&r);
	return !r.failed && known && is_good(*entries, count) ? count : 0;
}

void members_recall(struct members *m, struct span memory)
{
	struct span entries;
	uint16_t count = members_memory_entries(memory, &entries);
	struct peer_entry e;

	if (count == 0)
		return;
	peer_entry_next(&entries, &e);
	recall_self(m, &e);
	while (peer_entry_next(&entries, &e))
		recall(m, &e);
	m->recalled_us = m->now.mono_us;
	m->recalled_count = count;
	if (m->recalling)
		m->bootstrapped = m->settled = false;
}

/* Whether we have another server's whole member list, and have had the time to send NEW to every
 * member. */
static bool has_heard_another(const struct members *m)
{
	return m->bootstrapped && m->synced && !m->sync.active && m->up > m->base_up &&
	       m->now.mono_us - m->recalled_us >= m->count * (SECOND_US / MEMBER_HINTS_S);
}

/* Once gossiped, a state restored from the disk is an update like any other, and a server that
 * knows better corrects it. But a member that was up before our restart (`awaited`) may be alive
 * and just not reached yet. So such members are gossiped about only after a timeout, or when a new
 * server has joined, which has no other way to learn of them. */
void members_tell_recalled(struct members *m)
{
	bool is_late = m->now.mono_us - m->recalled_us >= TELL_AFTER * m->conf.drop_after_us;
	bool tells_all = is_late || m->count > m->recalled_count;

	if (!m->recalling || !(is_late || has_heard_another(m)))
		return;
	m->recalling = false;
	for (uint16_t i = 0; i < m->count; i++) {
		struct member *x = &m->all[m->sorted[i]];
		if (!x->recalled)
			continue;
		if (x->awaited && !tells_all) {
			m->recalling = true;
			continue;
		}
		x->recalled = false;
		member_changed(m, x);
		member_news(m, x);
		m->hails = MEMBER_ASKS;
		m->urgent = true;
	}
}

bool members_has_untold(const struct members *m)
{
	for (uint16_t i = 0; i < m->count && m->recalling; i++) {
		const struct member *x = &m->all[m->sorted[i]];
		if (x->recalled && x->state != PEER_LEFT)
			return true;
	}
	return false;
}

static bool all_are_here(const struct members *m)
{
	for (uint16_t i = 0; i < m->count; i++) {
		const struct member *x = &m->all[m->sorted[i]];
		if (x->recalled && x->awaited)
			return false;
	}
	return members_unmet_seeds(m) == 0 && (m->up == 0 || m->synced);
}

uint64_t members_bootstrap_due(const struct members *m)
{
	bool is_told = (m->up > m->base_up && !m->synced) || members_awaits_yes(m);

	return m->find_end_us + (is_told ? MEMBER_TOLD_MS * UINT64_C(1000) : 0);
}

void members_try_bootstrap(struct members *m)
{
	if (m->bootstrapped || (m->now.mono_us < members_bootstrap_due(m) && !all_are_here(m)))
		return;
	m->bootstrapped = m->view_changed = true;
}
