/* SPDX-License-Identifier: BSD-2-Clause */
#include "cli/waiting.h"

#include <errno.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/text.h"

#define WHAT_MAX 400

/* The SIGALRM handler reads `line`, so it changes only while no alarm is set. */
static const char *speaker;
static char line[WHAT_MAX + 64];
static volatile sig_atomic_t told;
static unsigned depth;

static void tell_line(int)
{
	int saved = errno;

	told = write(STDERR_FILENO, line, strlen(line)) > 0;
	errno = saved;
}

void waiting_init(const char *program)
{
	speaker = isatty(STDERR_FILENO) ? program : NULL;
}

void waiting_start(const char *format, ...)
{
	struct sigaction action = {.sa_handler = tell_line, .sa_flags = SA_RESTART};
	char what[WHAT_MAX], fresh[sizeof(line)];
	va_list args;

	if (depth++ > 0 || !speaker)
		return;
	va_start(args, format);
	vsnprintf(what, sizeof(what), format, args);
	va_end(args);
	text_clean(what, true);
	snprintf(fresh, sizeof(fresh), "%.32s: waiting %s\n", speaker, what);
	if (told && strcmp(fresh, line) == 0)
		return;
	memcpy(line, fresh, sizeof(line));
	told = 0;
	sigemptyset(&action.sa_mask);
	sigaction(SIGALRM, &action, NULL);
	alarm(1);
}

void waiting_for_input(int fd, const char *what)
{
	if (isatty(fd))
		waiting_start("for %s on standard input; Ctrl-D ends it", what);
	else
		depth++;
}

void waiting_end(void)
{
	if (--depth == 0 && speaker)
		alarm(0);
}
