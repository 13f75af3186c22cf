/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * metrics: this server's counters and state, for Prometheus.
 *
 * Every counter of core/io/stats.h is exported automatically. Requests, answers and drops are one
 * family each, with a label whose values are the names that `dhtctl stats` prints. Every other
 * counter is a family of its own.
 *
 * All series exist from the start, even if they are 0. Their number is fixed, except for those of
 * the largest torrents, and the RTT of each other member. The RTTs are left out in a cluster of
 * more than METRICS_MEMBERS servers, where there could be a million series in all.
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
#include "http/exposition.h"
#include "sys/own_process.h"

#define METRICS_MEMBERS 128

/* The input of metrics_text(). Pointers are borrowed. */
struct metrics {
	uint64_t counters[STATS_COUNT];
	struct latency_sum latency;
	struct table_usage table;
	struct watch_usage watch;
	uint64_t max_records, max_memory; /* 0: no limit */
	const struct census *census;
	const struct health *health;
	struct swarms swarms; /* torrent counts of the whole cluster */
	struct hash_filter filter;
	bool stores; /* records are stored on disk */
	struct storage_state storage;
	bool reload_failed;    /* the last reload was rejected */
	uint64_t loaded_ms;    /* Unix time of the last successful load of the configuration */
	size_t restart_needed; /* changed settings that need a restart */
	size_t workers;
	struct control_counts control;
	uint64_t web_requests, web_refused;
	struct own_process process;
	uint64_t started_ms; /* Unix time */
};

/* Returns the text, which the caller frees; NULL: out of memory. */
char *metrics_text(const struct metrics *m, enum exposition_form form, size_t *length);

#endif
