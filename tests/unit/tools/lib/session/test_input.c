/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include "base/exitcode.h"
#include "unit/scratch.h"
#include "session/input.h"

#define ABC "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"

static void assert_hash(const struct input *in, size_t i, const char *expected)
{
	char text[2 * DHT_HASH_MAX + 1];

	assert_true(i < in->count);
	dht_hash_format(&in->hashes[i], text);
	assert_string_equal(text, expected);
}

static FILE *file_with(const char *text)
{
	FILE *file = tmpfile();

	fputs(text, file);
	rewind(file);
	return file;
}

/* Collects hashes from these lines only. */
static int collect_lines(const char *lines, struct input *in, struct fault *f)
{
	const struct input_args args = {.from_stdin = true};
	FILE *file = file_with(lines);
	int status;

	*f = (struct fault){};
	status = input_collect(in, &args, 0, NULL, fileno(file), f);
	fclose(file);
	return status;
}

static void all_sources_come_together(void **)
{
	static char lines[] = "03  name of a file\n";
	char *operands[] = {(char *)"01", (char *)"sha256:" ABC};
	struct input_args args = {.from_stdin = true};
	FILE *file = file_with(lines);
	struct fault f = {};
	struct input in;

	args.files.items[args.files.count++] = scratch_write("abc", "abc", 0600);
	mkdir(scratch_path("dir"), 0700);
	scratch_write("dir/one", "abc", 0600);
	args.dirs.items[args.dirs.count++] = scratch_path("dir");
	assert_int_equal(input_collect(&in, &args, 2, operands, fileno(file), &f), 0);
	assert_int_equal(in.count, 5);
	assert_hash(&in, 0, "01");
	assert_hash(&in, 1, ABC);
	assert_hash(&in, 2, ABC);
	assert_hash(&in, 3, ABC);
	assert_hash(&in, 4, "03");
	assert_int_equal(input_status(&in, EXIT_DONE), EXIT_DONE);
	input_free(&in);
	fclose(file);
}

static void no_source_is_a_usage_fault(void **)
{
	const struct input_args args = {};
	struct fault f = {};
	struct input in;

	assert_int_equal(input_collect(&in, &args, 0, NULL, STDIN_FILENO, &f), EXIT_USAGE);
	input_free(&in);
}

static void what_is_no_hash_is_named(void **)
{
	const struct input_args args = {};
	char *operands[] = {(char *)"00", (char *)"xyz"};
	struct fault f = {};
	struct input in;

	assert_int_equal(input_collect(&in, &args, 2, operands, STDIN_FILENO, &f), EXIT_USAGE);
	assert_string_equal(f.message, "'xyz' is not a hash");
	assert_null(strstr(f.hint, "file"));
	input_free(&in);
	operands[1] = (char *)"/dev/null";
	f = (struct fault){};
	assert_int_equal(input_collect(&in, &args, 2, operands, STDIN_FILENO, &f), EXIT_USAGE);
	assert_string_equal(f.hint, "it is a file: --file takes its hash");
	input_free(&in);
	f = (struct fault){};
	assert_int_equal(collect_lines("00\n\nxyz\n", &in, &f), EXIT_USAGE);
	assert_string_equal(f.message, "standard input, line 3: 'xyz' is not a hash");
	input_free(&in);
}

static void lines_are_read(void **)
{
	struct fault f;
	struct input in;

	assert_int_equal(
		collect_lines("# made by hand\n\n 01\t\r\n\\02  a\\nname\n03", &in, &f), 0);
	assert_int_equal(in.count, 3);
	assert_hash(&in, 0, "01");
	assert_hash(&in, 1, "02");
	assert_hash(&in, 2, "03");
	input_free(&in);
	assert_int_equal(collect_lines("\n", &in, &f), 0);
	assert_int_equal(in.count, 0);
	input_free(&in);
}

static void a_long_line_is_not_cut(void **)
{
	char lines[LINES_LEN_MAX + 16];
	struct fault f;
	struct input in;

	snprintf(lines, sizeof(lines), "00%*s11\n", LINES_LEN_MAX, "");
	assert_int_equal(collect_lines(lines, &in, &f), EXIT_USAGE);
	assert_string_equal(f.message, "standard input, line 1 is too long");
	input_free(&in);
}

