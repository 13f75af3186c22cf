/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/update/space.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "folder/beneath.h"

#define EXTENTS 64 /* to read at a time */

/* The kernel grants a write lease only if nobody else has the file open or mapped. It refuses for
 * other users' files and on file servers, where we cannot know. SIGURG is ignored by default. */
static bool is_only_ours(int fd)
{
	return fcntl(fd, F_SETSIG, SIGURG) == 0 && fcntl(fd, F_SETLEASE, F_WRLCK) == 0 &&
	       fcntl(fd, F_SETLEASE, F_UNLCK) == 0;
}

/* overlayfs does not say which layer has a file. But a folder that several layers have counts one
 * link, and the lock file has put the top folder into the upper one. */
static bool may_be_in_lower_layer(int folder, int fd)
{
	struct statfs fs;
	struct stat top;

	return fstatfs(fd, &fs) != 0 ||
	       (fs.f_type == OVERLAYFS_SUPER_MAGIC &&
		       (fstat(folder, &top) != 0 || top.st_nlink < 2 || fstatfs(folder, &fs) != 0 ||
			       fs.f_type != OVERLAYFS_SUPER_MAGIC));
}

/* Returns the bytes of the file's extents that have one of these flags. */
static uint64_t extent_bytes(int fd, uint32_t flags)
{
	union {
		struct fiemap map;
		struct { /* older kernel headers give map.fm_extents a length of 0 */
			char head[sizeof(struct fiemap)];
			struct fiemap_extent extents[EXTENTS];
		};
	} u = {};
	uint64_t bytes = 0;

	do {
		u.map.fm_length = FIEMAP_MAX_OFFSET - u.map.fm_start;
		u.map.fm_extent_count = EXTENTS;
		if (ioctl(fd, FS_IOC_FIEMAP, &u.map) != 0)
			break;
		for (size_t i = 0; i < u.map.fm_mapped_extents; i++) {
			const struct fiemap_extent *e = &u.extents[i];
			if (e->fe_flags & flags)
				bytes += e->fe_length;
			u.map.fm_start = e->fe_logical + e->fe_length;
		}
	} while (u.map.fm_mapped_extents == EXTENTS);
	return bytes;
}

uint64_t space_freed_by(int folder, const char *path)
{
	struct stat st;
	int fd = beneath_open_file(folder, path, &st);

	if (fd < 0)
		return 0;
	uint64_t bytes = (uint64_t)st.st_blocks * 512, kept = bytes;
	/* Of a compressed extent, the size on the disk is not known. */
	if (st.st_nlink == 1 && is_only_ours(fd) && !may_be_in_lower_layer(folder, fd))
		kept = extent_bytes(fd, FIEMAP_EXTENT_SHARED | FIEMAP_EXTENT_ENCODED);
	close(fd);
	return bytes > kept ? bytes - kept : 0;
}

uint64_t space_held(int fd, const struct stat *st)
{
	uint64_t bytes = (uint64_t)st->st_blocks * 512;

	if (!is_only_ours(fd) && errno == EAGAIN && beneath_kind(fd) == BENEATH_LOCAL)
		return bytes;
	return MIN(bytes, extent_bytes(fd, FIEMAP_EXTENT_SHARED));
}
