/* SPDX-License-Identifier: BSD-2-Clause */
/* statistics: keeps the request rates and the tracker's totals (web/figures.h) up to date, and
 * exchanges them with the other members. */
#ifndef DHT_DAEMON_CLUSTER_STATISTICS_H
#define DHT_DAEMON_CLUSTER_STATISTICS_H

#include "daemon/state.h"

/* Starts the sampling timer. Returns an enum exit_code. */
int daemon_start_figures(struct daemon *d);
void daemon_stop_figures(struct daemon *d);

/* Returns the statistics, after updating those that are cheap to update. */
const struct figures *daemon_figures(struct daemon *d);

/* Returns the latency histogram of client requests, summed over all workers. */
struct latency_sum daemon_latency(const struct daemon *d);

#endif
