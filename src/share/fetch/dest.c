/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch/dest.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exitcode.h"

#define NAMES    100 /* most names to try for the partial file */
#define SUFFIX   ".part"
#define COPY_MAX ((size_t)1 << 30)

static int write_fault(const struct dest *p, int error, struct fault *f)
{
	return fault_set(f, fault_file_status(error), "file", NULL, "cannot write %s: %s", p->name,
		strerror(error));
}

bool dest_is_folder(const char *name)
{
	struct stat st;
	size_t len = strlen(name);

	return (stat(name, &st) == 0 && S_ISDIR(st.st_mode)) || (len > 0 && name[len - 1] == '/');
}

int dest_find(struct dest *p, const char *to, const char *hash, struct fault *f)
{
	bool inside = to && dest_is_folder(to);
	const char *gap = inside && to[strlen(to) - 1] != '/' ? "/" : "";
	struct stat st;
	int n, folder;

	p->fd = -1;
	p->is_busy = p->is_apart = false;
	n = snprintf(
		p->name, sizeof(p->name), "%s%s%s", to ? to : "", gap, !to || inside ? hash : "");
	if (n >= (int)sizeof(p->name))
		return write_fault(p, ENAMETOOLONG, f);
	if (!realpath(p->name, p->path))
		strcpy(p->path, p->name);
	const char *slash = strrchr(p->path, '/');
	folder = slash ? (int)(slash - p->path) + 1 : 0;
	n = snprintf(p->part, sizeof(p->part), "%.*s%s" SUFFIX, folder, p->path, hash);
	if (n >= (int)sizeof(p->part))
		return write_fault(p, ENAMETOOLONG, f);
	if (lstat(p->path, &st) != 0)
		return errno == ENOENT ? 0 : write_fault(p, errno, f);
	if (S_ISLNK(st.st_mode))
		return fault_set(f, EXIT_FAILED, "file", NULL,
			"%s is a symbolic link to a file that does not exist", p->name);
	if (S_ISDIR(st.st_mode))
		return write_fault(p, EISDIR, f);
	if (!S_ISREG(st.st_mode))
		return fault_set(f, EXIT_FAILED, "file", NULL,
			"%s is not a regular file, so it is not replaced", p->name);
	return 0;
}

/* Opens the partial file, unless it belongs to another user, who could change it after it is
 * verified. A file that this call creates counts as ours, whatever owner the mount gives it (NFS,
 * SMB, FAT). Returns 0 or an errno; EEXIST: try another name. */
