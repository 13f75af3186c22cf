/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * reply: builds the replies to clients (HAVE, PROVIDERS, DONE) in the outbox. The handlers use it
 * for replies from this server's table, and the coordinator after it has asked other servers.
 */
#ifndef DHT_CORE_REPLY_REPLY_H
#define DHT_CORE_REPLY_REPLY_H

#include "core/reply/request.h"

/* The remaining TTL in whole seconds, as clients see it: 0 if the record has expired, otherwise at
 * least 1. */
uint32_t ttl_left_s(uint64_t expiry_ms, uint64_t now_ms);

/* Begins a reply with the request's transaction id, in outbox_room(). */
struct writer reply_start(struct request *rq, enum msg_type type);

/* Updates the counters of replies to clients, for the outbox's items from index `first` on. */
void lane_count_answers(struct lane *l, const struct outbox *out, size_t first);

/* How many addresses fit in a HAVE reply of `room` bytes. */
size_t have_fit(size_t room);

/* The longest HAVE that this request may get if its source has not proven its address. */
size_t have_room_unproven(const struct request *rq);

/* The longest HAVE that this request may get, in bytes. */
size_t have_room(struct request *rq);

/* Samples records of a hash at random into l->records. It takes more than `max`, because a provider
 * with several ports appears several times. Returns their number, and sets *total to the number of
 * providers. */
size_t lane_draw(
	struct lane *l, const struct table_key *key, size_t max, uint64_t now_ms, uint32_t *total);

/* Copies up to max distinct addresses from l->records[0 … n) to ips, in order. Returns how many. */
size_t lane_distinct(struct lane *l, size_t n, size_t max, struct ip *ips);

/* Builds a HAVE reply of at most `room` bytes from l->records[0 … n), in the outbox's free space.
 * Returns its size. */
size_t have_write(struct lane *l, struct outbox *out, size_t n, size_t room);

/* Builds a HAVE reply of at most `room` bytes for the hash, in the outbox's free space. Returns its
 * size, and sets *total to the number of providers. */
size_t have_build(struct lane *l, struct outbox *out, const struct table_key *key, size_t room,
	uint64_t now_ms, uint32_t *total);

#define PROVIDERS_HEAD_LEN (MSG_HEADER_LEN + MSG_TXID_LEN)

/* The most providers that the reply to this LOOKUP may list for one hash. */
size_t lookup_section_max(const struct request *rq);

/* One hash's page in the answer to a LOOKUP: l->records[0 … n). */
struct lookup_page {
	size_t n;
	uint32_t next, total;
};

/* Fetches the page of the LOOKUP's hash number `index` from `from`, which the caller of
 * lookup_answer() supplies. Returns false if the page is not available there. */
typedef bool lookup_page_fn(
	void *from, const struct request *rq, uint8_t index, size_t max, struct lookup_page *out);

/* Replies to a LOOKUP, or sends a CHALLENGE if the source must prove its address first. Returns
 * DISPATCH_NEXT, and sends nothing, if a page is not available. */
enum stats_id lookup_answer(struct request *rq, lookup_page_fn *page_of, void *from);

/* done_start() begins a DONE reply in the outbox. The caller then appends `count` statuses, which
 * start at offset DONE_HEAD_LEN. done_finish() completes the reply and returns its size;
 * done_push() completes it and sends it. */
#define DONE_HEAD_LEN (MSG_HEADER_LEN + MSG_TXID_LEN + 4 + 1)
struct writer done_start(struct request *rq, uint32_t ttl_s, uint8_t count);
size_t done_finish(const struct request *rq, struct writer *w);
enum stats_id done_push(struct request *rq, struct writer *w, enum stats_id outcome);

/* Sends a DONE with the same status for all `count` hashes. Returns outcome. */
enum stats_id done_all(struct request *rq, uint32_t ttl_s, uint8_t count, enum msg_status status,
	enum stats_id outcome);

/* Sends the DONE for a change that was applied, like done_push(). Also remembers the request's
 * fingerprint, unless it is 0, so that a retry is recognised. */
enum stats_id done_carried_out(
	struct request *rq, struct writer *w, uint64_t fingerprint, enum stats_id outcome);

#endif
