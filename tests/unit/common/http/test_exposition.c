/* SPDX-License-Identifier: BSD-2-Clause */
#include "http/exposition.h"

#include <stdlib.h>
#include <string.h>

#include "unit/unit.h"

static void write_all(struct exposition *e)
{
	exposition_family(e, EXPOSITION_INFO, "a_build", "A \"version\" \\ and a line\nmore.");
	exposition_number(e, "version", "1\"\\\n", 1);
	exposition_family(e, EXPOSITION_COUNTER, "a_sent_bytes", "Bytes.");
	exposition_number(e, NULL, NULL, UINT64_MAX);
	exposition_family(e, EXPOSITION_GAUGE, "a_things", "Things.");
	exposition_number(e, "kind", "x", 0);
	exposition_number(e, "kind", "y", 7);
	exposition_family(e, EXPOSITION_GAUGE, "a_limit", "A limit.");
	exposition_limit(e, 0);
	exposition_limit(e, 5);
	exposition_family(e, EXPOSITION_GAUGE, "a_time_seconds", "A time.");
	exposition_time(e, NULL, NULL, 61000001);
	exposition_family(e, EXPOSITION_HISTOGRAM, "a_wait_seconds", "Waits.");
	exposition_bucket(e, 8, 1);
	exposition_bucket(e, UINT64_MAX, 3);
	exposition_sum(e, 2500000, 3);
}

static void assert_text(enum exposition_form form, const char *expected)
{
	struct exposition e;
	size_t length;

	assert_int_equal(exposition_open(&e, form), 0);
	write_all(&e);
	char *text = exposition_close(&e, &length);
	assert_string_equal(text, expected);
	assert_int_equal(length, strlen(expected));
	free(text);
}

static void as_prometheus_reads_it(void **)
{
	assert_text(EXPOSITION_PROMETHEUS,
		"# HELP a_build_info A \"version\" \\\\ and a line\\nmore.\n"
		"# TYPE a_build_info gauge\n"
		"a_build_info{version=\"1\\\"\\\\\\n\"} 1\n"
		"# HELP a_sent_bytes_total Bytes.\n"
		"# TYPE a_sent_bytes_total counter\n"
		"a_sent_bytes_total 18446744073709551615\n"
		"# HELP a_things Things.\n"
		"# TYPE a_things gauge\n"
		"a_things{kind=\"x\"} 0\n"
		"a_things{kind=\"y\"} 7\n"
		"# HELP a_limit A limit.\n"
		"# TYPE a_limit gauge\n"
		"a_limit +Inf\n"
		"a_limit 5\n"
		"# HELP a_time_seconds A time.\n"
		"# TYPE a_time_seconds gauge\n"
		"a_time_seconds 61.000001\n"
		"# HELP a_wait_seconds Waits.\n"
		"# TYPE a_wait_seconds histogram\n"
		"a_wait_seconds_bucket{le=\"0.000008\"} 1\n"
		"a_wait_seconds_bucket{le=\"+Inf\"} 3\n"
		"a_wait_seconds_sum 2.500000\n"
		"a_wait_seconds_count 3\n");
}

static void as_openmetrics_has_it(void **)
{
	assert_text(EXPOSITION_OPENMETRICS,
		"# HELP a_build A \\\"version\\\" \\\\ and a line\\nmore.\n"
		"# TYPE a_build info\n"
		"a_build_info{version=\"1\\\"\\\\\\n\"} 1\n"
		"# HELP a_sent_bytes Bytes.\n"
		"# TYPE a_sent_bytes counter\n"
		"# UNIT a_sent_bytes bytes\n"
		"a_sent_bytes_total 18446744073709551615\n"
		"# HELP a_things Things.\n"
		"# TYPE a_things gauge\n"
		"a_things{kind=\"x\"} 0\n"
		"a_things{kind=\"y\"} 7\n"
		"# HELP a_limit A limit.\n"
		"# TYPE a_limit gauge\n"
		"a_limit +Inf\n"
		"a_limit 5\n"
		"# HELP a_time_seconds A time.\n"
		"# TYPE a_time_seconds gauge\n"
		"# UNIT a_time_seconds seconds\n"
		"a_time_seconds 61.000001\n"
		"# HELP a_wait_seconds Waits.\n"
		"# TYPE a_wait_seconds histogram\n"
		"# UNIT a_wait_seconds seconds\n"
		"a_wait_seconds_bucket{le=\"0.000008\"} 1\n"
		"a_wait_seconds_bucket{le=\"+Inf\"} 3\n"
		"a_wait_seconds_sum 2.500000\n"
		"a_wait_seconds_count 3\n"
		"# EOF\n");
}

static void the_client_chooses(void **)
{
	assert_int_equal(exposition_form_of(NULL), EXPOSITION_PROMETHEUS);
	assert_int_equal(exposition_form_of("*/*"), EXPOSITION_PROMETHEUS);
	assert_int_equal(exposition_form_of("text/plain;version=0.0.4"), EXPOSITION_PROMETHEUS);
	assert_int_equal(exposition_form_of("application/openmetrics-text;version=1.0.0,"
					    "text/plain;version=0.0.4;q=0.5,*/*;q=0.1"),
		EXPOSITION_OPENMETRICS);
}

/* It refuses a type by the weight 0. */
static void the_client_refuses(void **)
{
#define OPEN "application/openmetrics-text"
	static const char *const refusing[] = {OPEN ";q=0",
		OPEN "; version=1.0.0 ; Q=0.000, */*;q=0.1", OPEN ";q=0,text/plain;q=1"};
	static const char *const taking[] = {
		OPEN ";q=0.001", OPEN " ; q=1", OPEN ",text/plain;q=0", ("text/plain;q=0, " OPEN)};

	for (size_t i = 0; i < countof(refusing); i++)
		assert_int_equal(exposition_form_of(refusing[i]), EXPOSITION_PROMETHEUS);
	for (size_t i = 0; i < countof(taking); i++)
		assert_int_equal(exposition_form_of(taking[i]), EXPOSITION_OPENMETRICS);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(as_prometheus_reads_it),
		cmocka_unit_test(as_openmetrics_has_it),
		cmocka_unit_test(the_client_chooses),
		cmocka_unit_test(the_client_refuses),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
