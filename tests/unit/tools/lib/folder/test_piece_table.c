/* SPDX-License-Identifier: BSD-2-Clause */
#include "folder/piece_table.h"

#include <string.h>

#include "unit/unit.h"

#define SIZE (3 * PIECE_MIN + 12345)

static uint8_t file[SIZE], encoded[PIECE_TABLE_MAX];
static struct piece_table made, decoded;

static void make(size_t size, size_t step, uint8_t sha256[static 32])
{
	struct sha256_ctx plain;

	for (size_t i = 0; i < size; i += 61)
		file[i] = (uint8_t)(i % 251);
	sha256_init(&plain);
	sha256_update(&plain, size, file);
	sha256_result(&plain, sha256);
	piece_table_init(&made);
	for (size_t at = 0; at < size; at += step)
		piece_table_add(&made, file + at, size - at < step ? size - at : step);
}

static bool fits(const struct piece_table *t, size_t piece, const uint8_t sha256[static 32])
{
	struct sha256_ctx state;

	piece_table_start(t, piece, &state);
	sha256_update(&state, (size_t)piece_table_length(t, piece), file + piece * t->piece);
	return piece_table_fits(t, piece, &state, sha256);
}

static void each_piece_is_verified_alone(void **)
{
	static const size_t sizes[] = {0, 100, PIECE_MIN, 2 * PIECE_MIN + 1, SIZE};
	uint8_t sha256[32];

	for (size_t i = 0; i < countof(sizes); i++) {
		make(sizes[i], 100003, sha256);
		assert_true(
			piece_table_decode(&decoded, encoded, piece_table_encode(&made, encoded)));
		assert_int_equal(piece_table_count(&decoded), sizes[i] / PIECE_MIN + 1);
		for (size_t piece = 0; piece < piece_table_count(&decoded); piece++)
			assert_true(fits(&decoded, piece, sha256));
	}
	file[PIECE_MIN] ^= 1;
	file[SIZE - 1] ^= 1;
	for (size_t piece = 0; piece < 4; piece++)
		assert_int_equal(fits(&decoded, piece, sha256), piece % 2 == 0);
}

/* The hasher notes an empty block at the end of a file, also of one that has shrunk to nothing. */
static void an_empty_block_ends_no_piece(void **)
{
	struct sha256_ctx other;

	piece_table_init(&made);
	piece_table_add(&made, file, PIECE_MIN);
	decoded = made;
	sha256_init(&other);
	piece_table_note(&made, &other, 0);
	assert_memory_equal(made.values[0], decoded.values[0], sizeof(made.values[0]));
}

static void hashing_goes_on_after_a_rewind(void **)
{
	uint8_t sha256[32], again[32];

	make(SIZE, SIZE, sha256);
	piece_table_rewind(&made, 2 * PIECE_MIN + 7);
	assert_int_equal(made.size, 2 * PIECE_MIN);
	piece_table_add(&made, file + made.size, (size_t)(SIZE - made.size));
	sha256_result(&made.hash, again);
	assert_memory_equal(again, sha256, 32);
}

/* Real pieces would take 4 GiB. */
static void pieces_grow_with_the_file(void **)
{
	const size_t size = 64 * 5 * PIECES_MAX + 9;
	uint8_t sha256[32];

	make(size, size, sha256);
	piece_table_init(&made);
	made.piece = 64;
	piece_table_add(&made, file, size);
	assert_int_equal(made.piece, 64 * 8);
	for (size_t piece = 0; piece < piece_table_count(&made); piece++)
		assert_true(fits(&made, piece, sha256));
	piece_table_rewind(&made, 0);
	assert_int_equal(made.piece, PIECE_MIN);
}

static void the_encoding(void **)
{
	static const uint8_t start[] = "dhtpcs1\x14\0\0\0\0\0\x10\0\x01";
	uint8_t sha256[32];

	make(PIECE_MIN + 1, PIECE_MIN, sha256);
	size_t len = piece_table_encode(&made, encoded);
	assert_int_equal(len, PIECE_TABLE_HEADER + 32);
	assert_memory_equal(encoded, start, PIECE_TABLE_HEADER);
	assert_int_equal(encoded[PIECE_TABLE_HEADER], made.values[0][0] >> 24);
	for (size_t n = 0; n < len + 64; n++)
		assert_int_equal(piece_table_decode(&decoded, encoded, n), n == len);
	assert_false(piece_table_decode(&decoded, (const uint8_t *)"dhtpcs1", 7));
	for (size_t at = 0; at < 14; at++) {
		encoded[at] ^= 0x40;
		assert_false(piece_table_decode(&decoded, encoded, len));
		encoded[at] ^= 0x40;
	}
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_piece_is_verified_alone),
		cmocka_unit_test(an_empty_block_ends_no_piece),
		cmocka_unit_test(hashing_goes_on_after_a_rewind),
		cmocka_unit_test(pieces_grow_with_the_file),
		cmocka_unit_test(the_encoding),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
