/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "conf/value.h"
#include "daemon/conf/settings.h"
#include "share/settings.h"

#include "unit/unit.h"

/* The values come from a file of this name. */
static char file_name[] = "/etc/dht/x.conf";
static const struct conf_text from = {
	.files = {{.name = file_name}},
	.runs = {{1, 0, 1}},
	.run_count = 1,
	.line_count = 1,
};

/* Only both tables together have every type. */
struct values {
	struct config dhtd;
	struct share_values share;
};

/* Row i of both tables, with its offset in struct values; NULL after the last. */
static const struct setting *row_at(size_t i)
{
	static struct setting share[SETTINGS_MAX];

	if (i < dhtd_settings.count)
		return &dhtd_settings.rows[i];
	i -= dhtd_settings.count;
	if (i >= share_settings.count)
		return NULL;
	share[i] = share_settings.rows[i];
	share[i].offset += offsetof(struct values, share);
	return &share[i];
}

static const struct setting *row_of(const char *path)
{
	const struct setting *s;

	for (size_t i = 0; (s = row_at(i)) && strcmp(s->path, path) != 0; i++)
		continue;
	return s;
}

/* Stores text as the value of a setting. */
static int store(struct values *c, const char *path, const char *text, struct faults *f)
{
	const struct setting *s = row_of(path);
	char assignment[2000];
	config_t parsed;

	assert_non_null(s);
	snprintf(assignment, sizeof(assignment), "v = %s;", text);
	config_init(&parsed);
	if (!config_read_string(&parsed, assignment))
		fail_msg("%s: %s", assignment, config_error_text(&parsed));
	int err = value_store(s, config_lookup(&parsed, "v"), &from, c, f);
	config_destroy(&parsed);
	return err;
}

static void set_defaults(struct values *c)
{
	const struct setting *s;

	*c = (struct values){};
	for (size_t i = 0; (s = row_at(i)); i++)
		assert_int_equal(value_store_default(s, c), 0);
}

static void fini(struct values *c)
{
	const struct setting *s;

	for (size_t i = 0; (s = row_at(i)); i++)
		value_fini(s, c);
}

/* Checks how the value is printed. */
static void expect(const struct values *c, const char *path, const char *want)
{
	char *text = value_text(row_of(path), c);

	assert_non_null(text);
	assert_string_equal(text, want);
	free(text);
}

