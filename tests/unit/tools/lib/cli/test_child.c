/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/eventfd.h>

#include "unit/scratch.h"
#include "sys/clock.h"
#include "cli/child.h"

static char *const nobody[] = {(char *)"dht-no-such-program", NULL};
static char *const sleeps[] = {(char *)"sleep", (char *)"600", NULL};

static int run_shell(const char *script, int out, int err)
{
	char *const argv[] = {(char *)"sh", (char *)"-c", (char *)script, NULL};

	return child_run(argv, out, err, -1, HANG_MS);
}

static void output_goes_to_files(void **)
{
	int out = open(scratch_path("out"), O_RDWR | O_CREAT, 0600);
	int err = open(scratch_path("err"), O_RDWR | O_CREAT, 0600);
	char text[16] = "";

	assert_int_equal(run_shell("cat; echo out; echo err >&2; exit 3", out, err), 3);
	assert_int_equal(pread(out, text, sizeof(text), 0), 4);
	assert_memory_equal(text, "out\n", 4);
	assert_int_equal(pread(err, text, sizeof(text), 0), 4);
	assert_memory_equal(text, "err\n", 4);
	close(out);
	close(err);
}

static void ends_are_told_apart(void **)
{
	int null = open("/dev/null", O_WRONLY);

	assert_int_equal(child_run(nobody, null, null, -1, HANG_MS), CHILD_MISSING);
	assert_int_equal(run_shell("kill -9 $$", null, null), CHILD_SIGNALLED + SIGKILL);
	assert_int_equal(run_shell("exit 0", null, null), 0);
	close(null);
}

static void nothing_takes_too_long(void **)
{
	int null = open("/dev/null", O_WRONLY), interrupt = eventfd(1, 0);
	uint64_t start = clock_ms();

	assert_int_equal(child_run(sleeps, null, null, -1, 50), CHILD_TOO_SLOW);
	assert_int_equal(child_run(sleeps, null, null, interrupt, HANG_MS), CHILD_INTERRUPTED);
	TIMED("ending two children", clock_ms() - start, 10000);
	close(interrupt);
	close(null);
}

/* Signals that this process blocks are not blocked in the child. */
static void signals_are_as_usual(void **)
{
	int null = open("/dev/null", O_WRONLY);
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, SIGTERM);
	sigprocmask(SIG_BLOCK, &set, NULL);
	assert_int_equal(run_shell("kill -TERM $$; exit 0", null, null), CHILD_SIGNALLED + SIGTERM);
	sigprocmask(SIG_UNBLOCK, &set, NULL);
	close(null);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(output_goes_to_files),
		cmocka_unit_test(ends_are_told_apart),
		cmocka_unit_test(nothing_takes_too_long),
		cmocka_unit_test(signals_are_as_usual),
	};

	return cmocka_run_group_tests(tests, scratch_make, scratch_remove);
}
