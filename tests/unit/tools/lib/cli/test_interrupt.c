/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include "cli/interrupt.h"

static void a_signal_is_something_to_poll(void **)
{
	static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
	struct pollfd fd = {.fd = interrupt_open(), .events = POLLIN};

	assert_true(fd.fd >= 0);
	assert_int_equal(poll(&fd, 1, 0), 0);
	for (size_t i = 0; i < countof(signals); i++) {
		char info[1024];

		raise(signals[i]);
		assert_int_equal(poll(&fd, 1, 0), 1);
		assert_true(read(fd.fd, info, sizeof(info)) > 0);
	}
	close(fd.fd);
}

static void with_nohup_it_outlives_its_terminal(void **)
{
	struct pollfd fd = {.events = POLLIN};

	signal(SIGHUP, SIG_IGN);
	fd.fd = interrupt_open();
	assert_true(fd.fd >= 0);
	raise(SIGHUP);
	assert_int_equal(poll(&fd, 1, 0), 0);
	signal(SIGHUP, SIG_DFL);
	close(fd.fd);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(with_nohup_it_outlives_its_terminal),
		cmocka_unit_test(a_signal_is_something_to_poll),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
