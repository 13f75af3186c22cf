/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * local_user: which user of this machine is at the other end of a socket, and who he is.
 *
 * Any user can bind an abstract Unix socket or connect to a loopback address, so both ends of such
 * a connection ask here. A user who cannot be told is LOCAL_USER_NONE, and has no rights. All
 * functions are thread-safe. Those that take or need a name may block on the user database.
 */
#ifndef DHT_SYS_LOCAL_USER_H
#define DHT_SYS_LOCAL_USER_H

#include <sys/types.h>

#define LOCAL_USER_NONE  ((uid_t)-1)
#define LOCAL_USER_SHARE "_dht-share"         /* the user and the group of dht-share.service */
#define LOCAL_USER_STATE "/var/lib/dht-share" /* systemd gives it to the unit's User= */

/* The peer of a connected Unix or TCP socket. There is none if our user namespace does not map him,
 * nor for a TCP socket that is closed already, or in another network namespace. */
uid_t local_user_of(int fd);

/* Looks up the user of this name, or of this uid if name is NULL. The caller frees the result. */
struct passwd *local_user_entry(const char *name, uid_t uid);

/* Resolves a name or a number. */
uid_t local_user_find(const char *name);

/* Whether this is root, or the user of this process. */
[[nodiscard]] bool local_user_is_own(uid_t uid);

/* Whether he may act as this machine's dht share: the above, and the user of dht-share.service. */
[[nodiscard]] bool local_user_is_service(uid_t uid);

/* Whether the user database lists him in this group. */
[[nodiscard]] bool local_user_is_in(uid_t uid, gid_t group);

#endif
