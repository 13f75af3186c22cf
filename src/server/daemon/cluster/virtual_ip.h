/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * virtual_ip: decides about an address on lo or on a dummy interface, if listen.address is a
 * network.
 *
 * Such an address is usually a load balancer's, so the server takes another one if it can
 * (conf/named_address.h). But it may be a router's own, and the seeds of other servers may name it.
 * So a server keeps such an address once it has had peers under it.
 */
#ifndef DHT_DAEMON_CLUSTER_VIRTUAL_IP_H
#define DHT_DAEMON_CLUSTER_VIRTUAL_IP_H

#include "daemon/state.h"

/* Call this before any socket is opened. It puts the address of the last run back into d->conf, if
 * the server keeps that. Returns an enum exit_code. */
int daemon_start_virtual_ip(struct daemon *d);

/* Whether the server has started on such an address for lack of another one, has met no peer, and
 * the machine now has a better address. At a boot, lo has its addresses before DHCP is done. */
bool daemon_has_better_address(struct daemon *d);

#endif
