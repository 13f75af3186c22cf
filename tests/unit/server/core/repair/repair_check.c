/* SPDX-License-Identifier: BSD-2-Clause */
#include "repair_check.h"

#include <assert.h>

#include "core/repair/repair_impl.h"

static void check_part(const struct repair *r, uint32_t p)
{
	const struct repair_part *x = &r->part[p];
	enum partition_state state = partition_state_get(r->parts, p);
	bool partial = state == PARTITION_PARTIAL, any = x->want || x->guest != RING_NONE;

	assert(!x->owned || state != PARTITION_NONE);
	assert(x->owned == view_owns(r->view, p, r->view->self));
	assert(partset_has(&r->fast, p) ==
		(x->owned ? partial || x->unsynced : state != PARTITION_NONE));
	assert((x->owned || !x->unsynced) && !(x->again & ~x->unsynced));
	assert(partset_has(&r->soon, p) == (x->ask != 0));
	assert(partset_has(&r->want[0], p) == (x->owned && any && !x->pulling && partial));
	assert(partset_has(&r->want[1], p) == (x->owned && any && !x->pulling && !partial));
	assert(!x->pulling || x->owned);
	assert(!((x->heard | x->want | x->ask | x->unsynced | x->confirmed) >> r->view->row_len));
	assert(!(x->whole & ~x->heard) && !(x->have & ~x->heard));
}

static void check_jobs(const struct repair *r)
{
	uint32_t used = 0, pulling = 0;

	for (size_t i = 0; i < REPAIR_JOBS; i++) {
		const struct repair_job *j = &r->jobs[i];
		if (!j->used)
			continue;
		used++;
		assert(r->part[j->partition].pulling && j->slot < r->view->slots);
		assert(j->subs >> j->split == 0 && j->tries < PULL_TRIES);
	}
	for (uint32_t p = 0; p < TABLE_PARTITIONS; p++)
		pulling += r->part[p].pulling;
	assert(used == r->jobs_used && used == pulling);
}

void repair_check(const struct repair *r)
{
	uint32_t owned = 0, partial = 0, unsynced = 0, kept = 0;

	if (!r->view)
		return;
	for (uint32_t p = 0; p < TABLE_PARTITIONS; p++) {
		enum partition_state state = partition_state_get(r->parts, p);
		check_part(r, p);
		owned += r->part[p].owned;
		partial += r->part[p].owned && state == PARTITION_PARTIAL;
		unsynced += r->part[p].unsynced != 0;
		kept += !r->part[p].owned && state != PARTITION_NONE;
	}
	assert(owned == r->owned && partial == r->partial && kept == r->kept);
	assert(unsynced == r->unsynced);
	assert(r->confirm_count <= CONFIRMS_MAX && r->budget <= BURST_BYTES);
	check_jobs(r);
}
