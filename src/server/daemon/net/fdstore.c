/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/net/fdstore.h"

#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "sys/notify.h"

static const char *const prefixes[FDSTORE_ROLES] = {
	[FDSTORE_CLIENT] = "dht-client-",
	[FDSTORE_PEER] = "dht-peer-",
	[FDSTORE_KEEP_ALIVE] = "dht-keepalive-",
};

enum fdstore_role fdstore_role_of(const char *name)
{
	for (enum fdstore_role role = FDSTORE_CLIENT; role < FDSTORE_ROLES; role++)
		if (strncmp(name, prefixes[role], strlen(prefixes[role])) == 0)
			return role;
	return FDSTORE_NONE;
}

bool fdstore_put(enum fdstore_role role, int fd)
{
	char name[FDSTORE_NAME_MAX];
	uint64_t cookie = 0;
	socklen_t len = sizeof(cookie);

	if (getsockopt(fd, SOL_SOCKET, SO_COOKIE, &cookie, &len) != 0)
		return true;
	snprintf(name, sizeof(name), "%s%" PRIx64, prefixes[role], cookie);
	return notify_with_fd(fd, "FDSTORE=1\nFDNAME=%s\nFDPOLL=0", name);
}

bool fdstore_forget(const char *name)
{
	return notify_with_fd(-1, "FDSTOREREMOVE=1\nFDNAME=%s", name);
}

bool fdstore_settle(void)
{
	int ends[2];

	if (pipe2(ends, O_CLOEXEC) != 0)
		return false;
	/* systemd closes the file that comes with BARRIER=1 once it has handled all earlier
	 * messages. */
	struct pollfd closed = {.fd = ends[0]};
	bool told = notify_with_fd(ends[1], "BARRIER=1");
	close(ends[1]);
	if (told)
		poll(&closed, 1, FDSTORE_SETTLE_MS);
	close(ends[0]);
	return told;
}
