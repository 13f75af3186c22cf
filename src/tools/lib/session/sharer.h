/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * sharer: finds the `dht share` that shares a folder, by its abstract Unix socket for that folder.
 * share/line/agent_protocol.h says what is sent there.
 *
 * Any user can bind such a name. A socket counts only if its user may act as this machine's service
 * (sys/local_user.h), or owns the folder, in which he can do as he likes anyway.
 */
#ifndef DHT_SESSION_SHARER_H
#define DHT_SESSION_SHARER_H

#include <limits.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include "folder/folders.h"

/* Fills in the name of a shared folder's socket, and returns its length. A top of zeros gives the
 * socket of the machine's dht share, whatever it shares. */
socklen_t sharer_address(const struct folders_top *top, struct sockaddr_un *out);

/* Connects to that socket. Returns a descriptor that does not block, or -1. The folder's owner
 * does not count here. */
int sharer_connect(const struct folders_top *top);

/* The same for the folder that has this status. */
int sharer_connect_folder(const struct stat *folder);

/* Connects to the socket of the nearest shared folder that is the path or above it, and sets *top.
 * The end of the path need not exist. Returns a descriptor, or -1 if no such folder is shared. */
int sharer_find(const char *path, struct folders_top *top);

/* The same, but the folder's owner does not count. */
int sharer_find_service(const char *path);

/* Whether sharer_find() finds a folder. */
bool sharer_offers(const char *path);

/* The user that a dht share runs as. */
struct sharer_user {
	uid_t uid;
	gid_t groups[64];
	size_t group_count;
};

/* Reads that from a connection to it. If it cannot be told, the result is root. */
struct sharer_user sharer_user_of(int fd);

/* The access check of acl(5), for a file or folder with this stat. In doubt the user may not. */
bool sharer_may_read(const struct sharer_user *u, const char *path, const struct stat *st);

/* Whether the mode of a file or folder keeps that user from reading it. One that has an ACL is
 * taken to be open. */
bool sharer_is_shut_out(const struct sharer_user *u, const char *path);

/* Looks at the path, and at the folders between it and the shared one. Returns the mode of the
 * first that the user may not read, and writes its path; or returns 0. */
mode_t sharer_find_closed(const struct sharer_user *u, const struct folders_top *top,
	const char *path, char out[static PATH_MAX]);

#endif
