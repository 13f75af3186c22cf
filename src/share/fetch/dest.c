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
#include "base/hex.h"
#include "folder/beneath.h"
#include "folder/part_name.h"
#include "folder/privacy.h"
#include "session/sharer.h"
#include "sys/fd.h"

#define NAMES    100 /* most names to try for the partial file */
#define COPY_MAX ((size_t)1 << 30)

/* ---- Owners and modes ---- */

bool dest_access_like(struct dest_access *a, int folder, const char *name)
{
	bool is_folder = strcmp(name, ".") == 0;
	struct stat st;

	if (fstatat(folder, name, &st, AT_SYMLINK_NOFOLLOW) != 0 ||
		!(is_folder || S_ISREG(st.st_mode)))
		return false;
	int fd = is_folder ? beneath_open_folder(folder, name)
	                   : beneath_open_file(folder, name, &st);
	a->is_like = true;
	a->mode = st.st_mode & 07777;
	a->uid = st.st_uid;
	a->gid = st.st_gid;
	a->acl_len = fd >= 0 ? fgetxattr(fd, FILE_ACL_ACCESS, &a->acl, sizeof(a->acl)) : -1;
	if (fd >= 0 && a->acl_len < 0 && (errno == ENODATA || errno == ENOTSUP))
		a->acl_len = 0;
	fd_close(fd);
	return true;
}

/* Replaces the ACL that the file has from its folder. The new one grants nothing until a chmod sets
 * its mask. Returns false if that fails. */
static bool give_acl(const struct dest_access *a, int fd)
{
	if (a->acl_len <= 0)
		return a->acl_len == 0 && (fgetxattr(fd, FILE_ACL_ACCESS, NULL, 0) <= 0 ||
						  fremovexattr(fd, FILE_ACL_ACCESS) == 0);
	struct file_acl acl = a->acl;
	for (struct posix_acl_xattr_entry *e = acl.entries; e < acl.entries + FILE_ACL_ENTRIES; e++)
		if (le16toh(e->e_tag) == ACL_MASK || le16toh(e->e_tag) == ACL_OTHER)
			e->e_perm = 0;
	return fsetxattr(fd, FILE_ACL_ACCESS, &acl, (size_t)a->acl_len, 0) == 0;
}

mode_t dest_access_mode(const struct dest_access *a, mode_t own)
{
	mode_t mode = (a->is_like ? a->mode : own) & 07777;

	if (a->kind == DEST_EXECUTABLE && !(mode & S_IXUSR))
		mode |= (mode & 0444) >> 2;
	if (a->kind == DEST_PLAIN && (mode & S_IXUSR))
		mode &= 0666;
	return mode & ~a->denied;
}

/* Makes the ACL that adds the reader's rights to this mode, and returns its length. */
static size_t add_reader(struct file_acl *acl, mode_t mode, uid_t reader, unsigned rights)
{
	size_t count = 0;

	file_acl_add(acl, &count, ACL_USER_OBJ, mode >> 6, FILE_ACL_NO_ID);
	file_acl_add(acl, &count, ACL_USER, rights, reader);
	file_acl_add(acl, &count, ACL_GROUP_OBJ, mode >> 3, FILE_ACL_NO_ID);
	file_acl_add(acl, &count, ACL_MASK, mode >> 3 | rights, FILE_ACL_NO_ID);
	file_acl_add(acl, &count, ACL_OTHER, mode, FILE_ACL_NO_ID);
	return file_acl_len(count);
}

bool dest_admit_reader(int folder, const struct sharer_user *reader)
{
	struct file_acl acl;
	struct stat st;

	if (fstat(folder, &st) != 0 || fgetxattr(folder, FILE_ACL_ACCESS, NULL, 0) >= 0)
		return false;
	const size_t len = add_reader(&acl, st.st_mode, reader->uid, ACL_READ | ACL_EXECUTE);
	st.st_mode &= ~(mode_t)S_IRWXO;
	return !sharer_may_read(reader, fd_link(folder).path, &st) &&
	       fsetxattr(folder, FILE_ACL_ACCESS, &acl, len, 0) == 0;
}

