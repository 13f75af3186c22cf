/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/reply/reply.h"

#include <assert.h>
#include <string.h>

#include "wire/list.h"
#include "wire/tracker.h"

/* The table rounds expiry times up by up to 100 ms. So ignore the first 100 ms of a second when
 * rounding up; otherwise clients would see a longer TTL than was granted. */
uint32_t ttl_left_s(uint64_t expiry_ms, uint64_t now_ms)
{
	if (expiry_ms <= now_ms)
		return 0;
	uint64_t left_s = (expiry_ms - now_ms + 900) / 1000;
	if (left_s == 0)
		return 1;
	return left_s < UINT32_MAX ? (uint32_t)left_s : UINT32_MAX;
}

struct writer reply_start(struct request *rq, enum msg_type type)
{
	return build_start(outbox_room(rq->out), rq->policy->max_datagram, type, rq->msg.txid);
}

void lane_count_answers(struct lane *l, const struct outbox *out, size_t first)
{
	static const enum stats_id counters[MSG_TYPE_COUNT] = {
		[MSG_HAVE] = STATS_ANSWER_HAVE,
		[MSG_PROVIDERS] = STATS_ANSWER_PROVIDERS,
		[MSG_DONE] = STATS_ANSWER_DONE,
		[MSG_ERROR] = STATS_ANSWER_ERROR,
		[MSG_EVENT] = STATS_ANSWER_EVENT,
		[MSG_CHALLENGE] = STATS_ANSWER_CHALLENGE,
		[MSG_PONG] = STATS_ANSWER_PONG,
		[MSG_SERVER_LIST] = STATS_ANSWER_SERVER_LIST,
	};

	for (size_t i = first; i < out->count; i++) {
		const uint8_t *bytes = outbox_bytes(out, i);
		uint32_t socket = out->items[i].flow.socket;
		if (socket < FLOW_TRACKER)
			stats_inc(&l->stats, counters[bytes[0]]);
		else if (socket < FLOW_PEER)
			stats_inc(&l->stats, load_be32(bytes) == TRACKER_ERROR
						     ? STATS_ANSWER_TRACKER_ERROR
						     : STATS_ANSWER_TRACKER);
	}
}

/* ---- HAVE ---- */

/* A source that has not proven its address may always get a HAVE with one address. A longer one may
 * be at most HAVE_FACTOR times the size of the request, to limit amplification. */
#define HAVE_LEAST  (MSG_HEADER_LEN + sizeof(struct ip))
#define HAVE_FACTOR 3

#define HAVE_SPARE_LEAST 8

size_t have_fit(size_t room)
{
	return (room - MSG_HEADER_LEN) / sizeof(struct ip);
}

size_t have_room_unproven(const struct request *rq)
{
	size_t room = HAVE_FACTOR * rq->datagram.len;

	if (room < HAVE_LEAST)
		room = HAVE_LEAST;
	return room < rq->policy->max_datagram ? room : rq->policy->max_datagram;
}

size_t have_room(struct request *rq)
{
	return request_proven(rq) ? rq->policy->max_datagram : have_room_unproven(rq);
}

static size_t ip_slot(const struct lane *l, const struct ip *ip)
{
	uint64_t h = (load_be64(ip->b) ^ l->ip_mix[0]) * l->ip_mix[1];

	h = ((h ^ h >> 32) + load_be64(ip->b + 8)) * l->ip_mix[0];
	return (size_t)(h >> 32);
}

/* The addresses written to a reply so far. lane->distinct is a hash set of their positions, counted
 * from 1. */
struct distinct {
	struct lane *lane;
	struct ip *ips;
	size_t count;
	size_t mask;
};

static void distinct_add(struct distinct *d, const struct ip *ip)
{
	uint16_t *slots = d->lane->distinct;
	size_t at = ip_slot(d->lane, ip) & d->mask;

	while (slots[at] != 0) {
		if (ip_equal(&d->ips[slots[at] - 1u], ip))
			return;
		at = (at + 1) & d->mask;
	}
	d->ips[d->count] = *ip;
	slots[at] = (uint16_t)++d->count;
}

size_t lane_distinct(struct lane *l, size_t n, size_t max, struct ip *ips)
{
	struct distinct d = {.lane = l, .ips = ips, .mask = 15};

	while (d.mask + 1 < 2 * (n < max ? n : max))
		d.mask = 2 * d.mask + 1;
	assert(d.mask < LANE_DISTINCT);
	memset(l->distinct, 0, (d.mask + 1) * sizeof(l->distinct[0]));
	for (size_t i = 0; i < n && d.count < max; i++)
		distinct_add(&d, &l->records[i].ip);
	return d.count;
}

size_t lane_draw(
	struct lane *l, const struct table_key *key, size_t max, uint64_t now_ms, uint32_t *total)
{
	size_t draw = max + (max < HAVE_SPARE ? max + HAVE_SPARE_LEAST : HAVE_SPARE);

	return table_sample(l->server->table, key, &l->rng, draw, l->records, total, now_ms);
}

size_t have_write(struct lane *l, struct outbox *out, size_t n, size_t room)
{
	uint8_t *to = outbox_room(out);
	/* The records are in random order, so the first that fit are as good a sample as any. A
	 * struct ip is only bytes and needs no alignment. */
	size_t count = lane_distinct(l, n, have_fit(room), (struct ip *)(to + MSG_HEADER_LEN));
	size_t data = count * sizeof(struct ip);

	to[0] = MSG_HAVE;
	store_be16(to + 1, (uint16_t)data);
	return MSG_HEADER_LEN + data;
}

