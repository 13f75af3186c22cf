/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include "unit/scratch.h"
#include "client/dht.h"
#include "client/profile.h"

#define OUTPUT_AUTO 0
#define OUTPUT_JSON 3

/* Loads a profile from files with these contents; NULL: there is no such file. */
static int load(const char *system, const char *user, const char *name, struct profile *p,
	struct profile_error *f)
{
	const char *paths[] = {scratch_path("etc.ini"), scratch_path("user.ini")};

	*f = (struct profile_error){};
	unlink(paths[0]);
	unlink(paths[1]);
	if (system)
		scratch_write("etc.ini", system, 0644);
	if (user)
		scratch_write("user.ini", user, 0644);
	return profile_load(p, paths, 2, name, f);
}

static void no_file_is_no_setting(void **)
{
	struct profile p;
	struct profile_error f;

	assert_int_equal(load(NULL, NULL, NULL, &p, &f), 0);
	assert_null(p.defaults.server);
	assert_int_equal(p.defaults.output, OUTPUT_AUTO);
	assert_int_equal(load(NULL, NULL, "default", &p, &f), 0);
	assert_int_equal(load("", "# nothing\n", NULL, &p, &f), 0);
	profile_free(&p);
}

static void every_setting_is_read(void **)
{
	struct profile p;
	struct profile_error f;

	assert_int_equal(load("\xef\xbb\xbf[default]\nserver = 192.0.2.1,[2001:db8::7]:8470 ; two\n"
			      "timeout=2s\n\ttries: 4\n  output = json\nkey = /k\n",
				 NULL, NULL, &p, &f),
		0);
	assert_string_equal(p.defaults.server, "192.0.2.1,[2001:db8::7]:8470");
	assert_int_equal(p.defaults.timeout_ms, 2000);
	assert_int_equal(p.defaults.tries, 4);
	assert_int_equal(p.defaults.output, OUTPUT_JSON);
	assert_string_equal(p.defaults.key_file, "/k");
	profile_free(&p);
}

static void values_may_be_dressed_up(void **)
{
	struct profile p;
	struct profile_error f;

	assert_int_equal(load("[default]\r\nserver = \"192.0.2.1, dht#2\" # the first\r\n"
			      "key = '/a #key'\r\ntimeout = 2s\t# long\r\noutput = json ; all\r\n",
				 NULL, NULL, &p, &f),
		0);
	assert_string_equal(p.defaults.server, "192.0.2.1, dht#2");
	assert_string_equal(p.defaults.key_file, "/a #key");
	assert_int_equal(p.defaults.timeout_ms, 2000);
	assert_int_equal(p.defaults.output, OUTPUT_JSON);
	profile_free(&p);
}

static void utf16_is_named(void **)
{
	static const char text[] = "[\0d\0e\0f\0a\0u\0l\0t\0]\0\n";
	const char *path = scratch_path("utf16.ini");
	FILE *file = fopen(path, "we");
	struct profile p;
	struct profile_error f = {};

	fwrite(text, 1, sizeof(text), file);
	fclose(file);
	assert_int_equal(profile_load(&p, &path, 1, NULL, &f), DHT_ERR_CONFIG);
	assert_non_null(strstr(f.message, "utf16.ini: it is UTF-16 text: save it as UTF-8"));
	profile_free(&p);
}

static void retries_are_one_less_than_tries(void **)
{
	struct profile p;
	struct profile_error f;

	assert_int_equal(load("[default]\nretries = 0\n", NULL, NULL, &p, &f), 0);
	assert_int_equal(p.defaults.tries, 1);
	assert_int_equal(load("[default]\nretries = 99\n", NULL, NULL, &p, &f), 0);
	assert_int_equal(p.defaults.tries, 100);
	profile_free(&p);
}

static void the_users_file_wins(void **)
{
	struct profile p;
	struct profile_error f;

	assert_int_equal(
		load("[profile lab]\nserver = a\ntries = 2\n[default]\nserver = b\n",
			"[profile other]\nserver = x\n[profile  lab]\nserver = c\n", "lab", &p, &f),
		0);
	assert_string_equal(p.defaults.server, "b");
	assert_string_equal(p.named.server, "c");
	assert_int_equal(p.named.tries, 2);
	profile_free(&p);
}

