/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/repair/repair_impl.h"

#define ALL_PLACES UINT32_MAX
#define OFFERS_US  2000000 /* time for non-owners to offer the records that they have */

/* More than MANY_LEAST + owned / MANY_SHARE partitions that await a comparison are a real backlog,
 * and not just the passing differences that the periodic round finds. */
#define MANY_LEAST 16
#define MANY_SHARE 64

static_assert(RING_ROW_MAX <= 32, "a mask needs a bit for each server of a row");

uint32_t repair_bit(const struct repair *r, uint32_t p, uint16_t slot)
{
	const uint16_t *row = view_row(r->view, p);

	for (uint32_t i = 0; i < r->view->row_len; i++)
		if (row[i] == slot && slot != RING_NONE)
			return 1u << i;
	return 0;
}

uint32_t repair_owners(const struct repair *r, uint32_t p)
{
	const uint16_t *row = view_row(r->view, p);
	uint32_t mask = 0;

	for (uint32_t i = 0; i < r->view->replicas; i++)
		if (row[i] != RING_NONE && row[i] != r->view->self)
			mask |= 1u << i;
	return mask;
}

uint32_t repair_reach(const struct repair *r, uint32_t p, uint32_t mask)
{
	const uint16_t *row = view_row(r->view, p);
	uint32_t found = 0;

	if (mask == 0)
		return 0;
	/* Branch-free, because a branch here would often be mispredicted. */
	for (uint32_t i = 0; i < r->view->row_len; i++)
		found |= (uint32_t)r->can_ask[row[i] < RING_SLOTS ? row[i] : RING_SLOTS] << i;
	return found & mask;
}

uint32_t repair_sighted(const struct repair *r, uint32_t p, uint32_t mask)
{
	const uint16_t *row = view_row(r->view, p);

	mask = repair_reach(r, p, mask);
	for (uint32_t i = 0; mask >> i; i++)
		if (mask >> i & 1 && !view_in_sight(&r->view->members[row[i]]))
			mask &= ~(1u << i);
	return mask;
}

uint64_t repair_digest(const struct repair *r, uint32_t p, uint64_t now_ms)
{
	return table_digest_of(table_digest(r->table, p, now_ms));
}

uint8_t repair_flags(const struct repair *r, uint32_t p)
{
	uint8_t flags = 0;

	if (partition_state_get(r->parts, p) == PARTITION_COMPLETE)
		flags |= PEER_PART_COMPLETE;
	if (r->part[p].owned)
		flags |= PEER_PART_OWNER;
	return flags;
}

static void count(struct repair *r, uint32_t p, uint32_t by)
{
	enum partition_state state = partition_state_get(r->parts, p);

	if (r->part[p].owned) {
		r->owned += by;
		r->partial += state == PARTITION_PARTIAL ? by : 0;
		r->unsynced += r->part[p].unsynced ? by : 0;
	} else {
		r->kept += state != PARTITION_NONE ? by : 0;
	}
}

/* Adds the partition to r->fast, the set that repair_pass() visits, if it needs repair work.
 * Otherwise removes it. */
static void hurry_up(struct repair *r, uint32_t p)
{
	const struct repair_part *x = &r->part[p];
	enum partition_state state = partition_state_get(r->parts, p);

	partset_put(&r->fast, p,
		x->owned ? state == PARTITION_PARTIAL || x->unsynced : state != PARTITION_NONE);
}

void repair_mark(struct repair *r, uint32_t p, bool owned, enum partition_state state)
{
	count(r, p, UINT32_MAX);
	r->part[p].owned = owned;
	partition_state_set(r->parts, p, state);
	count(r, p, 1);
	hurry_up(r, p);
	repair_queue(r, p);
}

/* Publishes to the lanes whether another server may have records of the partition that we lack.
 * That includes a non-owner (`guest`) that has offered records which we have not pulled yet. */
static void tell_unsynced(struct repair *r, uint32_t p)
{
	const struct repair_part *x = &r->part[p];

	partition_state_set_unsynced(r->parts, p, x->unsynced != 0 || x->guest != RING_NONE);
}

void repair_set_unsynced(struct repair *r, uint32_t p, uint32_t mask)
{
	if (mask == r->part[p].unsynced)
		return;
	if (r->part[p].unsynced == 0)
		r->part[p].unsynced_us = r->now_us;
	count(r, p, UINT32_MAX);
	r->part[p].unsynced = mask;
	r->part[p].again &= mask;
	tell_unsynced(r, p);
	count(r, p, 1);
	if (r->unsynced > MANY_LEAST + r->owned / MANY_SHARE)
		r->many_us = r->now_us;
	hurry_up(r, p);
}

void repair_compare_again(struct repair *r, uint32_t p, uint32_t mask)
{
	struct repair_part *x = &r->part[p];

	x->again |= repair_sighted(r, p, mask);
	x->again_us = r->now_us;
	repair_set_unsynced(r, p, x->unsynced | x->again);
}

void repair_reset(struct repair *r, uint32_t p, uint64_t now_us)
{
	struct repair_part *x = &r->part[p];

	x->heard = x->whole = x->have = x->want = x->ask = x->confirmed = 0;
	x->guest = RING_NONE;
	x->authority = false;
	x->since_us = now_us;
	partset_put(&r->soon, p, false);
	repair_queue(r, p);
}

