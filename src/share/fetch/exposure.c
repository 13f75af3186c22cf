/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch/exposure.h"

#include <errno.h>
#include <libgen.h>
#include <string.h>

#include "folder/beneath.h"
#include "sys/fd.h"
#include "sys/file_acl.h"

enum sums_access exposure_of_mode(mode_t mode)
{
	mode_t right = S_ISDIR(mode) ? S_IXOTH : S_IROTH;

	return mode & right ? SUMS_PUBLIC : mode & right << 3 ? SUMS_GROUP : SUMS_OWNER;
}

static bool is_member(const struct sharer_user *u, gid_t group)
{
	for (size_t i = 0; i < u->group_count; i++)
		if (u->groups[i] == group)
			return true;
	return false;
}

/* The access check of acl(5). */
static bool may_read(const struct sharer_user *u, const char *path, const struct stat *st)
{
	mode_t needs = S_ISDIR(st->st_mode) ? S_IROTH | S_IXOTH : S_IROTH;
	struct file_acl acl = {0};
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
		bool is_his_group = (tag == ACL_GROUP_OBJ || tag == ACL_GROUP) && is_member(u, id);
		if ((tag == ACL_USER && id == u->uid) || (is_his_group && grants))
			return grants;
		is_in_group = is_in_group || is_his_group;
	}
	return !is_in_group && (st->st_mode & needs) == needs;
}

/* Whether x->folder is below x->top, and x->user may read each folder on the way. */
static bool is_reached(const struct exposure *x)
{
	char path[PATH_MAX];
	struct stat st;

	if (x->user.group_count == 0)
		return false; /* the user is not known */
	for (char *at = strcpy(path, x->folder);; at = dirname(at)) {
		if (lstat(at, &st) != 0 || !S_ISDIR(st.st_mode) || !may_read(&x->user, at, &st))
			return false;
		bool is_top = st.st_dev == x->top.device && st.st_ino == x->top.inode;
		if (is_top || strcmp(at, "/") == 0)
			return is_top;
	}
}

static void enter_folder(struct exposure *x, const char *folder)
{
	strcpy(x->folder, folder);
	x->is_served = is_reached(x);
	if (x->is_served)
		return;
	int service = sharer_find(folder, &x->top);
	x->user = sharer_user_of(service);
	fd_close(service);
	x->is_served = is_reached(x);
}

bool exposure_is_served(struct exposure *x, int fd)
{
	char path[PATH_MAX], copy[PATH_MAX];
	struct stat st;

	if (fstat(fd, &st) != 0 || !beneath_path_of(fd, path) || hidden_is_own(path))
		return false;
	const char *folder = dirname(strcpy(copy, path));
	if (strcmp(folder, x->folder) != 0)
		enter_folder(x, folder);
	return x->is_served && may_read(&x->user, path, &st);
}
