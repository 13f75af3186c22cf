/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * link: circular doubly linked lists (rings) of nodes that live inside the caller's structs.
 *
 *     ring ⇄ a ⇄ b ⇄ c ⇄ ring          a link that is alone points to itself
 *
 * The head of a ring is a link itself. So a link can be taken out without knowing its ring, and
 * whole rings are joined in one step however long they are. Nothing here allocates.
 */
#ifndef DHT_BASE_LINK_H
#define DHT_BASE_LINK_H

#include <stddef.h>

struct link {
	struct link *prev, *next;
};

/* The struct whose member p points to. */
#define container_of(p, type, member) ((type *)(void *)((char *)(p) - offsetof(type, member)))

static inline void link_init(struct link *l)
{
	l->prev = l;
	l->next = l;
}

static inline bool link_alone(const struct link *l)
{
	return l->next == l;
}

/* Appends l, which must be in no list, to a ring. */
static inline void link_append(struct link *ring, struct link *l)
{
	l->prev = ring->prev;
	l->next = ring;
	ring->prev->next = l;
	ring->prev = l;
}

/* Unlinks l from its ring, if it is in one. l then points to itself. */
static inline void link_remove(struct link *l)
{
	l->prev->next = l->next;
	l->next->prev = l->prev;
	link_init(l);
}

/* Moves everything in from, in its order, to the end of to. */
static inline void link_move_all(struct link *to, struct link *from)
{
	if (link_alone(from))
		return;
	from->next->prev = to->prev;
	from->prev->next = to;
	to->prev->next = from->next;
	to->prev = from->prev;
	link_init(from);
}

#endif
