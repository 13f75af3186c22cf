/* SPDX-License-Identifier: BSD-2-Clause */
/* members: the main thread's copy of the member list (the census), and the log lines about its
 * changes. */
#ifndef DHT_DAEMON_CLUSTER_MEMBERS_H
#define DHT_DAEMON_CLUSTER_MEMBERS_H

#include "daemon/state.h"

/* Call this before daemon_start_cluster(). Returns an enum exit_code. */
int daemon_start_census(struct daemon *d);
void daemon_stop_census(struct daemon *d);

/* Refreshes d->census from the cluster thread, and returns it. The next call overwrites it. */
const struct census *daemon_census(struct daemon *d);

/* Refreshes the census, and logs which members have joined, failed or left since the last call. */
void daemon_log_members(struct daemon *d);

/* Refreshes the census, and forgets dead members whose records have all been copied to other
 * servers (replaced.h). */
void daemon_drop_replaced(struct daemon *d);

/* Asks new members for their cluster.name. If `again` is true, also retries those that have not
 * replied. */
void daemon_ask_names(struct daemon *d, bool again);

/* Writes a message that names a member whose cluster.name differs from this server's, or "" if
 * there is none. */
void daemon_names_trouble(struct daemon *d, char told[HEALTH_FAULT_MAX]);

#endif
