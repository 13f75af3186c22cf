/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Downloads of a minute in the small fleets of fleet_places.c, with faults that last.
 *
 * Half of the seeds have links of 12 Mbit/s, whose queues show which link is full. The others have
 * 10 Gbit/s, where no queue shows. In a third the machines start within five seconds, in any order.
 * Half of the pairs of sites are 30 ms apart. A slow machine is slow from the start, or from a
 * later moment.
 */
#include <inttypes.h>
#include <sys/param.h>

#include "fleet.h"

#define TICK_MS     20
#define DOWNLOAD_MS 60000
#define SLOW_LINK   30000 /* bytes in a tick */
#define FAST_LINK   25000000
#define PAYLOAD     953 /* per mille of a link; the rest are the packets' headers */
#define STAGGER_MS  5000
#define FAR_MS      30
#define LATE_MAX    3
#define LIMITS      30 /* a rollout that takes this many downloads has failed */

const char *const fleet_trouble_names[TROUBLES] = {
	"none", "death", "uplink", "disk", "NIC", "outage", "latecomers", "credits"};

/* The draws have a generator of their own, so that other rules meet the same faults. */
struct plot {
	struct fleet *f;
	struct rng rng;
	uint64_t outage_ms;
};

static uint64_t between(struct plot *p, uint32_t low, uint32_t high)
{
	return low + rng_below(&p->rng, high - low + 1);
}

static struct machine *draw_machine(struct plot *p)
{
	for (;;) {
		struct machine *m = &p->f->m[FLEET_HEADS + rng_below(&p->rng, FLEET_PLACES)];
		if (m->change.ms == 0 && fleet_is_healthy(p->f, m))
			return m;
	}
}

static uint64_t draw_moment(struct plot *p)
{
	return FLEET_BEGIN_MS + between(p, DOWNLOAD_MS / 20, DOWNLOAD_MS * 9 / 10);
}

static void slow_down(struct plot *p, struct machine *m, uint64_t up_percent, uint64_t down_percent)
{
	m->change.ms = rng_below(&p->rng, 2) ? FLEET_BEGIN_MS : draw_moment(p);
	m->change.up = m->up * up_percent / 100;
	m->change.down = m->down * down_percent / 100;
	m->queues = p->f->conf.speed < SLOW_LINK;
}

/* On one switch there is no link between zones, so the machine's own link is down. */
static void cut_link(struct plot *p, struct machine *m)
{
	uint64_t from_ms = draw_moment(p), ms = between(p, 1000, 20000);
	bool is_flat = p->f->m[FLEET_HEADS].rack == 0;
	struct fleet_span *span = is_flat ? &m->faults[FLEET_CUT] : &p->f->racks[m->rack].outage;

	*span = (struct fleet_span){from_ms, from_ms + ms};
	p->outage_ms += is_flat ? 0 : ms;
}

static void start_late(struct plot *p, struct machine *first)
{
	uint64_t count = between(p, 1, LATE_MAX);

	for (struct machine *m = first; m < p->f->m + p->f->count && count > 0; m++)
		if (m->rack == first->rack) {
			m->starts_ms = draw_moment(p);
			count--;
		}
}

static void add_trouble(struct plot *p, enum fleet_trouble trouble)
{
	struct machine *m = draw_machine(p);

	switch (trouble) {
	case TROUBLE_DEATH: m->dies_ms = draw_moment(p); break;
	case TROUBLE_UPLINK: slow_down(p, m, between(p, 40, 70), 100); break;
	case TROUBLE_DISK: slow_down(p, m, 100, between(p, 40, 70)); break;
	case TROUBLE_NIC: slow_down(p, m, 10, 10); break;
	case TROUBLE_OUTAGE: cut_link(p, m); break;
	case TROUBLE_LATE: start_late(p, m); break;
	case TROUBLE_CREDITS: p->f->conf.burst_ms = FLEET_BEGIN_MS + between(p, 3000, 10000); break;
	default: break;
	}
}

static void trace_troubles(const struct fleet *f)
{
	const struct fleet_conf *conf = &f->conf;

	fprintf(conf->trace, "links of %" PRIu64 " kB/s, faster until %" PRIu64 " ms\n",
		conf->speed / TICK_MS, MAX(conf->burst_ms, FLEET_BEGIN_MS) - FLEET_BEGIN_MS);
	for (int i = FLEET_HEADS; i < f->count; i++)
		fleet_trace_machine(f, i);
}

/* How long the machine needs if nothing but the narrowest link holds it back. */
static uint64_t ideal_ms(const struct fleet *f, const struct machine *m)
{
	uint64_t burst_ms = MAX(f->conf.burst_ms, m->starts_ms) - m->starts_ms;

	return DOWNLOAD_MS - (FLEET_BURST - 1) * burst_ms;
}

static uint64_t slowest(const struct plot *p)
{
	uint64_t most = 0;

	for (const struct machine *m = p->f->m + FLEET_HEADS; m < p->f->m + p->f->count; m++) {
		if (!fleet_is_healthy(p->f, m))
			continue;
		uint64_t ms = m->done_ms - m->starts_ms;
		most = MAX(most, (ms - MIN(ms, p->outage_ms)) * 100 / ideal_ms(p->f, m));
	}
	return most;
}

struct fleet_outcome fleet_play_troubles(enum fleet_layout layout, enum fleet_trouble first,
	enum fleet_trouble second, uint64_t seed, FILE *trace)
{
	struct plot p = {};

	rng_init(&p.rng, rng_mix(seed + 1));
	uint64_t link = rng_below(&p.rng, 2) ? SLOW_LINK : FAST_LINK;
	const struct fleet_conf conf = {.tick_ms = TICK_MS,
		.total = link * (DOWNLOAD_MS / TICK_MS) / (layout == FLEET_SITES ? 2 : 1),
		.speed = link * PAYLOAD / 1000,
		.has_holders = true,
		.far_ms = rng_below(&p.rng, 2) && layout == FLEET_SITES ? FAR_MS : 0,
		.trace = trace};
	struct fleet *f = p.f = fleet_lay_out(conf, layout, seed);
	bool is_staggered = rng_below(&p.rng, 3) == 0;

	for (int i = FLEET_HEADS; is_staggered && i < f->count; i++)
		f->m[i].starts_ms = FLEET_BEGIN_MS + between(&p, 0, STAGGER_MS);
	add_trouble(&p, first);
	add_trouble(&p, second);
	bool has_ended = fleet_run(f, LIMITS, true);
	const struct fleet_outcome outcome = {.time = has_ended ? slowest(&p) : UINT64_MAX,
		.crossed = fleet_crossed(f),
		.returned = f->racks[0].got * 100 / conf.total,
		.moves = f->moves};
	if (trace)
		trace_troubles(f);
	fleet_free(f);
	return outcome;
}
