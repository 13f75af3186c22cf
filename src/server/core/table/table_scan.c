/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/table/table_walk.h"

#include <assert.h>

/*
 * A scan's cursor is sent to another server and comes back. So it holds the whole position, and any
 * value must be harmless:
 *
 *     | 1 | among | type of shelf | entries left | family | hash or, if among, met |
 *       1     1           2              28          1       31          0: start, end
 *
 * among: the position is inside a run of alike providers (provset.h), so it is given as the number
 * of the family's providers that were visited (`met`).
 */
#define CURSOR_SET   (UINT64_C(1) << 63)
#define CURSOR_AMONG (UINT64_C(1) << 62)

static_assert(1 + 1 + 2 + SHELF_BITS + 1 + PROVIDER_HASH_BITS == 64,
	"the cursor's fields must add up to 64 bits");
static_assert(SHELF_TYPES < 4 && SHELF_MAX < WALK_ALL && FAMILIES == 2,
	"a value does not fit its field of the cursor");
static_assert(PROVSET_BUCKETS_MAX <= (UINT32_C(1) << PROVIDER_HASH_BITS) / BUCKET_MAX,
	"the cursor's field for providers is too small");

static uint32_t bits(uint64_t value, uint32_t from, uint32_t count)
{
	return (uint32_t)(value >> from & ((UINT64_C(1) << count) - 1));
}

static struct walk_at at_of(uint64_t cursor)
{
	uint32_t last = bits(cursor, 0, PROVIDER_HASH_BITS);

	if (!(cursor & CURSOR_SET))
		return (struct walk_at){.left = WALK_ALL};
	return (struct walk_at){
		.type = bits(cursor, 60, 2),
		.left = bits(cursor, 32, SHELF_BITS),
		.family = (enum family)bits(cursor, 31, 1),
		.hash = cursor & CURSOR_AMONG ? 0 : last,
		.met = cursor & CURSOR_AMONG ? last : 0,
	};
}

static uint64_t cursor_of(const struct walk_at *at)
{
	return CURSOR_SET | (at->met ? CURSOR_AMONG : 0) | (uint64_t)at->type << 60 |
	       (uint64_t)at->left << 32 | (uint64_t)at->family << 31 |
	       (at->met ? at->met : at->hash);
}

struct scan {
	struct table_walk walk;
	struct record_item *out;
	size_t n;
};

static void give(struct table_walk *walk, const struct element *p)
{
	struct scan *s = (struct scan *)(void *)walk;

	give_item(walk->table, walk->entry, p, &s->out[s->n++]);
}

size_t table_scan(struct table *t, uint32_t partition, uint64_t *cursor, struct record_item *out,
	size_t max, uint64_t now_ms)
{
	struct scan s = {
		.walk = {.table = t,
			.partition = partition,
			.now = tick_now(t, now_ms),
			.until = EXPIRY_NONE,
			.at = at_of(*cursor),
			.room = max,
			.visit = give},
		.out = out,
	};

	assert(partition < TABLE_PARTITIONS && max >= 1);
	*cursor = table_walk_piece(&s.walk) ? cursor_of(&s.walk.at) : 0;
	return s.n;
}
