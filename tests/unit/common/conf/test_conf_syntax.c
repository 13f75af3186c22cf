/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "conf/conf_syntax.h"

#include "../../server/daemon/own_folder.h"

/* Checks the fault of main.conf, which libconfig cannot read, without the folder's path. end: from
 * which line on the file does not count. */
static void expect(const char *text, const char *want, unsigned end)
{
	struct conf_text t = {};
	struct faults f = {};
	char got[1024];
	config_t parsed;

	folder_write(&folder, "main.conf", text, 0600);
	assert_int_equal(conf_text_read(&t, folder_path(&folder, "main.conf"), &f), 0);
	config_init(&parsed);
	assert_int_equal(config_read_string(&parsed, t.text), CONFIG_FALSE);
	assert_int_equal(conf_syntax_fault(&t, &parsed, &f), end);
	folder_faults(&folder, &f, got, sizeof(got));
	assert_string_equal(got, want);
	conf_syntax_destroy(&parsed);
	conf_text_fini(&t);
	faults_fini(&f);
}

static void names_that_are_there_twice(void **)
{
	expect("records: {\n ttl = \"1m\";\n ttl = \"2m\"; };",
		"@/main.conf:3: records.ttl: is set twice in this file (first on line 2)\n", 3);
	expect("a = 1; b = 2; a = 3; c = 1;",
		"@/main.conf:1: a: is set twice in this file (first on line 1)\n", 1);
	expect("records: { };\nlog: { };\nrecords: { };",
		"@/main.conf:3: records: the group appears twice in this file (first on line 1): "
		"merge the two\n",
		3);
	expect("listen: { ports: { a = 1;\n a = 2; }; };",
		"@/main.conf:2: listen.ports.a: is set twice in this file (first on line 1)\n", 2);
	expect("a = ( { b = 1;\n b = 2; } );", "@/main.conf:2: duplicate setting name\n", 2);
	folder_write(&folder, "more.conf", "a = 1;\n", 0600);
	expect("@include \"more.conf\"\na = 2;\n",
		"@/main.conf:2: a: is set twice (first at @/more.conf:1)\n", 3);
}

#define VALUE   "a value is true or false, a number, or text in \"quotes\"\n"
#define SETTING "a setting is written NAME = VALUE; and a list ( VALUE, VALUE )\n"
#define ASCII   "only ASCII is allowed outside strings and comments; a quote is \"\n"

static void what_other_programs_files_look_like(void **)
{
	expect("[records]\nttl = 1;",
		"@/main.conf:1: syntax error near '[': a group is written records: { … };\n", 1);
	expect("[ \"x\" ]",
		"@/main.conf:1: syntax error near '[': a group is written NAME: { … };\n", 1);
	expect("# x\nrecords.ttl = \"5m\";",
		"@/main.conf:2: syntax error near 'records.ttl': a group is written records: { "
		"ttl = …; };\n",
		2);
	expect("listen {\n};",
		"@/main.conf:1: syntax error near '{': a group is written NAME: { … };\n", 1);
	expect("a = 1; /* x\n */ b = yes;", "@/main.conf:2: syntax error near 'yes': " VALUE, 2);
	expect("a = 192.0.2.7;", "@/main.conf:1: syntax error near '192.0.2.7': " VALUE, 1);
	expect("a = 10.0.0.0/8;", "@/main.conf:1: syntax error near '10.0.0.0/8': " VALUE, 1);
	expect("a = 30s;", "@/main.conf:1: syntax error near '30s': " VALUE, 1);
	expect("a = 30s\nb = 5;", "@/main.conf:1: syntax error near '30s': " VALUE, 2);
	expect("a = 'x';",
		"@/main.conf:1: syntax error near ''x'': strings need \"double quotes\"\n", 1);
	expect("max 5;", "@/main.conf:1: syntax error near '5': " SETTING, 1);
	expect("5 = 5;", "@/main.conf:1: syntax error near '5': " SETTING, 1);
	expect("a = \xe2\x80\x9cx\xe2\x80\x9d;",
		"@/main.conf:1: syntax error near '\xe2\x80\x9cx\xe2\x80\x9d': " ASCII, 1);
	expect("a =\xc2\xa0"
	       "1;",
		"@/main.conf:1: syntax error near '\xc2\xa0"
		"1': " ASCII,
		1);
}

#define ITEM                                                                                       \
	"each address, name or path in a list needs \"double quotes\", as in ( \"192.0.2.7\", "    \
	"\"host.example\" )\n"

static void list_items_without_quotes(void **)
{
	expect("a = (10.0.0.1, 10.0.0.2);", "@/main.conf:1: syntax error near '10.0.0.1': " ITEM,
		1);
	expect("a = [ one.example ];", "@/main.conf:1: syntax error near 'one.example': " ITEM, 1);
	expect("a = (\"x\", fd00::1);", "@/main.conf:1: syntax error near 'fd00': " ITEM, 1);
	expect("a = (/srv/files);", "@/main.conf:1: syntax error near '/srv/files': " ITEM, 1);
	expect("a = ('x');", "@/main.conf:1: syntax error near ''x'': " ITEM, 1);
}

static void marks_that_are_missing_or_too_many(void **)
{
	expect("a = ;", "@/main.conf:1: syntax error near ';': the value is missing\n", 1);
	expect("a = 1;;", "@/main.conf:1: syntax error near ';': it is repeated: remove one\n", 1);
	expect("a: { b = 1; };\n}; c = 1;",
		"@/main.conf:2: syntax error near '}': it has no matching opening bracket\n", 2);
	expect("a = ( 1\n 2 );", "@/main.conf:2: syntax error near '2': " SETTING, 2);
	expect("a = ( 1, ( 2 ), { b = 1; }, 3\n;", "@/main.conf:2: syntax error near ';': " SETTING,
		2);
	expect("a = [ 1 ); ",
		"@/main.conf:1: syntax error near ')': it has no matching opening bracket\n", 1);
	expect("a = 1;\nb: {\n c = 1;\n\n",
		"@/main.conf:2: b: syntax error: a '}' is missing, as this group has no end\n", 2);
	expect("a: { b: {",
		"@/main.conf:1: a.b: syntax error: a '}' is missing, as this group has "
		"no end\n",
		1);
	expect("a = ( 1", "@/main.conf:1: syntax error at the end of the file\n", 1);
}

static void libconfigs_other_words_are_told(void **)
{
	expect("a = [ 1,\n \"x\" ];", "@/main.conf:2: mismatched element type in array\n", 2);
}

static void secrets_are_not_repeated(void **)
{
	expect("password = sesame;", "@/main.conf:1: syntax error: " VALUE, 1);
	expect("password sesame;", "@/main.conf:1: syntax error: " SETTING, 1);
	expect("cluster: { }; password sesame;", "@/main.conf:1: syntax error: " SETTING, 1);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, make_folder, remove_folder)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(names_that_are_there_twice),
		TEST(what_other_programs_files_look_like),
		TEST(list_items_without_quotes),
		TEST(marks_that_are_missing_or_too_many),
		TEST(libconfigs_other_words_are_told),
		TEST(secrets_are_not_repeated),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
