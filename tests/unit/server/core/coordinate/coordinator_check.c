/* SPDX-License-Identifier: BSD-2-Clause */
#include "coordinator_check.h"

#include <assert.h>

#include "../../../common/base/heap_check.h"
#include "core/coordinate/op.h"

struct op_totals {
	size_t ops, reads, read_hashes, legs, hashes, found, due;
};

static void check_leg(const struct coordinator *c, const struct op *op, const struct leg *leg)
{
	size_t count = 0;

	assert(leg->op == op && leg->slot < RING_SLOTS);
	assert(link_alone(&leg->in_queue) || !link_alone(&c->queues[leg->slot].ready));
	assert(leg->tries <= OP_TRIES && leg->count > 0);
	for (unsigned i = 0; i < op->count; i++) {
		count += leg->of[i] != 0;
		assert(!leg->of[i] || leg->of[i] & LEG_ASKS);
	}
	assert(count == leg->count);
	/* A leg that is neither over nor waiting to be sent has a time at which it is due. */
	assert(leg->over || !link_alone(&leg->in_queue) || leg->due_us != NEVER);
}

static void check_ring(const struct coordinator *c, const struct link *ring, struct op_totals *n)
{
	for (const struct link *at = ring->next; at != ring; at = at->next) {
		const struct op *op = container_of(at, struct op, place);
		n->ops++;
		n->reads += op_is_read(op);
		n->read_hashes += op_is_read(op) ? op->count : 0;
		n->due += op->due.at != 0;
		n->hashes += op->count;
		assert(op->count > 0);
		assert((op->state == OP_ANSWERING) == (ring == &c->answering));
		assert((op->state == OP_LINGERING) == (ring == &c->lingering));
		assert(op->due.at != 0 || op->state == OP_ANSWERING);
		assert(op->state != OP_LINGERING || !op_is_read(op));
		for (unsigned i = 0; i < op->count; i++)
			for (const struct found *f = op->hashes[i].found; f; f = f->next)
				n->found++;
		for (const struct leg *leg = leg_first(op); leg;
			leg = leg_after(op, leg), n->legs++)
			check_leg(c, op, leg);
	}
}

void coordinator_check(const struct coordinator *c)
{
	struct op_totals n = {};

	check_ring(c, &c->open, &n);
	check_ring(c, &c->answering, &n);
	check_ring(c, &c->lingering, &n);
	heap_check(&c->due);
	assert(n.ops == c->ops && n.reads == c->reads && n.read_hashes == c->read_hashes);
	assert(n.due == c->due.count);
	assert(n.legs == c->legs && n.hashes == c->hashes && n.found == c->found);
}
