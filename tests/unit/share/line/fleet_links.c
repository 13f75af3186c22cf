/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The links of a small fleet, with the effects that mislead a member on the links of
 * bench/rollout.py. The numbers are fitted to traces of that benchmark.
 *
 * - What one transfer cannot use of a link goes to the others.
 * - Transfers share a rack's link unequally, and their weights change about once a second.
 * - A full link has a queue, whose length varies. It delays status polls and new connections.
 * - A slow uplink that is full also delays the machine's acknowledgements, and so its download.
 * - A slow source has much in its socket buffer, which it still sends after it has cut a reader
 *   off.
 * - After an outage, a connection resumes only when TCP next tries to.
 */
#include <sys/param.h>

#include "fleet.h"

#define QUEUE_BYTES   140000
#define FULL_PERCENT  95
#define SOCKET_MIN    100000 /* bytes in the send buffer of a slow source */
#define SOCKET_MAX    300000
#define UNSENT_MIN    60000 /* a reader that lags less has left nothing in that buffer */
#define NOISE_MIN_MS  300
#define NOISE_MAX_MS  1200
#define WEIGHT_MAX    9
#define CHOKED_MIN    3 /* percent of the downlink */
#define CHOKED_MAX    55
#define ROUNDS        3   /* of handing out what is left of the links */
#define RESEND_MS     200 /* TCP's first pause after a lost segment */
#define RESEND_SYN_MS 1000

static uint32_t between(struct fleet *f, uint32_t low, uint32_t high)
{
	return low + rng_below(&f->rng, high - low + 1);
}

static bool is_down(const struct fleet *f, const struct machine *m)
{
	const struct fleet_span *outage = &f->racks[m->rack].outage;

	return f->now >= outage->from_ms && f->now < outage->to_ms;
}

bool fleet_is_parted(const struct fleet *f, const struct machine *from, const struct machine *to)
{
	return from->rack != to->rack &&
	       (is_down(f, from) || is_down(f, to) || f->now < from->retry_ms);
}

void fleet_back_off(const struct fleet *f, struct machine *m)
{
	if (!f->conf.has_queues || m->status.source.port == 0 || f->now < m->retry_ms)
		return;
	if (!fleet_is_parted(f, m, &f->m[m->status.source.port - 1]))
		m->backoff_ms = 0;
	else if (m->backoff_ms == 0)
		m->backoff_ms = m->source != FLEET_NOBODY ? RESEND_MS : RESEND_SYN_MS;
	else
		m->backoff_ms *= 2;
	m->retry_ms = f->now + m->backoff_ms;
}

/* What a link of this speed carries in this tick. */
static uint64_t speed_now(const struct fleet *f, uint64_t speed)
{
	return f->now < f->conf.burst_ms ? FLEET_BURST * speed : speed;
}

static bool is_full(uint64_t load, uint64_t speed)
{
	return 100 * load >= FULL_PERCENT * speed;
}

static uint32_t queue_ms(struct fleet *f, uint64_t load, uint64_t speed)
{
	uint32_t most_ms = (uint32_t)(QUEUE_BYTES * f->conf.tick_ms / speed);

	return is_full(load, speed_now(f, speed)) ? between(f, most_ms / 25, most_ms * 21 / 25) : 0;
}

static uint32_t one_way_ms(struct fleet *f, const struct machine *from, const struct machine *to)
{
	const struct rack *rack = &f->racks[to->rack];
	uint32_t ms = queue_ms(f, from->out, from->up);

	/* A healthy member sends only as fast as it receives, so its queue stays short. */
	if (from->up == f->conf.speed && from->readers < 2 && from != f->m)
		ms /= 3;
	if (to->down < f->conf.speed)
		ms += queue_ms(f, to->in, to->down);
	if (from->rack != to->rack && (f->conf.rack_speed < f->conf.speed || rack->in > 1))
		ms += queue_ms(f, rack->got_now, f->conf.rack_speed);
	return ms;
}

