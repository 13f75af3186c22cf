/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/tls/pass.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/hex.h"

#define PURPOSE  "dht share pass "
#define FORM     "1.xxxxxxxx.xxxxxxxxxxxxxxxx.xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"
#define ID_AT    2
#define UNTIL_AT (ID_AT + SHARE_KEY_ID + 1)

static_assert(sizeof(FORM) == PASS_NAME_LEN + 1, "a name has a fixed length");

void pass_name_key(struct share_key *key)
{
	uint8_t hash[crypto_generichash_BYTES];

	crypto_generichash(hash, sizeof(hash), key->bytes, sizeof(key->bytes), NULL, 0);
	hex_encode(hash, SHARE_KEY_ID / 2, key->id);
}

void pass_secret(uint8_t out[static PASS_SECRET_LEN], const struct share_key *key, const char *name)
{
	uint8_t text[sizeof(PURPOSE) + PASS_NAME_LEN] = PURPOSE;

	memcpy(text + strlen(PURPOSE), name, PASS_NAME_LEN);
	crypto_generichash(
		out, PASS_SECRET_LEN, text, sizeof(text) - 1, key->bytes, sizeof(key->bytes));
}

void pass_make(struct pass *out, const struct share_key *key, uint64_t now_s,
	const uint8_t nonce[static PASS_NONCE_LEN])
{
	char hex[2 * PASS_NONCE_LEN + 1];

	hex_encode(nonce, PASS_NONCE_LEN, hex);
	snprintf(out->name, sizeof(out->name), "1.%s.%016" PRIx64 ".%s", key->id,
		now_s + PASS_LIFETIME_S, hex);
	pass_secret(out->secret, key, out->name);
}

bool pass_is_for_guest(const char *name)
{
	return strspn(name + PASS_NAME_LEN - 2 * PASS_NONCE_LEN, "0") >= 2 * PASS_GUEST_ZEROS;
}

static bool has_form(const char *name)
{
	for (size_t i = 0; i < sizeof(FORM); i++)
		if (FORM[i] == 'x' ? !name[i] || !strchr("0123456789abcdef", name[i])
				   : name[i] != FORM[i])
			return false;
	return true;
}

enum pass_verdict pass_check(const struct share_keys *keys, const char *name, uint64_t now_s,
	const struct share_key **key)
{
	size_t i = 0;

	if (!has_form(name))
		return PASS_MALFORMED;
	while (i < keys->count && memcmp(keys->key[i].id, name + ID_AT, SHARE_KEY_ID) != 0)
		i++;
	if (i == keys->count)
		return PASS_UNKNOWN_KEY;
	uint64_t until_s = strtoull(name + UNTIL_AT, NULL, 16);
	if (until_s < now_s || until_s > now_s + UINT64_C(2) * PASS_LIFETIME_S)
		return PASS_EXPIRED;
	*key = &keys->key[i];
	return PASS_GOOD;
}
