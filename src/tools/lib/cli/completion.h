/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * completion: tells a shell how a command line can go on, from the tables of commands and options.
 *
 *     program __complete [WORD]... CURRENT
 *
 * The scripts in completions/ pass the words after the program's name, up to the cursor. CURRENT
 * may be empty. The answer has a line for each candidate, WORD or WORD<tab>DESCRIPTION, and the
 * shell picks those that match. Or it is one line, ":files", ":folders" or ":hosts", and the shell
 * lists those itself. If CURRENT is --OPTION=TEXT, the answer is for TEXT.
 *
 * The candidates for a value have three sources: its `choices`, its name in --help (such as FILE or
 * FOLDER), and the program's completion_lookup function. Completing runs no command, and prints no
 * error.
 */
#ifndef DHT_CLI_COMPLETION_H
#define DHT_CLI_COMPLETION_H

#include <stdio.h>

#include "cli/subcommand.h"

/* Whether main's arguments are a request for completion, that is, "__complete ...". */
bool completion_is_requested(int argc, char *const *argv);

/* Prints the candidates that only the program knows, for the value that --help calls `name`.
 * argv has the words before the cursor, from argv[1] on, as main gets them. */
typedef void completion_lookup(const char *name, int argc, char **argv, FILE *out);

/* Answers the request on `out`. If another program implements the command, that program replaces
 * this process and answers on standard output; if it is not installed, or the command is unknown,
 * the answer is ":files". */
void completion_answer(
	const struct program *p, completion_lookup *lookup, int argc, char **argv, FILE *out);

#endif
