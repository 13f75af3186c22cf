/* SPDX-License-Identifier: BSD-2-Clause */
#include "tools/dht/sharer.h"

#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

socklen_t sharer_address(const struct folders_top *top, struct sockaddr_un *out)
{
	*out = (struct sockaddr_un){.sun_family = AF_UNIX};
	int len = snprintf(out->sun_path + 1, sizeof(out->sun_path) - 1, "dht-share/1/%llx/%llx",
		(unsigned long long)top->device, (unsigned long long)top->inode);
	return (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)len);
}

int sharer_connect(const struct folders_top *top)
{
	struct sockaddr_un name;
	socklen_t len = sharer_address(top, &name);
	int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0 || connect(fd, (struct sockaddr *)&name, len) == 0)
		return fd;
	close(fd);
	return -1;
}

int sharer_find(const char *path, struct folders_top *top)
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
			int fd = sharer_connect(top);
			if (fd >= 0)
				return fd;
		}
		if (strcmp(at, "/") == 0)
			return -1;
	}
}
