/* SPDX-License-Identifier: BSD-2-Clause */
/* bind_fault: says why a socket could not be bound to an address. */
#ifndef DHT_DAEMON_NET_BIND_FAULT_H
#define DHT_DAEMON_NET_BIND_FAULT_H

#include "daemon/conf/conf.h"
#include "sys/faults.h"

/* To be called with the errno of the attempt. When the system ran out of something, returns
 * DHT_ESYSTEM and leaves errno as it was. Otherwise returns DHT_EINVAL with a fault at the setting,
 * which says where to look next. */
int bind_fault(
	const struct conf *conf, const struct addr *a, const char *setting, struct faults *f);

#endif
