/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/state/pending_acks.h"

#include <assert.h>
#include <stdlib.h>

#include "base/link.h"

/* ---- The progress of writing to the disk ---- */

void saving_init(struct saving *s)
{
	/* Batches start at 1, so that no ticket counts as lost at first. */
	atomic_init(&s->begun, 1);
	atomic_init(&s->safe, 0);
	atomic_init(&s->lost, 0);
	atomic_init(&s->late, 0);
}

/* This function and saving_begin() both do a read-modify-write on `begun`, so the later one sees
 * all that was done before the earlier one. Either the ticket is the new batch's number, or the new
 * batch sees the change. */
uint64_t saving_ticket(struct saving *s)
{
	return atomic_fetch_add_explicit(&s->begun, 0, memory_order_acq_rel);
}

uint64_t saving_begin(struct saving *s)
{
	return atomic_fetch_add_explicit(&s->begun, 1, memory_order_acq_rel) + 1;
}

enum saving_state saving_state(const struct saving *s, uint64_t ticket)
{
	/* Read `safe` before `lost`: if a later batch was saved, an earlier one's failure is then
	 * visible. Both loads are sequentially consistent. A lane asks to be woken and then reads
	 * these fields, while the checkpointer writes them and then wakes the lanes; no wakeup may
	 * be lost. */
	uint64_t safe = atomic_load(&s->safe);

	if (atomic_load(&s->lost) >= ticket)
		return NOT_SAVED;
	return safe > ticket ? SAVED : SAVING;
}

bool saving_has_begun(const struct saving *s, uint64_t ticket)
{
	return atomic_load_explicit(&s->begun, memory_order_acquire) == ticket + 1;
}

bool saving_fails(const struct saving *s)
{
	uint64_t late = atomic_load_explicit(&s->late, memory_order_relaxed);
	uint64_t lost = atomic_load_explicit(&s->lost, memory_order_acquire);

	return lost >= atomic_load_explicit(&s->begun, memory_order_acquire) ||
	       (lost < late && atomic_load_explicit(&s->safe, memory_order_acquire) < late);
}

/* Marks the newest batch as slow, not the batch of the reply that timed out: that one may be on the
 * disk already. If no batch is being written, this has no effect. */
void saving_is_late(struct saving *s)
{
	uint64_t begun = atomic_load_explicit(&s->begun, memory_order_relaxed);

	atomic_store_explicit(&s->late, begun, memory_order_relaxed);
}

void saving_done(struct saving *s, uint64_t batch)
{
	atomic_store(&s->safe, batch);
}

void saving_give_up(struct saving *s)
{
	uint64_t begun = atomic_load_explicit(&s->begun, memory_order_relaxed);

	atomic_store(&s->lost, begun);
}

/* ---- The queue of waiting replies ---- */

struct pending_acks *pending_acks_new(void)
{
	struct pending_acks *h = calloc(1, sizeof(*h));

	if (h)
		heap_init(&h->waiting, h->places, PENDING_ACKS_MAX);
	return h;
}

void pending_acks_free(struct pending_acks *h)
{
	while (h && pending_acks_first(h))
		pending_acks_drop(h);
	free(h);
}

struct save_point pending_acks_point(struct pending_acks *h, struct saving *s, uint64_t now_us)
{
	h->newest = (struct save_point){
		.turn = h->newest.turn + 1, .ticket = saving_ticket(s), .since_us = now_us};
	return h->newest;
}

struct pending_ack *pending_acks_add(struct pending_acks *h, const struct save_point *since)
{
	struct pending_ack *one = h->waiting.count < PENDING_ACKS_MAX ? calloc(1, sizeof(*one))
	                                                              : NULL;

	assert(since->turn);
	if (!one)
		return NULL;
	one->since = *since;
	heap_set(&h->waiting, &one->node, since->turn);
	return one;
}

struct pending_ack *pending_acks_first(const struct pending_acks *h)
{
	struct heap_node *first = heap_first(&h->waiting);

	return first ? container_of(first, struct pending_ack, node) : NULL;
}

void pending_acks_drop(struct pending_acks *h)
{
	struct pending_ack *one = pending_acks_first(h);

	assert(one);
	heap_remove(&h->waiting, &one->node);
	free(one);
}
