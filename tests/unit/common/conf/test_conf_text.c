/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "base/err.h"
#include "conf/conf_text.h"

#include "../../server/daemon/own_folder.h"

/* Reads main.conf and checks the resulting text and its faults. */
static void expect(const char *text, const char *faults)
{
	struct conf_text t = {};
	struct faults f = {};
	char got[4096];

	conf_text_read(&t, folder_path(&folder, "main.conf"), &f);
	folder_faults(&folder, &f, got, sizeof(got));
	assert_string_equal(got, faults);
	assert_string_equal(t.text, text);
	assert_int_equal(t.len, strlen(text));
	conf_text_fini(&t);
	faults_fini(&f);
}

static void big_numbers_are_marked(void **)
{
	static const struct {
		const char *in, *out;
	} cases[] = {
		{"", ""},
		{"a = 2147483647;\n", "a = 2147483647;\n"},
		{"a = 2147483648;\n", "a = 2147483648L;\n"},
		{"a = 2147483648;", "a = 2147483648L;\n"},
		{"a=99999999999999999999999", "a=99999999999999999999999L\n"},
		{"a = -1;", "a = -1L;\n"},
		{"a = -99999999999;", "a = -99999999999L;\n"},
		{"a = 2147483648L;", "a = 2147483648L;\n"},
		{"a = 0x7fffffff;", "a = 0x7fffffff;\n"},
		{"a = 0xFFFFFFFF;", "a = 0xFFFFFFFFL;\n"},
		{"a = ( 3000000000, 1 );", "a = ( 3000000000L, 1 );\n"},
		{"a = 3000000000.5;", "a = 3000000000.5;\n"},
		{"a = 3000000000e2;", "a = 3000000000e2;\n"},
		{"a3000000000 = 1;", "a3000000000 = 1;\n"},
		{"a-3000000000 = 1;", "a-3000000000 = 1;\n"},
		{"a = \"3000000000\";", "a = \"3000000000\";\n"},
		{"a = \"\\\"3000000000\";", "a = \"\\\"3000000000\";\n"},
		{"a = \"\\\\\" + 3000000000", "a = \"\\\\\" + 3000000000L\n"},
		{"# 3000000000", "# 3000000000\n"},
		{"// 3000000000", "// 3000000000\n"},
		{"/* \" 3000000000\n3000000000 */ 3000000000",
			"/* \" 3000000000\n3000000000 */ 3000000000L\n"},
		{"\"/*\" 3000000000", "\"/*\" 3000000000L\n"},
		{"\"#\" 3000000000", "\"#\" 3000000000L\n"},
		{"\n\n", "\n\n"},
	};

	for (size_t i = 0; i < countof(cases); i++) {
		folder_write(&folder, "main.conf", cases[i].in, 0600);
		expect(cases[i].out, "");
	}
}

/* One missing quote must not swap what is inside and outside of quotes in the rest of the file. */
static void what_is_not_closed_is_told(void **)
{
	static const struct {
		const char *in, *out, *faults;
	} cases[] = {
		{"a = \"x;\nb = \"y\";", "a = \"x;\x01\"\nb = \"y\";\n",
			"@/main.conf:1: a string is not closed on this line: a quote is missing\n"},
		{"a = \"x\\", "a = \"x\\\x01\"\n",
			"@/main.conf:1: a string is not closed on this line: a quote is missing\n"},
		{"a = \"x\\\\", "a = \"x\\\\\x01\"\n",
			"@/main.conf:1: a string is not closed on this line: a quote is missing\n"},
		{"\"\n3000000000\n\"\n", "\"\x01\"\n3000000000L\n\"\x01\"\n",
			"@/main.conf:1: a string is not closed on this line: a quote is missing\n"
			"@/main.conf:3: a string is not closed on this line: a quote is missing\n"},
		{"/* x\n*/ /*\na = 1;\n", "/* x\n*/ /*\na = 1;\n",
			"@/main.conf:2: the comment that begins here is never closed\n"},
	};

	for (size_t i = 0; i < countof(cases); i++) {
		folder_write(&folder, "main.conf", cases[i].in, 0600);
		expect(cases[i].out, cases[i].faults);
	}
}

static void a_comma_that_libconfig_does_not_miss(void **)
{
	static const char good[] =
		"a = ( \"dht1\", \"dht2\" ); b = [ \"x\" ]; c = \"long \" \"text\";\n";
	static const char bad[] = "g: { a = ( \"dht1\"\n\"dht2\" ); };\n";

	folder_write(&folder, "main.conf", good, 0600);
	expect(good, "");
	folder_write(&folder, "main.conf", bad, 0600);
	expect(bad, "@/main.conf:2: a comma is missing before this text\n");
}

