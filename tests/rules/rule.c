/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The main() of a rewritten module's tests: PROGRAM FIRST COUNT. It switches off each of these
 * conditions in turn, and prints the numbers of those that survive. Each run is a fork, because
 * starting a program with the sanitizers takes longer than most tests.
 */
#include "rule.h"

#include <err.h>
#include <fcntl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../unit/unit.h"

#define CPU_S 2 /* tests that take longer are in an endless loop */

long rule_off = -1;

static struct unit_file *files;

void unit_add(struct unit_file *file)
{
	file->next = files;
	files = file;
}

static bool tests_pass(int output)
{
	pid_t child = fork();
	int status;

	if (child == 0) {
		dup2(output, STDOUT_FILENO);
		dup2(output, STDERR_FILENO);
		setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
		setrlimit(RLIMIT_CPU, &(struct rlimit){CPU_S, CPU_S});
		for (const struct unit_file *file = files; file; file = file->next)
			if (file->run() != 0)
				_exit(1);
		_exit(0);
	}
	if (child < 0 || waitpid(child, &status, 0) != child)
		err(2, "cannot run the tests");
	return status == 0;
}

int main(int argc, char **argv)
{
	int nowhere = open("/dev/null", O_WRONLY);

	if (argc != 3)
		errx(2, "usage: %s FIRST COUNT", argv[0]);
	long first = strtol(argv[1], NULL, 10), count = strtol(argv[2], NULL, 10);
	if (!tests_pass(STDERR_FILENO))
		errx(1, "the tests fail with all conditions on, or take more than %d s", CPU_S);
	for (rule_off = first; rule_off < first + count; rule_off++)
		if (tests_pass(nowhere))
			dprintf(STDOUT_FILENO, "%ld\n", rule_off);
	return 0;
}
