/* SPDX-License-Identifier: BSD-2-Clause */
/* The owner's side of subscriptions.h: other servers watch hashes in this server's table. */
#include "core/state/apply.h"
#include "core/subscribe/subscriptions.h"
#include "core/reply/request.h"
#include "wire/list.h"

/* The transaction id of all subscriptions by servers: a server subscribes once per hash, whichever
 * of its threads asks. */
static const uint8_t servers_txid[MSG_TXID_LEN];

static uint8_t subscribe_one(struct peer_request *rq, struct span hash, uint64_t until_ms)
{
	bool for_wants = rq->msg.subscribe.seconds & 1;
	struct server *s = rq->server;
	struct table_key key = table_key_of(hash);
	struct flow flow = {.remote = rq->packet->id, .socket = FLOW_ASK};
	struct record one;
	uint32_t total, next;

	if ((for_wants ? watch_subscribe_for_wants : watch_subscribe)(
		    s->watch, &key, &flow, servers_txid, until_ms) != 0)
		return PEER_SUBSCRIBED_FULL;
	table_sample(s->table, &key, &rq->lane->rng, 1, &one, &total, rq->now_ms);
	/* The subscriber needs the tombstones too: another owner may have missed a withdrawal. */
	if (!total && !for_wants)
		total = (uint32_t)table_graves(
			s->table, &key, 0, WATCH_KNOWN_HASH, rq->lane->records, &next, rq->now_ms);
	return total ? PEER_SUBSCRIBED_HAS : PEER_SUBSCRIBED_NOW;
}

void peer_handle_subscribe(struct peer_request *rq)
{
	const struct peer_subscribe *m = &rq->msg.subscribe;
	uint64_t until_ms = rq->now_ms + UINT64_C(1000) * m->seconds;
	uint8_t statuses[UINT8_MAX];
	struct span rest = m->hashes.items, hash;
	size_t n = 0;

	while (hash_list_next(&rest, &hash))
		statuses[n++] = subscribe_one(rq, hash, until_ms);
	struct peer_msg answer = {
		.type = PEER_SUBSCRIBED, .subscribed = {.id = m->id, .statuses = {statuses, n}}};
	mail_put(rq->mail, rq->flow, &answer);
}

void peer_handle_noted(struct peer_request *rq)
{
	watch_seen(rq->server->watch, &rq->packet->id, servers_txid, rq->msg.noted.seq);
}

void subscriptions_notify(
	struct lane *l, const struct watch_due *due, uint64_t now_ms, struct mail *mail)
{
	struct record r = {
		.ip = due->ip,
		.port = due->port,
		.version = due->version,
		.expiry_ms = due->expiry_ms,
	};
	struct peer_msg m = {.type = PEER_NOTIFY};

	m.notify = (struct peer_notify){
		.seq = due->seq, .kind = due->event, .hash = hash_span(&due->hash)};
	(void)lane_tell_record(&r, now_ms, &m.notify.record);
	if (mail_put(mail, &due->flow, &m))
		stats_inc(&l->stats, STATS_NOTIFIES_SENT);
}
