/* SPDX-License-Identifier: BSD-2-Clause */
/* Names in the folder that `dht fetch --list` writes into. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "folder/beneath.h"
#include "share/fetch/dest.h"

int dest_folder_open(struct dest_folder *d, const char *path, bool creates)
{
	char above[PATH_MAX];

	*d = (struct dest_folder){.path = path, .top = -1, .inner = -1};
	if (snprintf(above, sizeof(above), "%s/", path) >= (int)sizeof(above))
		return ENAMETOOLONG;
	/* With SIGXFSZ ignored, exceeding the file size limit is a write error, like a full
	 * disk. */
	signal(SIGXFSZ, SIG_IGN);
	for (char *slash = above; creates && (slash = strchr(slash + 1, '/')); *slash = '/') {
		*slash = '\0';
		if (access(above, F_OK) != 0 && mkdir(above, 0777) != 0 && errno != EEXIST)
			return errno;
	}
	d->top = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return d->top < 0 ? errno : 0;
}

static void close_inner(struct dest_folder *d)
{
	if (d->inner >= 0)
		close(d->inner);
	d->inner = -1;
}

void dest_folder_close(struct dest_folder *d)
{
	close_inner(d);
	if (d->top >= 0)
		close(d->top);
	d->top = -1;
}

/* Other errors count as success, because some network file systems cannot lock a folder. */
bool dest_folder_lock(const struct dest_folder *d, bool waits)
{
	while (flock(d->top, waits ? LOCK_EX : LOCK_EX | LOCK_NB) != 0)
		if (errno != EINTR)
			return errno != EWOULDBLOCK;
	return true;
}

/* Opens a folder below `top`, creating missing ones as mkdir -p does. Returns a descriptor, or -1
 * with errno. */
static int make_folders(int top, const char *path)
{
	int fd = beneath_open_folder(top, path), at = top;
	char name[NAME_MAX + 1];
	struct stat st;

	if (fd >= 0)
		return fd;
	for (size_t len; *path && at >= 0; path += len + (path[len] == '/'), at = fd) {
		len = strcspn(path, "/");
		snprintf(name, sizeof(name), "%.*s", (int)len, path);
		bool is_there = fstatat(at, name, &st, AT_SYMLINK_NOFOLLOW) == 0;
		fd = is_there || mkdirat(at, name, 0777) == 0 || errno == EEXIST
		             ? beneath_open_folder(at, name)
		             : -1;
		int error = is_there && S_ISLNK(st.st_mode) ? ELOOP : errno;
		if (at != top)
			close(at);
		errno = error;
	}
	return fd;
}

int dest_folder_parent(struct dest_folder *d, const char *path, bool creates, const char **name)
{
	const char *slash = strrchr(path, '/');
	size_t len = slash ? (size_t)(slash - path) : 0;

	*name = slash ? slash + 1 : path;
	errno = ENOENT;
	if (!slash || d->top < 0)
		return d->top;
	if (d->inner < 0 || strncmp(d->inner_name, path, len) != 0 || d->inner_name[len]) {
		close_inner(d);
		snprintf(d->inner_name, sizeof(d->inner_name), "%.*s", (int)len, path);
		d->inner = creates ? make_folders(d->top, d->inner_name)
		                   : beneath_open_folder(d->top, d->inner_name);
	}
	return d->inner;
}

int dest_folder_create(struct dest_folder *d, const char *path, const struct dest_access *a)
{
	const int flags = O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC;
	const char *name;
	int folder = dest_folder_parent(d, path, true, &name);

	if (folder < 0)
		return -1;
	int fd = openat(folder, name, flags, dest_access_first(a));
	if (fd < 0 && errno == EEXIST && unlinkat(folder, name, 0) == 0)
		fd = openat(folder, name, flags, dest_access_first(a));
	return fd;
}

int dest_folder_rename(struct dest_folder *d, const char *from, const char *to)
{
	const char *old_name, *new_name;
	int source = dest_folder_parent(d, from, false, &old_name);

	if (source < 0 || (source = fcntl(source, F_DUPFD_CLOEXEC, 0)) < 0)
		return errno;
	int folder = dest_folder_parent(d, to, true, &new_name);
	int error = folder >= 0 && renameat(source, old_name, folder, new_name) == 0 ? 0 : errno;
	close(source);
	return error;
}

int dest_folder_remove(struct dest_folder *d, const char *path)
{
	const char *name;
	int folder = dest_folder_parent(d, path, false, &name);

	if (folder < 0)
		return errno;
	if (unlinkat(folder, name, 0) == 0)
		return 0;
	if (errno != EISDIR || unlinkat(folder, name, AT_REMOVEDIR) != 0)
		return errno;
	close_inner(d); /* it may be the folder that is gone */
	return 0;
}
