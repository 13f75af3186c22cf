/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/cluster/statistics.h"

#include <stdlib.h>

#include "base/exitcode.h"
#include "daemon/log/log.h"
#include "daemon/store/now.h"

/* The time budget for counting torrents in one step: 1% of a CPU. A million torrents take several
 * steps. */
#define COUNT_US (FIGURES_STEP_US / 100)

/* A request for the statistics triggers a recount of the torrents. To limit the CPU cost, the
 * interval between recounts is at least this many times the duration of the last one. */
#define RECOUNT_AFTER 20

struct daemon_figures {
	sd_event_source *timer;
	struct figures figures;
	struct partset share;
	/* 1 + the epoch of the cluster view that `share` was computed from; 0: none yet. */
	uint64_t share_epoch;
	uint64_t recount_us;
};

struct latency_sum daemon_latency(const struct daemon *d)
{
	struct latency_sum sum = {};

	for (size_t i = 0; i < d->worker_count; i++)
		if (d->workers[i])
			latency_add(&sum, worker_latency(d->workers[i]));
	return sum;
}

/* Copies the other members' statistics from the cluster thread. Returns true if another member has
 * asked for this server's torrent counts. */
static bool copy_from_cluster(struct daemon *d)
{
	struct daemon_figures *f = d->figures;
	struct cluster *c = cluster_thread_lock(d->cluster);
	const struct view *v = cluster_view(c);
	struct now now = clock_now();
	bool wanted = survey_wants_swarms(cluster_survey(c), &now);

	figures_take(&f->figures, cluster_survey(c), v);
	if ((wanted || d->conf.c.tracker.enabled) && f->share_epoch != v->epoch + 1) {
		survey_share(v, &f->share);
		f->share_epoch = v->epoch + 1;
	}
	cluster_thread_unlock(d->cluster);
	return wanted;
}

const struct figures *daemon_figures(struct daemon *d)
{
	struct daemon_figures *f = d->figures;
	struct table *table = server_table(d->server);
	bool wanted = d->cluster && copy_from_cluster(d);
	uint64_t began_us = clock_now_us();

	f->figures.own.records = table_usage(table).records;
	if (!wanted && !d->conf.c.tracker.enabled) {
		f->figures.own.swarms = (struct swarms){};
	} else if (began_us >= f->recount_us) {
		figures_count(&f->figures, table, d->cluster ? &f->share : NULL, COUNT_US);
		f->recount_us = began_us + RECOUNT_AFTER * (clock_now_us() - began_us);
	}
	figures_hide_blocked(&f->figures, table);
	return &f->figures;
}

/* Publishes this server's statistics. It asks for those of the others only if it has a tracker or
 * an HTTP port to show them on. */
static void tell_cluster(struct daemon *d)
{
	const struct config *c = &d->conf.c;
	struct survey *s = cluster_survey(cluster_thread_lock(d->cluster));

	survey_set(s, &d->figures->figures.own);
	if (c->tracker.enabled || c->metrics.listen.port)
		survey_ask(s, c->tracker.enabled);
	cluster_thread_unlock(d->cluster);
}

static int on_step(sd_event_source *s, uint64_t, void *daemon)
{
	struct daemon *d = daemon;
	struct latency_sum latency = daemon_latency(d);
	uint64_t counters[STATS_COUNT];

	server_stats(d->server, counters);
	figures_sample(&d->figures->figures, counters, &latency, clock_now_us());
	(void)daemon_figures(d);
	figures_keep(&d->figures->figures);
	if (d->cluster)
		tell_cluster(d);
	int err = sd_event_source_set_time_relative(s, FIGURES_STEP_US);
	return err < 0 ? err : sd_event_source_set_enabled(s, SD_EVENT_ONESHOT);
}

int daemon_start_figures(struct daemon *d)
{
	d->figures = calloc(1, sizeof(*d->figures));
	if (d->figures && sd_event_add_time_relative(loop_event(d->loop), &d->figures->timer,
				  CLOCK_MONOTONIC, 0, FIGURES_STEP_US / 50, on_step, d) >= 0)
		return EXIT_DONE;
	log_error("cannot keep statistics: out of memory");
	return EXIT_FAILED;
}

void daemon_stop_figures(struct daemon *d)
{
	if (d->figures)
		sd_event_source_disable_unref(d->figures->timer);
	free(d->figures);
	d->figures = NULL;
}
