/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/repair/repair_impl.h"
#include "core/state/apply.h"

#define SCAN_BATCH 32
#define CHOICES    64 /* the most partitions to try when starting a job */

static void refill(struct repair *r, uint64_t now_us)
{
	uint64_t past_us = now_us - r->budget_us;

	if (past_us > 1000000)
		past_us = 1000000;
	r->budget += (int64_t)(past_us * REPAIR_BYTES_S / 1000000);
	if (r->budget > BURST_BYTES)
		r->budget = BURST_BYTES;
	r->budget_us = now_us;
}

/* Returns the number of the slice of the partition that the job is pulling now. */
static uint16_t sub_of(const struct repair_job *j)
{
	return (uint16_t)((j->first + j->subs) & ((1u << j->split) - 1));
}

static void end_job(struct repair *r, struct repair_job *j)
{
	struct repair_part *x = &r->part[j->partition];

	if (j->steps != 0)
		x->next_sub = sub_of(j);
	x->pulling = false;
	x->want &= ~repair_bit(r, j->partition, j->slot);
	if (x->guest == j->slot)
		x->guest = RING_NONE;
	j->used = false;
	r->jobs_used--;
}

static void cancel(struct repair *r, struct repair_job *j)
{
	end_job(r, j);
	repair_queue(r, j->partition);
}

/* Ends a pull that has failed. A later comparison starts it again. */
static void give_up_job(struct repair *r, struct repair_job *j)
{
	repair_count(r, STATS_PULLS_GIVEN_UP, 1);
	cancel(r, j);
}

/* Ends a job that has pulled all of the source's records. Other servers whose digests differed from
 * ours may match now, so they are compared again. */
static void complete_job(struct repair *r, struct repair_job *j, const struct now *now)
{
	uint32_t p = j->partition, bit = repair_bit(r, p, j->slot);
	struct repair_part *x = &r->part[p];
	bool owner = bit & repair_owners(r, p);

	end_job(r, j);
	if (j->offered && j->offered != j->digest)
		repair_compare_again(r, p, bit);
	/* The other owners may lack the new records, too. */
	repair_ask(r, p, x->want | (j->gained ? repair_owners(r, p) & ~bit : 0));
	x->want = 0;
	repair_queue(r, p);
	if (partset_has(&r->fast, p))
		repair_heard(r, p, j->slot, j->whole ? PEER_PART_COMPLETE : 0, true);
	if (!owner && j->steady)
		repair_confirm(r, p, j->slot, j->digest, now);
	repair_pursue(r, p, now->mono_us);
}

void repair_note_offer(struct repair *r, uint32_t p, uint16_t slot, uint64_t digest)
{
	for (size_t i = 0; i < REPAIR_JOBS && r->part[p].pulling; i++)
		if (r->jobs[i].used && r->jobs[i].partition == p && r->jobs[i].slot == slot)
			r->jobs[i].offered = digest;
}

void repair_drop_jobs(struct repair *r, const struct view *old, bool all)
{
	for (size_t i = 0; i < REPAIR_JOBS; i++) {
		struct repair_job *j = &r->jobs[i];
		if (!j->used)
			continue;
		bool same = j->slot < old->slots && j->slot < r->view->slots &&
		            addr_equal(&old->members[j->slot].id, &r->view->members[j->slot].id);
		if (all || !same || !r->part[j->partition].owned || !view_can_ask(r->view, j->slot))
			cancel(r, j);
	}
}

/* Chooses a random server to pull from, a complete one if possible. RING_NONE: there is none. */
static uint16_t choose_source(struct repair *r, uint32_t p)
{
	const struct repair_part *x = &r->part[p];
	uint32_t mask = repair_reach(r, p, x->want);

	if (mask == 0)
		return x->guest != RING_NONE && view_can_ask(r->view, x->guest) ? x->guest
		                                                                : RING_NONE;
	if (mask & x->whole)
		mask &= x->whole;
	uint32_t nth = rng_below(&r->rng, (uint32_t)__builtin_popcount(mask));
	while (nth-- > 0)
		mask &= mask - 1;
	return view_row(r->view, p)[__builtin_ctz(mask)];
}

/* Chooses the next partition in the queue r->want[set] for which there is a server to pull from,
 * and sets *slot to that server. Returns PARTSET_NONE if there is none. */
static uint32_t choose_partition(struct repair *r, uint32_t set, uint16_t *slot)
{
	for (uint32_t i = 0; i < CHOICES; i++) {
		uint32_t p = partset_next(&r->want[set], r->want_at[set]);
		if (p == PARTSET_NONE)
			break;
		r->want_at[set] = p + 1;
		*slot = choose_source(r, p);
		if (*slot != RING_NONE)
			return p;
		r->part[p].want = 0;
		r->part[p].guest = RING_NONE;
		repair_queue(r, p);
	}
	return PARTSET_NONE;
}

