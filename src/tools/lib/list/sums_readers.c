/* SPDX-License-Identifier: BSD-2-Clause */
#include "list/sums_readers.h"

#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "folder/privacy.h"
#include "sys/file_acl.h"

enum sums_access sums_access_of(mode_t mode)
{
	if (privacy_is_open(mode))
		return SUMS_PUBLIC;
	return mode & (S_ISDIR(mode) ? S_IXGRP : S_IRGRP) ? SUMS_GROUP : SUMS_OWNER;
}

/* A name that is not private yet is as private as the list says. Nothing is opened, because the
 * owner of the folder may have made the name a link to a device. Returns whether it is there. */
static bool look_at(struct sums_readers *r, int folder, const char *path, enum sums_access listed)
{
	char acl[sizeof(r->acl)], whole[PATH_MAX + 32];
	struct stat st;
	bool is_there = fstatat(folder, path, &st, 0) == 0;
	mode_t needed = is_there && S_ISDIR(st.st_mode) ? S_IXOTH : S_IROTH;

	if (!is_there || (st.st_mode & needed)) {
		if (listed != SUMS_PUBLIC)
			*r = (struct sums_readers){0600, .uid = (uid_t)-1, .gid = (gid_t)-1};
		return is_there;
	}
	snprintf(whole, sizeof(whole), "/proc/self/fd/%d/%s", folder, path);
	ssize_t len = getxattr(whole, FILE_ACL_ACCESS, acl, sizeof(acl));
	bool is_known = len >= 0 || errno == ENODATA || errno == ENOTSUP;
	if (r->mode & S_IROTH)
		*r = (struct sums_readers){0600, .uid = st.st_uid, .gid = st.st_gid};
	else if (st.st_uid != r->uid)
		r->uid = (uid_t)-1;
	if (r->acl_len == 0 && (r->acl_len = len) > 0)
		memcpy(r->acl, acl, (size_t)len);
	/* With an ACL, the group's bits are only a mask. */
	bool has_same_acl = len == r->acl_len &&
	                    (len <= 0 || memcmp(acl, r->acl, (size_t)len) == 0);
	if (!is_known || st.st_gid != r->gid || !(st.st_mode & needed << 3) || !has_same_acl)
		r->gid = (gid_t)-1;
	return true;
}

void sums_readers_find(struct sums_readers *r, const struct sums *s, int folder, bool with_top,
	const bool *is_public)
{
	const char *before = "";
	char path[PATH_MAX];
	size_t missing_len = 0; /* of the folder above `before` that is not there, with its slash */

	*r = (struct sums_readers){.mode = 0666};
	if (with_top)
		look_at(r, folder, ".", SUMS_PUBLIC);
	for (const struct sums_entry *e = s->entries; e < s->entries + s->count; e++) {
		if (e->kind == SUMS_FOLDER && sums_has_below(s, e->name))
			look_at(r, folder, e->name, e->access);
		if (!sums_is_file(e))
			continue;
		if (strncmp(before, e->name, missing_len) != 0)
			missing_len = 0;
		for (const char *slash = e->name; missing_len == 0 && (slash = strchr(slash, '/'));
			slash++) {
			size_t len = (size_t)(slash - e->name);
			if (strncmp(before, e->name, len + 1) == 0)
				continue;
			snprintf(path, sizeof(path), "%.*s", (int)len, e->name);
			if (!look_at(r, folder, path, SUMS_PUBLIC))
				missing_len = len + 1;
		}
		before = e->name;
		bool is_known = missing_len > 0 || (is_public && is_public[e - s->entries]);
		if (!is_known || e->access != SUMS_PUBLIC)
			look_at(r, folder, e->name, e->access);
	}
}

void sums_readers_apply(const struct sums_readers *r, int fd)
{
	struct stat st;

	/* Another name of the file may be anywhere. */
	if ((r->mode & S_IROTH) || fstat(fd, &st) != 0 || st.st_nlink > 1)
		return;
	bool has_acl = fgetxattr(fd, FILE_ACL_ACCESS, NULL, 0) > 0, has_group = r->gid != (gid_t)-1;
	if ((r->uid == st.st_uid || r->uid == (uid_t)-1) && (!has_group || r->gid == st.st_gid) &&
		!has_acl && r->acl_len <= 0 && (st.st_mode & 07777) == (has_group ? 0640 : 0600))
		return;
	(void)fchmod(fd, 0600);
	if (has_group && fchown(fd, (uid_t)-1, r->gid) == 0 &&
		(r->acl_len > 0 ? fsetxattr(fd, FILE_ACL_ACCESS, r->acl, (size_t)r->acl_len, 0) == 0
				: !has_acl || fremovexattr(fd, FILE_ACL_ACCESS) == 0))
		(void)fchmod(fd, 0640);
	if (r->uid != st.st_uid && fchown(fd, r->uid, (gid_t)-1) != 0)
		return; /* only root may give it away */
}
