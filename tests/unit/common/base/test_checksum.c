/* SPDX-License-Identifier: BSD-2-Clause */
#include "base/checksum.h"

#include <string.h>

#include "base/rng.h"

#include "unit/test_seed.h"
#include "unit/unit.h"

#define MAX 2000

/* The sums are stored on disks, so they must never change. */
static void the_same_everywhere(void **)
{
	assert_int_equal(checksum64("", 0), UINT64_C(0x0fa2bef415fa0ff5));
	assert_int_equal(checksum64("who has this hash?", 18), UINT64_C(0xd0fc0a087d097e5a));
}

static void whatever_changes_is_seen(void **)
{
	uint8_t data[MAX + 1], other[MAX + 1];
	struct rng rng;

	rng_init(&rng, test_seed());
	for (int round = 0; round < 20000; round++) {
		size_t len = 1 + rng_below(&rng, MAX);
		for (size_t i = 0; i <= len; i++)
			data[i] = (uint8_t)(rng_below(&rng, 4) ? rng_u64(&rng) : 0);
		uint64_t sum = checksum64(data, len);
		memcpy(other, data, len + 1);
		other[rng_below(&rng, (uint32_t)len)] ^= (uint8_t)(1u << rng_below(&rng, 8));
		assert_true(checksum64(other, len) != sum);
		assert_true(checksum64(data, len - 1) != sum);
		assert_true(checksum64(data, len + 1) != sum);
		memset(other, 0, len);
		memcpy(other, data, len / 2);
		if (memcmp(other, data, len) != 0)
			assert_true(checksum64(other, len) != sum);
	}
}

/* One more byte changes the sum, whatever its value: the length cannot make up for it. */
static void one_byte_more_is_seen(void **)
{
	uint8_t data[100] = {};

	for (size_t len = 0; len < sizeof(data); len++) {
		uint64_t sum = checksum64(data, len);
		for (int byte = 0; byte < 256; byte++) {
			data[len] = (uint8_t)byte;
			assert_true(checksum64(data, len + 1) != sum);
		}
		data[len] = (uint8_t)(len * 37);
	}
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_same_everywhere),
		cmocka_unit_test(whatever_changes_is_seen),
		cmocka_unit_test(one_byte_more_is_seen),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
