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

#include <limits.h>
#include <stdint.h>
#include <sys/stat.h>

#define PRIVACY_MEMO_MS 100

/* Whether others may read the file, or enter the folder, that has this st_mode. */
static inline bool privacy_is_open(mode_t mode)
{
	return mode & (S_ISDIR(mode) ? S_IXOTH : S_IROTH);
}

/* Whether the open file is in a content store of containerd. Without /proc, any file may be. */
bool privacy_is_layer(int fd);

/* The folder that was checked last. For PRIVACY_MEMO_MS, a further file in it costs one system
 * call. Initialize it with zeros, and use it for one request only. */
struct privacy_memo {
	int top, folder; /* -1: it is closed to others */
	char path[PATH_MAX];
	uint64_t until_ms;
};
void privacy_memo_fini(struct privacy_memo *m);

/* Whether the open file with the status *st is public. It was opened at `path` below the shared
 * folder `top`, which is -1 if the file is shared by itself. */
[[nodiscard]] bool privacy_is_public(
	struct privacy_memo *m, int top, const char *path, int fd, const struct stat *st);

#endif
