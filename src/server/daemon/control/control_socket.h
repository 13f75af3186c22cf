/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * control_socket: creates a listening Unix socket that unauthorized users can never open, not even
 * for a moment, and identifies the user at the other end of a connection.
 *
 * How the socket is created:
 * - A lock file next to it (PATH.lock) is held while the socket is in use. It distinguishes a
 *   running dhtd from the leftovers of a dead one.
 * - If a socket exists already, dhtd tries to connect to it, and removes it only if nobody listens.
 *   It never removes a file that is not a socket.
 * - The umask is 0177 during bind(), so at first only the owner has access. Then the socket gets
 *   its group, and last its mode. A second group, or one that this process is not in, gets access
 *   through an ACL.
 * - A folder in which other users could replace the socket is refused. For the default path that is
 *   only a warning, because a container's volume there is world-writable. A missing default folder
 *   is created (0755); under systemd it exists.
 *
 * The umask belongs to the whole process, so other threads must create only files of mode 0600.
 */
#ifndef DHT_DAEMON_CONTROL_CONTROL_SOCKET_H
#define DHT_DAEMON_CONTROL_CONTROL_SOCKET_H

#include <stddef.h>
#include <sys/types.h>

#define CONTROL_BACKLOG       64
#define CONTROL_SOCKET_REASON 300

struct control_socket {
	int fd;      /* listening, non-blocking, close-on-exec; -1: none */
	int lock_fd; /* the lock file; -1 if systemd made the socket */
	char *path;  /* NULL if systemd made the socket, which we must not remove */
	dev_t dev;   /* dev and ino identify our socket file, so that no other is removed */
	ino_t ino;
	gid_t admin_gid; /* this group may change the server, like root; (gid_t)-1: none */
};

/* Creates the socket, to which only the owner may connect (mode 0600). Set make_folder for the
 * default path, whose folder is created if it is missing. Returns 0, or DHT_ESYSTEM with a one-line
 * message in `reason`. */
int control_socket_open(struct control_socket *s, const char *path, bool make_folder,
	char reason[static CONTROL_SOCKET_REASON]);

/* Whether the socket's folder is missing or not writable, as a mount point is before its mount. */
bool control_socket_lacks_folder(const char *path);

/* The first lets the members of a group connect and change the server. The second gives another
 * group read-only access, and must be called again after the first. Neither changes the permissions
 * of a socket that systemd has made. They return 0, or -1 with errno. */
int control_socket_let_change(struct control_socket *s, gid_t group);
int control_socket_let_read(struct control_socket *s, gid_t group);

/* Takes ownership of a listening socket that systemd has made. */
void control_socket_adopt(struct control_socket *s, int fd);

/* Closes the socket, and removes the files that control_socket_open() created, if they still
 * exist. */
void control_socket_close(struct control_socket *s);

struct control_peer {
	uid_t uid;
	gid_t gid;
	pid_t pid;
	bool may_change;
	bool is_owner; /* root, or this process's own user */
};

#define CONTROL_PEER_TEXT 80

/* Describes the peer for the log: "root (process 5)". It does not look up user names, because that
 * can block. */
void control_peer_format(const struct control_peer *peer, char text[static CONTROL_PEER_TEXT]);

/* Finds out who has connected, by SO_PEERCRED and SO_PEERGROUPS. Sets may_change for root, this
 * process's own user and members of s->admin_gid. Returns 0 or DHT_ESYSTEM. */
int control_peer_of(const struct control_socket *s, int fd, struct control_peer *peer);

#define CONTROL_SOCKET_GROUPS 2

/* Lets the owner and these groups (at most CONTROL_SOCKET_GROUPS) connect, and nobody else. It uses
 * an ACL (acl(5)), because a file has only one group, and only root or a member of a group can
 * chown a file to it. Returns 0, or -1 with errno: ENOTSUP if the file system has no ACLs, EINVAL
 * if PrivateUsers= hides a group. */
int control_socket_set_acl(const char *path, const gid_t *groups, size_t count);

#endif
