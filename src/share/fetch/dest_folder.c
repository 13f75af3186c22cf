/* SPDX-License-Identifier: BSD-2-Clause */
/* Names in the folder that `dht fetch --list` writes into. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "folder/beneath.h"
#include "folder/hidden.h"
#include "share/fetch/dest.h"
#include "share/fetch/trash.h"
#include "sys/fd.h"
#include "sys/replace.h"

#define LOCK_TRIES 8 /* while others make and remove the lock file */

int dest_folder_open(struct dest_folder *d, const char *path, bool creates)
{
	*d = DEST_FOLDER_CLOSED;
	d->path = path;
	d->is_new = access(path, F_OK) != 0;
	/* With SIGXFSZ ignored, exceeding the file size limit is a write error, like a full
	 * disk. */
	signal(SIGXFSZ, SIG_IGN);
	int error = creates ? replace_make_folders(path, 0777) : 0;
	if (error != 0)
		return error;
	d->top = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return d->top < 0 ? errno : 0;
}

void dest_folder_forget(struct dest_folder *d)
{
	for (size_t i = 0; i < 2; i++)
		fd_clear(&d->inner[i].fd);
}

void dest_folder_close(struct dest_folder *d)
{
	dest_folder_forget(d);
	if (d->lock >= 0)
		trash_empty(d->top);
	if (d->lock >= 0 && dest_has_name(d->top, HIDDEN_LOCK, d->lock))
		unlinkat(d->top, HIDDEN_LOCK, 0);
	fd_close(d->lock);
	fd_close(d->top);
	d->top = d->lock = -1;
}

/* ---- The lock ---- */

/* Any user who can open a file can lock it. So only the writers of the folder may. */
static void open_to_writers(int folder, int fd)
{
	struct dest_access a = {};

	if (!dest_access_like(&a, folder, "."))
		return;
	a.mode = 0600 | (a.mode & 0022) | (a.mode & 0022) << 1;
	for (struct posix_acl_xattr_entry *e = a.acl.entries; e->e_tag != 0; e++) {
		e->e_perm = htole16(le16toh(e->e_perm) & ACL_WRITE ? ACL_READ | ACL_WRITE : 0);
		if (le16toh(e->e_tag) == ACL_OTHER)
			break;
	}
	dest_access_apply(&a, fd);
}

