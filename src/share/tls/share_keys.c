/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/tls/share_keys.h"

#include <sodium.h>
#include <string.h>
#include <time.h>

#include "base/clusterkey.h"
#include "base/err.h"
#include "conf/secret.h"

static_assert(SHARE_KEY_LEN == CLUSTERKEY_LEN, "dhtctl keygen makes both kinds of key");

static bool has_id(const struct share_keys *keys, const char *id)
{
	for (size_t i = 0; i < keys->count; i++)
		if (strcmp(keys->key[i].id, id) == 0)
			return true;
	return false;
}

static const char *take_line(const char *line, void *user)
{
	struct share_keys *keys = user;
	struct share_key k = {};
	bool found;
	const char *wrong = clusterkey_line(line, k.bytes, &found);

	pass_name_key(&k);
	if (found && keys->count == SHARE_KEYS_MAX)
		wrong = "too many keys: at most 8 can be in use";
	else if (found && has_id(keys, k.id))
		wrong = "the key is listed twice";
	else if (found)
		keys->key[keys->count++] = k;
	sodium_memzero(&k, sizeof(k));
	return wrong;
}

int share_keys_read(const char *file, struct place at, const char *setting, struct share_keys *keys,
	struct faults *f)
{
	*keys = (struct share_keys){};
	int err = secret_read_lines(file, at, setting, take_line, keys, f);

	if (err == 0 && keys->count == 0) {
		faults_add(f, (struct place){.file = file}, setting,
			"the file has no key (dhtctl keygen generates one)");
		err = DHT_EMALFORMED;
	}
	if (err)
		sodium_memzero(keys, sizeof(*keys));
	return err;
}

void share_keys_issue(const struct share_keys *keys, bool is_for_guest, struct pass *out)
{
	uint8_t nonce[PASS_NONCE_LEN];

	randombytes_buf(nonce, sizeof(nonce));
	if (is_for_guest)
		sodium_memzero(nonce, PASS_GUEST_ZEROS);
	pass_make(out, &keys->key[0], (uint64_t)time(NULL), nonce);
}
