/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/repair/repair_impl.h"

#include <stdlib.h>

#define ANSWER_ITEMS   (PACKET_MAX / PEER_COMPARE_LEN)
#define ANSWER_LATE_US 60000000 /* the timestamp in a COMPARE counts µs, and wraps after 71 min */

void repair_hurry(struct repair *r, uint64_t now_us)
{
	uint64_t due = r->passed_us + PASS_FIRST_US;

	r->pass_gap_us = PASS_FIRST_US;
	r->pass_us = r->passed_us != 0 && due > now_us ? due : now_us;
}

void repair_find_stray(struct repair *r, uint32_t p, uint64_t now_us)
{
	if (partition_state_get(r->parts, p) != PARTITION_NONE || r->keeps)
		return;
	repair_reset(r, p, now_us);
	repair_mark(r, p, false, PARTITION_PARTIAL);
	repair_hurry(r, now_us);
}

/* Returns the mask of the other owners that have not reported a complete copy yet. */
static uint32_t not_whole(const struct repair *r, uint32_t p)
{
	return repair_owners(r, p) & ~r->part[p].whole;
}

/* The periodic check of a partition that this server does not own. If it has records of it, it
 * offers them to the owners. If its copy is empty but was complete, it keeps reporting that until
 * the owners are complete: they learn that there is nothing to pull. */
static void steady_other(struct repair *r, uint32_t p, uint64_t now_us)
{
	if (!table_is_empty(r->table, p))
		repair_find_stray(r, p, now_us);
	else if (partition_state_get(r->parts, p) == PARTITION_COMPLETE)
		repair_ask(r, p, not_whole(r, p));
}

static void steady_step(struct repair *r, uint64_t now_us)
{
	for (uint32_t i = 0; i < STEADY_PARTS; i++, r->steady_at++) {
		uint32_t p = r->steady_at;
		partition_state_age_overflow(r->parts, p);
		if (!r->part[p].owned)
			steady_other(r, p, now_us);
		else if (partition_state_get(r->parts, p) == PARTITION_COMPLETE &&
			 !table_is_empty(r->table, p))
			repair_ask(r, p, repair_owners(r, p));
	}
	if (r->steady_at == TABLE_PARTITIONS) {
		r->steady_at = 0;
		r->last_round_us = now_us;
	}
}

void repair_steady(struct repair *r, const struct now *now)
{
	uint64_t gap = r->conf.interval_us / STEADY_STEPS;

	if (gap == 0)
		gap = 1;
	if (r->steady_us == 0)
		r->steady_us = now->mono_us;
	for (uint32_t i = 0; i < STEADY_STEPS && r->steady_us <= now->mono_us; i++) {
		steady_step(r, now->mono_us);
		r->steady_us += gap;
	}
	if (r->steady_us <= now->mono_us)
		r->steady_us = now->mono_us + gap;
}

/* Drops our copy of a partition that we do not own, once all owners have confirmed it. The
 * partition is marked as partial while its records are deleted, so that no lane reports the
 * remainder as complete (peer_pull.c). */
static void let_go(struct repair *r, uint32_t p, const struct now *now)
{
	struct repair_part *x = &r->part[p];
	uint32_t owners = repair_owners(r, p);
	enum partition_state state = partition_state_get(r->parts, p);

	if (x->owned || owners == 0 || owners & ~x->confirmed)
		return;
	if (r->keeps) {
		repair_mark(r, p, false, PARTITION_NONE);
		return;
	}
	repair_mark(r, p, false, PARTITION_PARTIAL);
	if (table_drop(r->table, p, x->digest, now_mono_ms(now))) {
		repair_mark(r, p, false, PARTITION_NONE);
		marks_set(&r->lane->server->missed, p);
		repair_count(r, STATS_PARTITIONS_DROPPED, 1);
	} else {
		repair_mark(r, p, false, state);
		x->confirmed = 0;
		repair_ask(r, p, owners);
	}
}

/* Forgets an empty partition that we do not own, unless the owners still have to be told that our
 * copy was complete. */
static void stop_keeping_empty(struct repair *r, uint32_t p)
{
	bool complete = partition_state_get(r->parts, p) == PARTITION_COMPLETE;

	if (r->part[p].owned || !table_is_empty(r->table, p))
		return;
	if (!complete || (repair_owners(r, p) && !not_whole(r, p)))
		repair_mark(r, p, false, PARTITION_NONE);
}

static void pass_kept(struct repair *r, uint32_t p, const struct now *now)
{
	struct repair_part *x = &r->part[p];

	stop_keeping_empty(r, p);
	let_go(r, p, now);
	if (!table_is_empty(r->table, p))
		repair_ask(r, p, repair_owners(r, p) & ~x->confirmed);
}

