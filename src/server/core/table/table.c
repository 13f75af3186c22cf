/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/table/table_impl.h"

#include <assert.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>

#include "base/keyed.h"
#include "core/table/hashset.h"

#define PARTITION_BITS 14
#define PREFETCH_BATCH 64 /* more keys would evict each other from the L1 cache */

/* Limits the tombstones that withdrawals of unknown records create: as many as max_records, but at
 * least TOMBSTONES_MIN. With a memory limit, there is also at most one for each TOMBSTONE_SHARE
 * bytes, so that they take about an eighth of the memory. */
#define TOMBSTONES_MIN  (UINT64_C(1) << 20)
#define TOMBSTONE_SHARE 512

static_assert(TABLE_PARTITIONS == 1 << PARTITION_BITS, "a partition must be the top bits of h");

/* Public and the same everywhere: servers must agree on what partition a hash is in. */
static const uint8_t partition_key[KEYED_KEY_LEN] = "dht partition 1";

static void init_secret(struct stock *st, const uint8_t secret[static 16])
{
	for (uint8_t i = 0; i < countof(st->secret); i++)
		st->secret[i] = keyed_hash64(secret, &i, sizeof(i));
}

struct table *table_new(
	const struct table_limits *limits, const uint8_t secret[static 16], uint64_t now_ms)
{
	struct table *t = aligned_alloc(alignof(struct table), sizeof(*t));

	if (!t)
		return NULL;
	memset(t, 0, sizeof(*t));
	t->epoch_ms = now_ms;
	if (!blocks_init(&t->stock.blocks, limits->max_memory)) {
		blocks_fini(&t->stock.blocks);
		free(t);
		return NULL;
	}
	init_secret(&t->stock, secret);
	table_set_limits(t, limits);
	atomic_init(&t->step, 1);
	for (uint32_t i = 0; i < TABLE_LANES_MAX; i++)
		atomic_init(&t->share[i].due, EXPIRY_NONE);
	for (uint32_t i = 0; i < TABLE_PARTITIONS; i++) {
		atomic_init(&t->earliest[i], EXPIRY_NONE);
		for (uint8_t type = 0; type < SHELF_TYPES; type++)
			shelf_init(&t->partitions[i].shelves[type], type);
	}
	return t;
}

/* Frees an entry's provider set, if it has one. Adds the numbers of its records and tombstones to
 * *records and *tombstones. */
static void free_entry(
	struct table *t, const struct entry *e, uint64_t *records, uint64_t *tombstones)
{
	uint32_t n = 1, live;

	if (e->is_set) {
		struct provset set = entry_set(e);
		n = provset_count(&t->stock.blocks, &set);
		live = set.live[FAMILY_V4] + set.live[FAMILY_V6];
		provset_free(&t->stock.blocks, &set);
	} else {
		live = !version_is_withdrawal(entry_provider(e).version);
	}
	*records += live;
	*tombstones += n - live;
}

void table_free_shelf(struct table *t, struct shelf *s)
{
	uint64_t records = 0, tombstones = 0;

	for (uint32_t pos = 0; pos < s->entries; pos++)
		free_entry(t, shelf_entry(&t->stock, s, pos), &records, &tombstones);
	budget_give(&t->records, records);
	atomic_fetch_sub_explicit(&t->tombstones, tombstones, memory_order_relaxed);
	atomic_fetch_sub_explicit(&t->hashes, s->entries, memory_order_relaxed);
	shelf_fini(&t->stock, s);
}

static void free_indexes(struct stock *st, struct shelf *s)
{
	for (uint32_t pos = 0; s->sets && pos < s->entries; pos++) {
		const struct entry *e = shelf_entry(st, s, pos);
		if (!e->is_set)
			continue;
		struct provset set = entry_set(e);
		provset_free_index(&st->blocks, &set);
	}
	shelf_free_index(st, s);
}

void table_free(struct table *t)
{
	if (!t)
		return;
	for (uint32_t i = 0; i < TABLE_PARTITIONS; i++)
		for (uint32_t type = 0; type < SHELF_TYPES; type++)
			free_indexes(&t->stock, &t->partitions[i].shelves[type]);
	blocks_fini(&t->stock.blocks);
	assert(budget_used(&t->stock.blocks.budget) == 0);
	free(t);
}

static uint32_t grave_ticks(uint64_t ms)
{
	uint64_t ticks = ms / TICK_MS + (ms % TICK_MS != 0);

	return ticks < EXPIRY_NONE ? (uint32_t)ticks : EXPIRY_NONE - 1;
}

static uint64_t max_tombstones(const struct table_limits *limits)
{
	uint64_t as_many = limits->max_records, share = limits->max_memory / TOMBSTONE_SHARE + 1;

	if (as_many && as_many < TOMBSTONES_MIN)
		as_many = TOMBSTONES_MIN;
	if (!limits->max_memory)
		return as_many;
	return as_many && as_many < share ? as_many : share;
}

