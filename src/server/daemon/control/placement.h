/* SPDX-License-Identifier: BSD-2-Clause */
/* placement: builds the JSON that shows which servers own which partitions, which partitions this
 * server has a copy of, and where a hash is stored. */
#ifndef DHT_DAEMON_CONTROL_PLACEMENT_H
#define DHT_DAEMON_CONTROL_PLACEMENT_H

#include <jansson.h>
#include <stdint.h>

#include "core/cluster/explain.h"
#include "core/member/partition_state.h"
#include "core/member/view.h"

#define PLACEMENT_ROWS 512

/* placement_copy() copies what placement_json() needs of a view, so that the cluster's lock is held
 * only briefly. placement_alone() builds the view of a server without a cluster, which owns all
 * partitions. Free the result with view_free(). Both return NULL when out of memory. */
struct view *placement_copy(const struct view *v);
struct view *placement_alone(const struct addr *self);

/* Builds the reply to ListPartitions, which lists `count` partitions (at most PLACEMENT_ROWS)
 * starting at number `first`. `parts` says how complete this server's copy of each partition is;
 * NULL means that all are complete. Returns a new reference, or NULL when out of memory. */
json_t *placement_json(
	const struct view *v, const struct partition_states *parts, uint32_t first, uint32_t count);

/* Builds the reply to Explain from the servers' replies about a hash, given in hexadecimal. Returns
 * a new reference, or NULL when out of memory. */
json_t *placement_explained(const char *hash, const struct explanation *x);

#endif
