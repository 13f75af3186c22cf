/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/rng.h"
#include "daemon/store/statefile.h"
#include "daemon/store/statepages.h"
#include "sys/guard.h"

#include "unit/test_seed.h"
#include "unit/unit.h"

#include "../folder.h"

#define PAGE       ((size_t)4096)
#define META_BYTES 152

struct file {
	struct folder folder;
	struct rng rng;
	uint8_t *bytes;
	size_t len;
	const char *why;
};

static struct statefile *open_in(const struct folder *folder)
{
	struct statefile_found found;
	struct statefile *f = statefile_open(folder->path, "cluster", "", &found);

	assert_non_null(f);
	return f;
}

/* Writes as a server does: snapshots come and go, and the journal moves on. */
static int write_some(struct statefile *f, struct rng *rng, uint32_t keys, uint32_t n)
{
	static uint8_t room[CHECKPOINT_VALUE_MAX];
	static struct checkpoint_batch b;

	for (b.count = 0; b.count < n; b.count++) {
		struct checkpoint_op *op = &b.ops[b.count];
		op->key_len = 5;
		op->key[0] = rng_below(rng, 3) ? CHECKPOINT_SNAPSHOT : CHECKPOINT_JOURNAL;
		store_be32(op->key + 1, rng_below(rng, keys));
		op->value = (struct span){room, rng_below(rng, 3) * rng_below(rng, 1000)};
	}
	return statefile_write(f, &b, 0);
}

static void read_bytes(struct file *file)
{
	FILE *in = fopen(folder_path(&file->folder, "state"), "r");

	assert_non_null(in);
	assert_int_equal(fseek(in, 0, SEEK_END), 0);
	file->len = (size_t)ftell(in);
	rewind(in);
	free(file->bytes);
	file->bytes = malloc(file->len);
	assert_non_null(file->bytes);
	assert_int_equal(fread(file->bytes, 1, file->len, in), file->len);
	fclose(in);
}

static uint8_t *newest_meta(const struct file *file)
{
	return file->bytes + (file->bytes[144] > file->bytes[PAGE + 144] ? 0 : PAGE);
}

static bool is_good(struct file *file)
{
	file->why = statepages_fault(file->bytes, file->len, false);
	return !file->why;
}

static int setup(void **state)
{
	struct file *file = calloc(1, sizeof(*file));

	assert_non_null(file);
	folder_make(&file->folder);
	rng_init(&file->rng, test_seed());
	guard_init(); /* cmocka has installed its own handlers */
	struct statefile *f = open_in(&file->folder);
	for (int i = 0; i < 12; i++)
		assert_int_equal(write_some(f, &file->rng, 300, 100), 0);
	statefile_close(f);
	read_bytes(file);
	*state = file;
	return 0;
}

static int teardown(void **state)
{
	struct file *file = *state;

	folder_remove(&file->folder);
	free(file->bytes);
	free(file);
	return 0;
}

/* The check accepts every file that the server writes, however large it is. */
static void healthy(void **state)
{
	struct file *file = *state;

	for (int round = 0; round < test_size(2, 12); round++) {
		struct folder folder = file->folder;
		struct statefile *f;
		folder_make(&file->folder);
		uint32_t keys = 1 + rng_below(&file->rng, 5000);
		for (int i = 0; i < 12; i++) {
			f = open_in(&file->folder);
			uint32_t n = rng_below(&file->rng, CHECKPOINT_OPS);
			assert_int_equal(write_some(f, &file->rng, keys, n), 0);
			read_bytes(file);
			if (!is_good(file))
				fail_msg("%s", file->why);
			assert_true(statefile_is_whole(f));
			statefile_close(f);
		}
		folder_remove(&file->folder);
		file->folder = folder;
	}
}

/* LMDB counts pages that a transaction takes and gives back, but never writes them. So the file is
 * shorter than its head says. */
static void free_pages_at_the_end(void **state)
{
	struct file *file = *state;
	static uint8_t room[CHECKPOINT_VALUE_MAX];
	static struct checkpoint_batch b;
	size_t last;

	for (b.count = 0; b.count < CHECKPOINT_OPS; b.count++) {
		struct checkpoint_op *op = &b.ops[b.count];
		bool gone = b.count >= CHECKPOINT_OPS / 2;
		op->key_len = 5;
		op->key[0] = CHECKPOINT_JOURNAL + 1;
		store_be32(op->key + 1, (uint32_t)(gone ? CHECKPOINT_OPS - 1 - b.count : b.count));
		op->value = (struct span){room, gone ? 0 : sizeof(room)};
	}
	struct statefile *f = open_in(&file->folder);
	assert_int_equal(statefile_write(f, &b, 0), 0);
	statefile_close(f);
	read_bytes(file);
	memcpy(&last, newest_meta(file) + 136, sizeof(last));
	assert_true(last >= file->len / PAGE);
	assert_true(is_good(file));
	statefile_close(open_in(&file->folder));
	assert_int_not_equal(access(folder_path(&file->folder, "state.aside-1"), F_OK), 0);
}

static void flip(struct file *file, size_t bit)
{
	file->bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
}

/* The number of bits between two offsets that can flip without the check noticing. */
static int unseen(struct file *file, size_t from, size_t to)
{
	int n = 0;

	for (size_t bit = from * 8; bit < to * 8; bit++) {
		flip(file, bit);
		n += is_good(file);
		flip(file, bit);
	}
	return n;
}