static uint64_t slowest_us(const struct repair *r)
{
	uint64_t us = earlier(r->conf.interval_us / 4, PASS_SLOWEST_US);

	return us < PASS_FIRST_US ? PASS_FIRST_US : us;
}

void repair_pass(struct repair *r, const struct now *now)
{
	if (r->fast.count == 0 || now->mono_us < r->pass_us)
		return;
	for (uint32_t p = partset_next(&r->fast, 0), last = 0; p != PARTSET_NONE && p >= last;) {
		if (r->part[p].owned)
			repair_pursue(r, p, now->mono_us);
		else
			pass_kept(r, p, now);
		last = p + 1;
		p = last < TABLE_PARTITIONS ? partset_next(&r->fast, last) : PARTSET_NONE;
	}
	r->passed_us = now->mono_us;
	r->pass_us = now->mono_us + r->pass_gap_us;
	r->pass_gap_us *= 2;
	if (r->pass_gap_us > slowest_us(r))
		r->pass_gap_us = slowest_us(r);
}

static int by_slot(const void *a, const void *b)
{
	const struct repair_item *x = a, *y = b;

	if (x->slot != y->slot)
		return x->slot < y->slot ? -1 : 1;
	return (x->partition > y->partition) - (x->partition < y->partition);
}

/* Sends one message with as many of items[0 … n) as fit. All are for the same member. Returns how
 * many were sent, or 0 if the send batch is full. */
static size_t send_message(struct repair *r, struct mail *mail, uint8_t type,
	const struct repair_item *items, size_t n)
{
	size_t each = type == PEER_COMPARE ? PEER_COMPARE_LEN : PEER_CONFIRM_LEN;
	struct flow flow = repair_flow(r, items[0].slot);
	uint8_t bytes[PACKET_MAX];
	size_t fits = mail_fits(mail, &flow), sent = 0;

	if (fits < PEER_COMPARE_HEAD + each)
		fits = mail_room(mail) > 0 ? mail_inside(mail) : 0;
	if (fits < PEER_COMPARE_HEAD + each)
		return 0;
	if (fits > sizeof(bytes))
		fits = sizeof(bytes);
	struct writer w = writer_of(bytes, fits - PEER_COMPARE_HEAD);
	for (; sent < n && writer_left(&w) >= each; sent++) {
		const struct repair_item *x = &items[sent];
		struct peer_part part = {x->partition, x->flags, x->digest};
		peer_write_part(&w, type, &part);
	}

	struct peer_msg m = {.type = type};
	struct span list = {.p = bytes, .len = writer_used(&w)};
	if (type == PEER_COMPARE)
		m.compare = (struct peer_compare){(uint32_t)mail->now->mono_us, list};
	else
		m.confirm = (struct peer_confirm){list};
	return mail_put(mail, &flow, &m) ? sent : 0;
}

/* Sends items that are sorted by member (by_slot()). Returns how many of them were sent. */
static size_t send_batch(struct repair *r, struct mail *mail, uint8_t type,
	const struct repair_item *items, size_t n)
{
	size_t sent = 0;

	while (sent < n) {
		size_t group = 1;
		while (sent + group < n && items[sent + group].slot == items[sent].slot)
			group++;
		size_t went = send_message(r, mail, type, &items[sent], group);
		if (went == 0)
			break;
		sent += went;
	}
	return sent;
}

void repair_confirm(
	struct repair *r, uint32_t p, uint16_t slot, uint64_t digest, const struct now *now)
{
	if (!r->part[p].owned || digest == r->empty)
		return;
	if (r->confirm_count == CONFIRMS_MAX) {
		repair_count(r, STATS_CONFIRMS_LOST, 1);
		return;
	}
	if (r->confirm_count == 0)
		r->confirm_us = now->mono_us + BATCH_GAP_US;
	r->confirms[r->confirm_count++] = (struct repair_item){
		.slot = slot,
		.partition = (uint16_t)p,
		.digest = digest,
	};
}

/* A server that receives a CONFIRM may delete its copy, also from its disk. So the records must be
 * on our disk first, if we have one. Moves the queued CONFIRMs whose records are saved to the
 * front, and removes those whose save has failed. Returns the number of saved ones. */
static size_t sort_out_saved(struct repair *r)
{
	size_t saved = 0, kept = 0;

	for (size_t i = 0; i < r->confirm_count; i++) {
		struct repair_item item = r->confirms[i];
		enum saving_state state = server_is_saved(
			r->lane->server, item.partition, &item.ticket);
		if (state == NOT_SAVED) {
			repair_count(r, STATS_CONFIRMS_LOST, 1);
			continue;
		}
		r->confirms[kept++] = item;
		if (state == SAVED) {
			r->confirms[kept - 1] = r->confirms[saved];
			r->confirms[saved++] = item;
		}
	}
	r->confirm_count = kept;
	return saved;
}

