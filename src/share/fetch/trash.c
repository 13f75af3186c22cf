/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch/trash.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "folder/beneath.h"
#include "folder/hidden.h"
#include "sys/fd.h"

static DIR *open_listing(int parent, const char *name)
{
	int fd = beneath_open_folder(parent, name);
	DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;

	if (!dir)
		fd_close(fd);
	return dir;
}

/* Returns NULL at the end, with errno 0, or after an error. */
static const char *next_name(DIR *dir)
{
	errno = 0;
	for (const struct dirent *e; (e = readdir(dir));)
		if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0)
			return e->d_name;
	return NULL;
}

static bool has_only_deleted_files(int parent, const char *name)
{
	DIR *dir = open_listing(parent, name);
	const char *file;

	if (!dir)
		return false;
	while ((file = next_name(dir)) && hidden_is_deleted(file))
		continue;
	bool has_read_all = !file && errno == 0;
	closedir(dir);
	return has_read_all;
}

/* The folder may come from a private one, so a trash that a third user has made is not used. */
static bool may_receive(int trash, int parent, const char *name)
{
	struct stat st, folder;

	if (fstat(trash, &st) != 0 || fstatat(parent, name, &folder, AT_SYMLINK_NOFOLLOW) != 0)
		return false;
	return st.st_uid == geteuid() || st.st_uid == folder.st_uid;
}

int trash_remove_folder(int top, int parent, const char *name)
{
	int error = unlinkat(parent, name, AT_REMOVEDIR) == 0 ? 0 : errno;
	char new_name[16];

	if (error != ENOTEMPTY || !has_only_deleted_files(parent, name))
		return error;
	(void)mkdirat(top, HIDDEN_TRASH, 0700);
	int trash = beneath_open_folder(top, HIDDEN_TRASH);
	if (trash < 0)
		return error;
	snprintf(new_name, sizeof(new_name), "%08" PRIx32, randombytes_random());
	if (may_receive(trash, parent, name) && renameat(parent, name, trash, new_name) == 0)
		error = 0;
	close(trash);
	return error;
}

/* A machine that crashes leaves the names of its deleted files for good. */
static void remove_unless_used(int trash, const char *name)
{
	DIR *dir = open_listing(trash, name);

	if (!dir)
		return;
	for (const char *file; (file = next_name(dir));)
		if (hidden_is_deleted(file))
			unlinkat(dirfd(dir), file, 0);
	closedir(dir);
	unlinkat(trash, name, AT_REMOVEDIR);
}

void trash_empty(int top)
{
	DIR *dir = open_listing(top, HIDDEN_TRASH);

	if (!dir)
		return;
	for (const char *name; (name = next_name(dir));)
		remove_unless_used(dirfd(dir), name);
	closedir(dir);
	unlinkat(top, HIDDEN_TRASH, AT_REMOVEDIR);
}
