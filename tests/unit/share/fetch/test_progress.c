/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch/progress.h"

#include "../../unit.h"

static void shows(const struct fetch_progress *p, uint64_t rate, size_t width, const char *line)
{
	char text[PROGRESS_BAR_MAX];

	progress_bar_format(p, rate, width, text);
	assert_string_equal(text, line);
}

static void the_line(void **state)
{
	struct fetch_progress p = {"models/llama/weights\033", 1024, 4096, "192.0.2.7:8480"};

	(void)state;
	shows(&p, 1000, 90,
		"models/llama/weights?  1.0 KiB/4.0 KiB  1000 B/s  4s left  from 192.0.2.7:8480");
	shows(&p, 1000, 72,
		"...ma/weights?  1.0 KiB/4.0 KiB  1000 B/s  4s left  from 192.0.2.7:8480");
	shows(&p, 1000, 22, ".../weights?  1.0 KiB");
	shows(&(struct fetch_progress){"a", 5, 0, NULL}, 0, 80, "a  5 B  0 B/s");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(the_line)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
