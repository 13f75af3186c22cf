/* SPDX-License-Identifier: BSD-2-Clause */
#include "folder/beneath.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <linux/openat2.h>
#include <signal.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/keyed.h"
#include "sys/fd.h"

/* Linux's headers define these constants only since 5.17. */
#ifndef FUSE_SUPER_MAGIC
#define FUSE_SUPER_MAGIC 0x65735546
#endif
#ifndef CIFS_SUPER_MAGIC
#define CIFS_SUPER_MAGIC 0xff534d42
#define SMB2_SUPER_MAGIC 0xfe534d42
#endif

#define ZFS_SUPER_MAGIC 0x2fc12fc1

/* FS_IOC_GETFSUUID of Linux 6.9, with its argument. */
struct fs_uuid {
	uint8_t len, bytes[16];
};
#define GET_FS_UUID _IOR(0x15, 0, struct fs_uuid)

#define TRIES 8 /* openat2 fails with EAGAIN if it races with a rename */

/* The key for hashing a file's metadata. It is all zeros, and must never change, because the
 * results are saved in the hash cache. */
static const uint8_t key[KEYED_KEY_LEN];

#define ASK_NO_SERVER (AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT | AT_STATX_DONT_SYNC)

static bool is_mount_point(int folder, const char *name)
{
	struct statx x;

	return strcmp(name, ".") != 0 && statx(folder, name, ASK_NO_SERVER, 0, &x) == 0 &&
	       x.stx_attributes & STATX_ATTR_MOUNT_ROOT;
}

/* The fallback for openat2, which RestrictSUIDSGID= blocks in dht's own units: opens the path one
 * name at a time, and follows no link. */
static int walk(int folder, const char *path, int flags, uint64_t resolve)
{
	char name[NAME_MAX + 1];
	int at = folder;

	if (*path == '\0' || (*path == '/' && resolve & RESOLVE_BENEATH)) {
		errno = *path ? EXDEV : ENOENT;
		return -1;
	}
	if (*path == '/')
		at = open("/", O_PATH | O_DIRECTORY | O_CLOEXEC);
	for (bool last = false; !last && at != -1;) {
		path += strspn(path, "/");
		size_t len = strcspn(path, "/");
		int next = -1;

		snprintf(name, sizeof(name), "%.*s", len ? (int)len : 1, len ? path : ".");
		path += len;
		last = *path == '\0';
		bool leaves = strcmp(name, "..") == 0 ||
		              (resolve & RESOLVE_NO_XDEV && is_mount_point(at, name));
		errno = len > NAME_MAX ? ENAMETOOLONG : EXDEV;
		if (len <= NAME_MAX && !leaves)
			next = openat(at, name,
				(last ? flags : O_PATH | O_DIRECTORY) | O_NOFOLLOW | O_CLOEXEC);
		if (at != folder)
			fd_close(at);
		at = next;
	}
	return at;
}

/* Whether each name of the path is on the folder's own file system, or on a block device. This asks
 * no server, and stops at the first name that may have one. */
static bool stays_on_disks(int folder, const char *path)
{
	const int flags = AT_EMPTY_PATH | ASK_NO_SERVER;
	char start[PATH_MAX];
	struct statx top, x;
	bool stays = statx(folder, "", flags, 0, &top) == 0;

	for (size_t len = 0; stays && path[len];) {
		len += 1 + strcspn(path + len + 1, "/");
		snprintf(start, sizeof(start), "%.*s", (int)len, path);
		stays = statx(folder, start, flags, STATX_TYPE, &x) == 0 && !S_ISLNK(x.stx_mode) &&
		        (x.stx_dev_major != 0 ||
				(top.stx_dev_major == 0 && x.stx_dev_minor == top.stx_dev_minor));
	}
	errno = EXDEV;
	return stays;
}

