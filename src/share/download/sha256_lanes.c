/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/sha256_lanes.h"

#ifdef __x86_64__

#include <cpuid.h>
#include <immintrin.h>

#define WITH_SHA __attribute__((target("sha,sse4.1")))
#define INLINE   __attribute__((always_inline)) WITH_SHA inline

/* FIPS 180-4, 4.2.2 */
static const uint32_t constants[64] = {0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b,
	0x59f111f1, 0x923f82a4, 0xab1c5ed5, 0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3,
	0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174, 0xe49b69c1, 0xefbe4786, 0x0fc19dc6,
	0x240ca1cc, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da, 0x983e5152, 0xa831c66d,
	0xb00327c8, 0xbf597fc7, 0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967, 0x27b70a85,
	0x2e1b2138, 0x4d2c6dfc, 0x53380d13, 0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85,
	0xa2bfe8a1, 0xa81a664b, 0xc24b8b70, 0xc76c51a3, 0xd192e819, 0xd6990624, 0xf40e3585,
	0x106aa070, 0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a,
	0x5b9cca4f, 0x682e6ff3, 0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa,
	0xa4506ceb, 0xbef9a3f7, 0xc67178f2};

/* The instructions take the eight words of the state in these two halves, the first word highest.
 */
struct halves {
	__m128i abef, cdgh;
};

bool sha256_lanes_work(void)
{
	unsigned a, b, c, d;

	return __get_cpuid(1, &a, &b, &c, &d) && (c & bit_SSE4_1) &&
	       __get_cpuid_count(7, 0, &a, &b, &c, &d) && (b & bit_SHA);
}

static INLINE __m128i load(const void *at)
{
	return _mm_loadu_si128(at);
}

static INLINE struct halves split(const uint32_t state[static 8])
{
	__m128i badc = _mm_shuffle_epi32(load(state), 0xb1);
	__m128i fehg = _mm_shuffle_epi32(load(state + 4), 0xb1);

	return (struct halves){_mm_unpacklo_epi64(fehg, badc), _mm_unpackhi_epi64(fehg, badc)};
}

static INLINE void join(struct halves h, uint32_t state[static 8])
{
	_mm_storeu_si128(
		(void *)state, _mm_shuffle_epi32(_mm_unpackhi_epi64(h.abef, h.cdgh), 0xb1));
	_mm_storeu_si128(
		(void *)(state + 4), _mm_shuffle_epi32(_mm_unpacklo_epi64(h.abef, h.cdgh), 0xb1));
}

/* Four of a block's 64 rounds. `words` has the last 16 words of the message schedule. */
static INLINE void four_rounds(
	struct halves *h, __m128i words[static 4], const uint8_t *block, size_t step)
{
	const __m128i big_endian = _mm_set_epi8(
		12, 13, 14, 15, 8, 9, 10, 11, 4, 5, 6, 7, 0, 1, 2, 3);
	__m128i *next = &words[step % 4];

	if (step < 4) {
		*next = _mm_shuffle_epi8(load(block + 16 * step), big_endian);
	} else {
		__m128i last = words[(step + 3) % 4];
		__m128i sum = _mm_add_epi32(_mm_sha256msg1_epu32(*next, words[(step + 1) % 4]),
			_mm_alignr_epi8(last, words[(step + 2) % 4], 4));
		*next = _mm_sha256msg2_epu32(sum, last);
	}
	__m128i input = _mm_add_epi32(*next, load(constants + 4 * step));
	h->cdgh = _mm_sha256rnds2_epu32(h->cdgh, h->abef, input);
	h->abef = _mm_sha256rnds2_epu32(h->abef, h->cdgh, _mm_unpackhi_epi64(input, input));
}

static INLINE struct halves add(struct halves a, struct halves b)
{
	return (struct halves){_mm_add_epi32(a.abef, b.abef), _mm_add_epi32(a.cdgh, b.cdgh)};
}

WITH_SHA void sha256_lanes_update(
	struct sha256_ctx states[static 2], const uint8_t *const data[static 2], size_t len)
{
	struct halves left = split(states[0].state), right = split(states[1].state);
	__m128i left_words[4] = {0}, right_words[4] = {0};

	for (size_t at = 0; at < len; at += SHA256_BLOCK_SIZE) {
		struct halves l = left, r = right;
#pragma GCC unroll 16
		for (size_t step = 0; step < 16; step++) {
			four_rounds(&l, left_words, data[0] + at, step);
			four_rounds(&r, right_words, data[1] + at, step);
		}
		left = add(left, l);
		right = add(right, r);
	}
	join(left, states[0].state);
	join(right, states[1].state);
	states[0].count += len / SHA256_BLOCK_SIZE;
	states[1].count += len / SHA256_BLOCK_SIZE;
}

#else

bool sha256_lanes_work(void)
{
	return false;
}

void sha256_lanes_update(
	struct sha256_ctx states[static 2], const uint8_t *const data[static 2], size_t len)
{
	sha256_update(&states[0], len, data[0]);
	sha256_update(&states[1], len, data[1]);
}

#endif
