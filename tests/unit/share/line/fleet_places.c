/* SPDX-License-Identifier: BSD-2-Clause */
/* The fleets of bench/rollout_racks.py in the model, with a slow and a dead machine at any place.
 */
#include <sys/param.h>

#include "fleet.h"

#define TICK_MS    20
#define LINK       30000 /* bytes in a tick: 12 Mbit/s */
#define SPEED      28600 /* the same, less the packets' headers */
#define SLOWER     8
#define GAP_MS     50 /* between the starts */
#define JITTER_MS  60
#define OPENING_MS 300
#define LIMITS     40 /* a rollout that takes this many downloads has failed */

static const struct layout {
	uint64_t rack_percent; /* a rack's link, compared with a machine's */
	unsigned racks[FLEET_PLACES];
} layouts[FLEET_LAYOUTS] = {
	[FLEET_FLAT] = {100, {}},
	[FLEET_IN_RACKS] = {100, {3, 2, 0, 3, 1, 1, 1, 2, 2, 3, 1, 0, 3, 2, 0}},
	[FLEET_WIDE_RACKS] = {400, {3, 2, 0, 3, 1, 1, 1, 2, 2, 3, 1, 0, 3, 2, 0}},
	[FLEET_SITES] = {50, {1, 1, 0, 1, 0, 1, 0, 1, 0, 1, 0, 0, 1, 0, 1}},
};

struct fleet_case fleet_case_at(struct fleet_case kind, unsigned number)
{
	int dead = 1 + (int)(number / FLEET_PLACES % FLEET_PLACES);

	kind.slow = 1 + (int)(number % FLEET_PLACES);
	kind.dead = dead == kind.slow ? 0 : dead;
	kind.seed = number;
	kind.dies_at = 10 + (unsigned)(rng_mix(number + 1) % 80);
	if (kind.slowness & FLEET_LATE)
		kind.slows_at = 10 + (unsigned)(rng_mix(number + 1) / 80 % 60);
	return kind;
}

static struct machine *machine_at(struct fleet *f, int place)
{
	return &f->m[FLEET_HEADS + place - 1];
}

struct fleet *fleet_lay_out(struct fleet_conf conf, enum fleet_layout layout, uint64_t seed)
{
	conf.rack_speed = conf.speed * layouts[layout].rack_percent / 100;
	conf.shards = 1;
	conf.opening_ms = seed % 2 ? OPENING_MS : 0;
	conf.has_queues = true;
	struct fleet *f = fleet_new(&conf, FLEET_PLACES, 1, seed);

	f->m[1].dies_ms = 0; /* no machine downloads from a URL */
	for (int i = 0; i < FLEET_PLACES; i++) {
		struct machine *m = machine_at(f, i + 1);
		m->rack = layouts[layout].racks[i];
		m->starts_ms += (uint64_t)i * GAP_MS + rng_below(&f->rng, JITTER_MS);
	}
	return f;
}

static struct fleet *lay_out(const struct fleet_case *c, uint64_t limit_ms, FILE *trace)
{
	const struct fleet_conf conf = {.tick_ms = TICK_MS,
		.total = c->megabytes * UINT64_C(1000000),
		.speed = SPEED,
		.trace = trace};
	struct fleet *f = fleet_lay_out(conf, c->layout, c->seed);

	if (c->slow && c->slowness == FLEET_LATE) {
		machine_at(f, c->slow)->starts_ms += limit_ms * c->slows_at / 100;
	} else if (c->slow) {
		struct machine *m = machine_at(f, c->slow);
		m->change.ms = FLEET_BEGIN_MS + limit_ms * c->slows_at / 100;
		m->change.up = c->slowness & FLEET_UP ? SPEED / SLOWER : SPEED;
		m->change.down = c->slowness & FLEET_DOWN ? SPEED / SLOWER : SPEED;
		m->queues = true;
	}
	if (c->dead)
		machine_at(f, c->dead)->dies_ms = FLEET_BEGIN_MS + limit_ms * c->dies_at / 100;
	return f;
}

struct fleet_result fleet_play(const struct fleet_case *c, FILE *trace)
{
	uint64_t narrowest = LINK * MIN(layouts[c->layout].rack_percent, 100) / 100;
	uint64_t limit_ms = c->megabytes * UINT64_C(1000000) * TICK_MS / narrowest, end_ms = 0;
	struct fleet *f = lay_out(c, limit_ms, trace);
	bool counts_slow = !(c->slowness & FLEET_DOWN);
	bool has_ended = fleet_run(f, LIMITS, !counts_slow);

	for (int i = 1; i <= FLEET_PLACES; i++)
		if (i != c->dead && (counts_slow || i != c->slow))
			end_ms = MAX(end_ms, machine_at(f, i)->done_ms);
	const struct fleet_result result = {
		.time = has_ended ? (end_ms - FLEET_BEGIN_MS) * 100 / limit_ms : UINT64_MAX,
		.copies = f->m[0].sent * 100 / f->conf.total,
		.crossed = fleet_crossed(f)};
	fleet_free(f);
	return result;
}
