/* SPDX-License-Identifier: BSD-2-Clause */
#include "cli/console.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <string.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "cli/text.h"
#include "cli/waiting.h"

#define LINE_MAX_BYTES 4096

const char *const output_names[] = {"table", "plain", "json", NULL};

/* Opens /dev/null read-only on any closed standard descriptor. Otherwise the next file or socket
 * would get that number, and our output with it. This way writes fail, and are reported. */
static void occupy_streams(void)
{
	for (int fd = 0; fd <= STDERR_FILENO; fd++)
		if (fcntl(fd, F_GETFD) < 0)
			(void)open("/dev/null", O_RDONLY);
}

void console_init(struct console *c, const char *program)
{
	occupy_streams();
	waiting_init(program);
	*c = (struct console){.program = program, .out = stdout, .err = stderr};
}

bool console_json(const struct console *c)
{
	return c->output == OUTPUT_JSON;
}

int console_fd(const struct console *c)
{
	return fileno(c->out) >= 0 ? fileno(c->out) : STDOUT_FILENO;
}

int console_output_fault(struct console *c, int error)
{
	if (error == EPIPE)
		return EXIT_FAILED;
	return fault_set(
		&c->fault, EXIT_FAILED, "output", NULL, "standard output: %s", strerror(error));
}

/* Flushes, and returns false with errno set on an error. Earlier errors count too: a non-blocking
 * pipe or a briefly full disk may have lost text, although later writes succeeded. */
static bool is_written(FILE *out)
{
	if (fflush(out) != 0)
		return false;
	if (ferror(out) && errno == 0)
		errno = EIO;
	return !ferror(out);
}

int console_end(struct console *c, int status)
{
	status = console_written(c, status);
	if (c->fault.status != 0 && !c->fault.shown)
		fault_print(&c->fault, c->program, console_json(c), c->out, c->err);
	return status;
}

int console_written(struct console *c, int status)
{
	return is_written(c->out) ? status : console_output_fault(c, errno);
}

[[gnu::format(printf, 3, 0)]] static void print(
	FILE *file, const char *program, const char *format, va_list args)
{
	char text[LINE_MAX_BYTES];

	vsnprintf(text, sizeof(text), format, args);
	if (*program) /* a note, not a result */
		text_hide_tokens(text);
	text_clean(text, true);
	fprintf(file, "%s%s%s\n", program, *program ? ": " : "", text);
}

void console_line(const struct console *c, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	print(c->out, "", format, args);
	va_end(args);
}

void console_note(const struct console *c, const char *format, ...)
{
	va_list args;

	if (console_json(c))
		return;
	va_start(args, format);
	print(c->err, c->program, format, args);
	va_end(args);
}

void console_warn(const struct console *c, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	print(c->err, c->program, format, args);
	va_end(args);
}