static int open_without_links(int folder, const char *path, uint64_t flags, uint64_t resolve)
{
	struct open_how how = {
		.flags = flags | O_CLOEXEC,
		.resolve = resolve | RESOLVE_NO_SYMLINKS,
	};
	long fd = -1;

	for (int i = 0; i < TRIES; i++) {
		fd = syscall(__NR_openat2, folder, path, &how, sizeof(how));
		if (fd >= 0 || (errno != EAGAIN && errno != EINTR))
			break;
	}
	/* openat2 is missing, or seccomp blocks it: filters return ENOSYS or EPERM. */
	if (fd < 0 && (errno == ENOSYS || errno == EPERM))
		fd = walk(folder, path, (int)flags, resolve);
	if (fd < 0 && errno == EXDEV && (resolve & RESOLVE_NO_XDEV) && stays_on_disks(folder, path))
		return open_without_links(
			folder, path, flags, resolve & ~(uint64_t)RESOLVE_NO_XDEV);
	return (int)fd;
}

int beneath_open_top(const char *path)
{
	return open_without_links(AT_FDCWD, path, O_RDONLY | O_DIRECTORY, 0);
}

int beneath_open_folder(int folder, const char *path)
{
	return open_without_links(folder, path, O_RDONLY | O_DIRECTORY, RESOLVE_BENEATH);
}

int beneath_open_folder_in_mount(int folder, const char *path)
{
	return open_without_links(
		folder, path, O_RDONLY | O_DIRECTORY, RESOLVE_BENEATH | RESOLVE_NO_XDEV);
}

static int open_file(int folder, const char *path, struct stat *st, uint64_t resolve)
{
	/* Without O_NONBLOCK, opening a FIFO would wait for a writer. */
	int fd = open_without_links(folder, path, O_RDONLY | O_NONBLOCK | O_NOCTTY, resolve);

	if (fd < 0)
		return -1;
	if (fstat(fd, st) == 0 && S_ISREG(st->st_mode))
		return fd;
	close(fd);
	errno = ENOENT;
	return -1;
}

int beneath_open_file(int folder, const char *path, struct stat *st)
{
	return open_file(folder, path, st, RESOLVE_BENEATH);
}

int beneath_open_file_in_mount(int folder, const char *path, struct stat *st)
{
	return open_file(folder, path, st, RESOLVE_BENEATH | RESOLVE_NO_XDEV);
}

static bool is_on(int fd, const unsigned long *types, size_t count)
{
	struct statfs fs;

	if (fstatfs(fd, &fs) != 0)
		return false;
	for (size_t i = 0; i < count; i++)
		if ((unsigned long)fs.f_type == types[i])
			return true;
	return false;
}

/* Whether the file is on NFS or SMB, where the file server decides about leases. There EAGAIN does
 * not mean that somebody writes, only that this machine may not cache the file. */
static bool is_remote(int fd)
{
	static const unsigned long remote[] = {NFS_SUPER_MAGIC, CIFS_SUPER_MAGIC, SMB2_SUPER_MAGIC};

	return is_on(fd, remote, countof(remote));
}

bool beneath_is_fuse(int fd)
{
	return is_on(fd, &(const unsigned long){FUSE_SUPER_MAGIC}, 1);
}

enum beneath_writers beneath_writers(int fd)
{
	/* The kernel grants a read lease only if nobody has the file open for writing. If somebody
	 * opens the file while we hold the lease, the kernel sends us a signal. Choose SIGURG,
	 * which is ignored by default. */
	if (fcntl(fd, F_SETSIG, SIGURG) != 0)
		return BENEATH_UNKNOWN;
	if (fcntl(fd, F_SETLEASE, F_RDLCK) != 0)
		return errno == EAGAIN && !is_remote(fd) ? BENEATH_WRITTEN : BENEATH_UNKNOWN;
	(void)fcntl(fd, F_SETLEASE, F_UNLCK);
	return BENEATH_COMPLETE;
}

bool beneath_is_cached([[maybe_unused]] int fd, [[maybe_unused]] uint64_t offset)
{
#ifdef RWF_NOWAIT /* musl has it since 1.2.5 */
	return preadv2(fd, &(struct iovec){&(uint8_t){}, 1}, 1, (off_t)offset, RWF_NOWAIT) == 1;
#else
	return false;
#endif
}

bool beneath_is_stale(int folder)
{
	struct stat st;

	return fstat(folder, &st) != 0 && errno == ESTALE;
}