void dest_access_close(struct dest_access *a, const char *path, mode_t own)
{
	const mode_t mode = dest_access_mode(a, own), owner = mode & S_IRWXU;

	if (!privacy_is_open(mode))
		return;
	int service = sharer_find(path, &(struct folders_top){});
	const uid_t reader = service >= 0 ? sharer_user_of(service).uid : 0;
	fd_close(service);
	*a = (struct dest_access){.is_like = true,
		.mode = owner,
		.uid = a->is_like ? a->uid : geteuid(),
		.gid = a->is_like ? a->gid : getegid()};
	if (reader == 0 || reader == a->uid)
		return;
	a->acl_len = (ssize_t)add_reader(&a->acl, owner, reader, ACL_READ);
	a->mode |= S_IRGRP;
}

void dest_access_apply(const struct dest_access *a, int fd)
{
	struct stat own;

	if (fstat(fd, &own) != 0)
		return;
	mode_t mode = dest_access_mode(a, own.st_mode);
	/* Drop set-user-ID and the like if they were meant for another owner. */
	if (a->is_like && (a->uid != own.st_uid || a->gid != own.st_gid) &&
		fchown(fd, a->uid, a->gid) != 0) {
		mode = (mode & (ACCESSPERMS | S_ISVTX)) | S_IRUSR;
		/* Our own group gets no more than all others. */
		if (a->gid != own.st_gid && fchown(fd, (uid_t)-1, a->gid) != 0)
			mode &= ~(mode_t)S_IRWXG | (mode & S_IRWXO) << 3;
	}
	if (a->is_like && !give_acl(a, fd))
		mode &= S_IRWXU;
	if (mode != (own.st_mode & 07777) || a->acl_len > 0)
		(void)fchmod(fd, mode);
}

mode_t dest_access_first(const struct dest_access *a)
{
	/* The file begins with our own group, and with the ACL of its folder. */
	return a->is_like ? 0600 : 0666 & ~a->denied;
}

/* ---- A single file ---- */

const char *dest_last_name(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash ? slash + 1 : path;
}

bool dest_has_name(int folder, const char *name, int fd)
{
	struct stat ours, there;

	return fstat(fd, &ours) == 0 && fstatat(folder, name, &there, AT_SYMLINK_NOFOLLOW) == 0 &&
	       ours.st_ino == there.st_ino && ours.st_dev == there.st_dev;
}

bool dest_is_link_to(int folder, const char *name, const char *target)
{
	char found[PATH_MAX];
	ssize_t len = readlinkat(folder, name, found, sizeof(found));

	return len == (ssize_t)strlen(target) && memcmp(found, target, (size_t)len) == 0;
}

static struct dest_access access_of(const struct dest *dest)
{
	struct dest_access a = {};

	if (dest->access)
		a = *dest->access;
	else
		(void)dest_access_like(&a, dest->folder, dest_last_name(dest->path));
	if (dest->is_private)
		dest_access_close(&a, dest->path, 0666);
	return a;
}

static int write_fault(const struct dest *dest, int error, struct fault *f)
{
	return fault_file(fault_because(f, error), error, "write", dest->name);
}

bool dest_is_folder(const char *name)
{
	struct stat st;
	size_t len = strlen(name);

	return (stat(name, &st) == 0 && S_ISDIR(st.st_mode)) || (len > 0 && name[len - 1] == '/');
}

/* Takes over the descriptor of the folder, and names the partial file. Returns 0 or an errno. */
static int settle_in(struct dest *dest, int folder)
{
	if (folder < 0)
		return errno;
	dest->folder = dest->part_folder = folder;
	dest->is_found = true;
	return part_name_format(dest->part, PATH_MAX, dest->path, PART_DOWNLOAD, dest->sha256, 0)
	               ? 0
	               : ENAMETOOLONG;
}

