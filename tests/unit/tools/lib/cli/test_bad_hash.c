/* SPDX-License-Identifier: BSD-2-Clause */
#include <string.h>

#include "unit/unit.h"
#include "cli/bad_hash.h"

#define DIGITS_32 "0123456789abcdef0123456789ABCDEF"
#define DIGITS_63 DIGITS_32 "0123456789abcdef0123456789abcde"

static void the_flaw_is_named(void **state)
{
	static const char *const cases[][2] = {
		{DIGITS_63, "it has 63 digits, and a SHA-256 has 64"},
		{DIGITS_63 "00", "it has 65 digits, and a SHA-256 has 64"},
		{DIGITS_32 "0123456", "it has 39 digits, and a SHA-1 has 40"},
		{"sha512:" DIGITS_32, "it has 32 digits, and a SHA-512 has 128"},
		{"repo/app@sha256:0123", "it has 4 digits, and a SHA-256 has 64"},
		{"sha256:", "it has 0 digits"},
		{DIGITS_63 "g", "character 64, 'g', is not"},
		{"sha256:O" DIGITS_63, "character 8, 'O', is not"},
		{DIGITS_63 "0\r", "character 65 is not"},
		{"0123abcd…", "it is cut short after 8 digits"},
		{"sha256:0123...", "it is cut short after 4 digits"},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct fault f = {0};
		assert_true(bad_hash_explain(cases[i][0], &f));
		f.hint[strlen(cases[i][1])] = '\0';
		assert_string_equal(f.hint, cases[i][1]);
	}
}

static void other_texts_keep_their_hint(void **state)
{
	static const char *const texts[] = {"", "...", "abc", "SHA256SUMS", "sha256-sums",
		"models/SHA256SUMS.release", (DIGITS_32 ".db"), ("./" DIGITS_32)};

	(void)state;
	for (size_t i = 0; i < COUNT(texts); i++) {
		struct fault f = {.hint = "as it was"};
		assert_false(bad_hash_explain(texts[i], &f));
		assert_string_equal(f.hint, "as it was");
	}
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_flaw_is_named),
		cmocka_unit_test(other_texts_keep_their_hint),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