static void good_values_are_stored(void **)
{
	static const struct {
		const char *path, *text, *printed;
	} cases[] = {
		{"listen.address", "\"192.0.2.7\"", "\"192.0.2.7\""},
		{"listen.address", "\"::ffff:192.0.2.7\"", "\"192.0.2.7\""},
		{"listen.address", "\"2001:DB8::7\"", "\"2001:db8::7\""},
		{"listen.client_addresses", "( \"0.0.0.0\", \"::\" )", "( \"0.0.0.0\", \"::\" )"},
		{"listen.client_addresses", "[ \"::1\" ]", "( \"::1\" )"},
		{"listen.client_addresses", "[ ]", "()"},
		{"listen.ports.client", "1", "1"},
		{"listen.ports.client", "0xffff", "65535"},
		{"listen.max_datagram", "65507L", "65507"},
		{"password", "\"\"", "\"\""},
		{"password_file", "\"/a/b\"", "\"/a/b\""},
		{"password_file", "\"b\"", "\"/etc/dht/b\""},
		{"password_file", "\"\"", "\"\""},
		{"cluster.name", "\"a\" \"b\"", "\"ab\""},
		{"cluster.name", "\"\\\\ \\\"\"", "\"\\\\ \\\"\""},
		{"records.ttl", "\"1s\"", "\"1s\""},
		{"records.ttl", "\"90m\"", "\"90m\""},
		{"records.ttl", "\"365d\"", "\"365d\""},
		{"records.max_memory", "\"1048576\"", "\"1M\""},
		{"records.max_memory", "\"2049K\"", "\"2049K\""},
		{"records.max_memory", "\"0\"", "\"0\""},
		{"records.max_memory", "\"25%\"", "\"25%\""},
		{"listen.announce", "\"\"", "\"\""},
		{"listen.announce", "\"192.0.2.7\"", "\"192.0.2.7\""},
		{"listen.announce", "\"192.0.2.7:18471\"", "\"192.0.2.7:18471\""},
		{"listen.announce", "\"[2001:db8::7]:18471\"", "\"[2001:db8::7]:18471\""},
		{"metrics.listen", "\"\"", "\"\""},
		{"metrics.listen", "\"127.0.0.1:9470\"", "\"127.0.0.1:9470\""},
		{"metrics.listen", "\"[::]:9470\"", "\"[::]:9470\""},
		{"cluster.seeds", "()", "()"},
		{"cluster.seeds", "( \"192.0.2.7\", \"a.example:1\", \"[2001:DB8::7]:8471\" )",
			"( \"192.0.2.7\", \"a.example:1\", \"[2001:db8::7]:8471\" )"},
		{"storage.mode", "\"sync\"", "\"sync\""},
		{"records.max_records", "1000000000000L", "1000000000000L"},
		{"clients.allow", "( )", "()"},
		{"clients.allow", "( \"10.0.0.0/8\", \"::1\" )", "( \"10.0.0.0/8\", \"::1/128\" )"},
		{"clients.base_put", "FALSE", "false"},
		{"log.level", "\"error\"", "\"error\""},
		{"share.folders", "( \"/srv/a, b\", \"c\" )", "( \"/srv/a, b\", \"/etc/dht/c\" )"},
		{"share.listen", "( \"192.0.2.7:80\", \"[::]:80\" )",
			"( \"192.0.2.7:80\", \"[::]:80\" )"},
	};
	struct values c;
	struct faults f = {};

	set_defaults(&c);
	for (size_t i = 0; i < countof(cases); i++) {
		if (store(&c, cases[i].path, cases[i].text, &f) != 0)
			fail_msg("%s", f.v[0].text);
		expect(&c, cases[i].path, cases[i].printed);
	}
	fini(&c);
}

struct bad_value {
	const char *path, *text, *what;
};

/* Each case must give a fault and leave the value as it was. */
static void expect_faults(const struct bad_value *cases, size_t count)
{
	struct values c, before;

	set_defaults(&c);
	before = c;
	for (size_t i = 0; i < count; i++) {
		struct faults f = {};
		char want[FAULT_TEXT_MAX];
		assert_int_equal(store(&c, cases[i].path, cases[i].text, &f), DHT_EINVAL);
		snprintf(want, sizeof(want), "/etc/dht/x.conf:1: %s: %s", cases[i].path,
			cases[i].what);
		assert_int_equal(f.count, 1);
		assert_string_equal(f.v[0].text, want);
		faults_fini(&f);
		assert_memory_equal(&c, &before, sizeof(c));
	}
	fini(&c);
}