size_t have_build(struct lane *l, struct outbox *out, const struct table_key *key, size_t room,
	uint64_t now_ms, uint32_t *total)
{
	return have_write(l, out, lane_draw(l, key, have_fit(room), now_ms, total), room);
}

/* ---- PROVIDERS ---- */

/* The reply to one LOOKUP while it is being built. */
struct lookup_reply {
	struct request *rq;
	struct writer w; /* the datagram that is being built */
	size_t max;      /* providers in a section */
	size_t pushed;   /* bytes in the datagrams already finished */
	uint64_t hits, misses;
};

/*
 * The whole reply must fit LANE_OUT_MAX datagrams, with one section for each hash. If there are
 * more hashes than datagrams, sections share a datagram, and get an equal part of it.
 */
size_t lookup_section_max(const struct request *rq)
{
	const struct msg_lookup *m = &rq->msg.lookup;
	size_t sections = (m->hashes.count + LANE_OUT_MAX - 1u) / LANE_OUT_MAX;
	size_t each = (rq->policy->max_datagram - PROVIDERS_HEAD_LEN) / sections;
	size_t max = (each - MSG_SECTION_LEN) / MSG_PROVIDER_LEN;

	assert(max >= 1 && max <= LANE_RECORDS);
	return m->max != 0 && m->max < max ? m->max : max;
}

static void answer_begin(struct lookup_reply *a)
{
	struct request *rq = a->rq;

	a->w = build_start(
		outbox_room(rq->out), rq->policy->max_datagram, MSG_PROVIDERS, rq->msg.txid);
}

static void answer_push(struct lookup_reply *a)
{
	int len = build_finish(&a->w);

	assert(len > 0);
	struct flow flow = *a->rq->flow;
	if (a->pushed)
		flow.came_us = 0;
	outbox_push(a->rq->out, &flow, (size_t)len);
	a->pushed += (size_t)len;
}

static void write_section(struct lookup_reply *a, uint8_t index, const struct lookup_page *page)
{
	const struct request *rq = a->rq;

	write_u8(&a->w, index);
	write_u32(&a->w, page->total);
	write_u32(&a->w, page->next);
	write_u16(&a->w, (uint16_t)page->n);
	for (size_t i = 0; i < page->n; i++) {
		const struct record *r = &rq->lane->records[i];
		struct provider p = {
			.ip = r->ip,
			.port = r->port,
			.ttl_s = ttl_left_s(r->expiry_ms, rq->now_ms),
		};
		write_provider(&a->w, &p);
	}
}

/* Adds one hash's providers to the reply. Returns false if the source must prove its address
 * first. */
static bool answer_add(struct lookup_reply *a, uint8_t index, const struct lookup_page *page)
{
	if (writer_left(&a->w) < MSG_SECTION_LEN + page->n * MSG_PROVIDER_LEN) {
		if (!request_has_cookie(a->rq))
			return false;
		answer_push(a);
		answer_begin(a);
	}
	write_section(a, index, page);
	a->hits += page->total != 0;
	a->misses += page->total == 0;
	return request_may_send(a->rq, a->pushed + writer_used(&a->w));
}

enum stats_id lookup_answer(struct request *rq, lookup_page_fn *page_of, void *from)
{
	struct lookup_reply a = {.rq = rq, .max = lookup_section_max(rq)};
	struct lookup_page page;

	answer_begin(&a);
	for (unsigned i = 0; i < rq->msg.lookup.hashes.count; i++) {
		if (!page_of(from, rq, (uint8_t)i, a.max, &page)) {
			rq->out->count = rq->out_start;
			return DISPATCH_NEXT;
		}
		if (!answer_add(&a, (uint8_t)i, &page))
			return request_challenge(rq);
	}
	answer_push(&a);
	stats_add(&rq->lane->stats, STATS_HITS, a.hits);
	stats_add(&rq->lane->stats, STATS_MISSES, a.misses);
	return STATS_REQUEST_LOOKUP;
}

/* ---- DONE ---- */

struct writer done_start(struct request *rq, uint32_t ttl_s, uint8_t count)
{
	struct writer w = reply_start(rq, MSG_DONE);

	write_u32(&w, ttl_s);
	write_u8(&w, count);
	return w;
}

/* A DONE is never longer than its request. So the sender never gets a CHALLENGE in its place, and
 * need not repeat a change that was already made. */
size_t done_finish(const struct request *rq, struct writer *w)
{
	if (rq->about)
		write_copy(w, rq->about->b, sizeof(rq->about->b));
	int len = build_finish(w);
	assert(len > 0 && (size_t)len <= rq->datagram.len);
	return (size_t)len;
}

enum stats_id done_push(struct request *rq, struct writer *w, enum stats_id outcome)
{
	return request_answer(rq, (int)done_finish(rq, w), outcome);
}

enum stats_id done_all(struct request *rq, uint32_t ttl_s, uint8_t count, enum msg_status status,
	enum stats_id outcome)
{
	struct writer w = done_start(rq, ttl_s, count);

	for (unsigned i = 0; i < count; i++)
		write_u8(&w, (uint8_t)status);
	return done_push(rq, &w, outcome);
}

/* The request's fingerprint is remembered only if its change was stored, because a client may
 * repeat a refused request with the same transaction id. */
enum stats_id done_carried_out(
	struct request *rq, struct writer *w, uint64_t fingerprint, enum stats_id outcome)
{
	if (fingerprint)
		recent_add(rq->server->carried_out, fingerprint, rq->now_ms);
	return done_push(rq, w, outcome);
}