static void an_empty_profile_is_one(void **)
{
	struct profile p;
	struct profile_error f;

	assert_int_equal(load(NULL, "[profile lab]\n", "lab", &p, &f), 0);
	profile_free(&p);
}

static void a_missing_profile_names_the_files(void **)
{
	struct profile p;
	struct profile_error f;

	assert_int_equal(load(NULL, "[profile lab]\n", "la", &p, &f), DHT_ERR_CONFIG);
	assert_non_null(strstr(f.message, "'la'"));
	assert_non_null(strstr(f.message, scratch_path("etc.ini")));
	assert_non_null(strstr(f.message, scratch_path("user.ini")));
	assert_string_equal(f.hint, "add [profile la] to one of them");
	profile_free(&p);
}

static void keys_are_beside_the_file(void **)
{
	struct profile p;
	struct profile_error f;

	setenv("HOME", "/somewhere", 1);
	assert_int_equal(
		load("[default]\nkey = k/lab.key\n[profile a]\nkey = ~/a.key\n", NULL, "a", &p, &f),
		0);
	assert_string_equal(p.defaults.key_file, scratch_path("k/lab.key"));
	assert_string_equal(p.named.key_file, "/somewhere/a.key");
	profile_free(&p);
}

/* Checks that the fault is FILE:LINE: and this message. */
static void assert_bad(const char *content, int line, const char *message, const char *hint)
{
	char expected[PATH_MAX + 256];
	struct profile p;
	struct profile_error f;

	assert_int_equal(load("[default]\nserver = fine\n", content, NULL, &p, &f), DHT_ERR_CONFIG);
	snprintf(expected, sizeof(expected), "%s:%d: %s", scratch_path("user.ini"), line, message);
	assert_string_equal(f.message, expected);
	assert_string_equal(f.hint, hint);
	profile_free(&p);
}

static void what_is_wrong_is_named(void **)
{
	assert_bad(
		"[default]\n\nservr = a\n", 3, "'servr' is not a setting", "did you mean server?");
	assert_bad("[default]\nbogus = a\n", 2, "'bogus' is not a setting",
		"dht-client.ini(5) lists the settings");
	assert_bad("[profile x]\nbogus = a\n", 2, "'bogus' is not a setting",
		"dht-client.ini(5) lists the settings");
	assert_bad("[profil x]\n", 1, "'profil x' is not a section", "[default] or [profile NAME]");
	assert_bad("[profile ]\n", 1, "'profile ' is not a section", "[default] or [profile NAME]");
	assert_bad("[DEFAULT]\n", 1, "'DEFAULT' is not a section", "[default] or [profile NAME]");
	assert_bad("server = a\n", 1, "'server' comes before the first section",
		"put it below [default] or [profile NAME]");
	assert_bad("[default]\ntries = 0\n", 2, "'0' is out of range for tries", "1 to 100");
	assert_bad("[default]\ntimeout = soon\n", 2, "'soon' is not a value for timeout",
		"give a time such as 500ms, 30s, 10m or 2h");
	assert_bad("[default]\noutput = xml\n", 2, "'xml' is not a value for output",
		"one of table, plain, json");
	assert_bad(
		"[default]\nserver =\n", 2, "'' is not a value for server", "it must not be empty");
	assert_bad("[default]\nserver a\n", 2, "this line is not a setting",
		"[default] or [profile NAME], and NAME = VALUE below it");
	assert_bad("[default\nserver = a\n", 1, "this section has no ]",
		"[default] or [profile NAME]");
}

#define SERVERS "HOST, HOST:PORT or [IPV6]:PORT, with commas between several"

