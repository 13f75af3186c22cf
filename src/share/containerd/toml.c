/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/containerd/toml.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "sys/fd.h"

#define FILE_MAX (1 << 20)
#define BOM      "\xef\xbb\xbf"
#define BARE     "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-"
#define NUMBER   "0123456789abcdefABCDEFinotxzTZ_+-.: " /* or a date */
#define ESCAPES  "befnrtuUx/\"\\ \t\r\n"

static const char *skip_blanks(const char *at)
{
	return at + strspn(at, " \t\r");
}

static const char *skip_comment(const char *at)
{
	return *at == '#' ? at + strcspn(at, "\n") : at;
}

static bool is_quote(char c)
{
	return c == '"' || c == '\'';
}

/* Returns what follows the string that begins at `at`, or NULL if it does not end. */
static const char *skip_string(const char *at, struct toml_span *inside)
{
	const char quotes[] = {*at, *at, *at, '\0'};
	size_t count = strncmp(at, quotes, 3) == 0 ? 3 : 1;

	inside->at = at += count;
	for (; strncmp(at, quotes, count) != 0; at++) {
		if (!*at || (*at == '\n' && count == 1))
			return NULL;
		if (*at == '\\' && quotes[0] == '"' && !strspn(++at, ESCAPES))
			return NULL;
	}
	while (count == 3 && at[3] == quotes[0])
		at++;
	inside->len = (size_t)(at - inside->at);
	return at + count;
}

/* Appends a dotted key to the path. */
static bool read_key(struct toml *t)
{
	do {
		const char *at = skip_blanks(t->at);
		struct toml_span key = {at, strspn(at, BARE)};
		const char *end = is_quote(*at) ? skip_string(at, &key) : at + key.len;
		if (!end || end == at || t->depth == TOML_DEPTH)
			return false;
		t->path[t->depth++] = key;
		t->at = skip_blanks(end);
	} while (*t->at == '.' && *++t->at);
	return true;
}

static bool read_table(struct toml *t)
{
	size_t brackets = t->at[1] == '[' ? 2 : 1;

	t->at += brackets;
	t->depth = 0;
	if (!read_key(t) || strncmp(t->at, "]]", brackets) != 0)
		return false;
	t->at += brackets;
	t->table_depth = t->depth;
	return true;
}

static const char *skip_lines(const char *at)
{
	while (*(at = skip_comment(skip_blanks(at))) == '\n')
		at++;
	return at;
}

/* Returns what follows the value that begins at `at`, or NULL if there is none. */
static const char *skip_value(const char *at, unsigned depth)
{
	char close = *at == '[' ? ']' : '}';

	if (is_quote(*at))
		return skip_string(at, &(struct toml_span){});
	if (strncmp(at, "true", 4) == 0 || strncmp(at, "false", 5) == 0)
		return strchr(at, 'e') + 1;
	if (strncmp(at, "inf", 3) == 0 || strncmp(at, "nan", 3) == 0)
		return at + 3;
	if (*at != '[' && *at != '{')
		return strspn(at, "+-0123456789") ? at + strspn(at, NUMBER) : NULL;
	for (at = skip_lines(at + 1); *at != close; at = skip_lines(at + (*at == ','))) {
		struct toml item = {.at = at};
		if (depth == TOML_DEPTH ||
			(close == '}' && (!read_key(&item) || *item.at++ != '=')))
			return NULL;
		at = skip_value(skip_blanks(item.at), depth + 1);
		if (!at || (*(at = skip_lines(at)) != ',' && *at != close))
			return NULL;
	}
	return at + 1;
}

static bool read_pair(struct toml *t)
{
	t->depth = t->table_depth;
	if (!read_key(t) || *t->at != '=')
		return false;
	const char *at = skip_blanks(t->at + 1), *end = skip_value(at, 0);
	if (!end)
		return false;
	t->value = (struct toml_span){at, (size_t)(end - at)};
	t->at = end;
	return true;
}

bool toml_next(struct toml *t)
{
	if (t->at == t->text && strncmp(t->at, BOM, strlen(BOM)) == 0)
		t->at += strlen(BOM);
	do {
		t->line = t->at;
		t->at = skip_comment(skip_blanks(t->at));
	} while (*t->at == '\n' && t->at++);
	if (!*t->at)
		return false;
	t->is_table = *t->at == '[';
	t->is_broken = !(t->is_table ? read_table(t) : read_pair(t));
	if (t->is_broken)
		return false;
	t->at = skip_comment(skip_blanks(t->at));
	t->is_broken = *t->at && *t->at != '\n';
	return !t->is_broken;
}

unsigned toml_line_number(const struct toml *t)
{
	unsigned number = 1;

	for (const char *at = t->text; at < t->at; at++)
		number += *at == '\n';
	return number;
}

bool toml_is(struct toml_span span, const char *text)
{
	return span.len == strlen(text) && memcmp(span.at, text, span.len) == 0;
}

bool toml_next_string(struct toml_span *value, struct toml_span *out)
{
	const char *at = value->at, *end = at + value->len;

	while (at < end && !is_quote(*at))
		at = *at == '#' ? skip_comment(at) : at + 1;
	if (at >= end || !(at = skip_string(at, out)))
		return false;
	*value = (struct toml_span){at, (size_t)(end - at)};
	return true;
}

static char *read_open(int fd)
{
	struct stat st;

	if (fstat(fd, &st) != 0)
		return NULL;
	errno = S_ISREG(st.st_mode) ? EFBIG : EINVAL;
	if (!S_ISREG(st.st_mode) || st.st_size > FILE_MAX)
		return NULL;
	size_t size = (size_t)st.st_size;
	char *text = calloc(1, size + 2);
	ssize_t n = text ? read(fd, text, size + 1) : -1;
	if (n >= 0 && (size_t)n == size && strlen(text) == size)
		return text;
	int error = n < 0 ? errno : (size_t)n == size ? EINVAL : EAGAIN;
	free(text);
	errno = error;
	return NULL;
}

char *toml_read(const char *path)
{
	int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return NULL;
	char *text = read_open(fd);
	fd_close(fd);
	return text;
}
