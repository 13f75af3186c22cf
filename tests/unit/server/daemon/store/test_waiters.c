/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <sys/eventfd.h>

#include "daemon/store/waiters.h"

#include "unit/unit.h"

static bool is_woken(const struct waiters *w, uint32_t index)
{
	eventfd_t n;

	return eventfd_read(waiters_fd(w, index), &n) == 0;
}

static void who_waits_is_woken_once(void **)
{
	struct waiters w;

	assert_true(waiters_init(&w, 3));
	waiters_add(&w, 1);
	for (int times = 0; times < 2; times++) {
		waiters_wake(&w);
		for (uint32_t i = 0; i < 3; i++)
			assert_int_equal(is_woken(&w, i), times == 0 && i == 1);
	}
	assert_int_equal(waiters_fd(&w, 3), -1);
	waiters_fini(&w);
	assert_int_equal(waiters_fd(&w, 0), -1);
	waiters_wake(&w);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(who_waits_is_woken_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
