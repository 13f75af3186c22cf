/* SPDX-License-Identifier: BSD-2-Clause */
#include "http/range.h"

#include "unit/unit.h"

#define TAG "\"sha256:ab\""

static void is(const struct range_asked *asked, uint64_t size, unsigned status, uint64_t first,
	uint64_t length)
{
	struct range part = range_find(asked, TAG, size);

	assert_int_equal(part.status, status);
	assert_int_equal(part.first, first);
	assert_int_equal(part.length, length);
}

static void ranges(void **)
{
	static const struct {
		const char *range;
		unsigned status;
		uint64_t first, length;
	} rows[] = {
		{"bytes=0-0", 206, 0, 1},
		{"bytes=0-99", 206, 0, 100},
		{"Bytes=10-19", 206, 10, 10},
		{"bytes= 10-19 ", 206, 10, 10},
		{"bytes=10-", 206, 10, 90},
		{"bytes=99-200", 206, 99, 1},
		{"bytes=0-99999999999999999999999999", 206, 0, 100},
		{"bytes=-1", 206, 99, 1},
		{"bytes=-100", 206, 0, 100},
		{"bytes=-5000", 206, 0, 100},
		{"bytes=-99999999999999999999999999", 206, 0, 100},
		/* beyond the end */
		{"bytes=100-", 416, 0, 0},
		{"bytes=100-200", 416, 0, 0},
		{"bytes=18446744073709551615-18446744073709551615", 416, 0, 0},
		{"bytes=99999999999999999999999999-", 416, 0, 0},
		{"bytes=-0", 416, 0, 0},
		/* several, and what is none */
		{"bytes=0-0,-1", 200, 0, 100},
		{"bytes=0-0,5-6", 200, 0, 100},
		{"bytes=9-5", 200, 0, 100},
		{"bytes=-", 200, 0, 100},
		{"bytes=", 200, 0, 100},
		{"bytes=--5", 200, 0, 100},
		{"bytes=+1-5", 200, 0, 100},
		{"bytes=1-5x", 200, 0, 100},
		{"bytes=0x1-5", 200, 0, 100},
		{"bytes 0-5", 200, 0, 100},
		{"lines=0-5", 200, 0, 100},
		{"0-5", 200, 0, 100},
		{"", 200, 0, 100},
	};

	for (size_t i = 0; i < countof(rows); i++) {
		struct range_asked asked = {.range = rows[i].range};
		print_message("%s\n", rows[i].range);
		is(&asked, 100, rows[i].status, rows[i].first, rows[i].length);
	}
}

static void sizes_at_the_ends(void **)
{
	is(&(struct range_asked){}, 0, 200, 0, 0);
	is(&(struct range_asked){.range = "bytes=0-"}, 0, 416, 0, 0);
	is(&(struct range_asked){.range = "bytes=-5"}, 0, 416, 0, 0);
	is(&(struct range_asked){.range = "bytes=-1"}, UINT64_MAX, 206, UINT64_MAX - 1, 1);
	is(&(struct range_asked){.range = "bytes=4294967296-"}, UINT64_C(1) << 33, 206,
		UINT64_C(1) << 32, UINT64_C(1) << 32);
}

/* A range counts only for the file that the client has begun to load. */
static void if_range(void **)
{
	is(&(struct range_asked){.range = "bytes=1-2", .if_range = TAG}, 9, 206, 1, 2);
	is(&(struct range_asked){.range = "bytes=1-2", .if_range = "W/" TAG}, 9, 200, 0, 9);
	is(&(struct range_asked){.range = "bytes=1-2", .if_range = "\"x\""}, 9, 200, 0, 9);
	is(&(struct range_asked){.range = "bytes=1-2", .if_range = "Tue, 15 Nov 1994 12:45:26 GMT"},
		9, 200, 0, 9);
	is(&(struct range_asked){.range = "bytes=99-", .if_range = "\"x\""}, 9, 200, 0, 9);
}

static void conditions(void **)
{
	is(&(struct range_asked){.if_none_match = TAG}, 9, 304, 0, 0);
	is(&(struct range_asked){.if_none_match = "\"x\", W/" TAG}, 9, 304, 0, 0);
	is(&(struct range_asked){.if_none_match = "*"}, 9, 304, 0, 0);
	is(&(struct range_asked){.if_none_match = "\"x\""}, 9, 200, 0, 9);
	is(&(struct range_asked){.if_match = "\"x\", " TAG}, 9, 200, 0, 9);
	is(&(struct range_asked){.if_match = "*"}, 9, 200, 0, 9);
	is(&(struct range_asked){.if_match = "W/" TAG}, 9, 412, 0, 0);
	is(&(struct range_asked){.if_match = "\"x\""}, 9, 412, 0, 0);
	is(&(struct range_asked){.if_match = TAG, .range = "bytes=0-0"}, 9, 206, 0, 1);
	is(&(struct range_asked){.if_match = TAG, .if_none_match = TAG}, 9, 304, 0, 0);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(ranges),
		cmocka_unit_test(sizes_at_the_ends),
		cmocka_unit_test(if_range),
		cmocka_unit_test(conditions),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
