/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/log/log_out.h"

#include <string.h>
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
