/* SPDX-License-Identifier: BSD-2-Clause */
/* table_crowd: a table and one hash in it, for the tests of many providers. */
#ifndef DHT_TESTS_TABLE_CROWD_H
#define DHT_TESTS_TABLE_CROWD_H

#include <stdlib.h>

#include "unit/test_seed.h"
#include "table_rig.h"

struct crowd {
	struct table *table;
	struct table_key key;
	struct rng rng;
	uint8_t hash[64];
};

static inline int crowd_setup(void **state)
{
	struct crowd *c = calloc(1, sizeof(*c));

	assert_non_null(c);
	c->table = rig_table(0, 0, 0);
	rig_hash(1, 20, c->hash);
	c->key = rig_key(c->hash, 20);
	rng_init(&c->rng, test_seed());
	*state = c;
	return 0;
}

static inline int crowd_teardown(void **state)
{
	struct crowd *c = *state;

	table_check(c->table);
	table_free(c->table);
	free(c);
	return 0;
}

#endif
