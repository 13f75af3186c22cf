/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "conf/conf_syntax.h"

#include <ctype.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "conf/secret.h"
#include "conf/setting.h"

#define WORDS_MAX     200        /* words tried in one line; each costs a run of the parser */
#define PARSED_MAX    (4u << 20) /* bytes in all those runs, so that a reload stays short */
#define NAME_TEXT_MAX 41
#define PATH_TEXT_MAX 256
#define HINT_MAX      200
#define GROUPS_MAX    8

#define BLANKS " \t\r\n"
#define MARKS  BLANKS ";,=:{}()[]\""

/* Hints for common syntax errors. An entry matches if the string `before` contains the character in
 * front of the offending word, and the string `word` contains that word's first character. ""
 * matches any character. */
static const struct {
	const char *before, *word, *hint;
} mistakes[] = {
	{"", "\xc2\xe2", "only ASCII is allowed outside strings and comments; a quote is \""},
	{"=:", ";", "the value is missing"},
	{"=:", "'", "strings need \"double quotes\""},
	{"=:", "", "a value is true or false, a number, or text in \"quotes\""},
	{",", ")]", "remove the comma before it"},
	{";,", ";,", "it is repeated: remove one"},
	{"", "})]", "it has no matching opening bracket"},
	{"", "{[", "a group is written NAME: { … };"},
	{"", "", "a setting is written NAME = VALUE; and a list ( VALUE, VALUE )"},
};

void conf_syntax_destroy(config_t *parsed)
{
	const char *text;

	if (config_lookup_string(parsed, SETTING_PASSWORD, &text))
		sodium_memzero((char *)(uintptr_t)text, strlen(text));
	config_destroy(parsed);
}

/* Parses the text up to `end`, followed by `groups` closing braces. Returns whether that is
 * valid. */
static bool read_part(const struct conf_text *t, const char *end, int groups, config_t *parsed)
{
	char *part;

	config_init(parsed);
	if (asprintf(&part, "%.*s\n%.*s", (int)(end - t->text), t->text, groups, "}}}}}}}}") < 0)
		return false;
	bool good = config_read_string(parsed, part);
	secret_free(part);
	return good;
}

/* Returns the word in this line at which the parser fails, or NULL if it cannot be found. */
static const char *find_stop(const struct conf_text *t, unsigned line)
{
	const char *word = t->text;

	for (unsigned n = 1; n < line; n++)
		word = strchr(word, '\n') + 1;
	word += strspn(word, BLANKS);
	for (size_t i = 0; i < WORDS_MAX && i * t->len < PARSED_MAX && *word; i++) {
		config_t parsed;
		size_t len = strcspn(word, MARKS);
		const char *end = word + (len ? len : 1);
		bool good = read_part(t, end, 0, &parsed) ||
		            (unsigned)config_error_line(&parsed) > line;
		conf_syntax_destroy(&parsed);
		if (!good)
			return word;
		word = end + strspn(end, BLANKS);
	}
	return NULL;
}

/* Returns the end of the previous word, skipping white space backwards. */
static const char *end_before(const struct conf_text *t, const char *word)
{
	while (word > t->text && strchr(BLANKS, word[-1]))
		word--;
	return word;
}

/* Returns the word to blame. libconfig reads an unquoted 30s as a number and a name, and so fails
 * only at the word after it. */
static const char *find_mistake(const struct conf_text *t, const char *stop)
{
	const char *end = end_before(t, stop), *word = end;

	while (word > t->text && !strchr(MARKS, word[-1]))
		word--;
	return isdigit((unsigned char)*word) && word + strspn(word, "0123456789.") < end ? word
	                                                                                 : stop;
}

static bool fits(const char *set, char c)
{
	return set[0] == '\0' || strchr(set, c);
}

static void write_hint(char before, const char *word, char hint[static HINT_MAX])
{
	char group[NAME_TEXT_MAX], name[NAME_TEXT_MAX];
	size_t i = 0;

	while (!fits(mistakes[i].before, before) || !fits(mistakes[i].word, *word))
		i++;
	snprintf(hint, HINT_MAX, "%s", mistakes[i].hint);
	if (fits("=:", before))
		return;
	if (fits("([,", before) && (isalnum((unsigned char)*word) || fits("':/.~*", *word))) {
		snprintf(hint, HINT_MAX,
			"each address, name or path in a list needs \"double quotes\", as in "
			"( \"192.0.2.7\", \"host.example\" )");
		return;
	}
	if (sscanf(word, "[%40[a-z_]", group) == 1)
		snprintf(hint, HINT_MAX, "a group is written %s: { … };", group);
	else if (sscanf(word, "%40[a-z_].%40[a-z_.]", group, name) == 2)
		snprintf(hint, HINT_MAX, "a group is written %s: { %s = …; };", group, name);
}

