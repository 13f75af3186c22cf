/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * subcommand: the command line of a program that has several commands.
 *
 *     program [OPTIONS] COMMAND [OPTIONS] [OPERANDS]
 *     program help [COMMAND]
 *
 * Each command is a file with a struct subcommand, and main has a table of them. This module parses
 * the command line, prints --help for the program and for each command, and gives a hint after a
 * misspelt command. The program's own options may stand before the command or after it.
 */
#ifndef DHT_TOOLS_SUBCOMMAND_H
#define DHT_TOOLS_SUBCOMMAND_H

#include <limits.h>
#include <stddef.h>
#include <stdio.h>

#include "tools/common/fault.h"
#include "tools/common/opts.h"

#define SUBCOMMAND_TABLES   3
#define SUBCOMMAND_OPERANDS INT_MAX /* any number of them */

struct invocation;

struct subcommand {
	const char *name;
	const char *operands; /* "HASH...", or "" */
	int operands_max;
	const char *summary; /* one line of the command's --help */
	const char *brief;   /* a shorter one for the program's --help; NULL: the summary */
	const char *notes;   /* more lines for the command's --help, or NULL */
	const char *example; /* a command line for the command's --help, or NULL */
	/* Tables of options that all point into the same struct. A table that several commands
	 * share points into the first members of their structs. */
	const struct opt *options[SUBCOMMAND_TABLES];
	size_t args_size;     /* of that struct; 0: no options */
	const void *defaults; /* the struct's values before the options are read; NULL: zeros */

	int (*run)(const struct invocation *v); /* returns the exit status */

	/* The name of an external program that implements this command, or NULL. main then runs
	 * that program, and the remaining arguments are not parsed. Such an entry needs only name
	 * and summary. */
	const char *program;
};

/* In the program's --help, a title stands above this command. */
struct command_group {
	const char *title; /* NULL ends a table */
	const struct subcommand *first;
};

/* Words that users mistake for commands, and the hint to print for them. */
struct slip {
	const char *words; /* with blanks between them; NULL ends a table */
	const char *hint;
	const char *after; /* if not NULL, the hint is followed by the word and this */
};

struct program {
	const char *name;
	const char *summary;
	const struct opt *options;
	const struct subcommand *const *commands; /* ends with NULL */
	const struct command_group *groups; /* NULL: none; with groups there are two columns */
	const struct slip *slips;           /* NULL: none */
	const char *example;                /* a command line, or NULL */
	const char *footer;                 /* last lines of --help, or NULL */
};

/* A parsed command line. */
struct invocation {
	const struct subcommand *command; /* NULL: none was given, or a fault was set */
	void *context;                    /* what main shares with its commands */
	void *args; /* the struct that the options have filled; freed by invocation_free() */
	int argc;   /* of the operands alone */
	char **argv;
	bool help; /* it was 'help', or 'help COMMAND' */
};

/* Parses the command line; the global options go to options_target. Returns 0, or an exit status
 * with f set. The options are parsed even after an error. */
int subcommand_parse(const struct program *p, void *options_target, int argc, char **argv,
	struct invocation *out, struct fault *f);

/* Sets a usage error if there are more than `most` operands. Returns 0 or its exit status. */
int subcommand_check(const struct invocation *v, int most, struct fault *f);

/* Runs the command, unless there are too many operands. Returns the exit status. */
int subcommand_run(const struct invocation *v, struct fault *f);

void invocation_free(struct invocation *v);

/* The help of one command, or of the program when command is NULL. */
void subcommand_help(const struct program *p, const struct subcommand *command, FILE *file);

#endif
