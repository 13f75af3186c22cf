/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * pool: allocates blocks of one size, which are named by 29-bit numbers (refs).
 *
 *     ref = | region | block |             region[0] ─▶ [B][B][.][B][.] … 256 KiB
 *            28    k  k-1   0              region[1] ─▶ [B][B][B][B][B] …
 *
 * A ref takes half as much room as a pointer, which counts in a table of a hundred million small
 * things. It still reaches 32 GB of the smallest blocks (64 bytes), or 256 GB of 512-byte ones.
 *
 * Regions come from slabs (slab.h). A new block comes from the lowest region that has a free one,
 * so the upper regions empty out as blocks are freed. Empty regions go back to their slabs. One of
 * them is kept, so that taking and freeing the same block does not map and unmap a region each
 * time. The blocks of a fresh region are used in order, so no page is touched before it is needed.
 * The budget is charged for whole regions.
 *
 * When most blocks were freed here and there, many regions are left with a few blocks each.
 * pool_wasteful() tells this, and the owners of the blocks can then call pool_move() to bring them
 * together.
 *
 * The lock is not held across malloc or free. pool_at() takes no lock: the owner of a ref may
 * always use it. All functions but init and fini may be called from several threads.
 */
#ifndef DHT_BASE_POOL_H
#define DHT_BASE_POOL_H

#include <stddef.h>
#include <stdint.h>

#include "base/budget.h"
#include "base/slab.h"
#include "base/spin.h"

#define POOL_REF_BITS 29
#define POOL_REGIONS  (UINT32_C(1) << 20)
#define POOL_REGION   SLAB_REGION

struct pool_region {
	uint8_t *base; /* NULL: this region is not allocated */
	uint32_t free; /* head of the free list of blocks */
	uint16_t used;
	uint16_t fresh; /* blocks from here on were never in use */
};

struct pool {
	/* These change whenever a block is taken or freed. */
	alignas(64) struct spin lock;
	uint32_t spare;                  /* the one empty region that is kept, or UINT32_MAX */
	uint32_t absent;                 /* all regions below this index are allocated */
	uint32_t end;                    /* no region from this index on was ever allocated */
	_Atomic(uint32_t) used, regions; /* written with the lock, read without */
	/* All threads read these to reach a block, so they are in cache lines of their own. */
	alignas(64) uint32_t block_size;
	uint16_t blocks;    /* blocks per region */
	uint8_t block_bits; /* bits of a ref that number the block */
	uint32_t limit;     /* maximum number of regions */
	struct budget *budget;
	struct slabs *slabs;
	/* bitmap of the words of `nonfull` that are not 0 */
	uint64_t nonfull_words[POOL_REGIONS / 64 / 64];
	uint64_t *nonfull;          /* bitmap: regions with a free block */
	struct pool_region *region; /* an array of `limit` regions */
};

/* block_size: a multiple of 8, 64 to 4096. Borrows the budget and the slabs. False when there is no
 * memory: then only pool_fini() may follow. */
bool pool_init(struct pool *p, uint32_t block_size, struct budget *budget, struct slabs *slabs);

/* Frees the pool's own memory. Its regions go when the slabs are freed as a whole. */
void pool_fini(struct pool *p);

/* Allocates a block, its bytes undefined. DHT_EFULL: the budget does not allow it, or there are no
 * refs left; DHT_ENOMEM. */
int pool_alloc(struct pool *p, uint32_t *ref);
void pool_free(struct pool *p, uint32_t ref);

/* How many regions the pool may have before it needs compacting: the minimum, plus 25%, plus
 * two. */
static inline uint32_t pool_regions_allowed(const struct pool *p)
{
	uint32_t used = atomic_load_explicit(&p->used, memory_order_relaxed);
	uint32_t least = (used + p->blocks - 1) / p->blocks;

	return least + least / 4 + 2;
}

/* Whether the pool needs compacting. The spare empty region does not count. */
static inline bool pool_wasteful(const struct pool *p)
{
	return atomic_load_explicit(&p->regions, memory_order_relaxed) >
	       pool_regions_allowed(p) + 1;
}

/* Moves a block out of a region above the allowed number, and updates *ref. False when the block
 * may stay where it is. Takes no memory. Once this was called for every block, the pool is no
 * longer wasteful. */
bool pool_move(struct pool *p, uint32_t *ref);

static inline uint8_t *pool_at(const struct pool *p, uint32_t ref)
{
	uint32_t region = ref >> p->block_bits, block = ref & ((UINT32_C(1) << p->block_bits) - 1);

	return p->region[region].base + (size_t)block * p->block_size;
}

/* Bytes of all regions, used or not, as charged to the budget. */
static inline uint64_t pool_bytes(const struct pool *p)
{
	return (uint64_t)p->regions * POOL_REGION;
}

#endif
