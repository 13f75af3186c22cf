/* SPDX-License-Identifier: BSD-2-Clause */
/* A member's states, and how it deals with the upstream machine. */
#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#include "share/line/member_impl.h"

#define SPOILED_MAX  2      /* it joins no more after so many lines with wrong bytes */
#define CUTS_MAX     3      /* it leaves an upstream machine after so many early disconnects */
#define JUDGE_MS     10     /* how often it judges that machine */
#define LATER_MS     20     /* before it asks that machine again */
#define SLOW_RATE    100000 /* bytes per second */
#define SLOW_POLL_MS 3000

struct member *member_new(void)
{
	return calloc(1, sizeof(struct member));
}

void member_free(struct member *m)
{
	free(m);
}

void member_begin(struct member *m, const struct member_conf *conf, uint64_t now_ms)
{
	assert(conf->is_release || conf->total == 0);
	*m = (struct member){.conf = *conf,
		.turn = m->turn,
		.has.size = conf->size,
		.grown_ms = now_ms,
		.joins.size = conf->size,
		.watch.limit = conf->limit,
		.watch.lacks_total = conf->is_release && conf->total == 0};
	member_enter(m, conf->joins_lines ? MEMBER_NEW : MEMBER_ALONE);
}

unsigned member_turn(const struct member *m)
{
	return m->turn;
}

/* ---- The upstream machine ---- */

/* Whether it has only fallen behind a machine that works. The origin would be no faster then. */
static bool only_lags(const struct member *m, uint64_t now_ms)
{
	bool is_behind = m->watch.source.size > m->has.size;
	bool upstream_works = now_ms - m->watch.heard_ms < LINE_DEAD_MS / 2;

	return m->conf.is_paced && is_behind && upstream_works;
}

static void obey(struct member *m, enum line_verdict verdict, uint64_t now_ms)
{
	bool blames = m->head_loads && !only_lags(m, now_ms);

	if (verdict == LINE_TO_END) {
		member_rejoin(m, MEMBER_DISPLACED, now_ms);
	} else if (verdict == LINE_LEAVE) {
		member_enter(m, MEMBER_ALONE);
	} else if (verdict != LINE_STAY) {
		if (verdict == LINE_MOVE_UP)
			line_move_up(&m->watch, now_ms);
		member_enter(m, line_source(&m->watch) ? MEMBER_FOLLOWING : MEMBER_FIRST);
		bool has_passed_all = verdict == LINE_MOVE_UP && m->state == MEMBER_FIRST;
		m->blames_head = blames && has_passed_all;
	}
}

/* If dht share is being restarted here, it probably is on the upstream machine too. */
static bool is_restarting(struct member *m, uint64_t now_ms)
{
	bool is_upstream_down = m->upstream == UPSTREAM_DOWN;

	if (m->has.is_service_away && m->away_ms == 0)
		m->away_ms = now_ms;
	if (!m->has.is_service_away && !is_upstream_down)
		m->away_ms = 0;
	bool was_away_lately = m->away_ms != 0 && now_ms < m->away_ms + m->conf.restart_ms;
	return is_upstream_down && was_away_lately;
}

/* A machine that needs only a little of a release does not wait for one that needs all. What it
 * has received since it asked for the status does not count: the other machine has that too. */
static bool is_far_ahead(const struct member *m)
{
	const struct line_status *source = &m->watch.source;
	bool knows_sizes = m->conf.total > 0 && source->total > 0;

	if (!knows_sizes || source->role == LINE_WHOLE)
		return false;
	return m->heard_size > source->size + m->conf.total / 2;
}

static void judge(struct member *m, uint64_t now_ms)
{
	m->judged_ms = now_ms + JUDGE_MS;
	if (is_restarting(m, now_ms))
		line_begin_watch(&m->watch, now_ms);
	if (is_far_ahead(m))
		obey(m, line_decide(&m->watch, LINE_LEAVE, "the source needs much more"), now_ms);
	else
		obey(m, line_step(&m->watch, m->has.size, now_ms), now_ms);
}

struct member_action member_next(struct member *m, uint64_t now_ms)
{
	member_check(m);
	if (m->state == MEMBER_FOLLOWING && now_ms >= m->judged_ms)
		judge(m, now_ms);
	if (now_ms < m->resume_ms)
		return (struct member_action){.verb = MEMBER_PAUSE, .until_ms = m->resume_ms};
	if (member_is_asking(m))
		return member_join_next(m);
	if (m->state == MEMBER_FOLLOWING)
		return (struct member_action){.verb = MEMBER_FOLLOW,
			.to = *line_source(&m->watch),
			.total = m->conf.is_release ? 0 : m->watch.ticket.total};
	if (m->blames_head)
		return (struct member_action){.verb = MEMBER_LOAD, .to = m->head};
	return (struct member_action){.verb = MEMBER_LOAD};
}

/* On a slow link, the polls of the first member would be a large part of its traffic. */
static uint32_t poll_interval_ms(const struct member *m)
{
	bool is_slow = m->watch.top_wire_rate > 0 && m->watch.top_wire_rate < SLOW_RATE;

	return m->state == MEMBER_FIRST && is_slow ? SLOW_POLL_MS : line_check_ms(&m->watch);
}

/* The first member polls too: the machine behind it compares their round-trip times, to tell whose
 * link is congested. */
bool member_poll(struct member *m, uint64_t now_ms, struct addr *to)
{
	if (m->state == MEMBER_FOLLOWING)
		*to = *line_source(&m->watch);
	else if (m->state == MEMBER_FIRST && m->addresses.count > 0)
		*to = m->conf.is_release ? m->head : m->source;
	else
		return false;
	if (to->port == 0 || now_ms < m->polled_ms + poll_interval_ms(m))
		return false;
	m->polled_ms = now_ms;
	m->polled_size = m->has.size;
	return true;
}

