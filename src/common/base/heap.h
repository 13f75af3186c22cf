/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * heap: a priority queue of nodes that live inside the caller's structs.
 *
 * A binary heap of pointers to nodes, the smallest key first. A node knows its place, so it can be
 * moved or taken out without a search; each operation is O(log n). The caller provides memory for
 * as many nodes as there will ever be: nothing here allocates or fails.
 */
#ifndef DHT_BASE_HEAP_H
#define DHT_BASE_HEAP_H

#include <stddef.h>
#include <stdint.h>

struct heap_node {
	uint64_t key;
	size_t at; /* position in the heap, 1 to heap.count; 0: in no heap */
};

struct heap {
	struct heap_node **slots;
	size_t capacity;
	size_t count;
};

/* slots is an array of `capacity` pointers, which the heap borrows for as long as it is used. */
void heap_init(struct heap *h, struct heap_node **slots, size_t capacity);

/* Inserts n with this key, or updates its key if it is in the heap. The heap must have space. */
void heap_set(struct heap *h, struct heap_node *n, uint64_t key);

/* Takes n out; does nothing when it is not in. */
void heap_remove(struct heap *h, struct heap_node *n);

/* The node with the smallest key, NULL when there is none. */
static inline struct heap_node *heap_first(const struct heap *h)
{
	return h->count ? h->slots[0] : NULL;
}

#endif
