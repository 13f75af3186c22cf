/* SPDX-License-Identifier: BSD-2-Clause */
#include "session/sharer.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "folder/privacy.h"
#include "sys/file_acl.h"
#include "sys/local_user.h"

socklen_t sharer_address(const struct folders_top *top, struct sockaddr_un *out)
{
	*out = (struct sockaddr_un){.sun_family = AF_UNIX};
	int len = snprintf(out->sun_path + 1, sizeof(out->sun_path) - 1, "dht-share/1/%llx/%llx",
		(unsigned long long)top->device, (unsigned long long)top->inode);
	return (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)len);
}

static int connect_checked(const struct folders_top *top, uid_t owner)
{
	struct sockaddr_un name;
	socklen_t len = sharer_address(top, &name);
	int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return -1;
	if (connect(fd, (struct sockaddr *)&name, len) == 0) {
		uid_t peer = local_user_of(fd);
		if (peer == owner || local_user_is_service(peer))
			return fd;
	}
	close(fd);
	return -1;
}

int sharer_connect(const struct folders_top *top)
{
	return connect_checked(top, 0);
}

int sharer_connect_folder(const struct stat *folder)
{
	return connect_checked(
		&(struct folders_top){folder->st_dev, folder->st_ino}, folder->st_uid);
}

static int find_nearest(const char *path, bool takes_owner, struct folders_top *top)
{
	char given[PATH_MAX], real[PATH_MAX], *at = given;
	struct stat st;

	snprintf(given, sizeof(given), "%s", path);
	for (; !realpath(at, real); at = dirname(at))
		if (strcmp(at, ".") == 0 || strcmp(at, "/") == 0)
			return -1;
	for (at = real;; at = dirname(at)) {
		if (stat(at, &st) == 0 && S_ISDIR(st.st_mode)) {
			*top = (struct folders_top){st.st_dev, st.st_ino};
			int fd = connect_checked(top, takes_owner ? st.st_uid : 0);
			if (fd >= 0)
				return fd;
		}
		if (strcmp(at, "/") == 0)
			return -1;
	}
}

int sharer_find(const char *path, struct folders_top *top)
{
	return find_nearest(path, true, top);
}

int sharer_find_service(const char *path)
{
	return find_nearest(path, false, &(struct folders_top){});
}

bool sharer_offers(const char *path)
{
	int fd = sharer_find(path, &(struct folders_top){});

	return fd >= 0 && close(fd) == 0;
}

struct sharer_user sharer_user_of(int fd)
{
	struct sharer_user u = {};
	socklen_t len = sizeof(u.groups) - sizeof(gid_t);
	struct ucred peer;

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof(peer)}) != 0 ||
		getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, u.groups, &len) != 0)
		return u;
	u.uid = peer.uid;
	u.group_count = len / sizeof(gid_t);
	u.groups[u.group_count++] = peer.gid;
	return u;
}

static bool is_member(const struct sharer_user *u, gid_t group)
{
	for (size_t i = 0; i < u->group_count; i++)
		if (u->groups[i] == group)
			return true;
	return false;
}

bool sharer_may_read(const struct sharer_user *u, const char *path, const struct stat *st)
{
	mode_t needs = S_ISDIR(st->st_mode) ? S_IROTH | S_IXOTH : S_IROTH;
	struct file_acl acl = {};
	bool is_in_group = false;

	if (u->uid == 0 || u->uid == st->st_uid)
		return u->uid == 0 || (st->st_mode >> 6 & needs) == needs;
	if (lgetxattr(path, FILE_ACL_ACCESS, &acl, sizeof(acl)) < 0) {
		mode_t has = st->st_mode >> (is_member(u, st->st_gid) ? 3 : 0);
		return (errno == ENODATA || errno == ENOTSUP) && (has & needs) == needs;
	}
	for (size_t i = 0; i < FILE_ACL_ENTRIES; i++) {
		const struct posix_acl_xattr_entry *e = &acl.entries[i];
		unsigned tag = le16toh(e->e_tag);
		uint32_t id = tag == ACL_GROUP_OBJ ? st->st_gid : le32toh(e->e_id);
		bool grants = (le16toh(e->e_perm) & st->st_mode >> 3 & needs) == needs;
		bool is_own_group = (tag == ACL_GROUP_OBJ || tag == ACL_GROUP) && is_member(u, id);
		if ((tag == ACL_USER && id == u->uid) || (is_own_group && grants))
			return grants;
		is_in_group = is_in_group || is_own_group;
	}
	return !is_in_group && (st->st_mode & needs) == needs;
}

bool sharer_is_shut_out(const struct sharer_user *u, const char *path)
{
	struct stat st;

	return u->uid != 0 && stat(path, &st) == 0 && !sharer_may_read(u, path, &st) &&
	       getxattr(path, FILE_ACL_ACCESS, NULL, 0) < 0;
}

mode_t sharer_find_closed(const struct sharer_user *u, const struct folders_top *top,
	const char *path, char out[static PATH_MAX])
{
	struct stat st;

	if (!realpath(path, out))
		return 0;
	for (char *slash; (slash = strrchr(out, '/')); *slash = '\0') {
		if (stat(out, &st) != 0 || (st.st_dev == top->device && st.st_ino == top->inode))
			break;
		if (sharer_is_shut_out(u, out))
			return st.st_mode;
	}
	return 0;
}

void sharer_find_private(const struct folders_top *top, const char *path, char out[static PATH_MAX])
{
	char real[PATH_MAX];
	struct stat st;

	for (char *at = realpath(path, real); at && stat(at, &st) == 0; at = dirname(at)) {
		if (S_ISDIR(st.st_mode) && !privacy_is_open(st.st_mode))
			strcpy(out, at);
		if ((st.st_dev == top->device && st.st_ino == top->inode) || strcmp(at, "/") == 0)
			return;
	}
}
