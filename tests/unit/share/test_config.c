/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <stdlib.h>
#include <string.h>

#include "base/exitcode.h"
#include "share/config.h"

#include "../server/daemon/own_folder.h"

static struct console console;
static char notes[2048];

static uint8_t host; /* this machine's number in each network; 0: its real addresses */

struct ip __real_named_address_in(const struct prefix *network, size_t index);
struct ip __wrap_named_address_in(const struct prefix *network, size_t index);

struct ip __wrap_named_address_in(const struct prefix *network, size_t index)
{
	struct ip own = network->ip;

	if (host == 0)
		return __real_named_address_in(network, index);
	if (index > 0)
		return ip_dummy();
	own.b[sizeof(own.b) - 1] = host;
	return own;
}

static uint8_t lacked; /* the last byte of the addresses that this machine lacks; 0: none */

bool __wrap_interface_has_address(const struct ip *ip);

bool __wrap_interface_has_address(const struct ip *ip)
{
	return lacked == 0 || ip->b[sizeof(ip->b) - 1] != lacked;
}

/* Reads these options and folders. Notes end up in `notes`, and the fault in the console. */
static int read_offer(struct share_config *o, const struct share_args *args, const char *name)
{
	char *const folders[] = {(char *)(uintptr_t)name};
	int status;

	console = (struct console){.program = "dht", .out = stdout};
	console.err = fmemopen(notes, sizeof(notes), "w");
	assert_non_null(console.err);
	status = share_config_read(o, args, folders, name ? 1 : 0, &console);
	fclose(console.err);
	return status;
}

static void options_are_over_the_file(void **)
{
	const char *file = folder_write(&folder, "share.conf",
		"share: {\n folders = ( \"a\" );\n to = ( \"127.1.0.0/16\" );\n"
		" neighbours = ( \"127.2.0.0/16\" );\n};\n",
		0600);
	struct share_args args = {.config = file, .to = {{"127.3.0.0/16", "::1"}, 2}, .ttl_s = 7};
	struct share_config o;

	assert_int_equal(read_offer(&o, &args, NULL), 0);
	assert_int_equal(o.folder_count, 1);
	assert_string_equal(o.folders[0], folder_path(&folder, "a"));
	assert_int_equal(o.conf.to.count, 2);
	assert_int_equal(o.conf.neighbours.count, 1);
	assert_int_equal(o.conf.ttl_ms, 7000);
	share_config_fini(&o);
	assert_int_equal(read_offer(&o, &args, "b"), 0);
	assert_int_equal(o.folder_count, 1);
	assert_string_equal(o.folders[0], "b");
	share_config_fini(&o);
}

static void each_mistake_is_told(void **)
{
	struct share_args args = {.to = {{"x", "10.0.0.1/8"}, 2}, .listen = {{"127.0.0.1"}, 1}};
	struct share_config o;

	assert_int_equal(read_offer(&o, &args, "a"), EXIT_USAGE);
	assert_string_equal(notes,
		"dht: --to: \"x\" is not an IP address or prefix: names are not looked up here: "
		"write the address\n"
		"dht: --to: \"10.0.0.1/8\" has bits set beyond its prefix length: 10.0.0.0/8, or "
		"10.0.0.1 "
		"alone?\n");
	assert_string_equal(console.fault.message,
		"--listen: \"127.0.0.1\" is not an address with a port, such as "
		"\"127.0.0.1:9470\"");
	share_config_fini(&o);
	args = (struct share_args){.config = folder_path(&folder, "missing")};
	assert_int_equal(read_offer(&o, &args, "a"), EXIT_BAD_CONFIG);
	share_config_fini(&o);
}

/* Checks where it listens, and what it announces, each "ADDRESS:PORT " in a row. */
static void expect(const struct share_args *args, const char *listens, const char *announces)
{
	char text[ADDR_TEXT_MAX], all[256] = "";
	struct share_config o;

	assert_int_equal(read_offer(&o, args, "a"), 0);
	assert_int_equal(share_config_locate(&o, &console.fault), 0);
	for (size_t i = 0; i < o.listen_count; i++) {
		addr_format(&o.listen[i], text);
		strcat(strcat(all, text), " ");
	}
	assert_string_equal(all, listens);
	all[0] = '\0';
	for (size_t i = 0; i < o.place_count; i++) {
		struct addr a = {.port = o.places[i].port};
		memcpy(a.ip.b, o.places[i].ip, sizeof(a.ip.b));
		addr_format(&a, text);
		strcat(strcat(all, text), " ");
		assert_int_equal(o.places[i].ttl_s, 1800);
	}
	assert_string_equal(all, announces);
	share_config_fini(&o);
}

/* 127.0.0.1 is the only address that each machine has. */
static void addresses_are_found(void **)
{
	const struct opt_texts to = {{"127.0.0.0/8"}, 1};

	expect(&(struct share_args){}, "", "");
	expect(&(struct share_args){.to = to}, "127.0.0.1:8480 ", "127.0.0.1:8480 ");
	expect(&(struct share_args){.to = {{"127.0.0.0/8", "127.0.0.0/9"}, 2}}, "127.0.0.1:8480 ",
		"127.0.0.1:8480 ");
	expect(&(struct share_args){.to = {{"198.51.100.0/24", "127.0.0.0/8"}, 2}},
		"127.0.0.1:8480 ", "127.0.0.1:8480 ");
	expect(&(struct share_args){.to = {{"127.0.0.0/8", "127.0.0.0/9"}, 2},
		       .listen = {{"0.0.0.0:81"}, 1}},
		"0.0.0.0:81 ", "127.0.0.1:81 ");
	expect(&(struct share_args){.listen = {{"127.0.0.9:80"}, 1}}, "127.0.0.9:80 ", "");
	expect(&(struct share_args){.to = to, .listen = {{"127.0.0.9:80", "[::]:81"}, 2}},
		"127.0.0.9:80 [::]:81 ", "127.0.0.9:80 ");
}

