/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * exposure: who can read a file of this machine already. That decides whether it may be the old
 * file of a download (download/old_chunks.h).
 *
 * The names of chunks tell of a file's contents, and a provider can have those chunks copied into
 * the new file, which is passed on before it is verified. So an old file must be one that this
 * machine's dht share may serve, or a public one that is as a list has brought it. It must also be
 * no more private than the new file.
 */
#ifndef DHT_SHARE_FETCH_EXPOSURE_H
#define DHT_SHARE_FETCH_EXPOSURE_H

#include "list/sums.h"
#include "session/sharer.h"

/* Remembers the folder of the last file. Initialize it with zeros. */
struct exposure {
	char folder[PATH_MAX];
	bool is_served; /* a dht share reaches that folder */
	struct folders_top top;
	struct sharer_user user;
};

/* Whether the open file is in a shared folder, and dht share may read it. In doubt it is not. */
bool exposure_is_served(struct exposure *x, int fd);

/* Returns who may read a file, or enter a folder, that has this st_mode. */
enum sums_access exposure_of_mode(mode_t mode);

#endif
