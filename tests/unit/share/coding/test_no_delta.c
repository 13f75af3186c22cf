/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/coding/no_delta.h"
#include "unit/unit.h"

#define M NO_DELTA_MIN

#define OF(...) no_delta_of((const uint64_t[CHOICE_REASONS]){__VA_ARGS__})

static void it_speaks_if_most_of_many_bytes_were_no_delta(void **)
{
	const struct no_delta none = OF(3 * M, [CHOICE_FAILED] = 3 * M);

	assert_int_equal(none.bytes, 0);
	assert_null(no_delta_text(&none));
	assert_int_equal(OF([CHOICE_FAILED] = M - 1).bytes, 0);
	assert_int_equal(OF(M - 1, [CHOICE_FAILED] = M).bytes, M);
}

static void the_reason_with_the_most_bytes_is_given(void **)
{
	struct no_delta n = OF(
		3 * M, [CHOICE_FAST_LINK] = M, [CHOICE_DIFFERENT] = 2 * M, [CHOICE_FAILED] = M);

	assert_int_equal(n.reason, CHOICE_DIFFERENT);
	no_delta_add(&n, OF([CHOICE_REFUSED] = M));
	assert_int_equal(n.reason, CHOICE_DIFFERENT);
	no_delta_add(&n, OF([CHOICE_NO_OLD] = 6 * M));
	assert_int_equal(n.reason, CHOICE_NO_OLD);
	assert_int_equal(n.bytes, 11 * M);
}

static void each_reason_has_its_words(void **)
{
	for (enum choice_reason reason = CHOICE_NO_REASON + 1; reason < CHOICE_REASONS; reason++)
		assert_non_null(no_delta_text(&(struct no_delta){M, reason}));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_speaks_if_most_of_many_bytes_were_no_delta),
		cmocka_unit_test(the_reason_with_the_most_bytes_is_given),
		cmocka_unit_test(each_reason_has_its_words),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
