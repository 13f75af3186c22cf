/* SPDX-License-Identifier: BSD-2-Clause */
#include "folder/hidden.h"

#include <stdcountof.h>
#include <string.h>

#define STAGES 3 /* the first names are those of folders */

static const char *const names[] = {HIDDEN_STAGE, HIDDEN_STAGE_GROUP, HIDDEN_STAGE_OWNER,
	HIDDEN_LOCK, HIDDEN_TEMP, HIDDEN_FORMER, HIDDEN_SAVED, HIDDEN_NO_MODES, HIDDEN_TRASH};

/* Compares the path's first component. It ignores case, as some file systems do. */
static bool begins_with_one(const char *path, size_t count)
{
	size_t len = *path == '.' ? strcspn(path, "/") : 0;

	for (size_t i = 0; i < count && len > 0; i++)
		if (strlen(names[i]) == len && strncasecmp(path, names[i], len) == 0)
			return true;
	return false;
}

static const char *last_component(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash ? slash + 1 : path;
}

bool hidden_is_stage(const char *path)
{
	return begins_with_one(last_component(path), STAGES);
}

static bool is_numbered(const char *name, const char *prefix, size_t digits)
{
	size_t len = strlen(prefix);

	return strncmp(name, prefix, len) == 0 &&
	       strspn(name + len, "0123456789abcdef") == digits && name[len + digits] == '\0';
}

bool hidden_is_deleted(const char *path)
{
	const char *name = last_component(path);

	return is_numbered(name, ".nfs", 24) || is_numbered(name, ".fuse_hidden", 16);
}

bool hidden_is_old_list(const char *name)
{
	size_t digits = *name == '.' ? strspn(name + 1, "0123456789") : 0;

	if (digits == 0 || name[1 + digits] != '-')
		return false;
	const char *list = name + digits + 2;
	return strspn(list, "0123456789abcdef") == 12 && strcmp(list + 12, ".old") == 0;
}

bool hidden_is_own(const char *path)
{
	if (hidden_is_deleted(path))
		return true;
	for (const char *at = path; at; at = strchr(at, '/'))
		if (begins_with_one(at += *at == '/', countof(names)))
			return true;
	return false;
}
