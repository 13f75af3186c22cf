/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "sys/replace.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "sys/file_acl.h"

/* Stores errno in r->error, if this is the first step that has failed. */
static void check_step(struct replace *r, bool succeeded)
{
	if (!succeeded && r->error == 0)
		r->error = errno != 0 ? errno : EIO;
}

void replace_open(struct replace *r, mode_t mode)
{
	const int flags = O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC;

	r->fd = openat(r->folder, r->temp, flags, mode);
	if (r->fd < 0 && errno == EEXIST) {
		(void)unlinkat(r->folder, r->temp, 0);
		r->fd = openat(r->folder, r->temp, flags, mode);
	}
	check_step(r, r->fd >= 0);
}

void replace_write(struct replace *r, const void *bytes, size_t len)
{
	errno = ENOSPC;
	if (r->error == 0)
		check_step(r, write(r->fd, bytes, len) == (ssize_t)len);
}

FILE *replace_stream(struct replace *r)
{
	if (r->error == 0) {
		r->file = fdopen(r->fd, "w");
		check_step(r, r->file != NULL);
	}
	return r->file;
}

int replace_finish(struct replace *r)
{
	if (r->fd < 0)
		return r->error;
	if (r->file)
		check_step(r, !ferror(r->file) && fflush(r->file) == 0);
	if (r->error == 0 && r->sync)
		check_step(r, fsync(r->fd) == 0);
	check_step(r, (r->file ? fclose(r->file) : close(r->fd)) == 0);
	if (r->error == 0)
		check_step(r, renameat(r->folder, r->temp, r->folder, r->name) == 0);
	if (r->error != 0)
		(void)unlinkat(r->folder, r->temp, 0);
	return r->error;
}

int replace_copy_access(int fd, const char *path, const struct stat *like)
{
	char list[4096];
	struct stat st;

	if (fstat(fd, &st) != 0)
		return errno;
	/* Call fchown() only if needed: the system call filter of dht.service refuses it even if it
	 * changes nothing. */
	if ((st.st_uid != like->st_uid || st.st_gid != like->st_gid) &&
		fchown(fd, like->st_uid, like->st_gid) != 0)
		return errno;
	if (fchmod(fd, like->st_mode & 07777) != 0)
		return errno;
	ssize_t n = getxattr(path, FILE_ACL_ACCESS, list, sizeof(list));
	if (n < 0)
		return errno == ENODATA || errno == ENOTSUP ? 0 : errno;
	return fsetxattr(fd, FILE_ACL_ACCESS, list, (size_t)n, 0) == 0 ? 0 : errno;
}

void replace_sync_folder(const char *path)
{
	const char *slash = strrchr(path, '/');
	char folder[PATH_MAX];

	snprintf(folder, sizeof(folder), "%.*s", slash ? (int)(slash - path) + 1 : 1,
		slash ? path : ".");
	int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return;
	(void)fsync(fd);
	close(fd);
}

int replace_make_folders(const char *path, mode_t mode)
{
	char part[PATH_MAX];

	if (!*path || snprintf(part, sizeof(part), "%s/", path) >= PATH_MAX)
		return *path ? ENAMETOOLONG : ENOENT;
	for (char *slash = part + 1; (slash = strchr(slash, '/')); *slash++ = '/') {
		*slash = '\0';
		if (access(part, F_OK) != 0 && mkdir(part, mode) != 0 && errno != EEXIST)
			return errno;
	}
	return 0;
}

size_t replace_count_missing(const char *path)
{
	char copy[PATH_MAX], *at = copy;
	size_t count = 0;
	struct stat st;

	if (snprintf(copy, sizeof(copy), "%s", path) >= PATH_MAX)
		return 0;
	for (; strcmp(at, ".") != 0 && lstat(at, &st) != 0 && errno == ENOENT; at = dirname(at))
		count++;
	/* "missing/../other" may name a folder that exists. */
	return strstr(path + (at == copy ? strlen(at) : 0), "/../") ? 0 : count;
}

void replace_unmake_folders(const char *path, size_t count)
{
	char copy[PATH_MAX], *at = copy;

	snprintf(copy, sizeof(copy), "%s", path);
	for (; count > 0; count--, at = dirname(at))
		(void)rmdir(at);
}
