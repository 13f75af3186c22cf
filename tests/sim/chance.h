/* SPDX-License-Identifier: BSD-2-Clause */
/* chance: random distributions in integer arithmetic, so that they are the same on every
 * machine. */
#ifndef DHT_TESTS_SIM_CHANCE_H
#define DHT_TESTS_SIM_CHANCE_H

#include <stdint.h>

#include "base/rng.h"

#define CHANCE_SURE 1000000u

/* True with this probability, in millionths. */
static inline bool chance(struct rng *rng, uint32_t millionths)
{
	return rng_below(rng, CHANCE_SURE) < millionths;
}

static inline uint64_t chance_between(struct rng *rng, uint64_t least, uint64_t most)
{
	return least + rng_u64(rng) % (most - least + 1);
}

/* Returns an exponentially distributed wait. mean must be below 2^40. */
uint64_t chance_wait(struct rng *rng, uint64_t mean);

#endif
