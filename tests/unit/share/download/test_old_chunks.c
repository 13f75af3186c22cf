/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/old_chunks.h"

#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "share/coding/chunk.h"

#include "unit/unit.h"
#include "../coding/bytes.h"

#define SIZE (2 * sizeof(chunks.buffer))
#define ALL  ((struct choice_range){0, UINT64_MAX})

static struct old_chunks chunks;
static uint8_t content[SIZE];
static int file_fd, opened_fd;

static void assert_closed(void)
{
	assert_int_equal(fcntl(opened_fd, F_GETFD), -1);
}

/* Fails if two files would be open at once. */
static int open_old(void *, const void *file)
{
	assert_closed();
	opened_fd = file ? dup(file_fd) : -1;
	return opened_fd;
}

static const struct old_file present = {open_old, .file = ""}, missing = {open_old, .file = NULL};

static int set_up(void **)
{
	memset(&chunks, 0, sizeof(chunks));
	chunks.seed = 7;
	opened_fd = -1;
	fill_noise(content, SIZE, 1);
	file_fd = memfd_create("old", 0);
	return write(file_fd, content, SIZE) == SIZE ? 0 : -1;
}

static int tear_down(void **)
{
	old_chunks_fini(&chunks);
	assert_closed();
	return close(file_fd);
}

static void scan_file(const struct old_file *old, struct choice_range range)
{
	old_chunks_add(&chunks, old, range);
	while (old_chunks_scan(&chunks))
		continue;
}

static size_t read_chunks(uint32_t first, uint32_t count)
{
	const uint8_t *data;

	return old_chunks_read(&chunks, &first, &count, &data);
}

/* The chunks from the index `first` on are those that a sender cuts from these bytes. */
static void assert_names(uint32_t first, size_t at, size_t end)
{
	for (size_t n; (n = chunk_cut(content + at, end - at, true)) > 0; at += n)
		assert_int_equal(
			chunks.chunks[first++].name, chunk_name(content + at, n, chunks.seed));
	assert_int_equal(chunks.count, first);
}

static void a_range_is_cut_as_if_it_were_read_at_once(void **)
{
	static const struct choice_range ranges[] = {{0, SIZE}, {5, 5}, {5, 6}, {5, 5 + SIZE / 2}};

	scan_file(&present, ALL);
	assert_names(0, 0, SIZE);
	for (size_t i = 0; i < countof(ranges); i++) {
		uint32_t first = chunks.count;
		scan_file(&present, ranges[i]);
		assert_names(first, ranges[i].first, ranges[i].end);
	}
}

static void a_missing_file_is_like_an_empty_one(void **)
{
	assert_int_equal(old_file_size(&present), SIZE);
	assert_int_equal(old_file_size(&missing), 0);
	old_chunks_add(&chunks, &missing, ALL);
	scan_file(&present, ALL);
	assert_names(0, 0, SIZE);
}

static void a_run_is_read_across_buffers_and_files(void **)
{
	const uint8_t *data;
	size_t at = SIZE - 100;

	scan_file(&present, (struct choice_range){at, SIZE});
	scan_file(&present, ALL);
	for (uint32_t first = 0, count = chunks.count; count > 0;) {
		size_t len = old_chunks_read(&chunks, &first, &count, &data);
		assert_in_range(len, 1, sizeof(chunks.buffer));
		assert_memory_equal(data, content + at % SIZE, len);
		at += len;
	}
	assert_int_equal(at, 2 * SIZE);
}

static void a_changed_chunk_is_not_read(void **)
{
	scan_file(&present, ALL);
	assert_int_equal(pwrite(file_fd, "new", 3, (off_t)chunks.chunks[2].at), 3);
	assert_int_equal(read_chunks(0, 2), chunks.chunks[2].at);
	assert_int_equal(read_chunks(0, 3), 0);
}

static void a_truncated_chunk_is_not_read(void **)
{
	scan_file(&present, (struct choice_range){0, 100});
	assert_int_equal(ftruncate(file_fd, 99), 0);
	assert_int_equal(read_chunks(0, 1), 0);
}

static void chunks_beyond_the_limit_are_left_out(void **)
{
	chunks.count = CODING_NAMES_MAX - 3;
	scan_file(&present, ALL);
	assert_int_equal(chunks.count, CODING_NAMES_MAX);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			a_range_is_cut_as_if_it_were_read_at_once, set_up, tear_down),
		cmocka_unit_test_setup_teardown(
			a_missing_file_is_like_an_empty_one, set_up, tear_down),
		cmocka_unit_test_setup_teardown(
			a_run_is_read_across_buffers_and_files, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_changed_chunk_is_not_read, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_truncated_chunk_is_not_read, set_up, tear_down),
		cmocka_unit_test_setup_teardown(
			chunks_beyond_the_limit_are_left_out, set_up, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
