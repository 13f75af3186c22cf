/* SPDX-License-Identifier: BSD-2-Clause */
#include "cli/subcommand.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "base/suggest.h"

#define COMMANDS_MAX 40

const struct subcommand *subcommand_find(const struct program *p, const char *name)
{
	for (size_t i = 0; p->commands[i]; i++)
		if (strcmp(p->commands[i]->name, name) == 0)
			return p->commands[i];
	return NULL;
}

static bool has_word(const char *words, const char *word)
{
	while (*words) {
		size_t len = strcspn(words, " ");
		if (len == strlen(word) && strncmp(words, word, len) == 0)
			return true;
		words += len + (words[len] == ' ');
	}
	return false;
}

static void hint_command(const struct program *p, const char *name, struct fault *f)
{
	char word[SUGGEST_WORD_MAX + 1] = "";
	const char *names[COMMANDS_MAX], *near;
	size_t n = 0;

	for (size_t i = 0; name[i] && i < SUGGEST_WORD_MAX; i++)
		word[i] = (char)tolower((unsigned char)name[i]);
	for (const struct slip *s = p->slips; s && s->words; s++)
		if (has_word(s->words, word)) {
			fault_hint(f, "%s%s%s", s->hint, s->after ? word : "",
				s->after ? s->after : "");
			return;
		}
	for (; p->commands[n] && n < COMMANDS_MAX; n++)
		names[n] = p->commands[n]->name;
	near = suggest_nearest(word, names, n);
	if (near)
		fault_hint(f, "did you mean '%s'?", near);
	else if (strcmp(word, "version") == 0)
		fault_hint(f, "did you mean --version?");
	else
		fault_hint(f, "%s --help lists the commands", p->name);
}

int subcommand_parse(const struct program *p, void *options_target, int argc, char **argv,
	struct invocation *out, struct fault *f)
{
	struct opt_set sets[1 + SUBCOMMAND_TABLES] = {{p->options, options_target}};
	int first = opts_parse(sets, 1, true, argc, argv, f);

	*out = (struct invocation){};
	for (; first < argc && strcmp(argv[first], "help") == 0; first++)
		out->help = true;
	if (first >= argc || (out->help && argv[first][0] == '-'))
		return f->status;
	out->command = subcommand_find(p, argv[first]);
	if (!out->command && f->status == 0) {
		fault_set(f, EXIT_USAGE, "usage", NULL, "'%s' is not a command", argv[first]);
		hint_command(p, argv[first], f);
	}
	if (out->command && out->command->program)
		return f->status;
	if (out->command && out->command->args_size > 0) {
		out->args = calloc(1, out->command->args_size);
		if (!out->args)
			return fault_no_memory(f);
		if (out->command->defaults)
			memcpy(out->args, out->command->defaults, out->command->args_size);
		for (size_t i = 0; i < SUBCOMMAND_TABLES; i++)
			sets[1 + i] = (struct opt_set){out->command->options[i], out->args};
	}
	argc -= first;
	argv += first;
	first = opts_parse(sets, 1 + SUBCOMMAND_TABLES, false, argc, argv, f);
	out->argc = argc - first;
	out->argv = argv + first;
	return f->status;
}

int subcommand_check(const struct invocation *v, int most, struct fault *f)
{
	if (v->argc <= most)
		return 0;
	return fault_set(f, EXIT_USAGE, "usage",
		most ? "-h shows what this command takes" : "this command takes options only",
		"'%.200s' is one argument too many", v->argv[most]);
}

int subcommand_run(const struct invocation *v, struct fault *f)
{
	int status = subcommand_check(v, v->command->operands_max, f);

	return status ? status : v->command->run(v);
}

/* Writes the path that program would have in the folder of this process's executable. Returns false
 * with errno on failure. */
static bool path_of(const char *program, char out[static PATH_MAX])
{
	ssize_t n = readlink("/proc/self/exe", out, PATH_MAX - 1);
	char *name;

	if (n < 0)
		return false;
	out[n] = '\0';
	name = strrchr(out, '/') + 1;
	errno = ENAMETOOLONG;
	return snprintf(name, (size_t)(out + PATH_MAX - name), "%s", program) <
	       out + PATH_MAX - name;
}

