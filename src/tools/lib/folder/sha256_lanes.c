/* SPDX-License-Identifier: BSD-2-Clause */
#include "folder/sha256_lanes.h"

#include <assert.h>
#include <stdatomic.h>

#ifdef __x86_64__

#include <cpuid.h>
#include <immintrin.h>

#define WITH_SHA    [[gnu::target("sha,sse4.1")]]
#define WITH_AVX2   [[gnu::target("avx2,bmi,bmi2")]]
#define WITH_AVX512 [[gnu::target("avx2,bmi,bmi2,avx512vl")]]
#define INLINE      [[gnu::always_inline]] WITH_SHA
#define INLINE_AVX2 [[gnu::always_inline]] WITH_AVX2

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

INLINE static inline __m128i load(const void *at)
{
	return _mm_loadu_si128(at);
}

INLINE static inline struct halves split(const uint32_t state[static 8])
{
	__m128i badc = _mm_shuffle_epi32(load(state), 0xb1);
	__m128i fehg = _mm_shuffle_epi32(load(state + 4), 0xb1);

	return (struct halves){_mm_unpacklo_epi64(fehg, badc), _mm_unpackhi_epi64(fehg, badc)};
}

INLINE static inline void join(struct halves h, uint32_t state[static 8])
{
	_mm_storeu_si128(
		(void *)state, _mm_shuffle_epi32(_mm_unpackhi_epi64(h.abef, h.cdgh), 0xb1));
	_mm_storeu_si128(
		(void *)(state + 4), _mm_shuffle_epi32(_mm_unpacklo_epi64(h.abef, h.cdgh), 0xb1));
}

