/* SPDX-License-Identifier: BSD-2-Clause */
#include "base/checksum.h"

#include <string.h>

#include "base/bytes.h"
#include "base/fold.h"

#define PI_1 UINT64_C(0x243f6a8885a308d3)
#define PI_2 UINT64_C(0x13198a2e03707344)
#define PI_3 UINT64_C(0xa4093822299f31d0)
#define PI_4 UINT64_C(0x082efa98ec4e6c89)

/* Mixes 32 bytes into the two accumulators. If an accumulator equals its input word, the product is
 * 0 and the neighbouring word is lost; the chance is 1 in 2^64. */
static void mix_block(const uint8_t *p, uint64_t *a, uint64_t *b)
{
	*a = fold64(load_be64(p) ^ *a, load_be64(p + 8) ^ PI_1);
	*b = fold64(load_be64(p + 16) ^ *b, load_be64(p + 24) ^ PI_2);
}

uint64_t checksum64(const void *data, size_t len)
{
	const uint8_t *p = data;
	uint64_t a = PI_3, b = PI_4, total = len;
	uint8_t rest[32] = {};

	for (; len >= 32; len -= 32, p += 32)
		mix_block(p, &a, &b);
	if (len)
		memcpy(rest, p, len);
	mix_block(rest, &a, &b);
	/* Mix the length in last. If it were mixed in together with the data, a change of the
	 * length could cancel out a change of the data. */
	return fold64(a ^ PI_1 ^ total, b ^ PI_2) ^ fold64(a ^ PI_4, b ^ PI_3);
}
