/* SPDX-License-Identifier: BSD-2-Clause */
/* Pieces as verify.h drives them, with a table that may be false and a provider that may lie. */
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "unit/test_seed.h"
#include "unit/unit.h"
#include "base/rng.h"
#include "share/download/verify.h"

#define SIZE  (6 * PIECE_MIN + 4321)
#define BLOCK 300007

static const struct addr first = {.port = 1}, second = {.port = 2};
static uint8_t right[SIZE], wrong[SIZE], sha256[32];
static struct piece_table true_table, table;
static struct partial file;
static struct verify v;
static const uint8_t *repairs_from; /* what the provider of repairs has */
static unsigned touches;

static void make_table(struct piece_table *t, const uint8_t *bytes)
{
	piece_table_init(t);
	piece_table_add(t, bytes, SIZE);
}

static int repair(void *, size_t piece, const struct addr *source, struct addr *by)
{
	const struct piece_table *t = pieces_table(v.pieces);
	size_t at = (size_t)(piece * t->piece), len = (size_t)piece_table_length(t, piece);
	struct sha256_ctx state;

	assert_true(addr_equal(source, &first) || verify_is_nobody(source));
	assert_int_equal(verify_rewrite(&v, at, repairs_from + at, len), 0);
	piece_table_start(t, piece, &state);
	sha256_update(&state, len, repairs_from + at);
	*by = second;
	return piece_table_fits(t, piece, &state, sha256);
}

static bool was_touched(void *)
{
	return touches > 0 && touches-- > 0;
}

/* Starts with `left` bytes of `wrong` from an earlier run, and with this table unless it is NULL.
 */
static void start(bool is_ring, size_t left, const struct piece_table *t)
{
	int fd = is_ring ? -1 : memfd_create("partial", MFD_CLOEXEC);

	assert_true(is_ring || write(fd, wrong, left) == (ssize_t)left);
	partial_init(&file, fd, left);
	assert_true(
		verify_init(&v, &file, &(struct verify_owner){.was_touched = was_touched}, sha256));
	v.repair = repair;
	repairs_from = right;
	assert_true(!t || verify_use_table(&v, t, &second));
}

/* Sends the rest of the file, as a transfer does. */
static enum verify_result give(const uint8_t *bytes)
{
	enum verify_result result = VERIFY_OK;

	verify_begin(&v, &first);
	while (result == VERIFY_OK && v.size < SIZE)
		result = verify_add(&v, bytes + v.size,
			SIZE - v.size < BLOCK ? (size_t)(SIZE - v.size) : BLOCK);
	return result == VERIFY_OK ? verify_settle(&v) : result;
}

static void assert_right_and_stop(void)
{
	const struct piece_table *t = pieces_table(v.pieces);

	assert_true(verify_is_right(&v));
	assert_int_equal(t->size, SIZE);
	if (t->piece == PIECE_MIN)
		assert_memory_equal(t->values, true_table.values, SIZE / PIECE_MIN * 32);
	if (file.fd >= 0) {
		assert_int_equal(pread(file.fd, wrong, SIZE, 0), SIZE);
		assert_memory_equal(wrong, right, SIZE);
		close(file.fd);
	}
	memcpy(wrong, right, SIZE);
	verify_fini(&v);
	partial_fini(&file);
}

static void a_table_is_made_on_the_way(void **)
{
	for (int is_ring = 0; is_ring < 2; is_ring++) {
		start(is_ring, 0, NULL);
		assert_int_equal(give(right), VERIFY_OK);
		assert_right_and_stop();
	}
}

static void only_bad_pieces_are_loaded_again(void **)
{
	struct rng r;

	rng_init(&r, test_seed());
	for (int is_ring = 0; is_ring < 2; is_ring++) {
		wrong[rng_below(&r, PIECE_MIN)] ^= 1;
		wrong[PIECE_MIN + rng_below(&r, 5 * PIECE_MIN)] ^= 1;
		wrong[SIZE - 1] ^= 1;
		start(is_ring, is_ring ? 0 : PIECE_MIN + 5, &true_table);
		assert_int_equal(give(wrong), VERIFY_OK);
		assert_true(v.repaired == 3 && v.taken_back == 0);
		assert_right_and_stop();
	}
}

static void a_source_of_many_bad_pieces_is_left(void **)
{
	memset(wrong, 0, SIZE);
	start(false, VERIFY_BAD * PIECE_MIN, &true_table);
	assert_false(verify_is_right(&v));
	/* Those of an earlier run are not held against the provider. */
	assert_int_equal(give(right), VERIFY_OK);
	assert_right_and_stop();

	memset(wrong, 0, SIZE);
	start(false, 0, &true_table);
	verify_begin(&v, &first);
	enum verify_result result = verify_add(&v, wrong, VERIFY_BAD * PIECE_MIN);
	/* The pieces may not be verified yet. */
	if (result == VERIFY_OK && !verify_is_right(&v))
		result = verify_add(&v, right + v.size, 1);
	assert_int_equal(result, VERIFY_DAMAGED);
	assert_int_equal(give(right), VERIFY_OK);
	assert_int_equal(v.repaired, VERIFY_BAD);
	assert_right_and_stop();
}

static void a_false_table_costs_no_right_byte(void **)
{
	for (int kind = 0; kind < 10; kind++) {
		table = true_table;
		switch (kind / 2) {
		case 0: table.values[2][7] ^= 1; break;
		case 1: table.values[5][0] ^= 1; break; /* a true start with a false end */
		case 2: table.size -= PIECE_MIN; break;
		case 3: table.size += 1; break;
		default: table.piece *= 2; break;
		}
		start(kind % 2, 0, &table);
		assert_int_equal(give(right), VERIFY_OK);
		assert_true(v.taken_back == 0 && !file.has_table);
		assert_right_and_stop();
	}
}

/* The liar's pieces fit its table, up to the last one. */
static void what_a_false_table_has_replaced_is_loaded_again(void **)
{
	wrong[5 * PIECE_MIN + 1] ^= 1;
	make_table(&table, wrong);
	start(false, 0, &table);
	repairs_from = wrong;
	assert_int_equal(give(right), VERIFY_RESUME);
	assert_true(v.size == 5 * PIECE_MIN && verify_trusts(&v, &first));
	assert_int_equal(give(right), VERIFY_OK);
	assert_right_and_stop();
}

static void a_file_that_somebody_wrote_to_is_verified_again(void **)
{
	for (int has_table = 0; has_table < 2; has_table++) {
		start(false, 0, has_table ? &true_table : NULL);
		assert_int_equal(give(right), VERIFY_OK);
		assert_int_equal(pwrite(file.fd, "four", 4, PIECE_MIN), 4);
		touches = 1;
		assert_int_equal(verify_settle(&v), VERIFY_OK);
		assert_int_equal(v.repaired, 1);
		assert_right_and_stop();
	}
}

static int make_file(void **)
{
	for (size_t i = 0; i < SIZE; i++)
		wrong[i] = right[i] = (uint8_t)(i % 251);
	make_table(&true_table, right);
	sha256_result(&true_table.hash, sha256);
	return 0;
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_table_is_made_on_the_way),
		cmocka_unit_test(only_bad_pieces_are_loaded_again),
		cmocka_unit_test(a_source_of_many_bad_pieces_is_left),
		cmocka_unit_test(a_false_table_costs_no_right_byte),
		cmocka_unit_test(what_a_false_table_has_replaced_is_loaded_again),
		cmocka_unit_test(a_file_that_somebody_wrote_to_is_verified_again),
	};

	return cmocka_run_group_tests(tests, make_file, NULL);
}
