/* SPDX-License-Identifier: BSD-2-Clause */
#include "folder/privacy.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "folder/beneath.h"
#include "sys/clock.h"
#include "sys/fd.h"

#define DIGEST_LEN 64

/* A mount may hide the store's name, but a store has both of these folders. So may an OCI image
 * layout that containerd's code has written, but only that has an index. */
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
		if (!inside || access(other, F_OK) != 0)
			continue;
		strcpy(other + len, "/index.json");
		if (access(other, F_OK) != 0)
			return true;
	}
	return false;
}

static bool is_open(int fd)
{
	struct stat st;

	return fstat(fd, &st) == 0 && privacy_is_open(st.st_mode);
}

/* Opens the folder at the first `len` bytes of the path, if others may reach it. It holds each
 * folder open, so that nobody can swap an open folder for a closed one. */
static int open_folder(int top, const char *path, size_t len)
{
	char name[NAME_MAX + 1];
	int folder = top;
	bool is_public = is_open(top);

	for (size_t at = 0; is_public && at < len; at += strlen(name) + 1) {
		snprintf(name, sizeof(name), "%.*s", (int)strcspn(path + at, "/"), path + at);
		int inner = openat(folder, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
		if (folder != top)
			close(folder);
		is_public = is_open(folder = inner);
	}
	if (!is_public && folder != top)
		fd_close(folder);
	return is_public ? folder : -1;
}

void privacy_memo_fini(struct privacy_memo *m)
{
	if (m->until_ms != 0 && m->folder != m->top)
		fd_close(m->folder);
	m->until_ms = 0;
}

/* The file's mode is read after those of the folders, because a follower closes the files of a
 * release before it opens their folder. */
bool privacy_is_public(
	struct privacy_memo *m, int top, const char *path, int fd, const struct stat *st)
{
	const char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;
	const size_t len = (size_t)(name - path);
	bool may_be_layer = strlen(name) == DIGEST_LEN || strcmp(name, "data") == 0;
	struct stat now;

	if (!privacy_is_open(st->st_mode) || (may_be_layer && privacy_is_layer(fd)))
		return false;
	if (top < 0)
		return true;
	if (clock_ms() >= m->until_ms || m->top != top || strlen(m->path) != len ||
		strncmp(m->path, path, len) != 0) {
		privacy_memo_fini(m);
		m->top = top;
		m->folder = open_folder(top, path, len);
		m->until_ms = clock_ms() + PRIVACY_MEMO_MS;
		snprintf(m->path, sizeof(m->path), "%.*s", (int)len, path);
	}
	return fstatat(m->folder, name, &now, AT_SYMLINK_NOFOLLOW) == 0 &&
	       now.st_dev == st->st_dev && now.st_ino == st->st_ino && privacy_is_open(now.st_mode);
}
