/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include "unit/scratch.h"
#include "client/handle.h"

#define KEY "lab 000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f\r\n"

static char why[1024];

/* The last byte of the first server's address, or an error. */
static int server_with(const struct dht_options *options, const char *profile)
{
	struct dht *d;
	int err = dht_open_configured(&d, options, profile, why, sizeof(why));
	int last = err ? err : d->servers[0].addr.ip.b[15];

	dht_close(d);
	return last;
}

static int set_up(void **state)
{
	if (scratch_make(state) != 0 || mkdir(scratch_path("dht"), 0700) != 0)
		return -1;
	scratch_write("dht/client.ini",
		"[default]\nserver = 192.0.2.1\n[profile lab]\nserver = 192.0.2.3\n"
		"[profile signed]\nkey = lab.key\n",
		0644);
	unsetenv("DHT_SERVER");
	unsetenv("DHT_PROFILE");
	return setenv("XDG_CONFIG_HOME", scratch, 1);
}

static void stronger_sources_win(void **)
{
	assert_int_equal(server_with(NULL, NULL), 1);
	setenv("DHT_SERVER", "192.0.2.2", 1);
	assert_int_equal(server_with(NULL, NULL), 2);
	assert_int_equal(server_with(NULL, "lab"), 3);
	setenv("DHT_PROFILE", "lab", 1);
	assert_int_equal(server_with(NULL, NULL), 3);
	assert_int_equal(server_with(&(struct dht_options){.servers = "192.0.2.4"}, NULL), 4);
	unsetenv("DHT_SERVER");
	unsetenv("DHT_PROFILE");
}

static void what_is_wrong_is_named(void **)
{
	assert_int_equal(server_with(NULL, "none"), DHT_ERR_CONFIG);
	assert_non_null(strstr(why, "there is no profile 'none'"));
	assert_int_equal(server_with(NULL, "signed"), DHT_ERR_CONFIG);
	assert_non_null(strstr(why, "lab.key: No such file"));
	scratch_write("dht/lab.key", KEY, 0644);
	assert_int_equal(server_with(NULL, "signed"), DHT_ERR_CONFIG);
	assert_non_null(strstr(why, "others can read"));
	scratch_write("dht/lab.key", "\n", 0600);
	assert_int_equal(server_with(NULL, "signed"), DHT_ERR_CONFIG);
	scratch_write("dht/lab.key", KEY, 0600);
	assert_int_equal(server_with(NULL, "signed"), 1);
	assert_int_equal(dht_open_configured(NULL, NULL, NULL, NULL, 0), DHT_ERR_ARGUMENT);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(stronger_sources_win),
		cmocka_unit_test(what_is_wrong_is_named),
	};

	return cmocka_run_group_tests(tests, set_up, scratch_remove);
}
