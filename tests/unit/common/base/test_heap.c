/* SPDX-License-Identifier: BSD-2-Clause */
#include "base/heap.h"

#include "base/rng.h"

#include "unit/test_seed.h"
#include "unit/unit.h"
#include "heap_check.h"

#define NODES 200

static void one_after_another(void **)
{
	static const uint64_t keys[] = {5, 3, 9, 3, 1, 7};
	struct heap_node nodes[countof(keys)] = {}, *slots[countof(keys)];
	struct heap h;
	uint64_t last = 0;

	heap_init(&h, slots, countof(keys));
	assert_null(heap_first(&h));
	for (size_t i = 0; i < countof(keys); i++)
		heap_set(&h, &nodes[i], keys[i]);
	for (size_t i = 0; i < countof(keys); i++) {
		struct heap_node *first = heap_first(&h);
		assert_true(first->key >= last);
		last = first->key;
		heap_remove(&h, first);
		heap_remove(&h, first); /* removing it again changes nothing */
		heap_check(&h);
	}
	assert_null(heap_first(&h));
}

static uint64_t smallest(const struct heap_node *nodes)
{
	uint64_t least = UINT64_MAX;

	for (size_t i = 0; i < NODES; i++)
		if (nodes[i].at && nodes[i].key < least)
			least = nodes[i].key;
	return least;
}

static void at_random(void **)
{
	struct heap_node nodes[NODES] = {}, *slots[NODES];
	struct heap h;
	struct rng rng;

	rng_init(&rng, test_seed());
	heap_init(&h, slots, NODES);
	for (int i = 0; i < 20000; i++) {
		struct heap_node *n = &nodes[rng_below(&rng, NODES)];
		if (rng_below(&rng, 3))
			heap_set(&h, n, rng_below(&rng, 1000));
		else
			heap_remove(&h, n);
		heap_check(&h);
		assert_int_equal(
			heap_first(&h) ? heap_first(&h)->key : UINT64_MAX, smallest(nodes));
	}
}

UNIT_MAIN()
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_after_another),
		cmocka_unit_test(at_random),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
