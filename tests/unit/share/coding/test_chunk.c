/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/coding/chunk.h"

#include "unit/unit.h"
#include "bytes.h"

/* All versions must agree. The values come from a Python program that follows PROTOCOL.md. */
static void cuts_and_names_never_change(void **)
{
	static const struct {
		size_t len;
		uint64_t name;
	} first[] = {{1936, 0x44a238b123cdf3a3}, {1993, 0x4f637f986028af0c},
		{1927, 0x46556d318515418c}, {1535, 0xc74a27fabfb779d1}};
	static uint8_t data[4 * MIB];
	uint64_t count = 0, sum = 0;

	fill_noise(data, sizeof(data), 1);
	for (size_t at = 0, n; (n = chunk_cut(data + at, sizeof(data) - at, true)) > 0; at += n) {
		uint64_t name = chunk_name(data + at, n, 0x0123456789abcdef);
		if (count < countof(first)) {
			assert_int_equal(n, first[count].len);
			assert_int_equal(name, first[count].name);
		}
		count++;
		sum += name;
	}
	assert_int_equal(count, 2033);
	assert_int_equal(sum, 0xd6218d2657d4accd);
}

static void a_cut_stays_with_its_bytes_unless_the_chunk_is_too_short(void **)
{
	uint8_t data[2 * CHUNK_MAX];

	fill_noise(data, sizeof(data), 1);
	size_t cut = chunk_cut(data, CHUNK_MAX, false);
	for (size_t len = cut; len >= CHUNK_MIN; len--)
		assert_int_equal(chunk_cut(data + cut - len, len, false), len);
	assert_true(chunk_cut(data + cut - (CHUNK_MIN - 1), CHUNK_MAX, false) >= CHUNK_MIN);
}

static void without_a_cut_a_chunk_ends_at_its_limit_or_with_the_file(void **)
{
	static const uint8_t zeros[CHUNK_MAX + 1];
	static const size_t lengths[] = {0, 1, CHUNK_MIN - 2, CHUNK_MIN, CHUNK_MAX - 1};

	for (size_t i = 0; i < countof(lengths); i++) {
		const uint8_t *tail = zeros + sizeof(zeros) - lengths[i];
		assert_int_equal(chunk_cut(tail, lengths[i], false), 0);
		assert_int_equal(chunk_cut(tail, lengths[i], true), lengths[i]);
	}
	assert_int_equal(chunk_cut(zeros, CHUNK_MAX, false), CHUNK_MAX);
	assert_int_equal(chunk_cut(zeros, CHUNK_MAX + 1, true), CHUNK_MAX);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(cuts_and_names_never_change),
		cmocka_unit_test(a_cut_stays_with_its_bytes_unless_the_chunk_is_too_short),
		cmocka_unit_test(without_a_cut_a_chunk_ends_at_its_limit_or_with_the_file),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
