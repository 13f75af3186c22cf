/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/store/folder_owner.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

/* Chowns only regular files with a single link, so that nobody can trick root into giving away
 * another file through a link. */
static void hand_over(int folder, const char *name, const struct stat *owner)
{
	struct stat st;

	if (fstatat(folder, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(st.st_mode) &&
		st.st_uid == 0 && st.st_nlink == 1)
		(void)!fchownat(folder, name, owner->st_uid, owner->st_gid, AT_SYMLINK_NOFOLLOW);
}

void folder_owner_become(const char *folder)
{
	struct stat owner;
	DIR *dir = geteuid() == 0 ? opendir(folder) : NULL;

	if (!dir)
		return;
	if (fstat(dirfd(dir), &owner) == 0 && owner.st_uid != 0) {
		for (const struct dirent *d; (d = readdir(dir));)
			hand_over(dirfd(dir), d->d_name, &owner);
		setfsgid(owner.st_gid);
		setfsuid(owner.st_uid);
	}
	closedir(dir);
}
