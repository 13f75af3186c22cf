/* SPDX-License-Identifier: BSD-2-Clause */
/* scene: plays a member and its source, and returns the verdict of the rules. */
#ifndef DHT_TESTS_SCENE_H
#define DHT_TESTS_SCENE_H

#include "share/line/rules.h"
#include "unit/unit.h"

static const struct line_ticket ticket = {{.line = 7, .number = 5}, 1000000000, 1, {{.port = 1}}};

#define PLACE(...) (&(struct line_place){.line = 7, __VA_ARGS__})
#define MB         UINT64_C(1000000)

/* A member and its source at constant speeds. What is left out is 0, or as noted. */
struct scene {
	uint64_t own, theirs;          /* bytes per second */
	uint64_t own_wire, their_wire; /* the same on the wire; as in a plain transfer */
	uint64_t preparing_ms;         /* of each second */
	uint64_t had;                  /* the member's bytes at the start */
	uint64_t total;                /* 100 MB */
	uint64_t for_ms;               /* 3 s */
	uint32_t rtt_ms[2];            /* of the status polls, in turn */
	struct line_place place;
	struct line_watch w;
	struct line_status source; /* a LINE_MEMBER */
};

enum outcome { STAYS, OVERTAKES, PROBES, KEEPS_PROBED, RETURNS, IS_SLOW, YIELDS, LEAVES };

static inline enum outcome play(struct scene *s)
{
	uint64_t for_ms = s->for_ms ? s->for_ms : 3000;
	enum line_verdict verdict = LINE_STAY;
	struct line_ticket t = ticket;

	t.place = s->w.ticket.place = s->place;
	t.total = s->source.total = s->total ? s->total : 100 * MB;
	if (s->source.role == LINE_JOINING)
		s->source.role = LINE_MEMBER;
	line_follow(&s->w, &t, s->had, 1000);
	s->w.at = s->place.is_probe; /* the head, behind the ticket's only machine */
	for (uint64_t ms = 0; ms <= for_ms && verdict == LINE_STAY; ms += 500) {
		s->w.transferred = (s->own_wire ? s->own_wire : s->own) * ms / 1000;
		s->w.prepared_ms = s->preparing_ms * ms / 1000;
		s->source.transferred += s->their_wire / 2;
		line_heard(&s->w, &s->source, s->rtt_ms[ms / 500 % 2], 1000 + ms);
		verdict = line_step(&s->w, s->had + s->own * ms / 1000, 1000 + ms);
		s->source.size += s->theirs / 2;
	}
	switch (verdict) {
	case LINE_MOVE_UP: return s->w.ticket.place.is_probe ? PROBES : OVERTAKES;
	case LINE_TO_END: return s->w.reason == LINE_SLOW ? IS_SLOW : YIELDS;
	case LINE_AGAIN: return s->w.skipped_count > 0 ? KEEPS_PROBED : RETURNS;
	case LINE_LEAVE: return LEAVES;
	default: return STAYS;
	}
}

/* Runs a watch for up to a minute, with these bytes a second; theirs below 0: the source is silent.
 * Returns when it leaves the source; 0: it stays. */
static inline uint64_t leaves_after(uint64_t own, int64_t theirs, uint64_t their_start)
{
	struct line_watch w = {};

	line_follow(&w, &ticket, 0, 1000);
	for (uint64_t ms = 0; ms < 60000; ms += 100) {
		struct line_status source = {.role = LINE_MEMBER,
			.size = their_start + (uint64_t)theirs * ms / 1000,
			.total = ticket.total};
		if (theirs >= 0 && ms % LINE_CHECK_MS == 0)
			line_heard(&w, &source, 1, 1000 + ms);
		w.transferred = own * ms / 1000;
		if (line_step(&w, own * ms / 1000, 1000 + ms) != LINE_STAY)
			return ms;
	}
	return 0;
}

/* Whether a member stays for a minute behind a source that has this status, and gets `rate` bytes a
 * second. */
static inline bool stays_behind(struct line_status source, uint64_t rate)
{
	struct line_watch w = {};
	struct line_status own = {.role = LINE_MEMBER};

	line_follow(&w, &ticket, 0, 1000);
	source.total = ticket.total;
	source.rate = rate;
	for (uint64_t ms = 1000; ms < 60000; ms += 100) {
		source.size = rate * (ms - 1000) / 1000;
		line_heard(&w, &source, 1, ms);
		if (line_step(&w, source.size, ms) != LINE_STAY)
			return false;
	}
	line_describe(&w, &own, 60000);
	assert_true(own.is_waiting == source.is_waiting && own.rate_limit == source.rate_limit);
	return true;
}

#define EXPECT(outcome, ...) assert_int_equal(play(&(struct scene){__VA_ARGS__}), outcome)
#define LAGGING              .own = MB, .theirs = 10 * MB
#define IN_STEP              .own = MB, .theirs = MB
#define FAR                  .source.zone = "b", .w.least_rtt_ms = 1
#define QUEUED               .rtt_ms = {300, 300}, .source.rtt_ms = 5
#define WHOLE                .source.role = LINE_WHOLE, .source.size = 100 * MB
#define HEAD_AT(ms)          .w.head_trip_ms = (ms), .w.trip_ms = (ms)
#define STEPPED_BACK         .w.is_slow = true, .w.narrow_rate = MB
#define ONE_QUEUED           .rtt_ms = {300, 5}, .source.rtt_ms = 5
#define FIRST                .source.role = LINE_FIRST
#define AT_LIMIT             .source.rate = MB, .source.own_limit = MB

