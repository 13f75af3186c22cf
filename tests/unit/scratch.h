/* SPDX-License-Identifier: BSD-2-Clause */
/* scratch: a folder with files for one test program. */
#ifndef DHT_TESTS_SCRATCH_H
#define DHT_TESTS_SCRATCH_H

#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char scratch[] = "/tmp/dht-test-XXXXXX";

static inline int scratch_make(void **)
{
	return mkdtemp(scratch) ? 0 : -1;
}

static inline int scratch_unlink(const char *path, const struct stat *, int, struct FTW *)
{
	return remove(path);
}

static inline int scratch_remove(void **)
{
	return nftw(scratch, scratch_unlink, 16, FTW_DEPTH | FTW_PHYS);
}

/* The path of a name in the folder. It is valid until the fourth call after this one. */
static inline const char *scratch_path(const char *name)
{
	static char paths[4][PATH_MAX];
	static unsigned next;
	char *path = paths[next++ % 4];

	snprintf(path, PATH_MAX, "%s/%s", scratch, name);
	return path;
}

/* Writes a file; returns its path. */
static inline const char *scratch_write(const char *name, const char *content, mode_t mode)
{
	const char *path = scratch_path(name);
	FILE *file = fopen(path, "w");

	if (!file && chmod(path, 0600) == 0) /* only root writes to a read-only file */
		file = fopen(path, "w");
	assert_non_null(file);
	assert_int_equal(fwrite(content, 1, strlen(content), file), strlen(content));
	fclose(file);
	assert_int_equal(chmod(path, mode), 0);
	return path;
}

#endif
