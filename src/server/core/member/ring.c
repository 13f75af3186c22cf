/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * How a row (a partition's owners and runners-up) is updated, and why a change need not look at all
 * candidates.
 *
 * A candidate's *turn* is the number of better candidates in its zone, not counting those that
 * leave. The owners are the first by (turn, cost): the best of each zone, then the second of each,
 * and so on. The *others* are the best by cost among the candidates that remain.
 *
 *  1. When a candidate that is not in a partition's row leaves, the row stays the same. The worse
 *     candidates of its zone move up a turn, but at best to the turn that it had, and with a higher
 *     cost: that was not good enough for it, so it is not for them. Nor was it one of the best
 *     among the others.
 *
 *  2. When a candidate comes, it replaces at most one owner, and nobody else becomes an owner. Its
 *     turn is the number of better owners in its zone: if a better candidate of its zone were not
 *     an owner, the newcomer could not become one either, however its turn is counted. The worse
 *     candidates of its zone move down a turn. That only makes non-owners worse, so the new owners
 *     are among the old ones and the newcomer: the first by (turn, cost), with turns counted among
 *     these alone. One of them is now too many, be it the newcomer or another. It is the only
 *     addition to the candidates that remain, so the new others are the best of the old others and
 *     this one.
 *
 *  3. So when none of the changed candidates stood in a row, it is enough to treat all of them as
 *     gone (1), and then to add them one after the other (2). When one of them stood in the row, it
 *     is computed from scratch: all candidates are added to an empty row, one after the other.
 *
 * Most newcomers are not good enough for most rows. So each row has a *bound*: a candidate whose
 * cost is at or above that limit cannot enter the row. There is one exception: when a zone has had
 * to provide several owners, a newcomer of a zone with fewer owners may enter at any cost.
 */
#include "core/member/ring.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/keyed.h"
#include "core/member/ring_cost.h"

/* Higher than any cost, and small enough that its product with any weight fits 64 bits. */
#define NO_LIMIT (UINT64_MAX / UINT8_MAX)
static_assert(NO_LIMIT > RING_COST_MAX, "NO_LIMIT must be above every cost");

static const uint8_t zone_key[KEYED_KEY_LEN] = "dht ring, zone";

struct candidate {
	uint64_t seed;
	uint16_t slot;
	uint16_t zone;  /* a number that all candidates of one zone share, and no others */
	uint8_t weight; /* 0: none */
	bool leaving;
};

struct bound {
	uint64_t limit; /* costs from here on are too high; at most NO_LIMIT */
	uint32_t turn;  /* the last owner's rank within its zone, from 0 */
};

struct ring {
	uint32_t replicas;
	struct ring_member members[RING_SLOTS];
	struct candidate candidates[RING_SLOTS];
	uint16_t zone_users[RING_SLOTS]; /* how many candidates are in the zone with this number */
	/* the candidate has changed since the last ring_settle() */
	bool changed[RING_SLOTS];
	uint32_t all_count, fresh_count;
	struct candidate all[RING_SLOTS];   /* during ring_settle(): all candidates */
	struct candidate fresh[RING_SLOTS]; /* during ring_settle(): the changed candidates */
	struct bound bounds[TABLE_PARTITIONS];
	uint16_t rows[];
};

/* A candidate's position among the servers of one partition. */
struct place {
	uint64_t cost;
	uint16_t slot;
	uint16_t zone;
	uint32_t turn;
};

/* A partition's list of servers while it is computed. Both arrays are sorted by cost, and have one
 * spare element for an insertion. */
struct row {
	uint32_t partition;
	uint32_t owner_count, other_count;
	struct place owners[RING_REPLICAS + 1];
	struct place others[RING_NEXT + 1];
	struct bound bound;
};

struct ring *ring_new(uint8_t replicas)
{
	size_t len = (size_t)TABLE_PARTITIONS * (replicas + RING_NEXT);
	struct ring *r = calloc(1, sizeof(*r) + len * sizeof(r->rows[0]));

	assert(replicas >= 1 && replicas <= RING_REPLICAS);
	if (!r)
		return NULL;
	r->replicas = replicas;
	for (size_t i = 0; i < len; i++)
		r->rows[i] = RING_NONE;
	for (uint32_t i = 0; i < TABLE_PARTITIONS; i++)
		r->bounds[i].limit = NO_LIMIT;
	return r;
}

void ring_free(struct ring *r)
{
	free(r);
}

uint32_t ring_row_len(const struct ring *r)
{
	return r->replicas + RING_NEXT;
}

const uint16_t *ring_row(const struct ring *r, uint32_t partition)
{
	assert(partition < TABLE_PARTITIONS);
	return r->rows + (size_t)partition * ring_row_len(r);
}

const uint16_t *ring_rows(const struct ring *r)
{
	return r->rows;
}

uint64_t ring_zone(const char *name, size_t len)
{
	uint64_t h = keyed_hash64(zone_key, name, len);

	if (len == 0)
		return 0;
	return h ? h : 1;
}

/* Returns the small number that stands for a zone. A candidate without a zone gets a number of its
 * own. There are as many numbers as possible candidates, so one is always free. */
static uint16_t zone_number(struct ring *r, uint64_t zone)
{
	uint16_t n = 0;

	for (uint32_t i = 0; zone && i < RING_SLOTS; i++)
		if (r->candidates[i].weight && r->members[i].zone == zone)
			return r->candidates[i].zone;
	while (r->zone_users[n])
		n++;
	assert(n < RING_SLOTS);
	return n;
}

static bool member_equal(const struct ring_member *a, const struct ring_member *b)
{
	if (a->weight == 0 || b->weight == 0)
		return a->weight == b->weight;
	return addr_equal(&a->id, &b->id) && a->zone == b->zone && a->weight == b->weight &&
	       a->leaving == b->leaving;
}

bool ring_set(struct ring *r, uint16_t slot, const struct ring_member *m)
{
	assert(slot < RING_SLOTS);
	struct candidate *c = &r->candidates[slot];

	if (member_equal(&r->members[slot], m))
		return false;
	if (c->weight)
		r->zone_users[c->zone]--;
	c->weight = 0;
	if (m->weight) {
		*c = (struct candidate){
			.seed = ring_seed(&m->id),
			.slot = slot,
			.zone = zone_number(r, m->zone),
			.weight = m->weight,
			.leaving = m->leaving,
		};
		r->zone_users[c->zone]++;
	}
	r->members[slot] = *m;
	r->changed[slot] = true;
	return true;
}

/* Orders a partition's candidates by cost. Ties are broken by the servers' ids. */
static bool place_before(const struct ring *r, const struct place *a, const struct place *b)
{
	if (a->cost != b->cost)
		return a->cost < b->cost;
	return addr_cmp(&r->members[a->slot].id, &r->members[b->slot].id) < 0;
}

/* Inserts p into the sorted array places[0 … n), and returns its index. */
static uint32_t place_insert(
	const struct ring *r, struct place *places, uint32_t n, const struct place *p)
{
	for (; n > 0 && place_before(r, p, &places[n - 1]); n--)
		places[n] = places[n - 1];
	places[n] = *p;
	return n;
}

static void owner_add(const struct ring *r, struct row *row, const struct place *p)
{
	uint32_t n = place_insert(r, row->owners, row->owner_count++, p);

	for (uint32_t i = 0; i < row->owner_count; i++) {
		if (i != n && row->owners[i].zone == p->zone)
			row->owners[i < n ? n : i].turn++;
	}
}

/* Removes and returns the worst owner: the one with the highest rank within its zone (`turn`), and
 * then the highest cost. It is the last of its zone, so the ranks of the others do not change. */
static struct place owner_drop(struct row *row)
{
	uint32_t n = 0;

	for (uint32_t i = 1; i < row->owner_count; i++)
		if (row->owners[i].turn >= row->owners[n].turn)
			n = i;
	struct place p = row->owners[n];
	row->owner_count--;
	for (; n < row->owner_count; n++)
		row->owners[n] = row->owners[n + 1];
	return p;
}

static void other_add(const struct ring *r, struct row *row, const struct place *p)
{
	place_insert(r, row->others, row->other_count, p);
	if (row->other_count < RING_NEXT)
		row->other_count++;
}

static void row_rebind(const struct ring *r, struct row *row)
{
	struct bound *b = &row->bound;

	*b = (struct bound){.limit = NO_LIMIT};
	for (uint32_t i = 0; i < row->owner_count; i++)
		if (row->owners[i].turn > b->turn)
			b->turn = row->owners[i].turn;
	if (row->owner_count == r->replicas && row->other_count == RING_NEXT) {
		uint64_t owner = row->owners[r->replicas - 1].cost;
		uint64_t other = row->others[RING_NEXT - 1].cost;
		/* An equal cost may be good enough: then the ids decide. */
		b->limit = (owner > other ? owner : other) + 1;
	}
}

static void row_clear(struct row *row, uint32_t partition)
{
	*row = (struct row){.partition = partition, .bound.limit = NO_LIMIT};
}

/* Whether the candidate's cost (log / weight) is low enough to enter the partition's list of
 * servers. It needs no division. */
static bool bound_lets_in(const struct bound *b, const struct candidate *c, uint64_t log)
{
	return log < b->limit * c->weight;
}

/* Whether the candidate's zone has fewer owners of this partition than other zones, so that the
 * candidate becomes an owner whatever its cost. */
static bool row_lacks_zone(const struct row *row, const struct candidate *c)
{
	uint32_t n = 0;

	if (row->bound.turn == 0 || c->leaving)
		return false;
	for (uint32_t i = 0; i < row->owner_count; i++)
		n += row->owners[i].zone == c->zone;
	return n < row->bound.turn;
}

/* Adds a candidate to the partition's owners or runners-up, if it is good enough. */
static void row_offer(const struct ring *r, struct row *row, const struct candidate *c)
{
	uint64_t log = ring_log(ring_hash(c->seed, row->partition));

	if (!bound_lets_in(&row->bound, c, log) && !row_lacks_zone(row, c))
		return;
	struct place p = {.cost = log / c->weight, .slot = c->slot, .zone = c->zone};
	if (c->leaving) {
		other_add(r, row, &p);
	} else {
		owner_add(r, row, &p);
		if (row->owner_count > r->replicas) {
			p = owner_drop(row);
			other_add(r, row, &p);
		}
	}
	row_rebind(r, row);
}

/* Loads a partition's stored list of servers into *row, by ranking just those servers again. */
static void row_load(const struct ring *r, struct row *row, uint32_t partition)
{
	const uint16_t *slots = ring_row(r, partition);

	row_clear(row, partition);
	for (uint32_t i = 0; i < ring_row_len(r); i++)
		if (slots[i] != RING_NONE)
			row_offer(r, row, &r->candidates[slots[i]]);
}

/* Stores the partition's list of servers: the owners, sorted by their rank within their zone and
 * then by cost, and after them the runners-up. Returns whether the list has changed. */
static bool row_store(struct ring *r, const struct row *row)
{
	uint16_t fresh[RING_ROW_MAX];
	uint16_t *slots = r->rows + (size_t)row->partition * ring_row_len(r);
	size_t size = ring_row_len(r) * sizeof(*slots);
	uint32_t n = 0;

	for (uint32_t turn = 0; turn <= row->bound.turn; turn++)
		for (uint32_t i = 0; i < row->owner_count; i++)
			if (row->owners[i].turn == turn)
				fresh[n++] = row->owners[i].slot;
	while (n < r->replicas)
		fresh[n++] = RING_NONE;
	for (uint32_t i = 0; i < RING_NEXT; i++)
		fresh[n++] = i < row->other_count ? row->others[i].slot : RING_NONE;
	r->bounds[row->partition] = row->bound;
	if (memcmp(slots, fresh, size) == 0)
		return false;
	memcpy(slots, fresh, size);
	return true;
}

/* Whether a partition's list of servers contains a candidate that has changed. */
static bool is_left(const struct ring *r, const uint16_t *slots)
{
	for (uint32_t i = 0; i < ring_row_len(r); i++)
		if (slots[i] != RING_NONE && r->changed[slots[i]])
			return true;
	return false;
}

/* Like row_lacks_zone(), but reads the partition's stored list of servers. */
static bool slots_lack_zone(
	const struct ring *r, uint32_t partition, const uint16_t *slots, const struct candidate *c)
{
	uint32_t turn = r->bounds[partition].turn, n = 0;

	if (turn == 0 || c->leaving)
		return false;
	for (uint32_t i = 0; i < r->replicas && slots[i] != RING_NONE; i++)
		n += r->candidates[slots[i]].zone == c->zone;
	return n < turn;
}

/* Whether a changed candidate may be good enough to enter the partition's list of servers. */
static bool is_entered(const struct ring *r, uint32_t partition, const uint16_t *slots)
{
	for (uint32_t i = 0; i < r->fresh_count; i++) {
		const struct candidate *c = &r->fresh[i];
		uint64_t log = ring_log(ring_hash(c->seed, partition));
		if (bound_lets_in(&r->bounds[partition], c, log) ||
			slots_lack_zone(r, partition, slots, c))
			return true;
	}
	return false;
}

static bool row_settle(struct ring *r, uint32_t partition)
{
	const uint16_t *slots = ring_row(r, partition);
	struct row row;

	if (is_left(r, slots)) {
		row_clear(&row, partition);
		for (uint32_t i = 0; i < r->all_count; i++)
			row_offer(r, &row, &r->all[i]);
	} else if (is_entered(r, partition, slots)) {
		row_load(r, &row, partition);
		for (uint32_t i = 0; i < r->fresh_count; i++)
			row_offer(r, &row, &r->fresh[i]);
	} else {
		return false;
	}
	return row_store(r, &row);
}

/* Asserts that no two candidates have the same id, which would let one server count as two
 * owners. */
static void check_ids(const struct ring *r)
{
	for (uint32_t i = 0; i < r->fresh_count; i++) {
		const struct candidate *a = &r->fresh[i];
		for (uint32_t j = 0; j < r->all_count; j++) {
			const struct candidate *b = &r->all[j];
			assert(a->slot == b->slot || a->seed != b->seed ||
				!addr_equal(&r->members[a->slot].id, &r->members[b->slot].id));
		}
	}
}

uint32_t ring_settle(struct ring *r)
{
	uint32_t changes = 0, rows = 0;

	r->all_count = r->fresh_count = 0;
	for (uint32_t i = 0; i < RING_SLOTS; i++) {
		const struct candidate *c = &r->candidates[i];
		changes += r->changed[i];
		if (c->weight)
			r->all[r->all_count++] = *c;
		if (c->weight && r->changed[i])
			r->fresh[r->fresh_count++] = *c;
	}
	check_ids(r);
	for (uint32_t p = 0; changes && p < TABLE_PARTITIONS; p++)
		rows += row_settle(r, p);
	memset(r->changed, 0, sizeof(r->changed));
	return rows;
}
