/* SPDX-License-Identifier: BSD-2-Clause */
#include "tools/dhtctl/outfile.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/exitcode.h"

#define SUFFIX    ".new-XXXXXX"
#define LINKS_MAX 40

static int set_file_fault(const struct outfile *o, const char *what, struct fault *f)
{
	return fault_set(f, fault_file_status(errno), "file", NULL, "cannot %s %s: %s", what,
		o->name, strerror(errno));
}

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

/* Finds the path that name leads to, even if there is no file yet. 0, or -1 with errno. */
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
		return set_file_fault(o, "write", f);
	o->file = fdopen(fd, "w");
	if (o->file)
		return 0;
	set_file_fault(o, "write", f);
	close(fd);
	if (o->temp[0])
		unlink(o->temp);
	return f->status;
}

/* Copies the access list (acl(5)), if the old file has one. */
static int copy_acl(int fd, const char *path)
{
	static const char name[] = "system.posix_acl_access";
	char list[4096];
	ssize_t n = getxattr(path, name, list, sizeof(list));

	if (n < 0)
		return errno == ENODATA || errno == ENOTSUP ? 0 : -1;
	return fsetxattr(fd, name, list, (size_t)n, 0);
}

int outfile_dress(struct outfile *o, struct fault *f)
{
	int fd = fileno(o->file);
	struct stat st;

	if (!o->temp[0])
		return 0;
	if (stat(o->path, &st) != 0)
		return errno == ENOENT ? 0 : set_file_fault(o, "write", f);
	if (fchown(fd, st.st_uid, st.st_gid) != 0 || fchmod(fd, st.st_mode & 07777) != 0 ||
		copy_acl(fd, o->path) != 0)
		return set_file_fault(o, "write", f);
	return 0;
}

void outfile_drop(struct outfile *o)
{
	if (o->file)
		fclose(o->file);
	o->file = NULL;
	if (o->temp[0])
		unlink(o->temp);
}

/* Makes the new name outlive a power cut. Not every file system lets a folder be synced. */
static void sync_folder(const struct outfile *o)
{
	char folder[PATH_MAX];
	const char *slash = strrchr(o->path, '/');

	snprintf(folder, sizeof(folder), "%.*s", slash ? (int)(slash - o->path) + 1 : 1,
		slash ? o->path : ".");
	int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return;
	fsync(fd);
	close(fd);
}

/* Flushes, fsyncs and closes the file. Returns false with errno set. */
static bool close_whole(struct outfile *o)
{
	bool good = !ferror(o->file) && fflush(o->file) == 0 &&
	            (!o->temp[0] || fsync(fileno(o->file)) == 0);
	int error = errno;

	if (fclose(o->file) != 0 && good) {
		good = false;
		error = errno;
	}
	o->file = NULL;
	errno = error;
	return good;
}

int outfile_finish(struct outfile *o, struct fault *f)
{
	if (!close_whole(o) || (o->temp[0] && rename(o->temp, o->path) != 0)) {
		set_file_fault(o, "write", f);
		outfile_drop(o);
		return f->status;
	}
	if (o->temp[0])
		sync_folder(o);
	return 0;
}
