/* SPDX-License-Identifier: BSD-2-Clause */
/* bind_fault: builds the error message for a socket that could not be bound. */
#ifndef DHT_DAEMON_NET_BIND_FAULT_H
#define DHT_DAEMON_NET_BIND_FAULT_H

#include "conf/faults.h"
#include "daemon/conf/conf.h"

/* Call this with errno from the failed attempt. If the system is out of memory or descriptors, it
 * returns DHT_ESYSTEM and keeps errno. Otherwise it adds an error for `setting` to f, with a hint,
 * and returns DHT_EINVAL. */
int bind_fault(
	const struct conf *conf, const struct addr *a, const char *setting, struct faults *f);

#endif
