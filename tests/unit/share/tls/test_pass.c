/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/tls/pass.h"
#include "unit/unit.h"
#include "base/hex.h"

#define NOW 1000000

static struct share_keys keys = {.count = 2, .key = {{.bytes = {6}}, {.bytes = {7}}}};

static struct pass make(void)
{
	struct pass p;

	pass_name_key(&keys.key[0]);
	pass_name_key(&keys.key[1]);
	pass_make(&p, &keys.key[1], NOW, (const uint8_t[PASS_NONCE_LEN]){1});
	return p;
}

static enum pass_verdict check(const char *name, uint64_t now_s)
{
	const struct share_key *key = NULL;
	enum pass_verdict verdict = pass_check(&keys, name, now_s, &key);

	assert_ptr_equal(key, verdict == PASS_GOOD ? &keys.key[1] : NULL);
	return verdict;
}

/* The values are from Python's hashlib. Machines with different versions must agree on them. */
static void a_pass_has_its_documented_bytes(void **)
{
	struct pass p = make();
	char hex[2 * PASS_SECRET_LEN + 1];

	hex_encode(p.secret, sizeof(p.secret), hex);
	assert_string_equal(p.name, "1.bcff4f52.00000000000f45c4.01000000000000000000000000000000");
	assert_string_equal(
		hex, "87c8ecc60a311fff53a85b0643886e45766f934f42667fc2ed4b205bb61277cf");
}

static void a_pass_holds_for_its_lifetime_in_both_directions(void **)
{
	struct pass p = make();

	assert_int_equal(check(p.name, NOW + PASS_LIFETIME_S), PASS_GOOD);
	assert_int_equal(check(p.name, NOW + PASS_LIFETIME_S + 1), PASS_EXPIRED);
	assert_int_equal(check(p.name, NOW - PASS_LIFETIME_S), PASS_GOOD);
	assert_int_equal(check(p.name, NOW - PASS_LIFETIME_S - 1), PASS_EXPIRED);
}

static void each_character_of_the_name_counts(void **)
{
	const struct pass p = make();
	uint8_t secret[PASS_SECRET_LEN];

	for (size_t i = 0; i < PASS_NAME_LEN; i++) {
		struct pass edited = p;
		edited.name[i] = p.name[i] == 'a' ? 'b' : 'a';
		pass_secret(secret, &keys.key[1], edited.name);
		assert_memory_not_equal(secret, p.secret, sizeof(secret));
		if (i >= 2 && i < 2 + SHARE_KEY_ID)
			assert_int_equal(check(edited.name, NOW), PASS_UNKNOWN_KEY);
		edited.name[i] = 'A';
		assert_int_equal(check(edited.name, NOW), PASS_MALFORMED);
		edited.name[i] = '\0';
		assert_int_equal(check(edited.name, NOW), PASS_MALFORMED);
	}
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_pass_has_its_documented_bytes),
		cmocka_unit_test(a_pass_holds_for_its_lifetime_in_both_directions),
		cmocka_unit_test(each_character_of_the_name_counts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