int subcommand_exec(const struct subcommand *c, char *const *argv, struct fault *f)
{
	char path[PATH_MAX];

	if (path_of(c->program, path))
		execv(path, argv);
	if (errno == ENOENT)
		return fault_set(f, EXIT_FAILED, "notInstalled", NULL,
			"dht %s comes with the package %s", c->name, c->program);
	return fault_set(f, EXIT_FAILED, "failed", NULL, "%s cannot be started: %s", c->program,
		strerror(errno));
}

void invocation_free(struct invocation *v)
{
	free(v->args);
	*v = (struct invocation){};
}

#define COLUMN_WIDTH 38

/* The width of the commands' names. */
static int name_width(const struct program *p)
{
	size_t width = 10;

	for (size_t i = 0; p->commands[i]; i++)
		if (strlen(p->commands[i]->name) > width)
			width = strlen(p->commands[i]->name);
	return (int)width;
}

/* A line of the list of commands: a group's title, or a command. */
struct entry {
	const char *title;
	const struct subcommand *command;
};

/* Fills `entries` with the titles and commands for --help, and returns their number. *split is the
 * entry at which the second column starts: the title nearest to the middle. */
static size_t list_entries(
	const struct program *p, struct entry entries[static 2 * COMMANDS_MAX], size_t *split)
{
	const struct command_group *group = p->groups;
	size_t n = 0;

	for (size_t i = 0; p->commands[i] && i < COMMANDS_MAX; i++) {
		if (group && group->title && group->first == p->commands[i])
			entries[n++] = (struct entry){.title = group++->title};
		entries[n++] = (struct entry){.command = p->commands[i]};
	}
	*split = n;
	for (size_t i = 1, rows = n; i < n; i++)
		if (entries[i].title && (i > n - i ? i : n - i) < rows) {
			rows = i > n - i ? i : n - i;
			*split = i;
		}
	return n;
}

/* Prints "Title:" or "  name   what it is", and returns its length. */
static int print_entry(const struct entry *e, int width, FILE *file)
{
	const struct subcommand *c = e->command;

	if (!c)
		return fprintf(file, "%s:", e->title);
	return fprintf(file, "  %-*s %s", width, c->name, c->brief ? c->brief : c->summary);
}

static void print_commands(const struct program *p, FILE *file)
{
	struct entry entries[2 * COMMANDS_MAX];
	size_t split, count = list_entries(p, entries, &split);
	int width = name_width(p);

	for (size_t i = 0; i < split || split + i < count; i++) {
		int used = i < split ? print_entry(&entries[i], width, file) : 0;
		if (split + i < count) {
			fprintf(file, "%*s", used < COLUMN_WIDTH ? COLUMN_WIDTH - used : 0, "");
			print_entry(&entries[split + i], width, file);
		}
		fputc('\n', file);
	}
}

static void program_help(const struct program *p, FILE *file)
{
	fprintf(file, "Usage: %s [OPTION]... COMMAND [OPTION]... [OPERAND]...\n%s\n%s", p->name,
		p->summary, p->groups ? "" : "\n");
	print_commands(p, file);
	fputc('\n', file);
	opts_help(p->options, file);
	if (p->example)
		fprintf(file, "Example: %s\n", p->example);
	if (p->footer)
		fprintf(file, "%s\n", p->footer);
}

void subcommand_help(const struct program *p, const struct subcommand *command, FILE *file)
{
	if (!command) {
		program_help(p, file);
		return;
	}
	fprintf(file, "Usage: %s %s%s%s%s\n%s\n", p->name, command->name,
		command->args_size > 0 ? " [OPTION]..." : "", command->operands ? " " : "",
		command->operands ? command->operands : "", command->summary);
	if (command->args_size > 0)
		fputc('\n', file);
	for (size_t i = 0; i < SUBCOMMAND_TABLES; i++)
		opts_help(command->options[i], file);
	if (command->notes)
		fprintf(file, "\n%s\n", command->notes);
	if (command->example)
		fprintf(file, "\nExample: %s\n", command->example);
	fprintf(file,
		"\n"
		"The global options of %s also apply; %s --help lists them.\n",
		p->name, p->name);
}