static void servers_are_looked_at(void **)
{
	struct profile p;
	struct profile_error f;

	assert_bad("[default]\nserver = 1.2.3.4:99999\n", 2, "'1.2.3.4:99999' is not a server",
		SERVERS);
	assert_bad("[default]\nserver = a, b:0\n", 2, "'b:0' is not a server", SERVERS);
	assert_bad("[default]\nserver = a b\n", 2, "'a b' is not a server", SERVERS);
	assert_bad("[default]\nserver = a,\n", 2, "'' is not a server", SERVERS);
	assert_bad("[default]\nserver = [::1]x\n", 2, "'[::1]x' is not a server", SERVERS);
	assert_bad("[default]\nserver = [::1\n", 2, "'[::1' is not a server", SERVERS);
	assert_bad("[default]\nserver = :8470\n", 2, "':8470' is not a server", SERVERS);
	assert_bad("[default]\nserver = a:\n", 2, "'a:' is not a server", SERVERS);
	assert_int_equal(
		load("[default]\nserver = a , b:1,\t::1,[::1] ,[::1]:65535\n", NULL, NULL, &p, &f),
		0);
	profile_free(&p);
}

static void what_is_set_twice_is_told(void **)
{
	struct profile p;
	struct profile_error f;

	assert_bad("[default]\nserver = a\nserver = b\n", 3, "'server' is set twice (line 2)",
		"put both on one line, with a comma");
	assert_bad("[profile x]\ntries = 1\n\ntries = 2\n", 4, "'tries' is set twice (line 2)",
		"remove one of them");
	assert_int_equal(load("[default]\nserver = a\n[profile x]\nserver = b\n",
				 "[default]\nserver = c\n", "x", &p, &f),
		0);
	profile_free(&p);
}

static void the_first_fault_is_told(void **)
{
	assert_bad("[default]\nbogus = a\nnothing\n[x]\n", 2, "'bogus' is not a setting",
		"dht-client.ini(5) lists the settings");
}

/* Makes "[default]\nkey = /000…\n", where the last line has `length` characters. */
static void fill(char *out, size_t size, size_t length)
{
	int rest = (int)(length - strlen("key = /"));

	snprintf(out, size, "[default]\nkey = /%0*d\n", rest, 0);
}

static void a_long_line_is_not_cut(void **)
{
	static const size_t lengths[] = {197, 198, 199, 200, 201, 800, 4096};
	struct profile p;
	struct profile_error f;
	char text[8192];

	for (size_t i = 0; i < countof(lengths); i++) {
		fill(text, sizeof(text), lengths[i]);
		strcat(text, "tries = 3\n");
		assert_int_equal(load(text, NULL, NULL, &p, &f), 0);
		assert_int_equal(strlen(p.defaults.key_file), lengths[i] - strlen("key = "));
		assert_int_equal(p.defaults.tries, 3);
		profile_free(&p);
	}
	fill(text, sizeof(text), 4097);
	assert_bad(text, 2, "this line is too long", "at most 4096 characters");
	snprintf(text, sizeof(text), "# %0500d\n[default]\nserver = a, %0190d, b c\n", 0, 0);
	assert_bad(text, 3, "'b c' is not a server",
		"HOST, HOST:PORT or [IPV6]:PORT, with commas between several");
}

static void servers_may_each_have_quotes(void **)
{
	static const struct {
		const char *written, *read, *ignored;
	} cases[] = {
		{"\"a\", \"b\"", "a, b", NULL},
		{"'a','[::1]:7' , \"c\"", "a,[::1]:7, c", NULL},
		{"\"a\", b", "a, b", NULL},
		{"a, \"b\" # c", "a, b", NULL},
		{"\"a, b\", \"c, d\"\r", "a, b, c, d", NULL},
		{"\"a\"# \"b\"", "a", NULL},
		{"\"a\", \"b\"; , \"c\"", "a, b", NULL},
		{"\"a\", b ; c", "a, b", NULL},
		{"\"a\" \"b\"", "a", "\"b\""},
		{"\"a\", \"b\" or c", "a, b", "or c"},
		{"\"a\",", "a", ","},
		{"\"a\", #b", "a", ", #b"},
		{"\"a\",#b", "a", ",#b"},
		{"\"a\",;b", "a", ",;b"},
		{"\"a\", \"b", "a", ", \"b"},
		{"\"a\", \"b\", the old one", "a, b", ", the old one"},
	};
	struct profile p;
	struct profile_error f;
	char text[PATH_MAX + 100];

	for (size_t i = 0; i < countof(cases); i++) {
		snprintf(text, sizeof(text), "[default]\nserver = %s\n", cases[i].written);
		assert_int_equal(load(text, NULL, NULL, &p, &f), 0);
		assert_string_equal(p.defaults.server, cases[i].read);
		text[0] = '\0';
		if (cases[i].ignored)
			snprintf(text, sizeof(text),
				"%s:2: '%s' after the closing quote is ignored",
				scratch_path("etc.ini"), cases[i].ignored);
		assert_string_equal(p.warning, text);
		profile_free(&p);
	}
	assert_int_equal(load("[default]\nkey = \"/a,b\", \"/c\"\n", NULL, NULL, &p, &f), 0);
	assert_string_equal(p.defaults.key_file, "/a,b");
	assert_non_null(strstr(p.warning, "', \"/c\"' after"));
	profile_free(&p);
}

