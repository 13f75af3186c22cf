/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/reply/reply.h"
#include "core/serve/handlers.h"
#include "core/state/authority.h"
#include "core/state/apply.h"
#include "core/table/page.h"
#include "wire/tracker.h"
#include "wire/list.h"

#define ADDRESSES_MAX (PACKET_MAX / PEER_ADDRESS_MIN)

/* What a reply holds. That decides when this server may flag it as complete (authority.h). */
enum content {
	NO_PROVIDER, /* complete if authority_may_deny() */
	PROVIDERS,   /* complete if none was refused and, for a page, the copy is synced */
	FULL_SAMPLE, /* complete if the copy is: more providers would not fit anyway */
	CONTENTS,
};

/* The answer about one hash. */
struct fetch_reply {
	struct peer_request *rq;
	struct table_key key;
	struct peer_fetched fetched;
	size_t room; /* bytes available for records */
	struct writer w;
};

/* Writes a record if it fits; otherwise returns false and leaves w as it was. */
static bool write_one(struct writer *w, const struct peer_record *told)
{
	struct writer tried = *w;

	peer_write_record(&tried, told);
	if (tried.failed)
		return false;
	*w = tried;
	return true;
}

static size_t smaller(size_t a, size_t b)
{
	return a < b ? a : b;
}

/* How many of l->records[0 … n) fit the reply. Records that are about to expire are left out. */
static size_t fitting(const struct fetch_reply *a, size_t n)
{
	const struct lane *l = a->rq->lane;
	struct writer w = a->w;
	struct peer_record told;

	for (size_t i = 0; i < n; i++)
		if (lane_tell_record(&l->records[i], a->rq->now_ms, &told) && !write_one(&w, &told))
			return i;
	return n;
}

static void write_page(struct fetch_reply *a)
{
	struct peer_request *rq = a->rq;
	struct lane *l = rq->lane;
	const struct peer_fetch *m = &rq->msg.fetch;
	size_t max = smaller(m->max ? m->max : 1, a->room / PEER_RECORD_MIN);
	struct peer_record told;
	size_t n = table_page(rq->server->table, &a->key, m->cursor, max, l->records,
		&a->fetched.next, &a->fetched.total, rq->now_ms);

	n = page_cut(l->records, n, fitting(a, n), &a->fetched.next);
	for (size_t i = 0; i < n; i++)
		if (lane_tell_record(&l->records[i], rq->now_ms, &told))
			peer_write_record(&a->w, &told);
}

/* Adds the tombstones in this page's range, as many as fit. The requesting server may have got
 * these providers from a server that missed the withdrawal. */
static void write_graves(struct fetch_reply *a)
{
	struct peer_request *rq = a->rq;
	struct lane *l = rq->lane;
	size_t max = smaller(writer_left(&a->w) / PEER_RECORD_MIN, LANE_RECORDS);
	uint32_t cursor = rq->msg.fetch.cursor, end = a->fetched.next, next;
	struct peer_record told;

	if (max == 0)
		return;
	size_t n = table_graves(
		rq->server->table, &a->key, cursor, max, l->records, &next, rq->now_ms);
	for (size_t i = 0; i < n; i++) {
		const struct record *r = &l->records[i];
		if (end != 0 && provider_cursor(&r->ip, r->port) >= end)
			return;
		if (lane_tell_record(r, rq->now_ms, &told) && !write_one(&a->w, &told))
			return;
	}
}

static void write_sample(struct fetch_reply *a)
{
	struct peer_request *rq = a->rq;
	size_t max = smaller(rq->msg.fetch.max, a->room / PEER_ADDRESS_MIN);
	struct ip ips[ADDRESSES_MAX];
	size_t n = lane_draw(rq->lane, &a->key, max, rq->now_ms, &a->fetched.total);
	size_t count = lane_distinct(rq->lane, n, max, ips);

	for (size_t i = 0; i < count; i++)
		if (!write_one(&a->w, &(struct peer_record){.ip = ips[i]}))
			return;
}

/* Whether the requesting server may belong to a group that has acknowledged records without us:
 * another cluster that is merging with ours, or the other side of a network split. It sees us, but
 * we do not see it yet, so our copy may not be complete from its point of view. */
static bool may_know_more(const struct peer_request *rq)
{
	const struct view *v = rq->view;
	uint16_t slot = view_find(v, &rq->packet->id);

	if (slot == RING_NONE || v->members[slot].no_profile)
		return true;
	return !view_can_ask(v, slot) && view_unseen(v) >= v->least_quorum;
}

/* What this server knows of a partition. */
struct knowledge {
	bool owns;
	bool is_complete[CONTENTS];
};

static struct knowledge knowledge_of(
	const struct peer_request *rq, uint32_t partition, bool is_sample)
{
	const struct partition_states *parts = &rq->server->parts;
	bool met = authority_knows_misses(parts, partition);
	enum partition_state state = partition_state_get(parts, partition);
	struct knowledge k = {};

	/* This server may have dropped the partition before this lane's view shows that. */
	k.owns = state != PARTITION_NONE && view_owns(rq->view, partition, rq->view->self);
	k.is_complete[NO_PROVIDER] = authority_may_deny(&rq->server->parts, rq->view, partition);
	k.is_complete[PROVIDERS] = authority_knows_hits(parts, partition) && (met || is_sample);
	k.is_complete[FULL_SAMPLE] = state == PARTITION_COMPLETE;
	return k;
}

