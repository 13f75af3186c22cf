/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/progress/report.h"

#include <stdlib.h>

#include "unit/unit.h"

static void a_report_survives_json(void **)
{
	const struct report sent = {REPORT_STUCK, true, 5000000000, 10000000000, 7, "rack-1",
		"192.0.2.7:8480", .reason = "a \"name\" \xff"};
	json_t *value = report_json(&sent);
	char *text = json_dumps(value, 0);
	struct report got;

	assert_int_equal(json_integer_value(json_object_get(value, "percent")), 50);
	assert_true(report_read(text, strlen(text), &got));
	assert_true(got.state == REPORT_STUCK && got.is_list && got.bytes == sent.bytes &&
		    got.total == sent.total && got.rate == 7);
	assert_string_equal(got.zone, sent.zone);
	assert_string_equal(got.source, sent.source);
	assert_string_equal(got.reason, "a \"name\" ?");
	free(text);
	json_decref(value);
}

static void other_texts_are_refused(void **)
{
	static const char *const wrong[] = {"", "[]", "{}", "{\"state\": \"\"}", "{\"state\": 1}",
		"{\"state\": \"failed\", \"bytes\": -1}",
		"{\"state\": \"failed\", \"totalBytes\": -1}",
		"{\"state\": \"failed\", \"bytesPerSecond\": -1}",
		"{\"state\": \"failed\", \"zone\": 1}"};
	struct report got;

	for (size_t i = 0; i < countof(wrong); i++)
		assert_false(report_read(wrong[i], strlen(wrong[i]), &got));
}

static void only_a_complete_machine_has_100_percent(void **)
{
	assert_int_equal(report_percent(&(struct report){REPORT_FETCHING, .bytes = 9}), -1);
	assert_int_equal(
		report_percent(&(struct report){REPORT_FAILED, .bytes = 9, .total = 9}), 99);
	assert_int_equal(report_percent(&(struct report){.state = REPORT_COMPLETE}), 100);
}

static void a_port_holds_state_and_percentage(void **)
{
	struct report got;

	for (int s = 0; s < REPORT_NONE; s++)
		for (uint64_t bytes = 0; bytes <= 101; bytes++) {
			const struct report sent = {(enum report_state)s, .bytes = bytes,
				.total = bytes <= 100 ? 100 : 0};
			assert_true(report_from_port(report_to_port(&sent), &got));
			assert_int_equal(got.state, s);
			assert_true(got.bytes <= got.total);
			assert_int_equal(report_percent(&got), report_percent(&sent));
		}
	assert_false(report_from_port(0, &got));
	assert_false(report_from_port(1101, &got));
	assert_false(report_from_port(65000, &got));
}

static bool has_field(struct report r, const char *name)
{
	json_t *value = report_json(&r);
	bool has = json_object_get(value, name) != NULL;

	json_decref(value);
	return has;
}

static void only_what_is_known_is_written(void **)
{
	assert_false(has_field((struct report){}, "bytes"));
	assert_true(has_field((struct report){.bytes = 1}, "bytes"));
	assert_true(has_field((struct report){.total = 1}, "bytes"));
	assert_false(has_field((struct report){.state = REPORT_FAILED}, "bytesPerSecond"));
	assert_true(has_field((struct report){.state = REPORT_WAITING}, "bytesPerSecond"));
	assert_true(has_field((struct report){.state = REPORT_FETCHING}, "bytesPerSecond"));
	assert_true(has_field((struct report){.is_shared = true}, "shared"));
	assert_true(has_field((struct report){.is_hindered = true}, "hindered"));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_report_survives_json),
		cmocka_unit_test(other_texts_are_refused),
		cmocka_unit_test(only_a_complete_machine_has_100_percent),
		cmocka_unit_test(a_port_holds_state_and_percentage),
		cmocka_unit_test(only_what_is_known_is_written),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
