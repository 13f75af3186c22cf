/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <string.h>
#include <unistd.h>

#include "list/lines.h"

/* Appends the lines that have come to seen, each with a '|'; '!' for one that is too long. */
static enum lines_result drain(struct lines *l, char *seen)
{
	enum lines_result result;
	char *line;
	size_t len;

	while ((result = lines_next(l, &line, &len)) <= LINES_TOO_LONG)
		stpcpy(stpcpy(seen + strlen(seen), result == LINES_LINE ? line : "!"), "|");
	return result;
}

/* Writes text into a pipe, piece by piece, and compares the lines before and after its end. */
static void assert_lines(
	const char *text, size_t len, size_t piece, const char *open, const char *closed)
{
	static struct lines l;
	char seen[64] = "";
	int ends[2];

	assert_int_equal(pipe(ends), 0);
	lines_init(&l, ends[0]);
	for (size_t at = 0; at < len; at += piece) {
		assert_true(write(ends[1], text + at, len - at < piece ? len - at : piece) > 0);
		assert_int_equal(drain(&l, seen), LINES_NOT_YET);
	}
	assert_string_equal(seen, open);
	close(ends[1]);
	seen[0] = '\0';
	assert_int_equal(drain(&l, seen), LINES_END);
	assert_string_equal(seen, closed);
	close(ends[0]);
}

static void a_line_comes_as_soon_as_it_has_ended(void **)
{
	static const char zeros[] = "aa\0b\nb\0";

	for (size_t piece = 1; piece < 12; piece++) {
		assert_lines("aa\n\nbb\ncc", 9, piece, "aa||bb|", "cc|");
		assert_lines("aa\r\n\r\nbb\r\n", 10, piece, "aa||bb|", "");
		assert_lines("aa\rbb\r", 6, piece, "aa|bb|", "");
		assert_lines(zeros, sizeof(zeros) - 1, piece, "aa|b\nb|", "");
	}
}

static void a_long_line_is_left_out(void **)
{
	static char text[3 * LINES_BUFFER];

	for (size_t len = LINES_LEN_MAX; len < sizeof(text) - 8; len *= 3) {
		memset(text, 'a', len);
		strcpy(text + len, "\nbb\n");
		assert_lines(text, len + 4, 4000, "!|bb|", "");
		assert_lines(text, len, 4000, "!|", "");
	}
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_line_comes_as_soon_as_it_has_ended),
		cmocka_unit_test(a_long_line_is_left_out),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
