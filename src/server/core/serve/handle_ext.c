/* SPDX-License-Identifier: BSD-2-Clause */
#include <string.h>

#include "base/err.h"
#include "base/utf8.h"
#include "core/reply/change.h"
#include "core/coordinate/coordinate.h"
#include "core/reply/reply.h"
#include "core/reply/save.h"
#include "core/serve/handlers.h"
#include "core/subscribe/subscriptions.h"
#include "wire/list.h"

#define PONG_NAME_MAX 255

static enum stats_id change_all(
	struct request *rq, const struct change *c, uint64_t fingerprint, enum stats_id outcome)
{
	struct writer w = done_start(rq, c->ttl_s, c->hashes.count);
	struct table_key keys[UINT8_MAX];
	size_t n = lane_keys_of(rq->lane, c->hashes.items, keys);
	bool all_stored = true;

	for (size_t i = 0; i < n; i++) {
		if (change_is_blocked(rq->lane, &c->record, &keys[i])) {
			write_u8(&w, STATUS_REFUSED);
			all_stored = false;
			continue;
		}
		int change = change_here(rq, c, &keys[i]);
		write_u8(&w, change >= 0           ? STATUS_STORED
			     : change == DHT_EBUSY ? STATUS_NOT_IN_TIME
						   : STATUS_FULL);
		all_stored = all_stored && change >= 0;
	}
	return done_when_saved(rq, &w, c->hashes.count, all_stored ? fingerprint : 0, outcome);
}

/* Makes the change here and at the other owners. */
static enum stats_id change_everywhere(
	struct request *rq, struct change *c, uint64_t fingerprint, enum stats_id outcome)
{
	const struct view *v = request_view(rq);

	change_stamp(rq, c);
	/* A change that cannot be put in order counts as too late, and its client sends it again.
	 * Base PUTs and the tracker's announces keep the guess, because nobody would retry them. */
	if (rq->lane->arrival.is_vague || (v && change_is_over(rq, c)))
		return done_all(rq, c->ttl_s, c->hashes.count, STATUS_NOT_IN_TIME, outcome);
	if (!v)
		return change_all(rq, c, fingerprint, outcome);
	if (coordinator_write(rq, v, c, fingerprint, NULL))
		return outcome;
	return request_refuse(rq, ERROR_RATE_LIMITED, STATS_DROP_BUSY);
}

static enum stats_id change_apply(
	struct request *rq, struct change *c, struct span options, enum stats_id outcome)
{
	static const struct ip zero;
	bool own = ip_equal(&c->record.ip, &zero);

	if (own)
		c->record.ip = change_asker(rq);
	if (rq->options.address)
		rq->about = &c->record.ip;
	uint64_t fingerprint = request_fingerprint(rq, options);
	if (recent_has(rq->server->carried_out, fingerprint, rq->now_ms)) {
		stats_inc(&rq->lane->stats, STATS_REPEATS);
		return done_all(rq, c->ttl_s, c->hashes.count, STATUS_STORED, outcome);
	}
	if (coordinator_again(rq, fingerprint))
		return outcome;
	enum stats_id refused = change_may_put(rq, &c->record.ip);
	if (refused == DISPATCH_NEXT)
		refused = change_may_announce(rq, &c->record.ip, own);
	if (refused != DISPATCH_NEXT)
		return done_all(rq, 0, c->hashes.count, STATUS_REFUSED, refused);
	/* Somebody who reads a signed request on its way could send it again from another address,
	 * and would be announced in place of the client that signed it. A cookie prevents that: it
	 * is signed with the rest, and good for one address only. */
	if (own && rq->options.has_auth && !request_has_cookie(rq))
		return request_challenge(rq);
	if (rq->seen_auth)
		return request_refuse(rq, ERROR_AUTH_FAILED, STATS_DROP_AUTH_FAILED);
	/* Only the provider itself may announce, and a source address can be forged: so it must be
	 * proven. */
	if (!rq->policy->third_party_put && !request_proven(rq))
		return request_challenge(rq);
	return change_everywhere(rq, c, fingerprint, outcome);
}

static uint32_t granted_ttl_s(const struct policy *policy, uint32_t asked_s)
{
	if (asked_s == 0)
		return policy->ttl_s;
	return asked_s < policy->max_ttl_s ? asked_s : policy->max_ttl_s;
}

enum stats_id handle_announce(struct request *rq)
{
	const struct msg_announce *m = &rq->msg.announce;
	struct change c = {
		.record = {.ip = m->ip, .port = m->port},
		.ttl_s = granted_ttl_s(rq->policy, m->ttl_s),
		.hashes = m->hashes,
	};

	return change_apply(rq, &c, m->options, STATS_REQUEST_ANNOUNCE);
}

enum stats_id handle_withdraw(struct request *rq)
{
	const struct msg_withdraw *m = &rq->msg.withdraw;
	struct change c = {
		.record = {.ip = m->ip, .port = m->port},
		.hashes = m->hashes,
	};

	return change_apply(rq, &c, m->options, STATS_REQUEST_WITHDRAW);
}

/*
 * A watcher gets the changes after the DONE reply to its WATCH, but not the providers that existed
 * before. A client that needs both looks the hash up after the DONE. Then it misses nothing, though
 * it may see a change in between twice.
 */
