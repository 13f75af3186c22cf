/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/line/bulk.h"

#include <string.h>

#include "unit/unit.h"

#define HEX "ab00000000000000000000000000000000000000000000000000000000000000"

static struct bulk_file files[BULK_FILES_MAX - 1];

static void a_request_has_a_line_for_each_file(void **)
{
	static const char *const wrong[] = {
		"\n", HEX, HEX " ", HEX "_1", HEX " -1", HEX " x", HEX " 18446744073709551616"};
	const char *right = HEX " 7\n" HEX " 9999999999999999999";
	size_t count;

	assert_int_equal(bulk_read_request(right, strlen(right), files, &count), 200);
	assert_true(count == 2 && files[0].step == 7 && files[1].sha256[0] == 0xab);
	for (size_t i = 0; i < countof(wrong); i++)
		assert_int_equal(bulk_read_request(wrong[i], strlen(wrong[i]), files, &count), 400);
}

static void too_many_files_are_refused(void **)
{
	static char text[BULK_FILES_MAX * BULK_LINE_MAX];
	const uint8_t sha256[32] = {1};
	size_t len = 0, count;

	for (size_t i = 0; i < countof(files); i++)
		len += bulk_write_line(sha256, i, text + len);
	assert_int_equal(bulk_read_request(text, len, files, &count), 200);
	len += bulk_write_line(sha256, 0, text + len);
	assert_int_equal(bulk_read_request(text, len, files, &count), 413);
}

static const uint8_t response[] = "\0\0\0\0\0\0\0\3onenext";

static void a_file_may_be_cut_anywhere(void **)
{
	for (size_t cut = 0; cut < BULK_SIZE_LEN + 3; cut++) {
		uint8_t data[3];
		struct bulk_reader r = {.data = data, .size_max = sizeof(data)};
		const uint8_t *at = response;
		size_t len = cut;

		assert_int_equal(bulk_read_file(&r, &at, &len), BULK_PARTIAL);
		len = sizeof(response) - cut;
		assert_int_equal(bulk_read_file(&r, &at, &len), BULK_WHOLE);
		assert_memory_equal(data, "one", 3);
		assert_string_equal((const char *)at, "next");
	}
}

static void a_file_must_fit(void **)
{
	uint8_t data[2];
	struct bulk_reader r = {.data = data, .size_max = sizeof(data)};
	const uint8_t *at = response;
	size_t len = sizeof(response);

	assert_int_equal(bulk_read_file(&r, &at, &len), BULK_TOO_LARGE);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_request_has_a_line_for_each_file),
		cmocka_unit_test(too_many_files_are_refused),
		cmocka_unit_test(a_file_may_be_cut_anywhere),
		cmocka_unit_test(a_file_must_fit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
