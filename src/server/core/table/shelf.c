/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/table/shelf.h"

#include <assert.h>
#include <string.h>

#include "base/err.h"
#include "base/fold.h"

#define KEY_MAX 64

#define TAG_FREE    0
#define TAG_DELETED 1 /* free, but probing continues past it */

#define TYPE(key, per)                                                                             \
	{key, sizeof(struct entry) + (key), per,                                                   \
		(uint32_t)(((UINT64_C(1) << INVERSE_BITS) + (per) - 1) / (per))}

const struct shelf_type shelf_types[SHELF_TYPES] = {TYPE(20, 13), TYPE(32, 10), TYPE(64, 6)};

static_assert(sizeof(struct entry) == 19 && 13 * (19 + 20) <= BLOCK_MAX &&
		      10 * (19 + 32) <= BLOCK_MAX && 6 * (19 + 64) <= BLOCK_MAX,
	"chunks are blocks");
static_assert(SHELF_BITS + 4 < INVERSE_BITS, "too few bits for an exact inverse of 13");

/* A slot of a large index: the position of its entry, and the upper 32 bits of that entry's
 * hash. */
struct wide {
	uint32_t pos, high;
};

static_assert(sizeof(struct wide) == 1 << 3 && sizeof(uint16_t) == 1 << 1,
	"tags_offset() shifts by these sizes");

/* Where the parts of a shelf's memory are. */
struct parts {
	uint8_t *memory; /* positions: of 2 bytes, or struct wide */
	uint32_t slots;
	uint8_t *tags;
	struct chunk *chunks;
};

static bool is_wide(uint32_t slots)
{
	return slots > SLOTS_NARROW;
}

static inline size_t tags_offset(uint32_t slots)
{
	return (size_t)slots << (is_wide(slots) ? 3 : 1);
}

static size_t chunks_offset(uint32_t slots)
{
	return (tags_offset(slots) + slots + 3) / 4 * 4;
}

static inline struct parts parts_of(uint8_t *memory, uint32_t slots)
{
	if (!memory)
		return (struct parts){};
	return (struct parts){
		.memory = memory,
		.slots = slots,
		.tags = memory + tags_offset(slots),
		.chunks = (struct chunk *)(void *)(memory + chunks_offset(slots)),
	};
}

static inline struct parts shelf_parts(const struct shelf *s)
{
	return parts_of(atomic_load_explicit(&s->memory, memory_order_relaxed),
		atomic_load_explicit(&s->slots, memory_order_relaxed));
}

static uint16_t *narrow_at(const struct parts *parts, uint32_t slot)
{
	return (uint16_t *)(void *)parts->memory + slot;
}

static struct wide *wide_at(const struct parts *parts, uint32_t slot)
{
	return (struct wide *)(void *)parts->memory + slot;
}

static uint32_t pos_at(const struct parts *parts, uint32_t slot)
{
	return is_wide(parts->slots) ? wide_at(parts, slot)->pos : *narrow_at(parts, slot);
}

static void move_slot(const struct parts *parts, uint32_t slot, uint32_t pos)
{
	if (is_wide(parts->slots))
		wide_at(parts, slot)->pos = pos;
	else
		*narrow_at(parts, slot) = (uint16_t)pos;
}

/* The load limit: how many of these slots may be used or marked as deleted. */
static uint32_t slots_room(uint32_t slots)
{
	return slots * 4 / 5;
}

static const struct shelf_type *type_of(const struct shelf *s)
{
	return &shelf_types[s->type];
}

static uint32_t chunks_for(const struct shelf_type *type, uint32_t entries)
{
	return entries ? shelf_chunk_of(type, entries - 1) + 1 : 0;
}

static size_t memory_bytes(const struct shelf_type *type, uint32_t slots)
{
	return chunks_offset(slots) + chunks_for(type, slots_room(slots)) * sizeof(struct chunk);
}

void shelf_init(struct shelf *s, uint8_t type)
{
	atomic_init(&s->memory, NULL);
	atomic_init(&s->slots, 0);
	s->entries = 0;
	s->deleted = 0;
	s->earliest = EXPIRY_NONE;
	s->type = type & 3u;
	s->sets = false;
}

