/* SPDX-License-Identifier: BSD-2-Clause */
/* table_check: asserts what always holds inside a table and its parts. Also for the simulator and
 * the fuzz targets. */
#ifndef DHT_TESTS_UNIT_CORE_TABLE_CHECK_H
#define DHT_TESTS_UNIT_CORE_TABLE_CHECK_H

#include <assert.h>

#include "../../../common/base/pool_check.h"
#include "core/table/bucket_split.h"
#include "core/table/table_impl.h"

/* What was found in use, to be compared with what is allocated. */
struct tally {
	uint64_t blocks[BLOCK_SIZES];
	uint64_t records, tombstones, hashes;
};

static inline void tally_block(struct tally *tally, uint32_t handle)
{
	tally->blocks[(handle >> POOL_REF_BITS) - 1]++;
}

static inline void blocks_check(struct blocks *b, const struct tally *tally)
{
	uint64_t bytes = 0;

	for (uint32_t i = 0; i < BLOCK_SIZES; i++) {
		pool_check(&b->pool[i]);
		assert(b->pool[i].used == tally->blocks[i]);
		bytes += pool_bytes(&b->pool[i]);
	}
	assert(budget_used(&b->budget) >= bytes);
}

/* Counts the providers of the bucket at place. Returns how many are not withdrawn. */
static inline uint32_t check_bucket(const struct blocks *b, const struct provset *s,
	const struct half *h, enum family f, uint32_t place)
{
	const struct bucket *bucket = half_bucket(b, h, place);
	uint32_t live = 0, leechers = 0;

	assert(bucket->count > 0 && bucket->count <= h->room);
	assert(s->earliest <= bucket->earliest);
	assert(place == 0 ? half_from(h, 0) == 0 : half_from(h, place - 1) < half_from(h, place));
	for (uint32_t i = 0; i < bucket->count; i++) {
		const struct packed *e = bucket_at(bucket, f, i);
		struct element p = element_get(e, f);
		struct provpos at;
		assert(half_place(h, element_hash(e, f)) == place);
		assert(provset_find(b, s, &p.ip, p.port, &at) && at.element == e);
		assert(p.expiry >= bucket->earliest);
		assert(packed_announced(e) || !version_is_shortened(p.version));
		live += packed_announced(e);
		leechers += packed_leecher(e);
	}
	assert(live == bucket->live && leechers == bucket->leechers);
	assert(live == half_live(h, place) && leechers == half_leechers(h, place));
	return live;
}

static inline void provset_check(
	const struct blocks *b, const struct provset *s, struct tally *tally)
{
	uint32_t all = 0;

	for (enum family f = 0; f < FAMILIES; f++) {
		struct half h = provset_half(b, s, f);
		uint32_t live = 0, count = 0;
		for (uint32_t i = 0; i < h.buckets; i++) {
			live += check_bucket(b, s, &h, f, i);
			count += half_bucket(b, &h, i)->count;
			tally_block(tally, h.dir ? h.dir[i].block : s->half[f]);
		}
		assert(live == s->live[f] && (count > 0) == (s->half[f] != 0));
		tally->blocks[0] += h.dir != NULL; /* its head */
		all += count;
	}
	assert(all == provset_count(b, s));
	tally->records += s->live[FAMILY_V4] + s->live[FAMILY_V6];
	tally->tombstones += all - s->live[FAMILY_V4] - s->live[FAMILY_V6];
}

static inline void shelf_check(const struct stock *st, const struct shelf *s, struct tally *tally)
{
	const struct shelf_type *type = &shelf_types[s->type];

	assert((s->entries == 0) == (atomic_load(&s->memory) == NULL));
	assert(s->entries + s->deleted <= atomic_load(&s->slots) * 4 / 5);
	assert(s->entries > 0 || !s->sets);
	for (uint32_t pos = 0; pos < s->entries; pos++) {
		const struct chunk *chunk = &shelf_chunks(s)[shelf_chunk_of(type, pos)];
		const struct entry *e = shelf_entry(st, s, pos);
		struct shelf_key key = shelf_key_of(st, (struct span){e->key, e->key_len});
		assert(key.type == s->type && shelf_find(st, s, &key) == pos);
		assert(!e->is_set || s->sets);
		assert(e->expiry >= chunk->earliest && chunk->earliest >= s->earliest);
	}
	for (uint32_t i = 0; i < shelf_chunk_count(s); i++) {
		uint32_t size = blocks_size(shelf_chunks(s)[i].block);
		uint32_t n = s->entries - i * type->per_chunk;
		assert(n < type->per_chunk ? n * type->entry_size <= size : size == BLOCK_MAX);
		tally_block(tally, shelf_chunks(s)[i].block);
	}
}

static inline void check_partition(struct table *t, uint32_t partition, struct tally *tally)
{
	const struct partition *part = &t->partitions[partition];

	for (uint32_t type = 0; type < SHELF_TYPES; type++) {
		const struct shelf *s = &part->shelves[type];
		assert(s->type == type && s->earliest >= atomic_load(&t->earliest[partition]));
		assert(s->entries == 0 || !table_is_empty(t, partition));
		shelf_check(&t->stock, s, tally);
		tally->hashes += s->entries;
		for (uint32_t pos = 0; pos < s->entries; pos++) {
			const struct entry *e = shelf_entry(&t->stock, s, pos);
			struct provset set = entry_set(e);
			struct element p = entry_provider(e);
			assert(entry_table_key(e).partition == partition);
			if (e->is_set) {
				provset_check(&t->stock.blocks, &set, tally);
				assert(set.half[FAMILY_V6] ||
					provset_count(&t->stock.blocks, &set) > 1);
				continue;
			}
			tally->records += !version_is_withdrawal(p.version);
			tally->tombstones += version_is_withdrawal(p.version);
			assert(!version_is_withdrawal(p.version) ||
				!version_is_shortened(p.version));
		}
	}
	if (part->summed) {
		struct table_digest counted = table_count_stored(t, partition);
		assert(part->sum == counted.sum && part->count == counted.count);
	}
}

/* Costs as much as reading the whole table. */
static inline void table_check(struct table *t)
{
	struct tally tally = {};

	for (uint32_t i = 0; i < TABLE_PARTITIONS; i++) {
		spin_lock(&t->partitions[i].lock);
		check_partition(t, i, &tally);
		spin_unlock(&t->partitions[i].lock);
	}
	assert(tally.records == budget_used(&t->records));
	assert(tally.tombstones == atomic_load(&t->tombstones));
	assert(tally.hashes == atomic_load(&t->hashes));
	blocks_check(&t->stock.blocks, &tally);
}

#endif
