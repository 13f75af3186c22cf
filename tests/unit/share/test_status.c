/* SPDX-License-Identifier: BSD-2-Clause */
#include <stdlib.h>
#include <string.h>

#include "share/status.h"

#include "unit/unit.h"

static const struct folders_status hashing = {
	.files = 3, .hashed = 1, .bytes = 3 << 20, .hashed_bytes = 1 << 20, .hashes = 1};
static const struct folders_status announcing = {.files = 3,
	.hashed = 2,
	.unreadable = 1,
	.bytes = 3 << 20,
	.hashed_bytes = 2 << 20,
	.hashes = 2,
	.announced = 1};
static const struct folders_status complete = {.files = 3,
	.hashed = 2,
	.unreadable = 1,
	.bytes = 3 << 20,
	.hashed_bytes = 2 << 20,
	.hashes = 2,
	.announced = 2,
	.complete = true};

static void a_line_for_each_state(void **)
{
	const struct folders_status one = {
		.files = 1, .hashed = 1, .bytes = 5, .hashed_bytes = 5, .complete = true};
	char text[STATUS_TEXT_MAX];

	status_format(&(struct folders_status){}, text);
	assert_string_equal(text, "looking for files");
	status_format(&hashing, text);
	assert_string_equal(text, "hashed 1 of 3 files, 1.0 MiB of 3.0 MiB");
	status_format(&announcing, text);
	assert_string_equal(text, "announced 1 of 2 files");
	status_format(&complete, text);
	assert_string_equal(text, "sharing 2 files, 2.0 MiB");
	status_format(&one, text);
	assert_string_equal(text, "sharing 1 file, 5 B");
}

static void the_line_says_what_is_left_out(void **)
{
	struct folders_status f = complete;
	char text[STATUS_TEXT_MAX];

	f.left_out[FOLDERS_LINK] = 1;
	status_format(&f, text);
	assert_string_equal(text, "sharing 2 files, 2.0 MiB; left out: 1 symbolic link");
	for (size_t i = 1; i < FOLDERS_REASONS; i++)
		f.left_out[i] = i;
	f.hung_mounts = 1;
	status_format(&f, text);
	assert_string_equal(text,
		"sharing 2 files, 2.0 MiB; left out: 1 unreadable, 2 being written, "
		"3 symbolic links, 4 special files, 5 or more on 1 mount that does not answer");
}

/* Shows these states in a row, and checks what is on standard output. */
static void expect(enum output output, const char *expected)
{
	struct console c = {.program = "dht", .err = stderr, .output = output};
	char *text = NULL;
	struct status s;
	size_t size;

	c.out = open_memstream(&text, &size);
	assert_non_null(c.out);
	status_init(&s, &c);
	assert_true(status_show(&s, &hashing) > 0);
	status_show(&s, &announcing);
	status_show(&s, &complete);
	status_show(&s, &hashing);
	status_show(&s, &complete);
	fclose(c.out);
	assert_string_equal(text, expected);
	free(text);
}

static void a_mount_that_answers_late_is_counted(void **)
{
	struct console c = {.program = "dht", .err = stderr, .output = OUTPUT_PLAIN};
	struct folders_status hung = {.complete = true, .hung_mounts = 1};
	char *text = NULL;
	struct status s;
	size_t size;

	c.out = open_memstream(&text, &size);
	status_init(&s, &c);
	status_show(&s, &hung);
	hung.hashed = 1;
	for (int i = 0; i < 2; i++) {
		status_show(&s, &hung);
		status_show(&s, &hung);
		status_show(&s, &hashing);
		status_show(&s, &complete);
	}
	fclose(c.out);
	assert_string_equal(text, "sharing 1 file\nsharing 2 files\n");
	free(text);
}

static void it_tells_once_that_all_is_shared(void **)
{
	expect(OUTPUT_PLAIN, "sharing 2 files\n");
	expect(OUTPUT_JSON, "{\"files\":2,\"bytes\":2097152}\n");
}

/* Programs that read JSON get them too, as no result names these files. */
static void only_the_first_troubles_are_printed(void **)
{
	const struct folders_event e = {
		.kind = FOLDERS_TROUBLE, .path = "a/b", .text = "Permission denied"};
	const struct folders_event link = {
		.kind = FOLDERS_NOTE, .reason = FOLDERS_LINK, .path = "c", .text = "a link"};
	struct console c = {.program = "dht", .out = stdout, .output = OUTPUT_JSON};
	char *text = NULL;
	struct status s;
	size_t size, lines = 0;

	c.err = open_memstream(&text, &size);
	assert_non_null(c.err);
	status_init(&s, &c);
	for (int i = 0; i < 1000; i++)
		status_trouble(&s, &e, 1000 + (uint64_t)i);
	status_trouble(&s, &link, 2000);
	status_trouble(&s, &e, 61000);
	fclose(c.err);
	for (const char *p = text; (p = strchr(p, '\n')); p++)
		lines++;
	assert_int_equal(lines, 23);
	assert_memory_equal(text, "dht: a/b: Permission denied\n", 28);
	assert_non_null(strstr(text, "\ndht: further warnings of this kind are suppressed"));
	assert_non_null(strstr(text, "\ndht: c: a link\ndht: a/b: Permission denied\n"));
	free(text);
}

static void the_keys_and_the_mode_are_shown(void **)
{
	struct encryption_status e = {0, {"aa", "bb", "cc"}, ENCRYPTION_USE,
		{[ENCRYPTION_PLAIN] = 3, [ENCRYPTION_OTHER_KEY] = 2}};
	char text[STATUS_KEYS_MAX];

	status_format_keys(&e, text);
	assert_string_equal(text, "");
	e.key_count = 1;
	status_format_keys(&e, text);
	assert_string_equal(text, "key aa, encryption \"use\", 3 plain requests");
	e.key_count = 3;
	e.mode = ENCRYPTION_REQUIRE;
	status_format_keys(&e, text);
	assert_string_equal(
		text, "key aa (also bb cc), encryption \"require\", 2 requests with another key");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_keys_and_the_mode_are_shown),
		cmocka_unit_test(a_line_for_each_state),
		cmocka_unit_test(the_line_says_what_is_left_out),
		cmocka_unit_test(a_mount_that_answers_late_is_counted),
		cmocka_unit_test(it_tells_once_that_all_is_shared),
		cmocka_unit_test(only_the_first_troubles_are_printed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