static bool begin_job(struct repair *r, struct repair_job *j)
{
	uint16_t slot;
	uint32_t p = choose_partition(r, 0, &slot);

	if (p == PARTSET_NONE)
		p = choose_partition(r, 1, &slot);
	if (p == PARTSET_NONE)
		return false;
	*j = (struct repair_job){
		.used = true, .slot = slot, .partition = p, .first = r->part[p].next_sub};
	r->jobs_used++;
	r->part[p].pulling = true;
	repair_queue(r, p);
	return true;
}

/* Handles a timeout: the reply is missing or incomplete. The job resumes after the messages that
 * arrived without a gap. Incomplete replies are limited, too, so that a source cannot occupy the
 * job for ever. */
static void late_answer(struct repair *r, struct repair_job *j)
{
	uint32_t first = 0;

	while (j->got >> first & 1)
		first++;
	if (first > 0) {
		j->cursor = j->next[first - 1];
		j->late++;
	} else {
		j->tries++;
	}
	if (j->tries == PULL_TRIES || j->late == PULL_LATE)
		give_up_job(r, j);
	else
		j->sent = false;
}

/* Returns log2 of the number of slices into which to split a partition of `count` records, so that
 * each slice nearly always has at most max records. */
static uint8_t split_of(uint32_t count, size_t max)
{
	uint8_t split = 0;

	while (count >> split > max * 3 / 4 && split < PEER_SPLIT_MAX)
		split++;
	return split;
}

/* Collects the fingerprints of up to max of our records in the slice that is being pulled, so that
 * the source can skip them. If we have more than max, the source sends the rest needlessly. */
static void find_fingerprints(
	const struct repair *r, struct repair_job *j, size_t max, uint64_t now_ms)
{
	struct writer w = writer_of(j->fingerprints, max * PEER_FINGERPRINT_LEN);
	struct record_item items[SCAN_BATCH];
	uint64_t cursor = 0;

	do {
		size_t n = table_scan(r->table, j->partition, &cursor, items, SCAN_BATCH, now_ms);
		for (size_t i = 0; i < n && writer_left(&w) >= PEER_FINGERPRINT_LEN; i++) {
			const struct record *x = &items[i].record;
			struct table_key key = table_key_of(
				(struct span){items[i].hash, items[i].hash_len});
			uint64_t fingerprint = table_fingerprint(&key, &x->ip, x->port, x->version);
			if ((fingerprint & ((UINT64_C(1) << j->split) - 1)) == sub_of(j))
				write_u64(&w, fingerprint);
		}
	} while (cursor != 0);
	j->fingerprints_len = writer_used(&w);
}

/* How many fingerprints fit a PULL. */
static size_t fingerprints_max(const struct mail *mail)
{
	size_t max = (mail_inside(mail) - PEER_PULL_HEAD) / PEER_FINGERPRINT_LEN;

	return max < PULL_FINGERPRINTS ? max : PULL_FINGERPRINTS;
}

static bool send_pull(struct repair *r, struct mail *mail, struct repair_job *j, uint8_t window)
{
	uint64_t now_ms = now_mono_ms(mail->now);
	struct flow flow = repair_flow(r, j->slot);
	size_t max = fingerprints_max(mail);

	if (j->steps == 0)
		j->split = split_of(table_digest(r->table, j->partition, now_ms).count, max);
	if (j->cursor == 0)
		find_fingerprints(r, j, max, now_ms);
	struct peer_msg m = {
		.type = PEER_PULL,
		.pull = {.id = ++r->last_id,
			.partition = (uint16_t)j->partition,
			.split = j->split,
			.sub = sub_of(j),
			.window = window,
			.cursor = j->cursor,
			.fingerprints = {j->fingerprints, j->fingerprints_len}},
	};
	if (!mail_put(mail, &flow, &m))
		return false;
	j->id = m.pull.id;
	j->window = window;
	j->sent = true;
	j->got = j->of = 0;
	j->due_us = mail->now->mono_us + (PULL_WAIT_US << j->tries);
	j->steps++;
	return true;
}

/* Sends the due PULLs for one server. They may share a datagram, so together they may ask for only
 * PULL_DATAGRAMS replies: the most that the receiving lane can send for one datagram. */
static bool send_to(struct repair *r, struct mail *mail, uint16_t slot)
{
	struct repair_job *group[PULL_EACH];
	size_t n = 0;

	for (size_t i = 0; i < REPAIR_JOBS && n < PULL_EACH; i++)
		if (r->jobs[i].used && !r->jobs[i].sent && r->jobs[i].slot == slot)
			group[n++] = &r->jobs[i];
	if (n == 0)
		return true;
	size_t window = PULL_DATAGRAMS / n < PEER_WINDOW_MAX ? PULL_DATAGRAMS / n : PEER_WINDOW_MAX;
	for (size_t i = 0; i < n; i++)
		if (r->budget <= 0 || !send_pull(r, mail, group[i], (uint8_t)window))
			return false;
	return true;
}

