/* SPDX-License-Identifier: BSD-2-Clause */
#include <assert.h>

#include "base/err.h"
#include "core/reply/reply.h"
#include "core/serve/handlers.h"

#define NO_OPTIONS 0

struct handler {
	handle_fn *handle;
	size_t options;  /* offset of the options in struct msg */
	bool needs_auth; /* it must be signed if policy.require_auth is set */
	bool changes;    /* refuse it with an ERROR while the server shuts down */
};

#define OPTIONS_OF(member) offsetof(struct msg, member.options)

static const struct handler handlers[MSG_TYPE_COUNT] = {
	[MSG_GET] = {handle_get, NO_OPTIONS, false, false},
	[MSG_PUT] = {handle_put, NO_OPTIONS, true, false},
	[MSG_WANT] = {handle_want, NO_OPTIONS, false, false},
	[MSG_EXIT] = {handle_exit, NO_OPTIONS, false, false},
	[MSG_LOOKUP] = {handle_lookup, OPTIONS_OF(lookup), false, false},
	[MSG_ANNOUNCE] = {handle_announce, OPTIONS_OF(announce), true, true},
	[MSG_WITHDRAW] = {handle_withdraw, OPTIONS_OF(withdraw), true, true},
	[MSG_WATCH] = {handle_watch, OPTIONS_OF(watch), false, true},
	[MSG_SEEN] = {handle_seen, NO_OPTIONS, false, false},
	[MSG_PING] = {handle_ping, OPTIONS_OF(ping), false, false},
	[MSG_SERVERS] = {handle_servers, OPTIONS_OF(servers), false, false},
};

static bool within_rate(struct request *rq)
{
	if (rq->policy->rate == 0 || rq->flow->own)
		return true;
	return request_within_rate(rq, rq->options.cookie && request_has_cookie(rq));
}

/* Refuses a request that exceeds the rate limit. Somebody else may have used up the limit with a
 * forged address. So send a CHALLENGE if possible: with a cookie the source gets a separate
 * allowance. */
static enum stats_id over_rate(struct request *rq, const struct handler *h)
{
	if (h->options != NO_OPTIONS && rq->options_err == 0 && !request_has_cookie(rq) &&
		rq->datagram.len >= CHALLENGE_LEN) {
		(void)request_challenge(rq);
		return STATS_DROP_RATE_LIMITED;
	}
	return request_refuse(rq, ERROR_RATE_LIMITED, STATS_DROP_RATE_LIMITED);
}

/* Decodes the datagram, and applies the rate limit. A datagram that is not a request is dropped
 * without counting against that limit. */
static enum stats_id check_message(struct request *rq)
{
	const struct span *d = &rq->datagram;
	enum msg_reason reason = msg_decode(d->p, d->len, PLANE_CLIENT, &rq->msg, &rq->has_txid);

	if (reason == MSG_SHORT)
		return STATS_DROP_SHORT;
	if (reason == MSG_LENGTH)
		return STATS_DROP_LENGTH;
	if (reason == MSG_UNKNOWN_TYPE)
		return STATS_DROP_UNKNOWN_TYPE;
	const struct handler *h = &handlers[rq->msg.type];
	if (!h->handle)
		return STATS_DROP_NOT_A_REQUEST;
	if (reason == MSG_GOOD && h->options != NO_OPTIONS) {
		const struct span *raw = (const void *)((const char *)&rq->msg + h->options);
		rq->options_err = options_parse(*raw, &rq->options);
	}
	if (!within_rate(rq))
		return over_rate(rq, h);
	if (rq->options_err == DHT_EINVAL)
		return request_refuse(rq, ERROR_UNKNOWN_OPTION, STATS_DROP_UNKNOWN_OPTION);
	if (reason == MSG_MALFORMED || rq->options_err)
		return request_refuse(rq, ERROR_MALFORMED, STATS_DROP_MALFORMED);
	return DISPATCH_NEXT;
}

/*
 * A client that did not get its DONE sends the same bytes again, so their MAC looks like a replay.
 * The client must still get the same reply. So writes with a used MAC pass here, and their handler
 * checks by source and transaction id whether they are retries.
 */
static enum stats_id check_auth(struct request *rq, const struct handler *h)
{
	const struct policy *policy = rq->policy;

	if (rq->options.has_auth) {
		int err = auth_check(policy->keys, policy->key_count, rq->datagram, &rq->options,
			rq->server->macs, rq->now);
		rq->seen_auth = err == DHT_ESTALE && h->needs_auth;
		if (err && !rq->seen_auth)
			return request_refuse(rq, ERROR_AUTH_FAILED, STATS_DROP_AUTH_FAILED);
	} else if (policy->require_auth && h->needs_auth) {
		return request_refuse(rq, ERROR_AUTH_NEEDED, STATS_DROP_AUTH_NEEDED);
	}
	return DISPATCH_NEXT;
}

static enum stats_id dispatch(struct request *rq)
{
	enum stats_id outcome = request_check_source(rq);

	if (outcome == DISPATCH_NEXT)
		outcome = check_message(rq);
	if (outcome != DISPATCH_NEXT)
		return outcome;

	const struct handler *h = &handlers[rq->msg.type];
	outcome = check_auth(rq, h);
	if (outcome != DISPATCH_NEXT)
		return outcome;
	if (h->changes && atomic_load_explicit(&rq->server->shutting_down, memory_order_relaxed))
		return request_refuse(rq, ERROR_SHUTTING_DOWN, STATS_DROP_SHUTTING_DOWN);
	return h->handle(rq);
}

enum lane_verdict lane_input(struct lane *l, const struct now *now, const struct flow *flow,
	const uint8_t *bytes, size_t len, struct outbox *out, struct span *password)
{
	struct request rq = request_new(l, now, flow, (struct span){bytes, len}, out);

	assert(out->capacity - out->count >= LANE_OUT_MAX);
	assert(out->datagram_max >= rq.policy->max_datagram);
	enum stats_id outcome = dispatch(&rq);
	if (outcome == STATS_REQUEST_EXIT) {
		*password = rq.msg.exit.password;
		return LANE_EXIT;
	}
	if (flow->own && outcome == STATS_REQUEST_GET) {
		stats_inc(&l->stats, STATS_PROBES);
		return LANE_NOTHING;
	}
	stats_inc(&l->stats, outcome);
	lane_count_answers(l, out, rq.out_start);
	return outcome == STATS_DROP_EXIT_REFUSED ? LANE_EXIT_UNPROVEN : LANE_NOTHING;
}
