/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * group: resolves a Unix group, given as a name or a number, to its gid.
 *
 * Inside a user namespace (PrivateUsers=) the kernel shows every unmapped user and group as 65534.
 * Anybody could seem to be in that group, so it never gets any rights here.
 */
#ifndef DHT_SYS_GROUP_H
#define DHT_SYS_GROUP_H

#include <sys/types.h>

#define GROUP_NONE  ((gid_t)-1)
#define OVERFLOW_ID 65534 /* the uid and gid of all unmapped users */
#define GROUPS_MAX  65536 /* the most groups of one process in Linux */

/* The first and the largest size of the buffer for an entry of the user database. */
#define NSS_ROOM_MIN ((size_t)16 << 10)
#define NSS_ROOM_MAX ((size_t)256 << 20)

/* Returns the gid. Returns GROUP_NONE if there is no such group, if the text is empty or NULL, and
 * for OVERFLOW_ID. */
gid_t group_find(const char *group);

/* Whether the process at the other end of a Unix socket had this group when it connected. */
[[nodiscard]] bool group_has_peer(gid_t group, int fd);

#endif
