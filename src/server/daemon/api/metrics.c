/* SPDX-License-Identifier: BSD-2-Clause */
#include "daemon/api/api.h"

#include <stdlib.h>
#include <string.h>

#include "daemon/cluster/statistics.h"
#include "daemon/health.h"
#include "daemon/web/metrics.h"

char *daemon_metrics(struct daemon *d, enum exposition_form form, size_t *length)
{
	struct web_counts web = web_counts(d->web);

	/* This also refreshes d->census, d->counted and d->stored, which are used below. */
	daemon_check_health(d);
	struct metrics m = {
		.latency = daemon_latency(d),
		.table = table_usage(server_table(d->server)),
		.watch = server_watch_usage(d->server),
		.max_records = d->policy->limits.max_records,
		.max_memory = d->policy->limits.max_memory,
		.census = &d->census,
		.health = &d->health,
		.swarms = figures_total(daemon_figures(d)).swarms,
		.filter = d->policy->filter,
		.stores = d->storage != NULL,
		.storage = d->stored,
		.reload_failed = d->reload_failed,
		.loaded_ms = d->loaded_ms,
		.restart_needed = json_array_size(d->restart_needed),
		.workers = d->worker_count,
		.control = d->control ? control_counts(d->control) : d->control_counts,
		.web_requests = web.requests,
		.web_refused = web.refused,
		.process = own_process(),
		.started_ms = d->started_ms,
	};
	/* A server without a tracker does not collect the cluster's torrent counts, so report
	 * none. */
	if (!d->conf.c.tracker.enabled)
		m.swarms = (struct swarms){};
	memcpy(m.counters, d->counted, sizeof(m.counters));
	return metrics_text(&m, form, length);
}

struct control_answer daemon_get_metrics(void *daemon, const struct control_call *)
{
	size_t length;
	char *text = daemon_metrics(daemon, EXPOSITION_PROMETHEUS, &length);

	if (!text)
		return control_reply(NULL);
	json_t *reply = json_pack("{s:s%}", "text", text, length);
	free(text);
	return control_reply(reply);
}
