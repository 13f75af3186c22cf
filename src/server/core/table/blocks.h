/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * blocks: the memory of a table: blocks of 64, 128, 256 and 512 bytes from pools, and other sizes
 * from malloc, all charged to one budget.
 *
 *     handle = | size | ref in the pool of that size |        0: none
 *               31  29 28                            0        size: 1 to 4, for 64 to 512
 */
#ifndef DHT_CORE_TABLE_BLOCKS_H
#define DHT_CORE_TABLE_BLOCKS_H

#include <stddef.h>
#include <stdint.h>

#include "base/budget.h"
#include "base/pool.h"

#define BLOCK_SIZES    4
#define BLOCK_MIN      64
#define BLOCK_MAX      512
#define BLOCK_REF_MASK ((UINT32_C(1) << POOL_REF_BITS) - 1)

struct blocks {
	struct budget budget;
	struct slabs slabs;
	struct pool pool[BLOCK_SIZES];
};

/* max: the budget's limit in bytes; 0: none. False when there is no memory: then only blocks_fini()
 * may follow. */
bool blocks_init(struct blocks *b, uint64_t max);
void blocks_fini(struct blocks *b);

/* Allocates a block of at least `bytes` bytes (up to BLOCK_MAX). Returns 0, DHT_EFULL if the budget
 * is used up, or DHT_ENOMEM. */
int blocks_alloc(struct blocks *b, size_t bytes, uint32_t *handle);

/* Does nothing for handle 0. */
void blocks_free(struct blocks *b, uint32_t handle);

/* Whether the pools are fragmented (pool_wasteful()). If so, calling blocks_move() for each block
 * compacts them. */
bool blocks_wasteful(const struct blocks *b);
void blocks_move(struct blocks *b, uint32_t *handle);

/* Allocates zeroed memory of any size; NULL on failure, with the reason in *err. blocks_cfree()
 * must be given the same size. */
void *blocks_calloc(struct blocks *b, size_t bytes, int *err);
void blocks_cfree(struct blocks *b, void *p, size_t bytes);

static inline uint32_t blocks_size(uint32_t handle)
{
	return (BLOCK_MIN / 2u) << (handle >> POOL_REF_BITS);
}

static inline void *blocks_at(const struct blocks *b, uint32_t handle)
{
	return pool_at(&b->pool[(handle >> POOL_REF_BITS) - 1], handle & BLOCK_REF_MASK);
}

/* Prefetches all cache lines of a block. */
void blocks_prefetch(const struct blocks *b, uint32_t handle);

#endif
