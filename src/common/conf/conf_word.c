/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "conf/conf_word.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

static const char blank[] = " \t\r\n";

/* Strips white space from both ends, in place. */
static char *trim(char *text)
{
	text += strspn(text, blank);
	size_t len = strlen(text);
	while (len > 0 && strchr(blank, text[len - 1]))
		len--;
	text[len] = '\0';
	return text;
}

/* Strips the enclosing characters first and last, if text has both. */
static char *peel(char *text, char first, char last)
{
	size_t len = strlen(text);

	if (len < 2 || text[0] != first || text[len - 1] != last)
		return text;
	text[len - 1] = '\0';
	return text + 1;
}

static bool is_list(const struct setting *s)
{
	return s->type == SETTING_ADDRESSES || s->type == SETTING_PREFIXES ||
	       s->type == SETTING_SERVERS || s->type == SETTING_ENDPOINTS ||
	       s->type == SETTING_FOLDERS || s->type == SETTING_USERS;
}

static config_setting_t *add_text(config_setting_t *to, const char *name, const char *text)
{
	config_setting_t *v = config_setting_add(to, name, CONFIG_TYPE_STRING);

	return v && config_setting_set_string(v, text) ? v : NULL;
}

static config_setting_t *add_list(config_setting_t *root, char *text)
{
	config_setting_t *list = config_setting_add(root, "value", CONFIG_TYPE_LIST);
	char *one;

	text = trim(peel(peel(text, '(', ')'), '[', ']'));
	if (*text == '\0')
		return list;
	while (list && (one = strsep(&text, ",")))
		if (!add_text(list, NULL, peel(trim(one), '"', '"')))
			return NULL;
	return list;
}

static config_setting_t *add_bool(config_setting_t *root, const char *text)
{
	bool yes = strcasecmp(text, "true") == 0;

	if (!yes && strcasecmp(text, "false") != 0)
		return add_text(root, "value", text);
	config_setting_t *v = config_setting_add(root, "value", CONFIG_TYPE_BOOL);
	return v && config_setting_set_bool(v, yes) ? v : NULL;
}

/* A number that overflows is clamped, as libconfig does in a file. */
static config_setting_t *add_int(config_setting_t *root, const char *text)
{
	char *end;
	long long n = strtoll(text, &end, 10);

	if (end == text || *end != '\0')
		return add_text(root, "value", text);
	config_setting_t *v = config_setting_add(root, "value", CONFIG_TYPE_INT64);
	return v && config_setting_set_int64(v, n) ? v : NULL;
}

const config_setting_t *conf_word_read(config_t *c, const struct setting *s, const char *text)
{
	config_setting_t *root = config_root_setting(c), *v;
	char *copy = strdup(text);

	if (!copy)
		return NULL;
	char *word = trim(copy);
	if (is_list(s))
		v = add_list(root, word);
	else if (s->type == SETTING_BOOL)
		v = add_bool(root, word);
	else if (s->type == SETTING_INT)
		v = add_int(root, word);
	else
		v = add_text(root, "value", peel(word, '"', '"'));
	free(copy);
	return v;
}
