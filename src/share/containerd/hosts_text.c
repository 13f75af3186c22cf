/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/containerd/hosts_text.h"

#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "share/containerd/toml.h"

#define MARK  " # dht mirror"
#define BEGIN "# dht mirror: begin"
#define END   "# dht mirror: end"
/* Notes in the first line. Later versions have to understand them. */
#define NEW_FOLDERS "; new folders: "
#define NEW_FILE    "; new file"
#define NO_HOSTS    "; first host"
#define NEW_LINE    "; new line break"

#define URL_MAX 300 /* enough for the scheme, a host name and a port */

/* What a text has. */
struct survey {
	const char *first_table; /* NULL: none */
	bool has_hosts, has_url, has_ca, has_client, is_inline;
};

/* The scheme does not count. */
static bool is_url(struct toml_span key, const char *url)
{
	const char *colon = memchr(key.at, ':', key.len);

	if (!colon)
		return false;
	key = (struct toml_span){colon, key.len - (size_t)(colon - key.at)};
	while (key.at[key.len - 1] == '/')
		key.len--;
	return toml_is(key, url + strcspn(url, ":"));
}

/* Whether the statement's value is of a type that containerd takes for its key. */
static bool has_right_type(const struct toml *t)
{
	/* A key, and the characters with which its value may begin. A host has no key "server". */
	static const char *const types[][2] = {{"server", "\"'"}, {"dial_timeout", "\"'"},
		{"ca", "\"'["}, {"client", "\"'["}, {"capabilities", "["}, {"header", "{"},
		{"skip_verify", "tf"}, {"override_path", "tf"}};
	size_t key = toml_is(t->path[0], "host") ? 2 : 0;
	char first = t->is_table || t->depth > key + 1 ? '{' : *t->value.at;

	for (size_t i = key == 0 ? 0 : 1; t->depth > key && i < countof(types); i++)
		if (toml_is(t->path[key], types[i][0]))
			return strchr(types[i][1], first);
	return t->depth > key || first == '{';
}

/* Whether an earlier statement has defined the same table, or has given this key a value. */
static bool is_repeated(const struct toml *t)
{
	for (struct toml old = {.text = t->text, .at = t->text}; toml_next(&old), old.at < t->at;) {
		size_t n = 0;
		while (n < MIN(old.depth, t->depth) && old.path[n].len == t->path[n].len &&
			memcmp(old.path[n].at, t->path[n].at, t->path[n].len) == 0)
			n++;
		if (n == old.depth && strncmp(old.line + strspn(old.line, " \t"), "[[", 2) == 0)
			return false; /* each table of an array has the same keys again */
		if (n == old.depth && (n == t->depth || !old.is_table))
			return true;
	}
	return false;
}

static struct survey survey(struct toml *t, const char *url)
{
	struct survey s = {};

	while (toml_next(t) && !(t->is_broken = !has_right_type(t) || is_repeated(t))) {
		bool is_host = toml_is(t->path[0], "host");
		if (t->is_table && !s.first_table)
			s.first_table = t->line;
		s.has_hosts |= is_host;
		s.has_url |= is_host && t->depth > 1 && is_url(t->path[1], url);
		s.is_inline |= is_host && !t->is_table && t->depth == 1;
		s.has_ca |= toml_is(t->path[0], "ca");
		s.has_client |= toml_is(t->path[0], "client");
	}
	return s;
}

bool hosts_text_has_hosts(const char *text)
{
	return survey(&(struct toml){.text = text, .at = text}, "").has_hosts;
}

/* Whether `named`, a URL of the file, leads to the mirror at `url`. It may have a path. */
static bool is_mirror(struct toml_span named, const char *url, hosts_is_here *is_here)
{
	char text[URL_MAX] = "";
	size_t scheme = strcspn(url, ":") + strlen("://");

	snprintf(text, sizeof(text), "%.*s", (int)named.len, named.at);
	if (strncmp(text, url, scheme) != 0)
		return false;
	char *host = text + scheme;
	host[strcspn(host, "/")] = '\0';
	if (strcmp(text, url) == 0)
		return true;
	return strcmp(strrchr(text, ':'), strrchr(url, ':')) == 0 && is_here(host);
}

