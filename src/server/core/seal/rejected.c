/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/seal/rejected.h"

#include <stdatomic.h>
#include <stdlib.h>

/* Returns the entry for this sender and error. If there is none, takes a free entry, or evicts the
 * least recently seen one. */
static struct rejected_sender *place_for(
	struct rejected *s, const struct ip *ip, const struct rejected_sender *what)
{
	struct rejected_sender *oldest = s->all;

	for (size_t i = 0; i < REJECTED_MAX; i++) {
		struct rejected_sender *x = &s->all[i];
		if (x->count && x->fault == what->fault && x->key_id == what->key_id &&
			ip_equal(&x->ip, ip))
			return x;
		/* Prefer a free entry to any used one. */
		if (x->last_ms < oldest->last_ms || (!x->count && oldest->count))
			oldest = x;
	}
	*oldest = *what;
	oldest->ip = *ip;
	return oldest;
}

void rejected_note(struct rejected *s, const struct addr *from, const struct rejected_sender *what,
	uint64_t now_ms)
{
	spin_lock(&s->lock);
	struct rejected_sender *x = place_for(s, &from->ip, what);
	x->count++;
	x->says = what->says;
	x->port = from->port;
	x->last_ms = now_ms;
	atomic_store_explicit(&s->any, true, memory_order_relaxed);
	spin_unlock(&s->lock);
}

/* Whether a valid datagram from `from` shows that the entry's error is fixed. A server that names a
 * wrong address (REJECTED_ELSEWHERE) sends valid datagrams anyway, so only a new handshake (anew)
 * clears that error. */
static bool stranger_is_over(const struct rejected_sender *x, const struct addr *from, bool anew)
{
	return ip_equal(&x->ip, &from->ip) &&
	       (anew || (x->port == from->port && x->fault != REJECTED_ELSEWHERE));
}

void rejected_is_right(struct rejected *s, const struct addr *from, bool anew)
{
	bool any = false;

	if (!atomic_load_explicit(&s->any, memory_order_relaxed))
		return;
	spin_lock(&s->lock);
	for (size_t i = 0; i < REJECTED_MAX; i++) {
		if (stranger_is_over(&s->all[i], from, anew))
			s->all[i] = (struct rejected_sender){};
		any |= s->all[i].count != 0;
	}
	atomic_store_explicit(&s->any, any, memory_order_relaxed);
	spin_unlock(&s->lock);
}

void rejected_key_changed(struct rejected *s, uint8_t key_id)
{
	spin_lock(&s->lock);
	for (size_t i = 0; i < REJECTED_MAX; i++)
		if (s->all[i].key_id == key_id && s->all[i].fault != REJECTED_IN_CLEAR &&
			s->all[i].fault != REJECTED_ELSEWHERE)
			s->all[i] = (struct rejected_sender){};
	spin_unlock(&s->lock);
}

static int by_last(const void *a, const void *b)
{
	const struct rejected_sender *x = a, *y = b;

	return (x->last_ms < y->last_ms) - (x->last_ms > y->last_ms);
}

size_t rejected_list(struct rejected *s, struct rejected_sender out[static REJECTED_MAX])
{
	size_t n = 0;

	spin_lock(&s->lock);
	for (size_t i = 0; i < REJECTED_MAX; i++)
		if (s->all[i].count)
			out[n++] = s->all[i];
	spin_unlock(&s->lock);
	qsort(out, n, sizeof(*out), by_last);
	return n;
}
