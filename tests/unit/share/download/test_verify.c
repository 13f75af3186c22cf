/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <fcntl.h>
#include <sodium.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "unit/test_seed.h"
#include "base/rng.h"
#include "share/download/verify.h"

#define SIZE      1000
#define PROVIDERS 6
#define RUNS      ((size_t)test_size(600, 3000))
#define STEPS_MAX 400

static uint8_t file[SIZE], digest[32];
static struct partial partial;

/* A file for the parts, with the first bytes of one that an earlier run left. */
static void start(struct verify *a, const uint8_t *left, size_t len)
{
	int fd = memfd_create("verify", MFD_CLOEXEC);

	assert_true(fd >= 0);
	assert_int_equal(write(fd, left, len), len);
	partial_init(&partial, fd, len);
	assert_true(verify_init(a, &partial, &(struct verify_owner){}, digest));
	assert_int_equal(a->size, len);
}

static void stop(struct verify *a)
{
	verify_fini(a);
	close(partial.fd);
	partial_fini(&partial);
}

static struct addr provider(size_t i)
{
	return (struct addr){.ip.b = {[10] = 0xff, [11] = 0xff, [12] = 10, [15] = (uint8_t)(1 + i)},
		.port = 8480};
}

/* Adds the bytes up to end, wrong ones if wrong is not 0. */
static void give(struct verify *a, size_t i, size_t end, uint8_t wrong)
{
	const struct addr from = provider(i);

	verify_begin(a, &from);
	while (a->size < end) {
		uint8_t byte = file[a->size] ^ wrong;
		assert_int_equal(verify_add(a, &byte, 1), 0);
	}
}

static bool trusts(const struct verify *a, size_t i)
{
	const struct addr one = provider(i);

	return verify_trusts(a, &one);
}

static void assert_file(struct verify *a)
{
	uint8_t found[SIZE + 1];

	assert_true(verify_is_right(a));
	assert_int_equal(pread(partial.fd, found, sizeof(found), 0), SIZE);
	assert_memory_equal(found, file, SIZE);
}

static void the_last_part_is_taken_back_first(void **)
{
	struct verify a;

	start(&a, file, 0);
	give(&a, 0, 600, 0);
	give(&a, 1, SIZE, 1);
	assert_false(verify_is_right(&a));
	assert_int_equal(verify_blame(&a), 0);
	assert_int_equal(a.size, 600);
	assert_true(trusts(&a, 0) && !trusts(&a, 1) && trusts(&a, 2));
	give(&a, 2, SIZE, 0);
	assert_file(&a);
	stop(&a);
}

static void two_that_agree_are_right(void **)
{
	struct verify a;

	start(&a, file, 0);
	give(&a, 0, 600, 1);
	give(&a, 1, SIZE, 0);
	assert_int_equal(verify_blame(&a), 0);
	give(&a, 2, SIZE, 0);
	assert_int_equal(verify_blame(&a), 0);
	assert_int_equal(a.size, 0);
	assert_true(!trusts(&a, 0) && trusts(&a, 1) && trusts(&a, 2));
	give(&a, 1, SIZE, 0);
	assert_file(&a);
	stop(&a);
}

static void what_was_left_goes_when_nobody_else_is_there(void **)
{
	const uint8_t left[300] = {};
	struct verify a;

	start(&a, left, sizeof(left));
	give(&a, 0, SIZE, 0);
	assert_int_equal(verify_blame(&a), 0);
	assert_false(trusts(&a, 0));
	assert_true(verify_step_back(&a));
	assert_int_equal(a.size, 0);
	assert_true(trusts(&a, 0));
	give(&a, 0, SIZE, 0);
	assert_file(&a);
	stop(&a);
}

static void a_liar_is_never_trusted_again(void **)
{
	struct verify a;

	start(&a, file, 0);
	give(&a, 0, SIZE, 1);
	assert_int_equal(verify_blame(&a), 0);
	assert_false(trusts(&a, 0));
	assert_false(verify_step_back(&a));
	assert_false(trusts(&a, 0));
	stop(&a);
}

/* One round of a download: each provider that is trusted gives a part. Returns whether the file is
 * right. */
static bool ask_all(struct verify *a, struct rng *r, const uint8_t *wrong, size_t *asked)
{
	*asked = 0;
	for (size_t i = 0; i < PROVIDERS; i++) {
		size_t rest = SIZE - a->size;
		if (!trusts(a, i))
			continue;
		++*asked;
		/* Half of the answers break off. */
		give(a, i, rng_below(r, 2) ? SIZE : a->size + rng_below(r, (uint32_t)rest),
			wrong[i]);
		if (a->size < SIZE)
			continue;
		if (verify_is_right(a))
			return true;
		assert_int_equal(verify_blame(a), 0);
	}
	return false;
}

/* At least two of the providers are good, and the others have wrong bytes, each its own. */
static void the_right_file_comes_in_the_end(void **)
{
	struct rng r;
	size_t failed = 0;

	rng_init(&r, test_seed());
	for (size_t run = 0; run < RUNS; run++) {
		uint8_t wrong[PROVIDERS] = {};
		struct verify a;
		bool right = false;

		for (size_t i = 2; i < PROVIDERS; i++)
			wrong[i] = rng_below(&r, 2) ? (uint8_t)i : 0;
		for (size_t i = PROVIDERS - 1; i > 0; i--) {
			size_t j = rng_below(&r, (uint32_t)i + 1);
			uint8_t one = wrong[i];
			wrong[i] = wrong[j];
			wrong[j] = one;
		}
		start(&a, file, 0);
		for (size_t step = 0; step < STEPS_MAX && !right; step++) {
			size_t asked;
			right = ask_all(&a, &r, wrong, &asked);
			if (asked == 0 && !verify_step_back(&a))
				break;
		}
		if (right)
			assert_file(&a);
		failed += !right;
		stop(&a);
	}
	print_message("%zu of %zu runs ended without the file\n", failed, RUNS);
	assert_true(failed * 100 <= RUNS);
}

static int make_file(void **)
{
	for (size_t i = 0; i < SIZE; i++)
		file[i] = (uint8_t)(i * 7 + i / 256);
	crypto_hash_sha256(digest, file, SIZE);
	return 0;
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_last_part_is_taken_back_first),
		cmocka_unit_test(two_that_agree_are_right),
		cmocka_unit_test(what_was_left_goes_when_nobody_else_is_there),
		cmocka_unit_test(a_liar_is_never_trusted_again),
		cmocka_unit_test(the_right_file_comes_in_the_end),
	};

	return cmocka_run_group_tests(tests, make_file, NULL);
}
