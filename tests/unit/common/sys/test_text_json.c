/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "sys/text_json.h"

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

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(each_text_has_its_json)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
