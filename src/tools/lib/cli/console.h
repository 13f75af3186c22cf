/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * console: what a program prints, and where.
 *
 * Results go to standard output through render.h. Notes for a person (which server was asked, what
 * is missing) go to standard error, never between the results. With JSON output they are left out,
 * except for the names of files that cannot be read. An error stays in `fault` until console_end()
 * prints it, as the last thing.
 *
 * Tests replace the two streams by files of their own.
 */
#ifndef DHT_CLI_CONSOLE_H
#define DHT_CLI_CONSOLE_H

#include <stdio.h>

#include "cli/fault.h"

/* The output format. output_names[i] is the name of value i + 1. */
enum output {
	OUTPUT_AUTO = 0,
	OUTPUT_TABLE,
	OUTPUT_PLAIN,
	OUTPUT_JSON,
};

/* "table", "plain", "json", NULL. */
extern const char *const output_names[];

struct console {
	const char *program; /* the program's name, printed before notes and errors */
	FILE *out, *err;
	enum output output;
	struct fault fault;
};

/* Starts with standard output and error, and OUTPUT_AUTO. Borrows program. */
void console_init(struct console *c, const char *program);

/* Flushes the output, and prints the error in c->fault, if any. Returns the program's exit status:
 * `status`, unless the output failed. */
int console_end(struct console *c, int status);

bool console_json(const struct console *c);

/* Flushes the output. Returns `status`, or EXIT_FAILED with c->fault set if writing has failed. A
 * pipe that its reader has closed gets no error message, because the reader wants no more. */
int console_written(struct console *c, int status);

/* Records that writing the output has failed with this errno, as console_written() does. Returns
 * EXIT_FAILED. */
int console_output_fault(struct console *c, int error);

/* Returns the descriptor that the output is finally written to. If c->out is a queue in memory
 * (backlog.h), it has no descriptor, and the result is STDOUT_FILENO. */
int console_fd(const struct console *c);

/* Prints one line on standard output, with control characters replaced. */
[[gnu::format(printf, 2, 3)]] void console_line(const struct console *c, const char *format, ...);

/* Prints "PROGRAM: …" on standard error, unless the output format is JSON. */
[[gnu::format(printf, 2, 3)]] void console_note(const struct console *c, const char *format, ...);

/* Like console_note(), but also with JSON output. For problems that the result does not show. */
[[gnu::format(printf, 2, 3)]] void console_warn(const struct console *c, const char *format, ...);

#endif