/* Returns 0 if the name is free, or is that of a regular file. wanted: the file that it must be, or
 * NULL. */
static int check_name(const struct dest *dest, const struct stat *wanted, struct fault *f)
{
	struct stat st;

	if (fstatat(dest->folder, dest_last_name(dest->path), &st, AT_SYMLINK_NOFOLLOW) != 0)
		return errno == ENOENT && !wanted ? 0 : write_fault(dest, errno, f);
	if (S_ISLNK(st.st_mode))
		return fault_set(f, EXIT_FAILED, "file", NULL,
			"%s is a symbolic link to a file that does not exist, or was made just now",
			dest->name);
	if (S_ISDIR(st.st_mode))
		return write_fault(dest, EISDIR, f);
	if (!S_ISREG(st.st_mode))
		return fault_set(f, EXIT_FAILED, "file", NULL,
			"%s is not a regular file, so it is not replaced", dest->name);
	return !wanted || (wanted->st_dev == st.st_dev && wanted->st_ino == st.st_ino)
	               ? 0
	               : write_fault(dest, ESTALE, f);
}

int dest_find(struct dest *dest, const char *to, const uint8_t sha256[static 32], struct fault *f)
{
	bool inside = to && dest_is_folder(to);
	const char *gap = inside && to[strlen(to) - 1] != '/' ? "/" : "";
	char folder[PATH_MAX + 1], hash[65];
	struct stat st;

	dest_close(dest);
	memcpy(dest->sha256, sha256, sizeof(dest->sha256));
	hex_encode(sha256, sizeof(dest->sha256), hash);
	if (snprintf(dest->name, PATH_MAX, "%s%s%s", to ? to : "", gap,
		    !to || inside ? hash : "") >= PATH_MAX)
		return write_fault(dest, ENAMETOOLONG, f);
	/* realpath() follows links that the kernel refuses to (fs.protected_symlinks). So it only
	 * finds the name of the file that the kernel has found. */
	bool exists = stat(dest->name, &st) == 0;
	if (!exists && errno != ENOENT)
		return write_fault(dest, errno, f);
	if (!exists || !realpath(dest->name, dest->path))
		strcpy(dest->path, dest->name);
	snprintf(folder, sizeof(folder), "%.*s.", (int)(dest_last_name(dest->path) - dest->path),
		dest->path);
	int error = settle_in(dest, open(folder, O_PATH | O_DIRECTORY | O_CLOEXEC));
	int status = error ? write_fault(dest, error, f) : check_name(dest, exists ? &st : NULL, f);
	if (status != 0)
		dest_close(dest);
	return status;
}

int dest_find_staged(struct dest *dest, struct dest_folder *d, const char *path)
{
	const char *name;

	dest_close(dest);
	if (snprintf(dest->name, PATH_MAX, "%s/%s", d->path, path) >= PATH_MAX)
		return ENAMETOOLONG;
	strcpy(dest->path, dest->name);
	(void)part_name_parse(path, dest->sha256);
	dest->is_staged = true;
	dest->is_alone = d->lock >= 0;
	int folder = dest_folder_parent(d, path, true, &name);
	return folder < 0 ? errno : settle_in(dest, fcntl(folder, F_DUPFD_CLOEXEC, 0));
}

void dest_close(struct dest *dest)
{
	if (dest->is_found && dest->is_apart)
		close(dest->part_folder);
	if (dest->is_found)
		close(dest->folder);
	dest->fd = -1;
	dest->is_found = dest->is_staged = dest->is_alone = dest->is_busy = dest->is_apart = false;
}

/* Opens the partial file, unless it belongs to another user, who could change it after it is
 * verified, or has another name too. A file that this call creates counts as ours, whatever owner
 * the mount gives it (NFS, SMB, FAT). Returns 0 or an errno; EEXIST: try another name. */
