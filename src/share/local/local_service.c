/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/local/local_service.h"

#include <poll.h>
#include <unistd.h>

#include "sys/fd.h"
#include "session/sharer.h"

#define ANSWER_MS 1000

struct local_service local_service_find(const char *path)
{
	static const struct agent_hello nameless;
	struct line_addresses addresses = {};
	struct local_service s = {};
	int fd = sharer_find(path, &s.top);

	if (fd < 0) {
		s.top = (struct folders_top){};
		fd = sharer_connect(&s.top);
	}
	if (fd < 0)
		return s;
	if (send(fd, &nameless, sizeof(nameless), MSG_NOSIGNAL) == sizeof(nameless) &&
		fd_is_ready(fd, POLLIN, ANSWER_MS) &&
		recv(fd, &addresses, sizeof(addresses), 0) > 0 && addresses.count > 0)
		s.at = addresses.name.port != 0 ? addresses.name : addresses.at[0];
	close(fd);
	return s;
}