int beneath_stat(int folder, const char *path, struct stat *st)
{
	int fd = open_without_links(folder, path, O_PATH | O_NOFOLLOW, RESOLVE_BENEATH), err;

	if (fd < 0)
		return -1;
	err = fstat(fd, st);
	close(fd);
	return err;
}

bool beneath_path_of(int fd, char target[static PATH_MAX])
{
	ssize_t len = readlink(fd_link(fd).path, target, PATH_MAX - 1);

	target[len > 0 ? len : 0] = '\0';
	return target[0] == '/';
}

bool beneath_deleted_path(int fd, char target[static PATH_MAX])
{
	static const char suffix[] = " (deleted)"; /* the kernel adds it to such a path */

	(void)beneath_path_of(fd, target);
	size_t len = strlen(target);
	if (len <= strlen(suffix) || strcmp(target + len - strlen(suffix), suffix) != 0)
		return false;
	target[len - strlen(suffix)] = '\0';
	return true;
}

bool beneath_is_unchanged(int fd, const struct stat *before)
{
	struct stat now;

	return fstat(fd, &now) == 0 && now.st_size == before->st_size &&
	       now.st_mtim.tv_sec == before->st_mtim.tv_sec &&
	       now.st_mtim.tv_nsec == before->st_mtim.tv_nsec;
}

static int reopen(int fd, int flags)
{
	return open(fd_link(fd).path, flags | O_CLOEXEC);
}

