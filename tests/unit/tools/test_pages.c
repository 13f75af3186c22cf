/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <string.h>

#include "tools/dhtctl/pages.h"

#define MANY 3000

static struct pages pages;
static uint8_t room[SAVED_PAGE_MAX];
static char bytes[4 * SAVED_PAGE_MAX];

/* What pages_next() returns for the first len bytes. offset: how many of them it has read. */
static int next_of(size_t len, uint64_t *offset)
{
	FILE *file = fmemopen(bytes, len, "r");

	assert_non_null(file);
	int said = pages_next(file, room, offset);
	fclose(file);
	return said;
}

static void records_come_out_as_they_went_in(void **)
{
	FILE *file = fmemopen(bytes, sizeof(bytes), "w+");
	struct record r = {.port = 80}, got;
	struct saved_reader page;
	struct span hash;
	uint64_t offset = 0, count = 0;
	int len;

	assert_non_null(file);
	pages_begin(&pages, file);
	for (r.version = 0; r.version < MANY; r.version++)
		pages_add(&pages, (struct span){(const uint8_t *)"hash", 4}, &r);
	pages_end(&pages);
	long end = ftell(file);
	rewind(file);
	while ((len = pages_next(file, room, &offset)) > 0) {
		assert_int_equal(saved_open(&page, (struct span){room, (size_t)len}), 0);
		for (; saved_next(&page, &hash, &got); count++)
			assert_true(got.version == count);
	}
	assert_int_equal(len, 0);
	assert_int_equal(count, MANY);
	assert_int_equal(offset, end);
	fclose(file);
}

static void other_bytes_are_no_page(void **)
{
	uint64_t offset = 100;

	memcpy(bytes, "\0\0\0\003abc", 7);
	assert_int_equal(next_of(7, &offset), 3);
	assert_int_equal(offset, 107);
	assert_memory_equal(room, "abc", 3);
	assert_int_equal(next_of(6, &offset), DHT_ENOENT);
	assert_int_equal(offset, 113);
	assert_int_equal(next_of(3, &offset), DHT_ENOENT);
	store_be32((uint8_t *)bytes, SAVED_PAGE_MAX + 1);
	assert_int_equal(next_of(sizeof(bytes), &offset), DHT_EMALFORMED);
	store_be32((uint8_t *)bytes, UINT32_MAX);
	assert_int_equal(next_of(sizeof(bytes), &offset), DHT_EMALFORMED);
	store_be32((uint8_t *)bytes, SAVED_PAGE_MAX);
	assert_int_equal(next_of(sizeof(bytes), &offset), SAVED_PAGE_MAX);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(records_come_out_as_they_went_in),
		cmocka_unit_test(other_bytes_are_no_page),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
