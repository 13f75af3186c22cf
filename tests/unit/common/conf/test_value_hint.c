/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <string.h>

#include "conf/value_hint.h"

#include "unit/unit.h"

static void addresses(void **)
{
	static const char names[] = ": names are not looked up here: write the address";

	assert_string_equal(value_hint_address("localhost"), names);
	assert_string_equal(value_hint_address("a-1.example"), names);
	assert_string_equal(value_hint_address("127.0.0.300"), "");
	assert_string_equal(value_hint_address("10.0.0.0/33"), "");
	assert_string_equal(value_hint_address(""), "");
}

static void prefixes(void **)
{
	static const struct {
		const char *text, *hint;
	} cases[] = {
		{"10.1.2.3/8", ": 10.0.0.0/8, or 10.1.2.3 alone?"},
		{"192.0.2.255/25", ": 192.0.2.128/25, or 192.0.2.255 alone?"},
		{"10.1.2.3/0", ": 0.0.0.0/0, or 10.1.2.3 alone?"},
		{"2001:db8::7/32", ": 2001:db8::/32, or 2001:db8::7 alone?"},
		{"x", ""},
		{"x/8", ""},
	};
	char hint[VALUE_HINT_MAX];

	for (size_t i = 0; i < countof(cases); i++) {
		value_hint_prefix(cases[i].text, hint);
		assert_string_equal(hint, cases[i].hint);
	}
}

static void durations_and_sizes(void **)
{
	static const struct {
		const char *text;
		bool is_time;
		const char *hint;
	} cases[] = {
		{"10", true, ": \"10s\"?"},
		{"10 ", true, ": \"10s\"?"},
		{"10 s", true, ": write \"10s\""},
		{"10S", true, ": write \"10s\""},
		{"5 min", true, ": write \"5m\""},
		{"2hours", true, ": write \"2h\""},
		{"2 weeks", true, ""},
		{"1.5h", true, ""},
		{"soon", true, ""},
		{"", true, ""},
		{"64 MB", false, ": write \"64M\""},
		{"64MiB", false, ": write \"64M\""},
		{"64m", false, ": write \"64M\""},
		{"64 s", false, ""},
		{"64", true, ": \"64s\"?"},
	};
	char hint[VALUE_HINT_MAX];

	for (size_t i = 0; i < countof(cases); i++) {
		value_hint_scaled(cases[i].text, cases[i].is_time, hint);
		assert_string_equal(hint, cases[i].hint);
	}
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(addresses),
		cmocka_unit_test(prefixes),
		cmocka_unit_test(durations_and_sizes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
