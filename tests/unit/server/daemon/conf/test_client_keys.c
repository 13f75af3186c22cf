/* SPDX-License-Identifier: BSD-2-Clause */
#include <stdlib.h>

#include "config.h"

#include "base/err.h"
#include "conf/secret.h"
#include "daemon/conf/client_keys.h"

#include "../own_folder.h"

#define HEX "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"

static const struct place here = {"dht.conf", 7};

/* Checks the only fault's line. The folder's path is written as "@". */
static void expect_fault(struct faults *f, const char *want)
{
	char got[1024];

	folder_faults(&folder, f, got, sizeof(got));
	assert_string_equal(got, want);
	faults_fini(f);
}

static void an_editors_mark_is_no_part_of_it(void **)
{
	struct faults f = {};
	struct auth_key *keys;
	size_t count;
	char *text;

	const char *file = folder_write(&folder, "s",
		"\xef\xbb\xbf"
		"alice " HEX "\r\n",
		0600);
	assert_int_equal(secret_read(file, here, "x", &text, &f), 0);
	assert_string_equal(text, "alice " HEX "\r\n");
	secret_free(text);
	assert_int_equal(client_keys_read(file, here, "x", &keys, &count, &f), 0);
	assert_int_equal(count, 1);
	assert_int_equal(keys[0].name_len, 5);
	assert_memory_equal(keys[0].name, "alice", 5);
	client_keys_free(keys, count);
	assert_int_equal(f.count, 0);
}

static void keys_are_read(void **)
{
	struct faults f = {};
	struct auth_key *keys;
	size_t count;

	const char *file = folder_write(&folder, "keys",
		"# keys\n\nalice " HEX "\n  bob\t\t" HEX "  # his\r\n\xc3\xa9 " HEX, 0640);
	assert_int_equal(client_keys_read(file, here, "x", &keys, &count, &f), 0);
	assert_int_equal(count, 3);
	assert_int_equal(keys[0].name_len, 5);
	assert_memory_equal(keys[0].name, "alice", 5);
	assert_memory_equal(keys[1].name, "bob", 3);
	for (uint8_t i = 0; i < AUTH_KEY_LEN; i++)
		assert_int_equal(keys[2].key[i], i);
	client_keys_free(keys, count);
}

static void each_bad_key_is_told(void **)
{
	struct faults f = {};
	struct auth_key *keys;
	size_t count;
	char text[1024], long_name[AUTH_NAME_MAX + 2];

	memset(long_name, 'x', sizeof(long_name) - 1);
	long_name[sizeof(long_name) - 1] = '\0';
	snprintf(text, sizeof(text),
		"alice " HEX "\n"
		"alice " HEX "\n"
		"bob\n"
		"bob 00\n"
		"bob " HEX "00\n"
		"bob " HEX " more\n"
		"%s " HEX "\n"
		"\xff " HEX "\n"
		"bob x" HEX "\n",
		long_name);
	const char *file = folder_write(&folder, "keys", text, 0600);
	assert_int_equal(client_keys_read(file, here, "x", &keys, &count, &f), DHT_EMALFORMED);
	assert_int_equal(count, 1);
	client_keys_free(keys, count);
	expect_fault(&f, "@/keys:2: x: the name is listed twice\n"
			 "@/keys:3: x: must be a name and 64 hexadecimal digits\n"
			 "@/keys:4: x: the key must be 64 hexadecimal digits\n"
			 "@/keys:5: x: the key must be 64 hexadecimal digits\n"
			 "@/keys:6: x: has more than a name and a key\n"
			 "@/keys:7: x: the name is longer than 64 bytes\n"
			 "@/keys:8: x: the name is not UTF-8\n"
			 "@/keys:9: x: the key must be 64 hexadecimal digits\n");
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, make_folder, remove_folder)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(an_editors_mark_is_no_part_of_it),
		TEST(keys_are_read),
		TEST(each_bad_key_is_told),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