void table_set_limits(struct table *t, const struct table_limits *limits)
{
	atomic_store(&t->records.max, limits->max_records);
	atomic_store(&t->max_tombstones, max_tombstones(limits));
	atomic_store(&t->stock.blocks.budget.max, limits->max_memory);
	atomic_store(&t->max_providers, limits->max_providers_per_hash);
	atomic_store(&t->max_peers, limits->max_peers_per_source);
	atomic_store(&t->grave, grave_ticks(limits->grave_ms));
}

void table_set_filter(struct table *t, const struct hash_filter *f)
{
	atomic_store(&t->filter, f && hash_filter_is_set(f) ? f : NULL);
}

bool table_blocks(const struct table *t, const struct table_key *key)
{
	const struct hash_filter *f = atomic_load(&t->filter);

	return f && hash_filter_blocks(f, key);
}

bool table_blocks_hash(const struct table *t, struct span hash)
{
	if (!atomic_load(&t->filter))
		return false;
	struct table_key key = table_key_of(hash);
	return table_blocks(t, &key);
}

struct table_key table_key_of(struct span hash)
{
	struct table_key key = {.hash = hash};

	assert(hash.len >= 1 && hash.len <= 64);
	key.h = keyed_hash64(partition_key, hash.p, hash.len);
	key.partition = (uint32_t)(key.h >> (64 - PARTITION_BITS));
	return key;
}

/* A key whose entry is being prefetched. */
struct seeker {
	uint64_t hash;
	struct partition *part;
	struct shelf *shelf;
	uint32_t pos; /* where the entry probably is */
	bool sets;    /* the entry may have a provider set */
};

static void prefetch_set(struct table *t, const struct seeker *s, enum provset_depth depth)
{
	spin_lock(&s->part->lock);
	const struct entry *e = s->pos < s->shelf->entries
	                                ? shelf_entry(&t->stock, s->shelf, s->pos)
	                                : NULL;
	if (e && e->is_set) {
		struct provset set = entry_set(e);
		provset_prefetch(&t->stock.blocks, &set, depth);
	}
	spin_unlock(&s->part->lock);
}

/* Each loop prefetches what the next one reads. */
static void prefetch_batch(struct table *t, const struct table_key *keys, size_t n)
{
	struct seeker seekers[PREFETCH_BATCH], *end = seekers + n;

	for (size_t i = 0; i < n; i++) {
		struct shelf_key k = shelf_key_of(&t->stock, keys[i].hash);
		struct partition *part = &t->partitions[keys[i].partition];
		seekers[i] = (struct seeker){k.hash, part, &part->shelves[k.type], 0, false};
		__builtin_prefetch(&part->lock, 1);
		__builtin_prefetch(&seekers[i].shelf->earliest);
		__builtin_prefetch(&t->earliest[keys[i].partition]);
	}
	for (struct seeker *s = seekers; s < end; s++)
		shelf_prefetch_slot(s->shelf, s->hash);
	for (struct seeker *s = seekers; s < end; s++) {
		spin_lock(&s->part->lock);
		s->pos = shelf_prefetch_chunk(s->shelf, s->hash);
		s->sets = s->pos != SHELF_NONE && s->shelf->sets;
		spin_unlock(&s->part->lock);
	}
	for (struct seeker *s = seekers; s < end; s++) {
		if (s->pos == SHELF_NONE)
			continue;
		spin_lock(&s->part->lock);
		shelf_prefetch_entry(&t->stock, s->shelf, s->pos);
		spin_unlock(&s->part->lock);
	}
	for (enum provset_depth depth = 0; depth < PROVSET_DEPTHS; depth++)
		for (struct seeker *s = seekers; s < end; s++)
			if (s->sets)
				prefetch_set(t, s, depth);
}

void table_prefetch(struct table *t, const struct table_key *keys, size_t n)
{
	for (size_t i = 0; i < n; i += PREFETCH_BATCH)
		prefetch_batch(t, keys + i, n - i < PREFETCH_BATCH ? n - i : PREFETCH_BATCH);
}

/* Returns the entry for the key k, or NULL. The caller holds the partition's lock. */
static const struct entry *find_entry(
	const struct table *t, uint32_t partition, const struct shelf_key *k)
{
	const struct shelf *s = &t->partitions[partition].shelves[k->type];
	uint32_t pos = shelf_find(&t->stock, s, k);

	return pos == SHELF_NONE ? NULL : shelf_entry(&t->stock, s, pos);
}

/* Finds a provider in an entry, alive or not. */
static bool find_provider(const struct table *t, const struct entry *e, const struct ip *ip,
	uint16_t port, struct element *out)
{
	struct provpos pos;

	if (!e->is_set) {
		*out = entry_provider(e);
		return out->port == port && ip_equal(&out->ip, ip);
	}
	struct provset set = entry_set(e);
	if (!provset_find(&t->stock.blocks, &set, ip, port, &pos))
		return false;
	*out = element_get(pos.element, pos.family);
	return true;
}

