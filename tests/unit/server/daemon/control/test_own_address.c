/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/control/own_address.h"
#include "sys/interface.h"

#include <stdio.h>
#include <string.h>

#include "unit/unit.h"

static struct ip ip_of(const char *text)
{
	struct ip ip;

	assert_int_equal(ip_parse(text, &ip), 0);
	return ip;
}

static void what_is_here_is_told(void **)
{
	static const struct {
		const char *text;
		bool here;
	} cases[] = {
		{"127.0.0.1", true},
		{"127.200.3.4", true},
		{"0.0.0.0", true},
		{"::", true},
		{"192.0.2.1", false},
		{"2001:db8::1", false},
	};

	for (size_t i = 0; i < countof(cases); i++) {
		struct ip ip = ip_of(cases[i].text);
		assert_int_equal(interface_has_address(&ip), cases[i].here);
	}
}

static void all_that_are_missing_are_told(void **)
{
	char told[HEALTH_FAULT_MAX], text[IP_TEXT_MAX];
	static struct conf conf;
	struct ip more[63];

	conf.c.listen.address.ip = ip_of("127.0.0.1");
	own_address_trouble(&conf, told);
	assert_string_equal(told, "");

	for (size_t i = 0; i < countof(more); i++) {
		snprintf(text, sizeof(text), "2001:db8:1111:2222:3333:4444:5555:%zx", 0x1000 + i);
		more[i] = ip_of(text);
	}
	conf.c.listen.client_addresses = (struct ip_list){more, 1};
	own_address_trouble(&conf, told);
	assert_string_equal(told,
		"listen.client_addresses 2001:db8:1111:2222:3333:4444:5555:1000: this machine has "
		"no such address yet; it is served as soon as it is there ('ip address' lists this "
		"machine's)");

	/* With many addresses the text names the first ones, says how many more there are, and
	 * still has the whole advice. */
	conf.c.listen.address.ip = ip_of("192.0.2.100");
	conf.c.listen.client_addresses.count = countof(more);
	own_address_trouble(&conf, told);
	assert_string_equal(told,
		"listen.address 192.0.2.100, listen.client_addresses "
		"2001:db8:1111:2222:3333:4444:5555:1000 and 62 more: this machine has no such "
		"address yet; it is served as soon as it is there ('ip address' lists this "
		"machine's)");
}

static void the_address_for_browsers_is_told(void **)
{
	static struct conf conf;
	char told[HEALTH_FAULT_MAX];

	conf.c.listen.address.ip = ip_of("127.0.0.1");
	conf.c.metrics.listen = (struct addr){.ip = ip_of("192.0.2.1")};
	own_address_trouble(&conf, told);
	assert_string_equal(told, ""); /* without a port nobody is served there */
	conf.c.metrics.listen.port = 9470;
	own_address_trouble(&conf, told);
	assert_string_equal(told,
		"metrics.listen 192.0.2.1: this machine has no such address yet; it is served as "
		"soon as it is there ('ip address' lists this machine's)");
}

static void a_loopback_address_reaches_no_seeds(void **)
{
	static struct server_name seeds[] = {{.host = "127.0.0.2"}, {.host = "dht1"}, {.host = ""}};
	static struct conf conf = {.c.cluster.seeds = {seeds, countof(seeds)}};
	char told[HEALTH_FAULT_MAX];

	conf.c.listen.address.ip = ip_of("127.0.0.1");
	own_address_trouble(&conf, told);
	assert_string_equal(told, "");
	snprintf(seeds[2].host, sizeof(seeds[2].host), "192.0.2.12");
	own_address_trouble(&conf, told);
	assert_string_equal(told, "listen.address is 127.0.0.1, and nobody at 192.0.2.12 can be "
				  "reached from there: set it to this machine's own address");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_here_is_told),
		cmocka_unit_test(all_that_are_missing_are_told),
		cmocka_unit_test(the_address_for_browsers_is_told),
		cmocka_unit_test(a_loopback_address_reaches_no_seeds),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