bool hosts_text_has_mirror(const char *text, const char *url, hosts_is_here *is_here)
{
	struct toml t = {.text = text, .at = text};
	struct toml_span server;
	bool has = false;

	while (toml_next(&t))
		if (toml_is(t.path[0], "host") && t.depth > 1)
			has |= is_mirror(t.path[1], url, is_here);
		else if (toml_is(t.path[0], "server") && toml_next_string(&t.value, &server))
			has |= is_mirror(server, url, is_here);
	return has && !t.is_broken;
}

bool hosts_text_has_ours(const char *text, const char *url)
{
	char line[URL_MAX + sizeof("[host.\"\"]" MARK)];

	snprintf(line, sizeof(line), "[host.\"%s\"]" MARK, url);
	return strstr(text, line);
}

/* Steps back over the comments right above a line, because they belong to it. */
static const char *above_comments(const char *text, const char *line)
{
	while (line > text) {
		const char *above = line - 1;
		while (above > text && above[-1] != '\n')
			above--;
		/* A line with three quotes may be the end of a string. */
		if (above[strspn(above, " \t")] != '#' ||
			memmem(above, (size_t)(line - above), "\"\"\"", 3) ||
			memmem(above, (size_t)(line - above), "'''", 3))
			break;
		line = above;
	}
	return line;
}

/* skip_verify overrides ctr's option of that name, which is meant for the registry. */
static void write_pin(FILE *f, const char *pem, const char *eol)
{
	fprintf(f, HOSTS_TEXT_PIN "%s  skip_verify = false%s  dht_certificate = '''%s", eol, eol,
		eol);
	for (; *pem; pem++)
		fputs(*pem == '\n' ? eol : (char[]){*pem, '\0'}, f);
	fprintf(f, "'''%s", eol);
}

static void write_lines(FILE *f, const struct survey *s, const struct hosts_wish *wish,
	bool needs_break, const char *eol)
{
	fprintf(f, "%s" BEGIN "; 'dht mirror remove' takes these lines away",
		needs_break ? eol : "");
	if (wish->past.no_folders > 0)
		fprintf(f, NEW_FOLDERS "%u", wish->past.no_folders);
	fprintf(f, "%s%s%s%s", wish->past.no_file ? NEW_FILE : "", s->has_hosts ? "" : NO_HOSTS,
		needs_break ? NEW_LINE : "", eol);
	if (wish->ca && !s->has_hosts && !s->has_ca)
		fprintf(f, "ca = %s" MARK "%s", wish->ca, eol);
	if (wish->client && !s->has_hosts && !s->has_client)
		fprintf(f, "client = %s" MARK "%s", wish->client, eol);
	fprintf(f, "[host.\"%s\"]" MARK "%s", wish->url, eol);
	if (wish->certificate)
		write_pin(f, wish->certificate, eol);
	fprintf(f, "  capabilities = [\"pull\"]" MARK "%s" END "%s", eol, eol);
}

enum hosts_result hosts_text_add(
	const char *text, const struct hosts_wish *wish, char **out, unsigned *line)
{
	struct toml t = {.text = text, .at = text};
	const struct survey s = survey(&t, wish->url);
	size_t size;

	*line = toml_line_number(&t);
	if (t.is_broken)
		return HOSTS_BROKEN;
	if (s.has_url || s.is_inline)
		return s.has_url ? HOSTS_PRESENT : HOSTS_INLINE;
	const char *at = s.first_table ? above_comments(text, s.first_table) : t.at;
	FILE *f = open_memstream(out, &size);
	if (!f)
		return HOSTS_NO_MEMORY;
	fwrite(text, 1, (size_t)(at - text), f);
	write_lines(f, &s, wish, at > text && at[-1] != '\n', strstr(text, "\r\n") ? "\r\n" : "\n");
	fputs(at, f);
	if ((ferror(f) | fclose(f)) == 0)
		return HOSTS_ADDED;
	free(*out);
	return HOSTS_NO_MEMORY;
}

