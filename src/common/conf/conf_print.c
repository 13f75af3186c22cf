/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "conf/conf_print.h"

#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "base/units.h"
#include "conf/value.h"
#include "sys/own_limits.h"

#define COLUMNS 96
#define TAB     8

/* A configuration to print. */
struct printing {
	const struct conf_sources *sources;
	const void *values;
	const bool *commented;
};

static void indent(unsigned depth, FILE *out)
{
	for (unsigned i = 0; i < depth; i++)
		putc('\t', out);
}

/* Writes the setting's help as a comment, wrapped between words. */
static void print_help(const struct setting *s, FILE *out)
{
	size_t width = COLUMNS - setting_depth(s) * TAB - 2;

	for (const char *rest = s->help; *rest; rest += *rest == ' ') {
		const char *space = strlen(rest) > width ? memrchr(rest, ' ', width + 1) : NULL;
		size_t len = space ? (size_t)(space - rest) : strlen(rest);
		indent(setting_depth(s), out);
		fprintf(out, "# %.*s\n", (int)len, rest);
		rest += len;
	}
}

static void open_group(const struct setting *s, FILE *out)
{
	unsigned depth = setting_depth(s);

	print_help(s, out);
	indent(depth, out);
	fprintf(out, "%s:\n", setting_name(s));
	indent(depth, out);
	fputs("{\n", out);
}

/* Prints the closing braces of the groups that contain the setting s, but not the setting
 * `next`. */
static void close_groups(const struct setting *s, const struct setting *next, FILE *out)
{
	unsigned depth = setting_depth(s);

	for (size_t len = strlen(s->path); len > 0; len--) {
		if (s->path[len] != '.')
			continue;
		if (next && strncmp(next->path, s->path, len + 1) == 0)
			return;
		indent(--depth, out);
		fputs("};\n", out);
	}
}

/* Writes "name = value;". A long list is wrapped between its elements. Each line begins with the
 * prefix `mark`. */
static void print_assignment(
	const char *name, const char *value, const char *mark, unsigned depth, FILE *out)
{
	size_t column = strlen(mark) + depth * TAB + strlen(name) + 3;
	bool is_list = value[0] == '(';

	fputs(mark, out);
	indent(depth, out);
	fprintf(out, "%s = ", name);
	while (*value) {
		const char *comma = is_list ? strstr(value, ", ") : NULL;
		size_t len = comma ? (size_t)(comma - value) + 1 : strlen(value);
		if (column + len > COLUMNS) {
			fprintf(out, "\n%s", mark);
			indent(depth + 1, out);
			column = strlen(mark) + (depth + 1) * TAB;
			if (*value == ' ') {
				value++;
				len--;
			}
		}
		fprintf(out, "%.*s", (int)len, value);
		column += len;
		value += len;
	}
	putc(';', out);
}

static void print_initial_row(const struct setting *s, FILE *out)
{
	print_help(s, out);
	print_assignment(setting_name(s), s->initial, "#", setting_depth(s), out);
	putc('\n', out);
}

/* If the size is a percentage of memory, writes how many bytes that is on this machine. */
static void print_share(const struct printing *p, const struct setting *s, FILE *out)
{
	uint64_t size = s->or_share ? value_number(s, p->values) : 0;
	char text[UNITS_TEXT_MAX];

	if (!size_percent(size))
		return;
	size_format(own_memory_share(size, own_memory()) >> 20 << 20, text);
	fprintf(out, "; %s here", text);
}

static void print_origin(const struct printing *p, const struct setting *s, FILE *out)
{
	struct place from = p->sources->from[s - p->sources->table->rows];

	if (from.file && from.line == 0) /* set by a command line option */
		fprintf(out, "  # %s", from.file);
	else if (from.file)
		fprintf(out, "  # %s:%u", from.file, from.line);
	else
		fputs("  # default", out);
	print_share(p, s, out);
	putc('\n', out);
}

static int print_row(const struct printing *p, const struct setting *s, FILE *out)
{
	char *value = value_text(s, p->values);

	if (!value)
		return DHT_ENOMEM;
	if (s->secret && strcmp(value, s->initial) != 0) {
		indent(setting_depth(s), out);
		fprintf(out, "# %s is set, and not shown", setting_name(s));
	} else {
		const char *mark = p->commented && p->commented[s - p->sources->table->rows] ? "#"
		                                                                             : "";
		print_assignment(setting_name(s), value, mark, setting_depth(s), out);
	}
	print_origin(p, s, out);
	free(value);
	return 0;
}

/* If p is NULL, each setting is commented out and shows its default. */
static int print_file(const struct setting_table *t, const struct printing *p, FILE *out)
{
	int err = 0;

	for (size_t i = 0; err == 0 && i < t->count; i++) {
		const struct setting *s = &t->rows[i];
		bool is_first = i == 0 || s[-1].type == SETTING_GROUP;
		const struct setting *next = i + 1 < t->count ? s + 1 : NULL;
		if (!is_first && (!p || s->type == SETTING_GROUP || setting_depth(s) == 0))
			putc('\n', out);
		if (s->type == SETTING_GROUP)
			open_group(s, out);
		else if (p)
			err = print_row(p, s, out);
		else
			print_initial_row(s, out);
		close_groups(s, next, out);
	}
	return err;
}

int conf_print_values(
	const struct conf_sources *sources, const void *values, const bool *commented, FILE *out)
{
	return print_file(sources->table, &(struct printing){sources, values, commented}, out);
}

void conf_print_initial(const struct setting_table *t, FILE *out)
{
	fputs(t->head, out);
	print_file(t, NULL, out);
}