void repair_send_confirms(struct repair *r, struct mail *mail)
{
	if (r->confirm_count == 0 || mail->now->mono_us < r->confirm_us)
		return;
	size_t saved = sort_out_saved(r);
	qsort(r->confirms, saved, sizeof(r->confirms[0]), by_slot);
	size_t sent = send_batch(r, mail, PEER_CONFIRM, r->confirms, saved);
	r->confirm_count -= sent;
	memmove(r->confirms, r->confirms + sent, r->confirm_count * sizeof(r->confirms[0]));
	r->confirm_us = mail->now->mono_us + BATCH_GAP_US;
}

/* The size of a batch of COMPARE items while it is being built. */
struct batch_size {
	size_t items, parts, records;
};

static bool is_full(const struct batch_size *b)
{
	return b->items + RING_ROW_MAX > BATCH_MAX || b->parts == BATCH_PARTS ||
	       b->records >= BATCH_RECORDS;
}

/* Adds a COMPARE item to the batch for each member with which the partition is to be compared. */
static void gather(struct repair *r, uint32_t p, struct batch_size *b, uint64_t now_ms)
{
	struct repair_part *x = &r->part[p];
	struct table_digest digest = table_digest(r->table, p, now_ms);
	uint32_t ask = repair_reach(r, p, x->ask);

	for (uint32_t i = 0; i < r->view->row_len; i++)
		if (ask >> i & 1)
			r->gathered[b->items++] = (struct repair_item){
				.slot = view_row(r->view, p)[i],
				.partition = (uint16_t)p,
				.flags = repair_flags(r, p),
				.digest = table_digest_of(digest),
			};
	b->parts++;
	b->records += digest.count;
	x->ask = 0;
	partset_put(&r->soon, p, false);
}

/* Copies n items from r->gathered to r->batch, sorted by member and then by partition. They are
 * already sorted by partition, except for one wrap-around. So a counting sort by member is enough,
 * and much faster than qsort(). */
static void sort_gathered(struct repair *r, size_t n)
{
	uint16_t place[RING_SLOTS + 1] = {};
	size_t lowest = 0;

	for (size_t i = 0; i < n; i++) {
		place[r->gathered[i].slot + 1]++;
		if (r->gathered[i].partition < r->gathered[lowest].partition)
			lowest = i;
	}
	for (uint16_t slot = 1; slot < r->view->slots; slot++)
		place[slot] += place[slot - 1];
	for (size_t i = lowest; i < n; i++)
		r->batch[place[r->gathered[i].slot]++] = r->gathered[i];
	for (size_t i = 0; i < lowest; i++)
		r->batch[place[r->gathered[i].slot]++] = r->gathered[i];
}

void repair_send_compares(struct repair *r, struct mail *mail)
{
	struct batch_size b = {};

	if (r->soon.count == 0 || mail->now->mono_us < r->batch_us)
		return;
	while (!is_full(&b) && r->soon.count > 0) {
		uint32_t p = partset_next(&r->soon, r->soon_at);
		gather(r, p, &b, now_mono_ms(mail->now));
		r->soon_at = p + 1;
	}
	sort_gathered(r, b.items);
	for (size_t i = send_batch(r, mail, PEER_COMPARE, r->batch, b.items); i < b.items; i++) {
		uint32_t p = r->batch[i].partition;
		repair_ask(r, p, repair_bit(r, p, r->batch[i].slot));
	}
	r->batch_us = mail->now->mono_us + BATCH_GAP_US;
}

/* Whether a message that was sent at the time `us` is still relevant: the partition has not been
 * reset since, as it is when this server gains or loses it. */
static bool is_news(const struct repair *r, uint32_t p, uint64_t us)
{
	return us >= r->part[p].since_us;
}

static void confirmed(
	struct repair *r, uint32_t p, uint16_t slot, uint64_t digest, const struct now *now)
{
	struct repair_part *x = &r->part[p];

	if (x->owned || digest != repair_digest(r, p, now_mono_ms(now)))
		return;
	if (x->digest != digest)
		x->confirmed = 0;
	x->digest = digest;
	x->confirmed |= repair_bit(r, p, slot) & repair_owners(r, p);
	let_go(r, p, now);
}

/* Handles another server's digest of a partition that we own, and schedules a pull if that server
 * may have records that we lack. digest: our own digest. */
