/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/serve/window.h"

#include <string.h>

#include "../../unit.h"

#define PIECE 100003 /* so that pieces straddle the end of the ring */

static uint8_t byte_at(uint64_t at)
{
	return (uint8_t)(at % 251);
}

/* Offers the file's bytes up to a place, as long as they are taken. */
static void add_until(struct window *w, uint64_t end)
{
	static uint8_t piece[PIECE];

	for (size_t n = 1; n > 0 && w->size < end;) {
		n = end - w->size < PIECE ? end - w->size : PIECE;
		for (size_t i = 0; i < n; i++)
			piece[i] = byte_at(w->size + i);
		n = window_add(w, piece, n);
	}
}

/* Takes all that is ready, and checks it. */
static void take_all(struct window *w)
{
	static uint8_t piece[PIECE];

	for (size_t n; (n = window_take(w, w->taken, piece, PIECE)) > 0;)
		for (size_t i = 0; i < n; i++)
			if (piece[i] != byte_at(w->taken - n + i))
				fail_msg("a wrong byte");
}

static void a_part_passes_and_its_end_waits(void **state)
{
	const uint64_t first = 1000, end = 2 * WINDOW_SIZE + 5000, total = end + WINDOW_SIZE + 1;
	struct window w = {0};

	(void)state;
	assert_true(window_want(&w, first, end));
	add_until(&w, total);
	assert_int_equal(w.size, first + WINDOW_SIZE);
	while (w.size < total) {
		take_all(&w);
		add_until(&w, total);
	}
	take_all(&w);
	assert_int_equal(w.taken, end - WINDOW_HELD);
	w.right = true;
	take_all(&w);
	assert_int_equal(w.taken, end);
	window_fini(&w);
}

static void a_small_file_waits_whole(void **state)
{
	struct window w = {0};

	(void)state;
	assert_true(window_want(&w, 0, WINDOW_HELD));
	add_until(&w, WINDOW_HELD);
	assert_int_equal(window_ready(&w), 0);
	window_fini(&w);
}

static void only_what_the_client_lacks_is_taken_back(void **state)
{
	struct window w = {0};

	(void)state;
	assert_true(window_want(&w, 10, 10 * WINDOW_HELD));
	assert_int_equal(window_add(&w, "these bytes are wrong", 21), 21);
	assert_true(window_cut(&w, 0));
	add_until(&w, 10 * WINDOW_HELD);
	take_all(&w);
	assert_false(window_cut(&w, w.taken - 1));
	assert_true(window_cut(&w, w.taken));
	window_fini(&w);
}

static void another_part_needs_its_bytes(void **state)
{
	struct window w = {0};

	(void)state;
	assert_true(window_want(&w, 100, 200));
	add_until(&w, 150);
	assert_true(window_want(&w, 100, 160));
	assert_false(window_want(&w, 99, 160));
	add_until(&w, 170);
	assert_false(window_want(&w, 100, 200));
	assert_true(window_want(&w, 170, 200));
	window_fini(&w);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_part_passes_and_its_end_waits),
		cmocka_unit_test(a_small_file_waits_whole),
		cmocka_unit_test(only_what_the_client_lacks_is_taken_back),
		cmocka_unit_test(another_part_needs_its_bytes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
