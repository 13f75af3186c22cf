/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * opts: command-line options as a table, over getopt_long().
 *
 * Each row gives an option's name, kind, range, offset in a struct and line of help. The parser,
 * its messages, --help and the shells' completions all use the table. The target struct has to be
 * zeroed first. Zero means 'not given', so that one source of settings can override another.
 */
#ifndef DHT_CLI_OPTS_H
#define DHT_CLI_OPTS_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "cli/fault.h"

#define OPTS_MAX       40 /* the most options, over all tables together */
#define OPTS_TEXTS_MAX 256

/* A line of help shows an option's default in parentheses. These macros build that text from the
 * constant that the code uses, which has to be a plain number. For example, OPT_DEFAULT(WAIT_S,
 * "s") is " (10s)". */
#define OPT_QUOTE(text)             #text
#define OPT_DIGITS(constant)        OPT_QUOTE(constant)
#define OPT_DEFAULT(constant, unit) " (" OPT_DIGITS(constant) unit ")"

enum opt_kind {
	OPT_FLAG,     /* bool */
	OPT_TEXT,     /* const char *, borrowed from argv */
	OPT_ANY_TEXT, /* like OPT_TEXT, but may be "", as from an unset shell variable */
	OPT_TEXTS,    /* struct opt_texts */
	OPT_NUMBER,   /* uint32_t */
	OPT_MS,       /* uint32_t: a time in milliseconds */
	OPT_SECONDS,  /* uint32_t: a time in whole seconds */
	OPT_CHOICE,   /* int: the position in `choices`, counted from 1 */
};

struct opt_texts {
	const char *items[OPTS_TEXTS_MAX];
	size_t count;
};

struct opt {
	const char *name; /* NULL ends a table */
	char letter;      /* 0: none */
	enum opt_kind kind;
	const char *value; /* the value's name in --help, such as "T"; NULL for a flag */
	const char *help;
	size_t offset;
	uint32_t min, max; /* range of a number or time, in the unit that it is stored in */
	/* The possible values, ending with NULL. OPT_CHOICE accepts only these. For other kinds
	 * they are only suggestions for shell completion. */
	const char *const *choices;
};

struct opt_set {
	const struct opt *options; /* NULL: none */
	void *target;
};

/* Parses argv from argv[1] on, and returns the index of the first operand. Operands between options
 * are moved behind them, unless stop_at_operand is set. Parsing continues after an error, so that
 * later options, such as the output format, are known when the error is printed. If several tables
 * define the same short option, the last table wins. */
[[nodiscard]] int opts_parse(const struct opt_set *sets, size_t set_count, bool stop_at_operand,
	int argc, char **argv, struct fault *f);

/* Parses the value of option o, and stores it in the struct `target`. name is what error messages
 * call the option. Returns 0, or EXIT_USAGE with f set. */
int opts_assign(
	const struct opt *o, const char *name, const char *value, void *target, struct fault *f);

/* Prints a line of help for each option. */
void opts_help(const struct opt *options, FILE *file);

#endif
