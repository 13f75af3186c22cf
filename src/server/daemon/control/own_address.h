/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * own_address: which of the configured addresses this machine does not have now.
 *
 * An address may appear after dhtd has started, and may go and come back (a VPN, DHCP, a bridge,
 * IPv6 while it is tentative). dhtd binds the address in any case (udp.h), and is degraded while it
 * is missing.
 */
#ifndef DHT_DAEMON_CONTROL_OWN_ADDRESS_H
#define DHT_DAEMON_CONTROL_OWN_ADDRESS_H

#include "base/addr.h"
#include "daemon/conf/conf.h"
#include "daemon/control/health.h"

#define OWN_ADDRESS_SEED_MAX 210

/* Writes a message that names the addresses of listen.address, listen.client_addresses and
 * metrics.listen that this machine lacks (as many as fit), and says what to do. If none is missing,
 * but listen.address is loopback and so cannot reach the seeds, the message says that. Writes "" if
 * all is well. */
void own_address_trouble(const struct conf *conf, char told[static HEALTH_FAULT_MAX]);

/* Whether the configured interface or network now has a different address, and the machine no
 * longer has the old one. */
bool own_address_has_moved(const struct named_address *a);

/* Whether a seed is another address of this machine than the one that listen.address has chosen on
 * its interface or in its network. Other servers then look for this one in the wrong place, unless
 * the seed is a load balancer. Writes a message that says so. */
bool own_address_misses_seed(
	const struct conf *conf, const struct addr *seed, char text[static OWN_ADDRESS_SEED_MAX]);

#endif
