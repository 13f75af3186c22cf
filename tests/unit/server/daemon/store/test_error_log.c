/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <stdio.h>

#include "daemon/store/error_log.h"

#include "unit/unit.h"

#define SECOND UINT64_C(1000000)
#define DAY    (86400 * SECOND)

static void one_that_lasts(void **)
{
	struct error_log c = {};
	int lines = 0;

	assert_false(error_log_is_over(&c));
	assert_true(error_log_is_due(&c, "no room", DAY));
	for (uint64_t s = 5; s < 600; s += 5)
		lines += error_log_is_due(&c, "no room", DAY + s * SECOND);
	assert_int_equal(lines, 9);
	assert_true(error_log_is_over(&c));
	assert_false(error_log_is_over(&c));
	assert_true(error_log_is_due(&c, "no room", 2 * DAY));
}

/* Two causes take turns, with good times in between. */
static void one_that_comes_and_goes(void **)
{
	struct error_log c = {};
	int lines = 0, ends = 0;

	for (uint64_t s = 0; s < 600; s += 5) {
		lines += error_log_is_due(&c, s % 2 ? "no room" : "no disk", DAY + s * SECOND);
		ends += error_log_is_over(&c);
	}
	assert_in_range(lines, 18, 20);
	assert_int_equal(ends, lines);
	assert_true(error_log_is_due(&c, "no folder", DAY + 600 * SECOND));
}

/* The oldest cause is forgotten. */
static void more_than_are_remembered(void **)
{
	struct error_log c = {};
	char why[16];

	for (uint64_t i = 0; i <= ERROR_LOG_CAUSES; i++) {
		snprintf(why, sizeof(why), "cause %d", (int)i);
		assert_true(error_log_is_due(&c, why, DAY + i));
	}
	assert_false(error_log_is_due(&c, "cause 1", DAY + SECOND));
	assert_true(error_log_is_due(&c, "cause 0", DAY + SECOND));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_that_lasts),
		cmocka_unit_test(one_that_comes_and_goes),
		cmocka_unit_test(more_than_are_remembered),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
