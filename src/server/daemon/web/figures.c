/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/web/figures.h"

#include <string.h>

#include "base/hex.h"
#include "daemon/control/control.h"
#include "daemon/store/now.h"
#include "sys/number_json.h"

/* Check the time budget only after this many partitions: reading the clock costs more than an empty
 * partition. */
#define PARTITIONS_PER_LOOK 32

static uint64_t per_1000_s(uint64_t count, uint64_t us)
{
	return us ? (uint64_t)((double)count * 1e9 / (double)us + 0.5) : 0;
}

void figures_sample(struct figures *f, const uint64_t counters[static STATS_COUNT],
	const struct latency_sum *latency, uint64_t now_us)
{
	struct figures_sample now = {
		.at_us = now_us,
		.announces = counters[STATS_REQUEST_TRACKER_ANNOUNCE],
		.scrapes = counters[STATS_REQUEST_TRACKER_SCRAPE],
		.latency = *latency,
	};
	const struct figures_sample *first = f->samples;

	for (int i = 0; i < STATS_COUNT; i++)
		if (stats_info((enum stats_id)i)->group == STATS_GROUP_REQUESTS)
			now.requests += counters[i];
	if (f->sample_count == FIGURES_SAMPLES)
		memmove(f->samples, f->samples + 1, --f->sample_count * sizeof(now));
	f->samples[f->sample_count++] = now;
	f->own.requests = per_1000_s(now.requests - first->requests, now_us - first->at_us);
	f->own.announces = per_1000_s(now.announces - first->announces, now_us - first->at_us);
	f->own.scrapes = per_1000_s(now.scrapes - first->scrapes, now_us - first->at_us);
}

void figures_count(
	struct figures *f, struct table *t, const struct partset *share, uint64_t budget_us)
{
	struct now began = clock_now();

	while (f->partition < TABLE_PARTITIONS) {
		if (!share || partset_has(share, f->partition))
			swarms_count(&f->counted, t, f->partition, &f->pos, now_mono_ms(&began));
		else
			f->pos = 0;
		f->partition += f->pos == 0;
		if ((f->pos != 0 || f->partition % PARTITIONS_PER_LOOK == 0) &&
			f->partition < TABLE_PARTITIONS &&
			clock_now_us() - began.mono_us >= budget_us)
			return;
	}
	f->own.swarms = f->counted;
	f->counted = (struct swarms){};
	f->partition = 0;
}

static void add_report(struct report *sum, const struct report *r)
{
	sum->records += r->records;
	sum->requests += r->requests;
	sum->announces += r->announces;
	sum->scrapes += r->scrapes;
	swarms_add(&sum->swarms, &r->swarms);
}

void figures_take(struct figures *f, const struct survey *s, const struct view *v)
{
	f->others = (struct report){};
	f->member_count = 0;
	for (uint16_t slot = 0; slot < v->slots; slot++) {
		const struct report *r = survey_of(s, v, slot);
		if (!r)
			continue;
		add_report(&f->others, r);
		f->members[f->member_count++] = (struct figures_member){
			v->members[slot].id, r->records, r->requests};
	}
}

static void hide_blocked(struct swarms *s, const struct table *t)
{
	size_t kept = 0;

	for (size_t i = 0; i < s->largest_count; i++) {
		if (!table_blocks_hash(t, (struct span){s->largest[i].hash, TRACKER_HASH_LEN}))
			s->largest[kept++] = s->largest[i];
	}
	s->largest_count = kept;
}

void figures_hide_blocked(struct figures *f, const struct table *t)
{
	hide_blocked(&f->own.swarms, t);
	hide_blocked(&f->others.swarms, t);
}

struct report figures_total(const struct figures *f)
{
	struct report total = f->own;

	add_report(&total, &f->others);
	return total;
}

/* Estimates a quantile (such as 0.99) of the latency between two samples, by interpolation as in
 * Prometheus' histogram_quantile(). Returns 0 if there were no requests. */
static uint64_t quantile_us(
	const struct latency_sum *from, const struct latency_sum *to, double share)
{
	double rank = share * (double)(to->count - from->count);
	uint64_t low_us = 0;

	for (size_t i = 0; rank > 0 && i < LATENCY_BUCKETS - 1; i++) {
		double count = (double)(to->buckets[i] - from->buckets[i]);
		if (count >= rank)
			return low_us + 1 +
			       (uint64_t)((double)(latency_bound_us(i) - low_us - 1) * rank /
					  count);
		rank -= count;
		low_us = latency_bound_us(i);
	}
	return low_us;
}

