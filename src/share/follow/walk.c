/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/follow/walk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "folder/beneath.h"
#include "sys/fd.h"

struct walker {
	const struct walk *walk;
	dev_t device;
	char path[PATH_MAX]; /* it also limits the depth */
	int error;
	bool may_miss_mounts; /* it stays set for the rest of the walk */
	bool is_local;        /* the top folder's file system, so no cached attribute is stale */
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

/* An automount point is mounted as soon as it is opened. */
#define MOUNT_ATTRIBUTES (STATX_ATTR_MOUNT_ROOT | STATX_ATTR_AUTOMOUNT)

/* This does not ask the file system, so it also works for a mount whose server has gone. */
static bool is_mount_point_at(int folder, const char *name)
{
	const int flags = AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT |
	                  AT_STATX_DONT_SYNC;
	struct statx x;

	return statx(folder, name, flags, 0, &x) == 0 && (x.stx_attributes & MOUNT_ATTRIBUTES);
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
	if (len == 0)
		w->is_local = beneath_kind(fd) != BENEATH_REMOTE;
	/* Somebody may have mounted a volume since the folder was examined. */
	bool is_late_mount = len > 0 && is_mount_point_at(fd, "");
	if (is_late_mount)
		note_error(w, EBUSY);
	for (const struct dirent *d; !is_late_mount && !is_stopped(w) && (d = readdir(dir));) {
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

static struct timespec time_of(struct statx_timestamp t)
{
	return (struct timespec){t.tv_sec, t.tv_nsec};
}

/* A mount point gets only its cached attributes, because its server may never answer. */
static int get_attributes(const struct walker *w, const struct walk_entry *e, struct statx *x)
{
	const int flags = AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT;

	if (statx(e->folder, e->name, flags | AT_STATX_DONT_SYNC, STATX_BASIC_STATS, x) != 0)
		return -1;
	if (w->is_local || (x->stx_attributes & MOUNT_ATTRIBUTES))
		return 0;
	return statx(e->folder, e->name, flags, STATX_BASIC_STATS, x);
}

/* As fstatat(), but it also says whether this is a mount point. Only Linux 5.8 and later say
 * that, and a seccomp filter may refuse statx(). */
static int examine(const struct walker *w, struct walk_entry *e, bool *is_mount_point)
{
	struct statx x;

	if (get_attributes(w, e, &x) != 0) {
		*is_mount_point = is_mount_point_at(e->folder, e->name);
		return *is_mount_point ? 0
		                       : fstatat(e->folder, e->name, &e->st, AT_SYMLINK_NOFOLLOW);
	}
	e->knows_mounts = !w->may_miss_mounts && (x.stx_attributes_mask & STATX_ATTR_MOUNT_ROOT);
	e->st = (struct stat){.st_dev = makedev(x.stx_dev_major, x.stx_dev_minor),
		.st_ino = x.stx_ino,
		.st_mode = x.stx_mode,
		.st_nlink = x.stx_nlink,
		.st_uid = x.stx_uid,
		.st_gid = x.stx_gid,
		.st_size = (off_t)x.stx_size,
		.st_blocks = (blkcnt_t)x.stx_blocks,
		.st_mtim = time_of(x.stx_mtime),
		.st_ctim = time_of(x.stx_ctime)};
	*is_mount_point = x.stx_attributes & MOUNT_ATTRIBUTES;
	return 0;
}

static void visit_entry(struct walker *w, int folder, const char *name)
{
	const struct walk *walk = w->walk;
	struct walk_entry e = {folder, name, .path = w->path};
	bool is_mount_point = false;

	if (examine(w, &e, &is_mount_point) != 0) {
		note_error(w, errno);
		return;
	}
	w->may_miss_mounts = w->may_miss_mounts || (!e.knows_mounts && !is_mount_point);
	if (!*w->path) {
		w->device = e.st.st_dev;
		is_mount_point = is_mount_point && !walk->enters_mounted_top;
	}
	/* On overlayfs, an ordinary file may have another device than its folder. */
	if (is_mount_point || (S_ISDIR(e.st.st_mode) && e.st.st_dev != w->device)) {
		if (walk->meets_mount)
			walk->meets_mount(walk->arg, &e);
		return;
	}
	if (S_ISDIR(e.st.st_mode) && (!walk->enters || walk->enters(walk->arg, &e)))
		visit_contents(w, &e);
	if (walk->visit && !is_stopped(w))
		walk->visit(walk->arg, &e);
}

int walk_folder(const struct walk *w, int above, const char *name)
{
	struct walker walker = {.walk = w};

	visit_entry(&walker, above, name);
	return is_stopped(&walker) ? ECANCELED : walker.error;
}

bool walk_is_other_mount(int folder, int other)
{
	struct statx a, b;

	if (statx(folder, "", AT_EMPTY_PATH, STATX_MNT_ID, &a) != 0 ||
		statx(other, "", AT_EMPTY_PATH, STATX_MNT_ID, &b) != 0)
		return false;
	if (a.stx_mask & b.stx_mask & STATX_MNT_ID)
		return a.stx_mnt_id != b.stx_mnt_id;
	return a.stx_dev_major != b.stx_dev_major || a.stx_dev_minor != b.stx_dev_minor;
}
