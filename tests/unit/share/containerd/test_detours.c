/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/containerd/detours.h"

#include "unit/unit.h"

#define MB UINT64_C(1000000)

static const struct detour_request blob = {{1}, {4}, 0}, other = {{2}, {4}, 0};
static const uint8_t *const app = blob.repository;

static enum detour ask(struct detours *d, struct detour_request r, uint64_t first, uint64_t now_ms)
{
	r.first = first;
	return detours_ask(d, &r, now_ms);
}

/* A relay has got `own` bytes in a wait of `ms`, and all relays together `loaded`. */
static bool gives_up(struct detours *d, uint64_t ms, uint64_t own, uint64_t loaded, uint64_t left,
	uint64_t now_ms)
{
	struct detour_sample last = {7000, 50 * MB, 90 * MB};
	const struct detour_sample now = {
		last.waited_ms + ms, last.size + own, last.loaded + loaded};
	bool is_slow = detours_is_slow(d, &blob, &last, &now, left, now_ms);

	assert_int_equal(last.size, ms < DETOUR_WINDOW_MS ? 50 * MB : now.size);
	return is_slow;
}

static void a_relay_gives_up_if_all_are_slow_and_much_is_left(void **)
{
	struct detours d = {.lock = PTHREAD_MUTEX_INITIALIZER};

	assert_true(gives_up(&d, 5000, 2 * MB, 4 * MB, 2 * MB, 1));
	assert_false(gives_up(&d, 4999, 2 * MB, 4 * MB, 2 * MB, 1));
	assert_false(gives_up(&d, 5000, 2 * MB, 5 * MB, 2 * MB, 1));
	assert_false(gives_up(&d, 5000, 2 * MB, 4 * MB, MB, 1));
}

static void a_client_that_the_registry_has_failed_gets_patience(void **)
{
	struct detours d = {.lock = PTHREAD_MUTEX_INITIALIZER};

	detours_note(&d, &blob, DETOUR_CUT, 0);
	assert_int_equal(ask(&d, other, 0, 1), DETOUR_NONE);
	assert_int_equal(ask(&d, blob, 0, 1), DETOUR_SENT);
	assert_int_equal(ask(&d, blob, 100, 1), DETOUR_SENT);
	assert_true(gives_up(&d, 5000, 0, 0, MB, 2));
	assert_int_equal(ask(&d, blob, 0, 2), DETOUR_RETRY);
	assert_false(gives_up(&d, 5000, 0, 0, MB, 3));
	assert_int_equal(ask(&d, blob, 0, DETOUR_MEMORY_MS), DETOUR_NONE);
	assert_true(gives_up(&d, 5000, 0, 0, MB, 2 + DETOUR_MEMORY_MS));
}

/* containerd does not ask again for a layer that was cut, if another one has ended the pull. */
static void a_new_pull_of_the_repository_is_a_retry_even_if_it_resumes(void **)
{
	struct detours d = {.lock = PTHREAD_MUTEX_INITIALIZER};

	detours_note(&d, &blob, DETOUR_CUT, 0);
	detours_note(&d, &other, DETOUR_SENT, 0);
	detours_begin_pull(&d, (const uint8_t[32]){5});
	assert_int_equal(ask(&d, other, 100, 1), DETOUR_SENT);
	detours_begin_pull(&d, app);
	assert_true(gives_up(&d, 5000, 0, 0, MB, 1));
	assert_int_equal(ask(&d, blob, 100, 1), DETOUR_RETRY);
	assert_int_equal(ask(&d, other, 100, 1), DETOUR_RETRY);
}

static void another_pull_does_not_call_a_client_back_from_a_registry_that_works(void **)
{
	struct detours d = {.lock = PTHREAD_MUTEX_INITIALIZER};

	detours_note(&d, &blob, DETOUR_CUT, 0);
	assert_int_equal(ask(&d, blob, 100, 1), DETOUR_SENT);
	detours_begin_pull(&d, app);
	assert_int_equal(ask(&d, blob, 101, 1), DETOUR_SENT);
	assert_true(gives_up(&d, 5000, 0, 0, MB, 1));
}

static void another_repository_has_patience_only_for_a_time(void **)
{
	const struct detour_request far = {{2}, {5}, 0};
	struct detours d = {.lock = PTHREAD_MUTEX_INITIALIZER};

	detours_note(&d, &far, DETOUR_SENT, 0);
	assert_int_equal(ask(&d, far, 0, 0), DETOUR_RETRY);
	assert_false(gives_up(&d, 5000, 0, 0, MB, DETOUR_MEMORY_MS - 1));
	assert_true(gives_up(&d, 5000, 0, 0, MB, DETOUR_MEMORY_MS));
}

static void patience_lasts_as_long_as_the_slow_pull(void **)
{
	struct detours d = {.lock = PTHREAD_MUTEX_INITIALIZER};
	uint64_t now_ms = 0;

	detours_note(&d, &blob, DETOUR_SENT, 0);
	assert_int_equal(ask(&d, blob, 0, 0), DETOUR_RETRY);
	for (; now_ms < 3 * (uint64_t)DETOUR_MEMORY_MS; now_ms += DETOUR_GAP_MS - 1)
		assert_false(gives_up(&d, 5000, 0, 0, MB, now_ms));
	assert_false(gives_up(&d, 5000, 0, 5 * MB, MB, now_ms));
	assert_true(gives_up(&d, 5000, 0, 0, MB, now_ms + 1));
}

static void the_latest_note_of_the_latest_blobs_counts(void **)
{
	struct detours d = {.lock = PTHREAD_MUTEX_INITIALIZER};

	detours_note(&d, &blob, DETOUR_CUT, 0);
	detours_note(&d, &blob, DETOUR_NO_LINE, 0);
	detours_begin_pull(&d, app);
	for (uint8_t i = 0; i < DETOUR_BLOBS; i++) {
		assert_int_equal(ask(&d, blob, 0, 1), DETOUR_NO_LINE);
		detours_note(&d, &(struct detour_request){{3, i}, {4}, 0}, DETOUR_CUT, 0);
	}
	assert_int_equal(ask(&d, blob, 0, 1), DETOUR_NONE);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_relay_gives_up_if_all_are_slow_and_much_is_left),
		cmocka_unit_test(a_client_that_the_registry_has_failed_gets_patience),
		cmocka_unit_test(a_new_pull_of_the_repository_is_a_retry_even_if_it_resumes),
		cmocka_unit_test(
			another_pull_does_not_call_a_client_back_from_a_registry_that_works),
		cmocka_unit_test(another_repository_has_patience_only_for_a_time),
		cmocka_unit_test(patience_lasts_as_long_as_the_slow_pull),
		cmocka_unit_test(the_latest_note_of_the_latest_blobs_counts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
