/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * membersfile: FOLDER/members, where a server stores the list of its cluster's members.
 *
 *     dht members 1 0123456789abcdef default\n     the format, a checksum of the rest, the cluster
 *     …                                            opaque bytes from core/cluster/cluster.h
 *
 * Each write creates a new file, syncs it, and renames it over the old one. So a start finds either
 * the complete old list or the complete new one. Only the server that holds the folder's lock
 * (statefile.h) writes the file. A release that does not know the file leaves it alone.
 */
#ifndef DHT_DAEMON_STORE_MEMBERSFILE_H
#define DHT_DAEMON_STORE_MEMBERSFILE_H

#include <stddef.h>
#include <stdint.h>

#include "daemon/store/statefile.h"

#define MEMBERSFILE_MAX ((size_t)64 << 10)

/* Reads this cluster's member list from folder/members, and returns its length; 0 if there is none.
 * An unusable file is renamed out of the way, which *found reports. If renaming fails, found->fault
 * says why. */
size_t membersfile_read(const char *folder, const char *cluster, uint8_t to[static MEMBERSFILE_MAX],
	struct statefile_found *found);

/* The same, but it changes nothing, and needs no lock. */
size_t membersfile_peek(
	const char *folder, const char *cluster, uint8_t to[static MEMBERSFILE_MAX]);

/* Writes len bytes, at most MEMBERSFILE_MAX. Returns 0 once they are on the disk. Otherwise it
 * returns an errno value, and a start finds either the new list or the old one. */
int membersfile_write(const char *folder, const char *cluster, const uint8_t *bytes, size_t len);

#endif
