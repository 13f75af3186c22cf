/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * privacy: whether a copy of a file is public or private.
 *
 * A copy is public if others may read it, and may enter every folder from the shared folder down to
 * it, the shared folder included. Any other copy is private. Only the bits for others count, so an
 * ACL entry, such as the one that lets dht share read a file, makes no copy public.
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

#endif
