/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>

#include "base/exitcode.h"
#include "tools/dhtctl/spool.h"

#define MANY 5000

static struct spool spool;

static void what_is_put_in_comes_out(void **)
{
	struct fault f = {};
	struct record r = {.port = 80}, got;
	struct saved_reader page;
	struct span hash;
	uint32_t count = 0;
	size_t pages = 0;
	int len;

	assert_int_equal(spool_open(&spool, &f), 0);
	for (uint32_t i = 0; i < MANY; i++) {
		uint8_t bytes[20] = {};
		store_be32(bytes, i);
		r.version = i;
		assert_int_equal(spool_add(&spool, (struct span){bytes, sizeof(bytes)}, &r, &f), 0);
	}
	assert_int_equal(spool_rewind(&spool, &f), 0);
	for (; (len = spool_next(&spool, &f)) > 0; pages++) {
		assert_int_equal(saved_open(&page, (struct span){spool.page, (size_t)len}), 0);
		assert_int_equal(page.kind, SAVED_EXPORT);
		for (; saved_next(&page, &hash, &got); count++)
			assert_true(got.version == count && load_be32(hash.p) == count);
	}
	assert_int_equal(len, 0);
	assert_int_equal(count, MANY);
	assert_int_equal(spool.records, MANY);
	assert_true(pages > 3);
	spool_close(&spool);
}

/* The error must come at once, because the input may have no end. */
static void it_says_when_there_is_no_room_any_more(void **)
{
	struct rlimit was, limit;
	struct fault f = {};
	struct record r = {.port = 80};

	signal(SIGXFSZ, SIG_IGN);
	assert_int_equal(getrlimit(RLIMIT_FSIZE, &was), 0);
	limit = (struct rlimit){.rlim_cur = 100000, .rlim_max = was.rlim_max};
	assert_int_equal(spool_open(&spool, &f), 0);
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
	while (spool.records < 100 * MANY &&
		spool_add(&spool, (struct span){(const uint8_t *)"hash", 4}, &r, &f) == 0)
		errno = 0;
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &was), 0);
	assert_in_range(spool.records, 1, 2 * MANY);
	assert_int_equal(f.status, EXIT_FAILED);
	assert_non_null(strstr(f.message, ": File too large"));
	spool_close(&spool);
}

static void of_nothing_there_is_no_page(void **)
{
	struct fault f = {};

	assert_int_equal(spool_open(&spool, &f), 0);
	assert_int_equal(spool_rewind(&spool, &f), 0);
	assert_int_equal(spool_next(&spool, &f), 0);
	spool_close(&spool);
}

static void it_says_where_there_is_no_room(void **)
{
	struct fault f = {};

	setenv("TMPDIR", "/nowhere", 1);
	assert_int_equal(spool_open(&spool, &f), EXIT_FAILED);
	assert_string_equal(
		f.message, "cannot use a temporary file in /nowhere: No such file or directory");
	unsetenv("TMPDIR");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_put_in_comes_out),
		cmocka_unit_test(it_says_when_there_is_no_room_any_more),
		cmocka_unit_test(of_nothing_there_is_no_page),
		cmocka_unit_test(it_says_where_there_is_no_room),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
