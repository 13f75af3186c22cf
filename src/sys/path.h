/* SPDX-License-Identifier: BSD-2-Clause */
/* path: compares paths as text. The caller resolves links, "." and "..". */
#ifndef DHT_SYS_PATH_H
#define DHT_SYS_PATH_H

#include <stdbool.h>
#include <string.h>

/* Whether `path` is this folder, or lies below it. Slashes at the end of the folder do not count,
 * so all absolute paths are within "/". No path is within "". */
static inline bool path_is_within(const char *path, const char *folder)
{
	size_t len = strlen(folder);

	if (len == 0)
		return false;
	while (len > 0 && folder[len - 1] == '/')
		len--;
	return strncmp(path, folder, len) == 0 && (path[len] == '/' || (len > 0 && !path[len]));
}

#endif
