/* SPDX-License-Identifier: BSD-2-Clause */
/* pool_check: asserts what always holds inside base/pool. */
#ifndef DHT_TESTS_UNIT_BASE_POOL_CHECK_H
#define DHT_TESTS_UNIT_BASE_POOL_CHECK_H

#include <assert.h>
#include <string.h>

#include "base/pool.h"

static inline bool pool_check_bit(const uint64_t *bits, uint32_t i)
{
	return bits[i / 64] >> i % 64 & 1;
}

static inline void pool_check_region(struct pool *p, uint32_t region)
{
	const struct pool_region *r = &p->region[region];
	uint32_t free_blocks = 0;

	assert(pool_check_bit(p->nonfull, region) == (r->base && r->used < p->blocks));
	assert(pool_check_bit(p->nonfull_words, region / 64) == (p->nonfull[region / 64] != 0));
	if (!r->base) {
		assert(r->used == 0 && region >= p->absent);
		return;
	}
	assert(r->fresh <= p->blocks && (r->used > 0 || p->spare == region || r->fresh == 0));
	for (uint32_t b = r->free; b != UINT32_MAX; free_blocks++) {
		assert(b < r->fresh);
		memcpy(&b, r->base + (size_t)b * p->block_size, sizeof(b));
	}
	assert(free_blocks + r->used == r->fresh);
}

static inline void pool_check(struct pool *p)
{
	uint32_t used = 0, regions = 0;

	spin_lock(&p->lock);
	for (uint32_t i = 0; i < p->end; i++) {
		pool_check_region(p, i);
		used += p->region[i].used;
		regions += p->region[i].base != NULL;
	}
	assert(used == p->used && regions == p->regions);
	spin_unlock(&p->lock);
}

#endif