/* Four of a block's 64 rounds. `words` has the last 16 words of the message schedule. */
INLINE static inline void four_rounds(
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

INLINE static inline struct halves add(struct halves a, struct halves b)
{
	return (struct halves){_mm_add_epi32(a.abef, b.abef), _mm_add_epi32(a.cdgh, b.cdgh)};
}

WITH_SHA static void update_two(
	struct sha256_ctx states[static 2], const uint8_t *const data[static 2], size_t len)
{
	struct halves left = split(states[0].state), right = split(states[1].state);
	__m128i left_words[4] = {}, right_words[4] = {};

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

/* ---- Eight lanes in vector registers: FIPS 180-4, 6.2.2, on one word of each lane ---- */

typedef uint32_t eight [[gnu::vector_size(32)]];

/* These are macros, because they work on both words and vectors. A round changes the working
 * variables a to h. */
#define ROTR(x, n) ((x) >> (n) | (x) << (32 - (n)))
#define ROUND(type, input)                                                                         \
	do {                                                                                       \
		type t1 = h + (input) + (g ^ (e & (f ^ g))) +                                      \
		          (ROTR(e, 6) ^ ROTR(e, 11) ^ ROTR(e, 25));                                \
		type t2 = (b ^ ((a ^ b) & (b ^ c))) + (ROTR(a, 2) ^ ROTR(a, 13) ^ ROTR(a, 22));    \
		h = g, g = f, f = e, e = d + t1;                                                   \
		d = c, c = b, b = a, a = t1 + t2;                                                  \
	} while (0)

/* Reads the block at this offset in each lane, and transposes them: w[t] gets word t of each. */
INLINE_AVX2 static inline void load_words(
	eight w[static 16], const uint8_t *const data[static 8], size_t at)
{
	const __m256i big_endian = _mm256_broadcastsi128_si256(
		_mm_set_epi8(12, 13, 14, 15, 8, 9, 10, 11, 4, 5, 6, 7, 0, 1, 2, 3));

#pragma GCC unroll 4
	for (size_t t = 0; t < 16; t += 4, at += 16) {
		__m256i row[4];
#pragma GCC unroll 4
		for (size_t i = 0; i < 4; i++) {
			const void *low = data[i] + at, *high = data[i + 4] + at;
			__m256i both = _mm256_set_m128i(
				_mm_loadu_si128(high), _mm_loadu_si128(low));
			row[i] = _mm256_shuffle_epi8(both, big_endian);
		}
		__m256i a = _mm256_unpacklo_epi32(row[0], row[1]);
		__m256i b = _mm256_unpacklo_epi32(row[2], row[3]);
		__m256i c = _mm256_unpackhi_epi32(row[0], row[1]);
		__m256i d = _mm256_unpackhi_epi32(row[2], row[3]);
		w[t] = (eight)_mm256_unpacklo_epi64(a, b);
		w[t + 1] = (eight)_mm256_unpackhi_epi64(a, b);
		w[t + 2] = (eight)_mm256_unpacklo_epi64(c, d);
		w[t + 3] = (eight)_mm256_unpackhi_epi64(c, d);
	}
}

/* Extends the message schedule w to word t. Returns the input of round t. */
INLINE_AVX2 static inline eight round_input(eight w[static 64], size_t t)
{
	if (t >= 16) {
		eight s0 = ROTR(w[t - 15], 7) ^ ROTR(w[t - 15], 18) ^ w[t - 15] >> 3;
		eight s1 = ROTR(w[t - 2], 17) ^ ROTR(w[t - 2], 19) ^ w[t - 2] >> 10;
		w[t] = s1 + w[t - 7] + s0 + w[t - 16];
	}
	return w[t] + constants[t];
}

INLINE_AVX2 static inline void compress_eight(
	eight hash[restrict static 8], const uint8_t *const data[static 8], size_t len)
{
	eight w[64];

	for (size_t at = 0; at < len; at += SHA256_BLOCK_SIZE) {
		eight a = hash[0], b = hash[1], c = hash[2], d = hash[3];
		eight e = hash[4], f = hash[5], g = hash[6], h = hash[7];
		load_words(w, data, at);
#pragma GCC unroll 64
		for (size_t t = 0; t < 64; t++)
			ROUND(eight, round_input(w, t));
		hash[0] += a, hash[1] += b, hash[2] += c, hash[3] += d;
		hash[4] += e, hash[5] += f, hash[6] += g, hash[7] += h;
	}
}

/* With AVX-512, a rotation or a logic function of three words is one instruction. The vectors keep
 * their 256 bits, because wider ones lower the clock rate of some CPUs. */
WITH_AVX512 static void compress_avx512(eight *hash, const uint8_t *const *data, size_t len)
{
	compress_eight(hash, data, len);
}

WITH_AVX2 static void update_eight(bool has_avx512, size_t count, struct sha256_ctx *states,
	const uint8_t *const *data, size_t len)
{
	const uint8_t *lanes[8];
	eight hash[8] = {};

	for (size_t lane = 0; lane < 8; lane++) /* an idle lane has to read something */
		lanes[lane] = data[lane < count ? lane : 0];
	for (size_t lane = 0; lane < count; lane++)
		for (size_t i = 0; i < 8; i++)
			hash[i][lane] = states[lane].state[i];
	if (has_avx512)
		compress_avx512(hash, lanes, len);
	else
		compress_eight(hash, lanes, len);
	for (size_t lane = 0; lane < count; lane++) {
		for (size_t i = 0; i < 8; i++)
			states[lane].state[i] = hash[i][lane];
		states[lane].count += len / SHA256_BLOCK_SIZE;
	}
}

/* ---- One stream: its rounds are serial, but the message schedules of eight blocks are not ---- */

#define EIGHT_BLOCKS ((size_t)8 * SHA256_BLOCK_SIZE)

/* The state has taken whole blocks so far, and len is a multiple of EIGHT_BLOCKS. */
WITH_AVX2 static void update_one(struct sha256_ctx *state, const uint8_t *data, size_t len)
{
	uint32_t *hash = state->state;
	const uint8_t *blocks[8];
	eight w[64], inputs[64];

	for (size_t i = 0; i < 8; i++)
		blocks[i] = data + i * SHA256_BLOCK_SIZE;
	for (size_t at = 0; at < len; at += EIGHT_BLOCKS) {
		load_words(w, blocks, at);
		for (size_t t = 0; t < 64; t++)
			inputs[t] = round_input(w, t);
		for (size_t block = 0; block < 8; block++) {
			uint32_t a = hash[0], b = hash[1], c = hash[2], d = hash[3];
			uint32_t e = hash[4], f = hash[5], g = hash[6], h = hash[7];
#pragma GCC unroll 64
			for (size_t t = 0; t < 64; t++)
				ROUND(uint32_t, inputs[t][block]);
			hash[0] += a, hash[1] += b, hash[2] += c, hash[3] += d;
			hash[4] += e, hash[5] += f, hash[6] += g, hash[7] += h;
		}
	}
	state->count += len / SHA256_BLOCK_SIZE;
}

#endif

/* ---- Choosing the path ---- */

static const struct {
	size_t count;
	size_t paying; /* fewer computations than this are faster one after the other */
} lanes_of[SHA256_PATHS] = {
	[SHA256_BY_SHA] = {2, 2},
	[SHA256_BY_AVX512] = {8, 2},
	[SHA256_BY_AVX2] = {8, 3},
	[SHA256_BY_NETTLE] = {1, 2},
};

/* The choice is kept, because asking the CPU is slow in a virtual machine. */
static _Atomic(enum sha256_path) chosen = SHA256_PATHS;

bool sha256_use(enum sha256_path path)
{
	bool can_run[SHA256_PATHS] = {[SHA256_BY_NETTLE] = true};

#ifdef __x86_64__
	can_run[SHA256_BY_SHA] = has_sha();
	can_run[SHA256_BY_AVX2] = __builtin_cpu_supports("avx2") && __builtin_cpu_supports("bmi") &&
	                          __builtin_cpu_supports("bmi2");
	can_run[SHA256_BY_AVX512] = can_run[SHA256_BY_AVX2] && __builtin_cpu_supports("avx512vl");
#endif
	if (can_run[path])
		atomic_store(&chosen, path);
	return can_run[path];
}

static enum sha256_path current_path(void)
{
	for (enum sha256_path path = 0; atomic_load(&chosen) == SHA256_PATHS; path++)
		(void)sha256_use(path);
	return atomic_load(&chosen);
}

size_t sha256_lanes_count(void)
{
	return lanes_of[current_path()].count;
}

void sha256_add(struct sha256_ctx *state, size_t len, const uint8_t *data)
{
#ifdef __x86_64__
	size_t head = (SHA256_BLOCK_SIZE - state->index) % SHA256_BLOCK_SIZE;

	if (len >= head + EIGHT_BLOCKS && sha256_lanes_count() == 8) {
		size_t body = (len - head) / EIGHT_BLOCKS * EIGHT_BLOCKS;
		sha256_update(state, head, data);
		update_one(state, data + head, body);
		data += head + body;
		len -= head + body;
	}
#endif
	sha256_update(state, len, data);
}

void sha256_lanes_update(
	size_t count, struct sha256_ctx *states, const uint8_t *const *data, size_t len)
{
	enum sha256_path path = current_path();

	assert(count <= lanes_of[path].count);
	if (count < lanes_of[path].paying) {
		for (size_t i = 0; i < count; i++)
			sha256_add(&states[i], len, data[i]);
		return;
	}
#ifdef __x86_64__
	if (path == SHA256_BY_SHA)
		update_two(states, data, len);
	else
		update_eight(path == SHA256_BY_AVX512, count, states, data, len);
#endif
}

/* ---- Lanes that are filled again ---- */

void sha256_lanes_begin(struct sha256_lanes *l, void *owner, const struct sha256_ctx *state,
	const uint8_t *data, size_t len)
{
	assert(l->busy < sha256_lanes_count() && state->index == 0);
	l->owners[l->busy] = owner;
	l->states[l->busy] = *state;
	l->data[l->busy] = data;
	l->left[l->busy++] = len;
}

void *sha256_lanes_end(struct sha256_lanes *l, struct sha256_ctx *state)
{
	size_t first = 0;

	for (size_t i = 1; i < l->busy; i++)
		first = l->left[i] < l->left[first] ? i : first;
	size_t len = l->left[first] / SHA256_BLOCK_SIZE * SHA256_BLOCK_SIZE;
	if (len > 0)
		sha256_lanes_update(l->busy, l->states, l->data, len);
	for (size_t i = 0; i < l->busy; i++) {
		l->data[i] += len;
		l->left[i] -= len;
	}
	void *owner = l->owners[first];
	*state = l->states[first];
	sha256_update(state, l->left[first], l->data[first]);
	l->busy--;
	l->owners[first] = l->owners[l->busy];
	l->states[first] = l->states[l->busy];
	l->data[first] = l->data[l->busy];
	l->left[first] = l->left[l->busy];
	return owner;
}
