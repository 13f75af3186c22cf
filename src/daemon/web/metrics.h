/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * metrics: what this server counts and knows of itself, for Prometheus.
 *
 * Every counter of core/io/stats.h is there without a line here: those of requests, answers and
 * drops as one family each with a label, and the others as families of their own. The values of
 * labels are the names that `dhtctl stats` prints.
 *
 * All series are there from the start, zeros too. Their number is fixed, except for those of the
 * largest torrents, and one for each other member; those are left out in a cluster of more than
 * METRICS_MEMBERS servers, where they would be a million in all.
 */
#ifndef DHT_DAEMON_WEB_METRICS_H
#define DHT_DAEMON_WEB_METRICS_H

#include "core/io/stats.h"
#include "core/table/hashset.h"
#include "core/table/swarms.h"
#include "core/watch/watch.h"
#include "daemon/control/census.h"
#include "daemon/control/control.h"
#include "daemon/control/health.h"
#include "daemon/net/latency.h"
#include "daemon/store/storage.h"
#include "daemon/web/exposition.h"
#include "sys/own_process.h"

#define METRICS_MEMBERS 128

/* All that the text is made of. Borrowed. */
struct metrics {
	uint64_t counters[STATS_COUNT];
	struct latency_sum latency;
	struct table_usage table;
	struct watch_usage watch;
	uint64_t max_records, max_memory; /* 0: no limit */
	const struct census *census;
	const struct health *health;
	struct swarms swarms; /* of the whole cluster */
	struct hash_filter filter;
	bool stores; /* records are stored */
	struct storage_state storage;
	bool reload_failed;    /* the last one was rejected */
	uint64_t loaded_ms;    /* since 1970: when a configuration was last put to use */
	size_t restart_needed; /* settings that wait for one */
	size_t workers;
	struct control_counts control;
	uint64_t web_requests, web_refused;
	struct own_process process;
	uint64_t started_ms; /* since 1970 */
};

/* Returns the text, which the caller frees; NULL: out of memory. */
char *metrics_text(const struct metrics *m, enum exposition_form form, size_t *length);

#endif
