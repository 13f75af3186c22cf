/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/sha256_lanes.h"

#include "../../test_seed.h"
#include "../../unit.h"
#include "base/rng.h"

#define BLOCKS 40

/* Each lane has a length and an alignment of its own before, and more bytes after. */
static void compare_with_nettle(size_t count)
{
	uint8_t bytes[(2 * BLOCKS + 2) * SHA256_BLOCK_SIZE], ours[32], theirs[32];
	struct rng r;

	rng_init(&r, test_seed());
	for (size_t blocks = 0; blocks <= BLOCKS; blocks++) {
		struct sha256_ctx lanes[SHA256_LANES_MAX], plain[SHA256_LANES_MAX];
		const uint8_t *data[SHA256_LANES_MAX];
		for (size_t i = 0; i < sizeof(bytes); i++)
			bytes[i] = (uint8_t)rng_below(&r, 256);
		for (size_t i = 0; i < count; i++) {
			sha256_init(&lanes[i]);
			sha256_update(
				&lanes[i], (size_t)rng_below(&r, 4) * SHA256_BLOCK_SIZE, bytes);
			data[i] = bytes + rng_below(&r, BLOCKS * SHA256_BLOCK_SIZE);
			plain[i] = lanes[i];
			sha256_update(&plain[i], blocks * SHA256_BLOCK_SIZE + 5, data[i]);
		}
		sha256_lanes_update(count, lanes, data, blocks * SHA256_BLOCK_SIZE);
		for (size_t i = 0; i < count; i++) {
			sha256_update(&lanes[i], 5, data[i] + blocks * SHA256_BLOCK_SIZE);
			sha256_result(&lanes[i], ours);
			sha256_result(&plain[i], theirs);
			assert_memory_equal(ours, theirs, 32);
		}
	}
}

static void all_lanes_agree_with_nettle(void **state)
{
	(void)state;
	compare_with_nettle(1);
	compare_with_nettle(sha256_lanes_count());
#ifdef __x86_64__
	if (__builtin_cpu_supports("avx2"))
		compare_with_nettle(8);
#endif
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(all_lanes_agree_with_nettle)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
