/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * sharer: finds the `dht share` process that shares a folder. That process listens on an abstract
 * Unix socket for each shared folder. share/local/agent_protocol.h describes the messages.
 *
 * Any user can bind an abstract name, so the user at the other end is checked. That user is trusted
 * if it may act as this machine's service (sys/local_user.h). The folder's owner is trusted too,
 * because the owner can change the folder's contents anyway.
 */
#ifndef DHT_SESSION_SHARER_H
#define DHT_SESSION_SHARER_H

#include <limits.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include "folder/folders.h"

/* Fills in the address of a shared folder's socket, and returns its length. `top` identifies the
 * folder. If it is all zeros, the result is the general socket of this machine's dht share, which
 * belongs to no particular folder. */
socklen_t sharer_address(const struct folders_top *top, struct sockaddr_un *out);

/* Connects to the socket that sharer_address() names. Returns a non-blocking descriptor, or -1.
 * Only the service's user is trusted here, not the folder's owner. */
int sharer_connect(const struct folders_top *top);

/* Like sharer_connect(), for the folder with this stat. It also trusts the folder's owner. */
int sharer_connect_folder(const struct stat *folder);

/* Finds the nearest shared folder: the path itself, or the closest folder above it. Connects to its
 * socket, and sets *top. The last components of the path need not exist. Returns a descriptor, or
 * -1 if no such folder is shared. */
int sharer_find(const char *path, struct folders_top *top);

/* Like sharer_find(), but trusts only the service's user, not the folder's owner. */
int sharer_find_service(const char *path);

/* Whether sharer_find() finds a folder. */
bool sharer_offers(const char *path);

/* The user that a dht share runs as. */
struct sharer_user {
	uid_t uid;
	gid_t groups[64];
	size_t group_count;
};

/* Returns the user and groups of the dht share at the other end of the connection `fd`. If they
 * cannot be determined, returns root. */
struct sharer_user sharer_user_of(int fd);

/* Whether the user may read the file or folder that has this path and stat, by the rules of acl(5).
 * Returns false if the ACL cannot be read. */
[[nodiscard]] bool sharer_may_read(
	const struct sharer_user *u, const char *path, const struct stat *st);

/* Whether the mode bits of a file or folder forbid the user to read it. If it has an ACL, it is
 * assumed to be readable, and the result is false. */
bool sharer_is_shut_out(const struct sharer_user *u, const char *path);

/* Checks the path, and then each folder above it, up to but not including the shared folder `top`.
 * For the first of them that the user may not read, writes its path to `out` and returns its mode.
 * Returns 0 if the user may read them all. */
mode_t sharer_find_closed(const struct sharer_user *u, const struct folders_top *top,
	const char *path, char out[static PATH_MAX]);

/* Looks for a folder that other users may not enter (folder/privacy.h), from the path up to and
 * including the shared folder `top`. If there is one, writes its path to `out`. */
void sharer_find_private(
	const struct folders_top *top, const char *path, char out[static PATH_MAX]);

#endif
