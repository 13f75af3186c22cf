/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "sys/nowait.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "sys/fd.h"

/* Whether a write to fd can block because nobody reads. A write to a socket cannot, because
 * write_some() uses MSG_DONTWAIT. */
static bool can_stall(int fd)
{
	struct stat st;

	return isatty(fd) || (fstat(fd, &st) == 0 && S_ISFIFO(st.st_mode));
}

int nowait_open(int fd)
{
	const int flags = O_WRONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC;
	char path[64];

	/* The master side of a pseudo-terminal cannot be opened again. */
	if (!can_stall(fd) || ptsname_r(fd, path, sizeof(path)) == 0)
		return fd;
	int own = open(fd_link(fd).path, flags);
	if (own < 0 && tcgetpgrp(fd) >= 0) /* after su, only this name may be open to us */
		own = open("/dev/tty", flags);
	return own >= 0 ? own : fd;
}

/* A pipe that poll() reports as writable accepts PIPE_BUF bytes at once. */
static ssize_t write_some(int fd, const char *bytes, size_t len)
{
	struct pollfd p = {.fd = fd, .events = POLLOUT};
	ssize_t n = send(fd, bytes, len, MSG_DONTWAIT | MSG_NOSIGNAL);

	if (n >= 0 || errno != ENOTSOCK)
		return n;
	if (poll(&p, 1, 0) == 1)
		return write(fd, bytes, len < PIPE_BUF ? len : PIPE_BUF);
	errno = EAGAIN;
	return -1;
}

size_t nowait_write(int fd, const char *bytes, size_t len)
{
	size_t done = 0;

	while (done < len) {
		ssize_t n = write_some(fd, bytes + done, len - done);
		if (n <= 0)
			break;
		done += (size_t)n;
	}
	return done;
}
