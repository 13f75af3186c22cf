/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The main() of the unit tests. A program holds the test files of one folder, and runs each in a
 * process of its own: `all` runs every file, `all test_shelf` only that one.
 */
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "unit.h"

#define FILE_HANG_S 1200 /* for one file */

static struct unit_file *files;

void unit_add(struct unit_file *file)
{
	struct unit_file **last = &files;

	while (*last)
		last = &(*last)->next;
	*last = file;
}

bool test_has_ipv6(void)
{
	const struct sockaddr_in6 at = {.sin6_family = AF_INET6, .sin6_addr = in6addr_loopback};
	int fd = socket(AF_INET6, SOCK_DGRAM, 0);

	if (fd < 0)
		return false;
	bool is_bound = bind(fd, (const struct sockaddr *)&at, sizeof(at)) == 0;
	close(fd);
	return is_bound;
}

static bool is_named(const struct unit_file *file, const char *name)
{
	const char *own = strrchr(file->path, '/') + 1;
	size_t length = strcspn(own, ".");

	return strlen(name) == length && strncmp(own, name, length) == 0;
}

/* Runs a file's tests, with their output going to `log`. */
static bool passes(const struct unit_file *file, FILE *log)
{
	int status;
	pid_t child;

	fflush(NULL);
	child = fork();
	if (child == 0) {
		dup2(fileno(log), STDOUT_FILENO);
		dup2(fileno(log), STDERR_FILENO);
		fclose(log);
		alarm(FILE_HANG_S);
		exit(file->run() != 0);
	}
	if (child < 0 || waitpid(child, &status, 0) != child)
		return false;
	if (WIFSIGNALED(status))
		dprintf(fileno(log), "%s\n", strsignal(WTERMSIG(status)));
	return status == 0;
}

/* Prints the log, or only the lines that tell why a test failed, and closes it. */
static void show_log(FILE *log, bool whole)
{
	char line[1024];

	rewind(log);
	while (fgets(line, sizeof(line), log))
		if (whole || (!strstr(line, "[ RUN      ]") && !strstr(line, "[       OK ]")))
			fputs(line, stdout);
	fclose(log);
}

static int run_named(const char *name)
{
	for (const struct unit_file *file = files; file; file = file->next)
		if (is_named(file, name))
			return file->run() != 0;
	fprintf(stderr, "no file %s.c in this program\n", name);
	return 2;
}

int main(int argc, char **argv)
{
	int status = 0;

	if (argc > 1)
		return run_named(argv[1]);
	for (struct unit_file *file = files; file; file = file->next) {
		FILE *log = tmpfile();

		if (!log) {
			perror("tmpfile");
			return 1;
		}
		if (passes(file, log)) {
			printf("== %s\n", file->path);
			show_log(log, true);
		} else {
			file->failure = log;
		}
	}
	/* Failures come last, because the end of the output is what ./check shows. */
	for (const struct unit_file *file = files; file; file = file->next) {
		if (file->failure) {
			show_log(file->failure, false);
			printf("== FAILED: %s\n", file->path);
			status = 1;
		}
	}
	return status;
}
