/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/partial.h"

#include <errno.h>
#include <sys/mman.h>
#include <unistd.h>

#include "unit/unit.h"

#define BLOCK 100003 /* so that blocks straddle the end of the ring */

static struct partial ring;

static uint8_t byte_at(uint64_t at)
{
	return (uint8_t)(at % 251);
}

/* Offers the file's bytes up to `end`, as long as they are taken. Without a table they count as
 * hashed at once. */
static void add_until(uint64_t end)
{
	static uint8_t block[BLOCK];

	for (ssize_t n = 1; n > 0 && ring.size < end;) {
		size_t len = end - ring.size < BLOCK ? (size_t)(end - ring.size) : BLOCK;
		for (size_t i = 0; i < len; i++)
			block[i] = byte_at(ring.size + i);
		n = partial_append(&ring, block, len);
		if (!ring.has_table)
			ring.checked = ring.size;
	}
}

/* Takes all that is ready, and checks it. */
static void take_all(void)
{
	static uint8_t block[BLOCK];

	for (ssize_t n; (n = partial_take(&ring, ring.taken, block, BLOCK, 0)) > 0;)
		for (size_t i = 0; i < (size_t)n; i++)
			if (block[i] != byte_at(ring.taken - (size_t)n + i))
				fail_msg("a wrong byte");
}

static void a_range_passes_and_its_end_waits(void **)
{
	const uint64_t first = 1000, end = 2 * PARTIAL_RING + 5000, total = end + PARTIAL_RING + 1;

	assert_true(partial_want(&ring, first, end));
	add_until(total);
	assert_int_equal(ring.size, first + PARTIAL_RING);
	while (ring.size < total) {
		take_all();
		add_until(total);
	}
	take_all();
	assert_int_equal(ring.taken, end - PARTIAL_HELD);
	ring.is_right = true;
	take_all();
	assert_int_equal(ring.taken, end);
}

static void a_small_file_waits_whole(void **)
{
	assert_true(partial_want(&ring, 0, PARTIAL_HELD));
	add_until(PARTIAL_HELD);
	assert_false(partial_is_ready(&ring));
	ring.is_ended = true;
	assert_int_equal(partial_take(&ring, 0, &(char){}, 1, 0), -1);
}

static void with_a_table_only_checked_bytes_pass(void **)
{
	assert_false(partial_fit(&ring, PARTIAL_RING_MAX / 2));
	assert_true(partial_fit(&ring, PARTIAL_RING / 2));
	ring.has_table = true;
	assert_true(partial_want(&ring, 0, 3 * PARTIAL_RING));
	add_until(3 * PARTIAL_RING);
	assert_int_equal(ring.size, 2 * PARTIAL_RING);
	assert_false(partial_is_ready(&ring));
	assert_int_equal(partial_rewrite(&ring, 1, "x", 1), 1);
	assert_int_equal(partial_rewrite(&ring, 0, "\0\1\2", 3), 1);
	assert_int_equal(partial_rewrite(&ring, 0, "\0\1\2", 3), 0);
	ring.checked = 1000;
	take_all();
	assert_int_equal(ring.taken, 1000);
}

static void only_what_the_client_lacks_is_taken_back(void **)
{
	assert_true(partial_want(&ring, 10, 10 * PARTIAL_HELD));
	assert_int_equal(partial_append(&ring, "these bytes are wrong", 21), 21);
	assert_int_equal(partial_cut(&ring, 0), 0);
	add_until(10 * PARTIAL_HELD);
	take_all();
	assert_int_equal(partial_cut(&ring, ring.taken - 1), -1);
	assert_int_equal(partial_cut(&ring, ring.taken), 0);
}

static void another_range_needs_its_bytes(void **)
{
	assert_true(partial_want(&ring, 100, 200));
	add_until(PARTIAL_RING + 150);
	assert_true(partial_want(&ring, 100, 200));
	assert_false(partial_want(&ring, 100, 160));
	assert_false(partial_want(&ring, 149, 200));
	assert_true(partial_want(&ring, 150, 200));
}

static void a_ring_ends_with_its_client(void **)
{
	add_until(100);
	ring.is_closed = true;
	assert_int_equal(partial_append(&ring, "x", 1), -1);
	assert_int_equal(errno, EPIPE);
}

static int set_up(void **)
{
	partial_init(&ring, -1, 0);
	return 0;
}

static int tear_down(void **)
{
	partial_fini(&ring);
	return 0;
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		CASE(a_range_passes_and_its_end_waits),
		CASE(a_small_file_waits_whole),
		CASE(with_a_table_only_checked_bytes_pass),
		CASE(only_what_the_client_lacks_is_taken_back),
		CASE(another_range_needs_its_bytes),
		CASE(a_ring_ends_with_its_client),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