static void only_what_others_reach_is_announced(void **)
{
	const struct opt_texts listen = {{"127.0.0.1:80", "169.254.0.7:81", "192.0.2.7:82"}, 3};
	const char *const all = "127.0.0.1:80 169.254.0.7:81 192.0.2.7:82 ";

	expect(&(struct share_args){.to = {{"192.0.2.0/24"}, 1}, .listen = listen}, all,
		"192.0.2.7:82 ");
	expect(&(struct share_args){.to = {{"0.0.0.0/0"}, 1}, .listen = listen}, all,
		"192.0.2.7:82 ");
	expect(&(struct share_args){.to = {{"169.254.0.0/16"}, 1}, .listen = listen}, all,
		"169.254.0.7:81 192.0.2.7:82 ");
	expect(&(struct share_args){.to = {{"192.0.2.0/24", "::1"}, 2}, .listen = listen}, all,
		all);
}

static void a_wildcard_stands_for_its_own_family(void **)
{
	const struct opt_texts to = {{"192.0.2.0/24", "2001:db8::/64"}, 2};

	host = 7;
	expect(&(struct share_args){.to = to, .listen = {{"[::]:81"}, 1}}, "[::]:81 ",
		"[2001:db8::7]:81 ");
	expect(&(struct share_args){.to = to, .listen = {{"0.0.0.0:81"}, 1}}, "0.0.0.0:81 ",
		"192.0.2.7:81 ");
	expect(&(struct share_args){.to = to, .listen = {{"0.0.0.0:81", "[::]:81"}, 2}},
		"0.0.0.0:81 [::]:81 ", "192.0.2.7:81 [2001:db8::7]:81 ");
	host = 0;
}

/* Whether it has moved when it gets another address in each network. It never has before. */
static bool moves(const struct share_args *args)
{
	struct share_config o;
	bool moved;

	host = 7;
	assert_int_equal(read_offer(&o, args, "a"), 0);
	assert_int_equal(share_config_locate(&o, &console.fault), 0);
	share_config_choose_name(&o, NULL);
	assert_false(share_config_has_moved(&o));
	host = 8;
	moved = share_config_has_moved(&o);
	host = 0;
	share_config_fini(&o);
	return moved;
}

static void a_move_changes_what_is_announced(void **)
{
	const struct opt_texts v4 = {{"192.0.2.0/24"}, 1};
	char networks[SHARE_LISTEN_MAX + 1][PREFIX_TEXT_MAX];
	struct share_args many = {.to.count = SHARE_LISTEN_MAX + 1};

	for (size_t i = 0; i < many.to.count; i++) {
		snprintf(networks[i], sizeof(networks[i]), "10.%zu.0.0/16", i);
		many.to.items[i] = networks[i];
	}
	assert_true(moves(&many)); /* it cannot listen in the last one */
	assert_true(moves(&(struct share_args){.to = v4}));
	assert_true(moves(&(struct share_args){.to = v4, .listen = {{"0.0.0.0:81"}, 1}}));
	assert_false(moves(&(struct share_args){.to = v4, .listen = {{"[::]:81"}, 1}}));
	assert_false(moves(&(struct share_args){.to = v4, .listen = {{"192.0.2.7:81"}, 1}}));
	assert_false(moves(&(struct share_args){}));
}

static void a_lacking_address_is_neither_announced_nor_withdrawn(void **)
{
	const struct share_args args = {
		.to = {{"192.0.2.0/24"}, 1}, .listen = {{"192.0.2.3:81", "192.0.2.4:81"}, 2}};
	struct dht_put_options gone[SHARE_LISTEN_MAX];
	struct share_config o;

	lacked = 3;
	expect(&args, "192.0.2.3:81 192.0.2.4:81 ", "192.0.2.4:81 ");
	lacked = 0;
	assert_int_equal(read_offer(&o, &args, "a"), 0);
	assert_int_equal(share_config_locate(&o, &console.fault), 0);
	share_config_choose_name(&o, NULL);
	assert_false(share_config_has_moved(&o));
	lacked = 4;
	assert_true(share_config_has_moved(&o));
	assert_int_equal(share_config_gone(&o, &(struct share_config){}, gone), 1);
	assert_int_equal(gone[0].ip[15], 3);
	lacked = 0;
	share_config_fini(&o);
}

static void a_network_without_an_address_is_a_fault(void **)
{
	const struct share_args args = {.to = {{"198.51.100.0/24"}, 1}};
	struct share_config o;

	assert_int_equal(read_offer(&o, &args, "a"), 0);
	assert_int_equal(share_config_locate(&o, &console.fault), EXIT_FAILED);
	assert_string_equal(
		console.fault.message, "this machine has no address in 198.51.100.0/24");
	share_config_fini(&o);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, make_folder, remove_folder)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(options_are_over_the_file),
		TEST(each_mistake_is_told),
		TEST(addresses_are_found),
		TEST(only_what_others_reach_is_announced),
		TEST(a_wildcard_stands_for_its_own_family),
		TEST(a_move_changes_what_is_announced),
		TEST(a_lacking_address_is_neither_announced_nor_withdrawn),
		TEST(a_network_without_an_address_is_a_fault),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
