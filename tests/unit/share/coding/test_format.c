/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/coding/format.h"

#include <string.h>
#include <sys/param.h>

#include "unit/unit.h"

/* Whether a body of `len` bytes with this head is accepted. */
static bool is_accepted(struct coding_request r, size_t len, bool is_range)
{
	uint8_t head[CODING_HEAD_LEN];
	uint8_t *body = calloc(1, len); /* so that AddressSanitizer sees a read outside of it */

	assert_non_null(body);
	coding_write_head(&r, head);
	memcpy(body, head, MIN(len, sizeof(head)));
	bool result = coding_read_request(body, len, is_range, &r);
	free(body);
	return result;
}

static struct coding_request head_of(uint64_t first, uint64_t end, uint32_t count)
{
	return (struct coding_request){first, end, .count = count};
}

static void the_bytes_of_a_head_never_change(void **)
{
	static const uint8_t body[92 + 2 * 8] = {0, 0, 0, 1, 0, 0, 0, 2, 0, 0, 0, 1, 0, 0, 0, 3, 1,
		2, 3, 4, 5, 6, 7, 8, 0, 0, 0, 2, 0x01, 0x02, [91] = 0x80};
	const struct coding_request r = {0x100000002, 0x100000003, 0x0102030405060708, 2,
		.is_private = {[0] = true, [9] = true, [511] = true}};
	struct coding_request got;
	uint8_t head[CODING_HEAD_LEN];

	memset(head, 0xff, sizeof(head));
	coding_write_head(&r, head);
	assert_memory_equal(head, body, sizeof(head));
	assert_true(coding_read_request(body, sizeof(body), true, &got));
	assert_true(got.first == r.first && got.end == r.end);
	assert_true(got.seed == r.seed && got.count == r.count);
	assert_memory_equal(got.is_private, r.is_private, sizeof(r.is_private));
	assert_ptr_equal(got.names, body + 92);
}

static void lines_follow_the_names_only_in_a_request_for_files(void **)
{
	uint8_t body[CODING_HEAD_LEN + CODING_NAME_LEN + 5] = {};
	struct coding_request r = head_of(0, 0, 1);

	coding_write_head(&r, body);
	assert_true(coding_read_request(body, sizeof(body), false, &r));
	assert_ptr_equal(r.lines, body + sizeof(body) - 5);
	assert_int_equal(r.lines_len, 5);
	assert_false(is_accepted(head_of(0, 1, 1), sizeof(body), true));
}

static void a_truncated_body_is_refused(void **)
{
	for (size_t len = 1; len < CODING_HEAD_LEN + 2 * CODING_NAME_LEN; len++)
		assert_false(is_accepted(head_of(0, 0, 2), len, false));
}

static void too_many_names_are_refused(void **)
{
	assert_true(is_accepted(head_of(0, 0, CODING_NAMES_MAX), CODING_BODY_MAX, false));
	assert_false(is_accepted(head_of(0, 0, CODING_NAMES_MAX + 1), CODING_BODY_MAX, false));
	assert_false(is_accepted(head_of(0, 0, UINT32_MAX), CODING_BODY_MAX, false));
}

static void a_range_has_from_one_byte_to_a_window(void **)
{
	assert_true(is_accepted(head_of(5, 6, 0), CODING_HEAD_LEN, true));
	assert_true(is_accepted(head_of(5, 5 + CODING_WINDOW, 0), CODING_HEAD_LEN, true));
	assert_false(is_accepted(head_of(5, 6 + CODING_WINDOW, 0), CODING_HEAD_LEN, true));
	assert_false(is_accepted(head_of(5, 5, 0), CODING_HEAD_LEN, true));
	assert_false(is_accepted(head_of(UINT64_MAX, 5, 0), CODING_HEAD_LEN, true));
}

static void a_request_for_files_has_no_range(void **)
{
	assert_false(is_accepted(head_of(0, 1, 0), CODING_HEAD_LEN, false));
	assert_false(is_accepted(head_of(1, 0, 0), CODING_HEAD_LEN, false));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_bytes_of_a_head_never_change),
		cmocka_unit_test(lines_follow_the_names_only_in_a_request_for_files),
		cmocka_unit_test(a_truncated_body_is_refused),
		cmocka_unit_test(too_many_names_are_refused),
		cmocka_unit_test(a_range_has_from_one_byte_to_a_window),
		cmocka_unit_test(a_request_for_files_has_no_range),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
