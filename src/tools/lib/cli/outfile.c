/* SPDX-License-Identifier: BSD-2-Clause */
#include "cli/outfile.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "sys/replace.h"

#define SUFFIX    ".new-XXXXXX"
#define LINKS_MAX 40

/* If path is a symbolic link, replaces it by its target and returns 1. Returns 0 if it is no link,
 * or -1 with errno set. */
static int follow(char path[static PATH_MAX])
{
	char target[PATH_MAX];
	ssize_t n = readlink(path, target, sizeof(target));
	const char *slash = strrchr(path, '/');

	if (n < 0)
		return errno == EINVAL || errno == ENOENT ? 0 : -1;
	size_t folder = slash && target[0] != '/' ? (size_t)(slash - path) + 1 : 0;
	errno = ENAMETOOLONG;
	if (folder + (size_t)n >= PATH_MAX)
		return -1;
	memcpy(path + folder, target, (size_t)n);
	path[folder + (size_t)n] = '\0';
	return 1;
}

/* Resolves o->name into o->path, even if the file does not exist yet. Returns 0, or -1 with errno
 * set. */
static int find_path(struct outfile *o)
{
	struct stat st;

	/* stat() first: the kernel may refuse to follow another user's link in /tmp, while
	 * realpath() would follow it. */
	if (stat(o->name, &st) != 0 && errno != ENOENT)
		return -1;
	if (realpath(o->name, o->path))
		return 0;
	if (errno != ENOENT)
		return -1;
	errno = ENAMETOOLONG;
	if (snprintf(o->path, sizeof(o->path), "%s", o->name) >= (int)sizeof(o->path))
		return -1;
	for (int i = 0; i < LINKS_MAX; i++) {
		int followed = follow(o->path);
		if (followed <= 0)
			return followed;
	}
	errno = ELOOP;
	return -1;
}

/* This and open_it() return a file descriptor, or -1 with errno set. */
static int open_beside(struct outfile *o)
{
	errno = ENAMETOOLONG;
	if (snprintf(o->temp, sizeof(o->temp), "%s" SUFFIX, o->path) >= (int)sizeof(o->temp))
		return -1;
	return mkostemp(o->temp, O_CLOEXEC);
}

static int open_it(struct outfile *o)
{
	struct stat st;

	if (find_path(o) != 0)
		return -1;
	if (stat(o->path, &st) == 0 && !S_ISREG(st.st_mode)) {
		o->temp[0] = '\0';
		return open(o->path, O_WRONLY | O_CLOEXEC);
	}
	return open_beside(o);
}

int outfile_open(struct outfile *o, const char *name, struct fault *f)
{
	o->name = name;
	/* Ignore SIGXFSZ, so that a file size limit is a write error. The signal would kill the
	 * program and leave a partial file. */
	signal(SIGXFSZ, SIG_IGN);
	int fd = open_it(o);
	if (fd < 0)
		return fault_file(f, errno, "write", o->name);
	o->file = fdopen(fd, "w");
	if (o->file)
		return 0;
	fault_file(f, errno, "write", o->name);
	close(fd);
	if (o->temp[0])
		unlink(o->temp);
	return f->status;
}

int outfile_dress(struct outfile *o, struct fault *f)
{
	struct stat st;

	if (!o->temp[0])
		return 0;
	if (stat(o->path, &st) != 0)
		return errno == ENOENT ? 0 : fault_file(f, errno, "write", o->name);
	errno = replace_copy_access(fileno(o->file), o->path, &st);
	return errno == 0 ? 0 : fault_file(f, errno, "write", o->name);
}

void outfile_drop(struct outfile *o)
{
	if (o->file)
		fclose(o->file);
	o->file = NULL;
	if (o->temp[0])
		unlink(o->temp);
}

/* Closes a terminal, pipe or device that was written directly. Returns 0 or an errno. */
static int close_direct(FILE *file)
{
	if ((ferror(file) | fclose(file)) == 0)
		return 0;
	return errno != 0 ? errno : EIO;
}

int outfile_finish(struct outfile *o, struct fault *f)
{
	struct replace r = {
		.folder = AT_FDCWD,
		.name = o->path,
		.temp = o->temp,
		.sync = true,
		.fd = fileno(o->file),
		.file = o->file,
	};

	errno = o->temp[0] ? replace_finish(&r) : close_direct(o->file);
	o->file = NULL;
	if (errno != 0)
		return fault_file(f, errno, "write", o->name);
	if (o->temp[0])
		replace_sync_folder(o->path);
	return 0;
}
