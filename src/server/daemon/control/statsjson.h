/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * statsjson: the counters as JSON, for programs.
 *
 *     {"requests": {…}, "answers": {…}, "drops": {…}, "events": {…}, "control": {…},
 *      "records": 0, "tombstones": 0, "hashes": 0, "watchers": 0, "memoryBytes": 0}
 *
 * Every counter is there, zeros too, in the order of stats.h, and then those of the control socket.
 * The shape does not change, but counters may be added.
 */
#ifndef DHT_DAEMON_CONTROL_STATSJSON_H
#define DHT_DAEMON_CONTROL_STATSJSON_H

#include <jansson.h>
#include <stdint.h>

#include "core/io/stats.h"
#include "core/table/table.h"
#include "core/watch/watch.h"
#include "daemon/control/control.h"

/* Returns a new object, or NULL when out of memory. */
json_t *statsjson_new(const uint64_t n[static STATS_COUNT], const struct table_usage *table,
	const struct watch_usage *watch, const struct control_counts *control);

#endif
