/* SPDX-License-Identifier: BSD-2-Clause */
#include "base/slab.h"

#include "unit/unit.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define EACH 8 /* regions in a slab */
#define MANY (EACH * (SLAB_SMALL + 3))

static uint64_t resident_bytes(void)
{
	unsigned long long pages = 0;
	FILE *f = fopen("/proc/self/statm", "r");

	assert_non_null(f);
	assert_int_equal(fscanf(f, "%*u %llu", &pages), 1);
	fclose(f);
	return pages * (uint64_t)sysconf(_SC_PAGESIZE);
}

static void fill(struct slabs *s, uint8_t *regions[], int from, int to)
{
	for (int i = from; i < to; i++) {
		regions[i] = slabs_take(s);
		assert_non_null(regions[i]);
		assert_int_equal((uintptr_t)regions[i] % 64, 0);
		memset(regions[i], i + 1, SLAB_REGION);
	}
}

static void regions_do_not_overlap(void **)
{
	struct slabs s = {};
	uint8_t *regions[MANY];

	fill(&s, regions, 0, MANY);
	for (int i = 0; i < MANY; i++) {
		assert_int_equal(regions[i][0], i + 1);
		assert_memory_equal(regions[i], regions[i] + 1, SLAB_REGION - 1);
	}
	assert_int_equal(s.count, MANY / EACH);
	for (int i = 0; i < MANY; i++)
		slabs_give(&s, regions[i]);
	assert_int_equal(s.count, 0);
}

/* Freed regions take no memory, although others of the same slab stay in use. */
static void what_is_given_back_takes_no_memory(void **)
{
	struct slabs s = {};
	uint8_t *regions[MANY];

	fill(&s, regions, 0, MANY);
	uint64_t before = resident_bytes();
	for (int i = 0; i < MANY; i++)
		if (i % EACH)
			slabs_give(&s, regions[i]);
	assert_int_equal(s.count, MANY / EACH);
	/* One region of each slab stays, and a page for the slab's own note. */
	uint64_t given = (uint64_t)(MANY - MANY / EACH) * SLAB_REGION;
	assert_true(resident_bytes() + given - (uint64_t)(MANY / EACH) * 65536 <= before + 262144);
	for (int i = 0; i < MANY; i += EACH)
		assert_memory_equal(regions[i], regions[i] + 1, SLAB_REGION - 1);
	/* Freed regions are used again before anything new is mapped. */
	for (int i = 0; i < MANY; i++)
		if (i % EACH)
			fill(&s, regions, i, i + 1);
	assert_int_equal(s.count, MANY / EACH);
	slabs_fini(&s);
	assert_null(s.open);
	assert_null(s.full);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(regions_do_not_overlap),
		cmocka_unit_test(what_is_given_back_takes_no_memory),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
