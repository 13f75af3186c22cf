/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/conf/conf.h"

#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "base/units.h"
#include "daemon/conf/conf_check.h"
#include "daemon/conf/value.h"
#include "sys/own_memory.h"

#define COLUMNS 96
#define TAB     8

static void indent(unsigned depth, FILE *out)
{
	for (unsigned i = 0; i < depth; i++)
		putc('\t', out);
}

/* Writes an empty line before row i, but not at the beginning of the file or of a group. */
static void separate(size_t i, FILE *out)
{
	const struct setting *before = i > 0 ? setting_at(i - 1) : NULL;

	if (before && before->type != SETTING_GROUP && before->file == setting_at(i)->file)
		putc('\n', out);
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

/* Closes the groups that s is in and next is not. */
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

/* Writes "name = value;". A long list is wrapped between its elements. Each line begins with
 * mark. */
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

/* Writes how much a share of the memory is on this machine. */
static void print_share(const struct conf *conf, const struct setting *s, FILE *out)
{
	uint64_t size = s->or_share ? value_number(s, &conf->c) : 0;
	char text[UNITS_TEXT_MAX];

	if (!size_percent(size))
		return;
	size_format(own_memory_share(size, own_memory()) >> 20 << 20, text);
	fprintf(out, "; %s here", text);
}

static void print_origin(const struct conf *conf, const struct setting *s, FILE *out)
{
	struct place from = conf->from[setting_index(s)];

	if (from.file && from.line == 0) /* an option */
		fprintf(out, "  # %s", from.file);
	else if (from.file)
		fprintf(out, "  # %s:%u", from.file, from.line);
	else
		fputs("  # default", out);
	print_share(conf, s, out);
	putc('\n', out);
}

static int print_row(const struct conf *conf, const struct setting *s, FILE *out)
{
	char *value = value_text(s, &conf->c);

	if (!value)
		return DHT_ENOMEM;
	if (s->secret && strcmp(value, s->initial) != 0) {
		indent(setting_depth(s), out);
		fprintf(out, "# %s is set, and not shown", setting_name(s));
	} else {
		/* Otherwise the output would not do as a configuration. */
		const char *mark = conf_port_is_idle(conf, s->path) ? "#" : "";
		print_assignment(setting_name(s), value, mark, setting_depth(s), out);
	}
	print_origin(conf, s, out);
	free(value);
	return 0;
}

/* conf NULL: each setting is commented out, at its default. */
static int print_file(enum setting_file file, const struct conf *conf, FILE *out)
{
	const struct setting *s;
	int err = 0;

	for (size_t i = 0; err == 0 && (s = setting_at(i)); i++) {
		if (s->file != file)
			continue;
		if (!conf || s->type == SETTING_GROUP || setting_depth(s) == 0)
			separate(i, out);
		if (s->type == SETTING_GROUP)
			open_group(s, out);
		else if (conf)
			err = print_row(conf, s, out);
		else
			print_initial_row(s, out);
		close_groups(s, setting_at(i + 1), out);
	}
	return err;
}

int conf_print(const struct conf *conf, FILE *out)
{
	return print_file(conf->file, conf, out);
}

static const char dht_conf_head[] =
	"# dht.conf: the configuration of dhtd. Every setting is commented out and shows\n"
	"# its default.\n"
	"#\n"
	"# The files in dht.conf.d whose names end in .conf are read after this one, in\n"
	"# the order of their names. 'dhtd --check' reports what is wrong in them, and\n"
	"# 'dhtd --print-config' shows the resulting settings.\n"
	"#\n"
	"# Times have a unit (\"500ms\", \"30s\", \"30m\", \"24h\", \"7d\"), sizes may have one\n"
	"# (\"64M\"). Both are in quotes.\n\n";

static const char share_conf_head[] =
	"# share.conf: what dht-share.service shares. Every setting is commented out and\n"
	"# shows its default. 'systemctl restart dht-share' applies a change.\n"
	"#\n"
	"# The files in share.conf.d whose names end in .conf are read after this one, in\n"
	"# the order of their names. 'dht share --check' reports what is wrong in them, and\n"
	"# 'dht share --print-config' shows the resulting settings.\n\n";

void conf_print_initial(enum setting_file file, FILE *out)
{
	fputs(file == SETTING_SHARE_CONF ? share_conf_head : dht_conf_head, out);
	print_file(file, NULL, out);
}
