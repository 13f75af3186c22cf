/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/repair/repair_impl.h"

#include <string.h>

/* A change from one view to the next. */
struct change {
	struct repair *r;
	const struct view *old, *new;
	bool same_slots; /* each member index of the old view has the same member in the new */
	bool first;      /* there was no view before */
	bool behind;     /* returning members may have acknowledged writes that we lack */
	uint64_t now_us;
	bool stays[RING_SLOTS]; /* per member index: the same member has it in both views */
};

static bool same_member(const struct view *a, const struct view *b, uint16_t slot)
{
	return slot < a->slots && slot < b->slots &&
	       addr_equal(&a->members[slot].id, &b->members[slot].id);
}

static bool same_slots(const struct view *a, const struct view *b)
{
	for (uint16_t i = 0; i < a->slots && i < b->slots; i++)
		if (a->members[i].id.port != 0 && !same_member(a, b, i))
			return false;
	return true;
}

/* Whether the index `slot` belongs to the same member in both views. */
static bool stays(const struct change *c, uint16_t slot)
{
	return slot < RING_SLOTS && c->stays[slot];
}

static bool same_row(const struct change *c, uint32_t p)
{
	size_t len = c->new->row_len;

	if (!c->same_slots || c->old->row_len != len || c->old->replicas != c->new->replicas)
		return false;
	return memcmp(view_row(c->old, p), view_row(c->new, p), len * sizeof(uint16_t)) == 0;
}

/* Converts a bit mask over the partition's servers in the old view into the mask of the same
 * servers in the new view. */
static uint32_t moved(const struct change *c, uint32_t p, uint32_t mask)
{
	const uint16_t *row = view_row(c->old, p);
	uint32_t found = 0;

	for (uint32_t i = 0; i < c->old->row_len && mask >> i; i++)
		if (mask >> i & 1 && stays(c, row[i]))
			found |= repair_bit(c->r, p, row[i]);
	return found;
}

static void move_masks(const struct change *c, uint32_t p)
{
	struct repair_part *x = &c->r->part[p];

	x->heard = moved(c, p, x->heard);
	x->whole = moved(c, p, x->whole);
	x->have = moved(c, p, x->have);
	x->want = moved(c, p, x->want);
	x->ask = moved(c, p, x->ask);
	x->confirmed = moved(c, p, x->confirmed);
	x->again = moved(c, p, x->again);
	repair_set_unsynced(c->r, p, moved(c, p, x->unsynced));
	x->guest = RING_NONE;
	partset_put(&c->r->soon, p, x->ask != 0);
	repair_queue(c->r, p);
}

/* Whether the member with the index `slot` is alive in the new view, and either was not alive in
 * the old one or has restarted. */
static bool has_come(const struct change *c, uint16_t slot)
{
	if (!view_in_sight(&c->new->members[slot]) || c->new->members[slot].self)
		return false;
	return c->first || !stays(c, slot) || !view_in_sight(&c->old->members[slot]) ||
	       c->old->members[slot].start != c->new->members[slot].start;
}

/* Returns the mask of the partition's servers that have just become reachable, or are new among its
 * owners and runners-up. We have not compared the partition with them yet. */
static uint32_t comers(const struct change *c, uint32_t p)
{
	const uint16_t *row = view_row(c->new, p);
	uint32_t stood = c->first ? 0 : moved(c, p, UINT32_MAX), mask = 0;

	for (uint32_t i = 0; i < c->new->row_len; i++)
		if (row[i] != RING_NONE && (has_come(c, row[i]) || !(stood >> i & 1)))
			mask |= 1u << i;
	return mask;
}

/* If a forgotten member is back, or a dead one that has run all the time, returns how many were
 * forgotten: they may have been running together behind a network split. Otherwise 0. */
static uint32_t count_forgotten(const struct change *c)
{
	uint32_t count = 0;
	bool back = false;

	for (uint16_t slot = 0; slot < c->old->slots; slot++) {
		const struct view_member *was = &c->old->members[slot];
		count += was->state == PEER_LEFT;
		if (same_member(c->old, c->new, slot) && view_in_sight(&c->new->members[slot]))
			back |= was->state == PEER_LEFT ||
			        (was->state == PEER_DEAD &&
					was->start == c->new->members[slot].start);
	}
	return back ? count : 0;
}

/* Whether enough members were unreachable to form a write quorum among themselves. */
static bool is_behind(const struct change *c)
{
	return c->first || view_unseen(c->old) + count_forgotten(c) >= c->new->least_quorum;
}

/* This server owns the partition from now on, or must treat it as if it had just become an
 * owner. */
