/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "sys/text_json.h"

#include <string.h>

#include "unit/unit.h"

static void becomes(const char *text, const char *want)
{
	json_t *json = text_json(text);

	assert_non_null(json);
	assert_string_equal(json_string_value(json), want);
	json_decref(json);
}

static void each_text_has_its_json(void **)
{
	json_t *none = text_json(NULL);

	assert_true(json_is_null(none));
	json_decref(none);
	becomes("", "");
	becomes("/srv/dät", "/srv/dät");
	becomes("/srv/d\xe4t", "/srv/d?t");
	becomes("ä\xe4€\xf0\x9f\x98\x80", "ä?€\xf0\x9f\x98\x80");
	/* The text was cut in the middle of a character. */
	becomes("it is full: ä\xe2\x82", "it is full: ä??");
	becomes("\xff", "?");
}

/* The copy has no NUL, so that a sanitizer sees a read beyond its end. */
static void expect_janssons_result(const char *text, size_t len, const char *start)
{
	char *bytes = memcpy(malloc(len), text, len);
	json_error_t why, expected_why;
	json_t *got = text_json_load(bytes, len, start, JSON_REJECT_DUPLICATES, &why);
	json_t *expected = json_loadb(bytes, len, JSON_REJECT_DUPLICATES, &expected_why);

	assert_true(expected ? json_equal(got, expected) : !got);
	if (!expected)
		assert_int_equal(json_error_code(&why), json_error_code(&expected_why));
	json_decref(got);
	json_decref(expected);
	free(bytes);
}

/* Tries the message, each start of it, and each change of one byte. */
static void load_with_changes(const char *message, const char *start)
{
	char text[100];
	size_t len = (size_t)(stpcpy(text, message) - text);

	for (size_t at = 0; at < len; at++) {
		expect_janssons_result(text, at + 1, start);
		for (int c = 0; c < 256; c++) {
			text[at] = (char)c;
			expect_janssons_result(text, len, start);
		}
		text[at] = message[at];
	}
}

static void a_page_is_parsed_as_jansson_would(void **)
{
	char text[1000];

	load_with_changes("{\"parameters\":{\"page\":\"An+/9w==\"},\"continues\":true}", "{");
	load_with_changes("{\"a\":1,\"parameters\":{\"page\":\"\",\"force\":true}}", "{\"a\":1,");
	load_with_changes("{\"parameters\":{\"page\":\"AA\",\"page\":\"\"}}", "{");
	load_with_changes("{\"parameters\":{\"page\":\"A\\\"A\\u0041\"}}", "{");
	load_with_changes("{\"x\":{\"page\":\"AAAA\"},\"parameters\":{\"page\":\"\"}}", "{");
	for (int width = 1; width < 400; width++) {
		int len = snprintf(text, sizeof(text),
			"{\"parameters\":{\"page\":\"%0*d\",\"more\":\"%0*d\"}}", width, 1, width,
			2);

		expect_janssons_result(text, (size_t)len, "{");
	}
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_text_has_its_json),
		cmocka_unit_test(a_page_is_parsed_as_jansson_would),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
