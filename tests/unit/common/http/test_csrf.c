/* SPDX-License-Identifier: BSD-2-Clause */
#include "http/csrf.h"

#include "unit/unit.h"

static void hosts(void **)
{
	static const char *const own[] = {"127.0.0.1", "127.0.0.1:8480", "192.0.2.7:80", "[::1]",
		"[2001:db8::7]:8480", "localhost", "LocalHost:8480"};
	static const char *const names[] = {"example.org", "example.org:8480",
		"localhost.example.org", "127.0.0.1.example.org", "127.0.0.1@example.org", "one",
		"0x7f000001", "2130706433", "127.1", "", ":8480", "[::1", "localhost,example.org",
		"a-name-that-is-longer-than-any-address-could-be.example.org"};

	assert_false(csrf_foreign_host(NULL));
	for (size_t i = 0; i < countof(own); i++)
		assert_false(csrf_foreign_host(own[i]));
	for (size_t i = 0; i < countof(names); i++)
		assert_true(csrf_foreign_host(names[i]));
}

static void public_names(void **)
{
	static const char *const others[] = {NULL, "192.0.2.7:80", "[::1]", "localhost", "one:8480",
		"one.LAN", "one.rack.internal.:8480", "dht.default.svc.cluster.local"};
	static const char *const public[] = {
		"one.lan.example.org", "example.milan", "127.0.0.1.example.org", "[::1"};
	char name[CSRF_NAME_MAX];

	for (size_t i = 0; i < countof(others); i++)
		assert_false(csrf_public_name(others[i], name));
	for (size_t i = 0; i < countof(public); i++)
		assert_true(csrf_public_name(public[i], name));
	assert_true(csrf_public_name("example.org.:8480", name));
	assert_string_equal(name, "example.org");
}

static void origins(void **)
{
	assert_false(csrf_foreign_origin(NULL, "127.0.0.1:8480"));
	assert_false(csrf_foreign_origin("http://127.0.0.1:8480", "127.0.0.1:8480"));
	assert_false(csrf_foreign_origin("http://LOCALHOST:8480", "localhost:8480"));
	assert_true(csrf_foreign_origin("http://example.org", "127.0.0.1:8480"));
	assert_true(csrf_foreign_origin("http://127.0.0.1", "127.0.0.1:8480"));
	assert_true(csrf_foreign_origin("http://127.0.0.1:84801", "127.0.0.1:8480"));
	assert_true(csrf_foreign_origin("https://127.0.0.1:8480", "127.0.0.1:8480"));
	assert_true(csrf_foreign_origin("null", "127.0.0.1:8480"));
	assert_true(csrf_foreign_origin("", "127.0.0.1:8480"));
	assert_true(csrf_foreign_origin("http://127.0.0.1:8480", NULL));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(hosts),
		cmocka_unit_test(public_names),
		cmocka_unit_test(origins),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
