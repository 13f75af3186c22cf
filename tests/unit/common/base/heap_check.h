/* SPDX-License-Identifier: BSD-2-Clause */
/* heap_check: asserts what always holds inside base/heap. */
#ifndef DHT_TESTS_UNIT_BASE_HEAP_CHECK_H
#define DHT_TESTS_UNIT_BASE_HEAP_CHECK_H

#include <assert.h>

#include "base/heap.h"

static inline void heap_check(const struct heap *h)
{
	assert(h->count <= h->capacity);
	for (size_t i = 0; i < h->count; i++) {
		assert(h->slots[i]->at == i + 1);
		assert(i == 0 || h->slots[(i - 1) / 2]->key <= h->slots[i]->key);
	}
}

#endif
