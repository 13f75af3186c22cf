/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * ring_cost: computes a candidate's cost for a partition. Only ring and its tests use it.
 *
 *     seed = SipHash-2-4(a public key, IP ‖ PORT)                     once for a candidate
 *     turn = a permutation of the partitions that the seed chooses, at this partition
 *     h    = turn × 2^50 + (splitmix64's finaliser(seed ^ partition × an odd number) >> 14)
 *     log  = -log2(h / 2^64), in 2^-48ths
 *     cost = log / weight, rounded down
 *
 * The permutation (`turn`) spreads the load: for each candidate, the top 14 bits of h take each
 * value in exactly one partition, so all candidates are among the best about equally often. With 64
 * candidates and 3 replicas the standard deviation of the loads is 2 % of their mean, where
 * independent random numbers would give 3.5 %. The fullest server has 1.05 times the mean, and
 * almost never 1.1. The permutations of two candidates are practically independent. Computing one
 * value takes four rounds of add, multiply and shift modulo 2^14, each of which can be undone.
 *
 * The logarithm is interpolated between 257 points. It is at most 2.8e-6 too high, and never too
 * low (except by 2e-10, the rounding of the points). Near 0, where the owners among many candidates
 * are found, it is up to 0.1 % too high. Between candidates of one weight this changes nothing, for
 * it still grows as h falls; between two weights, their shares can be off by that much.
 *
 * All numbers are integers, and every shift and product stays below 2^64 for weights up to 255, so
 * every machine, compiler and optimisation level gets the same result.
 */
#ifndef DHT_CORE_MEMBER_RING_COST_H
#define DHT_CORE_MEMBER_RING_COST_H

#include <stdint.h>

#include "base/addr.h"
#include "base/rng.h"
#include "core/table/table.h"

#define RING_LOG2_STEPS 256
#define RING_COST_BITS  48                               /* fractional bits of a fixed-point cost */
#define RING_COST_MAX   (UINT64_C(64) << RING_COST_BITS) /* for h = 0 and weight 1 */

static_assert(TABLE_PARTITIONS == 1 << 14, "a partition number must have 14 bits");

/* log2(1 + i/256) in units of 2^-31, rounded to the nearest. */
extern const uint32_t ring_log2[RING_LOG2_STEPS + 1];

uint64_t ring_seed(const struct addr *id);

/* A permutation of the partition numbers, chosen by the seed. */
static inline uint32_t ring_turn(uint64_t seed, uint32_t partition)
{
	const uint32_t mask = TABLE_PARTITIONS - 1;
	uint32_t x = partition;

	for (uint32_t key = 0; key < 64; key += 16) {
		x = (x + (uint32_t)(seed >> key)) & mask;
		x = x * 0x2c1b & mask;
		x ^= x >> 7;
	}
	return x;
}

static inline uint64_t ring_hash(uint64_t seed, uint32_t partition)
{
	uint64_t low = rng_mix(seed ^ partition * UINT64_C(0x9e3779b97f4a7c15)) >> 14;

	return (uint64_t)ring_turn(seed, partition) << 50 | low;
}

/* Returns -log2(h / 2^64) in fixed point, with the lowest bit of h taken as set. The result is from
 * 1 to RING_COST_MAX, and never rises with h. */
static inline uint64_t ring_log(uint64_t h)
{
	unsigned zeros = (unsigned)__builtin_clzll(h | 1);
	uint64_t m = (h | 1) << zeros;                   /* 1.xxx: the highest bit is set */
	uint64_t i = m >> 55 & 255;                      /* next 8 bits: the table index */
	uint64_t way = m >> 15 & UINT64_C(0xffffffffff); /* next 40: interpolation weight */
	uint64_t step = ring_log2[i + 1] - ring_log2[i]; /* below 2^24 */
	uint64_t log2_m = ((uint64_t)ring_log2[i] << 17) + (step * way >> 23);

	return ((uint64_t)(zeros + 1) << RING_COST_BITS) - log2_m;
}

#endif
