/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/channel/signature.h"

#include <sodium.h>
#include <string.h>

bool signature_is_valid(const uint8_t signature[static 64], const uint8_t *text, size_t len,
	const uint8_t key[static 32])
{
	static thread_local uint8_t recent[SIGNATURE_RECENT][crypto_generichash_BYTES];
	static thread_local size_t count;
	uint8_t hash[crypto_generichash_BYTES];
	crypto_generichash_state state;

	/* Only the last part varies in length, so different arguments give different input. */
	crypto_generichash_init(&state, NULL, 0, sizeof(hash));
	crypto_generichash_update(&state, key, crypto_sign_PUBLICKEYBYTES);
	crypto_generichash_update(&state, signature, crypto_sign_BYTES);
	crypto_generichash_update(&state, text, len);
	crypto_generichash_final(&state, hash, sizeof(hash));
	for (size_t i = 0; i < count && i < SIGNATURE_RECENT; i++)
		if (memcmp(recent[i], hash, sizeof(hash)) == 0)
			return true;
	if (crypto_sign_verify_detached(signature, text, len, key) != 0)
		return false;
	memcpy(recent[count++ % SIGNATURE_RECENT], hash, sizeof(hash));
	return true;
}
