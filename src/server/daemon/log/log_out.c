/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/log/log_out.h"

#include <linux/sockios.h>
#include <poll.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/un.h>

bool log_out_journal(int fd, const char *path, struct iovec *pieces, size_t count)
{
	struct sockaddr_un to = {.sun_family = AF_UNIX};
	struct msghdr h = {
		.msg_name = &to,
		.msg_namelen = sizeof(to),
		.msg_iov = pieces,
		.msg_iovlen = count,
	};

	strncpy(to.sun_path, path, sizeof(to.sun_path) - 1);
	return sendmsg(fd, &h, MSG_DONTWAIT | MSG_NOSIGNAL) >= 0;
}

/* The journal ignores an empty datagram, and reads it only when it has handled those before it. */
void log_out_wait(int fd, const char *path, unsigned limit_ms)
{
	int unread;

	log_out_journal(fd, path, nullptr, 0);
	while (limit_ms-- > 0 && ioctl(fd, SIOCOUTQ, &unread) == 0 && unread > 0)
		poll(nullptr, 0, 1);
}
