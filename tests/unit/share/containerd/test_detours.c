/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/containerd/detours.h"

#include "../../unit.h"

#define MB UINT64_C(1000000)

static const uint8_t blob[32] = {1}, other[32] = {2};

/* A relay has got `own` bytes in a wait of `ms`, and all relays together `loaded`. */
static bool gives_up(struct detours *d, uint64_t ms, uint64_t own, uint64_t loaded, uint64_t left,
	uint64_t now_ms)
{
	struct detour_sample last = {7000, 50 * MB, 90 * MB};
	const struct detour_sample now = {
		last.waited_ms + ms, last.size + own, last.loaded + loaded};
	bool is_slow = detours_is_slow(d, &last, &now, left, now_ms);

	assert_int_equal(last.size, ms < DETOUR_WINDOW_MS ? 50 * MB : now.size);
	return is_slow;
}

static void a_relay_gives_up_if_all_are_slow_and_much_is_left(void **state)
{
	struct detours d = {.lock = PTHREAD_MUTEX_INITIALIZER};

	(void)state;
	assert_true(gives_up(&d, 5000, 2 * MB, 4 * MB, 2 * MB, 1));
	assert_false(gives_up(&d, 4999, 2 * MB, 4 * MB, 2 * MB, 1));
	assert_false(gives_up(&d, 5000, 2 * MB, 5 * MB, 2 * MB, 1));
	assert_false(gives_up(&d, 5000, 2 * MB, 4 * MB, MB, 1));
}

static void a_client_that_the_registry_has_failed_gets_patience(void **state)
{
	struct detours d = {.lock = PTHREAD_MUTEX_INITIALIZER};

	(void)state;
	detours_note(&d, blob, DETOUR_CUT, 0);
	assert_int_equal(detours_ask(&d, other, 1), DETOUR_NONE);
	assert_int_equal(detours_ask(&d, blob, 1), DETOUR_CUT);
	assert_true(gives_up(&d, 5000, 0, 0, MB, 2));
	assert_int_equal(detours_ask(&d, blob, 2), DETOUR_SENT);
	assert_false(gives_up(&d, 5000, 0, 0, MB, 3));
	assert_int_equal(detours_ask(&d, blob, DETOUR_MEMORY_MS), DETOUR_NONE);
	assert_true(gives_up(&d, 5000, 0, 0, MB, 2 + DETOUR_MEMORY_MS));
}

static void the_latest_note_of_the_latest_blobs_counts(void **state)
{
	struct detours d = {.lock = PTHREAD_MUTEX_INITIALIZER};

	(void)state;
	detours_note(&d, blob, DETOUR_CUT, 0);
	detours_note(&d, blob, DETOUR_NO_LINE, 0);
	for (uint8_t i = 0; i < DETOUR_BLOBS; i++) {
		assert_int_equal(detours_ask(&d, blob, 1), DETOUR_NO_LINE);
		detours_note(&d, (const uint8_t[32]){3, i}, DETOUR_CUT, 0);
	}
	assert_int_equal(detours_ask(&d, blob, 1), DETOUR_NONE);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_relay_gives_up_if_all_are_slow_and_much_is_left),
		cmocka_unit_test(a_client_that_the_registry_has_failed_gets_patience),
		cmocka_unit_test(the_latest_note_of_the_latest_blobs_counts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
