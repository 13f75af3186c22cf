/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/update/guess.h"
#include "unit/unit.h"

#include <stdlib.h>
#include <string.h>

#include "base/rng.h"

#define CROWD 1000

/* An old file. A private one may not be picked, and one with a hash stays. */
#define OLD(path, bytes, ...) {(char *)(path), .size = (bytes), __VA_ARGS__}
#define KEPT                  .sha256 = {1}
#define PICK(path, bytes, ...)                                                                     \
	pick(path, bytes, (struct sums_entry[]){__VA_ARGS__},                                      \
		countof(((struct sums_entry[]){__VA_ARGS__})))

static unsigned judged;

static enum guess_fate judge(void *, const struct sums_entry *old)
{
	judged++;
	return old->access != SUMS_PUBLIC ? GUESS_BARRED
	       : old->sha256[0]           ? GUESS_STAYS
	                                  : GUESS_VANISHES;
}

/* Returns the index of the file that is picked, or -1. */
static long pick(const char *name, uint64_t size, struct sums_entry *old, size_t count)
{
	struct guess g = {};

	guess_init(&g, &(struct sums){old, .count = count});
	judged = 0;
	const struct sums_entry *e = guess_pick(
		&g, &(struct sums_entry){(char *)name, .size = size}, judge, NULL);
	guess_fini(&g);
	return e ? e - old : -1;
}

static void common_words_decide_first(void **)
{
	assert_int_equal(
		PICK("data-02.db", 900, OLD("other.db", 900), OLD("data-01.db", 500, KEPT)), 1);
	assert_int_equal(PICK("b.min.js", 900, OLD("c.js", 900), OLD("a.min.js", 500)), 1);
	assert_int_equal(PICK("v2/lib/a", 900, OLD("v1/bin/a", 900), OLD("v1/lib/a", 500)), 1);
	assert_int_equal(PICK("v2/a", 900, OLD("v1/ab", 900), OLD("v1/a", 500)), 1);
	assert_int_equal(PICK("a/b/x", 900, OLD("a/c/y", 900), OLD("a/b/y", 500)), 1);
	assert_int_equal(PICK("x", 900, OLD("a/y", 900), OLD("y", 500)), 1);
}

static void only_whole_words_at_an_end_count_and_each_once(void **)
{
	assert_int_equal(PICK("abcd1", 900, OLD("abcd2", 500), OLD("x", 900)), 1);
	assert_int_equal(PICK("a-m-b", 900, OLD("c-m-d", 500), OLD("x", 900)), 1);
	assert_int_equal(PICK("a-a", 900, OLD("a-a-a", 500), OLD("a-x", 900)), 1);
}

static void a_version_does_not_count(void **)
{
	assert_int_equal(PICK("a-2.0-rc1", 900, OLD("b-3.0-rc1", 900), OLD("a-1.9", 500, KEPT)), 1);
	assert_int_equal(
		PICK("app-2.0.0.jar", 900, OLD("log-3.0.0.jar", 900), OLD("app-1.9.5.jar", 500)),
		1);
	assert_int_equal(
		PICK("app-2.0.0.jar", 900, OLD("log-2.0.0.jar", 500), OLD("server-1.9.5.jar", 900)),
		1);
	assert_int_equal(PICK("a-v2.1", 900, OLD("b-v2.1", 500), OLD("c", 900)), 1);
	assert_int_equal(PICK("2.0.1/a", 900, OLD("2.0.0/b", 900), OLD("1.9/a", 500)), 1);
	assert_int_equal(
		PICK("a.so.1.2.3", 900, OLD("b.so.1.2.3", 900), OLD("a.so.1.2.2", 500)), 1);
}

static void another_number_or_a_hash_decides_only_among_equals(void **)
{
	assert_int_equal(PICK("a-1.2.4", 900, OLD("a-3.0.0", 900), OLD("a-1.2.3", 500)), 1);
	assert_int_equal(PICK("a-2.002", 900, OLD("a-1.001", 900), OLD("a-1.002", 500)), 1);
	assert_int_equal(PICK("a-2.12", 900, OLD("a-1.12", 500), OLD("a-1.13", 900)), 1);
	assert_int_equal(PICK("a-2-x", 900, OLD("b-1-x", 900), OLD("c-2-x", 500)), 1);
	assert_int_equal(PICK("a-2.x", 900, OLD("b-1.x", 900), OLD("c-2.x", 500)), 1);
	assert_int_equal(PICK("a-2-3", 900, OLD("b-1-3", 900), OLD("c-2-3", 500)), 1);
	assert_int_equal(PICK("f3c9e0-a", 900, OLD("f3c9e0-b", 900), OLD("1-a", 500)), 1);
	char *hidden = strdup(".1"); /* a sanitizer sees a read before it */
	assert_int_equal(PICK("a.1", 900, OLD("b.2", 900), OLD(hidden, 500)), 1);
	free(hidden);
	assert_int_equal(PICK("a-2027-01-02", 900, OLD("b-2026-01-02", 900), OLD("a-7", 500)), 1);
	assert_int_equal(PICK("a-f3c9e0.js", 900, OLD("b-f3c9e0.js", 900), OLD("a-e1.js", 500)), 1);
	assert_int_equal(PICK("a-7", 900, OLD("b-7", 900, KEPT), OLD("c", 500)), 1);
	assert_int_equal(
		PICK("new-2-of-4.bin", 900, OLD("old-1-of-4.bin", 900), OLD("old-2-of-4.bin", 500)),
		1);
	assert_int_equal(PICK("b.2.x", 900, OLD("a.1.x", 900), OLD("a.2.x", 500)), 1);
	assert_int_equal(PICK("b1-2", 900, OLD("a1-1", 900), OLD("a1-2", 500)), 1);
	assert_int_equal(PICK("2-1x", 900, OLD("1-2x", 900), OLD("2-2x", 500)), 1);
}

