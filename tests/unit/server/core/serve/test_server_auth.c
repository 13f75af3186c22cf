/* SPDX-License-Identifier: BSD-2-Clause */
/* Requests that are signed with the option AUTH. */
#include "core/gate/auth.h"
#include "wire/option.h"

#include "rig.h"

#define HASH_1 "04 deadbeef"

/* ANNOUNCE of 192.0.2.7 with port 0x1f90 for 60 s, and its DONE. */
#define ANNOUNCE_7 "12 0024" TXID "0000003c 1f90" IP_7 "01" HASH_1
#define DONE_60    "14 000e" TXID "0000003c 01 00"

#define LOOKUP_1     "10 0014" TXID "0000 00000000 01" HASH_1
#define FOUND_7(ttl) "11 0029" TXID "00 00000001 00000000 0001" IP_7 "1f90" ttl

#define NOBODY "11 0013" TXID "00 00000000 00000000 0000"

/* Appends AUTH to a request of len bytes, with the key named "k"; returns the new length. */
static size_t add_auth(struct rig *r, uint8_t *bytes, size_t len, const uint8_t *key)
{
	bytes[len++] = OPTION_AUTH;
	bytes[len++] = 1 + 1 + 8 + 16;
	bytes[len++] = 1;
	bytes[len++] = 'k';
	store_be64(bytes + len, r->now.wall_ms / 1000);
	len += 8;
	memset(bytes + len, 0, 16);
	len += 16;
	store_be16(bytes + 1, (uint16_t)(len - 3));
	auth_mac(key, (struct span){bytes, len}, bytes + len - 16, bytes + len - 16);
	return len;
}

static const struct auth_key test_key = {.name_len = 1, .name = "k", .key = {1, 2, 3}};

static size_t send_auth(struct rig *r, const char *hex, const uint8_t *key)
{
	uint8_t bytes[256];
	struct flow flow = rig_flow(TRUSTED);
	size_t len = add_auth(r, bytes, rig_unhex(hex, bytes, sizeof(bytes)), key);

	return rig_input(r, &flow, bytes, len);
}

static void authentication(void **state)
{
	struct rig *r = *state;
	uint8_t wrong[AUTH_KEY_LEN] = {9};

	r->policy.require_auth = true;
	r->policy.keys = &test_key;
	r->policy.key_count = 1;
	assert_int_equal(rig_send(r, TRUSTED, ANNOUNCE_7), 1);
	assert_int_equal(rig_answer(r, 0).error.code, ERROR_AUTH_NEEDED);
	assert_int_equal(send_auth(r, ANNOUNCE_7, wrong), 1);
	assert_int_equal(rig_answer(r, 0).error.code, ERROR_AUTH_FAILED);
	rig_expect(r, TRUSTED, LOOKUP_1, NOBODY);
	assert_int_equal(send_auth(r, ANNOUNCE_7, test_key.key), 1);
	rig_check_item(r, 0, TRUSTED, DONE_60);
	rig_expect(r, TRUSTED, LOOKUP_1, FOUND_7("0000003c"));
	assert_int_equal(rig_stat(r, STATS_DROP_AUTH_NEEDED), 1);
	assert_int_equal(rig_stat(r, STATS_DROP_AUTH_FAILED), 1);
}

/* The DONE was lost. The repeated request has the same MAC, and must get the same DONE. */
static void authenticated_and_repeated(void **state)
{
	struct rig *r = *state;
	uint8_t bytes[256];
	struct flow flow = rig_flow(TRUSTED), elsewhere = rig_flow("10.0.0.2:5");

	r->policy.keys = &test_key;
	r->policy.key_count = 1;
	size_t len = add_auth(r, bytes, rig_unhex(ANNOUNCE_7, bytes, sizeof(bytes)), test_key.key);
	for (int i = 0; i < 3; i++) {
		assert_int_equal(rig_input(r, &flow, bytes, len), 1);
		rig_check_item(r, 0, TRUSTED, DONE_60);
	}
	assert_int_equal(rig_stat(r, STATS_REPEATS), 2);
	/* Another host that recorded the request and sends it again gets an error. */
	assert_int_equal(rig_input(r, &elsewhere, bytes, len), 1);
	assert_int_equal(rig_answer(r, 0).error.code, ERROR_AUTH_FAILED);
	/* Later the server has forgotten the request, but then the time in AUTH is over. */
	rig_tick(r, 130000);
	assert_int_equal(rig_input(r, &flow, bytes, len), 1);
	assert_int_equal(rig_answer(r, 0).error.code, ERROR_AUTH_FAILED);
}

