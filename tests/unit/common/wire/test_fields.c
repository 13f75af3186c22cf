/* SPDX-License-Identifier: BSD-2-Clause */
/* Descriptions of fields that no message has in this form. The tests of msg and peer do the rest.
 */
#include "wire/fields.h"
#include "wire/msg.h"

#include "examples.h"

struct thing {
	struct hash_list hashes;
	uint64_t large;
	uint16_t number;
	uint8_t length;
	uint8_t text[3];
	bool has_more;
};

#define FIELDS_OF struct thing

static uint8_t raw[512];

static const struct field hashes[] = {HASHES(hashes), {}};

static struct reader reading(const char *hex)
{
	return reader_of(raw, from_hex(hex, raw, sizeof(raw)));
}

static void hashes_are_read(void **)
{
	struct reader r = reading("02 04 deadbeef 01 ff 4711");
	struct thing thing;

	fields_read(&r, hashes, &thing);
	assert_int_equal(thing.hashes.count, 2);
	assert_ptr_equal(thing.hashes.items.p, raw + 1);
	assert_int_equal(thing.hashes.items.len, 7);
	assert_int_equal(reader_left(&r), 2);
}

static void broken_hashes_are_not_read(void **)
{
	static const char *const bad[] = {"", "00", "00 01 ff", "01", "01 00", "01 02 ff",
		"02 01 ff", "02 01 ff 00", "01 ff", "ff"};
	struct thing thing;

	for (size_t i = 0; i < countof(bad); i++) {
		struct reader r = reading(bad[i]);
		fields_read(&r, hashes, &thing);
		assert_true(r.failed);
	}
}

static void a_hash_has_64_bytes_at_most(void **)
{
	struct thing thing;

	for (size_t len = 0; len < 256; len++) {
		memset(raw, 0xaa, sizeof(raw));
		raw[0] = 1;
		raw[1] = (uint8_t)len;
		struct reader r = reader_of(raw, 2 + len);
		fields_read(&r, hashes, &thing);
		assert_int_equal(!r.failed, len >= 1 && len <= 64);
	}
}

/* Reads the hex text as these fields; when that works, they must be written as the same bytes. */
static int there_and_back(const struct field *fields, const char *hex, struct thing *thing)
{
	uint8_t again[sizeof(raw)];
	struct reader r = reading(hex);
	struct writer w = writer_of(again, sizeof(again));

	fields_read(&r, fields, thing);
	if (reader_done(&r))
		return DHT_EMALFORMED;
	assert_true(fields_ok(fields, thing, true));
	fields_write(&w, fields, thing);
	assert_int_equal(writer_done(&w), r.p - raw);
	assert_memory_equal(again, raw, writer_used(&w));
	return 0;
}

static void numbers_have_limits(void **)
{
	static const struct field fields[] = {
		IN_RANGE(number, 2, 0x100), IN_RANGE(large, 1, 0), {}};
	struct thing thing;

	assert_int_equal(there_and_back(fields, "0002 0000000000000001", &thing), 0);
	assert_int_equal(there_and_back(fields, "0100 ffffffffffffffff", &thing), 0);
	assert_int_equal(thing.number, 256);
	assert_true(thing.large == UINT64_MAX);
	assert_int_not_equal(there_and_back(fields, "0001 0000000000000001", &thing), 0);
	assert_int_not_equal(there_and_back(fields, "0101 0000000000000001", &thing), 0);
	assert_int_not_equal(there_and_back(fields, "0002 0000000000000000", &thing), 0);
}

static void a_text_has_room(void **)
{
	static const struct field fields[] = {TEXT(length, text), {}};
	struct thing thing = {.number = 7};

	assert_int_equal(there_and_back(fields, "00", &thing), 0);
	assert_int_equal(there_and_back(fields, "03 616263", &thing), 0);
	assert_int_equal(thing.length, 3);
	assert_memory_equal(thing.text, "abc", 3);
	assert_int_not_equal(there_and_back(fields, "04 61626364", &thing), 0);
	assert_int_not_equal(there_and_back(fields, "02 61", &thing), 0);
	assert_int_equal(thing.number, 7);
}

static void fields_that_may_be_missing(void **)
{
	static const struct field flag[] = {FLAG(has_more), NUMBER(number), {}};
	static const struct field more[] = {MORE(has_more), NUMBER(number), {}};
	struct thing thing;

	assert_int_equal(there_and_back(flag, "00", &thing), 0);
	assert_false(thing.has_more);
	assert_int_equal(there_and_back(flag, "01 0203", &thing), 0);
	assert_true(thing.has_more);
	assert_int_equal(thing.number, 0x203);
	assert_int_not_equal(there_and_back(flag, "01", &thing), 0);
	assert_int_not_equal(there_and_back(flag, "00 0203", &thing), 0);
	assert_int_not_equal(there_and_back(flag, "02 0203", &thing), 0);
	assert_int_equal(there_and_back(more, "", &thing), 0);
	assert_false(thing.has_more);
	assert_int_equal(there_and_back(more, "0203", &thing), 0);
	assert_true(thing.has_more);
	assert_int_not_equal(there_and_back(more, "02", &thing), 0);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(hashes_are_read),
		cmocka_unit_test(broken_hashes_are_not_read),
		cmocka_unit_test(a_hash_has_64_bytes_at_most),
		cmocka_unit_test(numbers_have_limits),
		cmocka_unit_test(a_text_has_room),
		cmocka_unit_test(fields_that_may_be_missing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
