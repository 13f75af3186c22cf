/* SPDX-License-Identifier: BSD-2-Clause */
#include "list/sums.h"

#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "unit/unit.h"

#define HEX "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
#define B64 "47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="

#define SIGNED    "-----BEGIN PGP SIGNED MESSAGE-----\nHash: SHA256\n\n"
#define SIGNATURE "-----BEGIN PGP SIGNATURE-----\n\nAAAA\n-----END PGP SIGNATURE-----\n"

static int read_text(struct sums *s, const char *text, struct fault *f)
{
	int fd = memfd_create("list", 0);

	assert_int_equal(pwrite(fd, text, strlen(text), 0), strlen(text));
	int status = sums_read(s, fd, "list", f);
	close(fd);
	return status;
}

static void each_form_gives_its_name(void **)
{
	static const char *const cases[][2] = {{HEX "  a b", "a b"}, {HEX " *a", "a"},
		{HEX " a", "a"}, {HEX "\ta", "a"}, {HEX "  *a", "*a"}, {HEX " (1) = 2", "(1) = 2"},
		{HEX, HEX}, {"\\" HEX "  a\\nb\\\\", "a\nb\\"}, {HEX "  a\\n", "a/n"},
		{"SHA256 (a (1)) = " HEX, "a (1)"}, {"SHA2-256(a)= " HEX, "a"},
		{"SHA256 (a) = " B64, "a"}, {"SHA256:" HEX " a", "a"},
		{"SHA256    " HEX "     a b  ", "a b"}, {"\"" HEX "\",\"a,\"\"b\"", "a,\"b"},
		{HEX ";a;1", "a"}, {"\"SHA256\",\"" HEX "\",\"a\"", "a"}, {"\"" HEX "  a\"", "a"},
		{"\xef\xbb\xbf" HEX "  ./a//./b\r\n", "a/b"}, {HEX "  a\n" HEX "  ./a", "a"},
		{HEX " *.\\a\\b", "a/b"}, {HEX " * a b", "a b"}, {HEX " - a (1.2 MB)", "a"},
		{HEX " * a (1)", "a (1)"}, {HEX "     ./a  ", "a"}, {HEX " \ta", "a"},
		{" " HEX "     9 a/b", "a/b"}, {HEX "\t12\ta", "a"}, {HEX "  01 intro", "01 intro"},
		{HEX "  Update", "Update"}, {SIGNED "- " HEX "  a\n" SIGNATURE "\n", "a"},
		{"# dht index 1\n" HEX "   a\\n \n", " a\\n "}, {"# dht index 1\n" HEX "  \n", HEX},
		{"# dht index 1\n" HEX " *a\n", "a"}, {"# dht index 1\n" HEX " a b\n", "a b"},
		{"# dht index 1\n\\" HEX "  a\\n\n", "a\n"},
		{"# folder x\n# file 1\n" HEX "  ..a", "..a"}};

	for (size_t i = 0; i < countof(cases); i++) {
		struct sums s = {};
		struct fault f = {};
		read_text(&s, cases[i][0], &f);
		assert_string_equal(f.message, "");
		assert_int_equal(s.count, 1);
		assert_string_equal(s.entries[0].name, cases[i][1]);
		assert_true(s.entries[0].sha256[0] == 0xe3 && s.entries[0].size == SUMS_NO_SIZE);
		sums_free(&s);
	}
}

static void flaws_are_named(void **)
{
	static const char *const cases[][2] = {{"", "names no file"}, {"abcd  a", "no SHA-256"},
		{"BLAKE2s (a) = " HEX, "no SHA-256"}, {"SHA3-256(a)= " HEX, "no SHA-256"},
		{HEX "  /a", "absolute"}, {HEX "  a/..", "'..'"}, {HEX "  ./", "names no file"},
		{"\n" HEX "  a/" HEX ".part", "line 2"},
		{"\xff\xfe"
		 "a",
			"is not a checksum list"},
		{HEX "  a\n" HEX "  a.b\n" HEX "  a/b\n" HEX "  a0", "below 'a'"},
		{"# dht index 2\n" HEX "  a", "version"}, {"# dht index 1.1\n", "version"},
		{HEX "  a\n# dht index 1\n", "not at the start"},
		{"SHA256  " HEX "  C:\\a", "absolute"}, {HEX " *..\\a", "'..'"},
		{HEX "    /a", "absolute"}, {HEX " * ../a", "'..'"}, {HEX " Ua", "mode or a size"},
		{HEX " 12 a", "mode or a size"}, {SIGNED HEX "  a\n", "cut off"},
		{SIGNED HEX "  a\n" SIGNATURE HEX "  b", "after the signature"},
		{HEX "  b\n" SIGNED HEX "  a\n" SIGNATURE, "no SHA-256"},
		{"# dht index 1\n# file -1\n", "no size"},
		{"# dht index 1\n# link a\n", "no target"},
		{"# dht index 1\n# link a -> b\n# link a -> c\n", "twice"},
		{"# dht index 1\n" HEX "  a/../b\n", "'" HEX "  a/../b' has '..'"},
		{"# dht index 1\n" B64 "!!!!!!!!!!!!!!!!!!!!  a\n", "no SHA-256"},
		{"# dht index 1\n" HEX "  b/c\n" HEX "  a\n" HEX "  b\n", "below 'b'"},
		{"# dht index 1\n" HEX "  a", "within a line"}};

	for (size_t i = 0; i < countof(cases); i++) {
		struct sums s = {};
		struct fault f = {};
		assert_int_equal(read_text(&s, cases[i][0], &f), 2);
		assert_non_null(strstr(f.message, cases[i][1]));
		sums_free(&s);
	}
}

