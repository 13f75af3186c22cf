/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "sys/notify.h"

#include <errno.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* The queue of messages that systemd has not accepted yet, oldest first. */
static struct {
	char text[NOTIFY_KEPT][NOTIFY_MAX];
	size_t count;
} kept;

/* Converts a path, or an abstract socket name that begins with '@'. Returns false for anything
 * else. */
static bool address_of(const char *name, struct sockaddr_un *to, socklen_t *len)
{
	size_t n = strlen(name);

	if ((name[0] != '/' && name[0] != '@') || n < 2 || n >= sizeof(to->sun_path))
		return false;
	*to = (struct sockaddr_un){.sun_family = AF_UNIX};
	memcpy(to->sun_path, name, n);
	if (name[0] == '@')
		to->sun_path[0] = '\0';
	*len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + n);
	return true;
}

static bool is_passing(int why)
{
	switch (why) {
	case EAGAIN:
	case EINTR:
	case EMFILE:
	case ENFILE:
	case ENOBUFS:
	case ENOMEM:
	case ETOOMANYREFS: return true;
	default: return false;
	}
}

/* Sends text, with the descriptor fd attached unless that is -1. Returns 0, or -1 with errno. */
static int send_to(int over, const struct sockaddr_un *to, socklen_t len, const char *text, int fd)
{
	union {
		char bytes[CMSG_SPACE(sizeof(int))];
		struct cmsghdr align;
	} control = {0};
	struct iovec all = {.iov_base = (void *)(uintptr_t)text, .iov_len = strlen(text)};
	struct msghdr h = {
		.msg_name = (void *)(uintptr_t)to,
		.msg_namelen = len,
		.msg_iov = &all,
		.msg_iovlen = 1,
	};

	if (fd >= 0) {
		h.msg_control = &control;
		h.msg_controllen = sizeof(control.bytes);
		struct cmsghdr *c = CMSG_FIRSTHDR(&h);
		*c = (struct cmsghdr){.cmsg_level = SOL_SOCKET,
			.cmsg_type = SCM_RIGHTS,
			.cmsg_len = CMSG_LEN(sizeof(fd))};
		memcpy(CMSG_DATA(c), &fd, sizeof(fd));
	}
	return sendmsg(over, &h, MSG_DONTWAIT | MSG_NOSIGNAL) < 0 ? -1 : 0;
}

/* Returns false if the caller should retry later. Returns true if the message was sent, or can
 * never be sent. */
static bool tell_systemd(const char *text, int with)
{
	const char *name = getenv("NOTIFY_SOCKET");
	struct sockaddr_un to;
	socklen_t len;

	if (!name || !address_of(name, &to, &len))
		return true;
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return !is_passing(errno);
	bool done = send_to(fd, &to, len, text, with) == 0 || !is_passing(errno);
	close(fd);
	return done;
}

static void forget_oldest(void)
{
	memmove(kept.text[0], kept.text[1], (NOTIFY_KEPT - 1) * sizeof(kept.text[0]));
	kept.count--;
}

/* Sends the queued messages. Returns true if none is left. */
static bool tell_kept(void)
{
	while (kept.count > 0 && tell_systemd(kept.text[0], -1))
		forget_oldest();
	return kept.count == 0;
}

void notify_state(const char *format, ...)
{
	va_list args;

	if (kept.count == NOTIFY_KEPT)
		forget_oldest();
	va_start(args, format);
	vsnprintf(kept.text[kept.count++], NOTIFY_MAX, format, args);
	va_end(args);
	tell_kept();
}

bool notify_with_fd(int fd, const char *format, ...)
{
	char text[NOTIFY_MAX];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	return tell_kept() && tell_systemd(text, fd);
}
