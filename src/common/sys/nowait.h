/* SPDX-License-Identifier: BSD-2-Clause */
/* nowait: writes to standard output or error without waiting for their reader. */
#ifndef DHT_SYS_NOWAIT_H
#define DHT_SYS_NOWAIT_H

#include <stddef.h>

/* Returns a non-blocking descriptor for the same pipe or terminal as fd. It reopens the file,
 * because setting O_NONBLOCK on fd would affect all processes that share it, such as a shell.
 * Returns fd itself if that is neither a pipe nor a terminal, or cannot be reopened (it belongs to
 * another user). */
int nowait_open(int fd);

/* Writes as much as fd accepts without blocking, and returns the number of bytes. If that is less
 * than len, errno is EAGAIN for a slow reader, or else the error. One thread at a time may call it.
 * It can still block if nowait_open() could not reopen the file: on a terminal whose buffer is
 * nearly full, or on a pipe that another process also writes to. */
size_t nowait_write(int fd, const char *bytes, size_t len);

#endif