/* ---- Taking the lines out ---- */

/* The state of one pass over a text. */
struct removal {
	char *out; /* never longer than the text */
	size_t len;
	bool keeps_certificates;
	struct hosts_past past;
	bool had_no_hosts;
	size_t break_at;         /* the end of a line break that we have added; 0: none */
	struct toml_span header; /* of the table that the line is in, if that is ours; without ] */
};

static void keep(struct removal *r, const char *bytes, size_t len)
{
	memcpy(r->out + r->len, bytes, len);
	r->len += len;
}

static bool starts(struct toml_span line, const char *text)
{
	return line.len >= strlen(text) && memcmp(line.at, text, strlen(text)) == 0;
}

static const char *find(struct toml_span line, const char *text)
{
	return memmem(line.at, line.len, text, strlen(text));
}

static void read_notes(struct removal *r, struct toml_span line)
{
	const char *folders = find(line, NEW_FOLDERS);

	if (folders)
		r->past.no_folders = (unsigned)strtoul(folders + strlen(NEW_FOLDERS), NULL, 10);
	r->past.no_file = find(line, NEW_FILE);
	r->had_no_hosts = find(line, NO_HOSTS);
	r->break_at = find(line, NEW_LINE) ? r->len : 0;
}

/* Keeps or drops the line from `at` to `next`. */
static void sift_line(struct removal *r, const char *at, const char *next)
{
	const char *first = at + strspn(at, " \t"), *last = next;

	while (last > first && strchr(" \t\r\n", last[-1]))
		last--;
	const struct toml_span line = {first, (size_t)(last - first)};
	size_t mark = strlen(MARK);
	bool is_marked = line.len > mark && memcmp(last - mark, MARK, mark) == 0;
	bool is_ours = is_marked && (starts(line, "[host.") || starts(line, "capabilities"));

	if (starts(line, BEGIN)) {
		read_notes(r, line);
	} else if (toml_is(line, END)) {
		r->header.len = 0;
	} else if (is_ours) {
		if (*first == '[')
			r->header = (struct toml_span){first, line.len - mark - 1};
	} else if (is_marked && (starts(line, "ca ") || starts(line, "client "))) {
		if (r->keeps_certificates) {
			keep(r, first, line.len - mark);
			keep(r, last, (size_t)(next - last));
		}
	} else {
		if (*first == '[' && r->header.len > 0 &&
			strncmp(first, r->header.at, r->header.len) != 0)
			r->header.len = 0;
		if (r->header.len == 0 || line.len == 0 || *first == '#')
			keep(r, at, (size_t)(next - at));
	}
}

static void sift(struct removal *r, const char *text)
{
	while (*text) {
		const char *next = text + strcspn(text, "\n");
		next += *next != '\0';
		sift_line(r, text, next);
		text = next;
	}
	if (r->break_at == r->len && r->len > 0)
		r->len -= r->len > 1 && r->out[r->len - 2] == '\r' ? 2 : 1;
	r->out[r->len] = '\0';
}

char *hosts_text_remove(const char *text, bool for_good, struct hosts_past *past)
{
	struct removal r = {.out = malloc(strlen(text) + 1)};

	if (!r.out)
		return NULL;
	sift(&r, text);
	if (r.had_no_hosts &&
		(hosts_text_has_hosts(r.out) || (for_good && r.past.no_file && r.len > 0))) {
		r = (struct removal){.out = r.out, .keeps_certificates = true};
		sift(&r, text);
	}
	*past = r.past;
	return r.out;
}
