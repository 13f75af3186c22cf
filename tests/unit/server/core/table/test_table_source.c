/* SPDX-License-Identifier: BSD-2-Clause */
/* A table whose partitions are loaded when they are needed. Its users must not notice that. */
#include "table_one.h"

#include "base/link.h"

/* A source that still has one provider of the tests' hash. */
struct late {
	struct table_source source;
	struct table *t;
	int fetched;
};

static void fetch(struct table_source *source, uint32_t partition)
{
	struct late *l = container_of(source, struct late, source);
	struct table_key key = rig_key(hash, 32);
	struct record r = rig_record(1, false, V2, LATE);
	struct table_filling f = {};

	if (partition != key.partition || l->fetched++)
		return;
	assert_int_equal(table_fill(l->t, &f, &key, &r, NOW), TABLE_APPEARED);
	table_fill_end(l->t, &f);
}

static void late_one(struct late *l, struct table *t)
{
	*l = (struct late){.source = {fetch}, .t = t};
	table_set_source(t, &l->source);
}

static void who_reads(void **state)
{
	struct table_key key = rig_key(hash, 32);
	struct table *t = *state;
	struct record found[4];
	struct rng rng = {};
	uint32_t next, total;
	struct late l;

	late_one(&l, t);
	assert_true(find(t, 1, NOW, &found[0]));
	assert_int_equal(found[0].version, V2);
	table_free(t);
	t = rig_table(0, 0, 0);
	late_one(&l, t);
	assert_int_equal(table_page(t, &key, 0, 4, found, &next, &total, NOW), 1);
	table_free(t);
	t = rig_table(0, 0, 0);
	late_one(&l, t);
	assert_int_equal(table_sample(t, &key, &rng, 4, found, &total, NOW), 1);
	assert_int_equal(l.fetched, 1);
	*state = t;
}

static void who_writes(void **state)
{
	struct table *t = *state;
	struct record r;
	struct late l;

	late_one(&l, t);
	assert_int_equal(merge(t, 1, V1, LATE, false), TABLE_UNCHANGED);
	assert_int_equal(merge(t, 1, V3, LATE, false), TABLE_REFRESHED);
	assert_true(find(t, 1, NOW, &r));
	assert_int_equal(r.version, V3);
	/* Storing what the source brings does not load anything. */
	assert_int_equal(l.fetched, 3);
}

static void who_takes_stock(void **state)
{
	struct table_key key = rig_key(hash, 32);
	struct table *t = *state;
	struct record_item items[TABLE_SCAN_MIN];
	uint64_t cursor = 0;
	struct late l;

	late_one(&l, t);
	assert_int_equal(table_scan(t, key.partition, &cursor, items, countof(items), NOW), 1);
	table_free(t);
	t = rig_table(0, 0, 0);
	late_one(&l, t);
	assert_int_equal(table_digest(t, key.partition, NOW).count, 1);
	*state = t;
}

/* Until the partition is loaded, the table may not drop it or call it empty. Records that were
 * dropped would come back, and others are not there yet. */
static void nothing_is_said_to_be_gone(void **state)
{
	struct table_key key = rig_key(hash, 32);
	uint32_t other = key.partition ? 0 : 1;
	struct table *t = *state;
	struct late l;

	assert_true(table_is_empty(t, other));
	late_one(&l, t);
	assert_false(table_is_empty(t, key.partition));
	assert_false(table_is_empty(t, other));
	uint64_t digest = table_digest_of(table_digest(t, key.partition, NOW));
	assert_false(table_drop(t, key.partition, digest, NOW));
	table_set_source(t, NULL);
	assert_true(table_is_empty(t, other));
	assert_true(table_drop(t, key.partition, digest, NOW));
	assert_true(table_is_empty(t, key.partition));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(who_reads, setup, teardown),
		cmocka_unit_test_setup_teardown(who_writes, setup, teardown),
		cmocka_unit_test_setup_teardown(who_takes_stock, setup, teardown),
		cmocka_unit_test_setup_teardown(nothing_is_said_to_be_gone, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
