/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * heartbeat: a counter that shows the watchdog that a thread is making progress.
 *
 * The thread increments it in each iteration of its loop. Before a long operation, the thread
 * announces a deadline for its next increment. The deadline is finite, so a stuck thread is
 * eventually noticed.
 */
#ifndef DHT_SYS_HEARTBEAT_H
#define DHT_SYS_HEARTBEAT_H

#include <stdatomic.h>
#include <stdint.h>

/* An idle thread still increments its counter at least this often. */
#define HEARTBEAT_IDLE_MAX_MS 500

/* Zero-initialise it. Only its thread writes it; any thread may read it. */
struct heartbeat {
	alignas(64) _Atomic(uint64_t) count;
	_Atomic(uint64_t) excused_until_us; /* deadline, CLOCK_MONOTONIC; 0: none */
};

static inline void heartbeat_tick(struct heartbeat *b)
{
	uint64_t n = atomic_load_explicit(&b->count, memory_order_relaxed);

	atomic_store_explicit(&b->excused_until_us, 0, memory_order_relaxed);
	/* Sequentially consistent, for RCU-style updates: if another thread publishes new data and
	 * then reads the count, this thread is sure to see that data after its next tick. */
	atomic_store_explicit(&b->count, n + 1, memory_order_seq_cst);
}

/* Tells the watchdog that the next tick may come as late as until_us. */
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
