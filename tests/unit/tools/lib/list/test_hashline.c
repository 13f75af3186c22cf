/* SPDX-License-Identifier: BSD-2-Clause */
#include "list/hashline.h"

#include <stdio.h>
#include <string.h>

#include "unit/unit.h"

#define HEX "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
#define B64 "47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="

static void reads(const char *line, const char *expected)
{
	char text[2 * DHT_HASH_MAX + 1], copy[512];
	struct dht_hash h;

	snprintf(copy, sizeof(copy), "%s", line);
	assert_int_equal(hashline_read(copy, &h, 1), 1);
	dht_hash_format(&h, text);
	assert_string_equal(text, expected);
}

/* named: the word that the message calls not a hash. */
static void refuses(const char *line, const char *named)
{
	char copy[512];
	struct dht_hash h;

	snprintf(copy, sizeof(copy), "%s", line);
	assert_int_equal(hashline_read(copy, &h, 1), DHT_ERR_ARGUMENT);
	assert_string_equal(copy, named);
}

static void lists_of_checksums(void **)
{
	reads(HEX, HEX);
	reads(HEX "  a file", HEX);
	reads(HEX " *a file\r\n", HEX);
	reads("\\" HEX "  a\\nfile", HEX);
	reads("  " HEX "\tfile", HEX);
	reads("SHA256 (a file) = " HEX, HEX);
	reads("SHA256 (a (b) = c) = " HEX "\r", HEX);
	reads("\\SHA256 (a\\nfile) = " HEX, HEX);
	reads("SHA2-256(file)= " HEX, HEX);
	reads("RMD160 (file) = 9c1185a5c5e9fc54612808977ee8f548b2258d31",
		"9c1185a5c5e9fc54612808977ee8f548b2258d31");
	reads("SHA256 (file) = " B64, HEX);
	reads("SHA256          " HEX "       C:\\file", HEX);
	reads("sha256-" B64 " file", HEX);
}

static void from_spreadsheets(void **)
{
	reads("\"" HEX "\",\"a file\"", HEX);
	reads(HEX ";file;", HEX);
	reads("\"" HEX "  a file\"", HEX);
	reads("\"SHA256 (a file) = " HEX "\"", HEX);
	reads("\"SHA256\",\"" HEX "\",\"C:\\file\"", HEX);
}

static void nothing_and_nonsense(void **)
{
	static const char *const empty[] = {"", " \t", "# a comment", "\r\n", ",,,"};
	char copy[32];

	for (size_t i = 0; i < countof(empty); i++) {
		snprintf(copy, sizeof(copy), "%s", empty[i]);
		assert_int_equal(hashline_read(copy, NULL, 0), 0);
	}
	refuses("hello", "hello");
	refuses("file " HEX, "file");
	refuses("hello 1234", "hello");
	refuses("SHA256 (file) = xyz", "xyz");
	refuses("SHA256 (file)", "SHA256");
	refuses("SHA256 (file) = ", "");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(lists_of_checksums),
		cmocka_unit_test(from_spreadsheets),
		cmocka_unit_test(nothing_and_nonsense),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
