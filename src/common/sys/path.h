/* SPDX-License-Identifier: BSD-2-Clause */
/* path: compares paths as text. The caller resolves links and "..". */
#ifndef DHT_SYS_PATH_H
#define DHT_SYS_PATH_H

#include <stdbool.h>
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

#endif