static enum msg_status watch_one(struct request *rq, struct span hash, uint64_t until_ms)
{
	struct watch *watch = rq->server->watch;
	struct table_key key = table_key_of(hash);

	if (until_ms <= rq->now_ms) {
		watch_unsubscribe(watch, &key, &rq->flow->remote);
		return STATUS_STORED;
	}
	if (watch_subscribe(watch, &key, rq->flow, rq->msg.txid, until_ms) != 0)
		return STATUS_FULL;
	if (lane_watches(rq->lane, &key, true, rq->now_ms))
		return STATUS_STORED;
	watch_unsubscribe(watch, &key, &rq->flow->remote);
	return STATUS_FULL;
}

/* Handles a WATCH. Its DONE reply waits until the hashes' owners have agreed to notify this server
 * of changes. */
enum stats_id handle_watch(struct request *rq)
{
	const struct msg_watch *m = &rq->msg.watch;
	uint32_t max_s = rq->policy->max_ttl_s;
	uint32_t granted_s = m->duration_s < max_s ? m->duration_s : max_s;
	struct subscriptions *others = granted_s != 0 ? rq->lane->subscriptions : NULL;
	struct span rest = m->hashes.items, hash;
	uint8_t statuses[UINT8_MAX];

	/* EVENTs come later, and there may be many: so neither the length of the request nor a
	 * trusted network is enough, and the source needs a cookie. The exception is loopback,
	 * because nobody else can send from this machine's own addresses. */
	if (!request_has_cookie(rq) &&
		!(request_proven(rq) && ip_is_loopback(&rq->flow->remote.ip)))
		return request_challenge(rq);
	struct waiting *place = others ? subscriptions_place(others) : NULL;
	if (others && !place)
		return request_refuse(rq, ERROR_RATE_LIMITED, STATS_DROP_BUSY);
	for (unsigned i = 0; hash_list_next(&rest, &hash); i++)
		statuses[i] = (uint8_t)watch_one(rq, hash, rq->now_ms + UINT64_C(1000) * granted_s);
	if (place && subscriptions_wait(others, place, rq, granted_s, statuses))
		return STATS_REQUEST_WATCH;
	struct writer w = done_start(rq, granted_s, m->hashes.count);
	write_copy(&w, statuses, m->hashes.count);
	return done_push(rq, &w, STATS_REQUEST_WATCH);
}

enum stats_id handle_seen(struct request *rq)
{
	watch_seen(rq->server->watch, &rq->flow->remote, rq->msg.txid, rq->msg.seen.seq);
	return STATS_REQUEST_SEEN;
}

/* The longest prefix of the name that fits a PONG and is valid UTF-8. */
static struct span pong_name(const char *name)
{
	struct span s = {.p = (const uint8_t *)name, .len = strnlen(name, PONG_NAME_MAX)};

	while (!utf8_valid(s.p, s.len))
		s.len--;
	return s;
}

enum stats_id handle_ping(struct request *rq)
{
	const struct view *v = atomic_load(&rq->server->view);
	struct writer w = reply_start(rq, MSG_PONG);

	write_u8(&w, MSG_PROTOCOL_VERSION);
	write_u16(&w, v ? v->alive : 1);
	write_u32(&w, (uint32_t)((rq->now->mono_us - rq->server->start_us) / 1000000));
	write_span(&w, pong_name(rq->policy->name));
	return request_answer(rq, build_finish(&w), STATS_REQUEST_PING);
}

static void write_server(struct writer *w, const struct ip *ip, uint16_t client_port)
{
	write_copy(w, ip->b, sizeof(ip->b));
	write_u16(w, client_port);
}

/* Whether clients can send requests to this member. A member that speaks only the base protocol
 * does not report its client port. */
static bool is_listed(const struct view_member *m)
{
	return m->id.port != 0 && !m->self && m->client_port != 0 &&
	       (m->state == PEER_ALIVE || m->state == PEER_SUSPECT);
}

/* Writes as many members as fit, starting at index `first` and wrapping around. Returns their
 * number. */
static uint16_t write_members(struct writer *w, const struct view *v, uint16_t first)
{
	uint16_t n = 0;

	for (uint16_t i = 0; i < v->slots && writer_left(w) >= MSG_SERVER_LEN; i++) {
		const struct view_member *m = &v->members[(first + i) % v->slots];
		if (!is_listed(m))
			continue;
		write_server(w, &m->id.ip, m->client_port);
		n++;
	}
	return n;
}

/* Answers with this server and the others that are alive; a random choice of them when not all
 * fit. */
enum stats_id handle_servers(struct request *rq)
{
	const struct addr *self = &rq->policy->self;
	const struct view *v = atomic_load(&rq->server->view);
	struct writer w = reply_start(rq, MSG_SERVER_LIST);
	uint8_t *count = write_room(&w, 2);
	uint16_t n = 1;

	write_server(&w, &self->ip, self->port);
	if (v && v->slots)
		n += write_members(&w, v, (uint16_t)rng_below(&rq->lane->rng, v->slots));
	store_be16(count, n);
	return request_answer(rq, build_finish(&w), STATS_REQUEST_SERVERS);
}
