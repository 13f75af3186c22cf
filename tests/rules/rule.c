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
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include "unit/unit.h"

/* Tests are in an endless loop if they take more CPU time than this: */
#define FIRST_CPU_S 120 /* with all conditions on, */
#define CPU_FACTOR  10  /* and afterwards, as a multiple of what they took then */

long rule_off = -1;

static struct unit_file *files;

void unit_add(struct unit_file *file)
{
	file->next = files;
	files = file;
}

static bool tests_pass(int output, rlim_t cpu_s)
{
	pid_t child = fork();
	int status;

	if (child == 0) {
		dup2(output, STDOUT_FILENO);
		dup2(output, STDERR_FILENO);
		setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
		setrlimit(RLIMIT_CPU, &(struct rlimit){cpu_s, cpu_s});
		for (const struct unit_file *file = files; file; file = file->next)
			if (file->run() != 0)
				_exit(1);
		_exit(0);
	}
	if (child < 0 || waitpid(child, &status, 0) != child)
		err(2, "cannot run the tests");
	return status == 0;
}

static rlim_t cpu_limit_after_first_run(void)
{
	struct rusage used;
	struct timeval sum;

	getrusage(RUSAGE_CHILDREN, &used);
	timeradd(&used.ru_utime, &used.ru_stime, &sum);
	return (rlim_t)(2 + CPU_FACTOR * sum.tv_sec + CPU_FACTOR * sum.tv_usec / 1000000);
}

int main(int argc, char **argv)
{
	int nowhere = open("/dev/null", O_WRONLY);

	if (argc != 3)
		errx(2, "usage: %s FIRST COUNT", argv[0]);
	long first = strtol(argv[1], NULL, 10), count = strtol(argv[2], NULL, 10);
	if (!tests_pass(STDERR_FILENO, FIRST_CPU_S))
		errx(1, "the tests fail or hang with all conditions on");
	rlim_t cpu_s = cpu_limit_after_first_run();
	for (rule_off = first; rule_off < first + count; rule_off++)
		if (tests_pass(nowhere, cpu_s))
			dprintf(STDOUT_FILENO, "%ld\n", rule_off);
	return 0;
}