/* Whether an error message may quote from this line. It must not if the line may contain a
 * password. */
static bool can_be_shown(const char *line)
{
	return !memmem(line, strcspn(line, "\n"), SETTING_PASSWORD, strlen(SETTING_PASSWORD));
}

static void add_syntax(const struct conf_text *t, const char *stop, struct faults *f)
{
	const char *word = find_mistake(t, stop), *end = end_before(t, word), *line = t->text;
	size_t len = strcspn(word, MARKS);
	char hint[HINT_MAX];
	unsigned n = 1;

	for (const char *next; (next = strchr(line, '\n')) && next < word; line = next + 1)
		n++;
	write_hint(end > t->text ? end[-1] : ';', word, hint);
	if (can_be_shown(line))
		faults_add(f, conf_text_place(t, n), NULL, "syntax error near '%.*s': %s",
			len ? (int)len : 1, word, hint);
	else
		faults_add(f, conf_text_place(t, n), NULL, "syntax error: %s", hint);
}

/* ---- Groups ---- */

static void add_name(char path[static PATH_TEXT_MAX], const char *name)
{
	size_t used = strlen(path);

	snprintf(path + used, PATH_TEXT_MAX - used, "%s%s", used ? "." : "", name);
}

/* Returns the innermost group that is still open at `end`, or NULL, and writes its path. It appends
 * closing braces until the text parses; each open group is then the last member of its parent. The
 * caller destroys parsed. */
static const config_setting_t *find_open(const struct conf_text *t, const char *end,
	config_t *parsed, char path[static PATH_TEXT_MAX])
{
	int groups = 0;

	path[0] = '\0';
	while (!read_part(t, end, groups, parsed)) {
		if (groups++ == GROUPS_MAX)
			return NULL;
		conf_syntax_destroy(parsed);
	}
	const config_setting_t *open = config_root_setting(parsed);
	for (; groups > 0; groups--) {
		open = config_setting_get_elem(open, (unsigned)config_setting_length(open) - 1);
		add_name(path, config_setting_name(open));
	}
	return open;
}

/* Reports a syntax error that libconfig found at the end of the text. */
static unsigned add_end(const struct conf_text *t, struct faults *f)
{
	char path[PATH_TEXT_MAX];
	config_t parsed;
	const config_setting_t *open = find_open(t, t->text + t->len, &parsed, path);
	unsigned line = path[0] ? config_setting_source_line(open) : (unsigned)t->line_count;

	if (path[0])
		faults_add(f, conf_text_place(t, line), path,
			"syntax error: a '}' is missing, as this group has no end");
	else
		faults_add(
			f, conf_text_place(t, line), NULL, "syntax error at the end of the file");
	conf_syntax_destroy(&parsed);
	return line;
}

/* Reports a setting or group that appears twice. Returns false if that is not the error. */
static bool add_twice(const struct conf_text *t, unsigned line, const char *word, struct faults *f)
{
	char path[PATH_TEXT_MAX], name[NAME_TEXT_MAX], where[HINT_MAX];
	config_t parsed;
	const config_setting_t *open = find_open(t, word, &parsed, path);

	snprintf(name, sizeof(name), "%.*s", (int)strcspn(word, MARKS), word);
	const config_setting_t *first = open ? config_setting_get_member(open, name) : NULL;
	if (first) {
		struct place at = conf_text_place(t, line);
		struct place before = conf_text_place(t, config_setting_source_line(first));
		if (strcmp(at.file, before.file) == 0)
			snprintf(where, sizeof(where), "in this file (first on line %u)",
				before.line);
		else
			snprintf(
				where, sizeof(where), "(first at %s:%u)", before.file, before.line);
		add_name(path, name);
		faults_add(f, at, path,
			config_setting_is_group(first) ? "the group appears twice %s: merge the two"
						       : "is set twice %s",
			where);
	}
	conf_syntax_destroy(&parsed);
	return first;
}

unsigned conf_syntax_fault(const struct conf_text *t, const config_t *parsed, struct faults *f)
{
	unsigned line = (unsigned)config_error_line(parsed);
	const char *text = config_error_text(parsed);

	if (line > t->line_count)
		return add_end(t, f);
	const char *stop = find_stop(t, line);
	if (stop && strcmp(text, "syntax error") == 0)
		add_syntax(t, stop, f);
	else if (!stop || !add_twice(t, line, stop, f))
		faults_add(f, conf_text_place(t, line), NULL, "%s", text);
	return line;
}