uint32_t fleet_trip_ms(struct fleet *f, const struct machine *a, const struct machine *b)
{
	uint32_t there_ms = one_way_ms(f, a, b);

	return 1 + (a->rack != b->rack ? f->conf.far_ms : 0) + there_ms + one_way_ms(f, b, a);
}

uint64_t fleet_drain_ms(struct fleet *f, const struct machine *m, const struct machine *source)
{
	if (source->up == f->conf.speed || source->size <= m->size + UNSENT_MIN)
		return 0;
	uint64_t buffered = between(f, SOCKET_MIN, SOCKET_MAX);
	return MIN(source->size - m->size, buffered) * f->conf.tick_ms / source->up;
}

static void draw_noise(struct fleet *f, struct machine *m)
{
	m->noise_ms = f->now + between(f, NOISE_MIN_MS, NOISE_MAX_MS);
	m->weight = between(f, 1, WEIGHT_MAX);
	m->choked_percent = rng_below(&f->rng, 4) == 0 ? 100 : between(f, CHOKED_MIN, CHOKED_MAX);
	m->jitter_percent = f->conf.jitter ? between(f, 0, f->conf.jitter) : 0;
}

/* The bytes that a reader could take in this tick. */
static uint64_t demand(const struct fleet *f, const struct machine *m, const struct machine *source)
{
	bool is_choked = m->queues && m->up < f->conf.speed && is_full(m->out, m->up);

	if (m->was_cut || source->status.size <= m->size)
		return 0;
	uint64_t percent = is_choked ? m->choked_percent : 100 - m->jitter_percent;
	return MIN(source->status.size - m->size, speed_now(f, m->down) * percent / 100);
}

/* What is left to hand out in this tick. */
struct room {
	uint64_t wanted[FLEET_SMALL], up[FLEET_SMALL], in[FLEET_RACKS], out[FLEET_RACKS];
};

/* Gives each reader that wants more its part of each link on its way. */
static void hand_out(struct fleet *f, struct room *left)
{
	struct room claims = {};
	const struct room before = *left;

	for (int i = FLEET_HEADS; i < f->count; i++) {
		const struct machine *m = &f->m[i];
		if (left->wanted[i] == 0)
			continue;
		claims.up[m->source]++;
		if (m->rack == f->m[m->source].rack)
			continue;
		claims.in[m->rack] += m->weight;
		claims.out[f->m[m->source].rack] += m->weight;
	}
	for (int i = FLEET_HEADS; i < f->count; i++) {
		struct machine *m = &f->m[i];
		if (left->wanted[i] == 0)
			continue;
		unsigned from = f->m[m->source].rack, to = m->rack;
		uint64_t bytes = MIN(left->wanted[i], before.up[m->source] / claims.up[m->source]);
		if (from != to) {
			bytes = MIN(bytes, before.in[to] * m->weight / claims.in[to]);
			bytes = MIN(bytes, before.out[from] * m->weight / claims.out[from]);
			left->in[to] -= bytes;
			left->out[from] -= bytes;
		}
		m->share += bytes;
		left->up[m->source] -= bytes;
		left->wanted[i] = bytes > 0 ? left->wanted[i] - bytes : 0;
	}
}

void fleet_share_links(struct fleet *f)
{
	struct room left = {};

	for (int i = 0; i < f->count; i++)
		if (f->now >= f->m[i].noise_ms)
			draw_noise(f, &f->m[i]);
	for (int i = 0; i < f->count; i++)
		for (int r = f->m[i].first_reader; r != FLEET_NOBODY; r = f->m[r].next_reader)
			left.wanted[r] = demand(f, &f->m[r], &f->m[i]);
	for (int i = 0; i < f->count; i++) {
		left.up[i] = speed_now(f, f->m[i].up);
		f->m[i].share = f->m[i].in = f->m[i].out = 0;
	}
	for (int i = 0; i < FLEET_RACKS; i++) {
		left.in[i] = left.out[i] = speed_now(f, f->conf.rack_speed);
		f->racks[i].got_now = 0;
	}
	for (int round = 0; round < ROUNDS; round++)
		hand_out(f, &left);
}