static void other_words_with_digits_count(void **)
{
	assert_int_equal(PICK("x264ab-2", 900, OLD("b", 900), OLD("x264ab-1", 500, KEPT)), 1);
	assert_int_equal(PICK("ec2-2", 900, OLD("b", 900), OLD("ec2-1", 500, KEPT)), 1);
	assert_int_equal(PICK("A1abcd-2", 900, OLD("b", 900), OLD("A1abcd-1", 500, KEPT)), 1);
	assert_int_equal(PICK("#1abcd-2", 900, OLD("b", 900), OLD("#1abcd-1", 500, KEPT)), 1);
}

static void then_a_file_that_has_vanished_and_then_the_size(void **)
{
	assert_int_equal(PICK("a-3", 900, OLD("a-1", 900, KEPT), OLD("a-2", 500)), 1);
	assert_int_equal(PICK("3", 900, OLD("1", 800), OLD("2", 950), OLD("4", 999)), 1);
}

static void a_much_smaller_file_comes_last(void **)
{
	assert_int_equal(PICK("a-2", 800, OLD("a-1", 99), OLD("b", 500, KEPT)), 1);
	assert_int_equal(PICK("a-2", 800, OLD("a-1", 100), OLD("b", 500)), 0);
	assert_int_equal(PICK("a-2", SUMS_NO_SIZE, OLD("a-1", 1), OLD("b", 500)), 0);
}

static void only_a_file_that_is_allowed_is_picked(void **)
{
	assert_int_equal(PICK("a-2", 9, OLD("a-1", 9, .access = SUMS_OWNER)), -1);
	assert_int_equal(PICK("a-2", 9, OLD("a-1", 9, .kind = SUMS_LINK)), -1);
}

/* The file `old` is in a crowd of random names. Half of it has about the new file's size, and the
 * other half has any size and this last name, unless that is NULL. */
static void assert_found_in_crowd(
	const char *name, const char *old, uint64_t old_size, const char *last_name)
{
	static char names[CROWD][8];
	static struct sums_entry all[CROWD];
	struct rng rng;

	rng_init(&rng, 1);
	for (unsigned i = 0; i < CROWD; i++) {
		for (size_t at = 0; at < 7; at++)
			names[i][at] = at == 3 ? '/' : (char)('a' + rng_below(&rng, 26));
		uint64_t size = i % 2 ? 1000 + 10 * (i * 13 % CROWD) : 6000 + i % 4;
		if (i % 2 && last_name)
			strcpy(names[i] + 4, last_name);
		all[i] = (struct sums_entry)OLD(names[i], size);
	}
	all[CROWD / 3] = (struct sums_entry)OLD(old, old_size);
	assert_int_equal(pick(name, 6001, all, CROWD), CROWD / 3);
	assert_in_range(judged, 1, 2 * GUESS_NEAR * GUESS_ORDERS);
}

static void each_order_finds_what_the_others_miss(void **)
{
	assert_found_in_crowd("m/my-core-m", "t/my-core-t", 9000, NULL);
	assert_found_in_crowd("m/m.m.j", "t/t.m.j", 9000, NULL);
	assert_found_in_crowd("my/own/m", "my/own/t", 9000, NULL);
	assert_found_in_crowd("m/m", "t/t", 6001, NULL);
	assert_found_in_crowd("m/x", "t/x", 6004, "x");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(common_words_decide_first),
		cmocka_unit_test(only_whole_words_at_an_end_count_and_each_once),
		cmocka_unit_test(a_version_does_not_count),
		cmocka_unit_test(another_number_or_a_hash_decides_only_among_equals),
		cmocka_unit_test(other_words_with_digits_count),
		cmocka_unit_test(then_a_file_that_has_vanished_and_then_the_size),
		cmocka_unit_test(a_much_smaller_file_comes_last),
		cmocka_unit_test(only_a_file_that_is_allowed_is_picked),
		cmocka_unit_test(each_order_finds_what_the_others_miss),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
