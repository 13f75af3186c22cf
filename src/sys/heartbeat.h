/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * heartbeat: one thread's sign of life.
 *
 * A thread counts up each time it comes round its loop, and the watchdog compares the counts.
 * Before a thread does something long, it says until when it may be silent. That time is bounded,
 * so that a stuck thread is not taken for a busy one for ever.
 */
#ifndef DHT_SYS_HEARTBEAT_H
#define DHT_SYS_HEARTBEAT_H

#include <stdatomic.h>
#include <stdint.h>

/* A thread that has nothing to do still comes round this often. */
#define HEARTBEAT_IDLE_MAX_MS 500

/* All zero at the start. Written by its thread, read by any. */
struct heartbeat {
	_Alignas(64) _Atomic(uint64_t) count;
	_Atomic(uint64_t) excused_until_us; /* CLOCK_MONOTONIC; 0: not excused */
};

static inline void heartbeat_tick(struct heartbeat *b)
{
	uint64_t n = atomic_load_explicit(&b->count, memory_order_relaxed);

	atomic_store_explicit(&b->excused_until_us, 0, memory_order_relaxed);
	/* Sequentially consistent with what the thread reads after its tick. A thread that
	 * publishes something new and then reads the count knows that this thread sees it after its
	 * next tick. */
	atomic_store_explicit(&b->count, n + 1, memory_order_seq_cst);
}

/* The next tick may be as late as until_us. */
static inline void heartbeat_excuse(struct heartbeat *b, uint64_t until_us)
{
	atomic_store_explicit(&b->excused_until_us, until_us, memory_order_relaxed);
}

static inline uint64_t heartbeat_count(const struct heartbeat *b)
{
	return atomic_load_explicit(&b->count, memory_order_seq_cst);
}

static inline uint64_t heartbeat_excused_until(const struct heartbeat *b)
{
	return atomic_load_explicit(&b->excused_until_us, memory_order_relaxed);
}

#endif