void figures_keep(struct figures *f)
{
	if (f->sample_count < 2)
		return;
	const struct figures_sample *first = f->samples, *last = first + f->sample_count - 1;

	if (f->point_count == FIGURES_POINTS)
		memmove(f->points, f->points + 1, --f->point_count * sizeof(f->points[0]));
	f->points[f->point_count++] = (struct figures_point){
		.at_us = last->at_us,
		.requests = f->own.requests + f->others.requests,
		.p50_us = quantile_us(&first->latency, &last->latency, 0.5),
		.p99_us = quantile_us(&first->latency, &last->latency, 0.99),
	};
}

/* ---- JSON ---- */

/* Converts a rate per 1000 seconds to one per second, rounded to eighths so that it prints with few
 * digits. A rate above 0 is never rounded to 0. */
static json_t *rate_json(uint64_t per_1000)
{
	uint64_t eighths = per_1000 / 125 + (per_1000 % 125 > 62 || (per_1000 && per_1000 < 125));

	return json_real((double)eighths / 8);
}

static json_t *families_json(const uint64_t n[static 2])
{
	return json_pack("{s:o, s:o}", "ipv4", number_json(n[0]), "ipv6", number_json(n[1]));
}

static json_t *largest_json(const struct swarms *s)
{
	char hash[2 * TRACKER_HASH_LEN + 1];
	json_t *list = json_array();
	int err = 0;

	for (size_t i = 0; i < s->largest_count; i++) {
		const struct swarm_size *one = &s->largest[i];
		hex_encode(one->hash, sizeof(one->hash), hash);
		err |= json_array_append_new(list,
			json_pack("{s:s, s:o, s:o}", "hash", hash, "seeders",
				number_json(one->seeders), "leechers", number_json(one->leechers)));
	}
	return control_whole(list, err);
}

json_t *figures_tracker_json(const struct figures *f)
{
	struct report total = figures_total(f);
	const struct swarms *s = &total.swarms;

	return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o}", "torrents", number_json(s->torrents),
		"seeders", families_json(s->seeders), "leechers", families_json(s->leechers),
		"announcesPerSecond", rate_json(total.announces), "scrapesPerSecond",
		rate_json(total.scrapes), "largestSwarms", largest_json(s));
}

static json_t *members_json(const struct figures *f)
{
	char ip[IP_TEXT_MAX];
	json_t *list = json_array();
	int err = 0;

	for (size_t i = 0; i < f->member_count; i++) {
		const struct figures_member *m = &f->members[i];
		ip_format(&m->id.ip, ip);
		err |= json_array_append_new(
			list, json_pack("{s:s, s:i, s:o, s:o}", "address", ip, "port",
				      (int)m->id.port, "records", number_json(m->records),
				      "requestsPerSecond", rate_json(m->requests)));
	}
	return control_whole(list, err);
}

static json_t *latency_json(uint64_t us)
{
	return us ? number_json(us) : json_null();
}

static json_t *history_json(const struct figures *f, uint64_t now_us)
{
	json_t *list = json_array();
	int err = 0;

	for (size_t i = 0; i < f->point_count; i++) {
		const struct figures_point *p = &f->points[i];
		err |= json_array_append_new(list,
			json_pack("{s:o, s:o, s:o, s:o}", "ageMilliseconds",
				number_json((now_us - p->at_us) / 1000), "requestsPerSecond",
				rate_json(p->requests), "p50Microseconds", latency_json(p->p50_us),
				"p99Microseconds", latency_json(p->p99_us)));
	}
	return control_whole(list, err);
}

json_t *figures_cluster_json(const struct figures *f, uint64_t now_us)
{
	struct report total = figures_total(f);

	return json_pack("{s:o, s:o, s:{s:o, s:o}, s:o, s:o}", "records",
		number_json(total.records), "requestsPerSecond", rate_json(total.requests), "own",
		"records", number_json(f->own.records), "requestsPerSecond",
		rate_json(f->own.requests), "others", members_json(f), "history",
		history_json(f, now_us));
}