/* A refused request is not remembered, and its MAC is used up. The client can sign it again, even
 * within the same second, if the padding differs. */
static void authenticated_and_refused(void **state)
{
	struct rig *r = *state;
	uint8_t bytes[256];
	struct flow flow = rig_flow(TRUSTED);

	r->policy.keys = &test_key;
	r->policy.key_count = 1;
	r->policy.limits.max_providers_per_hash = 1;
	rig_restart(r, 1);
	rig_put_many(r, "deadbeef", 1, 1);
	size_t len = add_auth(r, bytes, rig_unhex(ANNOUNCE_7, bytes, sizeof(bytes)), test_key.key);
	assert_int_equal(rig_input(r, &flow, bytes, len), 1);
	rig_check_item(r, 0, TRUSTED, "14 000e" TXID "0000003c 01 03");
	assert_int_equal(rig_input(r, &flow, bytes, len), 1);
	assert_int_equal(rig_answer(r, 0).error.code, ERROR_AUTH_FAILED);
	assert_int_equal(send_auth(r, ANNOUNCE_7 "02 01 01", test_key.key), 1);
	rig_check_item(r, 0, TRUSTED, "14 000e" TXID "0000003c 01 03");
}

#define ANNOUNCE_SELF "12 0024" TXID "0000003c 1f90" IP_NONE "01" HASH_1

/* An eavesdropper could announce itself with a copy, so the client has to prove its address. */
static void who_signs_for_itself_proves_its_address(void **state)
{
	struct rig *r = *state;
	uint8_t bytes[256];
	struct flow flow = rig_flow(LOCAL), elsewhere = rig_flow("10.0.0.2:5");

	r->policy.keys = &test_key;
	r->policy.key_count = 1;
	size_t bare = rig_unhex(ANNOUNCE_SELF, bytes, sizeof(bytes));
	size_t len = add_auth(r, bytes, bare, test_key.key);
	for (int i = 0; i < 2; i++) { /* the first CHALLENGE was lost */
		assert_int_equal(rig_input(r, &flow, bytes, len), 1);
		assert_int_equal(rig_answer(r, 0).type, MSG_CHALLENGE);
	}
	assert_int_equal(table_usage(server_table(r->server)).records, 0);
	struct msg m = rig_answer(r, 0);
	len = add_auth(r, bytes, rig_add_cookie(bytes, bare, m.challenge.cookie), test_key.key);
	for (int i = 0; i < 2; i++) {
		assert_int_equal(rig_input(r, &flow, bytes, len), 1);
		rig_check_item(r, 0, LOCAL, DONE_60);
	}
	assert_int_equal(rig_input(r, &elsewhere, bytes, len), 1);
	assert_int_equal(rig_answer(r, 0).type, MSG_CHALLENGE);
	assert_int_equal(table_usage(server_table(r->server)).records, 1);
}

static void authentication_is_checked_wherever_it_is(void **state)
{
	struct rig *r = *state;

	assert_int_equal(send_auth(r, LOOKUP_1, test_key.key), 1);
	assert_int_equal(rig_answer(r, 0).error.code, ERROR_AUTH_FAILED);
	r->policy.keys = &test_key;
	r->policy.key_count = 1;
	assert_int_equal(send_auth(r, LOOKUP_1, test_key.key), 1);
	assert_int_equal(rig_answer(r, 0).type, MSG_PROVIDERS);
	assert_int_equal(send_auth(r, LOOKUP_1, test_key.key), 1);
	assert_int_equal(rig_answer(r, 0).error.code, ERROR_AUTH_FAILED);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
#define RIG_TEST(test) cmocka_unit_test_setup_teardown(test, rig_setup, rig_teardown)
		RIG_TEST(authentication),
		RIG_TEST(authenticated_and_repeated),
		RIG_TEST(authenticated_and_refused),
		RIG_TEST(who_signs_for_itself_proves_its_address),
		RIG_TEST(authentication_is_checked_wherever_it_is),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
