/* SPDX-License-Identifier: BSD-2-Clause */
#include "base/pool.h"

#include <assert.h>
#include <string.h>
#include <sys/mman.h>

#include "base/err.h"

#define NO_REGION UINT32_MAX
#define NO_BLOCK  UINT32_MAX

static void bit_set(uint64_t *bits, uint32_t i)
{
	bits[i / 64] |= UINT64_C(1) << i % 64;
}

static void bit_clear(uint64_t *bits, uint32_t i)
{
	bits[i / 64] &= ~(UINT64_C(1) << i % 64);
}

static void mark_nonfull(struct pool *p, uint32_t region)
{
	bit_set(p->nonfull, region);
	bit_set(p->nonfull_words, region / 64);
}

static void mark_unavailable(struct pool *p, uint32_t region)
{
	bit_clear(p->nonfull, region);
	if (p->nonfull[region / 64] == 0)
		bit_clear(p->nonfull_words, region / 64);
}

/* The lowest region with a free block, or NO_REGION. */
static uint32_t lowest_nonfull(const struct pool *p)
{
	for (uint32_t i = 0; i * UINT32_C(64) * 64 < p->end; i++) {
		if (p->nonfull_words[i] == 0)
			continue;
		uint32_t word = i * 64 + (uint32_t)__builtin_ctzll(p->nonfull_words[i]);
		return word * 64 + (uint32_t)__builtin_ctzll(p->nonfull[word]);
	}
	return NO_REGION;
}

static size_t map_size(const struct pool *p)
{
	return p->limit * sizeof(*p->region) + p->limit / 8;
}

/* Maps the array of regions. calloc() would touch all of it when it reuses memory. Huge pages are
 * off, because most pools use only the start of the array. */
static bool map_regions(struct pool *p)
{
	void *map = mmap(NULL, map_size(p), PROT_READ | PROT_WRITE,
		MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

	if (map == MAP_FAILED)
		return false;
	(void)madvise(map, map_size(p), MADV_NOHUGEPAGE);
	p->region = map;
	p->nonfull = (uint64_t *)(void *)(p->region + p->limit);
	return true;
}

bool pool_init(struct pool *p, uint32_t block_size, struct budget *budget, struct slabs *slabs)
{
	assert(block_size >= 64 && block_size <= 4096 && block_size % 8 == 0);
	memset(p, 0, sizeof(*p));
	p->block_size = block_size;
	p->blocks = (uint16_t)(POOL_REGION / block_size);
	p->spare = NO_REGION;
	p->budget = budget;
	p->slabs = slabs;
	while (1u << p->block_bits < p->blocks)
		p->block_bits++;
	p->limit = UINT32_C(1) << (POOL_REF_BITS - p->block_bits);
	p->limit = p->limit < POOL_REGIONS ? p->limit : POOL_REGIONS;
	return map_regions(p);
}

void pool_fini(struct pool *p)
{
	budget_give(p->budget, pool_bytes(p));
	if (p->region)
		munmap(p->region, map_size(p));
}

static void region_give(struct pool *p, uint8_t *base)
{
	slabs_give(p->slabs, base);
	budget_give(p->budget, POOL_REGION);
}

/* Puts a region into the pool, unless there are no refs left for it. Called with the lock. */
static bool region_install(struct pool *p, uint8_t *base)
{
	while (p->absent < p->end && p->region[p->absent].base)
		p->absent++;
	if (p->absent == p->limit)
		return false;
	if (p->absent == p->end)
		p->end++;
	p->region[p->absent] = (struct pool_region){.base = base, .free = NO_BLOCK};
	p->regions++;
	mark_nonfull(p, p->absent);
	return true;
}

/* Adds a region. Called without the lock. Another thread may do the same meanwhile: then there is
 * one region too many, which does no harm. */
static int pool_grow(struct pool *p)
{
	if (!budget_take(p->budget, POOL_REGION))
		return DHT_EFULL;
	uint8_t *base = slabs_take(p->slabs);
	if (!base) {
		budget_give(p->budget, POOL_REGION);
		return DHT_ENOMEM;
	}
	spin_lock(&p->lock);
	bool installed = region_install(p, base);
	spin_unlock(&p->lock);
	if (!installed)
		region_give(p, base);
	return installed ? 0 : DHT_EFULL;
}

static uint8_t *block_at(const struct pool *p, const struct pool_region *r, uint32_t block)
{
	return r->base + (size_t)block * p->block_size;
}

/* False when no region has a free block. Called with the lock. */
static bool take_block(struct pool *p, uint32_t *ref)
{
	uint32_t region = lowest_nonfull(p);

	if (region == NO_REGION)
		return false;
	struct pool_region *r = &p->region[region];
	uint32_t block = r->free;

	if (block == NO_BLOCK)
		block = r->fresh++;
	else
		memcpy(&r->free, block_at(p, r, block), sizeof(r->free));
	p->used++;
	if (++r->used == p->blocks)
		mark_unavailable(p, region);
	if (p->spare == region)
		p->spare = NO_REGION;
	*ref = region << p->block_bits | block;
	return true;
}

int pool_alloc(struct pool *p, uint32_t *ref)
{
	for (;;) {
		spin_lock(&p->lock);
		bool got = take_block(p, ref);
		spin_unlock(&p->lock);
		if (got)
			return 0;
		int err = pool_grow(p);
		if (err)
			return err;
	}
}

/* Called for a region that has just become empty. The pool keeps only one empty region. If there
 * are two now, removes one and returns its memory for the caller to free; otherwise returns
 * NULL. */
static uint8_t *retire_region(struct pool *p, uint32_t region)
{
	if (p->spare == NO_REGION) {
		p->spare = region;
		return NULL;
	}
	/* Keep the lower one, because the upper regions are meant to empty out. */
	uint32_t goes = region > p->spare ? region : p->spare;
	p->spare = region > p->spare ? p->spare : region;

	struct pool_region *r = &p->region[goes];
	uint8_t *base = r->base;
	*r = (struct pool_region){};
	p->regions--;
	mark_unavailable(p, goes);
	if (goes < p->absent)
		p->absent = goes;
	return base;
}

void pool_free(struct pool *p, uint32_t ref)
{
	uint32_t region = ref >> p->block_bits, block = ref & ((UINT32_C(1) << p->block_bits) - 1);
	uint8_t *base = NULL;

	spin_lock(&p->lock);
	struct pool_region *r = &p->region[region];
	assert(r->base && r->used > 0 && block < r->fresh);
	memcpy(block_at(p, r, block), &r->free, sizeof(r->free));
	r->free = block;
	p->used--;
	if (r->used-- == p->blocks)
		mark_nonfull(p, region);
	if (r->used == 0)
		base = retire_region(p, region);
	spin_unlock(&p->lock);

	if (base)
		region_give(p, base);
}

bool pool_move(struct pool *p, uint32_t *ref)
{
	uint32_t region = *ref >> p->block_bits, to;

	if (region < pool_regions_allowed(p))
		return false;
	spin_lock(&p->lock);
	bool got = lowest_nonfull(p) < region && take_block(p, &to);
	spin_unlock(&p->lock);
	if (!got)
		return false;
	memcpy(pool_at(p, to), pool_at(p, *ref), p->block_size);
	pool_free(p, *ref);
	*ref = to;
	return true;
}
