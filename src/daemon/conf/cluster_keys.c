/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/conf/cluster_keys.h"

#include <sodium.h>

#include "base/clusterkey.h"
#include "base/err.h"
#include "conf/secret.h"

static bool has_id(const struct seal_keys *keys, uint8_t id)
{
	for (size_t i = 0; i < keys->count; i++)
		if (keys->key[i].id == id)
			return true;
	return false;
}

static const char *take_line(const char *line, void *user)
{
	struct seal_keys *keys = user;
	struct seal_key k = {0};
	bool found;
	const char *wrong = clusterkey_line(line, k.key, &found);

	if (wrong || !found)
		return wrong;
	k.id = seal_key_id(k.key);
	if (keys->count == SEAL_KEYS_MAX)
		wrong = "too many keys: at most 8 can be in use";
	else if (has_id(keys, k.id))
		wrong = "the key is listed twice, or has the same id as another key";
	else
		keys->key[keys->count++] = k;
	sodium_memzero(&k, sizeof(k));
	return wrong;
}

int cluster_keys_read(const char *file, struct place at, const char *setting,
	struct seal_keys *keys, struct faults *f)
{
	*keys = (struct seal_keys){0};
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
