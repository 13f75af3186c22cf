/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * clock: one machine's clocks, as functions of the simulated time.
 *
 * The monotonic clock starts at any value, and drifts. The wall clock drifts with it, has an
 * offset, and may jump once. All arithmetic is in integers, so that it is the same on every
 * machine.
 */
#ifndef DHT_TESTS_SIM_CLOCK_H
#define DHT_TESTS_SIM_CLOCK_H

#include <stdint.h>

#include "core/io/now.h"

#define CLOCK_WALL_MS UINT64_C(1750000000000) /* the true wall clock at time 0 */

struct clock {
	uint64_t epoch_us; /* the monotonic clock at time 0 */
	int32_t drift_ppm; /* how much faster than the true time both clocks run */
	int64_t offset_ms; /* of the wall clock */
	int64_t step_ms;   /* added to the wall clock from step_at_us on */
	uint64_t step_at_us;
};

uint64_t clock_mono_us(const struct clock *c, uint64_t sim_us);
struct now clock_now(const struct clock *c, uint64_t sim_us);

/* The first simulated time at which the monotonic clock shows mono_us or more; UINT64_MAX:
 * never. */
uint64_t clock_sim_us(const struct clock *c, uint64_t mono_us);

#endif