void repair_pull(struct repair *r, struct mail *mail)
{
	uint16_t slots[REPAIR_JOBS];
	size_t n = 0;

	refill(r, mail->now->mono_us);
	for (size_t i = 0; i < REPAIR_JOBS; i++) {
		struct repair_job *j = &r->jobs[i];
		if (j->used && j->sent && j->due_us <= mail->now->mono_us)
			late_answer(r, j);
	}
	for (size_t i = 0; i < REPAIR_JOBS; i++)
		if (!r->jobs[i].used && !begin_job(r, &r->jobs[i]))
			break;
	for (size_t i = 0; i < REPAIR_JOBS; i++) {
		const struct repair_job *j = &r->jobs[i];
		bool known = false;
		for (size_t k = 0; k < n; k++)
			known |= slots[k] == j->slot;
		if (j->used && !j->sent && !known)
			slots[n++] = j->slot;
	}
	for (size_t i = 0; i < n; i++)
		if (!send_to(r, mail, slots[i]))
			break;
}

uint64_t repair_pull_deadline(const struct repair *r)
{
	uint64_t owed = r->budget > 0 ? 0 : (uint64_t)-r->budget + 1;
	uint64_t can_us = r->budget_us + (owed * 1000000 + REPAIR_BYTES_S - 1) / REPAIR_BYTES_S;
	uint64_t due_us = UINT64_MAX;

	if (r->jobs_used < REPAIR_JOBS && (r->want[0].count || r->want[1].count))
		return can_us;
	for (size_t i = 0; i < REPAIR_JOBS; i++) {
		const struct repair_job *j = &r->jobs[i];
		if (j->used)
			due_us = earlier(due_us, j->sent ? j->due_us : can_us);
	}
	return due_us;
}

static void take_items(struct repair *r, struct repair_job *j, const struct packet *pkt,
	struct span rest, const struct now *now)
{
	struct peer_item item;

	while (peer_item_next(&rest, &item)) {
		struct table_key key = table_key_of(item.hash);
		struct record record = packet_record(pkt, &item.record);
		int change = lane_apply_foreign(r->lane, &key, &record, TABLE_COPY, now);
		repair_count(r, STATS_PULLED_RECORDS, 1);
		j->gained |= change > TABLE_UNCHANGED;
		if (change < 0) {
			repair_count(r, STATS_PULLED_REFUSED, 1);
			j->refused++;
		}
	}
}

/* Call this when the whole reply has arrived. Prepares the next PULL, or ends the job. */
static void advance(struct repair *r, struct repair_job *j, const struct now *now)
{
	j->cursor = j->next[j->of - 1];
	j->tries = 0;
	j->sent = false;
	j->subs += j->cursor == 0;
	bool done = j->subs >> j->split != 0;
	/* The table was full. Wait for an interval; there may be space then. */
	if (j->refused)
		r->part[j->partition].rest_us = now->mono_us + r->conf.interval_us;
	if (j->refused >= PULL_REFUSED || j->steps == PULL_STEPS || (done && j->refused))
		give_up_job(r, j);
	else if (done)
		complete_job(r, j, now);
}

static struct repair_job *find_job(
	struct repair *r, const struct packet *pkt, const struct peer_pulled *m)
{
	for (size_t i = 0; i < REPAIR_JOBS; i++) {
		struct repair_job *j = &r->jobs[i];
		if (j->used && j->sent && j->id == m->id && j->partition == m->partition &&
			addr_equal(&r->view->members[j->slot].id, &pkt->id))
			return j;
	}
	return NULL;
}

/* Rejects duplicate messages, and replies that are longer than requested. Otherwise one source
 * could use up the byte budget of all pulls. */
static bool is_asked_for(const struct repair_job *j, const struct peer_pulled *m)
{
	return m->of <= j->window && (j->of == 0 || j->of == m->of) && !(j->got >> m->index & 1);
}

/* Records the source's digest and state from a reply. Returns false if the source has restarted
 * since the job began; the job must then start over. */
static bool note_source(struct repair_job *j, const struct packet *pkt, const struct peer_pulled *m)
{
	bool whole = m->flags & PEER_PULLED_COMPLETE;

	if (!j->begun) {
		j->begun = j->steady = true;
		j->whole = whole;
		j->digest = m->digest;
		j->start = pkt->start;
	}
	j->steady &= j->digest == m->digest;
	j->whole &= whole;
	return j->start == pkt->start;
}

void repair_take_pulled(struct repair *r, const struct packet *pkt, const struct peer_pulled *m,
	size_t len, const struct now *now)
{
	struct repair_job *j = find_job(r, pkt, m);

	if (!j || !is_asked_for(j, m))
		return;
	repair_count(r, STATS_PULLED_BYTES, len);
	r->budget -= (int64_t)len;
	if (!note_source(j, pkt, m)) {
		give_up_job(r, j);
		return;
	}
	take_items(r, j, pkt, m->items, now);
	j->next[m->index] = m->cursor;
	j->got |= 1u << m->index;
	j->of = m->of;
	if (j->got == (1u << j->of) - 1)
		advance(r, j, now);
}
