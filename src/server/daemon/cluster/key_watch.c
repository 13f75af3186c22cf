/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/cluster/key_watch.h"

#include <sodium.h>
#include <stdio.h>

#include "daemon/conf/conf.h"
#include "daemon/conf/key_file.h"

/* Compares two sets of keys. The first key must match, because it is the one that encrypts. The
 * order of the others does not matter. */
static bool same_keys(const struct seal_keys *a, const struct seal_keys *b)
{
	if (a->count != b->count || sodium_memcmp(a->key[0].key, b->key[0].key, SEAL_KEY_LEN) != 0)
		return false;
	for (size_t i = 1; i < a->count; i++)
		if (!seal_keys_have(b, &a->key[i]))
			return false;
	return true;
}

void key_watch_look(const char *file, const struct seal_keys *in_use, bool credential,
	char told[static HEALTH_FAULT_MAX])
{
	struct faults f = {};
	struct seal_keys keys;

	told[0] = '\0';
	if (key_file_read(file, (struct place){}, "cluster.key_file", &keys, &f) != 0)
		snprintf(told, HEALTH_FAULT_MAX, "the next restart would fail: %.200s",
			f.count ? faults_at(&f, 0)->message : file);
	else if (!same_keys(&keys, in_use) && credential)
		snprintf(told, HEALTH_FAULT_MAX,
			"systemd's credential " CONF_KEY_CREDENTIAL
			" has other keys than those in use: as root, 'dhtctl keys save FILE' with "
			"the file of LoadCredential=, then restart");
	else if (!same_keys(&keys, in_use))
		snprintf(told, HEALTH_FAULT_MAX,
			"the next restart would load different keys than those in use, from %.80s: "
			"if the "
			"file has the other servers' keys, run 'dhtctl reload'; if not, 'dhtctl "
			"keys save' as root",
			file);
	sodium_memzero(&keys, sizeof(keys));
	faults_fini(&f);
}
