/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * startup: starts the daemon's parts in the order of a table, and stops them in reverse order. A
 * part needs only the parts before it.
 */
#ifndef DHT_DAEMON_STARTUP_H
#define DHT_DAEMON_STARTUP_H

#include "daemon/state.h"

/* Starts all parts with the settings in d->conf. Returns an enum exit_code. The caller calls
 * daemon_stop() even after a failure. */
int daemon_start(struct daemon *d);
void daemon_stop(struct daemon *d);

#endif
