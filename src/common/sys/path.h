/* SPDX-License-Identifier: BSD-2-Clause */
/* path: compares paths as text. The caller resolves links and "..". */
#ifndef DHT_SYS_PATH_H
#define DHT_SYS_PATH_H

#include <limits.h>
#include <string.h>

/* Skips slashes, and names that are only a dot. */
static inline const char *path_next_name(const char *path)
{
	while (path[0] == '/' || (path[0] == '.' && (path[1] == '/' || !path[1])))
		path++;
	return path;
}

/* Whether `path` is the folder `top`, or lies below it. Repeated slashes and "/./" do not count.
 * All absolute paths are within "/", and no path is within "". */
static inline bool path_is_within(const char *path, const char *top)
{
	if (!top[0] || (path[0] == '/') != (top[0] == '/'))
		return false;
	while (*(top = path_next_name(top))) {
		size_t len = strcspn(top, "/");
		path = path_next_name(path);
		if (strcspn(path, "/") != len || strncmp(path, top, len) != 0)
			return false;
		path += len;
		top += len;
	}
	return true;
}

/* Returns how many folders a symbolic link with this target climbs before it descends. Returns
 * UINT_MAX if the target may be anywhere: it is absolute, or has ".." after a name, which may
 * itself be a link. */
static inline unsigned path_climb(const char *target)
{
	unsigned climb = 0;
	bool has_descended = false;

	if (*target == '/' || *target == '\0')
		return UINT_MAX;
	for (size_t len; *(target = path_next_name(target)); target += len) {
		len = strcspn(target, "/");
		if (len != 2 || strncmp(target, "..", 2) != 0)
			has_descended = true;
		else if (has_descended)
			return UINT_MAX;
		else
			climb++;
	}
	return climb;
}

#endif
