/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/origin_url.h"
#include "../../unit.h"

static void a_name_has_no_secret(void **state)
{
	char name[ORIGIN_URL_NAME_MAX];

	(void)state;
	assert_true(origin_url_name("HTTPS://user:secret@example.org/secret?secret#secret", name));
	assert_string_equal(name, "https://example.org");
	assert_true(origin_url_name("http://[2001:db8::7]:8000/file", name));
	assert_string_equal(name, "http://[2001:db8::7]:8000");
}

static void only_the_web_is_taken(void **state)
{
	static const char *const wrong[] = {"", "example.org/file", "file:///file",
		"ftp://example.org/", "http://", "http://a:x/"};
	char name[ORIGIN_URL_NAME_MAX];

	(void)state;
	for (size_t i = 0; i < COUNT(wrong); i++)
		assert_false(origin_url_name(wrong[i], name));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_name_has_no_secret),
		cmocka_unit_test(only_the_web_is_taken),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