void member_polled(struct member *m, const struct line_status *status, uint64_t now_ms)
{
	line_heard(&m->watch, status, (uint32_t)(now_ms - m->polled_ms), now_ms);
	m->heard_size = m->polled_size;
	if (m->upstream == UPSTREAM_UNTRIED)
		m->upstream = UPSTREAM_ANSWERS;
}

void member_asks(struct member *m, const struct addr *from)
{
	m->has_news = m->has_news || !addr_equal(from, &m->source);
	m->source = *from;
	if (m->state == MEMBER_NEW)
		member_enter(m, MEMBER_OUTSIDE);
	if (m->state == MEMBER_FOLLOWING)
		m->is_waiting = false;
}

void member_sized(struct member *m, uint64_t total)
{
	if (m->conf.is_release)
		return;
	m->has_news = m->has_news || total != m->total;
	m->total = total;
	if (m->state == MEMBER_FOLLOWING)
		m->watch.ticket.total = total;
}

void member_served(struct member *m)
{
	m->upstream = UPSTREAM_ANSWERS;
	m->head_gone_ms = m->cuts = 0;
	m->is_waiting = false;
}

void member_refused(struct member *m, const struct peer_error *why, uint64_t now_ms)
{
	int status = why->kind == PEER_ERR_STATUS ? why->code : 0;
	bool is_closed = why->kind == PEER_ERR_UNREACHABLE || why->kind == PEER_ERR_REFUSED;
	bool loads_in_line = m->state == MEMBER_FOLLOWING || m->state == MEMBER_FIRST;

	if (status == LINE_HTTP_PASSED && loads_in_line)
		obey(m, LINE_TO_END, now_ms);
	if (m->state != MEMBER_FOLLOWING)
		return;
	/* Until line_step() calls it dead, the machine may come back. Its new dht share knows the
	 * file only when the fetch there has found it. */
	bool may_be_back = is_closed && m->upstream == UPSTREAM_ANSWERS;
	/* A router may report an outage at once. Any other refusal shows that the link works. */
	bool is_cut_off = why->kind == PEER_ERR_SILENT ||
	                  (why->kind == PEER_ERR_UNREACHABLE && why->code != ECONNREFUSED);
	if (may_be_back || (is_cut_off && m->watch.is_entrance))
		m->upstream = UPSTREAM_DOWN;
	if (m->watch.link == LINK_ASKED && !is_cut_off)
		obey(m, line_return(&m->watch, true, now_ms), now_ms);
	else if (status == LINE_HTTP_LATER || m->upstream == UPSTREAM_DOWN)
		m->resume_ms = now_ms + LATER_MS;
	/* After a disconnect it asks again: the next response gives the reason. */
	else if (why->kind != PEER_ERR_STOPPED || ++m->cuts == CUTS_MAX)
		obey(m, line_decide(&m->watch, LINE_MOVE_UP, "the request has failed"), now_ms);
}

bool member_awaits_head(struct member *m, uint64_t now_ms)
{
	bool head_is_provider = m->head.port != 0 && !m->head_loads;

	if (!head_is_provider || m->conf.is_paced)
		return false;
	if (m->head_gone_ms == 0)
		m->head_gone_ms = now_ms;
	bool waits = now_ms < m->head_gone_ms + m->conf.restart_ms;
	if (m->state != MEMBER_FOLLOWING && m->is_waiting != waits) {
		m->is_waiting = waits;
		m->has_news = true;
	}
	return waits;
}

/* ---- This machine ---- */

void member_opened(struct member *m, const struct line_addresses *addresses)
{
	m->addresses = *addresses;
	m->watch.is_sender_limited = addresses->is_limited;
}

void member_progressed(struct member *m, const struct member_progress *now_has, uint64_t now_ms)
{
	if (now_has->size != m->has.size) {
		m->grown_ms = now_ms;
		m->preparing_ms = 0;
	} else if (member_is_excused(m)) {
		m->preparing_ms += now_ms - m->progress_ms;
		m->watch.prepared_ms += now_ms - m->progress_ms;
	}
	m->has = *now_has;
	m->progress_ms = now_ms;
	m->watch.transferred = now_has->transferred;
	m->watch.slack = now_has->slack;
	m->watch.needs_head = now_has->needs_head;
	m->watch.head_trip_ms = now_has->head_trip_ms;
	m->watch.trip_ms = MAX(now_has->head_trip_ms, now_has->source_trip_ms);
}

void member_busy(struct member *m)
{
	m->is_waiting = m->has_news = true;
}

void member_spoiled(struct member *m, uint64_t size, uint64_t now_ms)
{
	m->spoiled_line = m->watch.ticket.place.line;
	m->watch.reason = LINE_NEW;
	m->has.size = m->joins.size = size;
	if (++m->spoiled == SPOILED_MAX)
		member_enter(m, MEMBER_ALONE);
	else if (member_is_placed(m))
		member_rejoin(m, MEMBER_JOINING, now_ms);
}

void member_quit(struct member *m)
{
	member_enter(m, MEMBER_ALONE);
}

void member_elected(struct member *m, uint64_t now_ms)
{
	m->grown_ms = now_ms;
	m->watch.skipped_count = 0; /* if the URL fails, it returns to the head that it has left */
	member_enter(m, MEMBER_HEAD);
}

void member_end(struct member *m, bool is_whole)
{
	m->total = m->has.size;
	m->is_waiting = false;
	member_enter(m, is_whole ? MEMBER_WHOLE : MEMBER_FAILED);
}
