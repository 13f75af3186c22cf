/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/head.h"

#include <string.h>

#include "unit/unit.h"

#define HEX "ab00000000000000000000000000000000000000000000000000000000000000"

static struct head read_lines(const char *text)
{
	const uint8_t sha256[32] = {0xab};
	struct head h = {};

	for (size_t len; *text; text += len) {
		len = strcspn(text, "\n");
		len += text[len] == '\n';
		char *line = malloc(len); /* so that AddressSanitizer sees a read outside of it */
		assert_non_null(line);
		memcpy(line, text, len);
		head_add(&h, sha256, line, len);
		free(line);
	}
	return h;
}

static void only_the_exact_tag_proves(void **)
{
	static const char *const wrong[] = {"ETag: W/\"sha256:" HEX "\"", "ETag: sha256:" HEX,
		"ETag: \"sha256:" HEX "0\"", "ETag: \"sha256:" HEX "\"x",
		"X-ETag: \"sha256:" HEX "\"", " ETag: \"sha256:" HEX "\"", "ETag:", "ETa", "\r\n",
		"ETag: \"sha512:" HEX "\"", "ETag: \"sha256:" HEX "\"\nHTTP/1.1 200 OK\n"};

	assert_true(read_lines("etag:\t\"sha256:" HEX "\" \r\nETag: \"5f-1\"\r\n").proves);
	for (size_t i = 0; i < countof(wrong); i++)
		assert_false(read_lines(wrong[i]).proves);
}

static void ranges_are_read(void **)
{
	static const char *const wrong[] = {"Content-Range: bytes */10",
		"Content-Range: bytes -5/10", "Content-Range: bytes 5",
		"Content-Range: lines 5-9/10", "Content-Range:", "Content-Range: bytes x-9/10",
		"Content-Range: bytes 18446744073709551616-1/2"};
	struct head h = read_lines("content-range: bytes 5000000000-5000000001/*\r\n");

	assert_true(h.has_range && h.first == 5000000000 && h.total == 0);
	assert_int_equal(read_lines("Content-Range: bytes 5-6/5000000000\r\n").total, 5000000000);
	assert_int_equal(read_lines("Content-Range: bytes */10").total, 10);
	assert_int_equal(read_lines("Content-Range: bytes 5-6/18446744073709551616").total, 0);
	assert_int_equal(read_lines("Content-Range: bytes 5-6/9223372036854775808").total, 0);
	for (size_t i = 0; i < countof(wrong); i++)
		assert_false(read_lines(wrong[i]).has_range);
}

static void other_headers_are_noted(void **)
{
	struct head h = read_lines("Content-Encoding: gzip\r\n");

	assert_true(h.encoded && !h.retry_after);
	h = read_lines("Retry-After: 1\r\n");
	assert_true(!h.encoded && h.retry_after && !h.admits);
	assert_true(read_lines("dht-admits: yes\r\n").admits);
	assert_true(read_lines("Dht-Pieces: 1").has_table);
	assert_true(read_lines("Dht-Files: 1").has_files);
	assert_true(read_lines("Dht-Private: yes").is_private);
	assert_true(read_lines("Dht-Rate-Limit: 1").is_limited);
	h = read_lines(ZONE_HEADER ": rack-1");
	assert_string_equal(h.zone, "rack-1");
	h = read_lines(ZONE_HEADER ": rack 1");
	assert_string_equal(h.zone, "");
}

static void the_validator_is_a_strong_tag_or_else_the_date(void **)
{
	static const struct {
		const char *lines, *validator;
	} cases[] = {
		{"ETag: \"a\"\nLast-Modified: today", "\"a\""},
		{"Last-Modified: today\nETag: \"a\"", "\"a\""},
		{"ETag: W/\"a\"\nLast-Modified: today", "today"},
		{"ETag: \"a\rb\"", ""},
		{"ETag: \"\x7f\"", ""},
		{"Last-Modified: " HEX HEX, ""},
	};

	for (size_t i = 0; i < countof(cases); i++) {
		const struct head h = read_lines(cases[i].lines);
		assert_string_equal(h.validator, cases[i].validator);
	}
}

static void only_the_known_coding_is_an_offer(void **)
{
	static const char *const wrong[] = {"Dht-Coding:", "Dht-Coding: 2", "Dht-Coding: 12",
		"Dht-Coded: 1", "Dht-Coding: 1\nHTTP/1.1 200 OK\n"};

	assert_true(read_lines("dht-coding: 1\r\n").has_coding);
	assert_true(read_lines("Dht-Coding: 1\r\nDht-Coding: 2\r\n").has_coding);
	for (size_t i = 0; i < countof(wrong); i++)
		assert_false(read_lines(wrong[i]).has_coding);
}

static void a_coded_response_says_how_long_it_has_waited(void **)
{
	static const char *const wrong[] = {
		"Dht-Coded:", "Dht-Coded: -1", "Dht-Coded: 18446744073709551616", "Dht-Coding: 1"};
	const struct head h = read_lines("Dht-Coded: 5000000000\r\n");

	assert_true(h.is_coded && h.waited_us == 5000000000);
	assert_true(read_lines("dht-coded: 0").is_coded);
	for (size_t i = 0; i < countof(wrong); i++)
		assert_false(read_lines(wrong[i]).is_coded);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_the_exact_tag_proves),
		cmocka_unit_test(ranges_are_read),
		cmocka_unit_test(other_headers_are_noted),
		cmocka_unit_test(the_validator_is_a_strong_tag_or_else_the_date),
		cmocka_unit_test(only_the_known_coding_is_an_offer),
		cmocka_unit_test(a_coded_response_says_how_long_it_has_waited),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
