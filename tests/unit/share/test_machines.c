/* SPDX-License-Identifier: BSD-2-Clause */
#include <stdcountof.h>

#include "share/channel/message.h"
#include "share/machines.h"
#include "cli/cells.h"
#include "unit/unit.h"

static void a_description_has_a_host_and_a_version(void **)
{
	static const char *const texts[] = {"", "[]", "{}", "app@1234\n", "{\"host\":\"a\"}",
		"{\"host\":7,\"version\":\"1\"}", "{\"host\":\"a\",\"version\":\"1\"", "\\"};

	assert_null(machines_read(NULL, 0));
	for (size_t i = 0; i < countof(texts); i++)
		assert_null(machines_read(texts[i], strlen(texts[i])));
}

static void each_text_becomes_one_visible_word(void **)
{
	static const char text[] =
		"{\"host\":\"a b\\n\\\"\\u001b\xc3\xa4\",\"version\":\"1\\\\\"}beyond";
	json_t *answer = machines_read(text, strlen(text) - strlen("beyond"));

	assert_string_equal(reply_text(answer, "host"), "a?b??????001b??");
	assert_string_equal(reply_text(answer, "version"), "1??");
	json_decref(answer);
}

static void machines_are_kept_once_and_in_order(void **)
{
	struct machines all = {};

	assert_null(machines_find(&all, &(struct addr){}));
	for (unsigned i = 0; i < 200; i++)
		assert_non_null(
			machines_add(&all, &(struct addr){.port = (uint16_t)(i * 37 % 100)}));
	assert_int_equal(all.count, 100);
	for (uint16_t port = 0; port < 100; port++)
		assert_ptr_equal(
			machines_find(&all, &(struct addr){.port = port}), &all.items[port]);
	machines_fini(&all);
}

static void a_follower_is_complete_behind_or_failing(void **)
{
	static const struct {
		struct follower_status status;
		const char *state;
	} cases[] = {
		{{.sequence = 2, .report.state = REPORT_COMPLETE}, "complete"},
		{{.sequence = 1, .report.state = REPORT_COMPLETE}, "behind"},
		{{.sequence = 2, .report.state = REPORT_FETCHING}, "behind"},
		{{.sequence = 2, .report.state = REPORT_FETCHING, .is_failing = true}, "failing"},
		{{.sequence = 2, .report.state = REPORT_FETCHING, .is_gone = true}, "failing"},
		{{.sequence = 2, .report.state = REPORT_INTERRUPTED}, "failing"},
	};

	for (size_t i = 0; i < countof(cases); i++) {
		json_t *summary = message_summarize(
			&(struct message){.state.record.sequence = 2, .follower = cases[i].status});
		assert_string_equal(reply_text(summary, "state"), cases[i].state);
		json_decref(summary);
	}
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_description_has_a_host_and_a_version),
		cmocka_unit_test(each_text_becomes_one_visible_word),
		cmocka_unit_test(machines_are_kept_once_and_in_order),
		cmocka_unit_test(a_follower_is_complete_behind_or_failing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