/* Hashes a key of size bytes, 16 at a time. The last 16 may overlap those before. */
static uint64_t key_hash(const struct stock *st, const uint8_t *key, uint32_t size, uint32_t len)
{
	uint64_t h = len;

	for (uint32_t i = 0; i * 16 < size; i++) {
		const uint8_t *p = key + (i * 16 + 16 <= size ? i * 16 : size - 16);
		h ^= fold64(
			load_be64(p) ^ st->secret[2 * i], load_be64(p + 8) ^ st->secret[2 * i + 1]);
	}
	return fold64(h ^ st->secret[8], st->secret[9] | 1);
}

static uint64_t entry_hash(const struct stock *st, const struct shelf *s, const struct entry *e)
{
	return key_hash(st, e->key, type_of(s)->key_size, e->key_len);
}

/* Like key_hash(), for a key that is shorter than size. It is padded with zeros. */
static uint64_t padded_hash(const struct stock *st, struct span hash, uint32_t size)
{
	uint8_t padded[KEY_MAX] = {};

	memcpy(padded, hash.p, hash.len);
	return key_hash(st, padded, size, (uint32_t)hash.len);
}

struct shelf_key shelf_key_of(const struct stock *st, struct span hash)
{
	struct shelf_key k = {.b = hash.p, .len = (uint8_t)hash.len};

	assert(hash.len >= 1 && hash.len <= KEY_MAX);
	while (hash.len > shelf_types[k.type].key_size)
		k.type++;
	uint32_t size = shelf_types[k.type].key_size;
	k.hash = k.len == size ? key_hash(st, k.b, size, size) : padded_hash(st, hash, size);
	return k;
}

static uint32_t home_slot(uint64_t hash, uint32_t slots)
{
	return (uint32_t)((hash >> 32) * slots >> 32);
}

static uint8_t tag_of(uint64_t hash)
{
	return (uint8_t)(2 + ((hash & UINT32_MAX) * 254 >> 32));
}

static uint32_t next_slot(uint32_t slot, uint32_t slots)
{
	return slot + 1 == slots ? 0 : slot + 1;
}

static inline struct entry *entry_in(const struct stock *st, const struct shelf_type *type,
	const struct parts *parts, uint32_t pos)
{
	uint32_t chunk = shelf_chunk_of(type, pos), i = pos - chunk * type->per_chunk;

	uint8_t *block = blocks_at(&st->blocks, parts->chunks[chunk].block);

	return (struct entry *)(block + i * type->entry_size);
}

struct entry *shelf_entry(const struct stock *st, const struct shelf *s, uint32_t pos)
{
	struct parts parts = shelf_parts(s);

	return entry_in(st, type_of(s), &parts, pos);
}

static bool keys_equal(const uint8_t *a, const uint8_t *b, uint32_t size)
{
	if (size < 8)
		return memcmp(a, b, size) == 0;
	uint64_t difference = load_be64(a + size - 8) ^ load_be64(b + size - 8);

	for (uint32_t i = 0; i + 8 < size; i += 8)
		difference |= load_be64(a + i) ^ load_be64(b + i);
	return difference == 0;
}

uint32_t shelf_find(const struct stock *st, const struct shelf *s, const struct shelf_key *key)
{
	const struct shelf_type *type = &shelf_types[key->type];
	struct parts parts = shelf_parts(s);
	uint8_t tag = tag_of(key->hash);

	if (!parts.memory)
		return SHELF_NONE;
	uint32_t slot = home_slot(key->hash, parts.slots);
	for (; parts.tags[slot] != TAG_FREE; slot = next_slot(slot, parts.slots)) {
		if (parts.tags[slot] != tag)
			continue;
		uint32_t pos = pos_at(&parts, slot);
		const struct entry *e = entry_in(st, type, &parts, pos);
		if (e->key_len == key->len && keys_equal(e->key, key->b, key->len))
			return pos;
	}
	return SHELF_NONE;
}

/* Returns the position of the first entry with a matching tag, without comparing keys, or
 * SHELF_NONE. */
static uint32_t likely_pos(const struct parts *parts, uint64_t hash)
{
	uint8_t tag = tag_of(hash);

	if (!parts->memory)
		return SHELF_NONE;
	uint32_t slot = home_slot(hash, parts->slots);
	for (; parts->tags[slot] != TAG_FREE; slot = next_slot(slot, parts->slots))
		if (parts->tags[slot] == tag)
			return pos_at(parts, slot);
	return SHELF_NONE;
}

