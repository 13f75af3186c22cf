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
		at += *at == '\\' && quotes[0] == '"' && at[1];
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

static bool read_pair(struct toml *t)
{
	struct toml_span inside;
	int open = 0;

	t->depth = t->table_depth;
	if (!read_key(t) || *t->at != '=')
		return false;
	const char *at = skip_blanks(t->at + 1), *end = at;
	t->value.at = at;
	while (*at && (open > 0 || (*at != '\n' && *at != '#'))) {
		open += (*at == '[' || *at == '{') - (*at == ']' || *at == '}');
		end = is_quote(*at) ? skip_string(at, &inside)
		      : *at == '#'  ? skip_comment(at)
		                    : at + 1;
		if (!end)
			return false;
		at = skip_blanks(end);
	}
	t->value.len = (size_t)(end - t->value.at);
	if (open == 0)
		t->at = end;
	return open == 0 && t->value.len > 0;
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