/* Opens the lock file that is there. ESTALE: it is gone. */
static int open_lock(const struct dest_folder *d, bool takes)
{
	struct stat st;
	bool is_odd = fstatat(d->top, HIDDEN_LOCK, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
	              !S_ISREG(st.st_mode);

	if (is_odd && takes && unlinkat(d->top, HIDDEN_LOCK, 0) != 0)
		return -1;
	int fd = is_odd ? -1
	                : openat(d->top, HIDDEN_LOCK, O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0 && (is_odd || errno == ENOENT))
		errno = ESTALE;
	return fd;
}

/* Only a fetch that has locked the file removes it. One that is left from a crash is replaced, so
 * that nothing is written to a file of others. ESTALE: try again. */
static int try_lock(struct dest_folder *d, bool takes, char holder[static DEST_HOLDER_MAX])
{
	char host[HOST_NAME_MAX + 1] = "";
	int fd = takes ? openat(d->top, HIDDEN_LOCK, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600)
	               : -1;
	bool is_new = fd >= 0;

	/* Without the file nobody has the lock. A full disk must not fail a fetch that has nothing
	 * to write, or that makes room. */
	if (takes && !is_new && errno != EEXIST)
		return errno == ENOSPC || errno == EDQUOT ? 0 : errno;
	if (is_new)
		open_to_writers(d->top, fd);
	else if ((fd = open_lock(d, takes)) < 0)
		return !takes ? 0 : errno == EACCES ? EWOULDBLOCK : errno;
	/* Other errors count as success, because some file systems have no locks. */
	bool is_held = flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
	ssize_t len = is_held ? pread(fd, holder, DEST_HOLDER_MAX - 1, 0) : 0;
	if (len > 0)
		holder[len] = '\0';
	if (is_held || !takes || !dest_has_name(d->top, HIDDEN_LOCK, fd) ||
		(!is_new && unlinkat(d->top, HIDDEN_LOCK, 0) == 0)) {
		close(fd);
		return is_held && !is_new ? EWOULDBLOCK : takes ? ESTALE : 0;
	}
	d->lock = fd;
	if (is_new && gethostname(host, sizeof(host) - 1) == 0 &&
		dprintf(fd, "process %d of user %u on %s", (int)getpid(), geteuid(), host) > 0 &&
		beneath_kind(fd) == BENEATH_REMOTE)
		(void)fdatasync(fd); /* for other machines to read */
	return 0;
}

/* A fetch that fails removes the empty folder that it has made, even if another one waits there.
 * ESTALE: try again. */
static int make_anew(struct dest_folder *d)
{
	struct stat st;
	bool is_removed = fstat(d->top, &st) == 0 ? st.st_nlink == 0 : errno == ESTALE;

	if (!is_removed)
		return ENOENT;
	dest_folder_close(d);
	int error = dest_folder_open(d, d->path, true);
	if (error != 0)
		return error;
	/* A working folder that was deleted cannot be made anew. */
	return fstat(d->top, &st) == 0 && st.st_nlink > 0 ? ESTALE : ENOENT;
}

int dest_folder_lock(struct dest_folder *d, bool takes, char holder[static DEST_HOLDER_MAX])
{
	int error = ESTALE;

	snprintf(holder, DEST_HOLDER_MAX, "it has made " HIDDEN_LOCK);
	takes = takes && (faccessat(d->top, ".", W_OK, 0) == 0 || errno == ESTALE);
	for (int i = 0; i < LOCK_TRIES && error == ESTALE; i++) {
		error = try_lock(d, takes, holder);
		if (error == ENOENT || (error == ESTALE && beneath_is_stale(d->top)))
			error = make_anew(d);
	}
	return error == ESTALE ? EWOULDBLOCK : error;
}

/* ---- Subfolders ---- */

static bool is_empty(int folder)
{
	int fd = beneath_open_folder(folder, "."), count = 0;
	DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;

	while (dir && count <= 2 && readdir(dir))
		count++;
	if (fd >= 0)
		(void)(dir ? closedir(dir) : close(fd));
	return dir && count <= 2;
}

/* Gives a new stage the rights of its folder, so that all who may update that can finish what this
 * fetch leaves. One that is not empty is another folder, which somebody has put in its place. */
static void share_stage(int folder, int stage)
{
	struct dest_access a = {};

	if (!dest_access_like(&a, folder, ".") || !is_empty(stage))
		return;
	/* A chmod by a user outside the group would clear set-group-ID. */
	if (geteuid() != 0 && (a.mode & S_ISGID) && a.gid != getegid() && !group_member(a.gid))
		return;
	a.uid = geteuid() == 0 ? a.uid : geteuid();
	a.mode |= 0711;
	dest_access_apply(&a, stage);
}

/* In a sticky folder such as /tmp, another user must not get to replace our files. */
static bool is_foreign_stage(int folder, const struct stat *stage)
{
	struct stat st;

	return stage->st_uid != geteuid() && fstat(folder, &st) == 0 && (st.st_mode & S_ISVTX) &&
	       stage->st_uid != st.st_uid;
}

static int open_one(int at, const char *name, bool creates)
{
	mode_t mode = strcmp(name, HIDDEN_STAGE_OWNER) == 0   ? 0700
	              : strcmp(name, HIDDEN_STAGE_GROUP) == 0 ? 0750
	                                                      : 0777;
	bool is_stage = hidden_is_stage(name);
	struct stat st;
	bool is_there = fstatat(at, name, &st, AT_SYMLINK_NOFOLLOW) == 0;

	if (is_there && is_stage && creates && !S_ISDIR(st.st_mode))
		is_there = unlinkat(at, name, 0) != 0;
	bool is_new = !is_there && creates && mkdirat(at, name, mode) == 0;
	if (!is_there && !is_new && errno != EEXIST)
		return -1;
	int fd = beneath_open_folder(at, name);
	if (fd < 0 && is_there && S_ISLNK(st.st_mode))
		errno = ELOOP;
	if (fd >= 0 && is_stage && (fstat(fd, &st) != 0 || is_foreign_stage(at, &st))) {
		close(fd);
		errno = EPERM;
		return -1;
	}
	if (fd >= 0 && is_new && strcmp(name, HIDDEN_STAGE) == 0)
		share_stage(at, fd);
	return fd;
}

/* Opens a folder below `top`; if `creates` is set, as mkdir -p does. Returns a descriptor, or -1
 * with errno. */
static int open_below(int top, char *path, bool creates)
{
	bool is_stage = hidden_is_stage(path);
	int fd = is_stage ? -1 : beneath_open_folder(top, path);
	char *slash = strrchr(path, '/');

	if (fd >= 0 || (!creates && !is_stage))
		return fd;
	if (!slash)
		return open_one(top, path, creates);
	*slash = '\0';
	int parent = open_below(top, path, creates);
	*slash = '/';
	fd = parent < 0 ? -1 : open_one(parent, slash + 1, creates);
	fd_close(parent);
	return fd;
}

int dest_folder_parent(struct dest_folder *d, const char *path, bool creates, const char **name)
{
	*name = dest_last_name(path);
	errno = ENOENT;
	if (*name == path || d->top < 0)
		return d->top;
	size_t len = (size_t)(*name - path) - 1;
	struct dest_inner *in = &d->inner[hidden_is_own(path) && !hidden_is_own(*name)];
	if (in->fd < 0 || strncmp(in->name, path, len) != 0 || in->name[len]) {
		fd_close(in->fd);
		snprintf(in->name, sizeof(in->name), "%.*s", (int)len, path);
		in->fd = d->avoids_mounts ? beneath_open_folder_in_mount(d->top, in->name)
		                          : open_below(d->top, in->name, creates);
	}
	return in->fd;
}

/* ---- Files ---- */

int dest_folder_create(struct dest_folder *d, const char *path, const struct dest_access *a)
{
	const int flags = O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC;
	const char *name;
	int folder = dest_folder_parent(d, path, true, &name);

	if (folder < 0)
		return -1;
	int fd = openat(folder, name, flags, dest_access_first(a));
	if (fd < 0 && (errno == ENOENT || errno == ESTALE)) { /* the cached folder was removed */
		dest_folder_forget(d);
		if ((folder = dest_folder_parent(d, path, true, &name)) >= 0)
			fd = openat(folder, name, flags, dest_access_first(a));
	}
	if (fd < 0 && errno == EEXIST && unlinkat(folder, name, 0) == 0)
		fd = openat(folder, name, flags, dest_access_first(a));
	return fd;
}

static int give_name(struct dest_folder *d, const char *from, const char *to, bool keeps_old)
{
	const char *old_name, *new_name;
	int source = dest_folder_parent(d, from, false, &old_name);

	if (source < 0 || (source = fcntl(source, F_DUPFD_CLOEXEC, 0)) < 0)
		return errno;
	int folder = dest_folder_parent(d, to, true, &new_name);
	int error = folder >= 0 && (keeps_old ? linkat(source, old_name, folder, new_name, 0)
					      : renameat(source, old_name, folder, new_name)) == 0
	                    ? 0
	                    : errno;
	close(source);
	return error;
}

int dest_folder_rename(struct dest_folder *d, const char *from, const char *to)
{
	return give_name(d, from, to, false);
}

int dest_folder_link(struct dest_folder *d, const char *from, const char *to)
{
	return give_name(d, from, to, true);
}

/* A stage at the top is in nobody's way, so it stays for the next fetch if a file in it is open. */
static int remove_folder(const struct dest_folder *d, int parent, const char *name)
{
	if (parent == d->top && hidden_is_stage(name))
		return unlinkat(parent, name, AT_REMOVEDIR) == 0 ? 0 : errno;
	return trash_remove_folder(d->top, parent, name);
}

int dest_folder_remove(struct dest_folder *d, const char *path)
{
	const char *name;
	int folder = dest_folder_parent(d, path, false, &name);

	if (folder < 0)
		return errno;
	if (unlinkat(folder, name, 0) == 0)
		return 0;
	if (errno != EISDIR)
		return errno;
	int error = remove_folder(d, folder, name);
	if (error == 0)
		dest_folder_forget(d);
	return error;
}

/* ---- Walking ---- */

struct walk {
	dest_visitor *enter, *leave;
	void *arg;
	char path[PATH_MAX];
};

static bool walk_below(const struct dest_folder *d, struct walk *w, size_t len)
{
	int fd = beneath_open_folder(d->top, len > 0 ? w->path : ".");
	DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
	bool is_whole = dir != NULL;
	struct stat st;

	if (!dir && fd >= 0)
		close(fd);
	for (const struct dirent *e; dir && (e = readdir(dir));) {
		unsigned char type = e->d_type;
		if (strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0 ||
			hidden_is_deleted(e->d_name))
			continue;
		size_t end = len + (size_t)snprintf(w->path + len, sizeof(w->path) - len, "%s%s",
					   len > 0 ? "/" : "", e->d_name);
		if (type == DT_UNKNOWN && fstatat(fd, e->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0)
			type = (unsigned char)IFTODT(st.st_mode);
		if (end >= sizeof(w->path)) {
			is_whole = false;
		} else if (w->enter(w->arg, w->path, type) && type == DT_DIR) {
			is_whole = walk_below(d, w, end) && is_whole;
			if (w->leave)
				w->leave(w->arg, w->path, type);
		}
	}
	if (dir)
		closedir(dir);
	w->path[len] = '\0';
	return is_whole;
}

bool dest_folder_walk(const struct dest_folder *d, const char *folder, dest_visitor *enter,
	dest_visitor *leave, void *arg)
{
	struct walk w = {enter, leave, arg, ""};

	snprintf(w.path, sizeof(w.path), "%s", folder);
	return walk_below(d, &w, strlen(w.path));
}