void shelf_prefetch_slot(const struct shelf *s, uint64_t hash)
{
	struct parts parts = shelf_parts(s);
	uint32_t slot = home_slot(hash, parts.slots);

	/* Without the lock, the pointer and the slot count may be from different versions of the
	 * index. That does no harm, because the addresses are only prefetched. */
	if (parts.memory) {
		__builtin_prefetch(parts.tags + slot);
		if (is_wide(parts.slots))
			__builtin_prefetch(wide_at(&parts, slot));
		else
			__builtin_prefetch(narrow_at(&parts, slot));
	}
}

void shelf_prefetch_chunks(const struct shelf *s)
{
	struct parts parts = shelf_parts(s);

	if (parts.memory)
		__builtin_prefetch(parts.chunks);
}

uint32_t shelf_prefetch_chunk(const struct shelf *s, uint64_t hash)
{
	struct parts parts = shelf_parts(s);
	uint32_t pos = likely_pos(&parts, hash);

	if (pos != SHELF_NONE)
		__builtin_prefetch(&parts.chunks[shelf_chunk_of(type_of(s), pos)]);
	return pos;
}

void shelf_prefetch_entry(const struct stock *st, const struct shelf *s, uint32_t pos)
{
	if (pos >= s->entries)
		return;
	const struct entry *e = shelf_entry(st, s, pos);
	__builtin_prefetch(e);
	__builtin_prefetch((const uint8_t *)e + type_of(s)->entry_size - 1);
}

/* Returns the first free or deleted slot in the hash's probe sequence. */
static uint32_t open_slot(const struct parts *parts, uint64_t hash)
{
	uint32_t slot = home_slot(hash, parts->slots);

	while (parts->tags[slot] > TAG_DELETED)
		slot = next_slot(slot, parts->slots);
	return slot;
}

/* Returns the slot of the index that points to the entry at pos. */
static uint32_t slot_of(const struct parts *parts, uint64_t hash, uint32_t pos)
{
	uint32_t slot = home_slot(hash, parts->slots);

	while (pos_at(parts, slot) != pos || parts->tags[slot] <= TAG_DELETED) {
		assert(parts->tags[slot] != TAG_FREE);
		slot = next_slot(slot, parts->slots);
	}
	return slot;
}

static void put_slot(const struct parts *parts, uint32_t slot, uint64_t hash, uint32_t pos)
{
	parts->tags[slot] = tag_of(hash);
	move_slot(parts, slot, pos);
	if (is_wide(parts->slots))
		wide_at(parts, slot)->high = (uint32_t)(hash >> 32);
}

/* Fills an empty index with all entries. Their chunks must be in place. */
static void index_entries(const struct stock *st, const struct shelf *s, const struct parts *parts)
{
	for (uint32_t pos = 0; pos < s->entries; pos++) {
		uint64_t hash = entry_hash(st, s, entry_in(st, type_of(s), parts, pos));
		put_slot(parts, open_slot(parts, hash), hash, pos);
	}
}

/* Fills an empty large index from another large one. Their slots hold enough bits of each hash, so
 * the entries need not be read. */
static void copy_index(const struct parts *to, const struct parts *from)
{
	for (uint32_t i = 0; i < from->slots; i++) {
		if (from->tags[i] <= TAG_DELETED)
			continue;
		struct wide w = *wide_at(from, i);
		uint32_t slot = open_slot(to, (uint64_t)w.high << 32);
		to->tags[slot] = from->tags[i];
		*wide_at(to, slot) = w;
	}
}

/* Replaces the index with one of another size, or of the same size without deleted tags. */
static int reindex(struct stock *st, struct shelf *s, uint32_t slots)
{
	const struct shelf_type *type = type_of(s);
	struct parts was = shelf_parts(s);
	int err;
	uint8_t *memory = blocks_calloc(&st->blocks, memory_bytes(type, slots), &err);

	if (!memory)
		return err;
	struct parts parts = parts_of(memory, slots);
	if (s->entries)
		memcpy(parts.chunks, was.chunks,
			chunks_for(type, s->entries) * sizeof(struct chunk));
	if (is_wide(slots) && is_wide(was.slots))
		copy_index(&parts, &was);
	else
		index_entries(st, s, &parts);
	atomic_store_explicit(&s->memory, memory, memory_order_relaxed);
	atomic_store_explicit(&s->slots, slots, memory_order_relaxed);
	s->deleted = 0;
	blocks_cfree(&st->blocks, was.memory, memory_bytes(type, was.slots));
	return 0;
}

