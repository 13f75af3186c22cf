/* SPDX-License-Identifier: BSD-2-Clause */
#include "fleet.h"

#include <stdio.h>
#include <stdlib.h>

#define NEVER  UINT64_MAX
#define NOBODY (-1)

static struct addr address_of(int i)
{
	return (struct addr){.port = (uint16_t)(i + 1)};
}

static uint64_t least(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

struct fleet *fleet_new(const struct fleet_conf *conf, int askers, int heads, uint64_t seed)
{
	struct fleet *f = calloc(1, sizeof(*f) + (size_t)(FLEET_HEADS + askers) * sizeof(f->m[0]));

	if (!f)
		abort();
	f->conf = *conf;
	f->limit_ms = conf->total / conf->speed * conf->tick_ms;
	rng_init(&f->rng, seed);
	f->count = FLEET_HEADS + askers;
	f->heads = heads;
	for (int i = 0; i < f->count; i++)
		f->m[i] = (struct machine){.starts_ms = FLEET_BEGIN_MS,
			.dies_ms = NEVER,
			.up = conf->speed,
			.down = conf->speed,
			.must_join = true,
			.source = NOBODY,
			.first_reader = NOBODY};
	for (int i = 0; i < FLEET_HEADS; i++) {
		f->rosters[i].line = (uint64_t)i + 1;
		strcpy(f->rosters[i].zone, "0");
		f->m[i].status = (struct line_status){
			.role = LINE_HEAD, .total = conf->total, .zone = "0"};
	}
	f->m[0].size = conf->total;
	return f;
}

static void break_machine(struct fleet *f, struct machine *m, int kind)
{
	m->queues = rng_below(&f->rng, 2);
	m->up /= kind == 0 ? 10 : 1;
	m->down /= kind == 1 ? 10 : 1;
	if (kind == 2)
		m->dies_ms = m->starts_ms + rng_below(&f->rng, (uint32_t)f->limit_ms);
	m->stalls = kind == 3;
	m->is_closed = kind == 4;
}

struct fleet *fleet_data_centre(unsigned shards, int faulty, uint64_t seed)
{
	const struct fleet_conf conf = {2, UINT64_C(10000000000), 2500000, 10000000, shards, 20};
	struct fleet *f = fleet_new(&conf, 1000, 1, seed);

	for (int i = FLEET_HEADS; i < f->count; i++) {
		f->m[i].rack = (unsigned)i % FLEET_RACKS;
		f->m[i].starts_ms += rng_below(&f->rng, 500);
	}
	while (faulty > 0) {
		struct machine *m = &f->m[FLEET_HEADS + rng_below(&f->rng, 1000)];
		if (fleet_is_healthy(f, m))
			break_machine(f, m, faulty-- % 5);
	}
	return f;
}

bool fleet_is_healthy(const struct fleet *f, const struct machine *m)
{
	return m->up == f->conf.speed && m->down == f->conf.speed && m->dies_ms == NEVER &&
	       !m->stalls && !m->is_closed;
}

static bool is_alive(const struct fleet *f, int i)
{
	return f->now < f->m[i].dies_ms;
}

static bool is_loading(const struct fleet *f, int i)
{
	return i >= FLEET_HEADS && f->now >= f->m[i].starts_ms && is_alive(f, i) &&
	       !f->m[i].done_ms;
}

/* ---- One machine ---- */

/* The machine loads from machine 0 in no line, and serves nobody until it has the file. */
static void leave(struct machine *m)
{
	m->gave_up = true;
	m->status.role = LINE_MEMBER;
	m->watch.ticket.place = (struct line_place){.number = UINT32_MAX};
	m->watch.at = m->watch.ticket.count;
}

static void join(struct fleet *f, int i)
{
	struct machine *m = &f->m[i];
	struct line_join j = {.member.port = m->is_leaf ? 0 : address_of(i).port,
		.knows_zones = !m->is_old,
		.reason = m->is_old ? LINE_NEW : m->watch.reason,
		.size = m->size};
	struct line_ticket ticket;

	m->must_join = false;
	if (!line_may_join(&m->joins, m->size)) {
		leave(m);
		return;
	}
	if (m->watch.reason == LINE_NEW || !is_alive(f, m->head))
		m->head = is_alive(f, 1) ? (int)rng_below(&f->rng, (uint32_t)f->heads) : 0;
	snprintf(j.label, sizeof(j.label), "%u", m->rack);
	strcpy(m->watch.zone, j.label);
	strcpy(m->status.zone, m->is_old ? "" : j.label);
	line_enrol(&f->rosters[m->head], &j, f->conf.total, &ticket);
	if (m->is_old)
		ticket.place.group = ticket.place.seen = 0;
	if (m->head == 1)
		ticket.before[ticket.count++] = address_of(1);
	line_joined(&m->joins, &m->watch.ticket.place, &ticket.place);
	line_follow(&m->watch, &ticket, m->size, f->now);
	m->watch.head = address_of(m->head);
	m->status.role = LINE_MEMBER;
	m->status.total = f->conf.total;
	m->check_ms = 0;
}

static bool is_beaten(const struct fleet *f, int source, const struct line_place *asker)
{
	for (int r = f->m[source].first_reader; r != NOBODY; r = f->m[r].next_reader)
		if (f->m[r].source == source && line_beats(&f->m[r].status.place, asker))
			return true;
	return false;
}

/* An old machine reads only the number of a claim. */
static enum line_answer admit(const struct machine *source, struct line_place asker, bool beaten)
{
	asker.group = source->is_old ? 0 : asker.group;
	return line_admit(&source->status, &asker, beaten);
}

static bool is_choked(const struct fleet *f, const struct machine *m)
{
	return m->queues && m->up < f->conf.speed && m->readers > 0;
}

static uint32_t delay_ms(const struct fleet *f, const struct machine *m)
{
	return is_choked(f, m) || (m->queues && m->down < f->conf.speed) ? 200 : 5;
}

static enum line_verdict ask(struct fleet *f, int i, int source)
{
	struct machine *m = &f->m[i];
	const struct machine *theirs = &f->m[source];

	if (!is_alive(f, source) || theirs->is_closed)
		return LINE_STAY;
	if (f->now >= m->check_ms) {
		line_heard(
			&m->watch, &theirs->status, delay_ms(f, m) + delay_ms(f, theirs), f->now);
		m->check_ms = f->now + line_check_ms(&m->watch);
		if (source < FLEET_HEADS && m->size > f->rosters[source].front)
			f->rosters[source].front = m->size;
	}
	switch (admit(theirs, m->status.place, is_beaten(f, source, &m->status.place))) {
	case LINE_SERVE: m->source = source; break;
	case LINE_LATER: break;
	case LINE_GONE: return LINE_MOVE_UP;
	case LINE_PASSED: return LINE_TO_END;
	}
	return LINE_STAY;
}

/* What a download does in one tick. When its ticket names nobody more, it loads from machine 0. */
static void act(struct fleet *f, int i)
{
	struct machine *m = &f->m[i];

	m->source = NOBODY;
	if (m->must_join)
		join(f, i);
	m->status.place = m->watch.ticket.place;
	if (m->stalls) {
		m->status.silent_ms = (uint32_t)(f->now - m->starts_ms);
		return;
	}
	const struct addr *source = line_source(&m->watch);
	enum line_verdict verdict = ask(f, i, source ? source->port - 1 : 0);
	m->status.role = source ? LINE_MEMBER : LINE_FIRST;
	if (source && verdict == LINE_STAY)
		verdict = line_step(&m->watch, m->size, f->now);
	if (verdict == LINE_STAY)
		return;
	m->source = NOBODY;
	m->check_ms = 0;
	if (verdict == LINE_MOVE_UP)
		line_move_up(&m->watch, f->now);
	m->must_join = verdict == LINE_TO_END;
	if (verdict == LINE_LEAVE)
		m->watch.at = m->watch.ticket.count;
}

/* ---- All machines ---- */

/* The service cuts a reader off as soon as it may no longer be served. */
static void list_readers(struct fleet *f)
{
	for (int i = 0; i < f->count; i++) {
		f->m[i].first_reader = NOBODY;
		f->m[i].readers = 0;
	}
	for (int i = 0; i < FLEET_RACKS; i++)
		f->racks[i].in = f->racks[i].out = 0;
	for (int i = FLEET_HEADS; i < f->count; i++) {
		struct machine *m = &f->m[i];
		if (m->source == NOBODY)
			continue;
		struct machine *source = &f->m[m->source];
		if (!is_loading(f, i) || admit(source, m->status.place, false) != LINE_SERVE) {
			m->source = NOBODY;
			continue;
		}
		m->next_reader = source->first_reader;
		source->first_reader = i;
		source->readers++;
		f->racks[m->rack].in += m->rack != source->rack;
		f->racks[source->rack].out += m->rack != source->rack;
	}
}

static void count_cycles(struct fleet *f)
{
	uint64_t before = f->walks;

	for (int i = FLEET_HEADS; i < f->count; i++) {
		int at = i;
		f->walks++;
		for (; at != NOBODY && f->m[at].seen <= before; at = f->m[at].source)
			f->m[at].seen = f->walks;
		f->cycles += at != NOBODY && f->m[at].seen == f->walks;
	}
}

static void receive(struct fleet *f, struct machine *m, struct machine *source)
{
	uint64_t shard = f->conf.total / f->conf.shards + 1, rest = shard - m->size % shard;
	uint64_t bytes = least(least(source->status.size - m->size, rest),
		least(is_choked(f, m) ? least(m->up, m->down) : m->down,
			source->up / source->readers));

	if (m->rack != source->rack) {
		bytes = least(bytes, f->conf.rack_speed / f->racks[m->rack].in);
		bytes = least(bytes, f->conf.rack_speed / f->racks[source->rack].out);
		f->racks[m->rack].got += bytes;
	}
	m->size += bytes;
	source->sent += bytes;
	if (bytes == rest)
		m->pause_ms = f->now + f->conf.shard_ms;
}

static void move_bytes(struct fleet *f)
{
	f->m[1].size = least(f->conf.total, f->m[1].size + f->conf.speed);
	for (struct machine *m = f->m + FLEET_HEADS; m < f->m + f->count; m++)
		if (m->source != NOBODY && f->m[m->source].status.size > m->size &&
			f->now > m->pause_ms)
			receive(f, m, &f->m[m->source]);
	for (struct machine *m = f->m; m < f->m + f->count; m++) {
		m->status.size = m->size;
		line_describe(&m->watch, &m->status, f->now);
		m->status.rate_limit = line_lower_limit(m->status.rate_limit, m->upload_limit);
		if (m->size == f->conf.total && !m->done_ms) {
			m->status.role = LINE_WHOLE;
			m->done_ms = f->now;
		}
	}
}

bool fleet_run(struct fleet *f, uint64_t limits, bool only_healthy)
{
	int left = 1;

	for (f->now = FLEET_BEGIN_MS; left > 0 && f->now <= FLEET_BEGIN_MS + limits * f->limit_ms;
		f->now += f->conf.tick_ms) {
		left = 0;
		for (int i = FLEET_HEADS; i < f->count; i++) {
			const struct machine *m = &f->m[i];
			left += !m->done_ms && (only_healthy ? fleet_is_healthy(f, m)
							     : is_alive(f, i) && !m->stalls);
			if (is_loading(f, i))
				act(f, i);
		}
		list_readers(f);
		count_cycles(f);
		move_bytes(f);
	}
	return left == 0 && f->cycles == 0;
}

uint64_t fleet_slowest(const struct fleet *f)
{
	uint64_t most_ms = 0;

	for (const struct machine *m = f->m + FLEET_HEADS; m < f->m + f->count; m++)
		if (fleet_is_healthy(f, m) && m->done_ms > m->starts_ms + most_ms)
			most_ms = m->done_ms - m->starts_ms;
	return most_ms * 100 / f->limit_ms;
}

uint64_t fleet_crossed(const struct fleet *f)
{
	uint64_t most = 0;

	for (int i = 0; i < FLEET_RACKS; i++)
		most = f->racks[i].got > most ? f->racks[i].got : most;
	return most * 100 / f->conf.total;
}
