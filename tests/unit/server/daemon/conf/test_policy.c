/* SPDX-License-Identifier: BSD-2-Clause */
#include <string.h>

#include "base/err.h"
#include "daemon/conf/policy.h"
#include "sys/own_limits.h"

#include "unit/unit.h"

static void defaults_reach_the_core(void **)
{
	struct faults f = {};
	struct conf conf;
	char self[ADDR_TEXT_MAX];

	assert_int_equal(conf_load(&conf, "/dev/null", NULL, NULL, &f), 0);
	struct policy p = policy_of(&conf);
	assert_int_equal(p.ttl_s, 1800);
	assert_int_equal(p.max_ttl_s, 86400);
	assert_int_equal(p.want_ttl_s, 600);
	assert_int_equal(p.allow_count, 2);
	assert_int_equal(p.trusted_count, 7);
	assert_true(p.third_party_put);
	assert_true(p.base_put);
	assert_false(p.require_auth);
	assert_int_equal(p.key_count, 0);
	assert_int_equal(p.rate, 0);
	assert_int_equal(p.max_datagram, 1232);
	assert_string_equal(p.name, "default");
	addr_format(&p.self, self);
	assert_string_equal(self, "127.0.0.1:8470");
	assert_int_equal(p.limits.max_records, 0);
	assert_int_equal(p.limits.max_memory, own_memory() / 100 * 50);
	assert_int_equal(p.max_restored, own_memory() / 4 * 3);
	assert_int_equal(p.limits.max_providers_per_hash, 65535);
	conf_fini(&conf);
}

static void parts_of_a_second_count_as_one(void **)
{
	struct faults f = {};
	struct conf conf;

	assert_int_equal(conf_load(&conf, "/dev/null", NULL, NULL, &f), 0);
	conf.c.records.ttl_ms = 1001;
	conf.c.records.want_ttl_ms = 1999;
	conf.c.records.max_ttl_ms = 2000;
	struct policy p = policy_of(&conf);
	assert_int_equal(p.ttl_s, 2);
	assert_int_equal(p.want_ttl_s, 2);
	assert_int_equal(p.max_ttl_s, 2);
	conf_fini(&conf);
}

static void peers_outlast_a_client_that_ignores_the_interval(void **)
{
	static const struct {
		uint32_t set_s, max_ttl_s, interval_s, ttl_s;
	} cases[] = {{1800, 86400, 1800, 2700}, {60, 86400, 60, 450}, {299, 86400, 299, 450},
		{400, 86400, 400, 600}, {1800, 900, 600, 900}, {60, 120, 60, 120}, {60, 1, 1, 1}};
	struct faults f = {};
	struct conf conf;

	assert_int_equal(conf_load(&conf, "/dev/null", NULL, NULL, &f), 0);
	for (size_t i = 0; i < countof(cases); i++) {
		conf.c.tracker.interval_ms = UINT64_C(1000) * cases[i].set_s;
		conf.c.records.max_ttl_ms = UINT64_C(1000) * cases[i].max_ttl_s;
		struct policy p = policy_of(&conf);
		assert_int_equal(p.tracker_interval_s, cases[i].interval_s);
		assert_int_equal(p.tracker_ttl_s, cases[i].ttl_s);
	}
	conf_fini(&conf);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(defaults_reach_the_core),
		cmocka_unit_test(parts_of_a_second_count_as_one),
		cmocka_unit_test(peers_outlast_a_client_that_ignores_the_interval),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
