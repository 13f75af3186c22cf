/* SPDX-License-Identifier: BSD-2-Clause */
/* fd: small operations on file descriptors. A negative descriptor stands for none. */
#ifndef DHT_SYS_FD_H
#define DHT_SYS_FD_H

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

/* Closes the descriptor, if there is one. errno stays as it is. */
static inline void fd_close(int fd)
{
	int saved = errno;

	if (fd >= 0)
		close(fd);
	errno = saved;
}

/* Like fd_close(), and sets *fd to -1. */
static inline void fd_clear(int *fd)
{
	fd_close(*fd);
	*fd = -1;
}

struct fd_link {
	char path[32];
};

/* Returns the descriptor's link in /proc, for calls that only take a path. The link leads to the
 * open file even if that was renamed or deleted. */
static inline struct fd_link fd_link(int fd)
{
	struct fd_link link;

	snprintf(link.path, sizeof(link.path), "/proc/self/fd/%d", fd);
	return link;
}

/* Waits up to wait_ms for these events of poll(), or for an error. A signal ends the wait. */
static inline bool fd_is_ready(int fd, short events, int wait_ms)
{
	return poll(&(struct pollfd){.fd = fd, .events = events}, 1, wait_ms) > 0;
}

/* Reads as much of a small file as fits, as a string. It follows no link at the end of the path,
 * and never waits for a FIFO. Returns false, with an empty string, if nothing was read. This is
 * safe in a signal handler. */
static inline bool fd_read_text(int folder, const char *path, char *text, size_t size)
{
	int fd = openat(folder, path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	size_t len = 0;
	ssize_t n;

	while (fd >= 0 && len < size - 1 && (n = read(fd, text + len, size - 1 - len)) > 0)
		len += (size_t)n;
	text[len] = '\0';
	fd_close(fd);
	return len > 0;
}

#endif
