/* SPDX-License-Identifier: BSD-2-Clause */
/* resolve: turns a list of servers as text into addresses. May block in name look-ups. */
#ifndef DHT_CLIENT_RESOLVE_H
#define DHT_CLIENT_RESOLVE_H

#include <stddef.h>
#include <sys/socket.h>

#include "base/addr.h"

/* A server's address. For a link-local one the sockaddr also has the interface. */
struct resolved {
	struct addr addr;
	struct sockaddr_storage to;
	socklen_t to_len;
	bool first; /* this address is from the first name in the list */
};

/* Turns "HOST[:PORT][,HOST[:PORT]…]" into at most max addresses, in order, without duplicates;
 * gives their number. DHT_ERR_ARGUMENT when the text is malformed, DHT_ERR_RESOLVE when none of the
 * names has an address. */
int resolve_servers(const char *list, struct resolved *out, size_t max);

/* Makes a struct resolved for a server whose address is known already. */
struct resolved resolve_addr(const struct addr *addr);

/* The address that this machine uses to reach a server; :: when no route leads there. */
struct ip resolve_local(const struct resolved *server);

#endif
