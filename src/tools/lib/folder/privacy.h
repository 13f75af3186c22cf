/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * privacy: whether a copy of a file is public or private.
 *
 * A copy is public if others may read it, and may enter every folder from the shared folder down to
 * it, the shared folder included. Any other copy is private. Only the bits for others count, so an
 * ACL entry, such as the one that lets dht share read a file, makes no copy public.
 *
 * The image layers in containerd's content store are private too. Their modes are open, because
 * containerd closes only a folder above the store.
 */
#ifndef DHT_FOLDER_PRIVACY_H
#define DHT_FOLDER_PRIVACY_H

#include <stdbool.h>
#include <sys/stat.h>

/* Whether others may read the file, or enter the folder, that has this st_mode. */
static inline bool privacy_is_open(mode_t mode)
{
	return mode & (S_ISDIR(mode) ? S_IXOTH : S_IROTH);
}

/* Whether the open file is in a content store of containerd. Without /proc, any file may be. */
bool privacy_is_layer(int fd);

/* Whether the open file with the status *st is public. It was opened at `path` below the shared
 * folder `top`, which is -1 if the file is shared by itself. */
bool privacy_is_public(int top, const char *path, int fd, const struct stat *st);

#endif
