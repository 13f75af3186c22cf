/* SPDX-License-Identifier: BSD-2-Clause */
/* Whole fleets under the rules of the line, in virtual time. Links are shared equally among those
 * that load from one machine, and each machine delays the bytes by one tick. */
#include "base/rng.h"
#include "share/line/rules.h"
#include "../../test_seed.h"
#include "../../unit.h"

#define TICK_MS  20
#define TOTAL    UINT64_C(40000000)
#define SPEED    100000 /* bytes in a tick: 40 Mbit/s */
#define LIMIT_MS (TOTAL / SPEED * TICK_MS)
#define BEGIN_MS 1000
#define NEVER    UINT64_MAX
#define HEADS    2 /* machine 0 has the file, and machine 1 loads it from a URL */
#define NOBODY   (-1)

struct machine {
	uint64_t starts_ms, dies_ms;
	uint64_t up, down; /* bytes in a tick */
	bool is_leaf;
	bool queues; /* a full link delays its packets, also the acknowledgements */
	bool stalls; /* it takes a place, and loads nothing */

	bool gave_up; /* it has reached the limit of joins */
	struct line_status status;
	struct line_watch watch;
	struct line_joins joins;
	uint64_t size, done_ms, sent, check_ms;
	int head;
	int source;                    /* that serves it now */
	int first_reader, next_reader; /* lists by source, made in each tick */
	unsigned readers;
	uint64_t seen; /* by the search for cycles */
};

struct fleet {
	struct rng rng;
	int count, heads;
	uint64_t now, walks;
	struct line_roster rosters[HEADS];
	struct machine m[];
};

static struct addr address_of(int i)
{
	return (struct addr){.port = (uint16_t)(i + 1)};
}

static struct fleet *fleet_new(int askers, int heads, uint64_t seed)
{
	struct fleet *f = calloc(1, sizeof(*f) + (size_t)(HEADS + askers) * sizeof(f->m[0]));

	assert_non_null(f);
	rng_init(&f->rng, seed);
	f->count = HEADS + askers;
	f->heads = heads;
	for (int i = 0; i < f->count; i++)
		f->m[i] = (struct machine){.starts_ms = BEGIN_MS,
			.dies_ms = NEVER,
			.up = SPEED,
			.down = SPEED,
			.source = NOBODY};
	for (int i = 0; i < HEADS; i++) {
		f->rosters[i].line = (uint64_t)i + 1;
		f->m[i].status = (struct line_status){.role = LINE_HEAD, .total = TOTAL};
	}
	f->m[0].size = TOTAL;
	return f;
}

static bool is_alive(const struct fleet *f, int i)
{
	return f->now < f->m[i].dies_ms;
}

static bool is_loading(const struct fleet *f, int i)
{
	return i >= HEADS && f->now >= f->m[i].starts_ms && is_alive(f, i) && !f->m[i].done_ms;
}

/* The machine loads from machine 0 in no line, and serves nobody until it has the file. */
static void leave(struct machine *m)
{
	m->gave_up = true;
	m->status.role = LINE_MEMBER;
	m->status.place = (struct line_place){.number = UINT32_MAX};
	m->watch.at = m->watch.ticket.count;
}

static void join(struct fleet *f, int i)
{
	struct machine *m = &f->m[i];
	const struct addr self = address_of(i);
	struct line_ticket ticket;

	if (!line_may_join(&m->joins, m->size)) {
		leave(m);
		return;
	}
	m->head = is_alive(f, 1) ? (int)rng_below(&f->rng, (uint32_t)f->heads) : 0;
	line_enrol(&f->rosters[m->head], m->is_leaf ? NULL : &self, &ticket);
	ticket.total = TOTAL;
	if (m->head == 1)
		ticket.before[ticket.count++] = address_of(1);
	line_follow(&m->watch, &ticket, m->size, f->now);
	m->status = (struct line_status){LINE_MEMBER, ticket.place, m->size, .total = TOTAL};
	m->check_ms = 0;
}

static uint32_t rival_at(const struct fleet *f, int source, uint64_t line)
{
	uint32_t rival = 0;

	for (int r = f->m[source].first_reader; r != NOBODY; r = f->m[r].next_reader) {
		const struct line_place *p = &f->m[r].status.place;
		if (f->m[r].source == source && p->line == line && !p->is_leaf && p->number > rival)
			rival = p->number;
	}
	return rival;
}

static bool is_choked(const struct machine *m)
{
	return m->queues && m->up < SPEED && m->readers > 0;
}

static uint32_t delay_ms(const struct machine *m)
{
	return is_choked(m) || (m->queues && m->down < SPEED) ? 200 : 5;
}

