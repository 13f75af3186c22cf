/* SPDX-License-Identifier: BSD-2-Clause */
/* tests/system/client/test_terminal.py sees what the commands say. */
#include "unit/unit.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/waiting.h"

/* Lets the second pass at once, if a wait has set the alarm. */
static void ring(void)
{
	if (alarm(0) > 0)
		raise(SIGALRM);
}

static void the_outermost_wait_speaks_once(void **)
{
	static const char expected[] = "prog: waiting for a?\r\nprog: waiting for d\r\n";
	int master = posix_openpt(O_RDWR | O_NOCTTY), before = dup(STDERR_FILENO);
	char text[sizeof(expected)] = "";

	if (master < 0 || unlockpt(master) != 0)
		SKIP("no terminal can be opened here");
	int terminal = open(ptsname(master), O_RDWR | O_NOCTTY);
	dup2(terminal, STDERR_FILENO);
	waiting_init("prog");
	for (int i = 0; i < 2; i++) {
		waiting_start("for %s", "a\033");
		waiting_start("for b");
		waiting_end();
		ring();
		waiting_end();
	}
	waiting_for_input(-1, "c");
	ring();
	waiting_end();
	waiting_start("for d");
	ring();
	waiting_end();
	dup2(before, STDERR_FILENO);
	waiting_init(NULL);
	for (size_t n = 0; n < strlen(expected); n++)
		assert_int_equal(read(master, text + n, 1), 1);
	assert_string_equal(text, expected);
	close(terminal);
	close(before);
	close(master);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_outermost_wait_speaks_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
