/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * groups: gives control.admin_group and control.read_group access to the control socket.
 *
 * A configured group may be unknown at the start, because it comes from LDAP. The server then runs
 * without it, and looks again. The same holds for any group while the user database is silent.
 */
#ifndef DHT_DAEMON_GROUPS_H
#define DHT_DAEMON_GROUPS_H

#include "daemon/state.h"

/* Call this once, before the watchdog runs. Returns an enum exit_code. */
int daemon_start_groups(struct daemon *d);

/* Admits the known groups to a socket that was opened after the start. It looks nothing up. */
void daemon_readmit_groups(struct daemon *d);

/* Admits the groups that have appeared, and describes in `told` one that still has no access. */
void daemon_admit_groups(struct daemon *d, char told[static HEALTH_FAULT_MAX]);

#endif
