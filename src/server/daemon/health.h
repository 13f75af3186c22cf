/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * health: collects the current problems of every part of the daemon. control/health.h decides from
 * them whether the server is 'healthy' or 'degraded'. This module logs each change between the two,
 * and writes the status line for systemd.
 */
#ifndef DHT_DAEMON_HEALTH_H
#define DHT_DAEMON_HEALTH_H

#include "daemon/state.h"

/* Sums the counters of all threads into n. */
void daemon_read_counters(const struct daemon *d, uint64_t n[static STATS_COUNT]);

/* Updates d->health, and also d->census, d->counted and d->stored, on which it is based. It runs at
 * each tick, when the members change, and when somebody asks for the status. */
void daemon_check_health(struct daemon *d);

/* The event loop's periodic callback: updates the health and the request rate. Returns the status
 * line for systemd. */
const char *daemon_tick(void *daemon);

/* Makes the event loop log the members' changes and check the health whenever the cluster thread
 * signals a change. Returns 0, or -1 with errno. */
int daemon_watch_members(struct daemon *d);

#endif