#define STATUS(...) ((struct line_status){.role = __VA_ARGS__})

/* The head gets 5 MB/s in the first `busy_s` of each four seconds, and sends 500 kB/s. */
static inline uint64_t leaves_head_after(uint64_t busy_s, bool needs_head)
{
	struct line_status head = {.role = LINE_HEAD, .total = ticket.total};
	struct line_watch w = {.needs_head = needs_head};

	line_follow(&w, &ticket, 0, 1000);
	for (uint64_t ms = 0; ms < 60000; ms += 100) {
		if (ms % LINE_CHECK_MS == 0)
			line_heard(&w, &head, 1, 1000 + ms);
		if (line_step(&w, 500 * ms, 1000 + ms) != LINE_STAY)
			return ms;
		head.size += ms / 1000 % 4 < busy_s ? 500000 : 0;
	}
	return 0;
}

static inline uint16_t moves_up_to(const struct line_place *place_of_source)
{
	const struct line_status source = {
		.role = LINE_MEMBER, .place = *place_of_source, .source.port = 3};
	struct line_watch w = {};

	line_follow(
		&w, &(struct line_ticket){ticket.place, 100, 2, {{.port = 1}, {.port = 2}}}, 0, 1);
	line_heard(&w, &source, 1, 1);
	line_move_up(&w, 1);
	return line_source(&w)->port;
}

/* Lags behind a machine of another zone, whose first status takes first_ms, and all others 300 ms.
 * Returns its first verdict. */
static inline enum line_verdict lag_far_behind(uint32_t first_ms)
{
	enum line_verdict verdict = LINE_STAY;
	struct line_watch w = {.zone = "a"};

	line_follow(&w, &ticket, 0, 1000);
	for (uint64_t ms = 0; verdict == LINE_STAY; ms += LINE_CHECK_MS) {
		const struct line_status source = {.role = LINE_MEMBER,
			.size = 5000 * ms,
			.total = ticket.total,
			.rtt_ms = 5,
			.zone = "b"};
		line_heard(&w, &source, ms == 0 ? first_ms : 300, 1000 + ms);
		verdict = line_step(&w, 500 * ms, 1000 + ms);
	}
	assert_true(verdict == LINE_TO_END ? w.reason == LINE_FAR : w.ticket.place.is_probe);
	return verdict;
}

/* A watch in zone "a" behind the machines with the ports 1 to count. The head has port 99. */
static inline struct line_watch behind(size_t count)
{
	struct line_watch w = {.zone = "a", .head.port = 99};
	struct line_ticket t = {ticket.place, ticket.total, .count = count};

	for (size_t i = 0; i < count; i++)
		t.before[i].port = (uint16_t)(i + 1);
	line_follow(&w, &t, 0, 1000);
	return w;
}

static inline void pass_dead_source(struct line_watch *w)
{
	while (line_step(w, 0, w->step_ms + 100) == LINE_STAY)
		assert_true(w->step_ms < 100000);
	line_move_up(w, w->step_ms);
}

static inline bool is_passed_at(struct line_watch w, const struct line_place *place)
{
	line_follow(&w, &(struct line_ticket){.place = *place}, 0, 1000);
	return w.passes > 0;
}

/* Whether the ticket grows when the source says that it downloads from this port. */
static inline bool learns(struct line_watch w, enum line_role role, uint64_t line, uint16_t port)
{
	const struct line_status source = {role, {line, .number = 4}, .source.port = port};
	size_t before = w.ticket.count;

	line_heard(&w, &source, 1, w.step_ms);
	return w.ticket.count > before;
}

static inline struct line_status describe(
	struct line_watch *w, struct line_status own, uint64_t now_ms)
{
	line_describe(w, &own, now_ms);
	return own;
}

static inline bool is_narrow(struct line_status source, uint64_t rate)
{
	struct line_watch w = {
		.zone = "a", .narrow_rate = 1000, .wire_rate = rate, .source = source};

	return describe(&w, STATUS(LINE_MEMBER), 1000).is_narrow;
}

/* Probes the head behind a first member, and then gets so many bytes a second from it. */
static inline struct scene probe_head(struct scene first, uint64_t rate, enum outcome expected)
{
	assert_int_equal(play(&first), PROBES);
	struct scene s = {rate, WHOLE, .w = first.w, .place = first.w.ticket.place};
	assert_int_equal(play(&s), expected);
	return s;
}

/* The source has had ten times the speed in the first measurement. Returns when it is probed. */
static inline uint64_t probes_after(enum line_role role)
{
	struct line_status source = {role, .total = 60 * MB, .wire_rate = 10 * MB};
	struct line_watch w = {.head_trip_ms = 3, .trip_ms = 3};
	uint64_t ms = 0;

	line_follow(&w, &(struct line_ticket){ticket.place, source.total, .count = 1}, 0, 1000);
	for (; !w.ticket.place.is_probe && ms < 50000; ms += 500) {
		w.transferred = source.size = source.transferred = 1000 * ms + 1;
		source.wire_rate = ms > 1000 ? MB : source.wire_rate;
		line_heard(&w, &source, 1, 1000 + ms);
		line_step(&w, source.size, 1000 + ms);
	}
	return ms;
}

#endif