static void bad_values_leave_what_was_there(void **)
{
	static const struct bad_value cases[] = {
		{"listen.address", "\"\"", "\"\" is not an IP address"},
		{"listen.address", "\"127.0.0.1:8470\"",
			"\"127.0.0.1:8470\" is not an IP address: the port is listen.ports.client"},
		{"listen.address", "\"::\"",
			"\"::\" is not the address of one host: it belongs in "
			"listen.client_addresses"},
		{"listen.address", "\"224.0.0.1\"", "\"224.0.0.1\" is not the address of one host"},
		{"listen.address", "( \"::1\" )", "must be an address in quotes, not a list"},
		{"listen.client_addresses", "\"::\"",
			"must be a list of addresses, such as ( \"192.0.2.7\", \"::1\" ), not a "
			"string"},
		{"listen.client_addresses", "( \"ff02::1\" )",
			"\"ff02::1\" is neither one host's address nor a wildcard"},
		{"listen.client_addresses", "( ( \"::1\" ) )",
			"element 1 must be a string in quotes, not a list"},
		{"listen.ports.client", "0", "0 is out of range (1 to 65535)"},
		{"listen.ports.client", "65536", "65536 is out of range (1 to 65535)"},
		{"listen.ports.client", "-1", "-1 is out of range (1 to 65535)"},
		{"listen.ports.client", "8470.0", "must be a whole number, not a fraction"},
		{"listen.ports.client", "\"8470\"", "must be a whole number, not a string"},
		{"listen.ports.client", "{ }", "must be a whole number, not a group"},
		{"listen.max_datagram", "547", "547 is out of range (548 to 65507)"},
		{"cluster.name", "\"\"", "has 0 bytes, must have 1 to 64"},
		{"cluster.name", "\"\\xff\"", "must be UTF-8 without control characters"},
		{"cluster.name", "\"a\\n\"", "must be UTF-8 without control characters"},
		{"password_file", "\"a\\n\"", "must not have control characters"},
		{"records.ttl", "\"\"",
			"\"\" is not a duration in quotes, such as \"30s\" or \"24h\""},
		{"records.ttl", "\"30\"", "\"30\" has no unit: \"30s\"?"},
		{"records.ttl", "\"30w\"", "\"30w\" has an unknown unit (ms, s, m, h, d)"},
		{"records.ttl", "\"0\"", "\"0\" is out of range (\"1s\" to \"365d\")"},
		{"records.ttl", "\"999ms\"", "\"999ms\" is out of range (\"1s\" to \"365d\")"},
		{"records.ttl", "\"366d\"", "\"366d\" is out of range (\"1s\" to \"365d\")"},
		{"records.ttl", "\"99999999999999999999d\"",
			"\"99999999999999999999d\" is out of range (\"1s\" to \"365d\")"},
		{"records.max_memory", "64",
			"must be a size in quotes, such as \"64M\", not a whole number"},
		{"records.max_memory", "\"64MB\"", "\"64MB\" is not known: write \"64M\""},
		{"records.max_memory", "\"64X\"",
			"\"64X\" has an unknown unit (K, M, G, T, or a percentage)"},
		{"clients.rate", "99999999999999999999L",
			"the number is too large (0 to 1000000000)"},
		{"records.max_memory", "\"9999999T\"",
			"\"9999999T\" is out of range (\"0\", or \"1M\" to \"1048576T\")"},
		{"records.max_memory", "\"1023K\"",
			"\"1023K\" is out of range (\"0\", or \"1M\" to \"1048576T\")"},
		{"clients.allow", "( \"10.0.0.1/8\" )",
			"\"10.0.0.1/8\" has bits set beyond its prefix length: 10.0.0.0/8, or "
			"10.0.0.1 alone?"},
		{"clients.allow", "( \"10.0.0.0/33\" )",
			"\"10.0.0.0/33\" is not an IP address or prefix"},
		{"clients.base_put", "1", "must be true or false, not a whole number"},
		{"log.level", "\"\"", "\"\" is not one of error, warning, notice, info, debug"},
		{"log.level", "3", "must be a string in quotes, not a whole number"},
		{"share.folders", "\"/srv\"",
			"must be a list of folders, such as ( \"/srv/models\" ), not a string"},
		{"share.folders", "( \"\" )", "\"\" is not the name of a folder"},
		{"share.listen", "( \"\" )",
			"\"\" is not an address with a port, such as \"127.0.0.1:9470\""},
	};

	expect_faults(cases, countof(cases));
}

static void bad_places_of_servers(void **)
{
	static const struct bad_value cases[] = {
		{"listen.address", "\"localhost\"",
			"\"localhost\" is not an IP address: names are not looked up here: write "
			"the address; for an interface that may come late, name its network, as "
			"\"192.0.2.0/24\""},
		{"listen.announce", "\"0.0.0.0\"",
			"\"0.0.0.0\" is not the address of one host: \"192.0.2.7\" or "
			"\"192.0.2.7:8471\""},
		{"listen.announce", "\"dht1\"",
			"\"dht1\" is not the address of one host: \"192.0.2.7\" or "
			"\"192.0.2.7:8471\""},
		{"metrics.listen", "\"127.0.0.1\"",
			"\"127.0.0.1\" is not an address with a port, such as "
			"\"127.0.0.1:9470\""},
		{"metrics.listen", "\"127.0.0.1:0\"",
			"\"127.0.0.1:0\" is not an address with a port, such as "
			"\"127.0.0.1:9470\""},
		{"metrics.listen", "\"224.0.0.1:9470\"",
			"\"224.0.0.1:9470\" is neither one host's address nor a wildcard"},
		{"metrics.listen", "\"[fe80::1]:9470\"",
			"\"[fe80::1]:9470\" is a link-local address, which is not enough without "
			"an interface: use another address of this machine"},
		{"metrics.listen", "9470",
			"must be an address with a port in quotes, or \"\", not a whole number"},
		{"cluster.seeds", "( \"a.example:0\" )",
			"\"a.example:0\" is not a server: \"HOST\", \"HOST:PORT\" or "
			"\"[IPV6]:PORT\""},
		{"cluster.seeds", "( \"dht_1.example\" )",
			"\"dht_1.example\" is not a server: a host name must not have an "
			"underscore: write its address"},
		{"cluster.seeds", "( \"0.0.0.0\" )", "\"0.0.0.0\" is not the address of one host"},
		{"cluster.seeds", "\"a.example\"",
			"must be a list of hosts, such as ( \"a.example.org\", \"192.0.2.7\" ), "
			"not a string"},
	};

	expect_faults(cases, countof(cases));
}

