/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include "base/exitcode.h"
#include "unit/scratch.h"
#include "session/session.h"

/* Checks which server is asked, with this environment and command line. */
static void assert_server(const char *env_server, const char *env_profile, const char *profile,
	const char *server, const char *expected)
{
	struct session s = {.flags = {.profile = profile, .settings.server = server}};

	setenv("DHT_SERVER", env_server, 1);
	setenv("DHT_PROFILE", env_profile, 1);
	assert_int_equal(session_prepare(&s), 0);
	assert_string_equal(s.settings.server, expected);
	profile_free(&s.profile);
}

static int make_home(void **state)
{
	if (scratch_make(state) != 0)
		return -1;
	setenv("XDG_CONFIG_HOME", scratch, 1);
	mkdir(scratch_path("dht"), 0700);
	scratch_write("dht/client.ini",
		"[default]\nserver = by-default\noutput = json\n"
		"[profile a]\nserver = of-a\n[profile b]\nserver = of-b\n[profile none]\n",
		0600);
	return 0;
}

/* In rising order: [default], DHT_SERVER, the named profile, the command line. */
static void layers_are_in_order(void **)
{
	assert_server("", "", NULL, NULL, "by-default");
	assert_server("env", "", NULL, NULL, "env");
	assert_server("env", "none", NULL, NULL, "env");
	assert_server("", "a", NULL, NULL, "of-a");
	assert_server("env", "a", NULL, NULL, "of-a");
	assert_server("env", "a", "b", NULL, "of-b");
	assert_server("env", "a", "default", NULL, "env");
	assert_server("env", "a", "b", "flag", "flag");
}

static void the_output_is_settled(void **)
{
	struct session s = {.flags.settings.output = OUTPUT_TABLE};

	unsetenv("DHT_SERVER");
	unsetenv("DHT_PROFILE");
	assert_int_equal(session_prepare(&s), 0);
	assert_int_equal(s.settings.output, OUTPUT_TABLE);
	assert_false(console_json(&s.console));
	profile_free(&s.profile);
	s = (struct session){};
	assert_int_equal(session_prepare(&s), 0);
	assert_true(console_json(&s.console));
	profile_free(&s.profile);
}

static void a_missing_profile_is_a_fault(void **)
{
	struct session s = {.flags.profile = "missing"};

	assert_int_equal(session_prepare(&s), EXIT_BAD_CONFIG);
	profile_free(&s.profile);
}

static void assert_found(enum output output, bool with_hash, const char *expected)
{
	const struct dht_hash hash = {.len = 2, .bytes = {0xab, 0xcd}};
	struct dht_provider provider = {.port = 8000, .ttl_s = 61};
	struct console c = {.output = output};
	struct column columns[FOUND_COLUMNS];
	struct renderer r;
	char *text = NULL;
	size_t size = 0;

	dht_ip_parse("192.0.2.7", provider.ip);
	c.out = open_memstream(&text, &size);
	found_columns(columns, with_hash, false);
	render_start(&r, &c, columns, "results");
	show_found(&r, &hash, NULL, &provider, 1, json_integer(7));
	show_found(&r, &hash, NULL, NULL, 0, NULL);
	assert_int_equal(render_end(&r, 0), 0);
	fclose(c.out);
	assert_string_equal(text, expected);
	free(text);
}

static void providers_are_shown(void **)
{
	assert_found(OUTPUT_PLAIN, true, "abcd 192.0.2.7:8000\n");
	assert_found(OUTPUT_TABLE, false, "PROVIDER        TIME LEFT\n192.0.2.7:8000      1m 1s\n");
	assert_found(OUTPUT_JSON, true,
		"{\n  \"results\": [\n    {\n      \"hash\": \"abcd\",\n"
		"      \"providers\": [\n        {\n          \"ip\": \"192.0.2.7\",\n"
		"          \"port\": 8000,\n          \"ttlSeconds\": 61\n        }\n      ],\n"
		"      \"error\": 7\n    },\n"
		"    {\n      \"hash\": \"abcd\",\n      \"providers\": []\n    }\n  ]\n}\n");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(layers_are_in_order),
		cmocka_unit_test(the_output_is_settled),
		cmocka_unit_test(a_missing_profile_is_a_fault),
		cmocka_unit_test(providers_are_shown),
	};

	return cmocka_run_group_tests(tests, make_home, scratch_remove);
}
