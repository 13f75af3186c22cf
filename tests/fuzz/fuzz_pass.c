/* SPDX-License-Identifier: BSD-2-Clause */
/* The name of a pass, which a stranger sends as his identity in a TLS handshake. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "fuzz.h"
#include "share/tls/pass.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct share_keys keys = {.count = 1, .key = {{.bytes = {7}}}};
	const struct share_key *key = NULL;
	uint8_t secret[PASS_SECRET_LEN];
	char *name = strndup(size ? (const char *)data : "", size);

	assert(name);
	pass_name_key(&keys.key[0]);
	if (pass_check(&keys, name, 1000000, &key) == PASS_GOOD) {
		assert(strlen(name) == PASS_NAME_LEN && key == keys.key && strstr(name, key->id));
		pass_secret(secret, key, name);
	}
	free(name);
	return 0;
}