static void gain_partition(const struct change *c, uint32_t p)
{
	bool known = c->new->alone;

	repair_reset(c->r, p, c->now_us);
	repair_mark(c->r, p, true, known ? PARTITION_COMPLETE : PARTITION_PARTIAL);
	repair_set_unsynced(c->r, p, known ? 0 : repair_sighted(c->r, p, UINT32_MAX));
}

/* Whether an owner of the partition has become unreachable. A write that it coordinated may have
 * reached only some of the other owners. */
static bool has_lost(const struct change *c, uint32_t p)
{
	const uint16_t *row = view_row(c->old, p);

	for (uint32_t i = 0; i < c->old->replicas && !c->first; i++)
		if (row[i] != RING_NONE && view_in_sight(&c->old->members[row[i]]) &&
			!(stays(c, row[i]) && view_in_sight(&c->new->members[row[i]])))
			return true;
	return false;
}

/* Handles a partition that this server owns in both views. */
static void keep_partition(const struct change *c, uint32_t p)
{
	struct repair *r = c->r;
	uint32_t came = comers(c, p) & repair_reach(r, p, UINT32_MAX);
	uint32_t unsynced = r->part[p].unsynced | came | (has_lost(c, p) ? repair_owners(r, p) : 0);

	if (c->new->alone ? partition_state_get(r->parts, p) != PARTITION_COMPLETE
			  : came && c->behind)
		gain_partition(c, p);
	else
		repair_set_unsynced(r, p, repair_sighted(r, p, unsynced));
}

/* This server no longer owns the partition. If its copy was complete, the owners need to know that
 * even when the copy is empty. So this server tells them at once, and again from time to time. */
static void lose_partition(const struct change *c, uint32_t p)
{
	struct repair *r = c->r;
	enum partition_state state = partition_state_get(r->parts, p);

	if (state == PARTITION_PARTIAL && table_is_empty(r->table, p))
		state = PARTITION_NONE;
	repair_reset(r, p, c->now_us);
	repair_set_unsynced(r, p, 0);
	repair_mark(r, p, false, state);
	if (state == PARTITION_COMPLETE)
		repair_ask(r, p, repair_owners(r, p));
}

static void change_part(const struct change *c, uint32_t p)
{
	struct repair *r = c->r;
	struct repair_part *x = &r->part[p];
	bool owns = view_owns(c->new, p, c->new->self);

	if (!c->first && !same_row(c, p))
		move_masks(c, p);
	if (owns && !x->owned)
		gain_partition(c, p);
	else if (owns)
		keep_partition(c, p);
	else if (x->owned)
		lose_partition(c, p);
	else if (partition_state_get(r->parts, p) == PARTITION_NONE && table_is_whole(r->table) &&
		 !table_is_empty(r->table, p))
		repair_mark(r, p, false, PARTITION_PARTIAL);
}

/* Drops the queued CONFIRMs that the new view makes wrong: those whose receiver's index belongs to
 * another member now, and those for partitions that we no longer own and so may delete. */
static void drop_confirms(const struct change *c)
{
	struct repair *r = c->r;
	size_t kept = 0;

	for (size_t i = 0; i < r->confirm_count; i++)
		if (r->part[r->confirms[i].partition].owned && stays(c, r->confirms[i].slot))
			r->confirms[kept++] = r->confirms[i];
	repair_count(r, STATS_CONFIRMS_LOST, r->confirm_count - kept);
	r->confirm_count = kept;
}

void repair_set_view(struct repair *r, const struct view *v, const struct now *now)
{
	const struct view *old = r->view;
	struct change c = {
		.r = r,
		.old = old ? old : v,
		.new = v,
		.same_slots = !old || same_slots(old, v),
		.first = !old,
		.now_us = now->mono_us,
	};

	c.behind = is_behind(&c);
	r->view = v;
	r->now_us = now->mono_us;
	for (uint16_t slot = 0; slot < RING_SLOTS; slot++) {
		c.stays[slot] = same_member(c.old, v, slot);
		r->can_ask[slot] = view_can_ask(v, slot);
	}
	for (uint32_t p = 0; p < TABLE_PARTITIONS; p++)
		change_part(&c, p);
	repair_drop_jobs(r, c.old, false);
	drop_confirms(&c);
	repair_hurry(r, now->mono_us);
}

void repair_doubt(struct repair *r, uint64_t now_us)
{
	for (uint32_t p = 0; p < TABLE_PARTITIONS; p++) {
		bool owned = r->part[p].owned;
		if (!owned && partition_state_get(r->parts, p) == PARTITION_NONE)
			continue;
		repair_reset(r, p, now_us);
		repair_mark(
			r, p, owned, owned ? PARTITION_PARTIAL : partition_state_get(r->parts, p));
		repair_set_unsynced(r, p, owned ? repair_sighted(r, p, UINT32_MAX) : 0);
	}
	repair_drop_jobs(r, r->view, true);
	repair_hurry(r, now_us);
}
