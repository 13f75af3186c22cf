/* SPDX-License-Identifier: BSD-2-Clause */
#include "folder/sha256_lanes.h"

#include "unit/test_seed.h"
#include "unit/unit.h"
#include "base/rng.h"

#define LEN_MAX 5000
#define ROUNDS  300

static uint8_t bytes[2 * LEN_MAX];
static struct rng rng;

/* Runs the check on each path that this CPU has. The fastest path stays in use. */
static void on_each_path(void (*check)(void))
{
	for (enum sha256_path path = SHA256_PATHS; path-- > 0;) {
		if (!sha256_use(path))
			continue;
		rng_init(&rng, test_seed());
		for (size_t i = 0; i < sizeof(bytes); i++)
			bytes[i] = (uint8_t)rng_below(&rng, 256);
		for (int round = 0; round < ROUNDS; round++)
			check();
	}
}

static const uint8_t *some_data(void)
{
	return bytes + rng_below(&rng, LEN_MAX);
}

static size_t some_blocks(void)
{
	return (size_t)rng_below(&rng, LEN_MAX / SHA256_BLOCK_SIZE) * SHA256_BLOCK_SIZE;
}

static size_t some_length(void)
{
	return rng_below(&rng, 3) > 0 ? rng_below(&rng, LEN_MAX) : some_blocks();
}

/* A state that has taken some whole blocks. */
static struct sha256_ctx some_state(void)
{
	struct sha256_ctx state;

	sha256_init(&state);
	sha256_update(&state, some_blocks(), bytes);
	return state;
}

static void assert_same(const struct sha256_ctx *ours, const struct sha256_ctx *nettles)
{
	uint8_t a[32], b[32];

	sha256_result(ours, a);
	sha256_result(nettles, b);
	assert_memory_equal(a, b, sizeof(a));
}

static void check_one_stream(void)
{
	struct sha256_ctx ours = some_state(), nettles = ours;

	for (int i = 0; i < 4; i++) {
		const uint8_t *data = some_data();
		size_t len = some_length();
		sha256_add(&ours, len, data);
		sha256_update(&nettles, len, data);
		assert_same(&ours, &nettles);
	}
}

static void check_equal_lengths(void)
{
	size_t count = 1 + rng_below(&rng, (uint32_t)sha256_lanes_count()), len = some_blocks();
	struct sha256_ctx ours[SHA256_LANES_MAX], nettles[SHA256_LANES_MAX];
	const uint8_t *data[SHA256_LANES_MAX] = {};

	for (size_t i = 0; i < SHA256_LANES_MAX; i++)
		ours[i] = nettles[i] = some_state();
	for (size_t i = 0; i < count; i++) {
		data[i] = some_data();
		sha256_update(&nettles[i], len, data[i]);
	}
	sha256_lanes_update(count, ours, data, len);
	for (size_t i = 0; i < SHA256_LANES_MAX; i++) /* those beyond `count` are unchanged */
		assert_same(&ours[i], &nettles[i]);
}

static void check_any_lengths(void)
{
	struct sha256_ctx nettles[3 * SHA256_LANES_MAX], ours;
	struct sha256_lanes lanes = {};

	for (size_t begun = 0, ended = 0; ended < countof(nettles);) {
		bool may_begin = begun < countof(nettles) && lanes.busy < sha256_lanes_count();
		if (may_begin && (lanes.busy == 0 || rng_below(&rng, 4) > 0)) {
			struct sha256_ctx *one = &nettles[begun++];
			const uint8_t *data = some_data();
			size_t len = some_length();
			*one = some_state();
			sha256_lanes_begin(&lanes, one, one, data, len);
			sha256_update(one, len, data);
		} else {
			const struct sha256_ctx *one = sha256_lanes_end(&lanes, &ours);
			assert_same(&ours, one);
			ended++;
		}
	}
}

static void one_stream_agrees_with_nettle(void **)
{
	on_each_path(check_one_stream);
}

static void lanes_of_equal_length_agree_with_nettle(void **)
{
	on_each_path(check_equal_lengths);
}

static void lanes_that_are_filled_again_agree_with_nettle(void **)
{
	on_each_path(check_any_lengths);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_stream_agrees_with_nettle),
		cmocka_unit_test(lanes_of_equal_length_agree_with_nettle),
		cmocka_unit_test(lanes_that_are_filled_again_agree_with_nettle),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
