/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/control/control_socket.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/err.h"
#include "base/secretfile.h"
#include "daemon/log/log.h"
#include "sys/fd.h"
#include "sys/file_acl.h"
#include "sys/group.h"

#define LOCK_TRIES 10

[[gnu::format(printf, 2, 3)]] static int refuse(char *reason, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(reason, CONTROL_SOCKET_REASON, format, args);
	va_end(args);
	return DHT_ESYSTEM;
}

static void set_none(struct control_socket *s)
{
	*s = (struct control_socket){.fd = -1, .lock_fd = -1, .admin_gid = GROUP_NONE};
}

/* ---- The folder ---- */

static int make_missing(const char *folder, char *reason)
{
	mode_t before = umask(0022);
	int err = mkdir(folder, 0755);
	int why = errno;

	umask(before);
	if (err == 0 || why == EEXIST)
		return 0;
	return refuse(reason, "cannot create the folder %s of the control socket: %s", folder,
		strerror(why));
}

/* Users who may rename and remove files in the folder could put a socket of their own in place of
 * ours. */
static int check_folder(const char *folder, bool is_asked_for, char *reason)
{
	struct stat st;

	if (stat(folder, &st) != 0)
		return refuse(reason,
			"cannot use the folder %s of the control socket: %s: create it, or change "
			"control.socket",
			folder, strerror(errno));
	if (!S_ISDIR(st.st_mode))
		return refuse(reason, "%s is not a folder: change control.socket", folder);
	if (st.st_uid != 0 && st.st_uid != geteuid())
		return refuse(reason,
			"user %u owns the folder %s and could replace the control socket: change "
			"control.socket",
			(unsigned)st.st_uid, folder);
	if (!(st.st_mode & (S_IWGRP | S_IWOTH)) || (st.st_mode & S_ISVTX))
		return 0;
	char word[PATH_MAX];
	if (!secretfile_shell_word(word, sizeof(word), folder))
		strcpy(word, "FOLDER");
	if (is_asked_for)
		return refuse(reason,
			"others can write to the folder %s and replace the control socket: "
			"change control.socket",
			folder);
	/* Kubernetes creates its volumes world-writable, so only warn. */
	log_warning(
		"others can write to the folder %s and replace the control socket: chmod go-w %s",
		folder, word);
	return 0;
}

static int prepare_folder(const char *path, bool make_folder, char *reason)
{
	char copy[sizeof(((struct sockaddr_un *)NULL)->sun_path)];

	snprintf(copy, sizeof(copy), "%s", path);
	const char *folder = dirname(copy);
	int err = make_folder ? make_missing(folder, reason) : 0;
	return err ? err : check_folder(folder, !make_folder, reason);
}

bool control_socket_lacks_folder(const char *path)
{
	return eaccess(dirname(strdupa(path)), W_OK) != 0;
}

/* ---- The lock ---- */

static void lock_path(const char *path, char out[static PATH_MAX])
{
	snprintf(out, PATH_MAX, "%s.lock", path);
}

static bool still_there(const char *path, dev_t dev, ino_t ino)
{
	struct stat st;

	return lstat(path, &st) == 0 && st.st_dev == dev && st.st_ino == ino;
}

/* Tries to lock fd. Returns 1 if it holds the lock, 0 if the lock file was removed meanwhile, or
 * DHT_ESYSTEM. */
