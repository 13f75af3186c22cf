/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/follow/walk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "sys/fd.h"

struct walker {
	const struct walk *walk;
	dev_t device;
	char path[PATH_MAX]; /* it also limits the depth */
	int error;
};

static void note_error(struct walker *w, int error)
{
	if (w->error == 0 && error != ENOENT)
		w->error = error;
}

static bool is_stopped(const struct walker *w)
{
	return w->walk->stops && *w->walk->stops;
}

static bool is_skipped(const struct walker *w, const struct dirent *d)
{
	return d->d_type == DT_REG && w->walk->skips && w->walk->skips(w->walk->arg, w->path);
}

static void visit_entry(struct walker *w, int folder, const char *name);

static void visit_contents(struct walker *w, const struct walk_entry *e)
{
	int fd = openat(e->folder, e->name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
	size_t len = strlen(w->path), room = sizeof(w->path) - len;

	if (!dir) {
		note_error(w, errno);
		fd_close(fd);
		return;
	}
	for (const struct dirent *d; !is_stopped(w) && (d = readdir(dir));) {
		if (strcmp(d->d_name, ".") == 0 || strcmp(d->d_name, "..") == 0)
			continue;
		int added = snprintf(w->path + len, room, "%s%s", len ? "/" : "", d->d_name);
		if ((size_t)added >= room)
			note_error(w, ENAMETOOLONG);
		else if (!is_skipped(w, d))
			visit_entry(w, fd, d->d_name);
	}
	w->path[len] = '\0';
	closedir(dir);
}

/* A bind mount may be on the same device. Linux 5.8 and later say so. */
static bool is_mounted(const struct walker *w, const struct walk_entry *e)
{
	struct statx x;

	if (e->st.st_dev != w->device)
		return true;
	return *e->path && statx(e->folder, e->name, AT_SYMLINK_NOFOLLOW, 0, &x) == 0 &&
	       (x.stx_attributes & STATX_ATTR_MOUNT_ROOT);
}

static void visit_entry(struct walker *w, int folder, const char *name)
{
	struct walk_entry e = {folder, name, .path = w->path};

	if (fstatat(folder, name, &e.st, AT_SYMLINK_NOFOLLOW) != 0) {
		note_error(w, errno);
		return;
	}
	if (!*w->path)
		w->device = e.st.st_dev;
	if (S_ISDIR(e.st.st_mode) &&
		(w->walk->enters ? w->walk->enters(w->walk->arg, &e) : !is_mounted(w, &e)))
		visit_contents(w, &e);
	if (!is_stopped(w))
		w->walk->visit(w->walk->arg, &e);
}

int walk_folder(const struct walk *w, int above, const char *name)
{
	struct walker walker = {.walk = w};

	visit_entry(&walker, above, name);
	return is_stopped(&walker) ? ECANCELED : walker.error;
}
