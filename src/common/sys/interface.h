/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * interface: what this machine's network interfaces, routes and sockets say about an address.
 *
 * This works without netlink, which dhtd's systemd unit does not allow, and sends no packet.
 */
#ifndef DHT_SYS_INTERFACE_H
#define DHT_SYS_INTERFACE_H

#include "base/addr.h"

/* Whether datagrams to this address reach this machine. True for wildcards, and when the system
 * cannot say. */
bool interface_has_address(const struct ip *ip);

bool interface_is_down(const char *name);
bool interface_is_bridge(const char *name);

/* For IPv4. */
bool interface_has_default_route(const char *name);

#define INTERFACE_SOURCES 32

/* The source addresses of the routes, which are read when they are first needed. Zero it first. */
struct interface_sources {
	bool is_read;
	size_t count;
	struct ip ips[INTERFACE_SOURCES];
};

/* Whether this address of the interface is probably a virtual IP. A load balancer with direct
 * routing needs its address on each machine behind it, on lo or on a dummy interface. A router may
 * have its own address there too, but then a route has that address as its source. Only the first
 * few hundred routes are checked. */
bool interface_has_virtual_ip(struct interface_sources *s, const char *name, const struct ip *ip);

/* Whether some process has bound a UDP socket to exactly this address. */
bool interface_has_udp_socket(const struct addr *at);

#endif
