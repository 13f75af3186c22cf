/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch/local_service.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define ANSWER_MS 1000

/* Resolves the path, or else the nearest folder above it that exists. */
static bool resolve(const char *path, char out[static PATH_MAX])
{
	char rest[PATH_MAX];

	snprintf(rest, sizeof(rest), "%s", path);
	while (!realpath(rest, out)) {
		char *slash = strrchr(rest, '/');
		if (!slash || slash == rest)
			return realpath(slash ? "/" : ".", out) != NULL;
		*slash = '\0';
	}
	return true;
}

static bool ask_folder(const char *folder, struct local_service *out)
{
	static const struct agent_hello nameless;
	struct line_addresses addresses;
	struct sockaddr_un name;
	struct ucred peer;
	struct stat st;

	if (stat(folder, &st) != 0 || !S_ISDIR(st.st_mode))
		return false;
	socklen_t len = agent_address(&(struct folders_top){st.st_dev, st.st_ino}, &name);
	int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return false;
	bool is_there = connect(fd, (struct sockaddr *)&name, len) == 0 &&
	                getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer,
				&(socklen_t){sizeof(peer)}) == 0;
	if (is_there)
		out->uid = peer.uid;
	if (is_there && send(fd, &nameless, sizeof(nameless), MSG_NOSIGNAL) == sizeof(nameless) &&
		poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, ANSWER_MS) == 1 &&
		recv(fd, &addresses, sizeof(addresses), 0) >=
			(ssize_t)offsetof(struct line_addresses, knows_zones) &&
		addresses.count > 0)
		out->at = addresses.at[0];
	close(fd);
	return is_there;
}

bool local_service_find(const char *path, struct local_service *out)
{
	char folder[PATH_MAX];

	out->at = (struct addr){0};
	if (!resolve(path, out->path))
		return false;
	strcpy(folder, out->path);
	for (char *end = folder + strlen(folder); end; end = strrchr(folder, '/')) {
		*end = '\0';
		out->top_len = (size_t)(end - folder);
		if (ask_folder(*folder ? folder : "/", out))
			return true;
	}
	return false;
}
