/* SPDX-License-Identifier: BSD-2-Clause */
#include "session/lfs.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define NAMES_TOLD 10

/* A pointer of Git LFS has this line, one with a SHA-256, and one with a size. These are its sizes
 * without the last line end, and with CRLF and a size in terabytes. */
#define LFS_FIRST_LINE "version https://git-lfs.github.com/spec/v1"
#define LFS_SIZE_MIN   125
#define LFS_SIZE_MAX   141

/* It opens only the files of a pointer's size, so that a large tree is not read again. */
static bool is_lfs_pointer(const char *folder, const struct sums_entry *e)
{
	char path[2 * PATH_MAX], start[sizeof(LFS_FIRST_LINE) - 1];

	if (!sums_is_file(e) || e->size < LFS_SIZE_MIN || e->size > LFS_SIZE_MAX)
		return false;
	snprintf(path, sizeof(path), "%s/%s", folder, e->name);
	int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0)
		return false;
	bool is_pointer = read(fd, start, sizeof(start)) == sizeof(start) &&
	                  memcmp(start, LFS_FIRST_LINE, sizeof(start)) == 0;
	close(fd);
	return is_pointer;
}

size_t lfs_warn_of_pointers(const struct console *c, const char *folder, const struct sums *sums)
{
	size_t count = 0;

	for (const struct sums_entry *e = sums->entries; e < sums->entries + sums->count; e++)
		if (is_lfs_pointer(folder, e) && count++ < NAMES_TOLD)
			console_warn(c, "%s/%s is a Git LFS pointer", folder, e->name);
	if (count > 0)
		console_warn(c,
			"the folder has %zu Git LFS pointer%s in place of the real file%s: run "
			"'git lfs pull' in the checkout, and repeat this command",
			count, count > 1 ? "s" : "", count > 1 ? "s" : "");
	return count;
}
