/* SPDX-License-Identifier: BSD-2-Clause */
/* membership: how this server joins and leaves a cluster: its sockets, the cluster thread and the
 * seeds. */
#ifndef DHT_DAEMON_CLUSTER_MEMBERSHIP_H
#define DHT_DAEMON_CLUSTER_MEMBERSHIP_H

#include "daemon/state.h"

/* Opens the sockets for other servers and creates the cluster's state. Call it before the workers
 * start. Returns an enum exit_code. */
int daemon_start_cluster(struct daemon *d);
void daemon_stop_cluster(struct daemon *d);

/* Starts the cluster thread and the lookup of the seeds. Call it after the workers have started.
 * Returns an enum exit_code. */
int daemon_start_member(struct daemon *d);
void daemon_stop_member(struct daemon *d);

/* At shutdown: hands this server's records over to other members, within a time limit. The workers
 * still answer requests meanwhile. The other members expect this server to return, unless an
 * administrator has drained it and all its records have new owners. */
void daemon_leave(struct daemon *d);

/* Whether an administrator has asked for a drain, finished or not. */
bool daemon_is_draining(struct daemon *d);

/* Writes a message about the names in cluster.seeds that do not resolve, as seeds_fault() does.
 * `changed` means that the configuration `next` has different seeds; these are then resolved now,
 * with a timeout of one second. */
void daemon_try_seeds(const struct daemon *d, const struct conf *next, bool changed,
	char text[static SEEDS_FAULT_MAX]);

/* Applies the reloaded settings to the cluster thread, the keys and the seeds. */
void daemon_configure_cluster(struct daemon *d);

#endif
