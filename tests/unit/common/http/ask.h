/* SPDX-License-Identifier: BSD-2-Clause */
/* ask: a client that sends any bytes to an HTTP server, and looks at what comes back. */
#ifndef DHT_TESTS_HTTP_ASK_H
#define DHT_TESTS_HTTP_ASK_H

#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "base/addr.h"

#include "unit/unit.h"

static char answer[6 << 20]; /* the last one */

/* source: the client's address; NULL: any. */
static inline int ask_connect(const struct addr *at, const char *source)
{
	struct timeval patience = {.tv_sec = HANG_MS / 1000};
	struct sockaddr_storage ss;
	struct addr from;
	int fd = socket(ip_is_v4(&at->ip) ? AF_INET : AF_INET6, SOCK_STREAM, 0);

	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience));
	if (source) {
		assert_int_equal(addr_parse(source, 0, &from), 0);
		socklen_t len = addr_to_sockaddr(&from, true, &ss);
		assert_int_equal(bind(fd, (struct sockaddr *)&ss, len), 0);
	}
	socklen_t len = addr_to_sockaddr(at, ip_is_v4(&at->ip), &ss);
	assert_int_equal(connect(fd, (struct sockaddr *)&ss, len), 0);
	return fd;
}

/* Reads into `answer` until the server closes the connection. */
static inline size_t ask_read(int fd)
{
	size_t have = 0;
	ssize_t n;

	while ((n = recv(fd, answer + have, sizeof(answer) - 1 - have, 0)) > 0)
		have += (size_t)n;
	answer[have] = '\0';
	close(fd);
	return have;
}

/* Sends a request's first lines, to which this adds the last ones, and a body unless that is "".
 * Returns the answer's body. */
static inline const char *ask_from(
	const struct addr *at, const char *source, const char *lines, const char *body)
{
	int fd = ask_connect(at, source);

	dprintf(fd, "%sHost: 127.0.0.1\r\nConnection: close\r\nContent-Length: %zu\r\n\r\n%s",
		lines, strlen(body), body);
	ask_read(fd);
	const char *end = strstr(answer, "\r\n\r\n");
	return end ? end + 4 : "";
}

/* Fails unless `answer` has this text, or if it has. */
static inline void has(const char *text)
{
	if (!strstr(answer, text))
		fail_msg("no '%s' in: %.900s", text, answer);
}

static inline void has_not(const char *text)
{
	if (strstr(answer, text))
		fail_msg("'%s' in: %.900s", text, answer);
}

#endif
