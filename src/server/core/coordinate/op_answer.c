/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/coordinate/op.h"
#include "core/reply/save.h"
#include "core/table/page.h"

/* Appends the records from other servers to the n records in lane->records. Returns the new
 * count. */
static size_t add_found(struct lane *l, const struct op_hash *h, size_t n, uint64_t now_ms)
{
	for (const struct found *f = h->found; f && n < LANE_RECORDS; f = f->next)
		if (f->record.expiry_ms > now_ms)
			l->records[n++] = f->record;
	return n;
}

/* Builds a HAVE reply in the outbox's free space, and returns its size. *total is 0 if there is no
 * provider. */
static size_t build_have(
	const struct coordinator *c, const struct op *op, struct request *rq, uint32_t *total)
{
	const struct op_hash *h = &op->hashes[0];
	struct lane *l = c->lane;
	size_t room = op->room < rq->policy->max_datagram ? op->room : rq->policy->max_datagram;
	size_t own = 0;

	*total = 0;
	if (h->flags & READ_OWNER) {
		struct table_key key = op_key(h);
		own = lane_draw(l, &key, have_fit(room), rq->now_ms, total);
	}
	size_t n = add_found(l, h, own, rq->now_ms);
	if (n > own) {
		uint32_t next = 0;
		n = page_unite(l->records, n, n, &next);
		page_shuffle(&l->rng, l->records, n);
		*total = (uint32_t)n;
	}
	return have_write(l, rq->out, n, room);
}

static void answer_get(const struct coordinator *c, const struct op *op, struct request *rq)
{
	uint32_t total;
	size_t len = build_have(c, op, rq, &total);

	op_count(c, total ? STATS_HITS : STATS_MISSES);
	outbox_push(rq->out, rq->flow, len);
}

/* Replies to a WANT with the providers that were found. If a new announcement has triggered the
 * WANT meanwhile, the lane that handles that event replies instead. */
static void answer_want(const struct coordinator *c, const struct op *op, struct request *rq)
{
	const struct op_hash *h = &op->hashes[0];
	struct table_key key = op_key(h);
	uint32_t total;
	size_t len = build_have(c, op, rq, &total);

	if (total && watch_unwant(rq->server->watch, &key, &op->client.flow.remote))
		outbox_push(rq->out, rq->flow, len);
}

bool op_page(
	void *source, const struct request *rq, uint8_t index, size_t max, struct lookup_page *page)
{
	const struct op *op = source;
	const struct op_hash *h = &op->hashes[index];
	struct lane *l = rq->lane;
	size_t own = 0;

	*page = (struct lookup_page){};
	if (h->flags & READ_OWNER) {
		struct table_key key = op_key(h);
		own = table_page(rq->server->table, &key, op->cursor, max, l->records, &page->next,
			&page->total, rq->now_ms);
	}
	if (h->next != 0 && (page->next == 0 || h->next < page->next))
		page->next = h->next;
	size_t n = add_found(l, h, own, rq->now_ms);
	page->n = page_unite(l->records, n, max, &page->next);
	/* Unless an owner with a complete copy has replied, each server's total may include
	 * providers that were withdrawn elsewhere. So if all providers fit this page, count them
	 * here. */
	if (!(h->flags & READ_TOLD) && op->cursor == 0 && page->next == 0)
		page->total = (uint32_t)page->n;
	else if (page->total < h->total)
		page->total = h->total;
	if (page->total < page->n)
		page->total = (uint32_t)page->n;
	return true;
}

/* While the op waited, its table entries have probably left the CPU's caches. */
static void prefetch_own(const struct coordinator *c, const struct op *op)
{
	struct table_key keys[OP_HASHES];
	size_t n = 0;

	for (unsigned i = 0; i < op->count; i++)
		if (op->hashes[i].flags & READ_OWNER)
			keys[n++] = op_key(&op->hashes[i]);
	lane_prefetch_keys(c->lane, keys, n);
}

static void answer_change(
	const struct coordinator *c, const struct view *v, struct op *op, struct request *rq)
{
	struct writer w = done_start(rq, op->ttl_s, op->count);
	/* Call lane_may_save() only once, as its result can change: if our own copy counts towards
	 * the quorum, the reply must also wait for our disk. */
	bool all_stored = true, own = lane_may_save(c->lane, &op->changed), kept = false;

	for (unsigned i = 0; i < op->count; i++) {
		enum msg_status status = write_status(v, op, i, own);
		write_u8(&w, (uint8_t)status);
		all_stored = all_stored && status == STATUS_STORED;
		kept |= op->hashes[i].flags & WRITE_KEPT;
		if (status == STATUS_BELOW_QUORUM || status == STATUS_NOT_IN_TIME)
			op_count(c, STATS_CLUSTER_QUORUM_MISSES);
	}
	uint64_t fingerprint = all_stored ? op->by_fingerprint.fingerprint : 0;
	if (own && kept)
		(void)done_when_saved(rq, &w, op->count, fingerprint, STATS_REQUEST_ANNOUNCE);
	else
		(void)done_carried_out(rq, &w, fingerprint, STATS_REQUEST_ANNOUNCE);
}

size_t op_answer_room(const struct op *op)
{
	size_t sections = (op->count + LANE_OUT_MAX - 1u) / LANE_OUT_MAX;

	/* BitTorrent clients get one datagram, however many hashes they scrape. */
	if (op->client.type != MSG_LOOKUP || op->client.tracker.action)
		return 1;
	return (op->count + sections - 1) / sections;
}

void op_answer(struct coordinator *c, const struct view *v, struct op *op, const struct now *now,
	struct outbox *out)
{
	struct request rq = request_again(c->lane, &op->client, now, out);

	rq.changed = op->changed;
	rq.about = op->tells_ip ? &op->record.ip : NULL;
	if (!op_is_read(op)) {
		if (op->answer)
			op->answer(&rq, op);
		else
			answer_change(c, v, op, &rq);
		op_linger(c, op, now->mono_us);
		write_run(c, v, op, now);
		return;
	}
	if (op->answer) {
		op->answer(&rq, op);
	} else if (op->client.type == MSG_GET) {
		answer_get(c, op, &rq);
	} else if (op->client.type == MSG_WANT) {
		answer_want(c, op, &rq);
	} else {
		rq.msg.lookup = (struct msg_lookup){
			.max = op->asked_max, .cursor = op->cursor, .hashes = {.count = op->count}};
		prefetch_own(c, op);
		(void)lookup_answer(&rq, op_page, op);
	}
	op_free(c, op);
}
