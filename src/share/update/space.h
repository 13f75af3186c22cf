/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * space: how much of a disk comes free if a file is removed.
 *
 * No space is freed if the file has another hard link, shares its extents with a snapshot or a
 * reflink, is in a lower layer of overlayfs, or is open in a program. If that cannot be determined,
 * assume that no space is freed.
 */
#ifndef DHT_SHARE_UPDATE_SPACE_H
#define DHT_SHARE_UPDATE_SPACE_H

#include <stdint.h>
#include <sys/stat.h>

/* Returns the bytes that are sure to come free if this file below the open folder is removed. */
uint64_t space_freed_by(int folder, const char *path);

/* Returns the bytes of an open file that are known to stay in use if it is deleted: all of them if
 * another program has it open, or else those that it shares with snapshots or reflinks. */
uint64_t space_held(int fd, const struct stat *st);

#endif
