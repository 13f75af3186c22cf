/* SPDX-License-Identifier: BSD-2-Clause */
#include "cli/completion.h"

#include <assert.h>
#include <ctype.h>
#include <stdcountof.h>
#include <string.h>

#define USAGE_MAX 128 /* the longest `operands` of a command */

/* The names of values that the shell completes itself. */
static const struct {
	const char *name, *answer;
} shell_values[] = {
	{"FILE", ":files"},
	{"F", ":files"},
	{"LIST", ":files"},
	{"SOCKET", ":files"},
	{"COMMAND", ":files"},
	{"GLOB", ":files"},
	{"FOLDER", ":folders"},
	{"D", ":folders"},
	{"S[,S]...", ":hosts"},
};

/* What the words before the cursor have said. */
struct typed {
	int argc; /* the words themselves, for `lookup` */
	char **argv;
	completion_lookup *lookup;
	const struct subcommand *command;    /* NULL: none yet */
	const struct opt *options[OPTS_MAX]; /* the program's, then the command's */
	size_t option_count;
	const struct opt *awaits_value; /* the option that takes the next word, or NULL */
	const char *first_operand;
	size_t operand_count;
	bool after_help;   /* the command 'help' */
	bool after_dashes; /* "--": only operands follow */
};

static void add_options(struct typed *t, const struct opt *table)
{
	for (const struct opt *o = table; o && o->name; o++) {
		assert(t->option_count < OPTS_MAX);
		t->options[t->option_count++] = o;
	}
}

/* As in opts_parse(), the last option with this letter wins. */
static const struct opt *find_letter(const struct typed *t, char letter)
{
	for (size_t i = t->option_count; i-- > 0;)
		if (t->options[i]->letter == letter)
			return t->options[i];
	return NULL;
}

/* Finds the option of "--NAME" or "--NAME=TEXT". As in opts_parse(), NAME may be abbreviated. */
static const struct opt *find_long(const struct typed *t, const char *word)
{
	const char *name = word + 2;
	size_t len = strcspn(name, "=");
	const struct opt *found = NULL;

	for (size_t i = 0; i < t->option_count; i++) {
		const struct opt *o = t->options[i];
		if (strncmp(o->name, name, len) == 0 && (!found || o->name[len] == '\0'))
			found = o;
	}
	return found;
}

/* Returns the option in `word` that takes the next word as its value, or NULL. */
static const struct opt *find_awaiting(const struct typed *t, const char *word)
{
	if (word[1] == '-') {
		const struct opt *o = find_long(t, word);
		return o && o->value && !strchr(word, '=') ? o : NULL;
	}
	for (const char *letter = word + 1; *letter; letter++) {
		const struct opt *o = find_letter(t, *letter);
		if (o && o->value)
			return letter[1] == '\0' ? o : NULL;
	}
	return NULL;
}

/* Returns false if the word should be a command, and is none. */
static bool read_word(struct typed *t, const struct program *p, const char *word)
{
	if (t->awaits_value) {
		t->awaits_value = NULL;
	} else if (!t->after_dashes && strcmp(word, "--") == 0) {
		t->after_dashes = true;
	} else if (!t->after_dashes && word[0] == '-' && word[1] != '\0') {
		t->awaits_value = find_awaiting(t, word);
	} else if (t->command) {
		if (t->operand_count++ == 0)
			t->first_operand = word;
	} else if (strcmp(word, "help") == 0) {
		t->after_help = true;
	} else {
		t->command = subcommand_find(p, word);
		if (!t->command)
			return false;
		t->after_dashes = false;
		for (size_t i = 0; i < SUBCOMMAND_TABLES; i++)
			add_options(t, t->command->options[i]);
	}
	return true;
}

static void print_commands(const struct typed *t, const struct program *p, FILE *out)
{
	for (size_t i = 0; p->commands[i]; i++)
		fprintf(out, "%s\t%s\n", p->commands[i]->name, p->commands[i]->summary);
	if (!t->after_help)
		fputs("help\tshow the help of a command\n", out);
}

static void print_options(const struct typed *t, FILE *out)
{
	for (size_t i = 0; i < t->option_count; i++) {
		const struct opt *o = t->options[i];
		fprintf(out, "--%s\t%s\n", o->name, o->help);
		if (o->letter && find_letter(t, o->letter) == o)
			fprintf(out, "-%c\t%s\n", o->letter, o->help);
	}
}

/* Prints the candidates for the value that --help calls `name`. choices may be NULL. */
static void print_value(
	const struct typed *t, const char *name, const char *const *choices, FILE *out)
{
	t->lookup(name, t->argc, t->argv, out);
	for (size_t i = 0; choices && choices[i]; i++)
		fprintf(out, "%s\n", choices[i]);
	for (size_t i = 0; i < countof(shell_values); i++)
		if (strcmp(name, shell_values[i].name) == 0)
			fprintf(out, "%s\n", shell_values[i].answer);
}

/* Prints the candidates for one word of a usage, such as "[FILE]" or "add|remove". */
static void print_usage_word(const struct typed *t, char *word, FILE *out)
{
	for (const char *name; (name = strsep(&word, "[]|."));)
		if (islower((unsigned char)name[0]))
			fprintf(out, "%s\n", name);
		else if (name[0] != '\0')
			print_value(t, name, t->command->choices, out);
}

/* Prints the candidates for the next operand, from the command's usage. If that has several forms,
 * as in "[list | save [FILE]]", the first operand chooses the form. */
static void print_operand(const struct typed *t, FILE *out)
{
	char usage[USAGE_MAX], *rest = usage;
	bool has_forms = strstr(t->command->operands, " | "), form_fits = true;
	size_t position = 0;

	snprintf(usage, sizeof(usage), "%s", t->command->operands);
	for (char *word; (word = strsep(&rest, " "));) {
		if (strcmp(word, "|") == 0) {
			position = 0;
			continue;
		}
		if (position == 0 && has_forms && t->first_operand)
			form_fits = strcmp(word + strspn(word, "["), t->first_operand) == 0;
		bool repeats = position < t->operand_count && strstr(word, "...");
		if (form_fits && (position == t->operand_count || repeats))
			print_usage_word(t, word, out);
		position++;
	}
}

bool completion_is_requested(int argc, char *const *argv)
{
	return argc > 2 && strcmp(argv[1], "__complete") == 0;
}

void completion_answer(
	const struct program *p, completion_lookup *lookup, int argc, char **argv, FILE *out)
{
	const char *current = argv[argc - 1];
	struct typed t = {.argc = argc - 2, .argv = argv + 1, .lookup = lookup};
	bool is_known = true;

	add_options(&t, p->options);
	for (int i = 2; i < argc - 1 && is_known; i++)
		is_known = read_word(&t, p, argv[i]);
	bool is_elsewhere = t.command && t.command->program;
	if (is_elsewhere)
		subcommand_exec(t.command, argv, &(struct fault){});
	if (!is_known || is_elsewhere) { /* as a shell does for a program that it does not know */
		fputs(":files\n", out);
		return;
	}
	bool is_option = current[0] == '-' && !t.after_dashes && !t.awaits_value;
	bool has_value = is_option && current[1] == '-' && strchr(current, '=');
	const struct opt *o = has_value ? find_long(&t, current) : t.awaits_value;

	if (o && o->value) {
		print_value(&t, o->value, o->choices, out);
	} else if (is_option) {
		if (!has_value)
			print_options(&t, out);
	} else if (!t.command) {
		print_commands(&t, p, out);
	} else if (t.command->operands && !t.after_help) {
		print_operand(&t, out);
	}
}
