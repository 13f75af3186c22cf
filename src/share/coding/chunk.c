/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/coding/chunk.h"

#include <sys/param.h>
#include <xxhash.h>

#define HASHED    64 /* older bytes have been shifted out of the hash */
#define CUT_BELOW (UINT64_C(1) << 54)

/* The first 256 numbers of SplitMix64 with the seed 0. */
#define FOLD(z, n) ((z) ^ (z) >> (n))
#define STATE(i)   (((i) + 1) * UINT64_C(0x9e3779b97f4a7c15))
#define MIXED(i)   (FOLD(STATE(i), 30) * UINT64_C(0xbf58476d1ce4e5b9))
#define GEAR(i)    FOLD(FOLD(MIXED(i), 27) * UINT64_C(0x94d049bb133111eb), 31)
#define GEAR_4(i)  GEAR(i), GEAR((i) + 1), GEAR((i) + 2), GEAR((i) + 3)
#define GEAR_16(i) GEAR_4(i), GEAR_4((i) + 4), GEAR_4((i) + 8), GEAR_4((i) + 12)
#define GEAR_64(i) GEAR_16(i), GEAR_16((i) + 16), GEAR_16((i) + 32), GEAR_16((i) + 48)

static const uint64_t gear[256] = {GEAR_64(0), GEAR_64(64), GEAR_64(128), GEAR_64(192)};

size_t chunk_cut(const uint8_t *data, size_t len, bool is_last)
{
	size_t end = MIN(len, CHUNK_MAX), at = CHUNK_MIN - HASHED;
	uint64_t hash = 0;

	for (; at < MIN(end, CHUNK_MIN - 1); at++)
		hash = 2 * hash + gear[data[at]];
	/* Two bytes at a time, so that each step waits for only one addition. */
#pragma GCC unroll 4
	for (; at + 1 < end; at += 2) {
		uint64_t first = gear[data[at]], both = 2 * first + gear[data[at + 1]];
		__asm__("" : "+r"(both)); /* otherwise clang adds them to the hash one by one */
		if (2 * hash + first < CUT_BELOW)
			return at + 1;
		hash = 4 * hash + both;
		if (hash < CUT_BELOW)
			return at + 2;
	}
	if (at < end && 2 * hash + gear[data[at]] < CUT_BELOW)
		return at + 1;
	return is_last || end == CHUNK_MAX ? end : 0;
}

uint64_t chunk_name(const void *data, size_t len, uint64_t seed)
{
	return XXH3_64bits_withSeed(data, len, seed);
}
