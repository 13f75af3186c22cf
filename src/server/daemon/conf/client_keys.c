/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/conf/client_keys.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "base/secretfile.h"
#include "conf/secret.h"

struct key_list {
	struct auth_key *keys;
	size_t count;
};

static bool has_name(const struct key_list *l, const struct named_key *key)
{
	for (size_t i = 0; i < l->count; i++)
		if (l->keys[i].name_len == key->name_len &&
			memcmp(l->keys[i].name, key->name, key->name_len) == 0)
			return true;
	return false;
}

static const char *take_key(const char *line, void *list)
{
	struct key_list *l = list;
	struct auth_key *to = &l->keys[l->count];
	struct named_key key;
	const char *wrong = secretfile_key(line, &key);

	static_assert(AUTH_KEY_LEN == NAMED_KEY_LEN && AUTH_NAME_MAX == NAMED_KEY_NAME_MAX,
		"a file's keys are those that requests are signed with");
	static_assert(CLIENT_KEYS_MAX == 4096, "the message below says so");
	if (!wrong && key.name_len == 0)
		return NULL;
	if (!wrong && l->count == CLIENT_KEYS_MAX)
		wrong = "too many keys: at most 4096 can be in use";
	if (!wrong && has_name(l, &key))
		wrong = "the name is listed twice";
	if (!wrong) {
		to->name_len = key.name_len;
		memcpy(to->name, key.name, key.name_len);
		memcpy(to->key, key.key, sizeof(to->key));
		l->count++;
	}
	sodium_memzero(&key, sizeof(key));
	return wrong;
}

int client_keys_read(const char *file, struct place at, const char *setting, struct auth_key **keys,
	size_t *count, struct faults *f)
{
	struct key_list l = {.keys = calloc(CLIENT_KEYS_MAX, sizeof(*l.keys))};
	int err = DHT_ENOMEM;

	if (l.keys)
		err = secret_read_lines(file, at, setting, take_key, &l, f);
	else
		faults_add(f, at, setting, "%s", err_text(err));
	*keys = l.keys;
	*count = l.count;
	return err;
}

void client_keys_free(struct auth_key *keys, size_t count)
{
	if (keys)
		sodium_memzero(keys, count * sizeof(*keys));
	free(keys);
}
