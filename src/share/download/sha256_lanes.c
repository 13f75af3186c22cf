/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/sha256_lanes.h"

#ifdef __x86_64__

#include <cpuid.h>
#include <endian.h>
#include <immintrin.h>
#include <stdbool.h>
#include <string.h>

#define WITH_SHA  __attribute__((target("sha,sse4.1")))
#define WITH_AVX2 __attribute__((target("avx2")))
#define INLINE    __attribute__((always_inline)) WITH_SHA inline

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

/* ---- Two lanes, with the SHA instructions ---- */

/* The instructions take the eight words of the state in these two halves, the first word highest.
 */
struct halves {
	__m128i abef, cdgh;
};

static bool has_sha(void)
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

WITH_SHA static void update_two(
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

/* ---- Eight lanes, with AVX2: FIPS 180-4, 6.2.2, on one word of each lane at a time ---- */

typedef uint32_t eight __attribute__((vector_size(32)));

#define ROTR(x, n) ((x) >> (n) | (x) << (32 - (n)))

WITH_AVX2 static void compress_eight(eight hash[static 8], eight w[static 64])
{
	eight a = hash[0], b = hash[1], c = hash[2], d = hash[3];
	eight e = hash[4], f = hash[5], g = hash[6], h = hash[7];

	for (size_t t = 16; t < 64; t++) {
		eight s0 = ROTR(w[t - 15], 7) ^ ROTR(w[t - 15], 18) ^ w[t - 15] >> 3;
		eight s1 = ROTR(w[t - 2], 17) ^ ROTR(w[t - 2], 19) ^ w[t - 2] >> 10;
		w[t] = s1 + w[t - 7] + s0 + w[t - 16];
	}
#pragma GCC unroll 8
	for (size_t t = 0; t < 64; t++) {
		eight choice = g ^ (e & (f ^ g)), majority = b ^ ((a ^ b) & (b ^ c));
		eight t1 = h + (ROTR(e, 6) ^ ROTR(e, 11) ^ ROTR(e, 25)) + choice + constants[t] +
		           w[t];
		eight t2 = (ROTR(a, 2) ^ ROTR(a, 13) ^ ROTR(a, 22)) + majority;
		h = g, g = f, f = e, e = d + t1;
		d = c, c = b, b = a, a = t1 + t2;
	}
	hash[0] += a, hash[1] += b, hash[2] += c, hash[3] += d;
	hash[4] += e, hash[5] += f, hash[6] += g, hash[7] += h;
}

WITH_AVX2 static void update_eight(
	struct sha256_ctx states[static 8], const uint8_t *const data[static 8], size_t len)
{
	union {
		eight all[64];
		uint32_t each[64][8];
	} hash, words;

	for (size_t lane = 0; lane < 8; lane++)
		for (size_t i = 0; i < 8; i++)
			hash.each[i][lane] = states[lane].state[i];
	for (size_t at = 0; at < len; at += SHA256_BLOCK_SIZE) {
		for (size_t lane = 0; lane < 8; lane++) {
			uint32_t block[16];
			memcpy(block, data[lane] + at, sizeof(block));
#pragma GCC unroll 16
			for (size_t t = 0; t < 16; t++)
				words.each[t][lane] = be32toh(block[t]);
		}
		compress_eight(hash.all, words.all);
	}
	for (size_t lane = 0; lane < 8; lane++) {
		for (size_t i = 0; i < 8; i++)
			states[lane].state[i] = hash.each[i][lane];
		states[lane].count += len / SHA256_BLOCK_SIZE;
	}
}

#endif

size_t sha256_lanes_count(void)
{
#ifdef __x86_64__
	if (has_sha())
		return 2;
	if (__builtin_cpu_supports("avx2"))
		return 8;
#endif
	return 1;
}

void sha256_lanes_update(
	size_t lanes, struct sha256_ctx *states, const uint8_t *const *data, size_t len)
{
	switch (lanes) {
#ifdef __x86_64__
	case 2: update_two(states, data, len); break;
	case 8: update_eight(states, data, len); break;
#endif
	default: sha256_update(states, len, data[0]);
	}
}