/* The check notices each flipped bit in the head of a used page, and none in a free page. */
static void heads_of_pages(void **state)
{
	struct file *file = *state;
	int used = 0;

	for (size_t at = 2 * PAGE; at < file->len; at += PAGE) {
		int n = unseen(file, at, at + 8) + unseen(file, at + 10, at + 16);
		assert_true(n == 0 || n == 14 * 8);
		used += n == 0;
	}
	assert_in_range(used, 10, file->len / PAGE - 3);
}

/* The fields that say which transaction counts, and where its trees begin. */
static void heads_of_metas(void **state)
{
	struct file *file = *state;
	size_t newest = (size_t)(newest_meta(file) - file->bytes);

	/* The roots, the last page, and the transaction's number. One bit of that may go unnoticed:
	 * it makes this transaction look like the one before the older one. */
	assert_int_equal(unseen(file, newest + 80, newest + 88), 0);
	assert_int_equal(unseen(file, newest + 128, newest + 144), 0);
	assert_true(unseen(file, newest + 144, newest + META_BYTES) <= 1);
	/* The magic number and the version. */
	assert_int_equal(unseen(file, 16, 24), 0);
	assert_int_equal(unseen(file, PAGE + 16, PAGE + 24), 0);
}

/* One flipped bit makes the older transaction look like the newer one. Everything is intact, but
 * out of date. */
static void an_older_transaction(void **state)
{
	struct file *file = *state;
	uint8_t *newest = newest_meta(file);
	uint8_t *older = newest == file->bytes ? newest + PAGE : file->bytes;
	struct statefile_found found;

	older[144] = newest[144] + 1;
	assert_true(is_good(file));
	folder_write_bytes(&file->folder, "state", file->bytes, file->len, 0600);
	struct statefile *f = statefile_open(file->folder.path, "cluster", "", &found);
	assert_non_null(f);
	assert_true(found.aside);
	assert_string_equal(found.why, "it is damaged");
	statefile_close(f);
}

static void cut_short(void **state)
{
	struct file *file = *state;
	size_t whole = file->len;

	for (size_t len = 0; len < whole; len += 1 + rng_below(&file->rng, PAGE)) {
		/* A block of exact size, for the sanitizers. */
		uint8_t *bytes = malloc(len + 1);
		assert_non_null(bytes);
		memcpy(bytes, file->bytes, len);
		(void)statepages_fault(bytes, len, false);
		(void)statepages_fault(bytes, len, true);
		free(bytes);
	}
	file->len = 3 * PAGE;
	assert_false(is_good(file));
}

static void see(void *arg, struct span key, struct span value)
{
	uint32_t *sum = arg;

	for (size_t i = 0; i < key.len; i++)
		*sum += key.p[i];
	for (size_t i = 0; i < value.len; i++)
		*sum += value.p[i];
}

/* Does what a start does. A damaged file is read as far as possible, and a new one is written. */
static void start_and_write(const struct folder *folder, struct rng *rng)
{
	static const struct span all;
	struct statefile *f = open_in(folder);
	struct statefile_found found;
	uint32_t sum = 0;

	if (statefile_each(f, all, all, see, &sum) != 0 || !statefile_is_whole(f)) {
		statefile_condemn(f, "it is damaged");
		assert_int_equal(statefile_renew(f), 0);
	}
	for (int i = 0; i < 4; i++)
		assert_int_equal(write_some(f, rng, 300, 300), 0);
	assert_int_equal(statefile_settle(f, &found), 0);
	statefile_close(f);
}

/* Tries the file in a child process, which must not crash. */
static void try_file(const struct file *file, size_t bit)
{
	struct folder folder;
	int status;

	folder_make(&folder);
	folder_write_bytes(&folder, "state", file->bytes, file->len, 0600);
	pid_t pid = fork();
	assert_true(pid >= 0);
	if (pid == 0) {
		struct rng rng = file->rng;
		alarm(HANG_S);
		guard_init(); /* cmocka installs its own handlers for each test */
		start_and_write(&folder, &rng);
		_exit(0);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	if (status != 0)
		fail_msg("page %zu, offset %zu, bit %zu: status %d", bit / 8 / PAGE, bit / 8 % PAGE,
			bit % 8, status);
	folder_remove(&folder);
}

/* Any flipped bit is either noticed, or does no harm. */
static void any_bit(void **state)
{
	struct file *file = *state;
	int rounds = test_size(600, 4000), seen = 0, tried = 0;

	for (int round = 0; round < rounds; round++) {
		size_t at = rng_below(&file->rng, (uint32_t)file->len), page = at - at % PAGE;
		/* Half of the bits are in the heads and offsets of the nodes. */
		if (rng_below(&file->rng, 2))
			at = page + rng_below(&file->rng, page < 2 * PAGE ? META_BYTES : 64);
		size_t bit = at * 8 + rng_below(&file->rng, 8);
		flip(file, bit);
		bool good = is_good(file);
		seen += !good;
		if (rng_below(&file->rng, good ? 40 : 80) == 0) {
			try_file(file, bit);
			tried++;
		}
		flip(file, bit);
	}
	print_message("%d of %d seen, %d tried\n", seen, rounds, tried);
	assert_true(is_good(file));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(healthy),
		TEST(free_pages_at_the_end),
		TEST(heads_of_pages),
		TEST(heads_of_metas),
		TEST(an_older_transaction),
		TEST(cut_short),
		TEST(any_bit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