/* Makes sure that the index has space for one more entry. If it must grow, it grows to at least
 * `expected` entries. */
static int grow_index(struct stock *st, struct shelf *s, uint32_t expected)
{
	uint32_t slots = atomic_load_explicit(&s->slots, memory_order_relaxed);
	uint32_t room = slots_room(slots), wanted = s->entries + 1u;

	if (wanted > SHELF_MAX)
		return DHT_EFULL;
	if (s->entries + s->deleted < room)
		return 0;
	/* If many slots are marked as deleted, rebuilding at the same size is enough. */
	uint32_t next = wanted * 8 <= room * 7 ? slots : slots + slots / 4 + 5;
	if (expected > SHELF_MAX)
		expected = SHELF_MAX;
	return reindex(st, s, slots_room(next) < expected ? expected + expected / 4 + 1 : next);
}

/* Makes space in the last chunk for a new entry at pos, which comes after all others. Allocates the
 * chunk at its full size at once if the `expected` number of entries would fill it. */
static int grow_chunk(struct stock *st, struct shelf *s, uint32_t pos, uint32_t expected)
{
	const struct shelf_type *type = type_of(s);
	uint32_t index = shelf_chunk_of(type, pos), i = pos - index * type->per_chunk;
	uint32_t entries = pos - i + type->per_chunk <= expected ? type->per_chunk : i + 1;
	struct chunk *chunk = &shelf_parts(s).chunks[index];
	uint32_t block;

	if (i > 0 && (i + 1) * type->entry_size <= blocks_size(chunk->block))
		return 0;
	int err = blocks_alloc(&st->blocks, entries * type->entry_size, &block);
	if (err)
		return err;
	if (i == 0) {
		chunk->earliest = EXPIRY_NONE;
	} else {
		memcpy(blocks_at(&st->blocks, block), blocks_at(&st->blocks, chunk->block),
			i * type->entry_size);
		blocks_free(&st->blocks, chunk->block);
	}
	chunk->block = block;
	return 0;
}

/* Copies a key into size bytes (at least 16). A memcpy() with a short, variable length is slow, so
 * it is used only for hashes of unusual lengths. */
static void copy_key(uint8_t *to, const struct shelf_key *key, uint32_t size)
{
	const uint8_t *from = key->b;

	if (key->len < size) {
		memset(to, 0, size);
		memcpy(to, from, key->len);
		return;
	}
	for (uint32_t i = 0; i + 8 < size; i += 8)
		memcpy(to + i, from + i, 8);
	memcpy(to + size - 8, from + size - 8, 8);
}

int shelf_add(struct stock *st, struct shelf *s, const struct shelf_key *key, uint32_t expected,
	uint32_t *pos)
{
	const struct shelf_type *type = type_of(s);
	int err = grow_index(st, s, expected);

	if (!err)
		err = grow_chunk(st, s, s->entries, expected);
	if (err) {
		if (s->entries == 0)
			shelf_fini(st, s);
		return err;
	}
	struct parts parts = shelf_parts(s);
	uint32_t slot = open_slot(&parts, key->hash);
	s->deleted -= parts.tags[slot] == TAG_DELETED;
	*pos = s->entries++;
	put_slot(&parts, slot, key->hash, *pos);
	struct entry *e = entry_in(st, type, &parts, *pos);
	*e = (struct entry){.key_len = key->len & 0x7fu, .expiry = EXPIRY_NONE};
	copy_key(e->key, key, type->key_size);
	return 0;
}

/* Marks a slot as deleted. Deleted tags just before a free slot are not needed: they become
 * free. */
static void clear_slot(struct shelf *s, const struct parts *parts, uint32_t slot)
{
	parts->tags[slot] = TAG_DELETED;
	s->deleted++;
	if (parts->tags[next_slot(slot, parts->slots)] != TAG_FREE)
		return;
	while (parts->tags[slot] == TAG_DELETED) {
		parts->tags[slot] = TAG_FREE;
		s->deleted--;
		slot = slot ? slot - 1 : parts->slots - 1;
	}
}

/* Called after the shelf's last entry was removed. Frees the last chunk if it is empty, or moves it
 * to a smaller block if it uses at most half of its block. If there is no memory for that, the
 * chunk stays where it is. */