static void a_column_counts_only_if_all_lines_have_it(void **)
{
	static const char *const cases[][3] = {{HEX "   a \n" HEX "  b", " a ", "b"},
		{HEX " Ua\n" HEX " b", "Ua", "b"}, {HEX " * a\n" HEX " *b", " a", "b"},
		{HEX " * a\n" HEX " - b", "a", "b"}, {HEX "    9 a\n" HEX " 1000 b", "a", "b"},
		{"# dht index 1\n" HEX "   a\n" HEX "   b\n", " a", " b"}};

	for (size_t i = 0; i < countof(cases); i++) {
		struct sums s = {};
		assert_int_equal(read_text(&s, cases[i][0], &(struct fault){}), 0);
		assert_string_equal(s.entries[0].name, cases[i][1]);
		assert_string_equal(s.entries[1].name, cases[i][2]);
		sums_free(&s);
	}
}

static void a_signed_index_keeps_its_links_and_what_is_private(void **)
{
	struct sums s = {};

	assert_int_equal(read_text(&s,
				 SIGNED "# dht index 1\n# private to group\n# folder a\n# private\n"
					"# file 0\n" HEX "  a/b\n# link c -> a\n" SIGNATURE,
				 &(struct fault){}),
		0);
	assert_true(s.is_signed && s.is_index && s.count == 3);
	assert_int_equal(sums_find(&s, "a")->access, SUMS_GROUP);
	assert_int_equal(sums_find(&s, "a/b")->access, SUMS_OWNER);
	assert_int_equal(sums_find(&s, "c")->access, SUMS_PUBLIC);
	assert_true(sums_has_below(&s, "a") && !sums_has_below(&s, "c") && !sums_find(&s, "b"));
	sums_free(&s);
}

static void the_start_shows_what_is_no_list(void **)
{
	static const char list[] = HEX "  a\n" HEX "  b\ne3b0", zero_ended[] = HEX "  a\0e3";
	static const char model[] = "GGUF\3\0\0\0", json[] = "{\n \"a\": 1,\n";
	static char data[2 * 16384];

	assert_true(sums_begins_well(list, sizeof(list) - 1));
	assert_true(sums_begins_well(zero_ended, sizeof(zero_ended) - 1));
	assert_false(sums_begins_well(model, sizeof(model) - 1));
	assert_false(sums_begins_well(json, sizeof(json) - 1));
	assert_false(sums_begins_well(data, sizeof(data)));
	memset(data, 'x', sizeof(data));
	assert_false(sums_begins_well(data, sizeof(data)));
}

static void links_stay_inside(void **)
{
	assert_true(sums_stays_inside("a", "."));
	assert_true(sums_stays_inside("a/b/c", "./../..//d/e"));
	assert_true(sums_stays_inside("a", "..."));
	assert_false(sums_stays_inside("a/b/c", "../../.."));
	assert_false(sums_stays_inside("a/b/c", "d/.."));
	assert_false(sums_stays_inside("a", "/b"));
	assert_false(sums_stays_inside("a", ""));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_form_gives_its_name),
		cmocka_unit_test(flaws_are_named),
		cmocka_unit_test(a_column_counts_only_if_all_lines_have_it),
		cmocka_unit_test(a_signed_index_keeps_its_links_and_what_is_private),
		cmocka_unit_test(the_start_shows_what_is_no_list),
		cmocka_unit_test(links_stay_inside),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