static int open_own(struct dest *p)
{
	const int flags = O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;
	struct stat st;

	p->fd = open(p->part, flags | O_CREAT | O_EXCL, p->is_apart ? 0600 : 0666);
	if (p->fd >= 0 || errno != EEXIST)
		return p->fd >= 0 ? 0 : errno;
	p->fd = open(p->part, flags);
	if (p->fd >= 0 && fstat(p->fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_uid == geteuid())
		return 0;
	if (p->fd >= 0)
		close(p->fd);
	p->fd = -1;
	return EEXIST;
}

/* Tries HASH.part, HASH.1.part and so on. Returns 0 or an errno. */
static int open_any(struct dest *p)
{
	size_t stem = strlen(p->part) - strlen(SUFFIX), room = sizeof(p->part) - stem;
	int error = open_own(p);

	for (int i = 1; i < NAMES && error == EEXIST; i++)
		error = snprintf(p->part + stem, room, ".%d" SUFFIX, i) < (int)room ? open_own(p)
		                                                                    : ENAMETOOLONG;
	return error;
}

static int open_apart(struct dest *p)
{
	const char *folder = getenv("TMPDIR"), *slash = strrchr(p->part, '/');
	char part[PATH_MAX];

	if (snprintf(part, sizeof(part), "%s/%s", folder && *folder ? folder : "/var/tmp",
		    slash ? slash + 1 : p->part) >= (int)sizeof(part))
		return ENAMETOOLONG;
	strcpy(p->part, part);
	p->is_apart = true;
	return open_any(p);
}

/* Whether the open file is still the partial file: another process may have finished and renamed
 * it. */
static bool is_still_the_part(const struct dest *p)
{
	struct stat ours, there;

	return fstat(p->fd, &ours) == 0 && stat(p->part, &there) == 0 &&
	       ours.st_ino == there.st_ino && ours.st_dev == there.st_dev;
}

/* Restricts the partial file to the mode of the file that it will replace. Otherwise dht share
 * could pass on a file that it may not read. */
static void hide(const struct dest *p)
{
	struct stat file, part;

	if (stat(p->path, &file) == 0 && fstat(p->fd, &part) == 0)
		(void)fchmod(p->fd, part.st_mode & (file.st_mode | S_IRWXU) & ACCESSPERMS);
}

int dest_open(struct dest *p, struct fault *f)
{
	bool exists = access(p->path, W_OK) == 0;

	if (!exists && errno != ENOENT)
		return write_fault(p, errno, f);
	/* With SIGXFSZ ignored, exceeding the file size limit is a write error, like a full
	 * disk. */
	signal(SIGXFSZ, SIG_IGN);
	int error = open_any(p);
	if (exists && (error == EACCES || error == EPERM || error == EROFS) && open_apart(p) == 0)
		error = 0;
	if (error != 0)
		return write_fault(p, error, f);
	p->is_busy = (flock(p->fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) ||
	             !is_still_the_part(p);
	if (exists && !p->is_busy)
		hide(p);
	return 0;
}

void dest_wait(struct dest *p)
{
	while (flock(p->fd, LOCK_EX) != 0 && errno == EINTR)
		;
	close(p->fd);
	p->fd = -1;
}

/* Gives the new file the owner and mode of the one that it replaces. */
static void dress(const struct dest *p)
{
	struct stat st;

	if (stat(p->path, &st) != 0)
		return;
	if (fchown(p->fd, st.st_uid, st.st_gid) != 0)
		/* drop set-user-ID and the like: they were meant for another owner */
		st.st_mode &= 0777;
	(void)fchmod(p->fd, st.st_mode & 07777);
}

/* Syncs the folder, so that the rename survives a power cut. Errors are ignored, because not every
 * file system can sync a folder. */
static void sync_folder(const struct dest *p)
{
	char folder[PATH_MAX];
	const char *slash = strrchr(p->path, '/');
	int fd;

	snprintf(folder, sizeof(folder), "%.*s", slash ? (int)(slash - p->path) + 1 : 1,
		slash ? p->path : ".");
	fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return;
	fsync(fd);
	close(fd);
}

/* Copies the partial file into the existing destination. Returns 0, or -1 with errno. */
static int copy_part(const struct dest *p, int fd)
{
	struct stat st;
	off_t at = 0;
	ssize_t n;

	if (fstat(p->fd, &st) != 0)
		return -1;
	/* Reserve the space first, so that a full disk shows before the old contents are
	 * overwritten. */
	if (st.st_size > 0 && fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, st.st_size) != 0 &&
		(errno == ENOSPC || errno == EDQUOT))
		return -1;
	while ((n = sendfile(fd, p->fd, &at, COPY_MAX)) > 0)
		;
	return n < 0 || ftruncate(fd, at) != 0 ? -1 : fsync(fd);
}

/* Copies the partial file over the destination, and removes it. Returns 0 or an errno. */
static int overwrite(const struct dest *p)
{
	int fd = open(p->path, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
	int error = fd < 0 || copy_part(p, fd) != 0 ? errno : 0;

	if (fd >= 0)
		close(fd);
	if (error == 0)
		unlink(p->part);
	return error;
}

/* Moves the partial file to the destination. Returns 0 or an errno. */
static int give_name(const struct dest *p)
{
	if (p->is_apart)
		return overwrite(p);
	dress(p);
	if (fsync(p->fd) != 0)
		return errno;
	if (rename(p->part, p->path) == 0) {
		sync_folder(p);
		return 0;
	}
	int error = errno;
	/* rename() cannot replace a mount point, or another user's file in a sticky folder like
	 * /tmp. */
	bool is_fixed = error == EBUSY || error == EXDEV || error == EPERM || error == EACCES;
	return is_fixed && access(p->path, W_OK) == 0 ? overwrite(p) : error;
}

int dest_finish(struct dest *p, struct fault *f)
{
	int error = give_name(p);

	close(p->fd);
	p->fd = -1;
	return error ? write_fault(p, error, f) : 0;
}

void dest_leave(struct dest *p)
{
	struct stat st;

	if (p->fd < 0)
		return;
	if (!p->is_busy && fstat(p->fd, &st) == 0 && st.st_size == 0)
		unlink(p->part);
	close(p->fd);
	p->fd = -1;
}
