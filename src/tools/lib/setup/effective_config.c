/* SPDX-License-Identifier: BSD-2-Clause */
#include "setup/effective_config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/cells.h"

#define PATH_LEN_MAX 128
#define BEFORE_PLACE ";  # "

/* The semicolon that ends a value, or the end of the text. */
static const char *value_end(const char *at)
{
	bool quoted = false;

	for (; *at && (quoted || *at != ';'); at++) {
		if (*at == '"')
			quoted = !quoted;
		else if (*at == '\\' && at[1])
			at++;
	}
	return at;
}

/* Copies a value, and undoes the line wrapping of a long list: a line end and the tabs after it
 * become one space. */
static json_t *unwrapped(const char *at, const char *end)
{
	char *text = malloc((size_t)(end - at) + 1);
	size_t n = 0;

	if (!text)
		return NULL;
	for (; at < end; at++) {
		if (*at != '\n' && *at != '\t')
			text[n++] = *at;
		else if (*at == '\n' && n > 0)
			text[n++] = ' ';
	}
	json_t *value = json_stringn_nocheck(text, n);
	free(text);
	return value;
}

/* Adds the setting whose value begins here. Returns where the value ends. */
static const char *add_setting(json_t *settings, const char *path, const char *value)
{
	const char *end = value_end(value), *place = "";

	if (strncmp(end, BEFORE_PLACE, strlen(BEFORE_PLACE)) == 0 &&
		end[strlen(BEFORE_PLACE)] == '/')
		place = end + strlen(BEFORE_PLACE);
	json_object_set_new(settings, path,
		json_pack("{s:o, s:o}", "value", unwrapped(value, end), "from",
			json_stringn_nocheck(place, strcspn(place, "\n"))));
	return end;
}

json_t *effective_config_parse(const char *text)
{
	char group[PATH_LEN_MAX] = "", path[PATH_LEN_MAX];
	json_t *settings = json_object();

	for (const char *at = text; *(at += strspn(at, "\t\n")); at += strcspn(at, "\n")) {
		size_t len = strspn(at, "abcdefghijklmnopqrstuvwxyz0123456789_");
		char *dot = strrchr(group, '.');

		if (*at == '}')
			*(dot ? dot : group) = '\0';
		if (len == 0 || snprintf(path, sizeof(path), "%s%s%.*s", group, *group ? "." : "",
					(int)len, at) >= (int)sizeof(path))
			continue;
		if (at[len] == ':')
			memcpy(group, path, sizeof(group));
		else if (strncmp(at + len, " = ", 3) == 0)
			at = add_setting(settings, path, at + len + 3);
	}
	return settings;
}

const char *effective_config_value(const json_t *settings, const char *path)
{
	return reply_text(json_object_get(settings, path), "value");
}

const char *effective_config_origin(const json_t *settings, const char *path)
{
	return reply_text(json_object_get(settings, path), "from");
}

unsigned effective_config_number(const json_t *settings, const char *path, unsigned otherwise)
{
	const char *value = effective_config_value(settings, path);

	return *value ? (unsigned)strtoul(value, NULL, 10) : otherwise;
}

bool effective_config_is_from(const json_t *settings, const char *path, const char *file)
{
	const char *place = effective_config_origin(settings, path);

	return strncmp(place, file, strlen(file)) == 0 && place[strlen(file)] == ':';
}

bool effective_config_has(const json_t *settings, const char *path, const char *text)
{
	json_t *quoted = effective_config_quote(text);
	bool has = quoted &&
	           strstr(effective_config_value(settings, path), json_string_value(quoted));

	json_decref(quoted);
	return has;
}

json_t *effective_config_quote(const char *text)
{
	char *value = malloc(2 * strlen(text) + 3), *at = value;

	if (!value)
		return NULL;
	*at++ = '"';
	for (; *text; text++) {
		if (*text == '"' || *text == '\\')
			*at++ = '\\';
		*at++ = *text;
	}
	*at++ = '"';
	json_t *quoted = json_stringn_nocheck(value, (size_t)(at - value));
	free(value);
	return quoted;
}

void effective_config_unquote(const char *value, char *out, size_t size)
{
	size_t n = 0;

	for (const char *at = *value == '"' ? value + 1 : ""; *at && *at != '"' && n + 1 < size;) {
		if (at[0] == '\\' && at[1])
			at++;
		out[n++] = *at++;
	}
	out[n] = '\0';
}

void effective_config_text(const json_t *settings, const char *path, char *out, size_t size)
{
	effective_config_unquote(effective_config_value(settings, path), out, size);
}

bool effective_config_next(const char **at, char *out, size_t size)
{
	const char *end = strchr(*at, '"');

	if (!end)
		return false;
	effective_config_unquote(end, out, size);
	for (end++; *end && *end != '"'; end++)
		end += end[0] == '\\' && end[1];
	*at = *end ? end + 1 : end;
	return true;
}
