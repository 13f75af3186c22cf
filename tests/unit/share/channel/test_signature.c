/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/channel/signature.h"

#include <sodium.h>

#include "unit/unit.h"

static unsigned verifications;

int __real_crypto_sign_verify_detached(
	const uint8_t *, const uint8_t *, unsigned long long, const uint8_t *);
int __wrap_crypto_sign_verify_detached(
	const uint8_t *, const uint8_t *, unsigned long long, const uint8_t *);

int __wrap_crypto_sign_verify_detached(
	const uint8_t *signature, const uint8_t *text, unsigned long long len, const uint8_t *key)
{
	verifications++;
	return __real_crypto_sign_verify_detached(signature, text, len, key);
}

#define TEXT_LEN 300 /* about that of a record with a grant */

struct signed_text {
	uint8_t key[32], signature[64], text[TEXT_LEN + 1];
};

/* Each call gives another text, which ends with zeros. */
static struct signed_text sign(uint8_t signer)
{
	static uint8_t number;
	struct signed_text s = {.text = {number++}};
	uint8_t secret[64];

	crypto_sign_seed_keypair(s.key, secret, (uint8_t[32]){signer});
	crypto_sign_detached(s.signature, NULL, s.text, TEXT_LEN, secret);
	return s;
}

static bool is_valid(const struct signed_text *s, size_t len)
{
	return signature_is_valid(s->signature, s->text, len, s->key);
}

static void a_success_counts_for_nothing_else(void **)
{
	struct signed_text s = sign(1), other = sign(2);

	assert_false(is_valid(&(struct signed_text){}, 0));
	assert_true(is_valid(&s, TEXT_LEN) && is_valid(&other, TEXT_LEN));
	for (size_t i = 0; i < offsetof(struct signed_text, text) + TEXT_LEN; i++) {
		((uint8_t *)&s)[i] ^= 1;
		assert_false(is_valid(&s, TEXT_LEN));
		((uint8_t *)&s)[i] ^= 1;
	}
	assert_false(is_valid(&s, TEXT_LEN - 1));
	assert_false(is_valid(&s, TEXT_LEN + 1));
	assert_false(signature_is_valid(s.signature, s.text, TEXT_LEN, other.key));
	assert_false(signature_is_valid(s.signature, other.text, TEXT_LEN, s.key));
	assert_false(signature_is_valid(other.signature, s.text, TEXT_LEN, s.key));
}

static void a_failure_does_not_become_a_success(void **)
{
	struct signed_text s = sign(1);

	s.text[1] = 1;
	for (int i = 0; i < 3; i++)
		assert_false(is_valid(&s, TEXT_LEN));
}

static void recent_signatures_are_verified_once(void **)
{
	struct signed_text all[SIGNATURE_RECENT + 1];

	for (size_t i = 0; i < countof(all); i++)
		all[i] = sign(1);
	verifications = 0;
	for (size_t i = 0; i < 3 * SIGNATURE_RECENT; i++)
		assert_true(is_valid(&all[i % SIGNATURE_RECENT], TEXT_LEN));
	assert_int_equal(verifications, SIGNATURE_RECENT);
	assert_true(is_valid(&all[SIGNATURE_RECENT], TEXT_LEN) && is_valid(&all[0], TEXT_LEN));
	assert_int_equal(verifications, SIGNATURE_RECENT + 2);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_success_counts_for_nothing_else),
		cmocka_unit_test(a_failure_does_not_become_a_success),
		cmocka_unit_test(recent_signatures_are_verified_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
