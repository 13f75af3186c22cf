/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * A new source port. A NAT remembers where it has forwarded the datagrams of a port, and our
 * retries keep that entry alive even after the server has moved. So the shared socket gets a new
 * generation when no server has answered for SILENCE_US, but at most once in CHANGE_EVERY_US.
 *
 * Servers know two things by the port:
 *
 * - A retry of a write. From another port it would be carried out again, and could undo a later
 *   change. So a write that was sent keeps its port for as long as a server remembers it, and the
 *   former socket stays open. It must not hold up the requests from the new port meanwhile.
 * - A watch. All watches are renewed from the new port. The old subscriptions count against the
 *   server's limit for our address until they expire, so meanwhile the status 'full' ends no watch.
 */
#include "client/requester_impl.h"

#define SILENCE_US      (5 * US_PER_S)
#define CHANGE_EVERY_US (MSG_REPEAT_WINDOW_MS * US_PER_MS)

/* How long old subscriptions may last, with a margin. It counts from the first answer, because a
 * server that was paused takes the queued requests from the former port only when it goes on. */
#define LEFTOVERS_US ((WATCH_DURATION_S + 10) * US_PER_S)

static bool has_just_changed(const struct requester *r)
{
	return r->port.changed_us != 0 && r->now.mono_us - r->port.changed_us < CHANGE_EVERY_US;
}

void port_failed(struct requester *r, const struct batch *b)
{
	bool is_from_port = b->slot == 0 && b->generation == r->slots[0].generation;
	bool spares_others = b->pinned && r->server_count > 1;

	if (!is_from_port || spares_others)
		return;
	if (r->port.silent_us == 0)
		r->port.silent_us = b->sent_us > r->heard_us ? b->sent_us : r->heard_us;
	r->port.is_stale = r->now.mono_us - r->port.silent_us >= SILENCE_US && !has_just_changed(r);
}

void port_heard(struct requester *r)
{
	r->port.silent_us = 0;
	r->port.vain_changes = 0;
	if (r->port.leftovers_us == NEVER_US)
		r->port.leftovers_us = r->now.mono_us + LEFTOVERS_US;
}

static void leave_writes(struct requester *r, const struct link *ring)
{
	for (const struct link *l = ring->next; l != ring; l = l->next) {
		struct batch *b = batch_of(l);
		if (port_generation(r, b) != r->slots[b->slot].generation)
			batch_set_former(r, b, true);
	}
}

void port_check(struct requester *r)
{
	if (!r->port.is_stale)
		return;
	r->port.is_stale = false;
	r->port.silent_us = 0;
	r->port.changed_us = r->now.mono_us;
	r->slots[0].generation++;
	r->port.vain_changes++;
	leave_writes(r, &r->due);
	leave_writes(r, &r->others);
	if (batches_renew_watches(r))
		r->port.leftovers_us = NEVER_US;
}

uint32_t port_generation(const struct requester *r, const struct batch *b)
{
	uint32_t current = r->slots[b->slot].generation;
	bool is_write = b->kind == REQUEST_PUT || b->kind == REQUEST_DROP;
	bool is_from_former = b->slot == 0 && b->sent_count > 0 && b->generation + 1 == current;

	return is_write && is_from_former && has_just_changed(r) ? b->generation : current;
}

bool port_may_be_at_fault(const struct requester *r, const struct batch *b)
{
	return b->on_former_port && r->port.vain_changes <= 1;
}

bool port_has_leftovers(const struct requester *r)
{
	return r->now.mono_us < r->port.leftovers_us;
}
