/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/line/agent_protocol.h"

#include "tools/dht/sharer.h"

socklen_t agent_address(const struct folders_top *top, struct sockaddr_un *out)
{
	return sharer_address(top, out);
}
