/* SPDX-License-Identifier: BSD-2-Clause */
#include "folder/root_path.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/keyed.h"
#include "folder/beneath.h"

/* Resolves p->given to the folder's real path, and to the file's name if it is a single file.
 * Returns false with errno on failure. */
static bool resolve(struct root_path *p)
{
	char path[PATH_MAX];
	struct stat st;

	if (!realpath(p->given, path))
		return false;
	if (stat(path, &st) != 0 || (!S_ISDIR(st.st_mode) && !S_ISREG(st.st_mode))) {
		errno = ENOENT;
		return false;
	}
	p->only[0] = '\0';
	if (S_ISREG(st.st_mode)) {
		char *slash = strrchr(path, '/');
		snprintf(p->only, sizeof(p->only), "%s", slash + 1);
		slash[slash == path] = '\0';
	}
	strcpy(p->path, path);
	return true;
}

/* Records which components of the user's path are symbolic links, and a hash of their targets. */
static void read_links(struct root_path *p)
{
	static const uint8_t key[KEYED_KEY_LEN];
	char path[PATH_MAX], target[PATH_MAX];
	size_t len = strlen(p->given);
	uint64_t part = 1;

	p->links = p->targets = 0;
	for (size_t i = 1; i <= len && part != 0; i++) {
		if (p->given[i] != '/' && p->given[i] != '\0')
			continue;
		memcpy(path, p->given, i);
		path[i] = '\0';
		ssize_t n = readlink(path, target, sizeof(target));
		if (n >= 0) {
			uint64_t both[] = {p->targets, keyed_hash64(key, target, (size_t)n)};
			p->links |= part;
			p->targets = keyed_hash64(key, both, sizeof(both));
		}
		part <<= 1;
	}
}

/* Resolves the path again if one of its symbolic links has a new target. Returns false if none has,
 * or if a component has become a link, which is not followed. */
static bool follow_links(struct root_path *p)
{
	struct root_path now = *p;

	read_links(&now);
	if (now.targets == p->targets || (now.links & ~p->links) != 0 || !resolve(&now))
		return false;
	now.links = p->links;
	*p = now;
	return true;
}

bool root_path_is_there(struct root_path *p)
{
	struct stat st;

	return !follow_links(p) && lstat(p->path, &st) == 0 && st.st_dev == p->device &&
	       st.st_ino == p->inode;
}

int root_path_open(struct root_path *p)
{
	struct stat st;
	int fd;

	if (p->path[0]) {
		(void)follow_links(p);
	} else {
		read_links(p);
		if (!resolve(p))
			return -1;
	}
	fd = beneath_open_top(p->path);
	if (fd >= 0 && fstat(fd, &st) == 0) {
		p->device = st.st_dev;
		p->inode = st.st_ino;
	}
	return fd;
}
