/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/reply/request.h"

#include <assert.h>
#include <string.h>

static const char *const error_texts[] = {
	[ERROR_MALFORMED] = "malformed request",
	[ERROR_UNKNOWN_OPTION] = "unknown critical option",
	[ERROR_REFUSED] = "refused by policy",
	[ERROR_AUTH_NEEDED] = "authentication needed",
	[ERROR_AUTH_FAILED] = "authentication failed",
	[ERROR_RATE_LIMITED] = "rate limited",
	[ERROR_SHUTTING_DOWN] = "shutting down",
};

enum proof request_proof(struct request *rq)
{
	const struct ip *ip = &rq->flow->remote.ip;
	const uint8_t *cookie = rq->options.cookie;

	if (rq->proof != PROOF_UNKNOWN)
		return rq->proof;
	rq->proof = PROOF_NONE;
	if (cookie && proof_check(&rq->lane->tokens, &rq->server->cookies, ip, rq->now, cookie))
		rq->proof = PROOF_GIVEN;
	else if (prefixes_contain(rq->policy->trusted, rq->policy->trusted_count, ip))
		rq->proof = PROOF_NETWORK;
	return rq->proof;
}

bool request_proven(struct request *rq)
{
	return request_proof(rq) >= PROOF_NETWORK;
}

bool request_has_cookie(struct request *rq)
{
	return request_proof(rq) == PROOF_GIVEN;
}

bool request_may_send(struct request *rq, size_t bytes)
{
	return bytes <= rq->datagram.len || request_proven(rq);
}

struct client request_client(struct request *rq)
{
	struct client client = {
		.flow = *rq->flow,
		.request_len = rq->datagram.len,
		.type = rq->msg.type,
		.proof = request_proof(rq),
		.tracker = rq->tracker,
	};

	memcpy(client.txid, rq->msg.txid, sizeof(client.txid));
	return client;
}

struct request request_new(struct lane *l, const struct now *now, const struct flow *flow,
	struct span datagram, struct outbox *out)
{
	return (struct request){
		.lane = l,
		.server = l->server,
		.policy = atomic_load(&l->server->policy),
		.now = now,
		.flow = flow,
		.datagram = datagram,
		.out = out,
		.now_ms = now_mono_ms(now),
		.out_start = out->count,
	};
}

struct request request_again(
	struct lane *l, const struct client *client, const struct now *now, struct outbox *out)
{
	struct request rq = request_new(
		l, now, &client->flow, (struct span){.len = client->request_len}, out);

	rq.proof = client->proof;
	rq.tracker = client->tracker;
	rq.msg.type = client->type;
	memcpy(rq.msg.txid, client->txid, sizeof(client->txid));
	return rq;
}

enum stats_id request_challenge(struct request *rq)
{
	uint8_t cookie[MSG_COOKIE_LEN];

	rq->out->count = rq->out_start;
	if (!request_may_send(rq, CHALLENGE_LEN))
		return STATS_DROP_UNPROVEN;
	proof_make(&rq->lane->tokens, &rq->server->cookies, &rq->flow->remote.ip, rq->now, cookie);
	struct writer w = build_start(
		outbox_room(rq->out), rq->policy->max_datagram, MSG_CHALLENGE, rq->msg.txid);
	write_copy(&w, cookie, sizeof(cookie));
	outbox_push(rq->out, rq->flow, (size_t)build_finish(&w));
	return STATS_DROP_UNPROVEN;
}

enum stats_id request_answer(struct request *rq, int len, enum stats_id outcome)
{
	assert(len > 0);
	if (!request_may_send(rq, (size_t)len))
		return request_challenge(rq);
	outbox_push(rq->out, rq->flow, (size_t)len);
	return outcome;
}

enum stats_id request_refuse(struct request *rq, enum msg_error_code code, enum stats_id outcome)
{
	/* A SEEN message has a transaction id, but it only acknowledges a reply, and so gets no
	 * reply itself. */
	if (!rq->has_txid || rq->msg.type == MSG_SEEN)
		return outcome;
	struct writer w = build_start(
		outbox_room(rq->out), rq->policy->max_datagram, MSG_ERROR, rq->msg.txid);
	write_u16(&w, (uint16_t)code);
	size_t bare = writer_used(&w), text = strlen(error_texts[code]);
	if (!request_may_send(rq, bare))
		return outcome;
	if (request_may_send(rq, bare + text))
		write_copy(&w, (const uint8_t *)error_texts[code], text);
	outbox_push(rq->out, rq->flow, (size_t)build_finish(&w));
	return outcome;
}

enum stats_id request_check_source(const struct request *rq)
{
	const struct addr *remote = &rq->flow->remote;
	const struct policy *p = rq->policy;

	if (remote->port == 0 || !ip_is_unicast(&remote->ip))
		return STATS_DROP_BAD_SOURCE;
	if (!rq->flow->own && (!prefixes_contain(p->allow, p->allow_count, &remote->ip) ||
				      prefixes_contain(p->deny, p->deny_count, &remote->ip)))
		return STATS_DROP_DENIED;
	return DISPATCH_NEXT;
}

bool request_within_rate(const struct request *rq, bool proven)
{
	uint32_t rate = rq->policy->rate;

	return rate == 0 || limit_allow(rq->server->limit, &rq->flow->remote.ip,
				    proven ? LIMIT_PROVEN : LIMIT_ANYBODY, rate,
				    proven ? rq->policy->burst : 0, rq->now->mono_us);
}

uint64_t request_fingerprint(const struct request *rq, struct span options)
{
	const struct recent *set = rq->server->carried_out;
	const struct addr *remote = &rq->flow->remote;
	size_t body = rq->datagram.len - MSG_HEADER_LEN - options.len;
	uint8_t who[8 + 16 + 2 + 1];

	store_be64(who, recent_fingerprint(set, rq->datagram.p + MSG_HEADER_LEN, body));
	memcpy(who + 8, remote->ip.b, 16);
	store_be16(who + 24, remote->port);
	who[26] = rq->msg.type;
	return recent_fingerprint(set, who, sizeof(who));
}
