/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <string.h>

#include "daemon/log/log_form.h"

static const struct log_said said = {
	.wall_us = 1798014393123456,
	.priority = 4,
	.level = "warning",
	.prefix = "dhtd: ",
	.message = "\"a\\b\" is ünused",
	.message_id = "a5bf905d2e1b4f3580b6d4077d19ea45",
	.event = "configUnused",
	.fields = "DHT_SETTING=a=b\nDHT_FROM=\"1\"\n",
};

static void expect(size_t size, enum log_form form, const struct log_said *s, const char *want)
{
	char got[1024];
	size_t n = log_form_write(got, size, form, s);

	assert_true(n <= size);
	got[n] = '\0';
	assert_string_equal(got, want);
}

static void each_form(void **)
{
	struct log_said plain = said;

	expect(1000, LOG_FORM_PLAIN, &said, "dhtd: \"a\\b\" is ünused\n");
	expect(1000, LOG_FORM_TEXT, &said,
		"2026-12-23T08:26:33.123Z warning dhtd: \"a\\b\" is ünused\n");
	expect(1000, LOG_FORM_JSON, &said,
		"{\"__REALTIME_TIMESTAMP\":\"1798014393123456\",\"PRIORITY\":\"4\","
		"\"SYSLOG_IDENTIFIER\":\"dhtd\","
		"\"MESSAGE_ID\":\"a5bf905d2e1b4f3580b6d4077d19ea45\",\"DHT_EVENT\":"
		"\"configUnused\","
		"\"DHT_SETTING\":\"a=b\",\"DHT_FROM\":\"\\\"1\\\"\","
		"\"MESSAGE\":\"\\\"a\\\\b\\\" is ünused\"}\n");
	plain.prefix = "";
	expect(1000, LOG_FORM_TEXT, &plain, "\"a\\b\" is ünused\n");
	plain.message_id = plain.event = NULL;
	plain.fields = "";
	expect(1000, LOG_FORM_JSON, &plain,
		"{\"__REALTIME_TIMESTAMP\":\"1798014393123456\",\"PRIORITY\":\"4\","
		"\"SYSLOG_IDENTIFIER\":\"dhtd\",\"MESSAGE\":\"\\\"a\\\\b\\\" is ünused\"}\n");
}

static void without_room_it_ends_all_the_same(void **)
{
	expect(16, LOG_FORM_PLAIN, &said, "dhtd: \"a\\b\" is \n");
	expect(16, LOG_FORM_JSON, &said, "dhtd: \"a\\b\" is \n");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_form),
		cmocka_unit_test(without_room_it_ends_all_the_same),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
