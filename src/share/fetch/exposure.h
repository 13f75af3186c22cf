/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * exposure: finds out who can already read a local file. That decides whether a download may use
 * the file as the old version for a delta (download/old_chunks.h).
 *
 * A delta can leak the old file in two ways. The chunk hashes in the request reveal something about
 * its contents. And a provider can tell the receiver to copy old chunks into the new file, which is
 * passed on to other machines before it is verified.
 *
 * So the old file must be one that this machine's dht share may serve anyway, or a world-readable
 * file that is unchanged since it was fetched with a list. It must also be no more private than the
 * new file.
 */
#ifndef DHT_SHARE_FETCH_EXPOSURE_H
#define DHT_SHARE_FETCH_EXPOSURE_H

#include "list/sums_readers.h"
#include "session/sharer.h"

/* Caches the result for the folder of the last file that was checked. Initialize it with zeros. */
struct exposure {
	char folder[PATH_MAX];
	bool is_served; /* that folder is shared, and dht share may read the path to it */
	struct folders_top top;
	struct sharer_user user;
};

/* Whether the open file is in a shared folder, and dht share may read it. In doubt it is not. */
bool exposure_is_served(struct exposure *x, int fd);

#endif
