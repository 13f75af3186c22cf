/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * socket_acl: lets several groups connect to a Unix socket, through an ACL (acl(5)).
 *
 * A file has only one group, and only root or a member of a group can chown a file to it. An ACL
 * has neither limit.
 */
#ifndef DHT_DAEMON_CONTROL_SOCKET_ACL_H
#define DHT_DAEMON_CONTROL_SOCKET_ACL_H

#include <stddef.h>
#include <sys/types.h>

#define SOCKET_ACL_GROUPS 2

/* Lets the owner and these groups (at most SOCKET_ACL_GROUPS) connect, and nobody else. Returns 0,
 * or -1 with errno: ENOTSUP if the file system has no ACLs, EINVAL if PrivateUsers= hides a
 * group. */
int socket_acl_set(const char *path, const gid_t *groups, size_t count);

#endif