/* Such a server never resolves, so the client would do without it in silence. */
static void a_stray_quote_in_a_server_gets_a_warning(void **)
{
	static const char *const written[] = {
		"a\", \"b\"", "(\"a\", \"b\");", "a, \"b", "a, b'", "\"a"};
	struct profile p;
	struct profile_error f;
	char text[100];

	for (size_t i = 0; i < countof(written); i++) {
		snprintf(text, sizeof(text), "[default]\nserver = %s\n", written[i]);
		assert_int_equal(load(text, NULL, NULL, &p, &f), 0);
		assert_non_null(strstr(p.warning, "etc.ini:2: a server has a stray quote"));
		profile_free(&p);
	}
	assert_int_equal(load("[default]\nkey = /bob's\n", NULL, NULL, &p, &f), 0);
	assert_string_equal(p.warning, "");
	profile_free(&p);
}

static void a_long_section_is_not_cut(void **)
{
	struct profile p;
	struct profile_error f;

	assert_int_equal(load("[profile 1234567890123456789012345678901234567890x]\n", NULL,
				 "1234567890123456789012345678901234567890x", &p, &f),
		0);
	profile_free(&p);
	assert_int_equal(
		load("[profile 1234567890123456789012345678901234567890xy]\n", NULL, NULL, &p, &f),
		DHT_ERR_CONFIG);
	profile_free(&p);
}

static void a_file_that_cannot_be_read_is_a_fault(void **)
{
	const char *paths[] = {scratch_path("folder")};
	struct profile_error f = {};
	struct profile p;

	assert_int_equal(mkdir(paths[0], 0700), 0);
	assert_int_equal(profile_load(&p, paths, 1, NULL, &f), DHT_ERR_CONFIG);
	assert_non_null(strstr(f.message, "cannot be read"));
	profile_free(&p);
}

/* Nobody writes into it, and nobody waits for that. */
static void a_named_pipe_is_empty(void **)
{
	const char *paths[] = {scratch_path("pipe")};
	struct profile_error f = {};
	struct profile p;

	assert_int_equal(mkfifo(paths[0], 0600), 0);
	assert_int_equal(profile_load(&p, paths, 1, NULL, &f), 0);
	assert_null(p.defaults.server);
	profile_free(&p);
}

static void the_users_file_follows_xdg(void **)
{
	char path[PATH_MAX];

	setenv("HOME", "/base", 1);
	setenv("XDG_CONFIG_HOME", "/xdg", 1);
	profile_user_file(path);
	assert_string_equal(path, "/xdg/dht/client.ini");
	setenv("XDG_CONFIG_HOME", "relative", 1);
	profile_user_file(path);
	assert_string_equal(path, "/base/.config/dht/client.ini");
	unsetenv("XDG_CONFIG_HOME");
	setenv("HOME", "relative", 1);
	profile_user_file(path);
	assert_string_equal(path, "");
	unsetenv("HOME");
	profile_user_file(path);
	assert_string_equal(path, "");
}

static void layers_are_merged(void **)
{
	struct settings base = {.server = "a", .tries = 1, .output = OUTPUT_JSON};
	const struct settings over = {.server = "b", .timeout_ms = 7, .key_file = "k"};

	settings_merge(&base, &over);
	assert_string_equal(base.server, "b");
	assert_string_equal(base.key_file, "k");
	assert_int_equal(base.timeout_ms, 7);
	assert_int_equal(base.tries, 1);
	assert_int_equal(base.output, OUTPUT_JSON);
}

