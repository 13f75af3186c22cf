/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/state/journal.h"

#include <pthread.h>
#include <string.h>

#include "base/rng.h"

#include "unit/unit.h"

static struct record record_of(uint64_t n)
{
	struct record r = {.port = (uint16_t)n, .version = n, .expiry_ms = n * 3};

	memcpy(r.ip.b, &n, sizeof(n));
	return r;
}

static struct span hash_of_number(uint64_t n, uint8_t bytes[64])
{
	for (size_t i = 0; i < 64; i++)
		bytes[i] = (uint8_t)(n + i);
	return (struct span){.p = bytes, .len = 1 + n % 64};
}

static bool push(struct journal *j, uint64_t n)
{
	struct record r = record_of(n);
	uint8_t bytes[64];

	return journal_push(j, hash_of_number(n, bytes), &r);
}

static void expect(const struct record_item *item, uint64_t n)
{
	struct record r = record_of(n);
	uint8_t bytes[64];
	struct span hash = hash_of_number(n, bytes);

	assert_int_equal(item->hash_len, hash.len);
	assert_memory_equal(item->hash, hash.p, hash.len);
	assert_memory_equal(&item->record.ip, &r.ip, sizeof(r.ip));
	assert_int_equal(item->record.port, r.port);
	assert_int_equal(item->record.version, r.version);
	assert_int_equal(item->record.expiry_ms, r.expiry_ms);
}

static void first_in_first_out(void **)
{
	struct journal *j = journal_new();
	struct record_item item;
	uint64_t in = 0, out = 0;

	assert_false(journal_take(j, &item));
	for (unsigned round = 0; round < 20; round++) {
		while (push(j, in))
			in++;
		assert_true(journal_pushed(j) - journal_taken(j) == JOURNAL_SIZE);
		for (uint64_t n = (in - out) / (round % 3 + 1); n; n--) {
			assert_true(journal_take(j, &item));
			expect(&item, out++);
		}
	}
	while (journal_take(j, &item))
		expect(&item, out++);
	assert_int_equal(in, out);
	assert_int_equal(journal_pushed(j), journal_taken(j));
	journal_free(j);
}

#define MANY 300000

static void *push_many(void *arg)
{
	struct journal *j = arg;

	for (uint64_t n = 0; n < MANY;)
		n += push(j, n);
	return NULL;
}

static void between_two_threads(void **)
{
	struct journal *j = journal_new();
	struct record_item item;
	pthread_t thread;

	assert_int_equal(pthread_create(&thread, NULL, push_many, j), 0);
	for (uint64_t n = 0; n < MANY;)
		if (journal_take(j, &item))
			expect(&item, n++);
	pthread_join(thread, NULL);
	assert_false(journal_take(j, &item));
	journal_free(j);
}

static void marks(void **)
{
	static struct marks m;

	assert_int_equal(marks_next(&m, 0), TABLE_PARTITIONS);
	marks_set(&m, 0);
	marks_set(&m, 63);
	marks_set(&m, 64);
	marks_set(&m, TABLE_PARTITIONS - 1);
	assert_int_equal(marks_next(&m, 0), 0);
	assert_int_equal(marks_next(&m, 1), 63);
	assert_int_equal(marks_next(&m, 64), 64);
	assert_int_equal(marks_next(&m, 65), TABLE_PARTITIONS - 1);
	assert_int_equal(marks_next(&m, TABLE_PARTITIONS), TABLE_PARTITIONS);
	assert_true(marks_take(&m, 63));
	assert_false(marks_take(&m, 63));
	assert_int_equal(marks_next(&m, 1), 64);
	for (uint32_t p; (p = marks_next(&m, 0)) < TABLE_PARTITIONS;)
		assert_true(marks_take(&m, p));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(first_in_first_out),
		cmocka_unit_test(between_two_threads),
		cmocka_unit_test(marks),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
