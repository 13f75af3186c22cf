/* SPDX-License-Identifier: BSD-2-Clause */
#include "http/exposition.h"

#include <inttypes.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define SECOND_US UINT64_C(1000000)

const char *const exposition_types[] = {
	[EXPOSITION_PROMETHEUS] = "text/plain; version=0.0.4; charset=utf-8",
	[EXPOSITION_OPENMETRICS] = "application/openmetrics-text; version=1.0.0; charset=utf-8",
};

/* For each kind of metric: its TYPE in the two formats, and the suffix of its samples' names. */
static const struct {
	const char *type[2];
	const char *suffix;
} kinds[] = {
	[EXPOSITION_COUNTER] = {{"counter", "counter"}, "_total"},
	[EXPOSITION_GAUGE] = {{"gauge", "gauge"}, ""},
	[EXPOSITION_INFO] = {{"gauge", "info"}, "_info"},
	[EXPOSITION_HISTOGRAM] = {{"histogram", "histogram"}, ""},
};

/* Whether the client accepts the media type at this place of its Accept header, that is, whether
 * its q value is above 0. */
static bool is_taken(const char *type)
{
	const char *p = type + strcspn(type, ";,");

	for (; *p == ';'; p += strcspn(p, ";,")) {
		p += 1 + strspn(p + 1, " \t");
		if (strncasecmp(p, "q=", 2) == 0)
			return strtod(p + 2, NULL) > 0;
	}
	return true;
}

/* If a client accepts both formats, its preference is ignored: they have the same content. */
enum exposition_form exposition_form_of(const char *accept)
{
	const char *type = accept ? strstr(accept, "application/openmetrics-text") : NULL;

	return type && is_taken(type) ? EXPOSITION_OPENMETRICS : EXPOSITION_PROMETHEUS;
}

int exposition_open(struct exposition *e, enum exposition_form form)
{
	*e = (struct exposition){.form = form};
	e->out = open_memstream(&e->text, &e->length);
	return e->out ? 0 : -1;
}

char *exposition_close(struct exposition *e, size_t *length)
{
	if (e->form == EXPOSITION_OPENMETRICS)
		fputs("# EOF\n", e->out);
	int err = ferror(e->out);
	if (fclose(e->out) != 0 || err) {
		free(e->text);
		return NULL;
	}
	*length = e->length;
	return e->text;
}

/* Both formats escape backslashes and newlines. Double quotes are escaped only if `quoted`. */
static void write_escaped(struct exposition *e, const char *text, bool quoted)
{
	for (; *text; text++) {
		if (*text == '\\' || (quoted && *text == '"'))
			fputc('\\', e->out);
		if (*text == '\n')
			fputs("\\n", e->out);
		else
			fputc(*text, e->out);
	}
}

static void write_unit(struct exposition *e)
{
	static const char *const units[] = {"seconds", "bytes"};
	const char *last = strrchr(e->name, '_');

	for (size_t i = 0; last && i < countof(units); i++)
		if (strcmp(last + 1, units[i]) == 0)
			fprintf(e->out, "# UNIT %s %s\n", e->name, units[i]);
}

void exposition_family(
	struct exposition *e, enum exposition_kind kind, const char *name, const char *help)
{
	bool open = e->form == EXPOSITION_OPENMETRICS;
	const char *suffix = open ? "" : kinds[kind].suffix;

	e->kind = kind;
	snprintf(e->name, sizeof(e->name), "%s", name);
	fprintf(e->out, "# HELP %s%s ", name, suffix);
	write_escaped(e, help, open);
	fprintf(e->out, "\n# TYPE %s%s %s\n", name, suffix, kinds[kind].type[e->form]);
	if (open)
		write_unit(e);
}

/* Writes a sample's name and labels, up to its value. */
static void write_labelled(struct exposition *e, const char *const labels[][2], size_t count)
{
	fprintf(e->out, "%s%s", e->name, kinds[e->kind].suffix);
	for (size_t i = 0; i < count; i++) {
		fprintf(e->out, "%c%s=\"", i == 0 ? '{' : ',', labels[i][0]);
		write_escaped(e, labels[i][1], true);
		fputs(i + 1 < count ? "\"" : "\"}", e->out);
	}
	fputc(' ', e->out);
}

static void write_name(struct exposition *e, const char *label, const char *value)
{
	write_labelled(e, (const char *const[][2]){{label, value}}, label ? 1 : 0);
}

void exposition_info(struct exposition *e, const char *const labels[][2], size_t count)
{
	write_labelled(e, labels, count);
	fputs("1\n", e->out);
}

void exposition_number(struct exposition *e, const char *label, const char *value, uint64_t n)
{
	write_name(e, label, value);
	fprintf(e->out, "%" PRIu64 "\n", n);
}

static void write_seconds(struct exposition *e, uint64_t us)
{
	fprintf(e->out, "%" PRIu64 ".%06" PRIu64, us / SECOND_US, us % SECOND_US);
}

void exposition_time(struct exposition *e, const char *label, const char *value, uint64_t us)
{
	write_name(e, label, value);
	write_seconds(e, us);
	fputc('\n', e->out);
}

void exposition_limit(struct exposition *e, uint64_t n)
{
	if (n) {
		exposition_number(e, NULL, NULL, n);
		return;
	}
	write_name(e, NULL, NULL);
	fputs("+Inf\n", e->out);
}

void exposition_bucket(struct exposition *e, uint64_t le_us, uint64_t count)
{
	fprintf(e->out, "%s_bucket{le=\"", e->name);
	if (le_us == UINT64_MAX)
		fputs("+Inf", e->out);
	else
		write_seconds(e, le_us);
	fprintf(e->out, "\"} %" PRIu64 "\n", count);
}

void exposition_sum(struct exposition *e, uint64_t sum_us, uint64_t count)
{
	fprintf(e->out, "%s_sum ", e->name);
	write_seconds(e, sum_us);
	fprintf(e->out, "\n%s_count %" PRIu64 "\n", e->name, count);
}
