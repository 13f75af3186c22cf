/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/table/version.h"

#include "base/rng.h"

#define FLAGS      UINT64_C(7) /* a version's three flag bits */
#define FIRST_BITS 15          /* a millisecond's first count is random in this many bits */
/* the smallest step between versions: they stay distinct without their lowest four count bits */
#define STEP_MIN  16
#define STEPS     224 /* a step is STEP_MIN plus a random number below this */
#define LEAP_BITS 13
#define STAMP_MAX (UINT64_MAX - FLAGS)
#define WALL_BITS (64 - VERSION_WALL_SHIFT)

void version_clock_init(struct version_clock *c, uint64_t salt)
{
	atomic_init(&c->last, 0);
	c->salt = salt;
}

/* Returns the next version above `last`, with its flag bits clear. It saturates at the maximum, so
 * callers must refuse versions that are that far ahead. */
static uint64_t stamp_after(const struct version_clock *c, uint64_t last, uint64_t wall_ms)
{
	uint64_t wall = wall_ms < UINT64_C(1) << WALL_BITS ? version_at(wall_ms) : STAMP_MAX;
	uint64_t drawn = rng_mix(c->salt + (wall > last ? wall : last));

	if (wall == STAMP_MAX)
		return STAMP_MAX;
	if (wall > last)
		return wall + (drawn >> (64 - FIRST_BITS)) * (FLAGS + 1);
	uint64_t step = (STEP_MIN + drawn % STEPS) * (FLAGS + 1);
	last &= ~FLAGS;
	return last < STAMP_MAX - step ? last + step : STAMP_MAX;
}

uint64_t version_next(struct version_clock *c, uint64_t wall_ms)
{
	uint64_t last = atomic_load_explicit(&c->last, memory_order_relaxed), next;

	do {
		next = stamp_after(c, last, wall_ms);
	} while (!atomic_compare_exchange_weak_explicit(
		&c->last, &last, next, memory_order_relaxed, memory_order_relaxed));
	return next;
}

/* A version's counter field has 128 values for each microsecond of its millisecond. */
uint64_t version_past(struct version_clock *c, uint64_t wall_us)
{
	uint64_t count = wall_us % 1000 * 128 + rng_mix(c->salt + wall_us) % (128 - STEP_MIN);
	uint64_t stamp = version_at(wall_us / 1000) + count * (FLAGS + 1);

	version_observe(c, stamp);
	return stamp;
}

/* Returns the value from which our versions continue after we have seen another server's version.
 * Other servers see that version too, so each adds a different random amount to avoid making equal
 * versions. */
static uint64_t leap_from(const struct version_clock *c, uint64_t order)
{
	uint64_t leap = (rng_mix(c->salt ^ order) >> (64 - LEAP_BITS)) * (FLAGS + 1);

	return order < STAMP_MAX - leap ? order + leap : order;
}

void version_observe(struct version_clock *c, uint64_t version)
{
	uint64_t last = atomic_load_explicit(&c->last, memory_order_relaxed);
	uint64_t order = version_order(version);

	while (last < order &&
		!atomic_compare_exchange_weak_explicit(&c->last, &last, leap_from(c, order),
			memory_order_relaxed, memory_order_relaxed))
		;
}
