/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * beneath: opens what is below a folder, and never anything else.
 *
 * The kernel follows no symbolic link on the way, and refuses a path that leads out of the folder,
 * whatever others rename meanwhile (openat2, Linux 5.6). Where that call is missing or filtered, a
 * path is opened one name at a time, each without following a link, and ".." is refused.
 */
#ifndef DHT_FOLDER_BENEATH_H
#define DHT_FOLDER_BENEATH_H

#include <limits.h>
#include <stdint.h>
#include <sys/stat.h>

/* A fingerprint of a file's metadata, to detect whether the file has changed since it was hashed.
 * It has 96 bits, so collisions are very rare. */
struct stamp {
	uint32_t file[2]; /* a hash of the device, inode number, size and mtime */
	uint32_t changed; /* a hash of the ctime, which a rename or chmod changes too */
};

/* FAT, sshfs and some other file systems have no stable inode numbers. On those, a hash of a file's
 * path, called its place, is used instead. Returns the place of an open folder, or 0 if its file
 * system has stable inode numbers. */
uint64_t beneath_place(int folder);

/* Returns the place (a hash of the path) of a file, given the place of its folder. Returns 0 if the
 * folder's is 0. */
uint64_t beneath_place_of(uint64_t folder, const char *name);

/* Computes a file's stamp. `place` comes from beneath_place_of(), and may be 0. The stamp includes
 * the device number. Without it, files on two new file systems could have the same stamp: they get
 * the same inode numbers, and may be written within one tick of the clock. */
struct stamp stamp_of(const struct stat *st, uint64_t place);

/*
 * A device number identifies a file system only until it is unmounted. So a stamp that is saved to
 * disk also includes the file system's own ID. beneath_volume() returns that ID for an open file or
 * folder, and stamp_to_save() mixes it into a stamp.
 *
 * The saved stamp usually still includes the device number, because a cloned disk has the same ID
 * as its original, and some file systems have no ID. The device number is left out on Btrfs and
 * ZFS, where the ID is enough, and on FUSE, where the hash of the path is.
 */
struct volume {
	uint32_t id[2];
	uint32_t device; /* the device number, if the file system has a real UUID; otherwise 0 */
};
struct volume beneath_volume(int fd);
struct stamp stamp_to_save(const struct stamp *s, struct volume volume);

/* Returns a saved stamp with the device number removed from it. volume.device must not be 0. */
struct stamp stamp_without_device(const struct stamp *saved, struct volume volume);

/* Whether the file's stamp can be trusted after a period in which nobody watched the file. That
 * needs a ctime that only the kernel sets. A ctime without a fraction of a second is not trusted:
 * in a reproducible image it is a fixed value, and on FAT and sshfs it is a copy of the mtime. */
bool stamp_lasts(const struct stat *st);

/* Zeros stand for a stamp that is not known. */
bool stamp_is_set(const struct stamp *s);

bool stamp_equal(const struct stamp *a, const struct stamp *b);

/* Whether two stamps differ at most in the ctime. A rename or chmod has that effect, but so has a
 * write after which somebody has reset the mtime. */
bool stamp_same_contents(const struct stamp *a, const struct stamp *b);

/* The part of a stamp that stamp_same_contents() compares. */
static inline uint64_t stamp_key(const struct stamp *s)
{
	return (uint64_t)s->file[0] << 32 | s->file[1];
}

/* Opens a folder by an absolute path that has no symbolic links. Returns a descriptor for reading,
 * or -1 with errno. */
int beneath_open_top(const char *path);

/* Opens the folder at path below folder, following no link. Returns a descriptor for reading, or -1
 * with errno. */
int beneath_open_folder(int folder, const char *path);

/* Opens the regular file at path below folder, following no link, and fills in st. Returns a
 * descriptor, or -1 with errno. Any other kind of file fails with ENOENT and never blocks. */
int beneath_open_file(int folder, const char *path, struct stat *st);

/* As the last two, but these fail with EXDEV at a mount that may have a server, which may never
 * answer. They enter a bind mount of the same file system, and a block device. Without openat2 they
 * cost a statx() for each name, and need Linux 5.8 to see a mount. */
int beneath_open_folder_in_mount(int folder, const char *path);
int beneath_open_file_in_mount(int folder, const char *path, struct stat *st);

/* Whether somebody has the file open for writing. This cannot be known when the file belongs to
 * another user, or is on another machine (NFS, SMB). */
enum beneath_writers { BENEATH_COMPLETE, BENEATH_WRITTEN, BENEATH_UNKNOWN };
enum beneath_writers beneath_writers(int fd);

/* Whether the byte at this offset is in the page cache. It never waits for the disk, but may start
 * a small read. Returns false if the file system cannot tell. */
bool beneath_is_cached(int fd, uint64_t offset);

/* Writes the absolute path that an open file has now. Returns false if it has none, like a pipe,
 * or if /proc is not mounted; `target` is a string even then. */
bool beneath_path_of(int fd, char target[static PATH_MAX]);

/* Returns true if the name by which the file was opened has been deleted, and writes the absolute
 * path of that name. The file may still have other names. */
bool beneath_deleted_path(int fd, char target[static PATH_MAX]);

/* Whether the open file still has the size and the mtime of `before`. */
bool beneath_is_unchanged(int fd, const struct stat *before);

/* Tries to change the mode of a folder, which need not be readable. Follows no symbolic link. */
void beneath_chmod_folder(int above, const char *name, mode_t mode);

/* "Parks" a descriptor: replaces it by an O_PATH descriptor with the same number, if possible. It
 * still refers to the file, but the file no longer counts as open for other processes. */
void beneath_park(int fd);

/* Like dup(), but opens a parked file for reading again, if that is still allowed. */
int beneath_unpark(int fd);

/* Whether the open folder has a stale handle, as when another machine has deleted it on NFS. A new
 * folder may then have its inode number, so comparing those does not show the change. */
bool beneath_is_stale(int folder);

/* Like lstat(), for a path below folder. Returns 0, or -1 with errno. */
int beneath_stat(int folder, const char *path, struct stat *st);

enum beneath_kind : uint8_t {
	BENEATH_LOCAL,
	BENEATH_IMAGE,  /* squashfs and the like: a new image may reuse the same times */
	BENEATH_REMOTE, /* NFS, SMB, FUSE, …: may hang, or change with no inotify event */
	/* /proc, /sys and the like. Their files have no stored contents, and reading some of them
	 * never ends. */
	BENEATH_KERNEL,
};

/* Returns the kind of file system that the open folder is on. */
enum beneath_kind beneath_kind(int fd);

/* Whether the open file is on a FUSE mount. */
bool beneath_is_fuse(int fd);

#endif
