/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/sha256_lanes.h"

#include "../../test_seed.h"
#include "../../unit.h"
#include "base/rng.h"

#define BLOCKS 40

/* Each lane has a length and an alignment of its own before, and more bytes after. */
static void both_lanes_agree_with_nettle(void **state)
{
	uint8_t bytes[(2 * BLOCKS + 2) * SHA256_BLOCK_SIZE], ours[32], theirs[32];
	struct rng r;

	(void)state;
	if (!sha256_lanes_work()) {
		print_message("SKIP: this CPU has no SHA instructions that dht uses\n");
		skip();
	}
	rng_init(&r, test_seed());
	for (size_t blocks = 0; blocks <= BLOCKS; blocks++) {
		struct sha256_ctx lanes[2], plain[2];
		const uint8_t *data[2];
		for (size_t i = 0; i < sizeof(bytes); i++)
			bytes[i] = (uint8_t)rng_below(&r, 256);
		for (size_t i = 0; i < 2; i++) {
			sha256_init(&lanes[i]);
			sha256_update(
				&lanes[i], (size_t)rng_below(&r, 4) * SHA256_BLOCK_SIZE, bytes);
			data[i] = bytes + rng_below(&r, BLOCKS * SHA256_BLOCK_SIZE);
			plain[i] = lanes[i];
			sha256_update(&plain[i], blocks * SHA256_BLOCK_SIZE + 5, data[i]);
		}
		sha256_lanes_update(lanes, data, blocks * SHA256_BLOCK_SIZE);
		for (size_t i = 0; i < 2; i++) {
			sha256_update(&lanes[i], 5, data[i] + blocks * SHA256_BLOCK_SIZE);
			sha256_result(&lanes[i], ours);
			sha256_result(&plain[i], theirs);
			assert_memory_equal(ours, theirs, 32);
		}
	}
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(both_lanes_agree_with_nettle)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