static int lock_taken(int fd, const char *path, const char *socket_path, char *reason)
{
	struct stat st;

	if (fstat(fd, &st) != 0 || !S_ISREG(st.st_mode) ||
		(st.st_uid != geteuid() && st.st_uid != 0))
		return refuse(reason,
			"%s is not our lock file: remove it, or change control.socket", path);
	if (flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
		return refuse(reason,
			"another dhtd serves %s: stop it, or give this one another control.socket",
			socket_path);
	/* On a file system without locks, connecting to an existing socket still shows whether it
	 * is in use. */
	return still_there(path, st.st_dev, st.st_ino);
}

/* Explains why the lock file cannot be opened. Often it does not exist, and its folder belongs to
 * another user. */
static int refuse_lock(const char *path, int error, char *reason)
{
	struct stat st;

	if (lstat(path, &st) == 0)
		return refuse(reason,
			"cannot open %s: %s: remove it when no other dhtd runs, or change "
			"control.socket",
			path, strerror(error));
	return refuse(reason, "cannot create %s: %s: %s", path, strerror(error),
		error == EACCES ? "run systemctl start dht, or put the socket into a folder of "
				  "your own with --control"
				: "change control.socket");
}

/* Returns the file descriptor of the lock, or DHT_ESYSTEM. */
static int take_lock(const char *socket_path, char *reason)
{
	char path[PATH_MAX];

	lock_path(socket_path, path);
	for (int i = 0; i < LOCK_TRIES; i++) {
		int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
		if (fd < 0)
			return refuse_lock(path, errno, reason);
		int taken = lock_taken(fd, path, socket_path, reason);
		if (taken > 0)
			return fd;
		close(fd);
		if (taken < 0)
			return taken;
	}
	return refuse(
		reason, "the lock file %s keeps being removed: is another dhtd starting?", path);
}

/* ---- A socket that exists already ---- */

/* Returns 0 if nobody listens on the socket, otherwise an errno value. */
static int connect_to(const struct sockaddr_un *at)
{
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0)
		return errno;
	int why = connect(fd, (const struct sockaddr *)at, sizeof(*at)) == 0 ? EISCONN : errno;
	close(fd);
	return why == ECONNREFUSED || why == ENOENT ? 0 : why;
}

static int remove_stale(const struct sockaddr_un *at, char *reason)
{
	const char *path = at->sun_path;
	struct stat st;

	if (lstat(path, &st) != 0) {
		if (errno == ENOENT)
			return 0;
		return refuse(reason, "cannot stat %s: %s", path, strerror(errno));
	}
	if (!S_ISSOCK(st.st_mode))
		return refuse(reason,
			"%s exists and is not a socket: remove it, or change control.socket", path);
	int why = connect_to(at);
	/* EAGAIN means that a process listens, but its backlog is full. */
	if (why == EISCONN || why == EAGAIN)
		return refuse(reason,
			"another process listens on %s: stop it, or change control.socket", path);
	if (why)
		return refuse(reason, "cannot tell whether somebody listens on %s: %s", path,
			strerror(why));
	if (unlink(path) == 0 || errno == ENOENT)
		return 0;
	return refuse(reason, "cannot remove the old socket %s: %s", path, strerror(errno));
}

/* ---- The socket ---- */

static int bind_closed(struct control_socket *s, const struct sockaddr_un *at, char *reason)
{
	struct stat st;

	s->fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (s->fd < 0)
		return refuse(reason, "cannot create a socket: %s", strerror(errno));
	mode_t before = umask(0177);
	int err = bind(s->fd, (const struct sockaddr *)at, sizeof(*at));
	int why = errno;
	umask(before);
	if (err != 0)
		return refuse(reason, "cannot create the control socket %s: %s", at->sun_path,
			strerror(why));
	if (lstat(at->sun_path, &st) != 0)
		return refuse(reason,
			"the control socket %s disappeared right after it was created: %s",
			at->sun_path, strerror(errno));
	s->dev = st.st_dev;
	s->ino = st.st_ino;
	return 0;
}

/* Whether the socket already belongs to the admin group, as it does if that is this process's own
 * group. Then no chown is needed, which a sandbox may forbid. */
static bool has_group(const struct control_socket *s)
{
	struct stat st;

	return lstat(s->path, &st) == 0 && st.st_gid == s->admin_gid;
}

int control_socket_let_change(struct control_socket *s, gid_t group)
{
	s->admin_gid = group;
	if (!s->path)
		return 0;
	/* A process cannot chown a file to a group that it is not in, but it can grant that group
	 * access through an ACL. */
	bool owns = has_group(s) || lchown(s->path, (uid_t)-1, group) == 0;
	return owns ? chmod(s->path, 0660) : control_socket_set_acl(s->path, &group, 1);
}

int control_socket_let_read(struct control_socket *s, gid_t group)
{
	const gid_t both[] = {group, s->admin_gid};

	if (!s->path)
		return 0;
	return control_socket_set_acl(s->path, both, s->admin_gid == GROUP_NONE ? 1 : 2);
}

static int listen_there(const struct control_socket *s, char *reason)
{
	if (listen(s->fd, CONTROL_BACKLOG) == 0)
		return 0;
	return refuse(reason, "cannot listen on %s: %s", s->path, strerror(errno));
}

