/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <errno.h>
#include <fcntl.h>

#include "unit/scratch.h"
#include "session/files.h"

/* The SHA-256 of "abc" (FIPS 180-2). */
#define ABC "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"

static int make_tree(void **state)
{
	if (scratch_make(state) != 0)
		return -1;
	mkdir(scratch_path("d"), 0700);
	mkdir(scratch_path("d/sub"), 0700);
	scratch_write("d/b", "abc", 0600);
	scratch_write("d/a", "", 0600);
	scratch_write("d/sub/c", "abc", 0600);
	scratch_write("outside", "abc", 0600);
	if (symlink(scratch_path("outside"), scratch_path("d/link")) != 0 ||
		symlink("..", scratch_path("d/loop")) != 0)
		return -1;
	return mkfifo(scratch_path("d/fifo"), 0600);
}

static void assert_abc(const struct file *item, const char *name)
{
	char text[2 * DHT_HASH_MAX + 1];

	assert_int_equal(item->error, 0);
	assert_string_equal(item->path, scratch_path(name));
	dht_hash_format(&item->hash, text);
	assert_string_equal(text, ABC);
}

static void regular_files_are_walked_in_order(void **)
{
	struct files files = {};
	struct fault f = {};

	assert_int_equal(files_walk(&files, scratch_path("d"), &f), 0);
	files_hash(&files, NULL, NULL);
	assert_int_equal(files.count, 3);
	assert_string_equal(files.items[0].path, scratch_path("d/a"));
	assert_abc(&files.items[1], "d/b");
	assert_abc(&files.items[2], "d/sub/c");
	files_free(&files);
}

static void a_named_file_may_be_a_link(void **)
{
	struct files files = {};
	struct fault f = {};

	assert_int_equal(files_add(&files, scratch_path("d/link"), &f), 0);
	files_hash(&files, NULL, NULL);
	assert_abc(&files.items[0], "d/link");
	files_free(&files);
}

static void what_cannot_be_read_keeps_its_error(void **)
{
	struct files files = {};
	struct fault f = {};

	assert_int_equal(files_add(&files, scratch_path("missing"), &f), 0);
	assert_int_equal(files_add(&files, scratch_path("d"), &f), 0);
	assert_int_equal(files_walk(&files, scratch_path("nowhere"), &f), 0);
	assert_int_equal(files_add(&files, scratch_path("d/b"), &f), 0);
	assert_int_equal(files_walk(&files, scratch_path("d/b"), &f), 0);
	assert_int_equal(files_walk(&files, scratch_path("d/fifo"), &f), 0);
	files_hash(&files, NULL, NULL);
	assert_int_equal(files.items[0].error, ENOENT);
	assert_int_equal(files.items[1].error, EISDIR);
	assert_int_equal(files.items[2].error, ENOENT);
	assert_abc(&files.items[3], "d/b");
	assert_int_equal(files.items[4].error, ENOTDIR);
	assert_int_equal(files.items[5].error, ENOTDIR);
	assert_int_equal(files.count, 6);
	files_free(&files);
}

/* A regular file has become a pipe or a link since the walk found it. */
static void a_walk_does_not_hang_or_stray(void **)
{
	struct files files = {};
	struct fault f = {};

	assert_int_equal(files_add(&files, scratch_path("d/link"), &f), 0);
	assert_int_equal(files_add(&files, scratch_path("d/fifo"), &f), 0);
	files.items[0].walked = files.items[1].walked = true;
	files_hash(&files, NULL, NULL);
	assert_int_equal(files.items[0].error, ELOOP);
	assert_int_equal(files.items[1].error, ENOENT);
	files_free(&files);
}

static void note_progress(void *arg, uint64_t done, uint64_t total)
{
	uint64_t *last = arg;

	assert_true(done <= total && total == 3000);
	*last = done;
}

static void standard_input_is_read_to_its_end_before_it_is_read_again(void **)
{
	struct files files = {};
	struct fault f = {};

	assert_int_equal(truncate(scratch_write("input", "", 0600), 1 << 20), 0);
	int before = dup(STDIN_FILENO), fd = open(scratch_path("input"), O_RDONLY | O_CLOEXEC);
	assert_int_equal(dup2(fd, STDIN_FILENO), STDIN_FILENO);
	assert_int_equal(files_add(&files, "-", &f) | files_add(&files, "-", &f), 0);
	assert_int_equal(files_add(&files, scratch_path("input"), &f), 0);
	assert_int_equal(files_threads(&files, 4), 1);
	files_hash(&files, NULL, NULL);
	assert_int_equal(dup2(before, STDIN_FILENO), STDIN_FILENO);
	close(before);
	close(fd);
	assert_int_equal(files.items[0].size, 1 << 20);
	assert_int_equal(files.items[1].size, 0);
	files_free(&files);
}

static void many_files_are_all_hashed(void **)
{
	const char *path = scratch_path("d/b");
	struct files files = {};
	struct fault f = {};
	uint64_t last = 0;

	for (int i = 0; i < 1000; i++)
		assert_int_equal(files_add(&files, path, &f), 0);
	files_hash(&files, note_progress, &last);
	assert_int_equal(last, 3000);
	for (int i = 0; i < 1000; i++)
		assert_abc(&files.items[i], "d/b");
	files_free(&files);
}

static unsigned threads_for(size_t count, off_t size, unsigned cpus)
{
	struct files files = {};
	struct fault f = {};

	assert_int_equal(truncate(scratch_write("sized", "", 0600), size), 0);
	while (files.count < count)
		assert_int_equal(files_add(&files, scratch_path("sized"), &f), 0);
	unsigned threads = files_threads(&files, cpus);
	files_free(&files);
	return threads;
}

static void threads_go_by_bytes(void **)
{
	assert_int_equal(threads_for(0, 0, 8), 1);
	assert_int_equal(threads_for(1, 1 << 30, 8), 1);
	assert_int_equal(threads_for(3, 1 << 30, 8), 3);
	assert_int_equal(threads_for(3, 1 << 30, 2), 2);
	assert_int_equal(threads_for(3, 1 << 30, 1), 1);
	assert_int_equal(threads_for(20, 100, 8), 1);
	assert_int_equal(threads_for(1000, 0, 8), 8);
}

static void each_pipe_gets_a_thread_unless_it_is_named_twice(void **)
{
	struct files files = {};
	struct fault f = {};

	for (char name[] = "pipe1"; files.count < 3; name[4]++) {
		assert_int_equal(mkfifo(scratch_path(name), 0600), 0);
		assert_int_equal(files_add(&files, scratch_path(name), &f), 0);
	}
	assert_int_equal(files_threads(&files, 8), 3);
	assert_int_equal(files_add(&files, scratch_path("./pipe2"), &f), 0);
	assert_int_equal(files_threads(&files, 8), 1);
	files_free(&files);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(regular_files_are_walked_in_order),
		cmocka_unit_test(a_named_file_may_be_a_link),
		cmocka_unit_test(what_cannot_be_read_keeps_its_error),
		cmocka_unit_test(a_walk_does_not_hang_or_stray),
		cmocka_unit_test(standard_input_is_read_to_its_end_before_it_is_read_again),
		cmocka_unit_test(many_files_are_all_hashed),
		cmocka_unit_test(threads_go_by_bytes),
		cmocka_unit_test(each_pipe_gets_a_thread_unless_it_is_named_twice),
	};

	return cmocka_run_group_tests(tests, make_tree, scratch_remove);
}
