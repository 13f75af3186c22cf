/* SPDX-License-Identifier: BSD-2-Clause */
#include "folder/privacy.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "folder/beneath.h"
#include "sys/fd.h"

#define DIGEST_LEN 64

/* A mount may hide the store's name, but only a store has both of these folders. */
bool privacy_is_layer(int fd)
{
	static const char *const parts[] = {"/blobs/sha256/", "/ingest/"};
	char path[PATH_MAX], other[PATH_MAX + 16];

	if (!beneath_path_of(fd, path) || strstr(path, "/io.containerd.content.v1.content/"))
		return true;
	for (size_t i = 0; i < 2; i++) {
		const char *inside = strstr(path, parts[i]);
		int len = inside ? (int)(inside - path) : 0;
		snprintf(other, sizeof(other), "%.*s%s", len, path, parts[!i]);
		if (inside && access(other, F_OK) == 0)
			return true;
	}
	return false;
}

static bool is_open(int fd)
{
	struct stat st;

	return fstat(fd, &st) == 0 && privacy_is_open(st.st_mode);
}

/* It goes from the top down, because a follower closes the files of a release before it opens their
 * folder. It holds each folder open, so that nobody can swap an open folder for a closed one. */
static bool is_reachable(int top, const char *path, const struct stat *file)
{
	char name[NAME_MAX + 1];
	int folder = top;
	bool is_public = is_open(top);
	struct stat st;

	for (const char *slash; is_public && (slash = strchr(path, '/')); path = slash + 1) {
		snprintf(name, sizeof(name), "%.*s", (int)(slash - path), path);
		int inner = openat(folder, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
		if (folder != top)
			close(folder);
		is_public = is_open(folder = inner);
	}
	is_public = is_public && fstatat(folder, path, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
	            st.st_dev == file->st_dev && st.st_ino == file->st_ino &&
	            privacy_is_open(st.st_mode);
	if (folder != top)
		fd_close(folder);
	return is_public;
}

bool privacy_is_public(int top, const char *path, int fd, const struct stat *st)
{
	const char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;
	bool may_be_layer = strlen(name) == DIGEST_LEN || strcmp(name, "data") == 0;

	return privacy_is_open(st->st_mode) && (top < 0 || is_reachable(top, path, st)) &&
	       !(may_be_layer && privacy_is_layer(fd));
}
