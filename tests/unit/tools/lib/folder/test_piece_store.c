/* SPDX-License-Identifier: BSD-2-Clause */
#include "folder/piece_store.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "unit/unit.h"

static const uint8_t one[32] = {1}, two[32] = {2};
static struct piece_table table = {
	.size = PIECES_FILE_MIN, .piece = PIECE_MIN, .values = {{7}, {8}}};
static char store[32];

static const char *path_of(const uint8_t *sha256)
{
	static char path[128];

	snprintf(path, sizeof(path), "%s/%02x%062d", store, sha256[0], 0);
	return path;
}

static bool loads(const uint8_t *sha256)
{
	static uint8_t expected[PIECE_TABLE_MAX];
	size_t len;
	uint8_t *bytes = piece_store_load(store, sha256, &len);

	if (!bytes)
		return false;
	assert_int_equal(len, piece_table_encode(&table, expected));
	assert_memory_equal(bytes, expected, len);
	free(bytes);
	return true;
}

static void a_corrupt_or_misnamed_table_is_none(void **)
{
	char first[128];

	assert_false(piece_store_has(store, one) || loads(one) || piece_store_has(NULL, one));
	piece_store_save(store, one, &table);
	assert_true(piece_store_has(store, one) && loads(one));
	strcpy(first, path_of(one));
	assert_int_equal(link(first, path_of(two)), 0);
	assert_false(loads(two));
	int fd = open(first, O_WRONLY);
	assert_int_equal(pwrite(fd, "x", 1, 20), 1);
	close(fd);
	assert_false(loads(one));
}

static bool needs_one(void *arg, const uint8_t sha256[32])
{
	return arg && sha256[0] == 1;
}

static void make_old(const uint8_t *sha256, time_t days)
{
	const struct timespec then = {.tv_sec = time(NULL) - days * 86400};

	assert_int_equal(
		utimensat(AT_FDCWD, path_of(sha256), (struct timespec[]){then, then}, 0), 0);
}

static void only_tables_that_nobody_needs_expire(void **state)
{
	piece_store_save(store, one, &table);
	piece_store_save(store, two, &table);
	make_old(one, 31);
	make_old(two, 29);
	piece_store_tidy(store, needs_one, state);
	assert_true(loads(one) && loads(two));
	make_old(two, 31);
	piece_store_tidy(store, needs_one, NULL);
	assert_true(loads(one) && !loads(two));
}

static int set_up(void **)
{
	strcpy(store, "/tmp/dht-pieces-XXXXXX");
	return mkdtemp(store) ? rmdir(store) : -1;
}

static int tear_down(void **)
{
	unlink(path_of(one));
	unlink(path_of(two));
	return rmdir(store);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			a_corrupt_or_misnamed_table_is_none, set_up, tear_down),
		cmocka_unit_test_setup_teardown(
			only_tables_that_nobody_needs_expire, set_up, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
