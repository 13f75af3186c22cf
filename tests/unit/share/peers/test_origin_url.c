/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/origin_url.h"
#include "unit/unit.h"

static void a_name_has_no_secret(void **)
{
	char name[ORIGIN_URL_NAME_MAX];

	assert_true(origin_url_name("HTTPS://user:secret@example.org/secret?secret#secret", name));
	assert_string_equal(name, "https://example.org");
	assert_true(origin_url_name("http://[2001:db8::7]:8000/file", name));
	assert_string_equal(name, "http://[2001:db8::7]:8000");
}

static void only_the_web_is_taken(void **)
{
	static const char *const wrong[] = {"", "example.org/file", "file:///file",
		"ftp://example.org/", "http://", "http://a:x/"};
	char name[ORIGIN_URL_NAME_MAX];

	for (size_t i = 0; i < countof(wrong); i++)
		assert_false(origin_url_name(wrong[i], name));
}

static void secrets_stay_at_their_server(void **)
{
	static struct {
		char from[40];
		const char *to, *asked;
	} cases[] = {
		{"http://u:p@a.example/", "http://A.example:80/x", "http://u:p@A.example:80/x"},
		{"http://u:p@a.example/", "https://a.example/x", "https://u:p@a.example/x"},
		{"https://u:p@a.example/", "http://a.example/x", NULL},
		{"http://u:p@a.example/", "https://a.example:8443/x", NULL},
		{"http://u:p@a.example/", "http://a.example:81/x", NULL},
		{"http://u:p@a.example/", "http://b.a.example/x", NULL},
		{"http://u:p@a.example/", "http://a.example@b.example/x", NULL},
	};

	for (size_t i = 0; i < countof(cases); i++) {
		struct origin_hop hop = {.origin = &(struct origin_url){.text = cases[i].from}};
		assert_false(origin_hop_follow(&hop, "file:///x"));
		assert_true(origin_hop_follow(&hop, cases[i].to));
		assert_int_equal(hop.has_left, !cases[i].asked);
		assert_string_equal(
			origin_hop_url(&hop), cases[i].asked ? cases[i].asked : cases[i].to);
		origin_hop_reset(&hop);
		assert_string_equal(origin_hop_url(&hop), cases[i].from);
	}
}

static void a_query_or_a_password_may_expire(void **)
{
	static const struct {
		const char *url;
		bool may_expire;
	} cases[] = {
		{"http://a.example/f?Policy=p&Signature=s", true},
		{"http://a.example?t", true},
		{"https://user:token@a.example/f", true},
		{"http://a.example/@scope/f", false},
		{"http://a.example", false},
		{"http:/a.example/f", false},
		{"http:///user:token@a.example/f", true},
	};

	for (size_t i = 0; i < countof(cases); i++) {
		struct origin_url o = {};
		assert_int_equal(origin_url_parse(&o, cases[i].url, &(struct opt_texts){},
					 &(struct fault){}),
			0);
		assert_int_equal(o.may_expire, cases[i].may_expire);
		origin_url_fini(&o);
	}
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_name_has_no_secret),
		cmocka_unit_test(only_the_web_is_taken),
		cmocka_unit_test(a_query_or_a_password_may_expire),
		cmocka_unit_test(secrets_stay_at_their_server),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
