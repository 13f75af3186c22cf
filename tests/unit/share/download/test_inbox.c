/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/inbox.h"

#include "unit/test_seed.h"
#include "unit/unit.h"
#include "base/rng.h"
#include "folder/sha256_lanes.h"

static struct inbox inbox;

static bool add_file(size_t len)
{
	inbox_await(&inbox, len);
	inbox.file.len = len;
	return inbox_end_file(&inbox);
}

static void compare_with_nettle(void)
{
	uint8_t right[32];
	struct sha256_ctx state;
	struct rng r;

	rng_init(&r, test_seed());
	for (size_t count = 1; count <= 40; count++) {
		for (size_t i = 0; i < count; i++)
			add_file(
				rng_below(&r, 4) > 0 ? rng_below(&r, 3000) : 64 * rng_below(&r, 3));
		for (size_t i = 0; i < inbox.bytes; i++)
			inbox.buffer[i] = (uint8_t)rng_below(&r, 256);
		inbox_hash(&inbox);
		for (size_t i = 0; i < count; i++) {
			sha256_init(&state);
			sha256_update(&state, inbox.whole[i].len, inbox.whole[i].data);
			sha256_result(&state, right);
			assert_memory_equal(inbox.whole[i].sha256, right, sizeof(right));
		}
		inbox_clear(&inbox);
	}
}

static void each_file_gets_its_own_hash(void **)
{
	for (enum sha256_path path = SHA256_PATHS; path-- > 0;) /* the fastest stays in use */
		if (sha256_use(path))
			compare_with_nettle();
}

static void the_arriving_file_outlasts_the_whole_ones(void **)
{
	add_file(2);
	inbox_await(&inbox, 9);
	memcpy(inbox.file.data, "start", inbox.file.len = 5);
	inbox_clear(&inbox);
	inbox_end_file(&inbox);
	assert_int_equal(inbox.count, 1);
	assert_ptr_equal(inbox.whole[0].data, inbox.buffer);
	assert_memory_equal(inbox.buffer, "start", 5);
	inbox_clear(&inbox);
}

static void it_is_full_before_it_overflows(void **)
{
	while (!add_file(0))
		assert_true(inbox.count < BULK_FILES_MAX);
	inbox_clear(&inbox);
	while (!add_file(LINE_FILE_MIN - 1))
		assert_true(inbox.bytes + LINE_FILE_MIN <= sizeof(inbox.buffer));
	inbox_clear(&inbox);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(each_file_gets_its_own_hash),
		cmocka_unit_test(the_arriving_file_outlasts_the_whole_ones),
		cmocka_unit_test(it_is_full_before_it_overflows)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
