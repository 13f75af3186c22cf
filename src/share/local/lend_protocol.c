/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/local/lend_protocol.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>

struct answer {
	char byte;
	struct iovec data;
	struct msghdr message;
	alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))];
};

static void answer_init(struct answer *a, bool has_file)
{
	memset(a, 0, sizeof(*a));
	a->data = (struct iovec){&a->byte, 1};
	a->message.msg_iov = &a->data;
	a->message.msg_iovlen = 1;
	a->message.msg_control = has_file ? a->control : NULL;
	a->message.msg_controllen = has_file ? CMSG_LEN(sizeof(int)) : 0;
}

bool lend_send(int connection, int file, bool is_private)
{
	struct answer a;

	answer_init(&a, file >= 0);
	a.byte = (char)is_private;
	struct cmsghdr *c = CMSG_FIRSTHDR(&a.message);
	if (c) {
		c->cmsg_level = SOL_SOCKET;
		c->cmsg_type = SCM_RIGHTS;
		c->cmsg_len = CMSG_LEN(sizeof(file));
		memcpy(CMSG_DATA(c), &file, sizeof(file));
	}
	return sendmsg(connection, &a.message, MSG_NOSIGNAL | MSG_DONTWAIT) == 1;
}

bool lend_receive(int connection, int wait_ms, int *file, bool *is_private)
{
	struct answer a;

	*file = -1;
	while (poll(&(struct pollfd){.fd = connection, .events = POLLIN}, 1, wait_ms) < 0)
		if (errno != EINTR)
			return false;
	answer_init(&a, true);
	if (recvmsg(connection, &a.message, MSG_CMSG_CLOEXEC | MSG_DONTWAIT) != 1)
		return false;
	*is_private = a.byte;
	const struct cmsghdr *c = CMSG_FIRSTHDR(&a.message);
	if (c && c->cmsg_level == SOL_SOCKET && c->cmsg_type == SCM_RIGHTS &&
		c->cmsg_len == CMSG_LEN(sizeof(*file)))
		memcpy(file, CMSG_DATA(c), sizeof(*file));
	return true;
}
