/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/seal/stranger.h"

#include <stdatomic.h>
#include <stdlib.h>

/* Returns the entry for this sender and error. If there is none, takes a free entry, or evicts the
 * least recently seen one. */
static struct stranger *place_for(
	struct strangers *s, const struct ip *ip, const struct stranger *what)
{
	struct stranger *oldest = s->all;

	for (size_t i = 0; i < STRANGERS; i++) {
		struct stranger *x = &s->all[i];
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

void stranger_note(
	struct strangers *s, const struct addr *from, const struct stranger *what, uint64_t now_ms)
{
	spin_lock(&s->lock);
	struct stranger *x = place_for(s, &from->ip, what);
	x->count++;
	x->says = what->says;
	x->port = from->port;
	x->last_ms = now_ms;
	atomic_store_explicit(&s->any, true, memory_order_relaxed);
	spin_unlock(&s->lock);
}

/* Whether a valid datagram from `from` shows that the entry's error is fixed. A server that names a
 * wrong address (STRANGER_ELSEWHERE) sends valid datagrams anyway, so only a new handshake (anew)
 * clears that error. */
static bool stranger_is_over(const struct stranger *x, const struct addr *from, bool anew)
{
	return ip_equal(&x->ip, &from->ip) &&
	       (anew || (x->port == from->port && x->fault != STRANGER_ELSEWHERE));
}

void stranger_is_right(struct strangers *s, const struct addr *from, bool anew)
{
	bool any = false;

	if (!atomic_load_explicit(&s->any, memory_order_relaxed))
		return;
	spin_lock(&s->lock);
	for (size_t i = 0; i < STRANGERS; i++) {
		if (stranger_is_over(&s->all[i], from, anew))
			s->all[i] = (struct stranger){0};
		any |= s->all[i].count != 0;
	}
	atomic_store_explicit(&s->any, any, memory_order_relaxed);
	spin_unlock(&s->lock);
}

void stranger_key_changed(struct strangers *s, uint8_t key_id)
{
	spin_lock(&s->lock);
	for (size_t i = 0; i < STRANGERS; i++)
		if (s->all[i].key_id == key_id && s->all[i].fault != STRANGER_IN_CLEAR &&
			s->all[i].fault != STRANGER_ELSEWHERE)
			s->all[i] = (struct stranger){0};
	spin_unlock(&s->lock);
}

static int by_last(const void *a, const void *b)
{
	const struct stranger *x = a, *y = b;

	return (x->last_ms < y->last_ms) - (x->last_ms > y->last_ms);
}

size_t stranger_list(struct strangers *s, struct stranger out[static STRANGERS])
{
	size_t n = 0;

	spin_lock(&s->lock);
	for (size_t i = 0; i < STRANGERS; i++)
		if (s->all[i].count)
			out[n++] = s->all[i];
	spin_unlock(&s->lock);
	qsort(out, n, sizeof(*out), by_last);
	return n;
}
