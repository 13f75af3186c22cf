/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/table/swarms.h"

#include <assert.h>
#include <string.h>

#include "core/table/table_impl.h"

/* Orders torrents by their number of peers. Ties go to the lower hash, so that all servers show the
 * same list. */
static bool is_larger(const struct swarm_size *a, const struct swarm_size *b)
{
	uint64_t of_a = (uint64_t)a->seeders + a->leechers,
		 of_b = (uint64_t)b->seeders + b->leechers;

	return of_a != of_b ? of_a > of_b : memcmp(a->hash, b->hash, sizeof(a->hash)) < 0;
}

void swarms_rank(struct swarms *s, const struct swarm_size *one)
{
	size_t at = s->largest_count;

	if (at == SWARMS_LARGEST && !is_larger(one, &s->largest[at - 1]))
		return;
	/* Skip duplicates: two servers may report a torrent while its partition moves. */
	for (size_t i = 0; i < s->largest_count; i++)
		if (memcmp(s->largest[i].hash, one->hash, sizeof(one->hash)) == 0)
			return;
	if (at < SWARMS_LARGEST)
		s->largest_count++;
	else
		at--;
	for (; at > 0 && is_larger(one, &s->largest[at - 1]); at--)
		s->largest[at] = s->largest[at - 1];
	s->largest[at] = *one;
}

void swarms_add(struct swarms *s, const struct swarms *more)
{
	s->torrents += more->torrents;
	for (enum family f = 0; f < FAMILIES; f++) {
		s->seeders[f] += more->seeders[f];
		s->leechers[f] += more->leechers[f];
	}
	for (size_t i = 0; i < more->largest_count; i++)
		swarms_rank(s, &more->largest[i]);
}

static void count_entry(struct swarms *s, struct table *t, const struct entry *e, uint32_t now)
{
	struct swarm_size one = {};
	struct provread r;

	if (e->key_len != TRACKER_HASH_LEN ||
		table_blocks_hash(t, (struct span){e->key, e->key_len}))
		return;
	table_read_entry(t, e, now, &r);
	for (enum family f = 0; f < FAMILIES; f++) {
		uint32_t leechers = provread_leechers(&r, f);
		s->seeders[f] += r.alive[f] - leechers;
		s->leechers[f] += leechers;
		one.leechers += leechers;
	}
	if (provread_total(&r) == 0)
		return;
	s->torrents++;
	one.seeders = provread_total(&r) - one.leechers;
	memcpy(one.hash, e->key, sizeof(one.hash));
	swarms_rank(s, &one);
}

void swarms_count(
	struct swarms *s, struct table *t, uint32_t partition, uint32_t *pos, uint64_t now_ms)
{
	struct partition *part = &t->partitions[partition];
	const struct shelf *shelf = &part->shelves[0];
	uint32_t at = *pos, end = at + SWARMS_PIECE;

	assert(partition < TABLE_PARTITIONS && shelf_types[0].key_size == TRACKER_HASH_LEN);
	*pos = 0;
	if (table_is_empty(t, partition))
		return;
	spin_lock(&part->lock);
	for (; at < end && at < shelf->entries; at++)
		count_entry(s, t, shelf_entry(&t->stock, shelf, at), tick_now(t, now_ms));
	if (at < shelf->entries)
		*pos = at;
	spin_unlock(&part->lock);
}
