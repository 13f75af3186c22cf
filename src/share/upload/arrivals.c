/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/upload/arrivals.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "folder/folders.h"
#include "folder/hasher.h"
#include "folder/part_name.h"

struct arrivals {
	size_t count; /* of all that were added */
	size_t found; /* the index of the last one found; readers mostly want the next */
	struct arrival ring[ARRIVALS_MAX];
};

void arrivals_add(struct arrivals **a, const struct arrival *one)
{
	if (!*a && !(*a = calloc(1, sizeof(**a))))
		return;
	struct arrival *copy = &(*a)->ring[(*a)->count++ % ARRIVALS_MAX];
	free(copy->path);
	*copy = *one;
	copy->path = strdup(one->path);
}

bool arrivals_find(struct arrivals *a, const uint8_t sha256[static 32], struct arrival *out)
{
	for (size_t i = 1; a && i <= ARRIVALS_MAX; i++) {
		const struct arrival *one = &a->ring[(a->found + i) % ARRIVALS_MAX];
		if (!one->path || memcmp(one->sha256, sha256, sizeof(one->sha256)) != 0)
			continue;
		char *path = out->path;
		*out = *one;
		out->path = path;
		a->found = (size_t)(one - a->ring);
		return snprintf(path, PATH_MAX, "%s", one->path) < PATH_MAX;
	}
	return false;
}

void arrivals_free(struct arrivals *a)
{
	for (size_t i = 0; a && i < ARRIVALS_MAX; i++)
		free(a->ring[i].path);
	free(a);
}

static bool is_right(int fd, const struct stat *st, const struct arrival *one)
{
	const struct stamp now = stamp_of(st, 0);

	return stamp_same_contents(&one->stamp, &now) ||
	       hasher_confirms(fd, st->st_size, one->sha256);
}

int arrivals_open(struct folders *folders, const struct arrival *one, struct stat *st)
{
	int fd = folders_open_below(folders, one->top, one->path);

	if (fd < 0 || (fstat(fd, st) == 0 && (uint64_t)st->st_size < LINE_FILE_MIN &&
			      is_right(fd, st, one)))
		return fd;
	close(fd);
	return -1;
}

bool arrivals_is_deleted_list(int fd)
{
	char path[PATH_MAX];

	return beneath_deleted_path(fd, path) && part_name_parse(path, NULL) == PART_LIST;
}