static void a_list_has_a_limit(void **)
{
	char text[2000] = "( \"::1\"";
	struct faults f = {};
	struct values c;

	set_defaults(&c);
	for (int i = 0; i < 63; i++)
		strcat(text, ", \"::1\"");
	strcat(text, " )");
	assert_int_equal(store(&c, "listen.client_addresses", text, &f), DHT_EINVAL);
	assert_string_equal(f.v[0].text, "/etc/dht/x.conf:1: listen.client_addresses: has 64 "
					 "elements, at most 63 are possible");
	faults_fini(&f);
	fini(&c);
}

static void two_values_are_compared_and_exchanged(void **)
{
	static const struct {
		const char *path, *text;
	} cases[] = {
		{"listen.address", "\"192.0.2.7\""},
		{"listen.client_addresses", "( \"::1\" )"},
		{"listen.ports.client", "1"},
		{"password", "\"sesame\""},
		{"password_file", "\"/a\""},
		{"cluster.seeds", "( \"a\" )"},
		{"records.ttl", "\"2s\""},
		{"records.max_memory", "\"3M\""},
		{"clients.allow", "( \"::1\" )"},
		{"clients.base_put", "false"},
		{"metrics.listen", "\"127.0.0.1:1\""},
		{"log.level", "\"error\""},
		{"share.folders", "( \"/srv\" )"},
	};
	struct values a, b;
	struct faults f = {};

	set_defaults(&a);
	set_defaults(&b);
	for (size_t i = 0; i < countof(cases); i++) {
		const struct setting *s = row_of(cases[i].path);
		assert_true(value_equal(s, &a, &b));
		assert_int_equal(store(&a, cases[i].path, cases[i].text, &f), 0);
		assert_false(value_equal(s, &a, &b));
		value_swap(s, &a, &b);
		assert_false(value_equal(s, &a, &b));
		if (!s->secret)
			expect(&b, cases[i].path,
				s->type == SETTING_PREFIXES ? "( \"::1/128\" )" : cases[i].text);
		assert_int_equal(store(&a, cases[i].path, cases[i].text, &f), 0);
		assert_true(value_equal(s, &a, &b));
	}
	fini(&a);
	fini(&b);
}

static void secrets_are_no_text(void **)
{
	const struct setting *s = row_of("password");
	struct faults f = {};
	struct values c;

	set_defaults(&c);
	char *text = value_text(s, &c);
	assert_string_equal(text, "\"\"");
	free(text);
	assert_int_equal(store(&c, "password", "\"sesame\"", &f), 0);
	text = value_text(s, &c);
	assert_string_equal(text, "(secret)");
	free(text);
	text = value_text(row_of("records.ttl"), &c);
	assert_string_equal(text, "\"30m\"");
	free(text);
	assert_int_equal(value_number(row_of("records.ttl"), &c), 1800000);
	fini(&c);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(good_values_are_stored),
		cmocka_unit_test(bad_values_leave_what_was_there),
		cmocka_unit_test(bad_places_of_servers),
		cmocka_unit_test(a_list_has_a_limit),
		cmocka_unit_test(two_values_are_compared_and_exchanged),
		cmocka_unit_test(secrets_are_no_text),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
