/* SPDX-License-Identifier: BSD-2-Clause */
#include "conf/setting.h"

#include <string.h>

#include "base/suggest.h"

const struct setting *setting_table_find(const struct setting_table *t, const char *path)
{
	for (size_t i = 0; i < t->count; i++)
		if (strcmp(t->rows[i].path, path) == 0)
			return &t->rows[i];
	return NULL;
}

bool setting_table_is_other(const struct setting_table *t, const char *path)
{
	size_t len = strcspn(path, ".");

	for (const char *const *name = t->other_names; *name; name++)
		if (strlen(*name) == len && strncmp(*name, path, len) == 0)
			return true;
	return false;
}

static const char *last_part(const char *path)
{
	const char *dot = strrchr(path, '.');

	return dot ? dot + 1 : path;
}

/* Returns the edit distance between `path` and the path of the setting s. The right name in the
 * wrong group counts as one edit. */
static size_t distance(const char *path, const struct setting *s)
{
	size_t whole = suggest_distance(path, s->path);
	size_t name = suggest_distance(last_part(path), last_part(s->path));

	return name < whole ? name + 1 : whole;
}

const char *setting_table_nearest(const struct setting_table *t, const char *path)
{
	const char *best = NULL;
	size_t best_distance = strlen(last_part(path)) / 3 + 2;

	if (best_distance > 4)
		best_distance = 4;
	for (size_t i = 0; i < t->count; i++) {
		size_t d = distance(path, &t->rows[i]);
		if (d < best_distance) {
			best = t->rows[i].path;
			best_distance = d;
		}
	}
	return best;
}

const struct setting_type_names setting_types[] = {
	[SETTING_GROUP] = {"group", "a group"},
	[SETTING_BOOL] = {"boolean", "true or false"},
	[SETTING_INT] = {"integer", "a whole number"},
	[SETTING_DURATION] = {"duration", "a duration"},
	[SETTING_SIZE] = {"size", "a size"},
	[SETTING_STRING] = {"string", "a string"},
	[SETTING_PATH] = {"path", "a path"},
	[SETTING_HOST] = {"address", "an address, an interface or a network"},
	[SETTING_ADDRESSES] = {"addresses", "a list of addresses"},
	[SETTING_PREFIXES] = {"prefixes", "a list of addresses or prefixes"},
	[SETTING_ENDPOINT] = {"endpoint", "an address with a port"},
	[SETTING_ANNOUNCED] = {"endpoint", "an address, with a port or without one"},
	[SETTING_SERVERS] = {"servers", "a list of host names or addresses"},
	[SETTING_ENDPOINTS] = {"endpoints", "a list of addresses with ports"},
	[SETTING_FOLDERS] = {"folders", "a list of folders"},
	[SETTING_USERS] = {"users", "a list of users and groups"},
	[SETTING_CHOICE] = {"choice", "a word"},
};

const char *setting_name(const struct setting *s)
{
	return last_part(s->path);
}

unsigned setting_depth(const struct setting *s)
{
	unsigned depth = 0;

	for (const char *p = s->path; *p; p++)
		depth += *p == '.';
	return depth;
}
