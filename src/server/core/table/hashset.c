/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/table/hashset.h"

#include <stdlib.h>

#include "base/err.h"
#include "wire/tracker.h"

#define SLOTS_MIN 16

struct hashset {
	uint64_t *slots; /* 0: free */
	size_t size;     /* a power of two */
	size_t count;
};

struct hashset *hashset_new(void)
{
	struct hashset *s = malloc(sizeof(*s));
	uint64_t *slots = calloc(SLOTS_MIN, sizeof(*slots));

	if (!s || !slots) {
		free(s);
		free(slots);
		return NULL;
	}
	*s = (struct hashset){.slots = slots, .size = SLOTS_MIN};
	return s;
}

void hashset_free(struct hashset *s)
{
	if (s)
		free(s->slots);
	free(s);
}

static uint64_t mark_of(const struct table_key *key)
{
	return key->h ? key->h : 1;
}

/* Linear probing: returns the slot with this value, or the free slot where it belongs. */
static uint64_t *slot_of(const struct hashset *s, uint64_t mark)
{
	size_t i = (size_t)mark & (s->size - 1);

	while (s->slots[i] != 0 && s->slots[i] != mark)
		i = (i + 1) & (s->size - 1);
	return &s->slots[i];
}

static int grow(struct hashset *s)
{
	struct hashset larger = {.slots = calloc(2 * s->size, sizeof(*s->slots)),
		.size = 2 * s->size,
		.count = s->count};

	if (!larger.slots)
		return DHT_ENOMEM;
	for (size_t i = 0; i < s->size; i++)
		if (s->slots[i] != 0)
			*slot_of(&larger, s->slots[i]) = s->slots[i];
	free(s->slots);
	*s = larger;
	return 0;
}

int hashset_add(struct hashset *s, struct span hash)
{
	struct table_key key = table_key_of(hash);

	if (s->count >= s->size / 2 && grow(s) != 0)
		return DHT_ENOMEM;
	uint64_t *slot = slot_of(s, mark_of(&key));
	s->count += *slot == 0;
	*slot = mark_of(&key);
	return 0;
}

size_t hashset_count(const struct hashset *s)
{
	return s ? s->count : 0;
}

bool hashset_equal(const struct hashset *a, const struct hashset *b)
{
	if (!a || !b)
		return a == b;
	for (size_t i = 0; i < a->size; i++)
		if (a->slots[i] != 0 && *slot_of(b, a->slots[i]) == 0)
			return false;
	return a->count == b->count;
}

static bool has(const struct hashset *s, const struct table_key *key)
{
	if (*slot_of(s, mark_of(key)) != 0)
		return true;
	if (!tracker_is_completed(key->hash))
		return false;
	struct table_key torrent = table_key_of((struct span){key->hash.p, TRACKER_HASH_LEN});
	return *slot_of(s, mark_of(&torrent)) != 0;
}

bool hash_filter_blocks(const struct hash_filter *f, const struct table_key *key)
{
	return (f->blocked && has(f->blocked, key)) || (f->allowed && !has(f->allowed, key));
}