static enum line_verdict ask(struct fleet *f, int i, int source)
{
	struct machine *m = &f->m[i];
	const struct line_status *theirs = &f->m[source].status;

	if (!is_alive(f, source))
		return LINE_STAY;
	if (f->now >= m->check_ms) {
		line_heard(&m->watch, theirs, delay_ms(m) + delay_ms(&f->m[source]), f->now);
		m->check_ms = f->now + LINE_CHECK_MS;
	}
	switch (line_admit(theirs, &m->status.place, rival_at(f, source, m->status.place.line))) {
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
	if (m->status.role == LINE_JOINING)
		join(f, i);
	if (m->stalls)
		return;
	const struct addr *source = line_source(&m->watch);
	enum line_verdict verdict = ask(f, i, source ? source->port - 1 : 0);
	if (!source)
		m->status.role = LINE_FIRST;
	else if (verdict == LINE_STAY)
		verdict = line_step(&m->watch, m->size, f->now);
	if (verdict == LINE_STAY)
		return;
	m->source = NOBODY;
	m->check_ms = 0;
	if (verdict == LINE_MOVE_UP)
		line_move_up(&m->watch, f->now);
	else if (verdict == LINE_TO_END)
		m->status.role = LINE_JOINING;
	else
		m->watch.at = m->watch.ticket.count;
}

/* The service cuts a reader off as soon as it may no longer be served. */
static void list_readers(struct fleet *f)
{
	for (int i = 0; i < f->count; i++) {
		f->m[i].first_reader = NOBODY;
		f->m[i].readers = 0;
	}
	for (int i = HEADS; i < f->count; i++) {
		struct machine *m = &f->m[i];
		if (m->source == NOBODY)
			continue;
		struct machine *source = &f->m[m->source];
		if (!is_loading(f, i) ||
			line_admit(&source->status, &m->status.place, 0) != LINE_SERVE) {
			m->source = NOBODY;
			continue;
		}
		m->next_reader = source->first_reader;
		source->first_reader = i;
		source->readers++;
	}
}

static void assert_no_cycle(struct fleet *f)
{
	uint64_t before = f->walks;

	for (int i = HEADS; i < f->count; i++) {
		int at = i;
		f->walks++;
		for (; at != NOBODY && f->m[at].seen <= before; at = f->m[at].source)
			f->m[at].seen = f->walks;
		assert_true(at == NOBODY || f->m[at].seen != f->walks);
	}
}

static uint64_t least(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static void move_bytes(struct fleet *f)
{
	f->m[1].size = least(TOTAL, f->m[1].size + SPEED);
	for (int i = HEADS; i < f->count; i++) {
		struct machine *m = &f->m[i];
		if (m->source == NOBODY || f->m[m->source].status.size <= m->size)
			continue;
		struct machine *source = &f->m[m->source];
		uint64_t bytes = least(source->status.size - m->size,
			least(is_choked(m) ? least(m->up, m->down) : m->down,
				source->up / source->readers));
		m->size += bytes;
		source->sent += bytes;
	}
	for (int i = 0; i < f->count; i++) {
		struct machine *m = &f->m[i];
		m->status.size = m->size;
		line_describe(&m->watch, &m->status, f->now);
		if (m->size == TOTAL && !m->done_ms) {
			m->status.role = LINE_WHOLE;
			m->done_ms = f->now;
		}
	}
}

/* Runs until each live machine has the file, which must be within so many times the limit. */
static void run_fleet(struct fleet *f, uint64_t limits)
{
	int left;

	for (f->now = BEGIN_MS;; f->now += TICK_MS) {
		left = 0;
		for (int i = HEADS; i < f->count; i++) {
			left += is_alive(f, i) && !f->m[i].done_ms && !f->m[i].stalls;
			if (is_loading(f, i))
				act(f, i);
		}
		list_readers(f);
		assert_no_cycle(f);
		move_bytes(f);
		if (left == 0 || f->now > BEGIN_MS + limits * LIMIT_MS)
			break;
	}
	assert_int_equal(left, 0);
}

static struct fleet *sixteen(void)
{
	struct fleet *f = fleet_new(16, 1, 1);

	list_readers(f);
	return f;
}

/* Checks the longest wait of those with a good downlink, and the copies from the head, in percent.
 */
static void finishes_within(struct fleet *f, uint64_t time, uint64_t copies)
{
	run_fleet(f, 30);
	for (int i = HEADS; i < f->count; i++)
		if (f->m[i].done_ms && f->m[i].down == SPEED)
			assert_in_range(
				(f->m[i].done_ms - f->m[i].starts_ms) * 100 / LIMIT_MS, 99, time);
	assert_in_range(f->m[0].sent * 100 / TOTAL, 100, copies);
	free(f);
}

static void all_at_once_take_one_download(void **state)
{
	(void)state;
	finishes_within(sixteen(), 105, 100);
}

static void late_comers_are_not_slower(void **state)
{
	struct fleet *f = sixteen();

	(void)state;
	for (int i = HEADS; i < f->count; i++)
		f->m[i].starts_ms += (uint64_t)i * LIMIT_MS / 4;
	finishes_within(f, 101, 100);
}

static void one_fault_at_any_place_costs_little(void **state)
{
	(void)state;
	for (int i = HEADS; i < HEADS + 16; i++) {
		struct fleet *f = sixteen();
		f->m[i].dies_ms = BEGIN_MS + LIMIT_MS * 4 / 10;
		finishes_within(f, 125, 100);
		f = sixteen();
		f->m[i].up = SPEED / 10;
		finishes_within(f, 125, 115);
		f = sixteen();
		f->m[i].down = SPEED / 10;
		finishes_within(f, 170, 200);
		f = sixteen();
		f->m[i].up = SPEED / 10;
		f->m[i].queues = true;
		finishes_within(f, 135, 130);
		f = sixteen();
		f->m[i].down = SPEED / 10;
		f->m[i].queues = true;
		finishes_within(f, 155, 130);
		f = sixteen();
		f->m[i].stalls = true;
		finishes_within(f, 200, 100);
		f = sixteen();
		f->m[i].is_leaf = true;
		finishes_within(f, 110, 100);
	}
}

static void a_long_line_is_left_in_peace(void **state)
{
	struct fleet *f = fleet_new(1000, 1, 1);

	(void)state;
	list_readers(f);
	run_fleet(f, 2 + 1000 * TICK_MS / LIMIT_MS);
	assert_in_range(f->rosters[0].last, 1000, 1010);
	assert_int_equal(f->m[0].sent, TOTAL);
	free(f);
}

static void draw_machine(struct fleet *f, struct machine *m, uint32_t spread_ms)
{
	m->starts_ms += rng_below(&f->rng, spread_ms);
	if (rng_below(&f->rng, 10) == 0)
		m->dies_ms = m->starts_ms + rng_below(&f->rng, 2 * LIMIT_MS);
	if (rng_below(&f->rng, 20) == 0)
		m->up /= 2 + rng_below(&f->rng, 9);
	if (rng_below(&f->rng, 20) == 0)
		m->down /= 2 + rng_below(&f->rng, 9);
	m->queues = rng_below(&f->rng, 2);
	m->is_leaf = rng_below(&f->rng, 20) == 0;
	m->stalls = rng_below(&f->rng, 100) == 0;
}

/* Returns the number of machines that gave up on lines. */
static int run_random_fleet(uint64_t seed, int round)
{
	int count = round % 20 == 0 ? 1000 : 2 + round % 20 * 5;
	struct fleet *f = fleet_new(count, HEADS, rng_mix(seed) + (uint64_t)round);
	uint32_t spread_ms = 1 + rng_below(&f->rng, 3 * LIMIT_MS);

	if (round % 2)
		f->m[1].dies_ms = BEGIN_MS + rng_below(&f->rng, LIMIT_MS);
	for (int i = HEADS; i < f->count; i++)
		draw_machine(f, &f->m[i], spread_ms);
	list_readers(f);
	run_fleet(f, 40 + (uint64_t)count / 10);
	int gave_up = 0;
	for (int i = HEADS; i < f->count; i++)
		gave_up += f->m[i].gave_up;
	free(f);
	return gave_up;
}

static void each_live_machine_finishes(void **state)
{
	uint64_t seed = test_seed();

	(void)state;
	for (int round = 0; round < test_size(20, 400); round++)
		run_random_fleet(seed, round);
}

/* The limit of joins ends every download, but it must stay the exception. These fleets have 988
 * machines together. */
static void few_machines_give_up_on_chains(void **state)
{
	int gave_up = 0;

	(void)state;
	for (int round = 1; round < 20; round++)
		gave_up += run_random_fleet(1, round);
	assert_in_range(gave_up, 1, 50);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(all_at_once_take_one_download),
		cmocka_unit_test(late_comers_are_not_slower),
		cmocka_unit_test(one_fault_at_any_place_costs_little),
		cmocka_unit_test(a_long_line_is_left_in_peace),
		cmocka_unit_test(each_live_machine_finishes),
		cmocka_unit_test(few_machines_give_up_on_chains),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