static void shrink_chunk(struct stock *st, struct shelf *s)
{
	const struct shelf_type *type = type_of(s);
	uint32_t index = shelf_chunk_of(type, s->entries),
		 left = s->entries - index * type->per_chunk;
	struct chunk *chunk = &shelf_parts(s).chunks[index];
	uint32_t block;

	if (left == 0) {
		blocks_free(&st->blocks, chunk->block);
		return;
	}
	if (left * type->entry_size > blocks_size(chunk->block) / 2 ||
		blocks_size(chunk->block) == BLOCK_MIN ||
		blocks_alloc(&st->blocks, left * type->entry_size, &block) != 0)
		return;
	memcpy(blocks_at(&st->blocks, block), blocks_at(&st->blocks, chunk->block),
		left * type->entry_size);
	blocks_free(&st->blocks, chunk->block);
	chunk->block = block;
}

void shelf_remove(struct stock *st, struct shelf *s, uint32_t pos)
{
	const struct shelf_type *type = type_of(s);
	struct parts parts = shelf_parts(s);
	uint32_t last = s->entries - 1u;
	struct entry *e = entry_in(st, type, &parts, pos);

	clear_slot(s, &parts, slot_of(&parts, entry_hash(st, s, e), pos));
	if (pos != last) {
		const struct entry *moved = entry_in(st, type, &parts, last);
		struct chunk *chunk = &parts.chunks[shelf_chunk_of(type, pos)];
		uint64_t hash = entry_hash(st, s, moved);
		move_slot(&parts, slot_of(&parts, hash, last), pos);
		memcpy(e, moved, type->entry_size);
		if (e->expiry < chunk->earliest)
			chunk->earliest = e->expiry;
	}
	s->entries--;
	shrink_chunk(st, s);
	if (s->entries == 0)
		shelf_fini(st, s);
	else if (s->entries < slots_room(parts.slots) / 4)
		(void)reindex(st, s, parts.slots / 2);
}

void shelf_set_expiry(struct shelf *s, uint32_t pos, struct entry *e, uint32_t expiry)
{
	struct chunk *chunk = &shelf_chunks(s)[shelf_chunk_of(type_of(s), pos)];

	e->expiry = expiry;
	if (expiry < chunk->earliest)
		chunk->earliest = expiry;
	if (expiry < s->earliest)
		s->earliest = expiry;
}

struct chunk *shelf_chunks(const struct shelf *s)
{
	return shelf_parts(s).chunks;
}

uint32_t shelf_chunk_count(const struct shelf *s)
{
	return chunks_for(type_of(s), s->entries);
}

bool shelf_tidy(struct stock *st, struct shelf *s, uint32_t from, uint32_t max)
{
	bool all = s->entries <= max || from >= s->entries - max, sets = false;
	uint32_t end = all ? s->entries : from + max;

	if (from >= end)
		return true;
	for (uint32_t i = shelf_chunk_of(type_of(s), from); i < chunks_for(type_of(s), end); i++)
		blocks_move(&st->blocks, &shelf_chunks(s)[i].block);
	for (uint32_t pos = from; s->sets && pos < end; pos++) {
		struct entry *e = shelf_entry(st, s, pos);
		if (!e->is_set)
			continue;
		struct provset set = entry_set(e);
		provset_tidy(&st->blocks, &set);
		entry_put_set(e, &set);
		sets = true;
	}
	if (all && from == 0)
		s->sets = sets;
	return all;
}

void shelf_take(struct shelf *to, struct shelf *from)
{
	struct parts parts = shelf_parts(from);

	atomic_init(&to->memory, parts.memory);
	atomic_init(&to->slots, parts.slots);
	to->deleted = from->deleted;
	to->earliest = from->earliest;
	to->entries = from->entries;
	to->type = from->type;
	to->sets = from->sets;
	shelf_init(from, from->type);
}

void shelf_free_index(struct stock *st, struct shelf *s)
{
	struct parts parts = shelf_parts(s);

	if (parts.memory)
		blocks_cfree(&st->blocks, parts.memory, memory_bytes(type_of(s), parts.slots));
	shelf_init(s, s->type);
}

void shelf_fini(struct stock *st, struct shelf *s)
{
	for (uint32_t i = 0; i < shelf_chunk_count(s); i++)
		blocks_free(&st->blocks, shelf_chunks(s)[i].block);
	shelf_free_index(st, s);
}
