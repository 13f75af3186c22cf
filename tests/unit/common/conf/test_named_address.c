/* SPDX-License-Identifier: BSD-2-Clause */
#include "conf/named_address.h"

#include "base/err.h"

#include "unit/unit.h"

static void names_are_read(void **)
{
	static const struct {
		const char *text, *ip; /* NULL: it is not a name */
	} cases[] = {
		{"lo", "127.0.0.1"},
		{"127.0.0.0/8", "127.0.0.1"},
		{"198.51.100.0/24", "192.0.0.8"},
		{"dhtest7", "192.0.0.8"}, /* such an interface may appear later */
		{"br-late", "192.0.0.8"},
		{"wg_late", "192.0.0.8"},
		{"4g-late", "192.0.0.8"},
		{"late.100", "192.0.0.8"},
		{"dhtest7.100.7", "192.0.0.8"},
		{"late", NULL},
		{"late.", NULL},
		{"my-host.lan", NULL},
		{"10.0.0.l", NULL},
		{"l0.0.0.1", NULL},
		{"10-0-0-1", NULL},
		{"${POD_IP}", NULL},
		{"localhost", NULL},
		{"", NULL},
		{"192.0.2", NULL},
		{"192.0.2.300", NULL},
		{"192.0.2.1/24", NULL},
		{"dht1.example", NULL},
		{"eth0:1", NULL},
		{"an-interface-has-15", NULL},
		{"7eth", NULL},
	};
	char text[NAMED_ADDRESS_MAX], ip[IP_TEXT_MAX];
	struct named_address a;

	for (size_t i = 0; i < countof(cases); i++) {
		int err = named_address_read(cases[i].text, &a);
		assert_int_equal(err, cases[i].ip ? 0 : DHT_EMALFORMED);
		if (err)
			continue;
		ip_format(&a.ip, ip);
		assert_string_equal(ip, cases[i].ip);
		named_address_format(&a, text);
		assert_string_equal(text, cases[i].text);
	}
}

/* Loopback is in 0.0.0.0/0, and no other machine can reach it. */
static void others_are_told_no_loopback_address(void **)
{
	struct prefix all, loopback;
	struct ip found;

	assert_int_equal(prefix_parse("0.0.0.0/0", &all), 0);
	assert_int_equal(prefix_parse("127.0.0.0/8", &loopback), 0);
	found = named_address_in(&all, 0);
	assert_false(ip_is_loopback(&found));
	found = named_address_in(&loopback, 0);
	assert_true(ip_is_loopback(&found));
}

/* Two addresses are equal if they were written alike, whatever they mean at the moment. */
static void equal_is_what_reads_alike(void **)
{
	struct named_address a, b;

	assert_int_equal(named_address_read("lo", &a), 0);
	b = a;
	b.ip = ip_dummy();
	assert_true(named_address_equal(&a, &b));
	b = (struct named_address){.ip = a.ip};
	assert_false(named_address_equal(&a, &b));
	assert_true(named_address_equal(&b, &b));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(names_are_read),
		cmocka_unit_test(others_are_told_no_loopback_address),
		cmocka_unit_test(equal_is_what_reads_alike),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
