/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch/exposure.h"

#include <libgen.h>
#include <string.h>

#include "folder/beneath.h"
#include "sys/fd.h"

/* Whether x->folder is below x->top, and x->user may read each folder on the way. */
static bool is_reached(const struct exposure *x)
{
	char path[PATH_MAX];
	struct stat st;

	if (x->user.group_count == 0)
		return false; /* the user is not known */
	for (char *at = strcpy(path, x->folder);; at = dirname(at)) {
		if (lstat(at, &st) != 0 || !S_ISDIR(st.st_mode) ||
			!sharer_may_read(&x->user, at, &st))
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
	return x->is_served && sharer_may_read(&x->user, path, &st);
}
