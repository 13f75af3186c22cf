/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/serve/arrivals.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "folder/folders.h"
#include "folder/hasher.h"

struct arrivals {
	size_t count; /* of all that were added */
	struct arrival {
		uint8_t sha256[32];
		size_t top;
		char *path;
	} ring[ARRIVALS_MAX];
};

void arrivals_add(
	struct arrivals **a, const uint8_t sha256[static 32], size_t top, const char *path)
{
	if (!*a && !(*a = calloc(1, sizeof(**a))))
		return;
	struct arrival *one = &(*a)->ring[(*a)->count++ % ARRIVALS_MAX];
	free(one->path);
	*one = (struct arrival){.top = top, .path = strdup(path)};
	memcpy(one->sha256, sha256, sizeof(one->sha256));
}

bool arrivals_find(const struct arrivals *a, const uint8_t sha256[static 32], size_t *top,
	char path[static PATH_MAX])
{
	for (size_t age = 1; a && age <= a->count && age <= ARRIVALS_MAX; age++) {
		const struct arrival *one = &a->ring[(a->count - age) % ARRIVALS_MAX];
		if (one->path && memcmp(one->sha256, sha256, sizeof(one->sha256)) == 0) {
			*top = one->top;
			return snprintf(path, PATH_MAX, "%s", one->path) < PATH_MAX;
		}
	}
	return false;
}

void arrivals_free(struct arrivals *a)
{
	for (size_t i = 0; a && i < ARRIVALS_MAX; i++)
		free(a->ring[i].path);
	free(a);
}

int arrivals_open(struct folders *folders, size_t top, const char *path,
	const uint8_t sha256[static 32], struct stat *st)
{
	int fd = folders_open_below(folders, top, path);

	if (fd < 0 || (fstat(fd, st) == 0 && (uint64_t)st->st_size < LINE_FILE_MIN &&
			      hasher_confirms(fd, st->st_size, sha256)))
		return fd;
	close(fd);
	return -1;
}
