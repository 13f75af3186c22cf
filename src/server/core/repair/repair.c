/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/repair/repair_impl.h"

#include <stdlib.h>

struct repair *repair_new(const struct repair_conf *conf, struct partition_states *parts,
	struct lane *lane, uint64_t random)
{
	struct repair *r = calloc(1, sizeof(*r));

	if (!r)
		return NULL;
	r->conf = *conf;
	r->parts = parts;
	r->lane = lane;
	r->table = lane->server->table;
	rng_init(&r->rng, random);
	r->last_id = (uint32_t)rng_u64(&r->rng);
	r->empty = table_digest_of((struct table_digest){});
	r->budget = BURST_BYTES;
	for (uint32_t p = 0; p < TABLE_PARTITIONS; p++)
		r->part[p].guest = RING_NONE;
	return r;
}

void repair_free(struct repair *r)
{
	free(r);
}

void repair_configure(struct repair *r, const struct repair_conf *conf)
{
	r->conf = *conf;
	r->steady_us = 0;
}

struct flow repair_flow(const struct repair *r, uint16_t slot)
{
	return (struct flow){.remote = r->view->members[slot].id, .socket = FLOW_ASK};
}

/* Detects that this process was paused. It may have missed changes meanwhile, so it compares all
 * its partitions again. After a long pause it also treats its copies as incomplete. */
static void wake(struct repair *r, uint64_t now_us)
{
	uint64_t late_us = r->promised_us && now_us > r->promised_us ? now_us - r->promised_us : 0;

	r->now_us = now_us;
	if (late_us < REPAIR_LATE_MS * UINT64_C(1000) || r->view->alone)
		return;
	r->promised_us = now_us;
	if (late_us >= LOST_MS * UINT64_C(1000)) {
		repair_doubt(r, now_us);
		return;
	}
	for (uint32_t p = 0; p < TABLE_PARTITIONS; p++)
		if (r->part[p].owned)
			repair_set_unsynced(r, p,
				r->part[p].unsynced | repair_reach(r, p, repair_owners(r, p)));
	repair_hurry(r, now_us);
}

bool repair_take(struct repair *r, struct mail *mail, const struct flow *flow,
	const struct packet *pkt, struct span message)
{
	struct peer_msg m;

	if (!r->view || peer_decode(message, &m) != MSG_GOOD)
		return false;
	wake(r, mail->now->mono_us);
	switch (m.type) {
	case PEER_COMPARE: repair_take_compare(r, mail, flow, pkt, &m.compare); return true;
	case PEER_COMPARED: repair_take_compared(r, pkt, &m.compared, mail->now); return true;
	case PEER_PULLED:
		repair_take_pulled(r, pkt, &m.pulled, message.len, mail->now);
		return true;
	case PEER_CONFIRM: repair_take_confirm(r, pkt, &m.confirm, mail->now); return true;
	case PEER_PULL: return true;
	default: return false;
	}
}

/* `uneven` marks the partitions with a change that some owner may lack. For each, schedules a
 * comparison with all owners. anywhere: the marks may also be on partitions that this server does
 * not own. A partition of which our copy is incomplete keeps its mark until it is complete, because
 * the others do not pull from an incomplete owner. */
static void take_uneven(struct repair *r, struct marks *uneven, bool anywhere, uint64_t now_us)
{
	bool any = false;

	for (uint32_t p = marks_next(uneven, 0); p < TABLE_PARTITIONS;
		p = marks_next(uneven, p + 1)) {
		bool partial = r->part[p].owned &&
		               partition_state_get(r->parts, p) == PARTITION_PARTIAL;
		if (partial || !marks_take(uneven, p))
			continue;
		if (!r->part[p].owned && anywhere)
			repair_find_stray(r, p, now_us);
		if (r->part[p].owned)
			repair_compare_again(r, p, repair_owners(r, p));
		any |= r->part[p].owned || anywhere;
	}
	if (any)
		repair_hurry(r, now_us);
}

void repair_tick(struct repair *r, struct mail *mail)
{
	if (!r->view)
		return;
	wake(r, mail->now->mono_us);
	take_uneven(r, &r->lane->server->uneven, false, mail->now->mono_us);
	take_uneven(r, &r->lane->server->imported, true, mail->now->mono_us);
	repair_steady(r, mail->now);
	repair_pass(r, mail->now);
	repair_pull(r, mail);
	repair_send_confirms(r, mail);
	repair_send_compares(r, mail);
	r->promised_us = repair_deadline(r);
	if (r->promised_us < mail->now->mono_us)
		r->promised_us = mail->now->mono_us;
}

uint64_t repair_deadline(const struct repair *r)
{
	uint64_t due_us = r->steady_us;

	if (!r->view)
		return UINT64_MAX;
	if (r->fast.count)
		due_us = earlier(due_us, r->pass_us);
	if (r->soon.count)
		due_us = earlier(due_us, r->batch_us);
	if (r->confirm_count)
		due_us = earlier(due_us, r->confirm_us);
	return earlier(due_us, repair_pull_deadline(r));
}

struct repair_progress repair_progress(const struct repair *r)
{
	const struct stats *stats = &r->lane->stats;

	return (struct repair_progress){
		.owned = r->owned,
		.partial = r->partial,
		.unsynced = r->unsynced,
		.kept = r->kept,
		.pulled_records = stats_get(stats, STATS_PULLED_RECORDS),
		.pulled_bytes = stats_get(stats, STATS_PULLED_BYTES),
		.refused_records = stats_get(stats, STATS_PULLED_REFUSED),
		.dropped_partitions = stats_get(stats, STATS_PARTITIONS_DROPPED),
		.given_up = stats_get(stats, STATS_PULLS_GIVEN_UP),
		.lost_confirms = stats_get(stats, STATS_CONFIRMS_LOST),
		.last_round_us = r->last_round_us,
	};
}

uint32_t repair_backlog(const struct repair *r, const struct now *now, struct addr *with)
{
	uint32_t n = 0;

	for (uint32_t p = 0; p < TABLE_PARTITIONS && r->unsynced; p++) {
		const struct repair_part *x = &r->part[p];
		if (!partset_has(&r->fast, p) || !x->unsynced)
			continue;
		bool overdue = now->mono_us >= x->unsynced_us + REPAIR_SLOW_MS * UINT64_C(1000);
		uint32_t others = repair_reach(r, p, x->unsynced);
		if (!others || (!overdue && x->unsynced_us > r->many_us))
			continue;
		*with = r->view->members[view_row(r->view, p)[__builtin_ctz(others)]].id;
		n++;
	}
	return n;
}

bool repair_caught_up(const struct repair *r)
{
	return r->view && r->partial == 0;
}

bool repair_emptied(const struct repair *r)
{
	if (!r->view || r->owned != 0)
		return false;
	for (uint32_t p = 0; p < TABLE_PARTITIONS && !r->keeps; p++)
		if (!table_is_empty(r->table, p))
			return false;
	return !r->keeps || r->kept == 0;
}

void repair_keep_copies(struct repair *r)
{
	r->keeps = true;
}