/* Before glibc 2.32, fchmodat() refuses AT_SYMLINK_NOFOLLOW. */
void beneath_chmod_folder(int above, const char *name, mode_t mode)
{
	int fd = openat(above, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

	if (fd >= 0)
		(void)chmod(fd_link(fd).path, mode);
	fd_close(fd);
}

void beneath_park(int fd)
{
	int parked = reopen(fd, O_PATH);

	if (parked < 0)
		return;
	(void)dup3(parked, fd, O_CLOEXEC);
	close(parked);
}

int beneath_unpark(int fd)
{
	int opened = fcntl(fd, F_GETFL) & O_PATH ? reopen(fd, O_RDONLY) : -1;

	return opened >= 0 ? opened : dup(fd);
}

uint64_t beneath_place(int folder)
{
	static const unsigned long without_numbers[] = {MSDOS_SUPER_MAGIC, 0x2011bab0 /* exFAT */,
		FUSE_SUPER_MAGIC, 0x786f4256 /* VirtualBox */};
	char path[PATH_MAX];

	if (!is_on(folder, without_numbers, countof(without_numbers)))
		return 0;
	(void)beneath_path_of(folder, path);
	return keyed_hash64(key, path, strlen(path));
}

uint64_t beneath_place_of(uint64_t folder, const char *name)
{
	if (folder == 0)
		return 0;
	const uint64_t both[] = {folder, keyed_hash64(key, name, strlen(name))};
	return keyed_hash64(key, both, sizeof(both));
}

static uint64_t hash_device(uint64_t device)
{
	return keyed_hash64(key, &device, sizeof(device));
}

/* The device is mixed in with XOR, so that it can be taken out again. */
struct stamp stamp_of(const struct stat *st, uint64_t place)
{
	const uint64_t file[] = {place ? place : st->st_ino, (uint64_t)st->st_size,
		(uint64_t)st->st_mtim.tv_sec, (uint64_t)st->st_mtim.tv_nsec};
	const uint64_t changed[] = {(uint64_t)st->st_ctim.tv_sec, (uint64_t)st->st_ctim.tv_nsec};
	uint64_t fingerprint = keyed_hash64(key, file, sizeof(file)) ^ hash_device(st->st_dev);

	return (struct stamp){
		.file = {(uint32_t)(fingerprint >> 32), (uint32_t)fingerprint},
		.changed = (uint32_t)keyed_hash64(key, changed, sizeof(changed)),
	};
}

static struct volume volume_of(uint64_t id, dev_t device)
{
	return (struct volume){{(uint32_t)(id >> 32), (uint32_t)id}, (uint32_t)device};
}

struct volume beneath_volume(int fd)
{
	static const uint8_t no_uuid[16];
	struct statfs fs;
	struct fs_uuid uuid = {};
	struct stat st;

	if (fstatfs(fd, &fs) != 0 || fstat(fd, &st) != 0)
		return volume_of(0, 0);
	/* The f_fsid of XFS is only its device number. */
	if (fs.f_type == XFS_SUPER_MAGIC && ioctl(fd, GET_FS_UUID, &uuid) == 0) {
		bool has_uuid = memcmp(uuid.bytes, no_uuid, sizeof(uuid.bytes)) != 0;
		return volume_of(keyed_hash64(key, &uuid, sizeof(uuid)), has_uuid ? st.st_dev : 0);
	}
	if (fs.f_type == FUSE_SUPER_MAGIC)
		return volume_of(hash_device(st.st_dev), 0);
	uint64_t id = keyed_hash64(key, &fs.f_fsid, sizeof(fs.f_fsid));
	/* Each subvolume has an ID, and gets whichever device number is free at the time. */
	if ((uint32_t)fs.f_type == BTRFS_SUPER_MAGIC || fs.f_type == ZFS_SUPER_MAGIC)
		return volume_of(id ^ hash_device(st.st_dev), 0);
	/* ext4 makes its f_fsid from the UUID, which tune2fs can clear. */
	if (fs.f_type == EXT4_SUPER_MAGIC && memcmp(&fs.f_fsid, no_uuid, sizeof(fs.f_fsid)) != 0)
		return volume_of(id, st.st_dev);
	return volume_of(id, 0);
}

struct stamp stamp_to_save(const struct stamp *s, struct volume volume)
{
	return (struct stamp){{s->file[0] ^ volume.id[0], s->file[1] ^ volume.id[1]}, s->changed};
}

struct stamp stamp_without_device(const struct stamp *saved, struct volume volume)
{
	return stamp_to_save(saved, volume_of(hash_device(volume.device), 0));
}

bool stamp_lasts(const struct stat *st)
{
	return st->st_ctim.tv_nsec != 0;
}

bool stamp_is_set(const struct stamp *s)
{
	return !stamp_same_contents(s, &(struct stamp){});
}

bool stamp_equal(const struct stamp *a, const struct stamp *b)
{
	return stamp_same_contents(a, b) && a->changed == b->changed;
}

bool stamp_same_contents(const struct stamp *a, const struct stamp *b)
{
	return a->file[0] == b->file[0] && a->file[1] == b->file[1];
}

enum beneath_kind beneath_kind(int fd)
{
	struct statfs fs;

	if (fstatfs(fd, &fs) != 0)
		return BENEATH_REMOTE; /* the safest assumption */
	switch ((uint32_t)fs.f_type) {
	case PROC_SUPER_MAGIC:
	case SYSFS_MAGIC:
	case DEBUGFS_MAGIC:
	case TRACEFS_MAGIC:
	case CGROUP_SUPER_MAGIC:
	case CGROUP2_SUPER_MAGIC:
	case SECURITYFS_MAGIC: return BENEATH_KERNEL;
	case SQUASHFS_MAGIC:
	case EROFS_SUPER_MAGIC_V1:
	case ISOFS_SUPER_MAGIC:
	case 0x15013346: /* UDF */ return BENEATH_IMAGE;
	case NFS_SUPER_MAGIC:
	case CIFS_SUPER_MAGIC:
	case SMB2_SUPER_MAGIC:
	case FUSE_SUPER_MAGIC:
	case V9FS_MAGIC:
	case AFS_FS_MAGIC:
	case AFS_SUPER_MAGIC:
	case OCFS2_SUPER_MAGIC:
	case 0x00c36400: /* Ceph */
	case 0x01161970: /* GFS2 */
	case 0x0bd00bd0: /* Lustre */
	case 0x19830326: /* BeeGFS */
	case 0x47504653: /* GPFS */
	case 0x786f4256: /* VirtualBox */ return BENEATH_REMOTE;
	default: return BENEATH_LOCAL;
	}
}
