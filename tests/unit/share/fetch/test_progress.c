/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch/progress.h"

#include "unit/unit.h"

static void shows(const struct fetch_progress *p, uint64_t rate, size_t width, const char *line)
{
	char text[PROGRESS_BAR_MAX];

	progress_bar_format(p, rate, width, text);
	assert_string_equal(text, line);
}

static void the_line(void **)
{
	struct fetch_progress p = {"models/llama/weights\033", 1024, 4096, "192.0.2.7:8480"};

	shows(&p, 1000, 90,
		"models/llama/weights?  1.0 KiB/4.0 KiB  1000 B/s  4s left  from 192.0.2.7:8480");
	shows(&p, 1000, 72,
		"...ma/weights?  1.0 KiB/4.0 KiB  1000 B/s  4s left  from 192.0.2.7:8480");
	shows(&p, 1000, 22, ".../weights?  1.0 KiB");
	shows(&(struct fetch_progress){"a", 5, 0, NULL}, 0, 80, "a  5 B  0 B/s");
}

static void only_a_clear_gain_is_shown(void **)
{
	char text[PROGRESS_GAIN_MAX];

	progress_format_gain(1000, 900, text);
	assert_string_equal(text, ", 900 B transferred");
	progress_format_gain(1000, 901, text);
	assert_string_equal(text, "");
	progress_format_gain(1000, 0, text);
	assert_string_equal(text, "");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_line), cmocka_unit_test(only_a_clear_gain_is_shown)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