static void drop_ins_override_their_file_in_order(void **)
{
	static const char *const names[] = {
		"etc.ini.d/20-b.ini", "etc.ini.d/10-a.ini", "etc.ini.d/30-c.ini.old"};
	struct profile p;
	struct profile_error f;

	assert_int_equal(mkdir(scratch_path("etc.ini.d"), 0755), 0);
	scratch_write(names[0], "[default]\ndiscover = yes\nserver = b\n", 0644);
	scratch_write(names[1], "[default]\nserver = a\ntries = 3\n", 0644);
	scratch_write(names[2], "nonsense\n", 0644);
	assert_int_equal(load("[default]\nserver = main\ntries = 2\n", NULL, NULL, &p, &f), 0);
	assert_string_equal(p.defaults.server, "b");
	assert_int_equal(p.defaults.tries, 3);
	assert_int_equal(p.defaults.discover, DISCOVER_YES);
	assert_non_null(strstr(p.server_place, "20-b.ini:3"));
	assert_non_null(strstr(p.overridden_place, "10-a.ini:2"));
	profile_free(&p);

	assert_int_equal(load(NULL, "[default]\nserver = mine\n", NULL, &p, &f), 0);
	assert_string_equal(p.defaults.server, "mine");
	assert_int_equal(p.defaults.discover, DISCOVER_UNSET);
	profile_free(&p);

	scratch_write(names[1], "[default]\ndiscover = maybe\n", 0644);
	assert_int_equal(load(NULL, NULL, NULL, &p, &f), DHT_ERR_CONFIG);
	assert_non_null(strstr(f.message, "10-a.ini:2: 'maybe'"));
	profile_free(&p);
	for (size_t i = 0; i < countof(names); i++)
		unlink(scratch_path(names[i]));
	rmdir(scratch_path("etc.ini.d"));
}

static void discovery_belongs_to_its_servers(void **)
{
	struct settings s = {.server = "a, b", .discover = DISCOVER_YES};

	assert_true(settings_learn(&s));
	settings_merge(&s, &(struct settings){.tries = 2});
	assert_true(settings_learn(&s));
	settings_merge(&s, &(struct settings){.server = "c, d"});
	assert_false(settings_learn(&s));
	settings_merge(&s, &(struct settings){.server = "c"});
	assert_true(settings_learn(&s));
	settings_merge(&s, &(struct settings){.discover = DISCOVER_NO});
	assert_false(settings_learn(&s));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(no_file_is_no_setting),
		cmocka_unit_test(every_setting_is_read),
		cmocka_unit_test(values_may_be_dressed_up),
		cmocka_unit_test(utf16_is_named),
		cmocka_unit_test(retries_are_one_less_than_tries),
		cmocka_unit_test(the_users_file_wins),
		cmocka_unit_test(an_empty_profile_is_one),
		cmocka_unit_test(a_missing_profile_names_the_files),
		cmocka_unit_test(keys_are_beside_the_file),
		cmocka_unit_test(what_is_wrong_is_named),
		cmocka_unit_test(servers_are_looked_at),
		cmocka_unit_test(what_is_set_twice_is_told),
		cmocka_unit_test(the_first_fault_is_told),
		cmocka_unit_test(a_long_line_is_not_cut),
		cmocka_unit_test(servers_may_each_have_quotes),
		cmocka_unit_test(a_stray_quote_in_a_server_gets_a_warning),
		cmocka_unit_test(a_long_section_is_not_cut),
		cmocka_unit_test(a_file_that_cannot_be_read_is_a_fault),
		cmocka_unit_test(a_named_pipe_is_empty),
		cmocka_unit_test(the_users_file_follows_xdg),
		cmocka_unit_test(layers_are_merged),
		cmocka_unit_test(drop_ins_override_their_file_in_order),
		cmocka_unit_test(discovery_belongs_to_its_servers),
	};

	return cmocka_run_group_tests(tests, scratch_make, scratch_remove);
}