static void includes_are_put_in_place(void **)
{
	char text[600];

	assert_int_equal(mkdir(folder_path(&folder, "sub"), 0700), 0);
	folder_write(&folder, "sub/one.conf", "one = 1;\n  @include\t\"two.conf\"  # yes\n", 0600);
	folder_write(&folder, "sub/two.conf", "two = 2;", 0600);
	folder_write(&folder, "main.conf", "a = 1;\n@include \"sub/one.conf\"\nb = 2;\n", 0600);
	expect("a = 1;\none = 1;\ntwo = 2;\n\n\nb = 2;\n", "");
	snprintf(text, sizeof(text), "@include \"%s\"\n", folder_path(&folder, "sub/two.conf"));
	folder_write(&folder, "main.conf", text, 0600);
	expect("two = 2;\n\n", "");
	folder_write(&folder, "main.conf", "/*\n@include \"none\"\n*/\n", 0600);
	expect("/*\n@include \"none\"\n*/\n", "");
}

static void bad_includes_are_left_out(void **)
{
	static const struct {
		const char *in, *out, *faults;
	} cases[] = {
		{"@include \"none.conf\"\na = 1;", "\na = 1;\n",
			"@/main.conf:1: cannot include @/none.conf: No such file or directory\n"},
		{"\n@include none.conf\na = 1;", "\n\na = 1;\n",
			"@/main.conf:2: must be @include \"FILE\"\n"},
		{"@include \"none.conf", "\n", "@/main.conf:1: must be @include \"FILE\"\n"},
		{"@include \"\"", "\n", "@/main.conf:1: must be @include \"FILE\"\n"},
		{"@include", "\n", "@/main.conf:1: must be @include \"FILE\"\n"},
		{"@include \"a\" b = 1;", "\n", "@/main.conf:1: must be @include \"FILE\"\n"},
		{"@include \"main.conf\"", "\n\n\n\n\n\n\n\n",
			"@/main.conf:1: cannot include @/main.conf: more than 64 files, or 8 "
			"deep\n"},
	};

	for (size_t i = 0; i < countof(cases); i++) {
		folder_write(&folder, "main.conf", cases[i].in, 0600);
		expect(cases[i].out, cases[i].faults);
	}
}

static void lines_know_their_files(void **)
{
	struct conf_text t = {};
	struct faults f = {};

	folder_write(&folder, "one.conf", "\none = 1;\n", 0640);
	folder_write(&folder, "main.conf", "a = 1;\n@include \"one.conf\"\nb = 2;\n", 0604);
	const char *file = folder_path(&folder, "main.conf");
	const char *one = folder_path(&folder, "one.conf");
	assert_int_equal(conf_text_read(&t, file, &f), 0);
	static const struct {
		unsigned n, line;
		bool in_main;
	} cases[] = {{0, 1, true}, {1, 1, true}, {2, 1, false}, {3, 2, false}, {4, 2, true},
		{5, 3, true}, {99, 3, true}};
	for (size_t i = 0; i < countof(cases); i++) {
		struct place at = conf_text_place(&t, cases[i].n);
		assert_int_equal(at.line, cases[i].line);
		assert_string_equal(at.file, cases[i].in_main ? file : one);
		assert_int_equal(conf_text_file(&t, cases[i].n)->mode & 0777,
			cases[i].in_main ? 0604 : 0640);
	}
	conf_text_fini(&t);
}

static void what_is_no_text_is_refused(void **)
{
	struct conf_text t = {};
	struct faults f = {};
	char *big = malloc(CONF_TEXT_MAX);

	folder_write_bytes(&folder, "main.conf", "a\0=\0001\0;\0\n\0", 10, 0600);
	expect("", "@/main.conf: cannot open: it is UTF-16 text: save it as UTF-8\n");
	assert_non_null(big);
	memset(big, 'x', CONF_TEXT_MAX);
	folder_write_bytes(&folder, "main.conf", big, CONF_TEXT_MAX, 0600);
	free(big);
	assert_int_equal(conf_text_read(&t, folder_path(&folder, "main.conf"), &f), DHT_EFULL);
	assert_int_equal(f.count, 1);
	assert_non_null(strstr(f.v[0].text, "main.conf:1: more than 1 MiB"));
	conf_text_fini(&t);
	faults_fini(&f);
}

/* Each file includes two others, which include two more, and so on. Reading must stop at a
 * limit. */
static void includes_without_end_are_cut_off(void **)
{
	struct conf_text t = {};
	struct faults f = {};

	folder_write(
		&folder, "main.conf", "@include \"main.conf\"\n@include \"main.conf\"\n", 0600);
	assert_int_not_equal(conf_text_read(&t, folder_path(&folder, "main.conf"), &f), 0);
	assert_int_equal(t.file_count, CONF_FILES_MAX);
	assert_int_equal(t.failed_includes, CONF_FILES_MAX + 1);
	assert_true(faults_count(&f) > 0);
	conf_text_fini(&t);
	faults_fini(&f);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, make_folder, remove_folder)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(big_numbers_are_marked),
		TEST(what_is_not_closed_is_told),
		TEST(a_comma_that_libconfig_does_not_miss),
		TEST(includes_are_put_in_place),
		TEST(bad_includes_are_left_out),
		TEST(lines_know_their_files),
		TEST(what_is_no_text_is_refused),
		TEST(includes_without_end_are_cut_off),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
