/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <string.h>

#include "base/exitcode.h"
#include "share/peers/neighbours.h"

static bool allowed(const struct neighbours *n, const char *text)
{
	struct ip ip;

	assert_int_equal(ip_parse(text, &ip), 0);
	return neighbours_allow(n, &ip);
}

static struct neighbours named(const char *first, const char *second)
{
	const struct opt_texts texts = {.items = {first, second}, .count = second ? 2 : 1};
	struct neighbours n;
	struct fault f = {};

	assert_int_equal(neighbours_parse(&n, &texts, &f), 0);
	return n;
}

static void the_default_is_what_is_near(void **)
{
	static const char *const near[] = {
		"10.1.2.3", "172.16.0.1", "172.31.255.254", "192.168.1.1", "fd00::7"};
	static const char *const far[] = {"198.51.100.7", "172.32.0.1", "127.0.0.1", "127.9.9.9",
		"::1", "169.254.169.254", "fe80::1", "224.0.0.1", "255.255.255.255", "0.0.0.0",
		"::", "ff02::1", "2001:db8::7", "192.0.0.8"};
	struct neighbours n = {};

	neighbours_default(&n);
	for (size_t i = 0; i < countof(near); i++)
		assert_true(allowed(&n, near[i]));
	for (size_t i = 0; i < countof(far); i++)
		assert_false(allowed(&n, far[i]));
}

static void only_what_is_named_counts(void **)
{
	struct neighbours n = named("192.0.2.0/24", "2001:db8::/32");

	assert_true(allowed(&n, "192.0.2.7"));
	assert_true(allowed(&n, "2001:db8::7"));
	assert_false(allowed(&n, "192.0.3.7"));
	assert_false(allowed(&n, "10.1.2.3"));
}

static void the_clusters_networks_extend_only_the_default(void **)
{
	struct neighbours cluster = named("100.64.0.0/10", "2001:db8::/32");
	struct neighbours given = named("192.0.2.0/24", "fd00::/8"), n = {};

	neighbours_set_cluster(&cluster);
	neighbours_default(&n);
	neighbours_default(&given);
	neighbours_set_cluster(&(struct neighbours){});
	assert_true(allowed(&n, "100.100.1.1"));
	assert_true(allowed(&n, "2001:db8::7"));
	assert_true(allowed(&n, "10.1.2.3"));
	assert_false(allowed(&given, "100.100.1.1"));
}

static void a_cluster_does_not_open_all_addresses_or_this_machine(void **)
{
	static const char *const cases[][2] = {{"0.0.0.0/0", "198.51.100.7"},
		{"::/0", "2001:db8::7"}, {"127.0.0.0/8", "127.0.0.1"}, {"::1", "::1"},
		{"169.254.0.0/16", "169.254.7.7"}};

	for (size_t i = 0; i < countof(cases); i++) {
		struct neighbours cluster = named(cases[i][0], cases[i][0]), n = {};
		neighbours_set_cluster(&cluster);
		neighbours_default(&n);
		assert_false(allowed(&n, cases[i][1]));
	}
}

/* 'All addresses' does not mean this machine itself. */
static void loopback_has_to_be_named(void **)
{
	struct neighbours all = named("0.0.0.0/0", "::/0"), own = named("127.1.0.0/16", "::1");

	assert_true(allowed(&all, "198.51.100.7"));
	assert_true(allowed(&all, "2001:db8::7"));
	assert_false(allowed(&all, "127.0.0.1"));
	assert_false(allowed(&all, "::1"));
	assert_false(allowed(&all, "169.254.169.254"));
	assert_false(allowed(&all, "224.0.0.1"));
	assert_true(allowed(&own, "127.1.2.3"));
	assert_true(allowed(&own, "::1"));
	assert_false(allowed(&own, "127.2.2.3"));
}

static void what_is_no_network_is_refused(void **)
{
	static const char *const wrong[] = {
		"", "here", "192.0.2.7/24", "192.0.2.0/33", "10.0.0.0/"};

	for (size_t i = 0; i < countof(wrong); i++) {
		const struct opt_texts texts = {.items = {wrong[i]}, .count = 1};
		struct neighbours n;
		struct fault f = {};
		assert_int_equal(neighbours_parse(&n, &texts, &f), EXIT_USAGE);
		assert_non_null(strstr(f.message, "--neighbours"));
	}
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_default_is_what_is_near),
		cmocka_unit_test(only_what_is_named_counts),
		cmocka_unit_test(the_clusters_networks_extend_only_the_default),
		cmocka_unit_test(a_cluster_does_not_open_all_addresses_or_this_machine),
		cmocka_unit_test(loopback_has_to_be_named),
		cmocka_unit_test(what_is_no_network_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
