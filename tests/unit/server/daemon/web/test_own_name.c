/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/web/own_name.h"

#include "../own_folder.h"

static void only_names_of_loopback_are_own(void **)
{
	static const char text[] = "127.0.1.1\tone.example.org one-alias # two.example.org\n"
				   "192.0.2.7 three.example.org\n#127.0.0.1 four.example.org\n\n"
				   "::1 six.example.org";
	static const char *const own[] = {
		"one.example.org", "ONE.example.org.:9470", "one-alias:9470", "six.example.org"};
	static const char *const others[] = {NULL, "", ":9470", "two.example.org",
		"three.example.org", "four.example.org", "one.example.org.other.example"};
	const char *hosts = folder_write_bytes(&folder, "hosts", text, strlen(text), 0644);
	char name[256] = "";

	for (size_t i = 0; i < countof(own); i++)
		assert_true(own_name_is(own[i], hosts));
	for (size_t i = 0; i < countof(others); i++)
		assert_false(own_name_is(others[i], hosts));
	assert_int_equal(gethostname(name, sizeof(name) - 1), 0);
	assert_true(own_name_is(name, folder_path(&folder, "none")));
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, make_folder, remove_folder)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {TEST(only_names_of_loopback_are_own)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
