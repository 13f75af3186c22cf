/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "conf/conf_text.h"

#include <ctype.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "conf/textfile.h"

struct assembly {
	struct conf_text *t;
	struct faults *f;
	struct place here;
	struct place comment; /* where the latest block comment began */
	bool in_comment;
	char last;    /* the last character outside blanks and comments */
	char bracket; /* the last bracket or brace seen */
	unsigned settings, commas;
	unsigned open; /* groups and lists that are not closed yet */
	int err;       /* the error that has ended the assembly */
};

static int append(struct conf_text *t, const char *p, size_t len)
{
	if (t->len + len + 1 > CONF_TEXT_MAX)
		return DHT_EFULL;
	memcpy(t->text + t->len, p, len);
	t->len += len;
	t->text[t->len] = '\0';
	return 0;
}

/* Records that the following lines of the text come from this file, starting at this line. */
static void begin_run(struct conf_text *t, uint32_t file, uint32_t line)
{
	t->runs[t->run_count++] = (struct conf_run){t->line_count + 1, file, line};
}

/* Each take_…() function returns the length of the token at p. It sets *more to any text that must
 * be inserted after the token for libconfig. */
static size_t take_number(const char *p, const char **more)
{
	char *end;
	int base = p[0] == '0' && (p[1] == 'x' || p[1] == 'X') ? 16 : 10;
	unsigned long long v = strtoull(p, &end, base); /* a negative number wraps to a large one */

	if (v > INT_MAX && (*end == '\0' || !strchr("LEe.", *end)))
		*more = "L";
	return (size_t)(end - p);
}

/* Closes a string that is open at the end of its line. Otherwise one forgotten quote would swap
 * what is inside and outside of strings in the rest of the file. */
static size_t take_string(struct assembly *a, const char *p, const char **more)
{
	size_t n = 1;

	/* libconfig would silently join ( "a" "b" ) into one string. */
	if (a->last == '"' && strchr("([", a->bracket))
		faults_add(a->f, a->here, NULL, "a comma is missing before this text");
	while (p[n] != '\0' && p[n] != '"')
		n += p[n] == '\\' && p[n + 1] != '\0' ? 2 : 1;
	if (p[n] == '"')
		return n + 1;
	faults_add(a->f, a->here, NULL, "a string is not closed on this line: a quote is missing");
	a->t->broken = true;
	*more = CONF_TEXT_CUT "\"";
	return n;
}

/* Returns the length of the block comment on this line. If it does not end here, a->in_comment
 * stays set for the next line. */
static size_t take_comment(struct assembly *a, const char *p)
{
	const char *end = strstr(a->in_comment ? p : p + 2, "*/");

	if (!a->in_comment)
		a->comment = a->here;
	a->in_comment = !end;
	return end ? (size_t)(end - p) + 2 : strlen(p);
}

/* Whether a number begins at p. Digits inside a name do not count. */
static bool is_number(char before, const char *p)
{
	if (isalnum((unsigned char)before) || strchr("_-.*", before))
		return false;
	if (*p == '-' || *p == '+')
		p++;
	return isdigit((unsigned char)*p);
}

/* Counts a character outside strings and comments against the limits. */
static void count_mark(struct assembly *a, char c)
{
	a->settings += c == '=' || c == ':';
	a->commas += c == ',';
	if (strchr("{([", c))
		a->open++;
	else if (strchr("})]", c) && a->open > 0)
		a->open--;
}

static bool is_within_limits(const struct assembly *a)
{
	return a->settings <= CONF_SETTINGS_MAX && a->commas <= CONF_ELEMENTS_MAX &&
	       a->open <= CONF_NESTING_MAX;
}

static void add_limit(struct assembly *a)
{
	if (a->open > CONF_NESTING_MAX)
		faults_add(a->f, a->here, NULL, "groups and lists are nested more than %d deep",
			CONF_NESTING_MAX);
	else if (a->settings > CONF_SETTINGS_MAX)
		faults_add(a->f, a->here, NULL,
			"more than %d settings in one file and its includes", CONF_SETTINGS_MAX);
	else if (a->commas > CONF_ELEMENTS_MAX)
		faults_add(a->f, a->here, NULL,
			"more than %d list elements in one file and its includes",
			CONF_ELEMENTS_MAX);
	else
		faults_add(a->f, a->here, NULL, "more than %u MiB in one file and its includes",
			CONF_TEXT_MAX >> 20);
}

/* Copies a line, without its newline. */
static int copy_line(struct assembly *a, const char *line)
{
	int err = 0;
	size_t n;

	for (const char *p = line; *p && err == 0; p += n) {
		const char *more = "";
		if (a->in_comment || strncmp(p, "/*", 2) == 0) {
			n = take_comment(a, p);
		} else if (*p == '#' || strncmp(p, "//", 2) == 0) {
			n = strlen(p);
		} else {
			n = 1;
			if (*p == '"')
				n = take_string(a, p, &more);
			else if (is_number(a->last, p))
				n = take_number(p, &more);
			if (strchr("{}()[]", *p))
				a->bracket = *p;
			if (!isspace((unsigned char)*p))
				a->last = p[n - 1];
			count_mark(a, *p);
		}
		err = is_within_limits(a) ? append(a->t, p, n) : DHT_EFULL;
		if (err == 0)
			err = append(a->t, more, strlen(more));
	}
	return err;
}

/* If the line is '@include "NAME"', sets *name to NAME's path, relative to the folder of the
 * including file `in`. The caller frees it. For any other line *name is NULL. */
