/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/serve/handlers.h"
#include "core/state/apply.h"

#define ITEM_MAX (1 + HASH_MAX + PEER_RECORD_MAX)
#define LOOK_MAX 16384 /* the most records to scan for one reply */

/* One message of the answer. */
struct page {
	uint64_t cursor; /* where the next page begins */
	size_t len;
	uint8_t bytes[PACKET_MAX];
};

/* The answer to one PULL while it grows. */
struct pull_reply {
	const struct peer_request *rq;
	uint64_t cursor;
	uint32_t looked;
	struct record_item items[TABLE_SCAN_MIN];
	size_t pages;
	struct page page[PEER_WINDOW_MAX];
};

static bool is_listed(struct span fingerprints, uint64_t fingerprint)
{
	for (size_t i = 0; i + PEER_FINGERPRINT_LEN <= fingerprints.len; i += PEER_FINGERPRINT_LEN)
		if (load_be64(fingerprints.p + i) == fingerprint)
			return true;
	return false;
}

static bool is_wanted(
	const struct peer_pull *q, const struct table_key *key, const struct record *r)
{
	uint64_t fingerprint = table_fingerprint(key, &r->ip, r->port, r->version);

	if ((fingerprint & ((UINT64_C(1) << q->split) - 1)) != q->sub)
		return false;
	return !is_listed(q->fingerprints, fingerprint);
}

/* Writes to the reply those of the n scanned records that the PULL asks for. */
static void write_items(struct pull_reply *a, struct writer *w, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const struct record_item *x = &a->items[i];
		struct peer_item item = {.hash = {x->hash, x->hash_len}};
		struct table_key key = table_key_of(item.hash);

		if (is_wanted(&a->rq->msg.pull, &key, &x->record) &&
			lane_tell_record(&x->record, a->rq->now_ms, &item.record))
			peer_write_item(w, &item);
	}
}

static bool pull_is_over(const struct pull_reply *a)
{
	return a->cursor == 0 || a->looked >= LOOK_MAX;
}

/* Fills one message. Each scan asks for no more records than are sure to fit, because the table's
 * cursor cannot go back. */
static void add_page(struct pull_reply *a, size_t size)
{
	const struct peer_request *rq = a->rq;
	struct page *page = &a->page[a->pages++];
	struct writer w = writer_of(page->bytes, size);

	do {
		size_t max = writer_left(&w) / ITEM_MAX;
		size_t n = table_scan(rq->server->table, rq->msg.pull.partition, &a->cursor,
			a->items, max < TABLE_SCAN_MIN ? max : TABLE_SCAN_MIN, rq->now_ms);
		write_items(a, &w, n);
		a->looked += (uint32_t)n + 1;
	} while (!pull_is_over(a) && writer_left(&w) >= ITEM_MAX);
	page->len = writer_used(&w);
	page->cursor = a->cursor;
}

/* Call this after the records were read. The cluster's thread changes a partition's state before it
 * drops records, so a partition with missing records is never flagged as complete. */
static uint8_t flags_of(const struct peer_request *rq)
{
	uint32_t p = rq->msg.pull.partition;
	enum partition_state state = partition_state_get(&rq->server->parts, p);

	if (state == PARTITION_COMPLETE)
		return PEER_PULLED_COMPLETE;
	if (state == PARTITION_NONE && !view_owns(rq->view, p, rq->view->self))
		return PEER_PULLED_NOT_MINE;
	return 0;
}

static void send_pages(const struct pull_reply *a, uint64_t digest)
{
	const struct peer_request *rq = a->rq;
	struct peer_msg m = {
		.type = PEER_PULLED,
		.pulled = {.id = rq->msg.pull.id,
			.partition = rq->msg.pull.partition,
			.flags = flags_of(rq),
			.of = (uint8_t)a->pages,
			.digest = digest},
	};

	for (uint8_t i = 0; i < m.pulled.of; i++) {
		m.pulled.index = i;
		m.pulled.cursor = a->page[i].cursor;
		m.pulled.items = (struct span){a->page[i].bytes, a->page[i].len};
		if (!mail_put(rq->mail, rq->flow, &m))
			return;
	}
}

void peer_handle_pull(struct peer_request *rq)
{
	const struct peer_pull *q = &rq->msg.pull;
	uint64_t digest = table_digest_of(
		table_digest(rq->server->table, q->partition, rq->now_ms));
	size_t size = mail_inside(rq->mail) - PEER_PULLED_HEAD, room = mail_room(rq->mail);
	struct pull_reply a;

	if (partition_state_withheld(&rq->server->parts))
		return;
	a.rq = rq;
	a.cursor = q->cursor;
	a.looked = 0;
	a.pages = 0;
	if (size > PACKET_MAX)
		size = PACKET_MAX;
	do {
		add_page(&a, size);
	} while (!pull_is_over(&a) && a.pages < q->window && a.pages < room);
	send_pages(&a, digest);
}
