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
#ifndef DHT_CLI_SUBCOMMAND_H
#define DHT_CLI_SUBCOMMAND_H

#include <limits.h>
#include <stddef.h>
#include <stdio.h>

#include "cli/fault.h"
#include "cli/opts.h"

#define SUBCOMMAND_TABLES   3
#define SUBCOMMAND_OPERANDS INT_MAX /* for operands_max: no limit */

struct invocation;

struct subcommand {
	const char *name;
	const char *operands; /* "HASH...", or NULL */
	int operands_max;
	/* What the shells offer for an operand, ending with NULL; or NULL. */
	const char *const *choices;
	const char *summary; /* one line of the command's --help */
	const char *brief;   /* a shorter summary for the program's --help; NULL: use `summary` */
	const char *notes;   /* more lines for the command's --help, or NULL */
	const char *example; /* a command line for the command's --help, or NULL */
	/* The command's tables of options. The offsets in all of them refer to one struct of
	 * arguments. If several commands share a table, their structs start with the same
	 * members. */
	const struct opt *options[SUBCOMMAND_TABLES];
	size_t args_size;     /* size of the struct of arguments; 0: no options */
	const void *defaults; /* the struct's values before the options are read; NULL: zeros */

	int (*run)(const struct invocation *v); /* returns the exit status */

	/* The name of an external program that implements this command, or NULL. main then runs
	 * that program, and the remaining arguments are not parsed. Such an entry needs only name
	 * and summary. */
	const char *program;
};

/* A group of commands in the program's --help: `title` is printed above the command `first`. */
struct command_group {
	const char *title; /* NULL ends a table */
	const struct subcommand *first;
};

/* Words that users mistake for commands, and the hint to print for them. */
struct slip {
	const char *words; /* separated by blanks; NULL ends a table */
	const char *hint;
	const char *after; /* if not NULL, the user's word and this text are appended to the hint */
};

struct program {
	const char *name;
	const char *summary;
	const struct opt *options;
	const struct subcommand *const *commands; /* ends with NULL */
	/* Titles for groups of commands, or NULL. With titles, --help lists the commands in two
	 * columns. */
	const struct command_group *groups;
	const struct slip *slips; /* hints for wrong commands, or NULL */
	const char *example;      /* a command line, or NULL */
	const char *footer;       /* last lines of --help, or NULL */
};

/* A parsed command line. */
struct invocation {
	const struct subcommand *command; /* NULL if no command was given, or on an error */
	void *context;                    /* what main shares with its commands */
	void *args; /* the struct that the options have filled; freed by invocation_free() */
	int argc;   /* argc and argv have only the operands */
	char **argv;
	bool help; /* the command line was 'help' or 'help COMMAND' */
};

/* Returns the command with this name, or NULL. */
const struct subcommand *subcommand_find(const struct program *p, const char *name);

/* Parses the command line; the global options go to options_target. Returns 0, or an exit status
 * with f set. The options are parsed even after an error. */
int subcommand_parse(const struct program *p, void *options_target, int argc, char **argv,
	struct invocation *out, struct fault *f);

/* Sets a usage error if there are more than `most` operands. Returns 0 or its exit status. */
int subcommand_check(const struct invocation *v, int most, struct fault *f);

/* Runs the command, unless there are too many operands. Returns the exit status. */
int subcommand_run(const struct invocation *v, struct fault *f);

/* Executes c->program in place of this process, with the same arguments. The program must be in the
 * same folder as this executable, and may be missing, as it has a package of its own. Returns only
 * on failure, with the exit status of the error in f. */
int subcommand_exec(const struct subcommand *c, char *const *argv, struct fault *f);

void invocation_free(struct invocation *v);

/* The help of one command, or of the program when command is NULL. */
void subcommand_help(const struct program *p, const struct subcommand *command, FILE *file);

#endif
