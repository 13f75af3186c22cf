/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * named_address: finds this machine's address on an interface or in a network. With such a name,
 * one configuration file works for a whole fleet.
 *
 *     "eth0"            the first address of eth0: IPv4 before IPv6, but no link-local one
 *     "192.0.2.0/24"    the first address in this network, on any interface
 *
 * A large network may also contain an address that leads only to this machine's containers, and is
 * the same on every machine. So a bridge without the default route ranks after other interfaces.
 * After it comes a load balancer's virtual IP on lo or on a dummy interface (sys/interface.h).
 * Last come interfaces that are down, and those of Docker, Kubernetes and the like.
 *
 * This works without netlink, which the systemd unit does not allow.
 */
#ifndef DHT_CONF_NAMED_ADDRESS_H
#define DHT_CONF_NAMED_ADDRESS_H

#include <stddef.h>

#include "base/addr.h"

#define NAMED_ADDRESS_MAX 64 /* bytes of a name, with a NUL */

struct named_address {
	struct ip ip;                 /* ip_dummy() while the name matches no address */
	char name[NAMED_ADDRESS_MAX]; /* interface or network; "": ip was configured literally */
};

/* Parses an interface's name or a network, and looks up its address. An interface that does not
 * exist yet is accepted if it is named like eth0, br-lan, wg_office or lan.100; anything else is
 * probably a host name or a typo. Returns 0 or DHT_EMALFORMED. */
int named_address_read(const char *text, struct named_address *out);

/* Whether the name is of no interface here, and could be a host name, such as dht-a or node1. */
bool named_address_may_be_host(const struct named_address *a);

/* Returns the current address of an interface or network name, or ip_dummy() if there is none. */
struct ip named_address_find(const char *name);

/* Returns this machine's address in a network, or ip_dummy() if it has none. A loopback or
 * link-local address is found only in a network of that kind, so that 0.0.0.0/0 finds an address
 * that other machines can reach. Several interfaces may match: index 0 selects the best, and 1, 2,
 * … select the others, except those that are down or lead only to containers. */
struct ip named_address_in(const struct prefix *network, size_t index);

/* Whether this machine has this address only as a virtual IP. */
bool named_address_is_virtual_ip(const struct ip *ip);

/* Whether it has any virtual IP in the network. */
bool named_address_has_virtual_ip(const struct prefix *network);

/* Whether an interface leads to this machine's containers or virtual machines. It goes by the names
 * that container engines and hypervisors give. */
bool named_address_is_for_guests(const char *name);

/* Writes the name or the address, as it was configured. */
void named_address_format(const struct named_address *a, char text[static NAMED_ADDRESS_MAX]);
bool named_address_equal(const struct named_address *a, const struct named_address *b);

#endif