static void meet_as_owner(struct repair *r, uint16_t slot, const struct peer_part *item,
	uint64_t digest, bool news, const struct now *now)
{
	uint32_t p = item->partition, bit = repair_bit(r, p, slot);
	bool owner = item->flags & PEER_PART_OWNER, whole = item->flags & PEER_PART_COMPLETE;
	bool same = item->digest == digest, lacks = !same && item->digest != r->empty;

	/* The other owner may be comparing because it knows of a change that has not reached all
	 * owners. */
	if (whole && owner && lacks) {
		repair_set_unsynced(r, p, r->part[p].unsynced | bit);
		repair_note_offer(r, p, slot, item->digest);
	}
	bool unsynced = r->part[p].unsynced & bit;

	if (news)
		repair_heard(r, p, slot, item->flags, !lacks);
	if (lacks && !bit)
		r->offered_us = now->mono_us;
	if (same && !owner)
		repair_confirm(r, p, slot, digest, now);
	/* Do not pull from an owner with an incomplete copy, which is only catching up itself. The
	 * exception is one that we have not synced with since it became reachable: it may have
	 * records that no other server has. */
	if (lacks && (whole || !owner || unsynced))
		repair_want(r, p, slot, now->mono_us);
	repair_pursue(r, p, now->mono_us);
}

static struct peer_part meet(struct repair *r, uint16_t slot, const struct packet *pkt,
	const struct peer_part *item, const struct now *now)
{
	uint32_t p = item->partition;
	uint64_t digest = repair_digest(r, p, now_mono_ms(now));
	bool news = is_news(r, p, pkt->sent_us);
	struct peer_part answer = {.partition = item->partition, .flags = repair_flags(r, p)};

	answer.flags |= digest != item->digest ? PEER_PART_DIFFERS : 0;
	/* The digest leaves out records that expire soon, but these may still replace a record of
	 * the other server. So check the table, too. */
	answer.flags |= digest == r->empty && table_is_empty(r->table, p) ? PEER_PART_EMPTY : 0;
	if (slot != RING_NONE && r->part[p].owned) {
		meet_as_owner(r, slot, item, digest, news, now);
	} else if (slot != RING_NONE && news) {
		/* An owner's equal digest does not count as a confirmation: the owner sends CONFIRM
		 * only once the records are on its disk. */
		repair_heard(r, p, slot, item->flags, false);
		stop_keeping_empty(r, p);
	}
	return answer;
}

void repair_take_compare(struct repair *r, struct mail *mail, const struct flow *flow,
	const struct packet *pkt, const struct peer_compare *m)
{
	uint16_t slot = view_find(r->view, &pkt->id);
	uint8_t bytes[ANSWER_ITEMS * PEER_COMPARED_LEN];
	struct writer w = writer_of(bytes, sizeof(bytes));
	struct span rest = m->items;
	struct peer_part item;

	while (writer_left(&w) >= PEER_COMPARED_LEN && peer_part_next(PEER_COMPARE, &rest, &item)) {
		struct peer_part answer = meet(r, slot, pkt, &item, mail->now);
		peer_write_part(&w, PEER_COMPARED, &answer);
	}
	struct peer_msg answer = {
		.type = PEER_COMPARED,
		.compared = {m->round, {bytes, writer_used(&w)}},
	};
	mail_put(mail, flow, &answer);
}

static void compared(struct repair *r, uint16_t slot, const struct peer_part *item,
	uint64_t asked_us, const struct now *now)
{
	uint32_t p = item->partition;
	bool same = !(item->flags & PEER_PART_DIFFERS) || item->flags & PEER_PART_EMPTY;
	bool whole = item->flags & PEER_PART_COMPLETE;

	if (!is_news(r, p, asked_us))
		return;
	if (asked_us >= r->part[p].again_us)
		r->part[p].again &= ~repair_bit(r, p, slot);
	repair_heard(r, p, slot, item->flags, same);
	stop_keeping_empty(r, p);
	if (!r->part[p].owned)
		return;
	if (!same && (whole || partition_state_get(r->parts, p) == PARTITION_COMPLETE))
		repair_want(r, p, slot, now->mono_us);
	repair_pursue(r, p, now->mono_us);
}

void repair_take_compared(struct repair *r, const struct packet *pkt, const struct peer_compared *m,
	const struct now *now)
{
	uint16_t slot = view_find(r->view, &pkt->id);
	uint32_t age_us = (uint32_t)now->mono_us - m->round;
	struct span rest = m->items;
	struct peer_part item;

	if (slot == RING_NONE || age_us > ANSWER_LATE_US || age_us > now->mono_us)
		return;
	while (peer_part_next(PEER_COMPARED, &rest, &item))
		compared(r, slot, &item, now->mono_us - age_us, now);
}

void repair_take_confirm(struct repair *r, const struct packet *pkt, const struct peer_confirm *m,
	const struct now *now)
{
	uint16_t slot = view_find(r->view, &pkt->id);
	struct span rest = m->items;
	struct peer_part item;

	if (slot == RING_NONE)
		return;
	while (peer_part_next(PEER_CONFIRM, &rest, &item))
		if (is_news(r, item.partition, pkt->sent_us))
			confirmed(r, item.partition, slot, item.digest, now);
}
