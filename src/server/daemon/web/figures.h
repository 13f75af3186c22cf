/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * figures: the statistics that the status and the page show: request rates, the tracker's numbers,
 * the members' reports and their total, and the last minutes for the charts.
 *
 *     each FIGURES_STEP_US   figures_sample() ─▶ this server's rates and latency
 *                            figures_count()  ─▶ its torrents, in slices of limited time
 *                            figures_take()   ◀─ the other members' reports (survey.h)
 *                            figures_keep()   ─▶ one more point for the charts
 *
 * Only the main thread uses this module. Initialize struct figures to all zero.
 */
#ifndef DHT_DAEMON_WEB_FIGURES_H
#define DHT_DAEMON_WEB_FIGURES_H

#include <jansson.h>

#include "core/cluster/survey.h"
#include "core/io/stats.h"
#include "daemon/net/latency.h"

#define FIGURES_STEP_US UINT64_C(2000000)
#define FIGURES_SAMPLES 4   /* rates are averaged over this many samples: six seconds */
#define FIGURES_POINTS  150 /* points in a chart: five minutes */

struct figures_sample {
	uint64_t at_us;
	uint64_t requests, announces, scrapes;
	struct latency_sum latency;
};

struct figures_point {
	uint64_t at_us;
	uint64_t requests;       /* the whole cluster's request rate, per 1000 seconds */
	uint64_t p50_us, p99_us; /* this server's latency; 0: there was no request */
};

struct figures_member {
	struct addr id;
	uint64_t records, requests;
};

struct figures {
	struct report own;
	struct report others; /* the sum of the members' reports */
	struct figures_member members[RING_SLOTS];
	size_t member_count;

	struct figures_sample samples[FIGURES_SAMPLES]; /* the oldest first */
	size_t sample_count;
	struct figures_point points[FIGURES_POINTS]; /* the oldest first */
	size_t point_count;

	/* The state of the incremental count of torrents (figures_count()). */
	struct swarms counted;
	uint32_t partition, pos;
};

/* Records the current counters as a sample, and updates the rates in f->own. */
void figures_sample(struct figures *f, const uint64_t counters[static STATS_COUNT],
	const struct latency_sum *latency, uint64_t now_us);

/* Continues counting the torrents in the set of partitions `share` (NULL: all), for about
 * budget_us. After the last partition the result replaces f->own.swarms, and the next call starts a
 * new count. */
void figures_count(
	struct figures *f, struct table *t, const struct partset *share, uint64_t budget_us);

/* Copies the reports of the other members. The caller holds the cluster's lock. */
void figures_take(struct figures *f, const struct survey *s, const struct view *v);

/* Removes the torrents on the table's block list from the lists of largest swarms. They can be in
 * those lists because a count may be older than the block list, and other members may block other
 * hashes. */
void figures_hide_blocked(struct figures *f, const struct table *t);

/* Adds a point to the charts, for the time of the last sample. */
void figures_keep(struct figures *f);

/* Returns the sum of this server's report and those of the other members. */
struct report figures_total(const struct figures *f);

/* These build the tracker's fields in the reply to GetStatus, and the field "cluster" of
 * /v1/overview. Both return NULL when out of memory. */
json_t *figures_tracker_json(const struct figures *f);
json_t *figures_cluster_json(const struct figures *f, uint64_t now_us);

#endif
