/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/zone.h"
#include "unit/unit.h"

static void assert_zone(const char *label, const char *address, const char *expected)
{
	char zone[ZONE_MAX];
	struct ip ip;

	assert_int_equal(ip_parse(address, &ip), 0);
	zone_name(label, &ip, zone);
	assert_string_equal(zone, expected);
	assert_true(zone_is_label(zone, strlen(zone)));
}

static void a_label_comes_before_the_network(void **)
{
	assert_zone(NULL, "192.0.2.7", "192.0.2.0/24");
	assert_zone("", "2001:db8:1:2:3::7", "2001:db8:1:2::/64");
	assert_zone("eu-west-1a", "192.0.2.7", "eu-west-1a");
}

static void a_label_is_safe_in_a_header(void **)
{
	char longest[ZONE_MAX];

	memset(longest, 'a', sizeof(longest));
	assert_true(zone_is_label(longest, ZONE_MAX - 1));
	assert_false(zone_is_label(longest, ZONE_MAX));
	assert_false(zone_is_label("", 0));
	assert_false(zone_is_label("a\0b", 3));
	assert_false(zone_is_label("a\r\nb", 4));
	assert_false(zone_is_label("a b", 3));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_label_comes_before_the_network),
		cmocka_unit_test(a_label_is_safe_in_a_header),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