static int include_name(const char *line, const char *in, char **name)
{
	char file[PATH_MAX];
	int end = 0;

	*name = NULL;
	if (strncmp(line + strspn(line, " \t"), "@include", 8) != 0)
		return 0;
	sscanf(line, " @include \"%4095[^\"]\" %n", file, &end);
	if (end == 0 || (line[end] && line[end] != '#' && strncmp(line + end, "//", 2) != 0))
		return DHT_EMALFORMED;
	const char *slash = strrchr(in, '/');
	int folder = file[0] != '/' && slash ? (int)(slash - in) + 1 : 0;
	if (asprintf(name, "%.*s%s", folder, in, file) >= 0)
		return 0;
	*name = NULL;
	return DHT_ENOMEM;
}

static int add_file(struct assembly *a, char *name, struct place from, unsigned depth);

/* Appends one line of a file; line numbers start at 1. An @include is replaced by the included text
 * and an empty line. */
static int add_line(
	struct assembly *a, uint32_t file, uint32_t number, const char *line, unsigned depth)
{
	struct conf_text *t = a->t;
	struct place here = {.file = t->files[file].name, .line = number};
	uint32_t files = t->file_count;
	char *name = NULL;
	int err = a->in_comment ? 0 : include_name(line, here.file, &name);

	if (err == DHT_EMALFORMED) {
		faults_add(a->f, here, NULL, "must be @include \"FILE\"");
		t->failed_includes++;
		line = "";
		err = 0;
	} else if (name) {
		add_file(a, name, here, depth + 1);
		t->failed_includes += t->file_count == files;
		line = "";
	}
	if (!a->err && t->failed_includes > CONF_FILES_MAX)
		a->err = DHT_ESYSTEM; /* each has its message */
	if (a->err)
		return a->err;
	if (t->file_count > files)
		begin_run(t, file, number);
	a->here = here;
	if (err == 0)
		err = copy_line(a, line);
	if (err == 0)
		err = append(t, "\n", 1);
	if (err == DHT_EFULL)
		add_limit(a);
	else if (err)
		faults_add(a->f, here, NULL, "%s", err_text(err));
	t->line_count++;
	a->err = err;
	return err;
}

/* Appends a whole file, and takes ownership of name. If the file cannot be read, an error is added
 * to the list. */
static int add_file(struct assembly *a, char *name, struct place from, unsigned depth)
{
	struct conf_text *t = a->t;
	char why[READABLE_TEXT_MAX], *line;
	struct textfile content = {};
	int err = 0;

	if (depth >= CONF_DEPTH_MAX || t->file_count == CONF_FILES_MAX)
		faults_add(a->f, from, NULL, "cannot include %s: more than %d files, or %d deep",
			name, CONF_FILES_MAX, CONF_DEPTH_MAX);
	else if (!textfile_read(&content, name, TEXTFILE_MAX, why) && from.file)
		faults_add(a->f, from, NULL, "cannot include %s: %s", name, why);
	else if (!content.text)
		faults_add(a->f, (struct place){.file = name}, NULL, "cannot open: %s", why);
	if (!content.text) {
		free(name);
		return DHT_ESYSTEM;
	}
	uint32_t file = t->file_count++;
	t->files[file] = (struct conf_file){name, content.mode, content.read_only_mount};
	begin_run(t, file, 1);
	size_t size = strlen(content.text);
	char *rest = content.text;
	for (uint32_t n = 1; err == 0 && (line = strsep(&rest, "\n")) && (rest || *line); n++)
		err = add_line(a, file, n, line, depth);
	sodium_memzero(content.text, size);
	free(content.text);
	return err;
}

int conf_text_read(struct conf_text *t, const char *file, struct faults *f)
{
	struct assembly a = {.t = t, .f = f, .last = ';', .bracket = '{'};
	char *name = strdup(file);

	/* calloc() would clear all of it, and a follower reads its settings every second. */
	t->text = malloc(CONF_TEXT_MAX);
	if (t->text)
		t->text[0] = '\0';
	if (!t->text || !name) {
		faults_add(f, (struct place){.file = file}, NULL, "%s", err_text(DHT_ENOMEM));
		free(name);
		return DHT_ENOMEM;
	}
	int err = add_file(&a, name, (struct place){}, 0);
	t->setting_count = a.settings;
	/* libconfig would silently ignore everything after the start of an unclosed comment. */
	if (err == 0 && a.in_comment) {
		faults_add(f, a.comment, NULL, "the comment that begins here is never closed");
		t->broken = true;
	}
	return err;
}

void conf_text_fini(struct conf_text *t)
{
	if (t->text)
		sodium_memzero(t->text, t->len);
	free(t->text);
	for (uint32_t i = 0; i < t->file_count; i++)
		free(t->files[i].name);
	*t = (struct conf_text){};
}

static const struct conf_run *run_of(const struct conf_text *t, unsigned n)
{
	size_t i = t->run_count - 1;

	while (i > 0 && t->runs[i].first > n)
		i--;
	return &t->runs[i];
}

struct place conf_text_place(const struct conf_text *t, unsigned n)
{
	/* libconfig places an error at the end of the text one line past the last line, so clamp
	 * n. */
	unsigned within = n < t->line_count ? n : t->line_count;
	const struct conf_run *r = run_of(t, within);

	return (struct place){
		t->files[r->file].name, within > r->first ? r->line + within - r->first : r->line};
}

const struct conf_file *conf_text_file(const struct conf_text *t, unsigned n)
{
	return &t->files[run_of(t, n)->file];
}
