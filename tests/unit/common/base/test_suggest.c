/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <string.h>

#include "base/suggest.h"

static const char *const names[] = {
	"get", "put", "drop", "want", "hash", "ping", "servers", "exit", "bench"};

static const char *nearest(const char *word)
{
	return suggest_nearest(word, names, countof(names));
}

static void distances_are_right(void **)
{
	static const struct {
		const char *a, *b;
		size_t distance;
	} cases[] = {{"", "", 0}, {"", "abc", 3}, {"abc", "", 3}, {"abc", "abc", 0},
		{"abc", "acb", 1}, {"abc", "abcd", 1}, {"abc", "bc", 1}, {"abc", "axc", 1},
		{"kitten", "sitting", 3}, {"ca", "abc", 3}, {"timeuot", "timeout", 1}};

	for (size_t i = 0; i < countof(cases); i++) {
		assert_int_equal(suggest_distance(cases[i].a, cases[i].b), cases[i].distance);
		assert_int_equal(suggest_distance(cases[i].b, cases[i].a), cases[i].distance);
	}
}

static void slips_are_understood(void **)
{
	assert_string_equal(nearest("gett"), "get");
	assert_string_equal(nearest("dorp"), "drop");
	assert_string_equal(nearest("pign"), "ping");
	assert_string_equal(nearest("sevres"), "servers");
	assert_string_equal(nearest("serv"), "servers");
	assert_string_equal(nearest("b"), "bench");
}

static void far_words_suggest_nothing(void **)
{
	char longest[200];

	memset(longest, 'a', sizeof(longest) - 1);
	longest[sizeof(longest) - 1] = '\0';
	assert_null(nearest("announce"));
	assert_null(nearest("p")); /* both put and ping are near */
	assert_null(nearest(""));
	assert_null(nearest(longest));
	assert_null(suggest_nearest("get", names, 0));
}

#define DIGITS_32 "0123456789abcdef0123456789ABCDEF"
#define DIGITS_63 DIGITS_32 "0123456789abcdef0123456789abcde"

static void the_flaw_of_a_hash_is_named(void **)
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

	for (size_t i = 0; i < countof(cases); i++) {
		char flaw[SUGGEST_FLAW_MAX];
		assert_true(suggest_hash_flaw(cases[i][0], flaw));
		flaw[strlen(cases[i][1])] = '\0';
		assert_string_equal(flaw, cases[i][1]);
	}
}

static void other_texts_are_no_flawed_hashes(void **)
{
	static const char *const texts[] = {"", "...", "abc", "SHA256SUMS", "sha256-sums",
		"models/SHA256SUMS.release", (DIGITS_32 ".db"), ("./" DIGITS_32)};

	for (size_t i = 0; i < countof(texts); i++) {
		char flaw[SUGGEST_FLAW_MAX];
		assert_false(suggest_hash_flaw(texts[i], flaw));
	}
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(distances_are_right),
		cmocka_unit_test(slips_are_understood),
		cmocka_unit_test(far_words_suggest_nothing),
		cmocka_unit_test(the_flaw_of_a_hash_is_named),
		cmocka_unit_test(other_texts_are_no_flawed_hashes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
