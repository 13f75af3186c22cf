/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/table/table_walk.h"

#include <assert.h>

/* A multiplier for mixing: any odd number without a pattern will do. */
#define SPREAD UINT64_C(0x9e3779b97f4a7c15)

uint64_t table_fingerprint_root(uint64_t h, const struct ip *ip, uint16_t port)
{
	return rng_mix(h + provider_hash64(ip, port) * SPREAD);
}

uint64_t table_fingerprint_at(uint64_t root, uint64_t version)
{
	return rng_mix(root + version_order(version));
}

uint64_t table_fingerprint(
	const struct table_key *key, const struct ip *ip, uint16_t port, uint64_t version)
{
	return table_fingerprint_at(table_fingerprint_root(key->h, ip, port), version);
}

uint64_t table_digest_of(struct table_digest d)
{
	return rng_mix(d.sum + d.count * SPREAD);
}

bool table_is_empty(const struct table *t, uint32_t partition)
{
	assert(partition < TABLE_PARTITIONS);
	return table_is_whole(t) && atomic_load(&t->earliest[partition]) == EXPIRY_NONE;
}

/* A walk that adds up the fingerprints of all records as they are stored. */
struct summing {
	struct table_walk walk;
	struct table_digest digest;
	uint32_t now;              /* the current time, in ticks */
	const struct entry *entry; /* the last entry visited; h caches its hash */
	uint64_t h;
};

static uint64_t root_of(struct summing *s, const struct element *p)
{
	const struct entry *e = s->walk.entry;

	if (e != s->entry) {
		s->entry = e;
		s->h = entry_table_key(e).h;
	}
	return table_fingerprint_root(s->h, &p->ip, p->port);
}

static void sum_element(struct table_walk *walk, const struct element *p)
{
	struct summing *s = (struct summing *)(void *)walk;

	s->digest.sum += table_fingerprint_at(root_of(s, p), p->version);
	s->digest.count++;
}

struct table_digest table_count_stored(struct table *t, uint32_t partition)
{
	struct summing s = {
		.walk = {.table = t,
			.partition = partition,
			.until = EXPIRY_NONE,
			.at = {.left = WALK_ALL},
			.room = SIZE_MAX,
			.visit = sum_element},
	};

	table_walk_whole(&s.walk);
	return s.digest;
}

void table_begin_sum(struct table *t, uint32_t partition)
{
	struct partition *part = &t->partitions[partition];
	struct table_digest stored = table_count_stored(t, partition);

	part->sum = stored.sum;
	part->count = stored.count;
	part->summed = true;
}

/* Starts to maintain the partition's sum. This is put off until the first digest, because a server
 * without a cluster never needs it. */
static void keep_sum(struct table *t, uint32_t partition)
{
	struct partition *part = &t->partitions[partition];

	table_need(t, partition);
	spin_lock(&part->lock);
	if (!part->summed)
		table_begin_sum(t, partition);
	spin_unlock(&part->lock);
}

/* Corrects the stored sum for one record: subtracts it if it has expired or soon will, and adds the
 * tombstone that it may have become. */
static void correct(struct table_walk *walk, const struct element *p)
{
	struct summing *s = (struct summing *)(void *)walk;
	struct element is = *p;

	if (p->expiry > walk->until)
		return;
	uint64_t root = root_of(s, p);
	s->digest.sum -= table_fingerprint_at(root, p->version);
	s->digest.count--;
	if (!element_becomes(walk->table, &is, s->now) || is.expiry <= walk->until)
		return;
	s->digest.sum += table_fingerprint_at(root, is.version);
	s->digest.count++;
}

/* Computes the partition's digest. Returns false if another thread changed the partition meanwhile.
 * *changes gets the partition's change counter. */
static bool sum_partition(struct table *t, uint32_t partition, uint64_t now_ms,
	struct table_digest *out, uint32_t *changes)
{
	struct summing s = {
		.walk = {.table = t,
			.partition = partition,
			.until = tick_now(t, now_ms + TABLE_DIGEST_MARGIN_MS),
			.at = {.left = WALK_ALL},
			.visit = correct},
		.now = tick_now(t, now_ms),
	};
	bool more, first = true, same = true;

	keep_sum(t, partition);
	do {
		s.walk.room = SIZE_MAX;
		s.entry = NULL;
		more = table_walk_piece(&s.walk);
		same = first || (same && s.walk.changes == *changes);
		*changes = s.walk.changes;
		if (first)
			*out = s.walk.stored;
		first = false;
	} while (more);
	out->sum += s.digest.sum;
	out->count += s.digest.count;
	return same;
}

struct table_digest table_digest(struct table *t, uint32_t partition, uint64_t now_ms)
{
	struct table_digest d = {};
	uint32_t changes;

	if (!table_is_empty(t, partition))
		sum_partition(t, partition, now_ms, &d, &changes);
	return d;
}

bool table_drop(struct table *t, uint32_t partition, uint64_t digest, uint64_t now_ms)
{
	struct partition *part = &t->partitions[partition];
	struct shelf taken[SHELF_TYPES];
	struct table_digest d;
	uint32_t changes;

	assert(partition < TABLE_PARTITIONS);
	if (!table_is_whole(t) || !sum_partition(t, partition, now_ms, &d, &changes) ||
		table_digest_of(d) != digest)
		return false;
	spin_lock(&part->lock);
	bool same = part->changes == changes;
	for (uint32_t type = 0; same && type < SHELF_TYPES; type++)
		shelf_take(&taken[type], &part->shelves[type]);
	if (same) {
		part->changes++;
		part->sum = 0;
		part->count = 0;
		atomic_store(&t->earliest[partition], EXPIRY_NONE);
	}
	spin_unlock(&part->lock);
	/* No other thread can reach the detached shelves, so they are freed without the lock. */
	for (uint32_t type = 0; same && type < SHELF_TYPES; type++)
		table_free_shelf(t, &taken[type]);
	return same;
}