void repair_queue(struct repair *r, uint32_t p)
{
	const struct repair_part *x = &r->part[p];
	bool in = x->owned && !x->pulling && (x->want || x->guest != RING_NONE);
	bool partial = partition_state_get(r->parts, p) == PARTITION_PARTIAL;

	partset_put(&r->want[0], p, in && partial);
	partset_put(&r->want[1], p, in && !partial);
	tell_unsynced(r, p);
}

void repair_ask(struct repair *r, uint32_t p, uint32_t mask)
{
	struct repair_part *x = &r->part[p];

	x->ask |= repair_reach(r, p, mask);
	partset_put(&r->soon, p, x->ask != 0);
}

void repair_want(struct repair *r, uint32_t p, uint16_t slot, uint64_t now_us)
{
	struct repair_part *x = &r->part[p];
	uint32_t bit = repair_bit(r, p, slot);

	if (!x->owned || x->rest_us > now_us || !view_can_ask(r->view, slot))
		return;
	if (bit)
		x->want |= bit;
	else if (x->guest == RING_NONE)
		x->guest = slot;
	repair_queue(r, p);
}

/* If a server has only now become complete, it may have received records since we last had all of
 * its records, so its bit in x->have is cleared. For a partition that we store without owning it,
 * only an owner counts as complete. */
void repair_heard(struct repair *r, uint32_t p, uint16_t slot, uint8_t flags, bool have)
{
	struct repair_part *x = &r->part[p];
	uint32_t bit = repair_bit(r, p, slot);
	bool whole = flags & PEER_PART_COMPLETE && (x->owned || flags & PEER_PART_OWNER);

	if (whole && !(x->whole & bit))
		x->have &= ~bit;
	if (have)
		repair_set_unsynced(r, p, (x->unsynced & ~bit) | x->again);
	x->heard |= bit;
	x->whole = whole ? x->whole | bit : x->whole & ~bit;
	x->have |= have ? bit : 0;
	x->authority |= x->owned && whole && have;
}

static bool is_partial(const struct repair *r, uint32_t p)
{
	return r->part[p].owned && partition_state_get(r->parts, p) == PARTITION_PARTIAL;
}

/* How many complete owners it takes to overlap with any write quorum. */
static int enough(const struct view *v)
{
	return v->least_quorum < v->replicas ? v->replicas - v->least_quorum + 1 : 1;
}

/* Whether another server has records of the partition that we still have to pull. */
static bool has_offers(const struct repair *r, uint32_t p)
{
	const struct repair_part *x = &r->part[p];

	return x->pulling || x->guest != RING_NONE || repair_reach(r, p, x->want);
}

static bool is_complete(const struct repair *r, uint32_t p, uint64_t now_us)
{
	const struct repair_part *x = &r->part[p];
	uint32_t all = repair_reach(r, p, ALL_PLACES);

	if (__builtin_popcount(x->have & x->whole & repair_owners(r, p)) >= enough(r->view))
		return true;
	if (has_offers(r, p))
		return false;
	/* Too few servers are complete to overlap with every write quorum, but we have all records
	 * of those that are complete. */
	if (x->authority && !(all & ~x->heard) && !(all & x->whole & ~x->have))
		return true;
	/* No server is complete, so the records of all the partition's owners and runners-up must
	 * do. First wait for the remaining servers, if there are any: they may still offer records
	 * that they do not own. A server with millions of records takes longer to offer them all,
	 * but it begins at once. */
	if (all & ~x->have || !r->view->bootstrapped)
		return false;
	bool offering = r->offered_us != 0 && now_us < r->offered_us + OFFERS_US;
	bool few_lost = r->view->lost < r->view->least_quorum;
	bool all_asked = r->view->known - r->view->lost <= 1 + __builtin_popcount(all);
	uint64_t wait_us = all_asked ? 0 : OFFERS_US;
	if (!few_lost || offering)
		wait_us = r->conf.interval_us;
	return now_us >= x->since_us + wait_us;
}

/* Compares with the other owners first. If their records cannot be enough to make our copy
 * complete, compares with the partition's runners-up, too. */
void repair_pursue(struct repair *r, uint32_t p, uint64_t now_us)
{
	struct repair_part *x = &r->part[p];

	if (is_partial(r, p) && is_complete(r, p, now_us))
		repair_mark(r, p, true, PARTITION_COMPLETE);
	if (x->rest_us > now_us)
		return;
	repair_ask(r, p, x->unsynced & ~x->want);
	if (!is_partial(r, p) || has_offers(r, p))
		return;
	uint32_t all = repair_reach(r, p, ALL_PLACES), first = all & repair_owners(r, p);
	bool owners_do = __builtin_popcount(first) >= enough(r->view) &&
	                 !(first & x->heard & ~x->whole);

	repair_ask(r, p, (owners_do ? first : all) & (~x->heard | (x->whole & ~x->have)));
	if (!(all & ~x->heard) && !(all & x->whole) && !x->authority) {
		x->want |= all & ~x->have;
		repair_queue(r, p);
	}
}