/* The flags for a reply. A server that no longer owns the partition has missed later writes, so it
 * sets no flag. */
static uint8_t flags_of(struct knowledge k, enum content content)
{
	if (!k.owns)
		return 0;
	return PEER_FETCHED_OWNER | (k.is_complete[content] ? PEER_FETCHED_COMPLETE : 0);
}

static enum content content_of(const struct peer_fetch *m, uint32_t total)
{
	if (total == 0)
		return NO_PROVIDER;
	return m->mode == PEER_FETCH_SAMPLE && total >= m->max ? FULL_SAMPLE : PROVIDERS;
}

/* Replies about one hash. `claims` masks the flags that the reply may have. */
static bool answer_one(
	struct peer_request *rq, uint8_t index, const struct table_key *key, uint8_t claims)
{
	const struct peer_fetch *m = &rq->msg.fetch;
	uint8_t bytes[PACKET_MAX];
	struct fetch_reply a = {
		.rq = rq,
		.key = *key,
		.fetched = {.id = m->id, .index = index},
		.room = mail_inside(rq->mail) - PEER_FETCHED_HEAD,
	};

	/* The partition's state may change while the table is read. So set only the flags that hold
	 * both before and after. */
	bool is_sample = m->mode == PEER_FETCH_SAMPLE;
	struct knowledge before = knowledge_of(rq, a.key.partition, is_sample);

	a.w = writer_of(bytes, a.room);
	if (is_sample) {
		write_sample(&a);
	} else {
		write_page(&a);
		write_graves(&a);
	}
	enum content content = content_of(m, a.fetched.total);
	struct knowledge after = knowledge_of(rq, a.key.partition, is_sample);
	a.fetched.flags = claims & flags_of(before, content) & flags_of(after, content);
	a.fetched.records = (struct span){.p = bytes, .len = writer_used(&a.w)};
	struct peer_msg answer = {.type = PEER_FETCHED, .fetched = a.fetched};
	return mail_put(rq->mail, rq->flow, &answer);
}

/* Sends the chosen peers, in as many PEERS messages as they need. */
static bool send_peers(struct peer_request *rq, struct peer_peers all, size_t peer_len)
{
	size_t room = (mail_inside(rq->mail) - PEER_PEERS_HEAD) / peer_len * peer_len;
	struct peer_msg answer = {.type = PEER_PEERS, .peers = all};

	answer.peers.flags |= PEER_PEERS_MORE;
	while (all.peers.len > room) {
		answer.peers.peers = (struct span){all.peers.p, room};
		if (!mail_put(rq->mail, rq->flow, &answer))
			return false;
		all.peers = (struct span){all.peers.p + room, all.peers.len - room};
	}
	answer.peers = all;
	return mail_put(rq->mail, rq->flow, &answer);
}

/* The reply is flagged as complete whenever this server would give it to one of its own clients. */
static bool answer_swarm(
	struct peer_request *rq, uint8_t index, const struct table_key *key, uint8_t claims)
{
	const struct peer_swarm *m = &rq->msg.swarm;
	struct table_swarm swarm = {
		.ip = m->asker.ip,
		.port = m->asker.port,
		.v4 = m->v4,
		.leechers_only = m->leechers_only,
		.scope = m->scope,
		.trusted = rq->policy->trusted,
		.trusted_count = rq->policy->trusted_count,
	};
	uint8_t peers[TABLE_SWARM_MAX * TRACKER_PEER_MAX];
	size_t peer_len = tracker_peer_len(swarm.v4);
	struct knowledge before = knowledge_of(rq, key->partition, true);
	size_t n = table_swarm(rq->server->table, key, &rq->lane->rng,
		smaller(m->max, TABLE_SWARM_MAX), peers, &swarm, rq->now_ms);
	struct knowledge after = knowledge_of(rq, key->partition, true);
	enum content content = swarm.total ? FULL_SAMPLE : NO_PROVIDER;
	struct peer_peers answer = {
		.id = m->id,
		.index = index,
		.flags = claims & flags_of(before, content) & flags_of(after, content),
		.total = swarm.total,
		.leechers = swarm.leechers,
		.peers = {peers, n * peer_len},
	};

	return send_peers(rq, answer, peer_len);
}

/* Replies about each hash until the outbox is full. The other server asks again for the rest. */
static void answer_each(struct peer_request *rq, struct span hashes,
	bool (*answer)(struct peer_request *rq, uint8_t index, const struct table_key *key,
		uint8_t claims))
{
	uint8_t claims = PEER_FETCHED_OWNER | (may_know_more(rq) ? 0 : PEER_FETCHED_COMPLETE);
	struct table_key keys[UINT8_MAX];

	if (partition_state_withheld(&rq->server->parts))
		return;
	stats_inc(&rq->lane->stats, STATS_CLUSTER_FETCHES_TAKEN);
	size_t n = lane_keys_of(rq->lane, hashes, keys);
	for (size_t i = 0; i < n; i++)
		if (!answer(rq, (uint8_t)i, &keys[i], claims))
			return;
}

void peer_handle_fetch(struct peer_request *rq)
{
	answer_each(rq, rq->msg.fetch.hashes.items, answer_one);
}

void peer_handle_swarm(struct peer_request *rq)
{
	answer_each(rq, rq->msg.swarm.hashes.items, answer_swarm);
}
