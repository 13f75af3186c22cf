/* SPDX-License-Identifier: BSD-2-Clause */
/* member_impl: what the member*.c files share. */
#ifndef DHT_SHARE_LINE_MEMBER_IMPL_H
#define DHT_SHARE_LINE_MEMBER_IMPL_H

#include <assert.h>

#include "share/line/member.h"

#define MEMBER_HEADS      32 /* most providers that are asked for a position, for one file */
#define MEMBER_PREPARE_MS 20000

/* One attempt to get a position: the heads are asked in turn. */
struct member_attempt {
	struct addr heads[MEMBER_HEADS]; /* the near ones first */
	size_t count, near_count, next;
	bool are_holders; /* they were found by a lookup */
	bool head_loads;
	unsigned busy;     /* how many have said that they are busy */
	size_t first_busy; /* the index of the first of them */
	bool insists;      /* ask heads[first_busy] again, and do not accept "busy" */
	unsigned silences; /* how often its own head has not answered */
};

/* What the upstream machine has shown so far. */
enum member_upstream {
	UPSTREAM_UNTRIED,
	UPSTREAM_ANSWERS,
	/* It has answered before, but now refuses connections. It may be restarting. */
	UPSTREAM_DOWN,
};

struct member {
	struct member_conf conf;
	enum member_state state;
	unsigned turn;
	uint64_t resume_ms; /* it sends no request before this */

	/* This machine. */
	struct line_addresses addresses; /* empty: it passes nothing on */
	struct member_progress has;
	uint64_t progress_ms;  /* when `has` was set */
	uint64_t total;        /* the file's size; 0: not known */
	struct addr source;    /* where its last request for bytes went */
	uint64_t grown_ms;     /* when its size last changed */
	uint64_t preparing_ms; /* time spent on preparing requests since grown_ms */
	uint64_t away_ms;      /* since when its dht share is away; 0: it is not */
	bool is_waiting;       /* it waits for its disk, or for its head to come back */

	/* Its line. */
	struct member_attempt attempt;
	struct line_joins joins;
	struct addr refusers[MEMBER_HEADS];
	size_t refuser_count;
	struct addr head;
	bool head_loads;
	bool blames_head;      /* the head was elected, and has failed to deliver */
	uint64_t head_gone_ms; /* since when the head does not offer the file; 0: it does */
	unsigned spoiled;
	uint64_t spoiled_line; /* the id of the last line that sent wrong bytes */

	/* The upstream machine. */
	struct line_watch watch;
	enum member_upstream upstream;
	unsigned cuts;        /* how often in a row it has closed the connection early */
	uint64_t polled_ms;   /* when the last request for its status began */
	uint64_t polled_size; /* the bytes that this machine had then */
	uint64_t heard_size;  /* polled_size of the last poll that was answered */
	uint64_t judged_ms;   /* when it is judged next */

	/* What dht share has been told. */
	struct line_status told;
	uint64_t told_ms;
	bool has_news;
	bool must_cut; /* the next report must say that this machine serves nobody */
};

static inline bool member_is_placed(const struct member *m)
{
	return m->state == MEMBER_FOLLOWING || m->state == MEMBER_FIRST ||
	       m->state == MEMBER_DISPLACED;
}

static inline bool member_is_asking(const struct member *m)
{
	return m->state == MEMBER_JOINING || m->state == MEMBER_DISPLACED;
}

/* Whether this machine gets no bytes only because it is preparing a delta request. This counts for
 * MEMBER_PREPARE_MS at most, because an upstream machine that never responds looks the same. */
static inline bool member_is_excused(const struct member *m)
{
	return m->has.is_preparing && m->preparing_ms < MEMBER_PREPARE_MS;
}

/* Asserts the invariants of the current state. */
static inline void member_check(const struct member *m)
{
	if (member_is_placed(m))
		assert(m->watch.ticket.place.line != 0);
	if (member_is_asking(m))
		assert(m->attempt.insists || m->attempt.next < m->attempt.count);
	if (m->state == MEMBER_FOLLOWING)
		assert(line_source(&m->watch) != NULL);
	if (m->state == MEMBER_FIRST)
		assert(line_source(&m->watch) == NULL);
}

/* Changes the state, and increments the counter of member_turn(). */
static inline void member_enter(struct member *m, enum member_state state)
{
	m->state = state;
	m->turn++;
	m->has_news = true;
	m->upstream = UPSTREAM_UNTRIED;
	m->resume_ms = m->polled_ms = m->judged_ms = m->cuts = 0;
	member_check(m);
}

/* ---- member_join.c ---- */

/* Asks its head for a position again. state: MEMBER_JOINING or MEMBER_DISPLACED. */
void member_rejoin(struct member *m, enum member_state state, uint64_t now_ms);

/* The next step of the attempt. */
struct member_action member_join_next(const struct member *m);

/* This machine's address that shares the longest prefix with `other`. Port 0: it has none. */
struct addr member_address(const struct member *m, const struct ip *other);

#endif
