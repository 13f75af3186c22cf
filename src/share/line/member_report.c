/* SPDX-License-Identifier: BSD-2-Clause */
/* What a member says about itself, and when. */
#include "share/line/member_impl.h"

#define TELL_BYTES 32768
#define TELL_MOST  ((uint64_t)1 << 20) /* the largest step of progress, on a fast link */
#define TELL_MS    10
/* After so long without a byte a head tells its line to wait: only it judges the web server. So do
 * an entrance, which alone judges the link into its zone, and a member that prepares a request. */
#define WAITING_MS 500

/* The position to report while in no line. Only machines at higher positions are served, so this
 * one serves none. */
static const struct line_place outside = {.number = UINT32_MAX};

static enum line_role role_of(const struct member *m)
{
	switch (m->state) {
	case MEMBER_NEW:
	case MEMBER_JOINING: return LINE_JOINING;
	case MEMBER_FIRST: return LINE_FIRST;
	case MEMBER_DISPLACED: return line_source(&m->watch) ? LINE_MEMBER : LINE_FIRST;
	case MEMBER_OUTSIDE:
	case MEMBER_ALONE: return m->source.port != 0 ? LINE_FIRST : LINE_MEMBER;
	case MEMBER_HEAD: return LINE_HEAD;
	case MEMBER_WHOLE: return LINE_WHOLE;
	default: return LINE_MEMBER;
	}
}

/* A release whose size is not known is at least one byte longer, until it is whole. */
static uint64_t total_of(const struct member *m)
{
	if (!m->conf.is_release)
		return m->total;
	return m->conf.total > m->has.size ? m->conf.total
	                                   : m->has.size + (m->state != MEMBER_WHOLE);
}

static bool is_due(const struct member *m, uint64_t now_ms)
{
	uint64_t size = m->has.size, told = m->told.size;

	if (m->has_news || m->has.step != m->told.step)
		return true;
	/* Those who read the file are disconnected when it shrinks. */
	if (size < told || size >= told + TELL_MOST)
		return true;
	if (size >= told + TELL_BYTES)
		return now_ms > m->told_ms;
	return now_ms >= m->told_ms + (size != told ? TELL_MS : LINE_BEAT_MS);
}

bool member_report(struct member *m, uint64_t now_ms, struct line_status *out)
{
	if (!is_due(m, now_ms))
		return false;
	const struct addr *upstream = member_is_placed(m) ? line_source(&m->watch) : NULL;
	*out = (struct line_status){.role = m->must_cut ? LINE_JOINING : role_of(m),
		.place = member_is_placed(m) ? m->watch.ticket.place : outside,
		.size = m->has.size,
		.total = total_of(m),
		.step = m->has.step,
		.source = upstream ? *upstream : m->source,
		.head = m->head};
	line_describe(&m->watch, out, now_ms);
	bool is_cut_off = member_is_placed(m) && m->watch.is_entrance && out->wire_rate == 0;
	bool awaits_origin = (m->state == MEMBER_HEAD || is_cut_off) &&
	                     now_ms >= m->grown_ms + WAITING_MS;
	bool prepares_long = member_is_excused(m) && m->preparing_ms >= WAITING_MS;
	if (m->is_waiting || awaits_origin || prepares_long)
		out->is_waiting = true;
	m->told = *out;
	m->told_ms = now_ms;
	m->has_news = m->must_cut;
	m->must_cut = false;
	return true;
}

struct line_claim member_claim(const struct member *m)
{
	if (!member_is_placed(m))
		return (struct line_claim){};
	struct line_claim claim = {.place = m->watch.ticket.place,
		.in_release = m->conf.is_release,
		.step = m->has.step,
		.size = m->has.size};
	if (claim.in_release)
		memcpy(claim.release, m->conf.key, sizeof(claim.release));
	return claim;
}

struct member_view member_view(const struct member *m)
{
	return (struct member_view){.state = m->state,
		.status = m->told,
		.is_placed = member_is_placed(m),
		.enters_narrow_link = member_is_placed(m) && m->watch.is_entrance &&
	                              m->watch.narrow_rate > 0,
		.passes_on = m->addresses.count > 0,
		.head = m->head,
		.head_loads = m->head_loads,
		.misses_head = m->head_gone_ms != 0,
		.spoiled = m->spoiled,
		.self = member_address(m, &m->head.ip)};
}

const struct line_judgement *member_judgement(const struct member *m)
{
	return &m->watch.judgement;
}
