/* SPDX-License-Identifier: BSD-2-Clause */
#include "daemon/net/latency.h"

#include <assert.h>

#define FIRST_SHIFT 3

uint64_t latency_bound_us(size_t bucket)
{
	assert(bucket < LATENCY_BUCKETS);
	return bucket == LATENCY_BUCKETS - 1 ? UINT64_MAX : UINT64_C(1) << (FIRST_SHIFT + bucket);
}

/* Returns the first bucket whose upper bound is at least `us` microseconds. */
static size_t bucket_of(uint32_t us)
{
	if (us <= 1 << FIRST_SHIFT)
		return 0;
	size_t bucket = 32u - (size_t)__builtin_clz(us - 1) - FIRST_SHIFT;
	return bucket < LATENCY_BUCKETS ? bucket : LATENCY_BUCKETS - 1;
}

static void add(_Atomic(uint64_t) *to, uint64_t n)
{
	uint64_t old = atomic_load_explicit(to, memory_order_relaxed);

	atomic_store_explicit(to, old + n, memory_order_relaxed);
}

void latency_note(struct latency *l, const struct outgoing *sent, size_t count, uint64_t now_us)
{
	for (size_t i = 0; i < count; i++) {
		uint32_t came_us = sent[i].flow.came_us;
		if (came_us == 0)
			continue;
		uint32_t took_us = (uint32_t)now_us - came_us;
		add(&l->buckets[bucket_of(took_us)], 1);
		add(&l->sum_us, took_us);
	}
}

void latency_add(struct latency_sum *sum, const struct latency *l)
{
	for (size_t i = 0; i < LATENCY_BUCKETS; i++) {
		uint64_t n = atomic_load_explicit(&l->buckets[i], memory_order_relaxed);
		sum->buckets[i] += n;
		sum->count += n;
	}
	sum->sum_us += atomic_load_explicit(&l->sum_us, memory_order_relaxed);
}