int control_socket_open(struct control_socket *s, const char *path, bool make_folder,
	char reason[static CONTROL_SOCKET_REASON])
{
	struct sockaddr_un at = {.sun_family = AF_UNIX};
	size_t len = strlen(path);

	set_none(s);
	reason[0] = '\0';
	if (len == 0 || len >= sizeof(at.sun_path))
		return refuse(reason,
			"the path of the control socket has %zu bytes, but must have 1 to %zu: "
			"change control.socket",
			len, sizeof(at.sun_path) - 1);
	memcpy(at.sun_path, path, len);
	s->path = strdup(path);
	if (!s->path)
		return refuse(reason, "%s", err_text(DHT_ENOMEM));
	int err = prepare_folder(path, make_folder, reason);
	if (err == 0) {
		s->lock_fd = take_lock(path, reason);
		err = s->lock_fd < 0 ? s->lock_fd : 0;
	}
	if (err == 0)
		err = remove_stale(&at, reason);
	if (err == 0)
		err = bind_closed(s, &at, reason);
	if (err == 0)
		err = listen_there(s, reason);
	if (err)
		control_socket_close(s);
	return err;
}

void control_socket_adopt(struct control_socket *s, int fd)
{
	set_none(s);
	s->fd = fd;
	fcntl(fd, F_SETFD, FD_CLOEXEC);
	fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK);
}

/* Removes the lock file while we still hold the lock. Another dhtd that has opened it either finds
 * it locked, or sees that it is gone and creates a new one. */
static void remove_lock(const struct control_socket *s, const char *socket_path)
{
	char path[PATH_MAX];
	struct stat st;

	lock_path(socket_path, path);
	if (fstat(s->lock_fd, &st) == 0 && still_there(path, st.st_dev, st.st_ino))
		unlink(path);
}

void control_socket_close(struct control_socket *s)
{
	if (s->path && still_there(s->path, s->dev, s->ino))
		unlink(s->path);
	if (s->path && s->lock_fd >= 0)
		remove_lock(s, s->path);
	fd_close(s->lock_fd);
	fd_close(s->fd);
	free(s->path);
	set_none(s);
}

/* ---- The peer ---- */

int control_peer_of(const struct control_socket *s, int fd, struct control_peer *peer)
{
	struct ucred who;
	socklen_t len = sizeof(who);

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &who, &len) != 0)
		return DHT_ESYSTEM;
	bool owner = who.uid == 0 || (who.uid == geteuid() && who.uid != OVERFLOW_ID);
	*peer = (struct control_peer){
		.uid = who.uid,
		.gid = who.gid,
		.pid = who.pid,
		.may_change = owner || group_has_peer(s->admin_gid, fd),
		.is_owner = owner,
	};
	return 0;
}

void control_peer_format(const struct control_peer *peer, char text[static CONTROL_PEER_TEXT])
{
	char user[40];

	if (peer->uid == 0)
		strcpy(user, "root");
	else if (peer->uid == OVERFLOW_ID)
		strcpy(user, "a user whom PrivateUsers= hides");
	else
		snprintf(user, sizeof(user), "user %u", (unsigned)peer->uid);
	snprintf(text, CONTROL_PEER_TEXT, "%s (process %d)", user, (int)peer->pid);
}

/* ---- The ACL ---- */

#define CONNECT (ACL_READ | ACL_WRITE)

int control_socket_set_acl(const char *path, const gid_t *groups, size_t count)
{
	struct file_acl acl = {};
	struct stat st;
	uint16_t own = 0;
	size_t n = 0;

	assert(count <= CONTROL_SOCKET_GROUPS);
	if (lstat(path, &st) != 0)
		return -1;
	for (size_t i = 0; i < count; i++)
		own |= groups[i] == st.st_gid ? CONNECT : 0;
	file_acl_add(&acl, &n, ACL_USER_OBJ, CONNECT, FILE_ACL_NO_ID);
	file_acl_add(&acl, &n, ACL_GROUP_OBJ, own, FILE_ACL_NO_ID);
	for (size_t i = 0; i < count; i++)
		if (groups[i] != st.st_gid)
			file_acl_add(&acl, &n, ACL_GROUP, CONNECT, groups[i]);
	file_acl_add(&acl, &n, ACL_MASK, CONNECT, FILE_ACL_NO_ID);
	file_acl_add(&acl, &n, ACL_OTHER, 0, FILE_ACL_NO_ID);
	return lsetxattr(path, FILE_ACL_ACCESS, &acl, file_acl_len(n), 0);
}
