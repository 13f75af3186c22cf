/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include "cli/cells.h"

static void fields_of_another_type_are_empty(void **)
{
	json_t *o = json_pack("{s:s, s:i, s:i, s:f, s:n}", "text", "t", "number", 7, "negative", -7,
		"real", 1.5, "null");

	assert_string_equal(reply_text(o, "text"), "t");
	assert_string_equal(reply_text(o, "number"), "");
	assert_string_equal(reply_text(o, "missing"), "");
	assert_string_equal(reply_text(NULL, "text"), "");
	assert_int_equal(reply_number(o, "number"), 7);
	assert_int_equal(reply_number(o, "negative"), 0);
	assert_int_equal(reply_number(o, "real"), 0);
	assert_int_equal(reply_number(o, "null"), 0);
	assert_int_equal(reply_number(NULL, "number"), 0);
	json_decref(o);
}

/* Checks the cell that is made of the field x. expected: NULL for none. */
static void assert_cell(
	json_t *(*value)(const json_t *, const char *), const char *json, const char *expected)
{
	json_t *row = json_loads(json, 0, NULL), *cell = value(row, "x");

	assert_int_equal(cell != NULL, expected != NULL);
	if (expected)
		assert_string_equal(json_string_value(cell), expected);
	json_decref(cell);
	json_decref(row);
}

static void places_are_written_with_their_port(void **)
{
	assert_cell(cell_place, "{\"x\":\"192.0.2.7\",\"port\":80}", "192.0.2.7:80");
	assert_cell(cell_place, "{\"x\":\"2001:db8::7\",\"port\":80}", "[2001:db8::7]:80");
	assert_cell(cell_place, "{\"x\":\"2001:db8::7\",\"port\":65536}", "2001:db8::7");
	assert_cell(cell_place, "{\"x\":\"192.0.2.7\",\"port\":0}", "192.0.2.7");
	assert_cell(cell_place, "{\"x\":\"elsewhere\",\"port\":80}", "elsewhere");
	assert_cell(cell_place, "{}", "");
}

static void numbers_have_units(void **)
{
	assert_cell(cell_duration, "{\"x\":61}", "1m 1s");
	assert_cell(cell_duration, "{\"x\":0}", "0s");
	assert_cell(cell_time_left, "{\"x\":61}", "1m 1s");
	assert_cell(cell_time_left, "{\"x\":0}", NULL);
	assert_cell(cell_micros, "{\"x\":1250}", "1.25 ms");
	assert_cell(cell_bytes, "{\"x\":1536}", "1.5 KiB");
	assert_cell(cell_text, "{\"x\":\"a\"}", "a");
	assert_cell(cell_text, "{\"x\":\"\"}", NULL);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(fields_of_another_type_are_empty),
		cmocka_unit_test(places_are_written_with_their_port),
		cmocka_unit_test(numbers_have_units),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