/* Finds this provider as it is at now_ms: alive or a tombstone. */
static bool find_element(struct table *t, const struct table_key *key, const struct ip *ip,
	uint16_t port, uint64_t now_ms, struct element *out)
{
	struct shelf_key k = shelf_key_of(&t->stock, key->hash);
	struct partition *part = &t->partitions[key->partition];

	table_need(t, key->partition);
	spin_lock(&part->lock);
	const struct entry *e = find_entry(t, key->partition, &k);
	bool found = e && find_provider(t, e, ip, port, out);
	spin_unlock(&part->lock);
	return found && element_becomes(t, out, tick_now(t, now_ms));
}

bool table_look(struct table *t, const struct table_key *key, const struct ip *ip, uint16_t port,
	uint64_t now_ms, struct record *out)
{
	struct element p;

	if (!find_element(t, key, ip, port, now_ms, &p))
		return false;
	*out = element_record(&p, t->epoch_ms);
	return true;
}

bool table_find(struct table *t, const struct table_key *key, const struct ip *ip, uint16_t port,
	uint64_t now_ms, struct record *out)
{
	return table_look(t, key, ip, port, now_ms, out) && !version_is_withdrawal(out->version);
}

uint64_t table_version(struct table *t, const struct table_key *key, const struct ip *ip,
	uint16_t port, uint64_t now_ms)
{
	struct element p;

	return find_element(t, key, ip, port, now_ms, &p) ? p.version : 0;
}

/* Opens the hash's providers for reading. If it returns true, the partition is locked, and the
 * caller must unlock it. */
static bool open_key(
	struct table *t, const struct table_key *key, uint64_t now_ms, struct provread *r)
{
	struct shelf_key k = shelf_key_of(&t->stock, key->hash);
	struct partition *part = &t->partitions[key->partition];
	uint32_t now = tick_now(t, now_ms);

	if (table_blocks(t, key))
		return false;
	table_need(t, key->partition);
	spin_lock(&part->lock);
	const struct entry *e = find_entry(t, key->partition, &k);
	if (!e) {
		spin_unlock(&part->lock);
		return false;
	}
	table_read_entry(t, e, now, r);
	return true;
}

size_t table_sample(struct table *t, const struct table_key *key, struct rng *rng, size_t max,
	struct record *out, uint32_t *total, uint64_t now_ms)
{
	struct provread r;

	*total = 0;
	if (!open_key(t, key, now_ms, &r))
		return 0;
	*total = provread_total(&r);
	size_t n = provread_sample(&r, rng, max, out);
	spin_unlock(&t->partitions[key->partition].lock);
	return n;
}

size_t table_swarm(struct table *t, const struct table_key *key, struct rng *rng, size_t max,
	uint8_t *peers, struct table_swarm *swarm, uint64_t now_ms)
{
	struct provread r;

	swarm->total = swarm->leechers = 0;
	if (!open_key(t, key, now_ms, &r))
		return 0;
	size_t n = provread_swarm(&r, rng, max, peers, swarm);
	spin_unlock(&t->partitions[key->partition].lock);
	return n;
}

static size_t page(struct table *t, const struct table_key *key, uint32_t cursor, bool graves,
	size_t max, struct record *out, uint32_t *next, uint32_t *total, uint64_t now_ms)
{
	struct provread r;

	*total = *next = 0;
	if (!open_key(t, key, now_ms, &r))
		return 0;
	*total = provread_total(&r);
	r.graves = graves;
	size_t n = provread_page(&r, cursor, max, out, next);
	spin_unlock(&t->partitions[key->partition].lock);
	return n;
}

size_t table_page(struct table *t, const struct table_key *key, uint32_t cursor, size_t max,
	struct record *out, uint32_t *next, uint32_t *total, uint64_t now_ms)
{
	return page(t, key, cursor, false, max, out, next, total, now_ms);
}

size_t table_graves(struct table *t, const struct table_key *key, uint32_t cursor, size_t max,
	struct record *out, uint32_t *next, uint64_t now_ms)
{
	uint32_t total;

	return page(t, key, cursor, true, max, out, next, &total, now_ms);
}

bool table_is_whole(const struct table *t)
{
	return !atomic_load(&t->source);
}

void table_set_source(struct table *t, struct table_source *s)
{
	atomic_store_explicit(&t->source, s, memory_order_release);
}

struct table_usage table_usage(const struct table *t)
{
	return (struct table_usage){
		.records = budget_used(&t->records),
		.tombstones = atomic_load(&t->tombstones),
		.hashes = atomic_load(&t->hashes),
		.memory = budget_used(&t->stock.blocks.budget),
	};
}
