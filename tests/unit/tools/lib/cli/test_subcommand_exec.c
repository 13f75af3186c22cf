/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <errno.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "cli/subcommand.h"

static void a_missing_program_is_named(void **)
{
	const struct subcommand c = {.name = "fetch", .program = "dht-no-such-program"};
	char *argv[] = {(char *)"dht", (char *)"fetch", NULL};
	struct fault f = {};

	assert_int_equal(subcommand_exec(&c, argv, &f), EXIT_FAILED);
	assert_string_equal(f.message, "dht fetch comes with the package dht-no-such-program");
}

/* Runs this test program itself, which is in its own folder; argv[1] tells it to end at once. */
static void the_program_gets_all_arguments(void **)
{
	const struct subcommand c = {.name = "x", .program = program_invocation_short_name};
	char *argv[] = {(char *)"dht", (char *)"end", (char *)"x", NULL};
	struct fault f = {};
	int status = 0;

	SKIP_IF_EMULATED("a program cannot start another one of its architecture");
	pid_t child = fork();
	if (child == 0)
		_exit(subcommand_exec(&c, argv, &f));
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_true(WIFEXITED(status));
	assert_int_equal(WEXITSTATUS(status), 42);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_missing_program_is_named),
		cmocka_unit_test(the_program_gets_all_arguments),
	};

	if (argc == 3 && strcmp(argv[0], "dht") == 0 && strcmp(argv[1], "end") == 0)
		return 42;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
