/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include "unit/scratch.h"
#include "client/server_names.h"

static void assert_discovers(
	const char *setting, const char *dhtd, const char *share, const char *expected)
{
	char text[SERVER_NAMES_TEXT_MAX];
	struct server_names all;

	scratch_write("dhtd", dhtd, 0644);
	scratch_write("share", share, 0644);
	server_names_discovered(&all, setting, scratch_path("dhtd"), scratch_path("share"));
	server_names_format(&all, text, sizeof(text));
	assert_string_equal(text, expected);
}

static void one_server_has_one_name(void **)
{
	struct server_names l = {};
	char text[64];

	server_names_add(&l, "192.0.2.1:8470,192.0.2.1 , [2001:db8::7],2001:db8:0::7, a:9,a:9");
	server_names_add(&l, NULL);
	server_names_format(&l, text, sizeof(text));
	assert_string_equal(text, "192.0.2.1, 2001:db8::7, a:9");
	server_names_format(&l, text, strlen("192.0.2.1, 2001:db8::7"));
	assert_string_equal(text, "192.0.2.1, a:9");
}

static void a_full_list_keeps_its_first_servers(void **)
{
	struct server_names l = {};
	char name[32];

	for (int i = 1; i < 2 * SERVER_NAMES_MAX; i++) {
		snprintf(name, sizeof(name), "192.0.2.%d", i);
		server_names_add(&l, name);
	}
	assert_int_equal(l.count, SERVER_NAMES_MAX);
	assert_string_equal(l.names[0], "192.0.2.1");
}

static void what_was_found_comes_before_the_setting(void **)
{
	assert_discovers("192.0.2.1, 192.0.2.2", "for 127.0.0.1:8470\n198.51.100.1:8470\n",
		"for 192.0.2.1, 192.0.2.2\n192.0.2.2:8470\nno.address\n192.0.2.3:9000\n",
		"192.0.2.2, 192.0.2.3:9000, 192.0.2.1");
}

static void a_host_name_of_the_setting_keeps_its_place_in_the_list(void **)
{
	assert_discovers("a.example, b.example, 192.0.2.1", "",
		"for a.example, b.example, 192.0.2.1\nb.example\nc.example\n192.0.2.1\n",
		"b.example, 192.0.2.1, a.example");
}

static void a_long_setting_finds_its_list(void **)
{
	char setting[1024], file[1100], all[1100];

	snprintf(setting, sizeof(setting), "a%0200d, b%0200d, c%0200d", 0, 0, 0);
	snprintf(file, sizeof(file), "for %s\n192.0.2.3\n", setting);
	snprintf(all, sizeof(all), "192.0.2.3, %s", setting);
	assert_discovers(setting, "", file, all);
}

static void the_own_server_stays_first(void **)
{
	assert_discovers("127.0.0.1, 192.0.2.1", "for 127.0.0.1:8470\n192.0.2.4:8470\n",
		"for 127.0.0.1, 192.0.2.1\n192.0.2.3\n",
		"127.0.0.1, 192.0.2.4, 192.0.2.3, 192.0.2.1");
	assert_discovers("127.0.0.1", "", "for 127.0.0.1\n192.0.2.3\n", "127.0.0.1, 192.0.2.3");
	assert_discovers(
		"192.0.2.9", "for 192.0.2.9:8470\n192.0.2.4:8470\n", "", "192.0.2.9, 192.0.2.4");
}

static void the_list_of_another_setting_is_ignored(void **)
{
	assert_discovers(
		"192.0.2.1", "192.0.2.4\n", "for 192.0.2.1, 192.0.2.2\n192.0.2.3\n", "192.0.2.1");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_server_has_one_name),
		cmocka_unit_test(a_full_list_keeps_its_first_servers),
		cmocka_unit_test(what_was_found_comes_before_the_setting),
		cmocka_unit_test(a_host_name_of_the_setting_keeps_its_place_in_the_list),
		cmocka_unit_test(a_long_setting_finds_its_list),
		cmocka_unit_test(the_own_server_stays_first),
		cmocka_unit_test(the_list_of_another_setting_is_ignored),
	};

	return cmocka_run_group_tests(tests, scratch_make, scratch_remove);
}
