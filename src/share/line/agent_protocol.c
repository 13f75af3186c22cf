/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/line/agent_protocol.h"

#include <stdio.h>

socklen_t agent_address(const struct folders_top *top, struct sockaddr_un *out)
{
	*out = (struct sockaddr_un){.sun_family = AF_UNIX};
	int len = snprintf(out->sun_path + 1, sizeof(out->sun_path) - 1, "dht-share/1/%llx/%llx",
		(unsigned long long)top->device, (unsigned long long)top->inode);
	return (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)len);
}
