/* SPDX-License-Identifier: BSD-2-Clause */
/* libsodium is the reference. */
#include "wire/saved.h"

#include <sodium.h>
#include <string.h>

#include "unit/test_seed.h"
#include "unit/unit.h"
#include "base/err.h"
#include "base/rng.h"

#define LONGEST 100
#define VARIANT sodium_base64_VARIANT_ORIGINAL

static struct rng rng;

static void draw_text(size_t len, char text[static SAVED_TEXT_SIZE(LONGEST)])
{
	char expected[SAVED_TEXT_SIZE(LONGEST)];
	uint8_t bytes[LONGEST];

	for (size_t i = 0; i < len; i++)
		bytes[i] = (uint8_t)rng_below(&rng, 256);
	saved_to_text(bytes, len, text);
	assert_string_equal(
		text, sodium_bin2base64(expected, sizeof(expected), bytes, len, VARIANT));
	assert_int_equal(strlen(text) + 1, SAVED_TEXT_SIZE(len));
}

static void expect_same_decoding(const char *text, size_t text_len, size_t size)
{
	uint8_t got[LONGEST + 1] = {}, expected[LONGEST];
	size_t len;
	int found = saved_from_text(text, text_len, got, size);

	assert_int_equal(got[size], 0);
	if (sodium_base642bin(expected, size, text, text_len, NULL, &len, NULL, VARIANT) != 0) {
		assert_int_equal(found, DHT_EMALFORMED);
		return;
	}
	assert_int_equal(found, len);
	assert_memory_equal(got, expected, len);
}

static void each_length_with_each_room(void **)
{
	char text[SAVED_TEXT_SIZE(LONGEST)];

	for (size_t len = 0; len <= LONGEST; len++) {
		draw_text(len, text);
		for (size_t size = 0; size <= LONGEST; size++)
			expect_same_decoding(text, strlen(text), size);
		for (size_t cut = 0; text[cut]; cut++)
			expect_same_decoding(text, cut, LONGEST);
	}
}

/* Older versions of libsodium take a byte above 127 for a digit. */
static void each_character_at_each_place(void **)
{
	char text[SAVED_TEXT_SIZE(LONGEST)];
	uint8_t got[LONGEST];

	for (size_t len = 7; len <= 9; len++)
		for (size_t at = 0; at < 12; at++)
			for (int c = 0; c < 256; c++) {
				draw_text(len, text);
				text[at] = (char)c;
				if (c < 128)
					expect_same_decoding(text, 12, LONGEST);
				else if (at < 8)
					assert_true(saved_from_text(text, 12, got, LONGEST) < 0);
			}
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_length_with_each_room),
		cmocka_unit_test(each_character_at_each_place),
	};

	rng_init(&rng, test_seed());
	return cmocka_run_group_tests(tests, NULL, NULL);
}
