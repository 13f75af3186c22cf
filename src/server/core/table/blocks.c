/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/table/blocks.h"

#include <assert.h>
#include <stdlib.h>

#include "base/err.h"

bool blocks_init(struct blocks *b, uint64_t max)
{
	bool made = true;

	atomic_store(&b->budget.used, 0);
	b->slabs = (struct slabs){};
	atomic_store(&b->budget.max, max);
	for (uint32_t i = 0; i < BLOCK_SIZES; i++)
		made &= pool_init(&b->pool[i], (uint32_t)BLOCK_MIN << i, &b->budget, &b->slabs);
	return made;
}

void blocks_fini(struct blocks *b)
{
	for (uint32_t i = 0; i < BLOCK_SIZES; i++)
		pool_fini(&b->pool[i]);
	slabs_fini(&b->slabs);
}

int blocks_alloc(struct blocks *b, size_t bytes, uint32_t *handle)
{
	uint32_t size = 0, ref;

	assert(bytes <= BLOCK_MAX);
	while ((size_t)BLOCK_MIN << size < bytes)
		size++;
	int err = pool_alloc(&b->pool[size], &ref);
	if (!err)
		*handle = (size + 1) << POOL_REF_BITS | ref;
	return err;
}

void blocks_free(struct blocks *b, uint32_t handle)
{
	if (handle)
		pool_free(&b->pool[(handle >> POOL_REF_BITS) - 1], handle & BLOCK_REF_MASK);
}

bool blocks_wasteful(const struct blocks *b)
{
	for (uint32_t i = 0; i < BLOCK_SIZES; i++)
		if (pool_wasteful(&b->pool[i]))
			return true;
	return false;
}

void blocks_move(struct blocks *b, uint32_t *handle)
{
	uint32_t ref = *handle & BLOCK_REF_MASK;

	if (pool_move(&b->pool[(*handle >> POOL_REF_BITS) - 1], &ref))
		*handle = (*handle & ~BLOCK_REF_MASK) | ref;
}

/* The memory that malloc really uses for a request: it adds a header and rounds up to 16 bytes. */
static uint64_t malloc_cost(size_t bytes)
{
	return bytes <= 24 ? 32 : (bytes + 8 + 15) / 16 * 16;
}

void *blocks_calloc(struct blocks *b, size_t bytes, int *err)
{
	if (!budget_take(&b->budget, malloc_cost(bytes))) {
		*err = DHT_EFULL;
		return NULL;
	}
	void *p = calloc(1, bytes);
	if (!p) {
		budget_give(&b->budget, malloc_cost(bytes));
		*err = DHT_ENOMEM;
	}
	return p;
}

void blocks_cfree(struct blocks *b, void *p, size_t bytes)
{
	if (!p)
		return;
	free(p);
	budget_give(&b->budget, malloc_cost(bytes));
}

void blocks_prefetch(const struct blocks *b, uint32_t handle)
{
	const uint8_t *block = blocks_at(b, handle);

	for (uint32_t at = 0; at < blocks_size(handle); at += BLOCK_MIN)
		__builtin_prefetch(block + at);
}