static int open_own(struct dest *dest)
{
	const int flags = O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;
	const struct dest_access access = access_of(dest);
	const char *name = dest_last_name(dest->part);
	struct stat st;

	dest->fd = openat(dest->part_folder, name, flags | O_CREAT | O_EXCL,
		dest->is_apart ? 0600 : dest_access_first(&access));
	if (dest->fd >= 0 || errno != EEXIST)
		return dest->fd >= 0 ? 0 : errno;
	dest->fd = openat(dest->part_folder, name, flags);
	if (dest->fd >= 0 && fstat(dest->fd, &st) == 0 && S_ISREG(st.st_mode) &&
		st.st_uid == geteuid() && st.st_nlink <= 1)
		return 0;
	fd_clear(&dest->fd);
	return EEXIST;
}

/* Tries HASH.part, HASH.1.part and so on, in the folder of this path. Returns 0 or an errno. */
static int open_any(struct dest *dest, const char *beside)
{
	int error = EEXIST;

	for (size_t i = 0; i < NAMES && error == EEXIST; i++)
		error = part_name_format(
				dest->part, PATH_MAX, beside, PART_DOWNLOAD, dest->sha256, i)
		                ? open_own(dest)
		                : ENAMETOOLONG;
	return error;
}

static int open_apart(struct dest *dest)
{
	const char *given = getenv("TMPDIR"), *folder = given && *given ? given : "/var/tmp";
	char inside[PATH_MAX];

	if (snprintf(inside, sizeof(inside), "%s/", folder) >= PATH_MAX)
		return ENAMETOOLONG;
	int fd = dest->is_apart ? dest->part_folder
	                        : open(folder, O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return errno;
	dest->part_folder = fd;
	dest->is_apart = true;
	return open_any(dest, inside);
}

/* Lets those read the partial file who may read the complete one, and no others. Otherwise dht
 * share could pass on a file that it may not read. */
static void hide(struct dest *dest)
{
	struct stat st;

	if (dest->is_apart || fstat(dest->fd, &st) != 0)
		return;
	struct dest_access access = access_of(dest);
	/* A new file keeps the mode of its partial file anyway, which the umask may have closed. */
	dest->is_private |= dest->may_be_private && access.is_like && st.st_size > 0 &&
	                    !privacy_is_open(st.st_mode);
	access = access_of(dest);
	access.uid = st.st_uid;
	access.mode = (access.mode & 0644) | 0600;
	access.kind = DEST_ANY;
	dest_access_apply(&access, dest->fd);
}

static bool is_writable(const struct dest *dest)
{
	return !dest->is_staged &&
	       faccessat(dest->folder, dest_last_name(dest->path), W_OK, 0) == 0;
}

int dest_open(struct dest *dest, struct fault *f)
{
	if (!dest->is_staged && check_name(dest, NULL, f) != 0)
		return f->status;
	bool exists = is_writable(dest);
	if (!exists && !dest->is_staged && errno != ENOENT)
		return write_fault(dest, errno, f);
	/* With SIGXFSZ ignored, exceeding the file size limit is a write error, like a full
	 * disk. */
	signal(SIGXFSZ, SIG_IGN);
	int error = dest->is_apart ? open_apart(dest) : open_any(dest, dest->path);
	bool is_refused = error == EACCES || error == EPERM || error == EROFS;
	if (exists && is_refused && !dest->is_apart && open_apart(dest) == 0)
		error = 0;
	if (error != 0)
		return write_fault(dest, error, f);
	/* Any user who can read the file can lock it, but under the folder's lock he is no fetch.
	 */
	bool is_locked = flock(dest->fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
	dest->is_busy = (is_locked && !dest->is_alone) ||
	                !dest_has_name(dest->part_folder, dest_last_name(dest->part), dest->fd);
	if (!dest->is_busy)
		hide(dest);
	return 0;
}

void dest_wait(struct dest *dest)
{
	while (flock(dest->fd, LOCK_EX) != 0 && errno == EINTR)
		;
	fd_clear(&dest->fd);
}

/* Copies the partial file into the existing destination. Returns 0, or -1 with errno. */
static int copy_part(const struct dest *dest, int fd)
{
	struct stat st;
	off_t at = 0;
	ssize_t n;

	if (fstat(dest->fd, &st) != 0)
		return -1;
	/* Reserve the space first, so that a full disk shows before the old contents are
	 * overwritten. */
	if (st.st_size > 0 && fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, st.st_size) != 0 &&
		(errno == ENOSPC || errno == EDQUOT))
		return -1;
	while ((n = sendfile(fd, dest->fd, &at, COPY_MAX)) > 0)
		;
	return n < 0 || ftruncate(fd, at) != 0 ? -1 : fsync(fd);
}

/* Copies the partial file over the destination, and removes it. Returns 0 or an errno. */
static int overwrite(const struct dest *dest)
{
	int fd = openat(dest->folder, dest_last_name(dest->path),
		O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	const struct dest_access wanted = access_of(dest);

	if (dest->is_private)
		dest_access_apply(&wanted, fd);
	int error = fd < 0 || copy_part(dest, fd) != 0 ? errno : 0;

	fd_close(fd);
	if (error == 0)
		unlinkat(dest->part_folder, dest_last_name(dest->part), 0);
	return error;
}

/* Moves the partial file to the destination. Returns 0 or an errno. */
static int give_name(const struct dest *dest)
{
	if (dest->is_apart)
		return overwrite(dest);
	const struct dest_access wanted = access_of(dest);
	dest_access_apply(&wanted, dest->fd);
	if (fsync(dest->fd) != 0)
		return errno;
	if (renameat(dest->folder, dest_last_name(dest->part), dest->folder,
		    dest_last_name(dest->path)) == 0) {
		int folder = beneath_open_folder(dest->folder, ".");
		(void)fsync(folder); /* not every file system can sync a folder */
		fd_close(folder);
		return 0;
	}
	int error = errno;
	/* rename() cannot replace a mount point, or another user's file in a sticky folder like
	 * /tmp. */
	bool is_fixed = error == EBUSY || error == EXDEV || error == EPERM || error == EACCES;
	return is_fixed && is_writable(dest) ? overwrite(dest) : error;
}

/* Removes the partial files of this hash that have this owner, unless a fetch is using them. */
static void remove_other_parts(const struct dest *dest, uid_t owner)
{
	char name[PART_NAME_MAX];
	struct stat st;

	for (size_t i = 0; i < NAMES; i++) {
		part_name_format(name, sizeof(name), "", PART_DOWNLOAD, dest->sha256, i);
		if (strcmp(name, dest_last_name(dest->part)) == 0)
			continue;
		int fd = beneath_open_file(dest->part_folder, name, &st);
		if (fd < 0 && errno == ENOENT)
			return;
		if (fd >= 0 && st.st_uid == owner && flock(fd, LOCK_SH | LOCK_NB) == 0)
			unlinkat(dest->part_folder, name, 0);
		fd_close(fd);
	}
}

/* Where the mount gives our files another owner, as with root_squash, no fetch resumes the partial
 * file of an earlier one. It would stay for good. */
int dest_finish(struct dest *dest, struct fault *f)
{
	struct stat own;
	bool has_other_owner = fstat(dest->fd, &own) == 0 && own.st_uid != geteuid();
	int error = give_name(dest);

	fd_clear(&dest->fd);
	if (error == 0 && has_other_owner)
		remove_other_parts(dest, own.st_uid);
	return error ? write_fault(dest, error, f) : 0;
}

bool dest_is_open(const struct dest *dest)
{
	const struct dest_access a = access_of(dest);
	struct stat st;

	return fstat(dest->fd, &st) != 0 || privacy_is_open(dest_access_mode(&a, st.st_mode));
}

void dest_leave(struct dest *dest)
{
	struct stat st;

	if (dest->fd < 0)
		return;
	if (!dest->is_busy && fstat(dest->fd, &st) == 0 && st.st_size == 0)
		unlinkat(dest->part_folder, dest_last_name(dest->part), 0);
	fd_clear(&dest->fd);
}
