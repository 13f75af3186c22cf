/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/net/netstat.h"

#include "unit/unit.h"

#define IP   "Ip: Forwarding InErrors\nIp: 1 64\n"
#define LITE "UdpLite: InErrors MemErrors\nUdpLite: 9000 1000\n"

static void each_kernel_has_other_columns(void **)
{
	static const struct {
		const char *snmp, *snmp6;
		int64_t others;
	} cases[] = {
		{IP "Udp: InErrors RcvbufErrors InCsumErrors MemErrors\nUdp: 90 5 4 30\n" LITE,
			"Udp6InErrors \t700\nUdp6RcvbufErrors \t200\nUdp6MemErrors \t100\n"
			"UdpLite6InErrors \t5000\n",
			455},
		{IP "Udp: InErrors RcvbufErrors\nUdp: 7 5\n", "", 2},
		{"Udp: RcvbufErrors InErrors\nUdp: 1 4294967297\n", "Udp6InErrors 7\n", 4294967303},
		{"Udp: InErrorsToo\nUdp: 9\n", "", 0},
		{"Udp: In InErrors\nUdp: 9\n", "", 0},
		{"Udp: InErrors\n", "", 0},
		{LITE, "", 0},
		{"", "", 0},
	};

	for (size_t i = 0; i < countof(cases); i++)
		assert_int_equal(netstat_parse(cases[i].snmp, cases[i].snmp6), cases[i].others);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_kernel_has_other_columns),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
