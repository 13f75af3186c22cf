/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/tls/encryption.h"
#include "unit/unit.h"
#include "share/tls/share_keys.h"

static struct encryption_conf conf_of(enum encryption_mode mode, uint8_t first, uint8_t second)
{
	struct encryption_conf conf = {
		{(size_t)(first != 0) + (second != 0), {{.bytes = {first}}, {.bytes = {second}}}},
		.mode = mode};

	pass_name_key(&conf.keys.key[0]);
	pass_name_key(&conf.keys.key[1]);
	return conf;
}

static bool admits(struct encryption *e, const char *address, const char *identity)
{
	struct ip ip;

	assert_int_equal(ip_parse(address, &ip), 0);
	return encryption_admit(e, &ip, identity);
}

static void each_mode_is_one_step(void **)
{
	char refusal[ENCRYPTION_REFUSAL_MAX];
	struct encryption e;

	for (uint8_t key = 0; key <= 1; key++)
		for (enum encryption_mode mode = 0; mode < ENCRYPTION_MODES; mode++) {
			const struct encryption_conf conf = conf_of(mode, key, 0);
			bool is_strict = key && mode == ENCRYPTION_REQUIRE;
			encryption_init(&e, &conf);
			assert_int_equal(
				encryption_sends(&conf) != NULL, key && mode != ENCRYPTION_ACCEPT);
			assert_int_equal(encryption_refusal(&conf, refusal) != NULL, is_strict);
			assert_int_equal(admits(&e, "192.0.2.7", NULL), !is_strict);
			assert_true(admits(&e, "127.0.0.1", NULL) && admits(&e, "::1", NULL));
			assert_int_equal(
				encryption_status(&e).requests[ENCRYPTION_PLAIN], !is_strict);
			encryption_fini(&e);
		}
}

static void a_rotation_counts_the_old_key_and_then_refuses_it(void **)
{
	const struct encryption_conf old = conf_of(ENCRYPTION_REQUIRE, 1, 2),
				     both = conf_of(ENCRYPTION_REQUIRE, 2, 1),
				     new = conf_of(ENCRYPTION_REQUIRE, 2, 0);
	enum http_refusal why = HTTP_FULL;
	uint8_t secret[HTTP_SECRET_LEN];
	struct encryption e;
	struct pass p;

	share_keys_issue(&old.keys, false, &p);
	encryption_init(&e, &old);
	assert_true(admits(&e, "192.0.2.7", p.name));
	encryption_update(&e, &both);
	assert_true(encryption_find_secret(&e, p.name, secret, &why));
	assert_memory_equal(secret, p.secret, sizeof(secret));
	assert_true(admits(&e, "192.0.2.7", p.name));
	encryption_update(&e, &new);
	assert_false(admits(&e, "192.0.2.7", p.name));
	assert_false(encryption_find_secret(&e, p.name, secret, &why));
	assert_int_equal(why, HTTP_UNKNOWN_KEY);
	assert_int_equal(encryption_status(&e).requests[ENCRYPTION_FIRST_KEY], 1);
	assert_int_equal(encryption_status(&e).requests[ENCRYPTION_OTHER_KEY], 1);
	encryption_fini(&e);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_mode_is_one_step),
		cmocka_unit_test(a_rotation_counts_the_old_key_and_then_refuses_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