static void batches_grow_on_request_up_to_a_limit(void **)
{
	static const size_t sizes[] = {INPUT_BATCH, INPUT_BATCH, INPUT_BATCH_MAX, 1};
	const struct input_args args = {.from_stdin = true};
	FILE *file = tmpfile();
	struct fault f = {};
	struct input in;

	for (size_t i = 0; i < 2 * INPUT_BATCH + INPUT_BATCH_MAX + 1; i++)
		fputs("aa\n", file);
	rewind(file);
	assert_int_equal(input_open(&in, &args, 0, NULL, fileno(file), &f), 0);
	for (size_t i = 0; i < countof(sizes); i++) {
		assert_int_equal(in.count, sizes[i]);
		if (i > 0)
			input_widen(&in);
		input_next(&in, &f);
	}
	assert_false(input_wait(&in, &f));
	assert_int_equal(in.batch, INPUT_BATCH_MAX);
	input_free(&in);
	fclose(file);
}

static void many_lines_are_read(void **)
{
	char *lines = NULL;
	size_t size;
	FILE *file = open_memstream(&lines, &size);
	struct fault f;
	struct input in;

	for (unsigned i = 0; i < 10000; i++)
		fprintf(file, "%08x\n", i);
	fclose(file);
	assert_int_equal(collect_lines(lines, &in, &f), 0);
	assert_int_equal(in.count, 10000);
	assert_hash(&in, 9999, "0000270f");
	input_free(&in);
	free(lines);
}

static void unreadable_files_make_it_partial(void **)
{
	struct input_args args = {};
	struct fault f = {};
	struct input in;

	args.files.items[args.files.count++] = scratch_path("missing");
	assert_int_equal(input_collect(&in, &args, 0, NULL, STDIN_FILENO, &f), EXIT_FAILED);
	assert_non_null(strstr(f.message, "/missing cannot be read: "));
	input_free(&in);
	f = (struct fault){};
	args.files.items[args.files.count++] = scratch_path("missing");
	assert_int_equal(input_collect(&in, &args, 0, NULL, STDIN_FILENO, &f), EXIT_FAILED);
	assert_string_equal(f.message, "no file could be read");
	input_free(&in);
	f = (struct fault){};
	args.files.items[args.files.count++] = scratch_write("abc", "abc", 0600);
	assert_int_equal(input_collect(&in, &args, 0, NULL, STDIN_FILENO, &f), 0);
	assert_int_equal(in.count, 1);
	assert_int_equal(in.unreadable, 2);
	assert_int_equal(input_status(&in, EXIT_DONE), EXIT_PARTIAL);
	assert_int_equal(input_status(&in, EXIT_NOT_FOUND), EXIT_NOT_FOUND);
	input_free(&in);
}

static void unreadable_files_do_not_stop_other_hashes(void **)
{
	char *operands[] = {(char *)"01"};
	static char lines[] = "02\n";

	for (int from_stdin = 0; from_stdin < 2; from_stdin++) {
		struct input_args args = {.from_stdin = from_stdin};
		FILE *file = file_with(lines);
		struct fault f = {};
		struct input in;

		args.files.items[args.files.count++] = scratch_path("missing");
		assert_int_equal(
			input_collect(&in, &args, !from_stdin, operands, fileno(file), &f), 0);
		assert_int_equal(in.count, 1);
		assert_hash(&in, 0, from_stdin ? "02" : "01");
		assert_int_equal(input_status(&in, EXIT_DONE), EXIT_PARTIAL);
		input_free(&in);
		fclose(file);
	}
}

static void an_empty_source_is_named(void **)
{
	const struct input_args lines = {.from_stdin = true},
				folder = {.dirs = {.items = {"d"}, .count = 1}},
				folders = {.dirs = {.items = {"d", "e"}, .count = 2}};
	const struct input none = {}, some = {.count = 1};
	struct fault f = {};

	assert_int_equal(input_some(&some, &lines, &f), 0);
	assert_int_equal(input_some(&none, &lines, &f), EXIT_NOT_FOUND);
	assert_string_equal(f.message, "there is no hash on standard input");
	f = (struct fault){};
	assert_int_equal(input_some(&none, &folder, &f), EXIT_NOT_FOUND);
	assert_string_equal(f.message, "there is no file in d");
	f = (struct fault){};
	assert_int_equal(input_some(&none, &folders, &f), EXIT_NOT_FOUND);
	assert_string_equal(f.message, "there is no file in any of the 2 folders");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(all_sources_come_together),
		cmocka_unit_test(no_source_is_a_usage_fault),
		cmocka_unit_test(what_is_no_hash_is_named),
		cmocka_unit_test(lines_are_read),
		cmocka_unit_test(a_long_line_is_not_cut),
		cmocka_unit_test(batches_grow_on_request_up_to_a_limit),
		cmocka_unit_test(many_lines_are_read),
		cmocka_unit_test(unreadable_files_make_it_partial),
		cmocka_unit_test(unreadable_files_do_not_stop_other_hashes),
		cmocka_unit_test(an_empty_source_is_named),
	};

	return cmocka_run_group_tests(tests, scratch_make, scratch_remove);
}
